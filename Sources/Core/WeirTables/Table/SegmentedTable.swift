/// One level of a partitioned table: the column and its scheme. With several levels there is a partition for each
/// combination that has rows.
package struct PartitionLevel: Sendable {
  package let column: String
  package let scheme: PartitionScheme

  package init(column: String, scheme: PartitionScheme) {
    self.column = column
    self.scheme = scheme
  }
}

/// A partitioned table, in memory or on disk. It is not a `Table`: a reader chooses the partitions that it reads.
package protocol SegmentedTable: HeapObject, RowTarget {
  /// What `typestr` calls it.
  var typeName: String { get }

  /// A view of the present partitions.
  func partitions() throws -> any PartitionView

  /// The levels of `partitions()`, for a writer who may lack the right to read.
  func partitionLevels() throws -> [PartitionLevel]

  /// - Throws: `.unsupported`, `.immutable` for a change that this table does not go through with.
  func check(_ operation: TableOperation) throws

  /// Changes the rows of some partitions together: all, or none when anything throws.
  ///
  /// - Parameters:
  ///   - choose: the partitions that the change concerns, ascending. It is called again if other sessions may have
  ///     changed the table before the locks were taken, and its last answer counts.
  ///   - change: is given their rows behind each other. It may change the columns, and add some, and answers which rows
  ///     stay, ascending, or nil for all.
  func update(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ change: (inout TableSnapshot) throws -> [Int]?) throws
}

extension SegmentedTable {
  package var segmented: (any SegmentedTable)? { self }
  package func partitionLevels() throws -> [PartitionLevel] { try partitions().levels }
}

/// The partitions of a table at one moment. Their number is known without reading rows.
package protocol PartitionView: RowSource {
  /// The columns, without rows.
  var shape: TableSnapshot { get }
  /// Empty when no scheme tells the partitions.
  var levels: [PartitionLevel] { get }
  /// Whether every row lies in the partition that the levels say. A partition that scripts can write to by itself may
  /// hold others.
  var isExact: Bool { get }
  /// Whether `count` in a query gives a LONG, as it does for a table on disk with rows in several partitions.
  var countsAsLong: Bool { get }

  /// The place of a partition in the scheme of a level.
  func place(of partition: Int, at level: Int) -> Int
  /// A label for each level, with slashes between them.
  func path(of partition: Int) -> String

  /// Whether `narrowed(to:)` can leave rows out.
  var takesBounds: Bool { get }
  /// A view of the same partitions, with at least the rows that lie within all bounds. The query still tests each row.
  func narrowed(to bounds: [ColumnBound]) throws -> any PartitionView
  /// The view for a query that opens these partitions. A source that reads ahead asks `columns` for those that the
  /// query names; the query may read others too.
  func expecting(_ partitions: [Int], columns: () -> [Int]) throws -> any PartitionView
  /// The view for a statement that opens the table several times, and has to get the same rows each time.
  func frozen() throws -> any PartitionView
  /// The view with exact row counts. A source that has to read its files for them gives estimates until this call, or
  /// until `expecting`.
  func counted() throws -> any PartitionView
  /// For each partition a value at or below all of a column's, and one at or above them; null for an unknown one. Nil
  /// for a source without such statistics.
  func valueRanges(of column: Int) throws -> (low: Vector, high: Vector)?
  /// The same for some partitions, where the ranges are a shortcut: they decide neither the partitions of `map` and
  /// `sqlDS`, nor those that a change locks.
  func extremes(of column: Int, in partitions: [Int]) throws -> (low: Vector, high: Vector)?
}

/// A condition on one column that holds for all rows that a query selects.
package struct ColumnBound {
  package enum Values {
    case among(Vector)
    /// Each limit has one element and is included; nil for no limit.
    case between(low: Vector?, high: Vector?)
  }

  package let column: Int
  package let values: Values

  package init(column: Int, _ values: Values) { (self.column, self.values) = (column, values) }
}

