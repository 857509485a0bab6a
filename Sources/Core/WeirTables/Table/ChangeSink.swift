/// A pending change of one table by one statement.
package struct TableStep {
  package let table: Table
  package let operation: TableOperation
  package let old: TableSnapshot
  package let next: TableSnapshot
  /// The rows of `old` that are missing in `next`, whose other rows are the same; nil for any other change.
  let removedRows: [Int]?
  /// Nil unless a pipeline makes the change.
  package var mark: WriteMark?

  init(table: Table, operation: TableOperation, old: TableSnapshot, next: TableSnapshot, removedRows: [Int]? = nil) {
    (self.table, self.operation, self.old, self.next, self.removedRows) = (table, operation, old, next, removedRows)
  }

  /// The row number in `next` of the first row that was added, for a change that adds rows behind the others.
  package var firstAdded: Int { old.firstOffset + old.rowCount - next.firstOffset }

  /// The rows of an insert; nil for any other change.
  package var addedRows: [Vector]? {
    operation.isInsert ? next.columns.map { $0.slice(firstAdded, next.rowCount - firstAdded) } : nil
  }
}

/// Takes part in each change of a table before it is published: makes it durable, or refuses it.
///
/// Its methods are called by the thread that holds the table's lock.
package protocol ChangeSink: AnyObject, Sendable {
  /// Whether changes outlive the process. May be asked without the lock.
  var isDurable: Bool { get }
  /// How many changes it has taken. The first version of an MVCC table gets this number.
  var version: Int { get }
  /// Rows of several threads that are taken together; nil when each statement is taken alone.
  var waiting: AppendQueue? { get }
  /// Whether `commit` itself publishes the next snapshot, by `Table.publishAgreed`.
  var publishesChanges: Bool { get }

  /// Called before a writer takes the table's lock.
  func willChange() throws

  /// Gives a change its mark.
  /// - Returns: false if the table has that change already. It is then not published.
  func admit(_ step: inout TableStep) throws -> Bool

  /// Takes the changes of one statement: all or none.
  /// - Precondition: the sinks of all these tables have this type.
  /// - Throws: to refuse the changes. The tables then stay unchanged.
  static func commit(_ steps: [TableStep]) throws

  /// Takes rows that are appended to a stream table outside a transaction; nil for a sink that needs a `TableStep`.
  var rowLog: (any RowLog)? { get }

  /// Collects the changes that a transaction makes to a table.
  /// - Parameter before: the table before the first of them.
  /// - Throws: when it takes no changes of the table.
  func deferredChange(of table: Table, before: Savepoint) throws -> any DeferredChange
}

extension ChangeSink {
  package var publishesChanges: Bool { false }
  package var rowLog: (any RowLog)? { nil }
  package func willChange() throws {}
  package func admit(_ step: inout TableStep) throws -> Bool { true }
}

/// The sink of a stream table, which needs only the new rows.
package protocol RowLog: AnyObject {
  /// - Parameter offset: that of the first row that stays in memory.
  /// - Returns: as `ChangeSink.admit`.
  /// - Throws: to refuse the rows.
  func commit(_ rows: RowChanges, of table: Table, keeping offset: Int) throws -> Bool

  /// Whether it may read new rows from the table later. It never changes.
  var readsNewRows: Bool { get }
  /// Calls `append`, which appends rows in place, and takes those.
  /// - Returns: false, without a call, if the rows have to come by `commit`.
  /// - Throws: to refuse the rows, and what `append` throws.
  func grow(_ table: Table, by append: () throws -> AddedRows?) throws -> Bool
}

/// A change of few rows, which is written in place.
package enum RowEdit {
  case patch(RowPatch)
  /// Ascending rows of a table with so many columns.
  case removal([Int], columnCount: Int)
}

/// A sink or a `DeferredChange` that can take a `RowEdit` in the place of a `TableStep`, which needs changed copies of
/// the columns.
package protocol EditLog: AnyObject {
  /// Takes an edit before the table has it.
  /// - Returns: false, with nothing done, if the change has to come as a `TableStep`.
  /// - Throws: to refuse the edit.
  func add(_ edit: RowEdit) throws -> Bool
}

/// The pending changes of one table within a transaction. The sink writes them when the transaction ends.
package protocol DeferredChange: AnyObject {
  /// - Throws: to refuse the statement.
  func add(_ step: TableStep) throws
  /// Statements were rolled back: at the end the whole table is written.
  func forget()
  /// Takes the changes of one transaction: all of them, or none.
  /// - Precondition: all of them are of this type.
  /// - Throws: to refuse them.
  static func commit(_ changes: [any DeferredChange]) throws
}

extension Table {
  /// Passes an edit to the sink; within a transaction the sink writes it at the end.
  /// - Returns: as `EditLog.add`. After true, the caller has to make the edit without fail.
  /// - Precondition: the lock is held for the change.
  func log(_ edit: RowEdit) throws -> Bool {
    guard let log = sink as? any EditLog, Unfailing.isPossible else { return false }
    return try TableTransaction.ofThisTask?.add(edit, to: self) ?? log.add(edit)
  }

  /// Publishes the changes of one statement: all or none.
  /// - Parameter whole: the table whose partitions these are.
  /// - Precondition: as `commit`.
  /// - Throws: the refusal of a sink, and `.memory`.
  static func publish(_ steps: [TableStep], of whole: PartitionedTable? = nil) throws {
    let changes = try steps.map { $0.table.isObserved ? try RowChanges($0) : nil }
    try commit(steps)
    func publish() {
      for (step, change) in zip(steps, changes) where step.table.sink?.publishesChanges != true {
        step.table.publish(step.next, change)
      }
    }
    if let whole { whole.publishing.withLock { _ in publish() } } else { publish() }
  }

  /// Asks the sinks for the changes of one statement; within a transaction they are asked at its end.
  /// - Precondition: this thread holds the locks of the tables, and their sinks have one type.
  /// - Throws: the refusal of a sink.
  private static func commit(_ steps: [TableStep]) throws {
    let steps = steps.filter { $0.table.sink != nil }
    guard let sink = steps.first?.table.sink else { return }
    if let transaction = TableTransaction.ofThisTask { return try transaction.add(steps) }
    try type(of: sink).commit(steps)
  }
}
