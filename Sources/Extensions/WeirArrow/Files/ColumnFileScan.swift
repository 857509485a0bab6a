import Synchronization
import WeirHost
import WeirTables

/// Files that store each column by itself, and whose reader can skip rows. All methods are thread-safe.
protocol ColumnFileParts: FileParts {
  /// False if each read has a high fixed cost, so that several columns should be read at once.
  var readsSingleColumns: Bool { get }
  /// False if a read takes so much memory that parts should be read one at a time.
  var readsAhead: Bool { get }
  /// - Parameter positions: only these rows, which ascend strictly; nil for all.
  func read(_ column: Int, of part: Int, at positions: [Int]?) throws -> Vector
}

/// The reads of one query on `ColumnFileParts`.
///
/// A query asks for the columns of its filter first, and then for the remaining rows of the others, so nothing is read
/// before it is asked for. One exception keeps the threads busy: a query runs on one long part at a time, so a column
/// that it has asked of two such parts is read of the next ones too.
final class ColumnFileScan: Sendable {
  private struct Key: Hashable {
    let part: Int
    let column: Int
  }

  private struct State {
    /// The number of rows of each long part that is open.
    var rowCounts: [Int: Int] = [:]
    /// For each column the last long part that it was read of, or is being read of.
    var lastParts: [Int: Int] = [:]
    var ahead: [Key: Vector] = [:]
    var aheadCells: Int = 0
  }

  private let files: any ColumnFileParts
  private let threads: any Threads
  private let state: Mutex<State> = Mutex(State())

  /// A query reads shorter parts together, and on several threads.
  private static let longRowsMin: Int = 1 << 17

  /// Returns nil for files that are not read in this way.
  init?(_ files: any FileParts, _ threads: any Threads) {
    guard let files = files as? any ColumnFileParts, files.readsSingleColumns else { return nil }
    self.files = files
    self.threads = threads
  }

  /// - Parameter key: returns a column that the files do not have, with so many rows; nil for the others.
  func open(
    _ part: Int, rowCount: Int, key: @escaping @Sendable (_ column: Int, _ count: Int) throws -> Vector?
  ) -> any PartitionRows {
    if rowCount >= Self.longRowsMin { state.withLock { $0.rowCounts[part] = rowCount } }
    return Rows(self, part: part, rowCount: rowCount, key: key)
  }

  private final class Rows: PartitionRows {
    let rowCount: Int
    private let scan: ColumnFileScan
    private let part: Int
    private let key: @Sendable (Int, Int) throws -> Vector?

    init(_ scan: ColumnFileScan, part: Int, rowCount: Int, key: @escaping @Sendable (Int, Int) throws -> Vector?) {
      self.scan = scan
      self.part = part
      self.rowCount = rowCount
      self.key = key
    }

    var keyed: KeyedRows? { nil }
    var readsInParallel: Bool { rowCount < ColumnFileScan.longRowsMin }
    var sparseRowsMax: Int { Shortcut.pruning.isOn ? max(rowCount / 4, min(rowCount, 4096)) : 0 }

    func column(_ index: Int) throws -> Vector {
      if let values = try key(index, rowCount) { return values }
      guard rowCount > 0 else { return scan.files.shape.columns[index].sharingHeader() }
      try scan.files.giveNotices(of: index)
      return try readsInParallel ? scan.files.read(index, of: part, at: nil) : scan.readLong(index, of: part)
    }

    func column(_ index: Int, at positions: [Int]) throws -> Vector {
      guard rowCount > 0, positions.count <= sparseRowsMax, areDistinctRows(positions) else {
        return try column(index).gather(positions)
      }
      if let values = try key(index, positions.count) { return values }
      try scan.files.giveNotices(of: index)
      return try scan.take(index, of: part)?.gather(positions) ?? scan.files.read(index, of: part, at: positions)
    }

    private func areDistinctRows(_ positions: [Int]) -> Bool {
      var last: Int = -1
      for position in positions {
        guard position > last else { return false }
        last = position
      }
      return last < rowCount
    }
  }

  /// Removes a column that was read ahead.
  private func take(_ column: Int, of part: Int) -> Vector? {
    state.withLock { state in
      let vector: Vector? = state.ahead.removeValue(forKey: Key(part: part, column: column))
      state.aheadCells -= vector?.count ?? 0
      return vector
    }
  }

  private func readLong(_ column: Int, of part: Int) throws -> Vector {
    if let known = take(column, of: part) { return known }
    let parts: [Int] = state.withLock { plan(column, of: part, &$0) }
    let results: [Result<Vector, any Error>] = try threads.mapParallel(parts.count) { index in
      Result { try files.read(column, of: parts[index], at: nil) }
    }
    state.withLock { state in
      for index in parts.indices.dropFirst() {
        // A failure counts only if the query asks for that column, which is then read again.
        guard case .success(let vector) = results[index] else { continue }
        let old: Vector? = state.ahead.updateValue(vector, forKey: Key(part: parts[index], column: column))
        state.aheadCells += vector.count - (old?.count ?? 0)
      }
    }
    return try results[0].get()
  }

  /// The part, and those to read ahead.
  private func plan(_ column: Int, of part: Int, _ state: inout State) -> [Int] {
    var parts: [Int] = [part]
    if let last = state.lastParts[column], last < part, files.readsAhead {
      var room: Int = FileTable.aheadCellsMax - state.aheadCells
      for other in (part + 1..<part + 4 * threads.parallelism) where parts.count < threads.parallelism {
        guard let rowCount = state.rowCounts[other], rowCount <= room else { continue }
        room -= rowCount
        parts.append(other)
      }
    }
    state.lastParts[column] = parts.last
    return parts
  }
}
