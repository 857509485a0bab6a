import Synchronization
import WeirHost

/// The changes of the statements in one `transaction`: all or none.
///
/// A table joins at its first change: its lock is held until the end, and other tasks go on reading its last snapshot.
/// At the end the sinks write all changes together, all tables are published at once, and the observers are told.
/// Until a table joins, a `ReadSet` follows the rows that the transaction has read of it.
package final class TableTransaction {
  /// A table at one moment.
  private struct State {
    let savepoint: Savepoint
    /// Equal stamps: no change between them.
    let stamp: UInt64
    /// How many changes the observers were to be told of.
    let newsCount: Int
  }

  private struct Member {
    let table: Table
    let before: State
    /// Of a table with a sink that has changed.
    var deferred: (any DeferredChange)?
    /// Nil unless other sessions have changed rows between their read and the first change.
    var outdatedReads: ReadSet?
  }

  private let task = TaskID.current
  /// A transaction inside a parallel loop has no helpers: the other threads of that loop do not work for it.
  private let mayHaveHelpers = !TaskID.isInsideLoop
  /// Whether the calling thread works for this transaction, and so reads its private versions.
  var isOfCaller: Bool { task == (mayHaveHelpers ? TaskID.leader : TaskID.current) }
  private let committed = Atomic(false)
  /// May be asked by any task.
  var isCommitted: Bool { committed.load(ordering: .acquiring) }
  /// Of the tables that have not joined. An error stands for a set that could not be followed.
  private var reads: [ObjectIdentifier: (table: Table, rows: Result<ReadSet, any Error>)] = [:]
  /// The observers of feeds that have got rows meanwhile.
  private var laggingObservers: [any ChangeObserver] = []

  /// In the order of their first changes.
  private var members: [Member] = []
  private var places: [ObjectIdentifier: Int] = [:]

  /// Whether a change that cannot be rolled back is an error. A `transaction` block commits some of them at once.
  private var isStrict: Bool = false

  private init() {}

  /// Runs `body` as a transaction, or as a part of the current one of this task.
  /// - Parameter isCommitted: false rolls back, as an error does.
  /// - Throws: what `body` throws; `.io` when the changes cannot be written. The tables are then unchanged.
  package static func perform<Result>(isCommitted: Bool, _ body: () throws -> Result) throws -> Result {
    if let outer = ofThisTask { return try outer.performPart(isCommitted, body) }
    let transaction = TableTransaction()
    return try withExtendedLifetime(transaction) {
      runningCount.add(1, ordering: .relaxed)
      ofTask.value = transaction
      defer {
        ofTask.value = nil
        runningCount.subtract(1, ordering: .relaxed)
        transaction.end()
      }
      return try transaction.performPart(isCommitted) {
        let result = try body()
        if isCommitted { try transaction.commit() }
        return result
      }
    }
  }

  /// Releases the locks, and calls the observers.
  private func end() {
    let tables = members.map(\.table)
    for table in tables {
      table.endTransaction()
      table.lock.endKeeping()
    }
    Table.endChanges(tables)
    TableTransaction.catchUp(laggingObservers)
  }

  /// Lets observers catch up, as soon as the calling task has no transaction: a handler may need one of its tables.
  static func catchUp(_ observers: [any ChangeObserver]) {
    for observer in observers {
      guard let transaction = ofThisTask else {
        observer.catchUp()
        continue
      }
      if !transaction.laggingObservers.contains(where: { $0 === observer }) {
        transaction.laggingObservers.append(observer)
      }
    }
  }

  private func performPart<Result>(_ isCommitted: Bool, _ body: () throws -> Result) throws -> Result {
    let earlier = members.map { TableTransaction.state(of: $0.table) }
    defer { for (member, state) in zip(members, earlier) { member.table.end(state.savepoint) } }
    do {
      let result = try body()
      if !isCommitted { rollBack(to: earlier) }
      return result
    } catch {
      rollBack(to: earlier)
      throw error
    }
  }

  /// - Parameter earlier: the states of the tables that took part by then.
  private func rollBack(to earlier: [State]) {
    for (place, member) in members.enumerated() {
      let state = place < earlier.count ? earlier[place] : member.before
      guard member.table.look({ $0 }) != state.stamp else { continue }
      member.table.unwind(to: state.savepoint, newsCount: state.newsCount)
      member.deferred?.forget()
    }
  }

  private static func state(of table: Table) -> State {
    State(savepoint: table.beginSavepoint(), stamp: table.look { $0 }, newsCount: table.newsCount)
  }

  private func commit() throws {
    let changes = members.compactMap(\.deferred)
    if let first = changes.first { try type(of: first).commit(changes) }
    let shared = members.filter(\.table.waitsForWriters).map { ($0.table, $0.before.savepoint) }
    StatementVersions.commit(shared) { committed.store(true, ordering: .releasing) }
  }

  /// Takes the lock of a table for a change. At the first one, the table joins.
  /// - Throws: `.unsupported` for a replicated table, and as `TableLock.take`.
  func take(_ table: Table) throws {
    guard table.sink?.publishesChanges != true else { throw Table.replicatedInTransaction }
    try table.lock.take(waits: table.waitsForWriters)
    guard places[ObjectIdentifier(table)] == nil else { return }
    var outdatedReads: ReadSet?
    do {
      // The transaction has begun inside `Table.excludingWriters`.
      if table.lock.isKeptByHolder { throw TableLock.reentered }
      var rows = try reads[ObjectIdentifier(table)]?.rows.get()
      try rows?.advance(to: table.snapshot)
      try rows?.endReading()
      if rows?.isCurrent == false { outdatedReads = rows }
    } catch {
      table.lock.release()
      throw error
    }
    reads[ObjectIdentifier(table)] = nil
    table.lock.keep()
    let member = Member(table: table, before: TableTransaction.state(of: table), outdatedReads: outdatedReads)
    // A job that gets one of the session's own tables as an argument has to see the same rows as the session.
    if table.waitsForWriters { table.beginPrivateVersion(after: member.before.savepoint, of: self) }
    places[ObjectIdentifier(table)] = members.count
    members.append(member)
  }

  /// Notes rows that the transaction has read. If that fails, its first change of the table gets the error.
  /// - Parameter rows: nil for all.
  /// - Precondition: it is the `trackingTransaction` of the table.
  package func noteRead(_ rows: [Int]?, of snapshot: TableSnapshot, in table: Table) {
    var known = reads.removeValue(forKey: ObjectIdentifier(table))?.rows
    let next = Result {
      var set = try known.take()?.get() ?? ReadSet(of: snapshot)
      try set.advance(to: snapshot)
      set.add(rows)
      return set
    }
    reads[ObjectIdentifier(table)] = (table, next)
  }

  func outdatedReads(of table: Table) -> ReadSet? {
    places[ObjectIdentifier(table)].flatMap { members[$0].outdatedReads }
  }

  /// Notes what one statement does to tables with sinks: all of it, or nothing when it throws.
  /// - Precondition: the tables have joined.
  func add(_ steps: [TableStep]) throws {
    var changes: [any DeferredChange] = []
    do {
      for step in steps {
        guard let change = try deferredChange(of: step.table) else { continue }
        changes.append(change)
        try change.add(step)
      }
    } catch {
      for change in changes { change.forget() }
      throw error
    }
  }

  /// As `EditLog.add`.
  /// - Precondition: the table has joined.
  func add(_ edit: RowEdit, to table: Table) throws -> Bool {
    let change: (any DeferredChange)? = try deferredChange(of: table)
    do { return try (change as? any EditLog)?.add(edit) ?? false } catch {
      change?.forget()
      throw error
    }
  }

  private func deferredChange(of table: Table) throws -> (any DeferredChange)? {
    guard let place = places[ObjectIdentifier(table)] else {
      preconditionFailure("a table changes that has not joined the transaction")
    }
    if let known = members[place].deferred { return known }
    guard let change = try table.sink?.deferredChange(of: table, before: members[place].before.savepoint) else {
      return nil
    }
    // Sinks of different types cannot decide together.
    if let other = members.lazy.compactMap(\.deferred).first, type(of: other) != type(of: change) {
      throw KernelError.unsupported(
        "a `transaction` cannot change both persisted stream tables and MVCC tables on disk")
    }
    members[place].deferred = change
    return change
  }

  /// - Throws: `.unsupported` within a transaction, for changes of a database that could not be rolled back.
  package static func refuse(changesOf directory: String) throws {
    guard ofThisTask == nil else {
      throw KernelError.unsupported(
        "\(directory) cannot be changed inside of a `transaction` block, which covers tables in memory and MVCC tables")
    }
  }

  /// Runs `body` as a transaction in which a change that cannot be rolled back is an error.
  package static func performStrictly(_ body: () throws -> Void) throws {
    try perform(isCommitted: true) {
      let wasStrict: Bool = ofThisTask?.isStrict == true
      ofThisTask?.isStrict = true
      defer { ofThisTask?.isStrict = wasStrict }
      try body()
    }
  }

  /// - Throws: `.unsupported` within `performStrictly`.
  package static func requireNoStrictOne(toChange target: StaticString) throws {
    guard ofThisTask?.isStrict == true else { return }
    throw KernelError(
      .unsupported, "\(target) cannot be changed in this transaction, because the change could not be rolled back",
      hint: "a transaction covers tables in memory and MVCC tables")
  }

  // MARK: The task's transaction

  /// Nil outside of a transaction.
  static var ofThisTask: TableTransaction? { runningCount.load(ordering: .relaxed) == 0 ? nil : ofTask.value }
  package static var isRunning: Bool { ofThisTask != nil }
  /// Of all tasks. Each change asks for the transaction of its task, and hardly ever is there one.
  private static let runningCount = Atomic(0)

  private static let ofTask = TaskLocal<TableTransaction>()
}
