import Synchronization

/// A partitioned table in memory: one `Table` for each partition, each with its own lock. Two threads may write to two
/// partitions. A reader of a table that several sessions have sees its partitions at one instant.
package final class PartitionedTable: HeapObject, Sendable {
  package let scheme: PartitionScheme
  package let parts: [Table]
  /// The kind of the partitions.
  package let kind: TableKind
  /// Whether the parts are tables that scripts have names for, and can write to past the scheme.
  fileprivate let hasOutsideWriters: Bool
  private let column: ReadMostly<String>
  /// Held while a statement publishes several partitions, and while a reader takes their snapshots.
  let publishing = Mutex(())
  private let sharing = Atomic(false)
  private let readOnly = Atomic(false)
  /// The setting `allowMissingPartitions`.
  let discardsStrayRows: Bool

  /// - Throws: `.name` when there is no such column, `.value` when the numbers of tables and partitions differ,
  ///   `.shape` when the tables have different columns.
  package convenience init(_ scheme: PartitionScheme, parts: [Table], column: String, discards: Bool) throws {
    try self.init(scheme, parts, column, discards: discards, hasOutsideWriters: true)
  }

  private init(
    _ scheme: PartitionScheme, _ parts: [Table], _ column: String, discards: Bool, hasOutsideWriters: Bool
  ) throws {
    discardsStrayRows = discards
    guard parts.count == scheme.count, let first = parts.first else {
      throw KernelError.value("The number of tables must equal the number of partitions.")
    }
    let shape = first.memorySnapshot
    for part in parts {
      let other = part.memorySnapshot
      let isSame =
        other.names == shape.names
        && zip(other.columns, shape.columns).allSatisfy {
          $0.type == $1.type && $0.storage == $1.storage && $0.scale == $1.scale
        }
      guard part.kind == first.kind, isSame else {
        throw KernelError.shape("The tables of a partitioned table must have the same kind and columns.")
      }
    }
    let place = try Table.require(column, in: shape)
    guard scheme.fits(shape.columns[place]) else { throw scheme.misfit(shape.columns[place].type, named: column) }
    self.column = ReadMostly(shape.names[place])
    self.scheme = scheme
    self.parts = parts
    self.hasOutsideWriters = hasOutsideWriters
    kind = first.kind
  }

  /// Makes an empty table like `template` for each partition.
  package convenience init(
    _ scheme: PartitionScheme, like template: Table, column: String, discards: Bool = false
  ) throws {
    var empty = template.memorySnapshot
    try empty.removeAllRows()
    let parts = try (0..<scheme.count).map { _ in
      var own = empty
      own.columns = try empty.columns.map { try $0.emptyLike(capacity: 0) }
      return Table(own, kind: template.kind, key: empty.key)
    }
    try self.init(scheme, parts, column, discards: discards, hasOutsideWriters: false)
  }

  package func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  package var columnName: String { column.current }

  package var isShared: Bool {
    get { sharing.load(ordering: .relaxed) }
    set {
      if newValue { column.allowWidening() }
      sharing.store(newValue, ordering: .relaxed)
      for part in parts { part.isShared = newValue }
    }
  }

  package var isReadOnly: Bool {
    get { readOnly.load(ordering: .relaxed) }
    set { readOnly.store(newValue, ordering: .relaxed) }
  }

  /// Names and types of the columns, without rows.
  package func shape() throws -> TableSnapshot {
    var shape = try parts[0].shape()
    try shape.removeAllRows()
    return shape
  }

  /// Whether other sessions may change the table.
  var isConcurrent: Bool { parts[0].waitsForWriters }

  /// The snapshots of some partitions at one instant, by partition.
  fileprivate func snapshots(of chosen: [Int]) -> [Int: TableSnapshot] {
    if chosen.count == 1 { return [chosen[0]: parts[chosen[0]].unnotedSnapshot] }
    // A script may have given one table for several partitions.
    var places: [ObjectIdentifier: Int] = [:]
    var tables: [Table] = []
    for part in chosen where places[ObjectIdentifier(parts[part])] == nil {
      places[ObjectIdentifier(parts[part])] = tables.count
      tables.append(parts[part])
    }
    let snapshots = publishing.withLock { _ in StatementVersions.betweenCommits { Table.snapshots(of: tables) } }
    return chosen.reduce(into: [:]) { $0[$1] = places[ObjectIdentifier(parts[$1])].map { snapshots[$0] } }
  }

  /// A table with the `Table.independentCopy` of each partition, at one instant.
  func independentCopy(_ copyOfColumn: (Vector) throws -> Vector) throws -> PartitionedTable {
    let taken: [Int: TableSnapshot] = snapshots(of: Array(parts.indices))
    let copies: [Table] = try parts.enumerated().map { place, part in
      let rows: TableSnapshot = taken[place] ?? part.unnotedSnapshot
      part.trackingTransaction?.noteRead(nil, of: rows, in: part)
      return try part.independentCopy(upTo: rows, copyOfColumn)
    }
    return try PartitionedTable(
      scheme, copies, columnName, discards: discardsStrayRows, hasOutsideWriters: hasOutsideWriters)
  }

  /// What `rename!` did to the partition column.
  func renameColumn(_ changes: [(old: String, new: String)]) {
    column.write { name in name = changes.first { $0.old == name }?.new ?? name }
  }
}

