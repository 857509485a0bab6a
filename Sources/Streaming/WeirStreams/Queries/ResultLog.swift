import WeirHost
import WeirTables

/// Describes the changes of a result as the rows that DolphinDB's clients apply to their copy of it.
///
/// Each row has the kind of change, a line number, and the values. A deleted row keeps its line number for ever.
/// Results are compared by position, so a row that is inserted in the middle updates all rows after it.
/// - Source: `StreamingSQLResultUpdater` of DolphinDB's Java client.
struct ResultLog {
  private enum Change: Int8 { case update, append, delete }

  private(set) var rows: TableSnapshot
  /// The line number of each row.
  private var lines: [Int]
  private var nextLine: Int

  private static let messageRowsMax = 8192

  init(_ rows: TableSnapshot) {
    self.rows = rows
    lines = Array(0..<rows.rowCount)
    nextLine = rows.rowCount
  }

  func schema() throws -> Table {
    let heads: [Vector] = [try FixedVector(.char, count: 0), try FixedVector(.int, count: 0)]
    let names = ColumnNames.unique(["logType", "lineNo"] + rows.names)
    return try Table(names: names, columns: heads + rows.columns.map { $0.slice(0, 0) })
  }

  /// - Returns: tuples of columns.
  /// - Throws: `.type` when the columns are others than before, `.range` when the line numbers are used up.
  mutating func advance(to next: TableSnapshot) throws -> [AnyVector] {
    guard next.names == rows.names, zip(next.columns, rows.columns).allSatisfy(Self.areAlike) else {
      throw KernelError.type("The columns of the streaming SQL query have changed.")
    }
    let common = min(rows.rowCount, next.rowCount)
    let added = nextLine..<nextLine + next.rowCount - common
    guard added.upperBound <= Int32.max else { throw KernelError.range("The query has used up its line numbers.") }
    var result = try messages(.delete, Array(common..<rows.rowCount), of: rows)
    lines.removeLast(rows.rowCount - common)
    lines += added
    nextLine = added.upperBound
    result += try messages(.update, try (0..<common).filter { try differs($0, in: next) }, of: next)
    result += try messages(.append, Array(common..<next.rowCount), of: next)
    rows = next
    return result
  }

  private static func areAlike(_ left: Vector, _ right: Vector) -> Bool {
    left.type == right.type && left.scale == right.scale || left.type.isLiteral && right.type.isLiteral
  }

  private func differs(_ row: Int, in next: TableSnapshot) throws -> Bool {
    try Interruption.check(atRow: row)
    return try zip(rows.columns, next.columns).contains { old, new in
      try !ObjectEquality.equals(old.cell(at: row), new.cell(at: row), tolerance: 0)
    }
  }

  private func messages(_ change: Change, _ positions: [Int], of table: TableSnapshot) throws -> [AnyVector] {
    try stride(from: 0, to: positions.count, by: Self.messageRowsMax).map { start in
      let part = Array(positions[start...].prefix(Self.messageRowsMax))
      let kinds = try FixedVector(.char, count: part.count)
      kinds.pointer(Int8.self).update(repeating: change.rawValue, count: part.count)
      let numbers = try FixedVector(.int, count: part.count)
      for (index, position) in part.enumerated() { numbers.pointer(Int32.self)[index] = Int32(lines[position]) }
      let values = try table.columns.map { try $0.gather(part) }
      return AnyVector(vectors: [kinds, numbers] + values)
    }
  }
}
