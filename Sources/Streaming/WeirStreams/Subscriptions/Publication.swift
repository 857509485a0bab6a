import WeirHost
import WeirRuntime
import WeirTables

/// The subscription of a client in another process.
///
/// The thread of the client's connection pulls the rows from the table or its files, so a slow client holds up neither
/// writers nor the workers of the hub.
package final class Publication: ChangeObserver, @unchecked Sendable {
  // Unchecked: the monitor guards what the writers change. Only the thread that pulls uses the filter.
  package let topic: String
  let tableName: String
  let actionName: String
  let table: Table
  let client: RemotePeer
  let user: String
  /// The `host:port` that the client has named. Many clients name the same one.
  let namedAddress: String
  private let hub: StreamHub
  private let filter: FilterRunner?

  private let monitor = Monitor()
  /// The offset of the next row to send.
  private var offset = 0
  /// The offset after the last row that the table has announced.
  private var endOffset = 0
  /// Unsent rows that the table may drop from memory, oldest first.
  private var kept: ArraySlice<MessageBlock> = []
  private var isWaiting = false
  private var endReason: String?
  /// The reason why no rows come after `endOffset`; nil while the table lives.
  private var sourceEndReason: String?
  private var isSilent = false

  private static let messageRowsMax = 8192
  private static let keptBlocksMax = 1 << 16

  /// Subscribes with the arguments of `publishTable(host, port, tableName, actionName, offset, filter)`.
  /// - Throws: `.value` when there is no such stream table or offset.
  package init(_ call: borrowing Call, for client: RemotePeer) throws {
    let session = call.session
    (self.client, user, hub) = (client, session.user, try StreamHub.of(session))
    namedAddress = "\(try call.string(0)):\(try call.int(1))"
    tableName = try call.string(2)
    actionName = call.has(3) && !call[3].isVoid ? try call.string(3) : ""
    let publisher = session.servedSite?.address ?? StreamHub.publisher(session.site)
    topic = StreamHub.topic(tableName, actionName, publisher: publisher)
    guard !topic.utf8.contains(UInt8(ascii: ",")) else { throw call.invalid(3, "must not contain a comma") }
    table = try SubscriptionArguments.streamTable(tableName, session)
    filter = try SubscriptionArguments.filter(call, 5, hub.filterColumn(of: table)).map(FilterRunner.init)
    let wanted = call.has(4) && !call[4].isNull ? try call.int(4) : MessageBlock.latest
    guard wanted >= MessageBlock.latest || wanted == MessageBlock.earliest else {
      throw call.invalid(4, "must be the offset of a row, -1 for the next row or -3 for the first one, got \(wanted)")
    }
    let stored = (table.replicator as? any ReplicaHistory)?.firstStoredOffset
    try table.observe(with: self) { rows in
      let first = try StreamHub.firstOffset(wanted, of: table, rows, stored: stored)
      monitor.withLock {
        (offset, endOffset) = (first, rows.firstOffset + rows.rowCount)
        if rows.dropsRows, let block = MessageBlock(rows, from: max(first, rows.firstOffset)) { keep(block) }
      }
    }
    hub.monitor.withLock { hub.publications.append(self) }
    hub.checkFeed(table)
  }

  /// The address that `getStreamingStat` lists.
  var address: String { "\(client.address):\(client.port)" }

  /// The rows that are not sent yet.
  var lagRows: Int { monitor.withLock { max(0, endOffset - offset) } }

  package var columnNames: [String] { table.columnNames }

  /// A table with the columns and no rows.
  package func schema() throws -> Cell { try MessageBlock(without: table, offset: 0).message(asTable: true) }

  /// Ends the subscription, from any thread.
  /// - Parameter reason: becomes the error of `nextRows`.
  package func end(because reason: String) {
    table.remove(self)
    hub.monitor.withLock { hub.publications.removeAll { $0 === self } }
    monitor.withLock {
      (endReason, kept) = (endReason ?? reason, [])
      monitor.wakeAll()
    }
  }

  /// Lets `nextRows` throw after the rows that the table has now.
  func endSource(because reason: String) {
    monitor.withLock {
      sourceEndReason = reason
      monitor.wakeAll()
    }
  }

  /// Ends the subscription without an error message, so that the client looks for another publisher. It only wakes the
  /// thread of the connection, which calls `end`.
  package func withdraw() {
    monitor.withLock {
      isSilent = true
      endReason = endReason ?? "Another node publishes the table."
      monitor.wakeAll()
    }
  }

  package var isWithdrawn: Bool { monitor.withLock { isSilent } }

  /// The rows that pass the filter: a tuple of columns, or a table after a filter function; nil for none.
  /// - Parameters:
  ///   - condition: is applied after the filter.
  ///   - takesTables: false for a client that reads only tuples.
  /// - Throws: what the filter throws.
  package func message(
    of rows: MessageBlock, where condition: SubscriberCondition?, takesTables: Bool, in session: SessionContext
  ) throws -> EmbeddedValue? {
    try table.require(.read)
    var passed = try filter?.apply(to: rows, in: session) ?? rows
    if let condition { passed = try condition.runner.apply(to: passed, in: session) }
    let isTable = takesTables && filter?.isFunction == true
    return passed.rowCount > 0 ? EmbeddedValue(try passed.message(asTable: isTable)) : nil
  }

  /// Waits until `nextRows` would not wait.
  /// - Returns: false when the deadline has come first.
  package func awaitRows(until deadline: Deadline) -> Bool {
    monitor.withLock {
      while endReason == nil, sourceEndReason == nil, offset >= endOffset {
        if deadline.isOver { return false }
        isWaiting = true
        monitor.wait(until: deadline)
      }
      return true
    }
  }

  /// Waits for the next rows.
  /// - Throws: `.value` after `end`, and for rows that the table has dropped.
  package func nextRows() throws -> MessageBlock {
    let (wanted, oldest) = try monitor.withLock {
      while endReason == nil, offset >= endOffset {
        if let sourceEndReason { throw KernelError.value(sourceEndReason) }
        isWaiting = true
        monitor.wait()
      }
      if let endReason { throw KernelError.value(endReason) }
      return (offset..<min(endOffset, offset + Publication.messageRowsMax), kept.first)
    }
    let rows = try read(wanted, oldest: oldest)
    monitor.withLock {
      offset = rows.offsets.upperBound
      while let first = kept.first, first.offsets.upperBound <= offset { dropOldest() }
    }
    return rows
  }

  /// The first of the wanted rows, or all of them.
  private func read(_ wanted: Range<Int>, oldest: MessageBlock?) throws -> MessageBlock {
    let rows = table.memorySnapshot
    if wanted.lowerBound >= rows.firstOffset { return MessageBlock(rows, wanted, columnCount: rows.names.count) }
    if let oldest, oldest.offsets.contains(wanted.lowerBound) { return oldest.clamped(to: wanted) }
    if let history = table.replicator as? any ReplicaHistory,
      let columns = try history.storedRows(from: wanted.lowerBound, rowsMax: wanted.count),
      let count = columns.first?.count
    {
      return MessageBlock(names: rows.names, columns: columns, offsets: wanted.lowerBound..<wanted.lowerBound + count)
    }
    let files = (table.sink as? TablePersistence)?.files
    guard let stored = try files?.rows(from: wanted.lowerBound, rowsWanted: wanted.count) else {
      throw MessageBlock.gone(wanted.lowerBound, first: rows.firstOffset)
    }
    // An entry of the log is decoded whole, so all of it is sent.
    return stored.clamped(to: wanted.lowerBound..<monitor.withLock { endOffset })
  }

  // MARK: Called by threads that append rows

  package var readsNewRows: Bool { true }
  package func catchUp() {}

  package func tableDidGrow(by rows: AddedRows) {
    let block = rows.mayBePurged ? WaitingRows(rows).block(of: table) : nil
    monitor.withLock {
      if let block { keep(block) }
      announce(rows.offsets.upperBound)
    }
  }

  package func tableDidChange(_ change: RowChanges) {
    guard !change.changesColumns, change.addedCount > 0 else { return }
    let block = MessageBlock(change)
    monitor.withLock {
      keep(block)
      announce(block.offsets.upperBound)
    }
  }

  private func announce(_ end: Int) {
    endOffset = end
    if isWaiting { monitor.wakeAll() }
    isWaiting = false
  }

  private func keep(_ block: MessageBlock) {
    guard endReason == nil else { return }
    kept.append(block)
    while kept.count > 1, let first = kept.first,
      kept.count > Publication.keptBlocksMax
        || block.offsets.upperBound - first.offsets.upperBound > hub.limits.queueRowsMax
    { dropOldest() }
  }

  private func dropOldest() {
    // A slice keeps the elements before its start alive.
    kept[kept.startIndex] = MessageBlock(names: [], columns: [], offsets: 0..<0)
    kept.removeFirst()
    if kept.isEmpty { kept = [] }
  }
}

extension StreamHub {
  /// Ends the subscription of a client for `stopPublishTable`.
  /// - Parameter address: as `getStreamingStat` lists it, or as the calling client has named itself.
  /// - Returns: false when the address is not that of a client.
  func stopPublishing(_ table: String, _ action: String, to address: String, for session: SessionContext) -> Bool {
    let caller = session.peer
    let found = monitor.withLock { publications }.filter {
      $0.tableName == table && $0.actionName == action && session.controlsClients(of: $0.user)
        && ($0.address == address || $0.namedAddress == address && $0.client.address == caller?.address)
    }
    // Several subscribers with one name cannot be told apart. Each ends its subscription by closing its connection.
    if found.count == 1 { found[0].end(because: "The subscription to \(table)/\(action) was stopped.") }
    return !found.isEmpty
  }

  /// Ends the subscriptions of clients to a table, or to all tables.
  func endPublications(of table: String? = nil, because reason: String) {
    for publication in monitor.withLock({ publications }) where table == nil || publication.tableName == table {
      publication.end(because: reason)
    }
  }
}