extension PartitionedTable: SegmentedTable {
  package var typeName: String { "SEGMENTED IN-MEMORY TABLE" }
  package func columnShape() throws -> TableSnapshot { try shape() }
  package func check(_ operation: TableOperation) throws { try TableRules.check(operation, self) }
  package func partitions() throws -> any PartitionView {
    PartsView(table: self, shape: try shape(), column: columnName)
  }

  package func update(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws {
    try TableRules.check(operation, self)
    var locked = try choose(try partitions())
    while !locked.isEmpty {
      let isDone = try holding(locked, for: operation) {
        let touched = isConcurrent ? try choose(try partitions()) : locked
        guard touched == locked || Set(touched).isSubset(of: locked) else { return false }
        if !touched.isEmpty { try updateJoined(touched, operation, change) }
        return true
      }
      locked = isDone ? [] : Array(parts.indices)
    }
  }
}

/// A view of the partitions. It takes their snapshots as late as it can, and a query only those that it reads, so that
/// the others can be written in place meanwhile.
private struct PartsView: PartitionView {
  let table: PartitionedTable
  let shape: TableSnapshot
  let column: String
  let taken = Snapshots()
  /// Whether a transaction counts all rows of an opened partition as read.
  var notesReads = true

  final class Snapshots: Sendable { let byPartition = Mutex<[Int: TableSnapshot]?>(nil) }

  var levels: [PartitionLevel] { [PartitionLevel(column: column, scheme: table.scheme)] }
  var count: Int { table.parts.count }
  var isExact: Bool { !table.hasOutsideWriters }
  func place(of partition: Int, at level: Int) -> Int { partition }
  func path(of partition: Int) -> String { String(partition) }
  func rowCount(of partition: Int) -> Int { table.parts[partition].rowCount(upTo: snapshot(of: partition)) }

  func open(_ partition: Int) throws -> any PartitionRows {
    let part = try part(partition)
    if notesReads { part.table.trackingTransaction?.noteRead(nil, of: part.snapshot, in: part.table) }
    return part
  }

  func noteReads(in partitions: [Int], _ select: (any PartitionRows) throws -> [Int]?) throws {
    for partition in partitions {
      let part = try part(partition)
      guard part.rowCount > 0, let transaction = part.table.trackingTransaction else { continue }
      transaction.noteRead(try select(part), of: part.snapshot, in: part.table)
    }
  }

  private func part(_ partition: Int) throws -> Part {
    try table.parts[partition].requireReadable()
    let snapshot = try table.parts[partition].allRows(upTo: snapshot(of: partition))
    guard snapshot.columns.count == shape.columns.count else {
      throw KernelError(.value, "the columns of the table were changed meanwhile", cause: .changedInput)
    }
    return Part(table: table.parts[partition], snapshot: snapshot)
  }

  func expecting(_ partitions: [Int], columns: () -> [Int]) -> any PartitionView {
    guard table.isConcurrent, taken.byPartition.withLock({ $0 == nil }) else { return self }
    let view = PartsView(table: table, shape: shape, column: column)
    view.taken.byPartition.withLock { $0 = table.snapshots(of: partitions) }
    return view
  }

  func frozen() -> any PartitionView {
    _ = snapshot(of: 0)
    return self
  }

  private func snapshot(of partition: Int) -> TableSnapshot {
    guard table.isConcurrent else { return table.parts[partition].unnotedSnapshot }
    let known = taken.byPartition.withLock { taken in
      if taken == nil { taken = table.snapshots(of: all) }
      return taken?[partition]
    }
    return known ?? table.parts[partition].unnotedSnapshot
  }

  private struct Part: PartitionRows {
    let table: Table
    let snapshot: TableSnapshot

    var rowCount: Int { snapshot.rowCount }
    var keyed: KeyedRows? { table.kind.overwrites ? KeyedRows(table: table, snapshot: snapshot) : nil }
    var keepsColumns: Bool { true }
    func column(_ index: Int) -> Vector { snapshot.columns[index] }
  }
}

extension PartitionView {
  /// Tells the task's transaction which rows of some partitions a query reads.
  /// - Parameter select: returns those rows of a partition; nil for all.
  /// - Returns: a view of the same version, whose other rows do not count as read.
  package func notingReads(
    in partitions: [Int], _ select: (any PartitionRows) throws -> [Int]?
  ) throws -> any PartitionView {
    guard var view = self as? PartsView, view.table.isConcurrent else { return self }
    try view.noteReads(in: partitions, select)
    view.notesReads = false
    return view
  }
}

extension Cell {
  /// The partitioned table in this cell; nil for other values.
  package var partitionedTable: PartitionedTable? { heapKind == .resource ? object as? PartitionedTable : nil }
}
