import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams

/// The MQTT clients of a site. A subscription stays until `mqtt::unsubscribe`, whoever holds its value.
package final class MQTTBoard: SiteService {
  private struct PublisherReference: Sendable {
    weak var publisher: MQTTPublisher?
  }

  private struct State {
    var clients: [MQTTClient] = []
    var subscriptions: [MQTTSubscription] = []
    /// The subscriptions that their own handlers have ended, and whose queues may still have messages.
    var ending: [MQTTSubscription] = []
    var publishers: [PublisherReference] = []
    var lastNumber = 0
    var isStopping = false
  }

  private let state = Mutex(State())

  /// Each client has a thread, and each subscription a second one.
  private static let clientsMax = 256
  /// The time that handlers get for their queues when a run was stopped or has failed.
  private static let endingMilliseconds = 1000

  package static func of(_ session: SessionContext) -> MQTTBoard { session.site.services.service { MQTTBoard() } }

  func makeClient(_ options: MQTTClient.Options, in session: SessionContext) throws -> MQTTClient {
    try session.requireConnection(to: options.address)
    let client = try MQTTClient(options, on: session.site.host)
    try state.withLock { state in
      state.clients.removeAll(where: \.hasEnded)
      guard state.clients.count < Self.clientsMax else {
        throw KernelError.range("there can be \(Self.clientsMax) connections and subscriptions at most")
      }
      state.clients.append(client)
    }
    return client
  }

  /// - Parameter wanted: nil for the next number.
  /// - Throws: `.name` when another subscription has the id.
  func subscriptionID(_ wanted: String?) throws -> String {
    try state.withLock { state -> String in
      let taken = Set(state.subscriptions.map(\.id))
      if let wanted, taken.contains(wanted) { throw KernelError(.name, "there is a subscription '\(wanted)' already") }
      repeat { state.lastNumber += 1 } while taken.contains(String(state.lastNumber))
      return wanted ?? String(state.lastNumber)
    }
  }

  /// Adds a number to the name of a `FeedStore` that another subscription has.
  func storeName(_ wanted: String) -> String {
    let taken: [String] = state.withLock { $0.subscriptions }.map(\.writer.store.name)
    var (name, number): (String, Int) = (wanted, 1)
    while taken.contains(name) {
      number += 1
      name = "\(wanted) \(number)"
    }
    return name
  }

  func add(_ subscription: MQTTSubscription) { state.withLock { $0.subscriptions.append(subscription) } }

  func add(_ publisher: MQTTPublisher) {
    state.withLock { state in
      state.publishers.removeAll { $0.publisher == nil }
      state.publishers.append(PublisherReference(publisher: publisher))
    }
  }

  /// The subscriptions that the user of a session may see and end, oldest first.
  func subscriptions(for session: SessionContext) -> [MQTTSubscription] {
    state.withLock { $0.subscriptions }.filter { session.controlsClients(of: $0.user) }
  }

  /// Ends a subscription, and waits until its handler has finished the received messages.
  func unsubscribe(_ subscription: MQTTSubscription) {
    state.withLock { state in
      state.subscriptions.removeAll { $0 === subscription }
      state.ending.append(subscription)
    }
    subscription.beginEnding(.unsubscribe)
    subscription.drain()
    subscription.closeStore()
    let ended = state.withLock { $0.ending }.filter(\.queue.hasEnded)
    state.withLock { $0.ending.removeAll { known in ended.contains { $0 === known } } }
  }

  /// The subscriptions and publishers in the graph of streams.
  package func nodes(for session: SessionContext) -> [StreamNode] {
    var ids: Set<String> = []
    let publishers = state.withLock { $0.publishers }.compactMap(\.publisher)
      .filter { session.controlsClients(of: $0.user) && ids.insert($0.nodeID).inserted }
    return subscriptions(for: session).map(\.node) + publishers.map(\.node)
  }

  /// The counts of messages of all subscriptions, whoever has made them.
  package var figures: [FeedFigures] {
    state.withLock { $0.subscriptions }.map {
      $0.writer.figures($0.id, isRunning: $0.status == "connected", waiting: $0.queue.count)
    }
  }

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }

  package func willStop() { state.withLock { $0.isStopping = true } }

  package func stopSources(isWanted: Bool) {
    let (running, ending) = state.withLock { state in
      defer { state.ending += exchange(&state.subscriptions, with: []) }
      return (state.subscriptions, state.ending)
    }
    defer { _ = state.withLock { exchange(&$0.ending, with: []) } }
    for subscription in running { subscription.beginEnding(.disconnect) }
    let deadline = Deadline(milliseconds: Self.endingMilliseconds)
    for subscription in running + ending {
      if isWanted { subscription.drain() } else { subscription.drain(until: deadline) }
      if state.withLock({ $0.isStopping }) { subscription.noteLoss() }
      subscription.closeStore()
    }
  }

  package func limitToOwedRows() -> [ObjectIdentifier: Int] {
    let busy: [MQTTSubscription] = state.withLock { $0.subscriptions + $0.ending }.filter { $0.queue.count > 0 }
    // The input of a queue ends, so each completed message is progress.
    return Dictionary(busy.map { (ObjectIdentifier($0), Int.max - $0.queue.completedCount) }, uniquingKeysWith: max)
  }

  /// Handlers of stream tables may publish until all services have finished.
  package func close() -> [ScriptError] {
    stopSources(isWanted: false)
    let clients = state.withLock { $0.clients }
    for client in clients { client.close() }
    let deadline = Deadline(milliseconds: 200)
    for client in clients { client.awaitEnd(until: deadline) }
    return []
  }
}
