import WeirCluster
import WeirRuntime
import WeirStreams
import WeirTables
import WeirWire

// Requests on the ports of `weir serve --cluster`.
extension NativeConversation {
  /// Waits until the node takes a request, and makes that the current one of this thread.
  /// - Returns: nil on a server without a cluster.
  /// - Throws: `.io` when the connection has to close.
  func beginVisit(_ request: WireRequest) throws -> ClusterRequest? {
    let server = port.server
    guard server.gate != nil || server.nodePorts != nil else { return nil }
    // An asynchronous request runs also after its client has gone.
    try server.gate?.pass { request.wantsAnswer && transport.isGone }
    let number = ClusterRequest.Number(
      user: session.context.user, clientID: request.clientID, sequence: request.sequence)
    return ClusterRequest(at: server.gate, host: session.peer.localAddress, number: request.isNumbered ? number : nil)
  }

  /// Called before an answer or a message is sent: a paused node is silent, and a stopped one sends nothing.
  /// - Throws: `.io` when the connection has to close.
  func awaitNode() throws { try port.server.gate?.pass { transport.isGone } }

  /// The topics of the first message of a subscription, separated by commas.
  ///
  /// The C++ client, which Python uses, marks a topic as lost until such a message names it. With a mark left, it
  /// would subscribe twice when the lead returns to that node. The Java client takes only one topic.
  func schemaTopics(of publication: Publication, for request: WireRequest) -> String {
    guard request.flags.contains(.cppClient) else { return javaTopic ?? publication.topic }
    return ([publication.topic] + session.context.formerTopics(of: publication.topic)).joined(separator: ",")
  }

  /// The answer to `getSubscriptionTopic` for the Java client.
  ///
  /// That client remembers only the first `<NotLeader>` of each node, and stops reconnecting after one that names
  /// another leader. So any member serves it. With `backupSites` it tries the next site only if this call fails, so a
  /// node without a majority refuses it. It also mixes up its queues when a topic changes, so all give one topic.
  /// - Returns: nil for other clients, and for tables that are not replicated.
  func topicForJava(_ request: WireRequest, in context: SessionContext) throws -> EmbeddedValue? {
    let names = request.arguments.compactMap { $0.cell.stringValue }
    guard isJavaSubscriber, names.count == 2, let topic = try context.lastingTopic(of: names[0], action: names[1]),
      let table = context.shared.value(names[0])?.table
    else { return nil }
    javaTopic = topic
    let answer = AnyVector(capacity: 2)
    answer.push(.string(topic))
    answer.push(.vector(try StringVector(table.columnNames)))
    return EmbeddedValue(.vector(answer))
  }

  /// Called before `getSubscriptionTopic`. The C++ client asks any member for the topic, but then subscribes at its
  /// last publisher, unless this call has named another one.
  func redirectFromLostPublisher(_ request: WireRequest, in context: SessionContext) throws {
    guard request.flags.contains(.cppClient), let table = request.arguments.first.flatMap({ $0.cell.stringValue })
    else { return }
    try context.requireLeadAfterLoss(of: table)
  }

  /// An error as the clients of a cluster need it.
  static func inCluster(_ answer: WireAnswer) -> WireAnswer {
    guard case .error(let line) = answer, let request = ClusterRequest.current else { return answer }
    return .error(request.errorLine(for: line))
  }

  /// Whether a repetition of the current request gets this answer instead of running again.
  static func isFinal(_ answer: WireAnswer) -> Bool {
    guard case .error = answer else { return true }
    return ClusterRequest.current?.mayBeRepeated != true
  }
}
