import WeirHost
import WeirRuntime
import WeirTables

/// The rows that a query works on: the columns of its source, and which rows are left after filtering. Columns are
/// gathered when an expression needs them, once.
package final class SelectedRows {
  let columns: [SourceColumn]
  private(set) var parts: [[Int]?]
  private(set) var rowCount: Int
  /// One cell per column; `Cell.missing` until it is required.
  let cells: UnsafeMutablePointer<Cell>
  private let threads: any Threads

  init(_ columns: [SourceColumn], parts: [[Int]?], rowCount: Int, _ threads: any Threads = SerialThreads()) {
    self.threads = threads
    self.columns = columns
    self.parts = parts
    self.rowCount = rowCount
    cells = .allocate(capacity: max(columns.count, 1))
    for index in columns.indices { (cells + index).initialize(to: .missing) }
  }

  package convenience init(_ source: SourceRows, _ threads: any Threads) {
    self.init(source.columns, parts: source.parts, rowCount: source.rowCount, threads)
  }

  deinit {
    cells.deinitialize(count: columns.count)
    cells.deallocate()
  }

  /// One column, restricted to the rows that are left.
  func column(_ index: Int) throws -> Vector {
    try require([index])
    guard let vector = cells[index].vector else { preconditionFailure("a column is no vector") }
    return vector
  }

  /// Makes the cells of these columns ready.
  func require(_ indices: some Sequence<Int>) throws {
    for index in indices where cells[index].isMissing {
      cells[index] = .vector(try rows(of: columns[index]))
    }
  }

  private func rows(of column: SourceColumn) throws -> Vector {
    try column.rows(at: parts[column.part], threads)
  }

  private static var parallelRowsMin: Int { Shortcut.largeKernels.threshold(1 << 15) }

  /// Whether a second thread is worth being woken.
  var areMany: Bool { rowCount >= SelectedRows.parallelRowsMin }

  /// Makes the cells of several columns ready at once, a thread for each.
  func prepare(_ indices: some Sequence<Int>) throws {
    guard areMany else { return }
    func keepsThreadsBusy(_ column: SourceColumn) -> Bool {
      column.stored.map { $0.rows.pieces.count >= 2 * threads.parallelism && $0.rows.readsInParallel } ?? false
    }
    let missing = Set(indices).filter {
      cells[$0].isMissing && (parts[columns[$0].part] != nil || columns[$0].isDeferred)
        && !keepsThreadsBusy(columns[$0])
    }.sorted()
    guard missing.count > 1 else { return }
    let results = ParallelColumns(count: missing.count)
    try threads.forEachParallel(missing.count) { place in results.set(place, try rows(of: columns[missing[place]])) }
    for (place, index) in missing.enumerated() { if let vector = results[place] { cells[index] = .vector(vector) } }
  }

  /// Narrows the selection to the rows at these positions.
  func keep(_ positions: [Int]) {
    parts = parts.map { SourceRows.compose($0, positions) }
    rowCount = positions.count
    for index in columns.indices { cells[index] = .missing }
  }

  /// The rows at these positions, in their order; a position may occur several times.
  func arranged(_ positions: [Int]) -> SelectedRows {
    SelectedRows(columns, parts: parts.map { SourceRows.compose($0, positions) }, rowCount: positions.count, threads)
  }
}

/// The columns of some rows, of which expressions see one stretch at a time. The slices share the columns' memory.
package final class RowSlices {
  package let cells: UnsafeMutablePointer<Cell>
  private let cellCount: Int
  private let columns: [(index: Int, vector: Vector)]

  /// - Parameters:
  ///   - columnCount: of the whole query.
  ///   - columns: the columns that expressions read.
  package init(columnCount: Int, _ columns: [(index: Int, vector: Vector)]) {
    self.columns = columns
    cellCount = max(columnCount, 1)
    cells = .allocate(capacity: cellCount)
    for index in 0..<cellCount { (cells + index).initialize(to: .missing) }
  }

  convenience init(_ rows: SelectedRows, _ used: [Int]) throws {
    try rows.require(used)
    self.init(columnCount: rows.columns.count, try used.map { ($0, try rows.column($0)) })
  }

  deinit {
    cells.deinitialize(count: cellCount)
    cells.deallocate()
  }

  package func show(_ range: Range<Int>) {
    for (index, vector) in columns { cells[index] = .vector(vector.slice(range.lowerBound, range.count)) }
  }
}
