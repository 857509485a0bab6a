import WeirHost
import WeirStorage
import WeirTables

/// The tables that one running SQL statement has opened, so that its joins and subqueries read one version of each.
///
///     try frame.inStatement { try (frame.partitions(of: trades), frame.partitions(of: trades)) }
///
/// A scope belongs to the frame of its statement. A called function has another frame, and so takes its own versions.
/// A statement that opens only one table needs no scope.
package final class StatementScope {
  fileprivate var versions = StatementVersions()
  /// The locals of the statement's frame.
  fileprivate var owner: UnsafeMutablePointer<Cell>
  /// The tables that shared names and calls meant at their first use. Another session may rename a table meanwhile.
  fileprivate var sharedTables: [String: EmbeddedValue] = [:]
  private var foundTables: [(function: Function, arguments: [EmbeddedValue], table: EmbeddedValue)] = []
  /// The rows of objects that are no tables, such as engines.
  fileprivate var readRows: [ObjectIdentifier: (object: EmbeddedValue, rows: TableSnapshot)] = [:]
  /// Whether a pipeline changes a table in memory by it. A replay does that again, and needs the same sources.
  fileprivate var changesMemory: Bool = false
  /// Whether the whole statement runs again when another process has replaced a file that it reads.
  package let rereads: Bool
  /// The snapshots of time-series tables, which a module above takes.
  package var seriesVersions: AnyObject?
  /// See `Frame.unreadRows`.
  package var unreadRows: [(source: any UnreadRowsSource, rows: (any UnreadRows)?)] = []

  fileprivate init(_ owner: UnsafeMutablePointer<Cell>, rereads: Bool) {
    self.owner = owner
    self.rereads = rereads
  }

  /// Lets go of the versions when the statement has read all it needs, so that its write need not copy their columns.
  package func endReading() {
    exchange(&versions, with: StatementVersions()).end()
    readRows = [:]
  }

  /// The result of an earlier call with the same arguments, if that was a shared or stored table; else calls.
  func table(from function: Function, _ arguments: [EmbeddedValue], _ call: () throws -> Cell) throws -> Cell {
    for found in foundTables where found.function === function {
      if try found.arguments.elementsEqual(arguments, by: StatementScope.areSame) { return found.table.cell.copy() }
    }
    let value = try call()
    if value.table?.waitsForWriters ?? (value.heapKind == .resource) {
      foundTables.append((function, arguments, EmbeddedValue(value.copy())))
    }
    return value
  }

  private static func areSame(_ first: EmbeddedValue, _ second: EmbeddedValue) throws -> Bool {
    if let database = first.cell.databaseHandle?.database { return database === second.cell.databaseHandle?.database }
    guard first.cell.form == .vector || first.cell.stringValue != nil else {
      return KeyHash.equals(first.cell, second.cell)
    }
    return try ObjectEquality.equals(first.cell, second.cell, tolerance: 0)
  }

  /// Runs `body`, in which a subquery of the statement has a frame of its own.
  package func lending(to frame: Frame, _ body: () throws -> Cell) rethrows -> Cell {
    let own = exchange(&owner, with: frame.locals)
    defer { owner = own }
    return try body()
  }
}

extension Frame {
  /// The scope of the statement that runs in this frame; nil for none.
  package var statement: StatementScope? {
    state.pointee.session._withUnsafeGuaranteedRef { $0.statement?.owner == locals ? $0.statement : nil }
  }

  /// Runs `body` as a statement with a scope, or as a part of the running one.
  /// - Parameter isNeeded: false for a statement that opens one table at most.
  @inline(__always)
  package func inStatement<Value: ~Copyable>(
    if isNeeded: Bool = true, rereads: Bool = false, _ body: () throws -> Value
  ) rethrows -> Value {
    guard isNeeded, statement == nil else { return try body() }
    let outer = beginStatement(rereads: rereads)
    defer { endStatement(within: outer) }
    return try body()
  }

  private func beginStatement(rereads: Bool) -> StatementScope? {
    exchange(&session.statement, with: StatementScope(locals, rereads: rereads))
  }

  private func endStatement(within outer: StatementScope?) { exchange(&session.statement, with: outer)?.versions.end() }

  /// Evaluates a table of the statement. A name means the same table wherever the statement has it.
  package func table(_ node: Node) throws -> Cell {
    guard let statement else { return try node.eval(self) }
    let value: Cell = try table(node, in: statement)
    guard statement.changesMemory, read == nil, let earlier = try session.earlierCopy(of: value) else { return value }
    return earlier
  }

  /// Tells the statement of an `update` or `delete` which table it changes.
  package func noteChange(of table: borrowing Cell) {
    if recordsReads { statement?.changesMemory = table.store(in: session) == nil }
  }

  private func table(_ node: Node, in statement: StatementScope) throws -> Cell {
    Simulation.offerTurn()
    if let call = node as? CallNode { return try call.table(in: statement, self) }
    guard let name = (node as? LateNameNode)?.name else { return try node.eval(self) }
    if let known = statement.sharedTables[name] { return known.cell.copy() }
    let value = try node.eval(self)
    statement.sharedTables[name] = EmbeddedValue(value.copy())
    return value
  }

  /// The statement's version of `Cell.readableRows`.
  package func readableRows(of value: borrowing Cell) throws -> TableSnapshot? {
    if value.heapKind == .resource { read?.note(value.store(in: session)) }
    guard value.heapKind == .resource, let statement else { return try value.readableRows() }
    let object = value.object
    if let known = statement.readRows[ObjectIdentifier(object)] { return known.rows }
    guard let rows = try value.readableRows() else { return nil }
    statement.readRows[ObjectIdentifier(object)] = (EmbeddedValue(value.copy()), rows)
    return rows
  }

  /// The statement's version of a table in memory. The caller tells a transaction which of its rows it reads.
  package func unnotedSnapshot(of table: Table) throws -> TableSnapshot {
    try table.requireReadable()
    let present: TableSnapshot = statement?.versions.snapshot(of: table) ?? table.unnotedSnapshot
    return try read?.open(table, at: present) ?? present
  }

  /// The statement's version of a table in memory, all of whose rows count as read.
  package func snapshot(of table: Table) throws -> TableSnapshot {
    let snapshot = try unnotedSnapshot(of: table)
    table.trackingTransaction?.noteRead(nil, of: snapshot, in: table)
    return snapshot
  }

  /// Whether other sessions may change a table, and the statement or its transaction depends on its version.
  package func needsSnapshot(of value: borrowing Cell) -> Bool {
    guard let table = value.table ?? value.partitionedTable?.parts[0], table.waitsForWriters else { return false }
    // The lock of one partition says nothing about the others.
    return statement != nil || table.trackingTransaction != nil || value.table == nil
  }

  /// The statement's version of a stream table with rows that are only on disk; nil for any other table.
  package func retainedRows(of table: Table) throws -> RetainedRows? {
    table.retainsRows ? try table.retainedRows(upTo: try snapshot(of: table)) : nil
  }

  /// The statement's version of a table that is read in parts; nil for another value.
  package func partitions(of value: borrowing Cell) throws -> (any PartitionView)? {
    if let table = value.table { return try retainedRows(of: table) }
    read?.note(value.store(in: session))
    return try value.segmentedTable.map { try statement?.versions.partitions(of: $0) ?? $0.partitions() }
  }

  /// Makes `view` the statement's version of the table that it changes.
  package func pin(_ view: any PartitionView, of table: any SegmentedTable) { statement?.versions.pin(view, of: table) }
}
