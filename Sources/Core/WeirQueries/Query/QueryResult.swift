import WeirHost
import WeirRuntime
import WeirTables

/// The result of a query.
package struct QueryResult {
  package var names: [String] = []
  package var columns: [Vector] = []
  /// Nothing but scalars were computed, from all rows.
  package var isScalar = false
  /// The columns that `distinct`, `except` and `intersect` compare; nil for all. See `GroupPlan.comparedColumns`.
  package var comparedColumns: Range<Int>?
  /// The value in place of a table: the matrix of `exec … pivot by`, or the tuple of a query without `from`.
  var otherForm: EmbeddedValue?
  /// For `ResultReader.writer`: the rows of a result that does not fit, in place of the columns.
  var spilled: SpilledRows?

  init() {}

  package init(names: [String], columns: [Vector], comparedColumns: Range<Int>? = nil) {
    self.names = names
    self.columns = columns
    self.comparedColumns = comparedColumns
  }

  /// Columns of one length out of vectors and scalars. A scalar is repeated; scalars alone make one row.
  init(_ values: [ItemValue]) throws {
    var longest: Int?
    for value in values { if case .vector(let vector) = value.content { longest = max(longest ?? 0, vector.count) } }
    let length = longest ?? 1
    isScalar = longest == nil
    names.reserveCapacity(values.count)
    columns.reserveCapacity(values.count)
    for value in values {
      switch value.content {
      case .vector(let vector) where vector.count == length: append(value.name, vector)
      case .vector(let vector) where vector.count != 1:
        throw KernelError.shape("the column `\(value.name)` has \(vector.count) rows where another has \(length)")
      case .vector(let single), .scalar(let single):
        append(value.name, length == 1 ? single : try single.repeatedRuns([0, length]))
      }
    }
  }

  var rowCount: Int { columns.first?.count ?? 0 }

  var comparedValues: [Vector] { comparedColumns.map { Array(columns[$0]) } ?? columns }

  /// Adds a column. It shares its elements with the source until one of them is written (copy on write).
  mutating func append(_ name: String, _ column: Vector) {
    names.append(name)
    columns.append(column.sharingHeader())
  }

  mutating func gather(_ rows: [Int], _ threads: any Threads = SerialThreads()) throws {
    columns = try columns.map { try $0.gather(rows, threads) }
  }

  /// Results behind each other.
  static func joined(_ results: [QueryResult], _ session: SessionContext) throws -> QueryResult {
    guard var all = results.first else { return QueryResult() }
    guard results.count > 1 else { return all }
    var builders = all.columns.map { _ in ColumnBuilder(capacity: results.reduce(0) { $0 + $1.rowCount }) }
    for result in results {
      for (index, column) in result.columns.enumerated() {
        try builders[index].add(.vector(column), count: column.count)
      }
      try session.checkCancellation()
    }
    all.columns = try builders.map { try $0.finish() }
    all.isScalar = false
    return all
  }

  func table() throws -> Table { try Table(names: ColumnNames.unique(names), columns: columns) }

  /// - Precondition: the names differ, and the columns are as long as each other.
  func table(_ names: [String]) -> Table { Table(TableSnapshot(differentNames: names, columns: columns)) }
}
