import WeirHost
import WeirRuntime
import WeirTables

/// A subscription without a handler: a thread of the host program takes its rows.
///
///     let reader = try StreamReader("trades", offset: MessageBlock.latest, rowsMax: 1000, in: session)
///     while let rows = try reader.next() { … }
///
/// No worker serves it, so a slow reader delays no other subscription. Writers wait while its queue is full.
package final class StreamReader: @unchecked Sendable {
  // Unchecked: `isClosed` is read and written under the monitor of the hub.
  private let hub: StreamHub
  private let subscription: Subscription
  private var isClosed = false
  /// Whether the rows are those of a time-series table. Their times are instants, in UTC.
  package let hasInstants: Bool

  /// The time for which a call waits before the reader is assumed to be waiting for it.
  static let stallNanoseconds: Int64 = 2_000_000_000

  /// - Parameters:
  ///   - server: the node that publishes the table; nil for the session's own site.
  ///   - offset: of the first row, or `MessageBlock.latest` or `earliest`.
  ///   - rowsMax: a writer waits while so many rows are not taken.
  /// - Throws: `.value` when there is no such table, node or offset.
  package init(_ name: String, server: String? = nil, offset: Int, rowsMax: Int, in session: SessionContext) throws {
    let hub = try StreamHub.of(session)
    let action = "reader\(hub.monitor.withLock { hub.nextArrival() })"
    let network = session.site.network as? any PublishingNetwork
    let node = try server.map { server in
      guard let alias = network?.alias(of: server) else { throw KernelError.value("there is no node `\(server)`") }
      return alias
    }
    let remote = try network?.stream(name, at: node, for: action, reconnects: true, in: session)
    let isShared = remote != nil || session.shared.value(name) != nil
    let series = isShared ? nil : try session.timeSeries?.feed(name, false, inUTC: true, in: session)
    hasInstants = series != nil
    let table = try remote?.table ?? series ?? SubscriptionArguments.streamTable(name, session)
    guard isShared || offset == MessageBlock.latest else {
      throw KernelError.value("`\(name)` publishes only new rows, so a subscription to it takes no offset")
    }
    var options = SubscriptionOptions()
    options.batchRows = 1
    options.readerRowsMax = min(rowsMax, Table.rowsMax)
    let request = SubscriptionRequest(
      tableName: name, table: table, actionName: action, offset: offset, handler: .reader, options: options,
      remote: remote)
    self.hub = hub
    subscription = try hub.add(request, in: session)
    hub.monitor.withLock { subscription.reader.owner = session.rowOrigin }
  }

  /// Waits for rows, and takes all that are queued.
  /// - Returns: nil after `close`, and after the last rows that came before `finish`.
  /// - Throws: `.runtime` when something else has ended the subscription; `.io` when stored rows cannot be read;
  ///   after the last rows, the reason why the table gives no more or why rows may be missing.
  package func next() throws -> TableSnapshot? { try take { try nextStep() } }

  /// Takes the queued rows, if that needs no waiting and no disk.
  /// - Returns: nil otherwise.
  package func takeQueuedRows() throws -> TableSnapshot? {
    try take {
      hub.monitor.withLock {
        guard !subscription.isBusy, !subscription.hasHistory else { return nil }
        return subscription.nextStep(for: subscription.worker, at: hub.now, isFlushing: true)
      }
    }
  }

  /// Has a function called as soon as `next` would not wait for rows. The function must not block.
  package func whenReady(_ wake: @escaping @Sendable () -> Void) {
    let isReady = hub.monitor.withLock {
      (subscription.reader.isProcessing, subscription.reader.calls) = (false, [])
      let hasEnded = !subscription.isActive || subscription.reader.isFinished || subscription.sourceFailure != nil
      if hasEnded || subscription.hasWork(isFlushing: true) { return true }
      subscription.reader.wakers.append(wake)
      return false
    }
    if isReady { wake() }
  }

  private func take(_ nextStep: () throws -> Subscription.Step?) throws -> TableSnapshot? {
    while let step = try nextStep() {
      var outcome = Subscription.Outcome.handled(Subscription.HandledRows())
      defer {
        hub.monitor.withLock {
          subscription.endStep(with: outcome)
          if case .handle = step { (subscription.reader.isProcessing, subscription.reader.stallEnd) = (true, nil) }
          hub.monitor.wakeAll()
        }
      }
      switch step {
      case .load(let history): outcome = .loaded(try history.nextRows())
      case .handle(let blocks):
        let block = try MessageBlock.joined(blocks)
        try subscription.runner.handle(WaitingRows(block))
        outcome = .handled(Subscription.HandledRows(block))
        return TableSnapshot(differentNames: block.names, columns: block.columns)
      case .filter, .tick, .message, .joined: continue
      }
    }
    return nil
  }

  private func nextStep() throws -> Subscription.Step? {
    try hub.monitor.withLock {
      while subscription.isActive {
        if !subscription.isBusy {
          let step = subscription.nextStep(for: subscription.worker, at: hub.now, isFlushing: true)
          if step != nil { return step }
          if let failure = subscription.sourceFailure { throw failure }
          if subscription.reader.isFinished { return nil }
        }
        hub.monitor.wait()
      }
      if isClosed { return nil }
      if let failure = subscription.sourceFailure { throw failure }
      if subscription.reader.isFinished, !subscription.hasDroppedRows { return nil }
      throw KernelError(.runtime, "the subscription to `\(subscription.tableName)` was ended")
    }
  }

  /// Names the sessions that the reader waits for. Their statements do not wait for room, or neither would go on.
  package func setAwaited(_ origins: [RowOrigin]) {
    hub.monitor.withLock {
      subscription.reader.awaitedOrigins = origins
      if subscription.isCrowded.load(ordering: .relaxed) { hub.monitor.wakeAll() }
    }
  }

  /// Names a session whose calls block their thread, which may be that of the reader. So the session stops waiting for
  /// room when the reader has taken no rows for two seconds.
  package func setBlocking(_ origin: RowOrigin) { hub.monitor.withLock { subscription.reader.blockingOrigin = origin } }

  /// Records a call of a session by another task than the reader. If the reader is processing a batch, that may be its
  /// child task. So the session stops waiting for room when the reader has not come back in two seconds.
  /// - Returns: the number for `endCall`; nil when the reader is not processing a batch.
  package func beginCall(of origin: RowOrigin) -> Int? {
    hub.monitor.withLock {
      guard subscription.reader.isProcessing else { return nil }
      let call = ReaderState.Call(number: hub.nextArrival(), origin: origin, deadline: hub.now + Self.stallNanoseconds)
      subscription.reader.calls.append(call)
      if subscription.isCrowded.load(ordering: .relaxed) { hub.monitor.wakeAll() }
      return call.number
    }
  }

  package func endCall(_ number: Int) {
    hub.monitor.withLock { subscription.reader.calls.removeAll { $0.number == number } }
  }

  /// Lets the writers go on, however full the queue is.
  package func liftLimit() {
    hub.monitor.withLock {
      subscription.queueRowsMax = Table.rowsMax
      hub.monitor.wakeAll()
    }
  }

  /// Takes no more rows. The queued rows can still be read. It may wait for the cluster.
  /// - Parameter gap: the reason why rows may be missing, which becomes an error after the queued rows.
  package func finish(gap: String?) {
    let gap = gap ?? (subscription.remote?.isBehind == true ? "a node has rows that it has not sent" : nil)
    subscription.table.remove(subscription)
    hub.monitor.withLock {
      if let lack = gap.map({ "its last rows: \($0)" }) ?? subscription.reader.gap.map({ "rows: \($0)" }) {
        let text = "the subscription to `\(subscription.tableName)` may lack \(lack)"
        subscription.endSource(with: KernelError(.runtime, text))
      }
      subscription.reader.isFinished = true
      subscription.reader.wake()
      hub.monitor.wakeAll()
    }
  }

  /// Drops the queued rows, and lets the writers go on. It does not wait; call `disconnect` afterwards.
  package func close() {
    subscription.table.remove(subscription)
    hub.monitor.withLock {
      isClosed = true
      hub.forget(subscription)
    }
  }

  /// Stops asking another node for rows. It may wait for the cluster.
  package func disconnect() { subscription.remote?.end() }
}

extension StreamHub {
  /// Records a failure for the readers whose session has written its rows. A handler may write to any table, so only
  /// the readers of its own source are known to be complete.
  /// - Precondition: called under the monitor.
  func warnReaders(
    ofFailed receiver: String, _ error: ScriptError, for origin: RowOrigin?, reading source: Table? = nil
  ) {
    for subscription in readers where subscription.reader.gap == nil && subscription.table !== source {
      guard let owner = subscription.reader.owner, origin?.belongs(to: owner) == true else { continue }
      subscription.reader.gap = "\(receiver) failed: \(error.text)"
    }
  }
}