/// The rows of one partition, unchanged for as long as they are open.
package protocol PartitionRows: Sendable {
  var rowCount: Int { get }
  /// The table that these rows are all of, where they can be found by key.
  var keyed: KeyedRows? { get }
  /// Whether a column stays in memory after it was read, and is read without regard to other partitions. Such rows can
  /// be read several times, and beside those of other partitions, at no further cost.
  var keepsColumns: Bool { get }
  /// The order that the rows have already; nil where it is unknown. The runs cover all rows.
  var runs: [RowRun]? { get }
  /// A column with `rowCount` elements, which must not be changed. On disk it is read at the first call. Thread-safe.
  func column(_ index: Int) throws -> Vector
  /// Some elements of a column. A source with blocks reads only those that have them.
  /// - Parameter positions: ascending.
  func column(_ index: Int, at positions: [Int]) throws -> Vector
  /// The most rows for which `column(_:at:)` costs less than the whole column, for a source that decodes a column at
  /// each call and can skip values; 0 for other sources.
  var sparseRowsMax: Int { get }
  /// Whether several threads should read a column of this and other partitions at once.
  var readsInParallel: Bool { get }

  /// The number of blocks, which can be read one by one; 0 when columns are read whole. A block is any subset of the
  /// rows, the same for all columns.
  var blockCount: Int { get }
  /// For each block the least and the greatest `OrderKey` of a column; nil where they are unknown.
  func blockRanges(of column: Int) throws -> [ClosedRange<Int64>?]
  /// The rows of some blocks, in the order that they have here.
  /// - Parameter blocks: ascending.
  func keeping(blocks: [Int]) -> any PartitionRows

  /// Whether the stored columns have these rows in their order, and deleted rows between them. `column(_:)` has to copy
  /// such a column.
  var hasMarkedRows: Bool { get }
  /// Counts a scan of such rows. Returns false once copies of the columns, which later scans share, cost less.
  func takesMask() -> Bool
  /// The stored rows, and the deleted ones among them.
  func withMarkedRows() -> (rows: any PartitionRows, deleted: DeletedRows)
}

/// A table with a key, and a snapshot of it.
package struct KeyedRows: Sendable {
  package let table: Table
  package let snapshot: TableSnapshot

  package init(table: Table, snapshot: TableSnapshot) {
    self.table = table
    self.snapshot = snapshot
  }
}

extension PartitionRows {
  package var keepsColumns: Bool { false }
  package var runs: [RowRun]? { nil }
  package func column(_ index: Int, at positions: [Int]) throws -> Vector { try column(index).gather(positions) }
  package var sparseRowsMax: Int { 0 }
  package var readsInParallel: Bool { keepsColumns }
  package var blockCount: Int { 0 }
  package func blockRanges(of column: Int) throws -> [ClosedRange<Int64>?] { [] }
  package func keeping(blocks: [Int]) -> any PartitionRows { self }
  package var hasMarkedRows: Bool { false }
  package func takesMask() -> Bool { false }
  package func withMarkedRows() -> (rows: any PartitionRows, deleted: DeletedRows) { (self, DeletedRows()) }
}

extension PartitionView {
  package var all: [Int] { Array(0..<count) }
  package var countsAsLong: Bool { false }
  package var takesBounds: Bool { false }
  package func counted() throws -> any PartitionView { self }
  package func frozen() throws -> any PartitionView { self }
  package func valueRanges(of column: Int) throws -> (low: Vector, high: Vector)? { nil }
  package func extremes(of column: Int, in partitions: [Int]) throws -> (low: Vector, high: Vector)? { nil }
  package func narrowed(to bounds: [ColumnBound]) throws -> any PartitionView { self }
  package func expecting(_ partitions: [Int], columns: () -> [Int]) throws -> any PartitionView { self }
}

extension KernelError {
  package static let segmentedAccess = KernelError.unsupported(
    "Can't access a segmented table directly. Use a SQL query instead.")
}

extension Cell {
  /// The partitioned table in this cell; nil for other values.
  package var segmentedTable: (any SegmentedTable)? { heapKind == .resource ? object as? any SegmentedTable : nil }
  /// Whether this is a table of any kind.
  package var isAnyTable: Bool { heapKind == .table || segmentedTable != nil }
  /// The object that rows can be appended to: a table of any kind, or another `RowTarget`. Nil for other values.
  package var rowTarget: (any RowTarget)? {
    guard heapKind == .resource else { return table }
    return raw.withObject(as: AnyObject.self) { ($0 as? RowReceiver)?.target ?? $0 as? any RowTarget }
  }

  /// Makes writers of the table wait for each other, because another session has it, too.
  package func allowConcurrentUse() {
    table?.allowConcurrentUse()
    partitionedTable?.parts.forEach { $0.allowConcurrentUse() }
  }
}
