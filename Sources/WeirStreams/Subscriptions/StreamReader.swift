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
  // Unchecked: `isEnding` is read and written under the monitor of the hub.
  private let hub: StreamHub
  private let subscription: Subscription
  /// Whether `finish` or `close` was called.
  private var isEnding = false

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
    let table = try remote?.table ?? SubscriptionArguments.streamTable(name, session)
    guard remote != nil || session.shared.value(name) != nil || offset == MessageBlock.latest else {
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
  }

  /// Waits for rows, and takes all that are queued.
  /// - Returns: nil after `close`, and after the last rows that came before `finish`.
  /// - Throws: `.runtime` when something else has ended the subscription; `.io` when stored rows cannot be read;
  ///   after the last rows of another node, the reason why it gives no more.
  package func next() throws -> TableSnapshot? {
    while let step = try nextStep() {
      var outcome = Subscription.Outcome.handled(Subscription.HandledRows())
      defer {
        hub.monitor.withLock {
          subscription.endStep(with: outcome)
          hub.monitor.wakeAll()
        }
      }
      switch step {
      case .load(let history): outcome = .loaded(try history.nextRows())
      case .handle(let blocks):
        let block = try MessageBlock.joined(blocks)
        try subscription.runner.handle(block)
        outcome = .handled(Subscription.HandledRows(block))
        return TableSnapshot(differentNames: block.names, columns: block.columns)
      case .filter, .tick: continue
      }
    }
    return nil
  }

  private func nextStep() throws -> Subscription.Step? {
    try hub.monitor.withLock {
      while subscription.isActive {
        if !subscription.isBusy {
          let step = subscription.nextStep(for: subscription.worker, at: hub.now, isFlushing: true)
          if step != nil || isEnding { return step }
          if let failure = subscription.remoteFailure { throw failure }
        }
        hub.monitor.wait()
      }
      guard isEnding else { throw KernelError(.runtime, "the subscription to `\(subscription.tableName)` was ended") }
      return nil
    }
  }

  /// Names the sessions that the reader waits for. Their statements do not wait for room, or neither would go on.
  package func setAwaited(_ origins: [RowOrigin]) {
    hub.monitor.withLock {
      subscription.awaitedOrigins = origins
      if subscription.isCrowded.load(ordering: .relaxed) { hub.monitor.wakeAll() }
    }
  }

  /// Lets the writers go on, however full the queue is.
  package func liftLimit() {
    hub.monitor.withLock {
      subscription.queueRowsMax = Table.rowsMax
      hub.monitor.wakeAll()
    }
  }

  /// Takes no more rows. The queued rows can still be read.
  package func finish() {
    subscription.table.remove(subscription)
    hub.monitor.withLock {
      isEnding = true
      hub.monitor.wakeAll()
    }
  }

  /// Drops the queued rows, and lets the writers go on. It does not wait; call `disconnect` afterwards.
  package func close() {
    subscription.table.remove(subscription)
    hub.monitor.withLock {
      isEnding = true
      hub.forget(subscription)
    }
  }

  /// Stops asking another node for rows. It may wait for the cluster.
  package func disconnect() { subscription.remote?.end() }
}
