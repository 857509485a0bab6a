import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

/// The results that a graph has stored in a format without positions. At its first start in the present format, its
/// output drops as many equal rows, until the backlog has ended. Only rounds use it.
package final class FormerResults {
  private let shape: TableSnapshot
  /// The indices of the columns that are compared: the keys and times of a keyed table, and all of any other.
  private let places: [Int]
  /// By the checksums of the rows.
  private var counts: [UInt64: Int] = [:]
  /// The steps after a buffer. They get the dropped rows, which their subscriptions would have brought.
  package var readers: [(handler: EmbeddedValue, columnCount: Int)] = []

  /// Reads some rows of a stream table, and puts itself before that table.
  package init(at offsets: Range<Int>, of table: Table, before gate: OutputGate, in session: SessionContext) throws {
    let whole: TableSnapshot = try table.columnShape()
    shape = whole.naming(try whole.columns.map { try $0.emptyLike(capacity: 0) })
    places =
      try table.key.map { try ($0.columns + $0.timeColumns).map { try Table.require($0, in: whole) } }
      ?? Array(whole.columns.indices)
    _ = try table.readRetainedRows(at: offsets, in: session) { _, columns in
      for key in try keys(of: columns) { counts[key, default: 0] += 1 }
    }
    gate.formerResults = self
  }

  private func keys(of columns: [Vector]) throws -> [UInt64] {
    let own: [Vector] = try places.map { place in
      guard place < columns.count else { return try shape.columns[place].nulls(columns[0].count) }
      return try StreamEngine.converted(columns[place], like: shape.columns[place])
    }
    let rows: TableSnapshot = shape.naming(own)
    return (0..<rows.rowCount).map { WriteMark.key(RowJSON.object($0, of: rows)) }
  }

  /// Returns the rows that the table lacks.
  func newRows(_ columns: [Vector]) throws -> [Vector] {
    guard !counts.isEmpty, columns.first?.isEmpty == false else { return columns }
    let all: [UInt64]
    // The table reports the values that its columns do not take.
    do { all = try keys(of: columns) } catch let error as KernelError where error.kind == .type { return columns }
    var (fresh, stored): ([Int], [Int]) = ([], [])
    for (row, key) in all.enumerated() {
      guard let count = counts[key] else {
        fresh.append(row)
        continue
      }
      counts[key] = count > 1 ? count - 1 : nil
      stored.append(row)
    }
    guard !stored.isEmpty else { return columns }
    for (handler, count) in readers {
      // The steps keep their errors, as they do for a subscription.
      do { _ = try handler.cell.rowTarget?.append(try columns.prefix(count).map { try $0.gather(stored) }) } catch
        where FailureClass(of: error).needsDeadLetters
      {}
    }
    return try columns.map { try $0.gather(fresh) }
  }

  func end() {
    counts = [:]
    readers = []
  }
}
