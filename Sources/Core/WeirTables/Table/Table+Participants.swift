import WeirHost

// The three moments at which others take part: a sink before a change is published, observers after it, and a
// preparation before a query reads.
extension Table {
  /// The sink that takes part in each change; nil for a table in memory only.
  package var sink: (any ChangeSink)? { participants.sink }

  /// Attaches the sink, which is asked before each change from now on.
  /// - Throws: `.value` when the table has a sink, and what `TableLock.hold` throws.
  package func attach(_ sink: any ChangeSink) throws {
    try lock.hold(waits: true) {
      guard self.sink == nil else { throw KernelError.value("the changes of the table are kept already") }
      participants.attach(sink)
    }
  }

  /// Gives an empty stream table the rows that it had in an earlier run, and a sink.
  /// - Parameters:
  ///   - rows: of the types of the columns; nothing where there are none.
  ///   - offset: of the first of them.
  ///   - purge: which rows the table drops from memory; nil for those that it has dropped so far.
  /// - Throws: `.value` when the table has rows or a sink, `.unsupported` in a transaction that has changed the table.
  package func resume(
    _ rows: [Vector], from offset: Int, purge: CachePurge?, keptBy sink: any ChangeSink
  ) throws {
    try requireNoTransaction("persisted")
    try lock.hold(waits: true) {
      var next = memorySnapshot
      guard self.sink == nil else { throw KernelError.value("The stream table is persisted already.") }
      guard next.rowCount == 0 else { throw KernelError.value("The stream table must be empty to enable persistence.") }
      if !rows.isEmpty { next.columns = try Table.grown(next.columns, by: rows) }
      next.rowCount = rows.first?.count ?? 0
      next.firstOffset = offset
      next.cachePurge = purge ?? next.cachePurge
      next.index = nil
      // The sink comes first, so that no reader gets the loaded rows without those on disk.
      participants.attach(sink)
      if offset > 0, participants.retainsRows { RetainedRowScope.beginUse() }
      publish(next)
    }
  }

  /// Brings the rows on disk into memory, and keeps all later rows there, so that the table can do without its sink.
  /// - Throws: as `detachSink` and `allRows`.
  package func loadRetainedRows() throws {
    guard retainsRows else { return }
    try requireNoTransaction("left without persistence")
    try lock.hold(waits: true) {
      var all: TableSnapshot = try allRows(upTo: memorySnapshot)
      all.cachePurge = nil
      publish(all)
    }
  }

  /// From now on no sink is asked.
  /// - Throws: `.unsupported` in a transaction that has changed the table.
  package func detachSink() throws {
    try requireNoTransaction("left without persistence")
    try lock.hold(waits: true) { participants.attach(nil) }
  }

  private func requireNoTransaction(_ change: String) throws {
    guard !lock.isHeldByThisTask else {
      throw KernelError.unsupported(
        "a table cannot be \(change) inside of a `transaction` block that has changed it")
    }
  }

  /// From now on the observer is told of each change.
  /// - Parameter begin: gets the table before the first of these changes.
  /// - Throws: `.unsupported` in a transaction that has changed the table, and what `TableLock.hold` and `begin` throw.
  package func observe(with observer: any ChangeObserver, _ begin: (TableSnapshot) throws -> Void) throws {
    try requireNoTransaction("subscribed to")
    try lock.hold(waits: true) {
      try begin(memorySnapshot)
      participants.add(observer)
    }
  }

  /// Removes an observer. It may still be told of a change that is being announced.
  package func remove(_ observer: any ChangeObserver) { participants.remove(observer) }

  /// Brings the table up to date before a query reads it.
  package func prepare(for reader: any TableReader) throws { try participants.preparation?.prepare(self, for: reader) }

  package var isObserved: Bool { participants.isObserved }

  // MARK: The end of a change

  /// Releases the lock, and calls the observers. Within a transaction both wait for its end.
  func endChange() {
    if let rows = takeAddedRows() {
      for observer in participants.tell(rows, { usingLock { $0.release() } }) { observer.catchUp() }
      return
    }
    guard newsCount > 0 else { return usingLock { $0.release() } }
    Table.endChanges([self])
  }

  /// The same for tables that were changed together.
  static func endChanges(_ tables: [Table]) {
    var observers: [any ChangeObserver] = []
    for table in tables { observers += table.announce() }
    TableTransaction.catchUp(observers)
  }

  /// Appends rows to a feed, also when the task is asked to stop. The caller lets the observers `catchUp` later.
  package func appendCommitted(_ columns: [Vector]) throws {
    try StopFlag.watching(nil) {
      try lock.take(waits: true)
      defer { _ = announce() }
      _ = try publishChange(.insert) { try addRows(columns, to: &$0) }
    }
  }

  /// Waits until the observers have room for more rows, or runs their handlers.
  package func catchUp() { TableTransaction.catchUp(participants.observers) }

  private func announce() -> [any ChangeObserver] {
    guard newsCount > 0, !lock.isKeptByHolder else {
      lock.release()
      return []
    }
    return participants.tell(takeNews()) { lock.release() }
  }
}
