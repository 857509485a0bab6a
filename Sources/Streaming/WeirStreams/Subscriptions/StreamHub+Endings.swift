import WeirHost
import WeirRuntime
import WeirTables

/// A stream table whose source was dropped.
struct EndedFeed {
  weak var table: Table?
  let reason: String
}

/// A function of the host program that is called once, with the reason why a subscription has ended.
final class EndObserver: @unchecked Sendable {
  // Unchecked: only the thread that takes the observer from its subscription uses the session.

  /// The origin of the session that has subscribed.
  let owner: RowOrigin
  private let call: PortableCall
  private let session: SessionContext

  /// - Throws: `.arguments` unless the function takes one argument; `.type` when it cannot leave the session.
  init(_ function: Function, of subscriber: SessionContext) throws {
    try subscriber.checkArgumentCount(function, 1)
    owner = subscriber.rowOrigin
    call = try PortableCall(function, from: subscriber)
    session = SessionFactory(inheriting: subscriber).makeSession(at: subscriber.site)
  }

  func tell(_ reason: String) {
    do {
      let function = try call.makeFunction(in: session)
      let slab = ArgumentSlab(count: 1)
      slab[0] = .string(reason)
      _ = try session.callFromOutside(function, slab.cells, count: slab.count)
    } catch { session.notify("weir: \(reason), and its observer failed: \(ScriptError(error, at: .none).text)") }
  }
}

// Subscriptions whose source has ended. They deliver their queued rows, and stay listed until they are unsubscribed.
extension StreamHub {
  static func ended(_ table: String, because reason: String) -> KernelError {
    KernelError(.runtime, "the subscription to `\(table)` has ended: \(reason)")
  }

  package func didEndFeed(_ feed: Table, because reason: String) {
    let (local, clients) = monitor.withLock {
      endedFeeds.removeAll { $0.table == nil || $0.table === feed }
      endedFeeds.append(EndedFeed(table: feed, reason: reason))
      let local = topics.values.filter { $0.table === feed && $0.sourceFailure == nil }
      return (local.sorted { $0.number < $1.number }, publications.filter { $0.table === feed })
    }
    for client in clients { client.endSource(because: StreamHub.ended(client.tableName, because: reason).text) }
    for subscription in local {
      let isScripted = monitor.withLock { !subscription.hasReader && subscription.endObserver == nil }
      if isScripted { notify("weir: the subscription \(subscription.topic) gets no more rows: \(reason)") }
      endSource(of: subscription, with: StreamHub.ended(subscription.tableName, because: reason))
    }
  }

  /// Ends the new subscriptions to a table whose source was dropped while they were made.
  func checkFeed(_ table: Table) {
    guard let reason = monitor.withLock({ endedFeeds.first { $0.table === table }?.reason }) else { return }
    didEndFeed(table, because: reason)
  }

  func endSource(of subscription: Subscription, with failure: KernelError) {
    monitor.withLock {
      subscription.endSource(with: failure)
      schedule.update(subscription)
      monitor.wakeAll()
    }
    announceEnd(of: subscription)
  }

  /// Tells the observer of a subscription that has ended, unless the handler is still to get rows.
  func announceEnd(of subscription: Subscription) {
    let due = monitor.withLock { () -> (observer: EndObserver, reason: String)? in
      guard let failure = subscription.sourceFailure, !subscription.isActive || !subscription.hasRows(before: .max)
      else { return nil }
      return subscription.endObserver.take().map { ($0, failure.text) }
    }
    if let due { due.observer.tell(due.reason) }
  }

  /// Has a function called with the reason when a subscription ends; at once when there is no such subscription.
  /// - Throws: as `EndObserver.init`.
  package func observeEnd(of topic: String, with function: Function, in session: SessionContext) throws {
    let observer = try EndObserver(function, of: session)
    let subscription = monitor.withLock {
      topics[topic]?.endObserver = observer
      return topics[topic]
    }
    guard let subscription else { return observer.tell("there is no subscription \(topic)") }
    announceEnd(of: subscription)
  }
}
