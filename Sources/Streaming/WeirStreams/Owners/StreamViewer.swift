import WeirRuntime
import WeirTables

/// Decides which engines and subscriptions a user sees in a list, and whose errors, which may quote rows.
///
///     let viewer = StreamViewer(session)
///     for engine in viewer.engines { print(engine.name, viewer.shown(error, of: engine)) }
///
/// The parts of another user's stream graph are left out, and so is a subscription to a table that the user may not
/// read. Callers do not hold the monitor of the hub.
package struct StreamViewer {
  private let session: SessionContext
  private let user: StreamOwner

  private static let hiddenError: String = "failed"

  package init(_ session: SessionContext) {
    self.session = session
    user = StreamOwner(of: session)
  }

  private func sees(_ node: PipelineNode?) -> Bool { node?.owner?.admits(user) ?? true }
  private func controls(_ creator: String) -> Bool { user.isAdministrator || user.name == creator }

  /// In alphabetical order.
  package var engines: [any NamedEngine] {
    EngineBoard.of(session).allNamed.filter { sees(($0 as? StreamEngine)?.pipelineNode) }
  }

  var streamEngines: [StreamEngine] { engines.compactMap { $0 as? StreamEngine } }

  func shown(_ error: String, of engine: any NamedEngine) -> String {
    error.isEmpty || controls(engine.user) ? error : Self.hiddenError
  }

  /// In the order of creation.
  func subscriptions(of hub: StreamHub) -> [Subscription] {
    hub.monitor.withLock { hub.subscriptions }.filter { subscription in
      guard sees(subscription.pipelineNode) else { return false }
      if controls(subscription.runner.user) { return true }
      return subscription.remote == nil ? mayRead(subscription.table) : mayRead(subscription.tableName)
    }
  }

  /// The privileges on a table of another node are not all known here, so only the subscriber sees such errors.
  func shown(_ error: String, of subscription: Subscription) -> String {
    error.isEmpty || subscription.remote == nil || controls(subscription.runner.user) ? error : Self.hiddenError
  }

  func publications(of hub: StreamHub) -> [Publication] {
    hub.monitor.withLock { hub.publications }.filter { controls($0.user) || mayRead($0.table) }
  }

  /// The subscriptions by which nodes get the rows of this site's tables.
  var remoteSubscribers: [TableSubscriber] {
    let all: [TableSubscriber] = (session.site.network as? any PublishingNetwork)?.subscribers(of: session.site) ?? []
    return all.filter { ($0.owner?.admits(user) ?? true) && mayRead($0.tableName) }
  }

  private func mayRead(_ table: Table) -> Bool { (try? table.require(.read)) != nil }
  private func mayRead(_ name: String) -> Bool { (try? session.shared.require(.read, to: name)) != nil }
}
