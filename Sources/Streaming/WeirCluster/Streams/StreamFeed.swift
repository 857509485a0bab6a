import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

/// Brings the rows of a stream table from the node that publishes it to a subscriber.
///
/// The subscriber asks for the rows from an offset on. The publisher answers when it has some, or after a while that
/// there are none. Where no answer comes, the subscriber asks again, or another node. The offset is the subscriber's,
/// so no change of publishers loses or repeats a row. A subscriber on the leader reads its own replica instead.
final class StreamFeed: RemoteStream, @unchecked Sendable {
  // Unchecked: what changes does so under the monitor of the event loop.
  private enum Answer {
    case rows([Vector])
    case nothing
    /// Another node publishes the table; nil while none does.
    case elsewhere(NodeID?)
    case failed(KernelError)
  }

  let table: Table
  private let action: String
  /// `host:port` of the subscriber.
  private let address: String
  let filterColumn: String?
  let areRowsSynced: Bool
  private let name: String
  /// Nil unless the subscriber is a stream graph.
  private let owner: PipelineOwner? = PipelineOwner.ofTask
  private let source: FeedSource
  private let cluster: SimulatedCluster
  /// Nil for the client, which reaches every node.
  private let subscriber: NodeID?
  private let notify: @Sendable (String) -> Void
  private let reconnects: Bool
  /// The subscriber, where rows come only while it lets the time of the cluster pass: its next statement waits for
  /// them. Else nil.
  private let origin: RowOrigin?
  /// The node that the subscription was made with. It names the subscription also when it has left the group.
  private let firstServer: NodeID
  private var server: NodeID
  private var nextOffset = 0
  /// Only `open` changes it.
  private(set) var storedEnd = 0
  private var isActive = false
  /// Nil before `begin` and after `end`.
  private var didFail: (@Sendable (KernelError) -> Void)?
  /// Counts the questions. An answer to an earlier one comes too late.
  private var question = 0
  /// When it has last read its own replica, and whether it has put that off since.
  private var lastLook: Int64 = 0
  private var isGathering = false
  /// False while the queue of a subscription is full.
  private var hasRoom = true
  /// Questions without an answer since the last one.
  private var failures = 0
  /// A node that did not answer. Others may still call it the leader, so it is not asked again before this time.
  private var silent: (node: NodeID, until: Int64)?

  /// Rows of one answer.
  private static let rowsMax = 1 << 16
  private static let pauseMin: Int64 = 100_000_000
  private static let pauseMax: Int64 = 1_000_000_000
  /// A subscriber whose queue is full looks for room again after this time.
  private static let roomInterval: Int64 = 10_000_000
  /// Rows that the table here keeps behind those that subscriptions have got.
  private static let cacheRows = 1000

  /// - Parameter server: the node that is asked first.
  init(
    _ name: String, _ source: FeedSource, at server: NodeID, shape: TableSnapshot, for action: String,
    reconnects: Bool, of session: SessionContext, in cluster: SimulatedCluster
  ) throws {
    (self.action, address) = (action, "\(session.site.address.host):\(session.site.address.port)")
    (self.name, self.source, self.server, self.reconnects, self.cluster) = (name, source, server, reconnects, cluster)
    firstServer = server
    origin = cluster.usesOwnTime && !session.host.isSimulated ? RowOrigin.current : nil
    subscriber = cluster.node(of: session)?.id
    filterColumn = source.filterColumn(of: name, on: server)
    areRowsSynced = source.areRowsSynced(of: name, in: cluster)
    notify = session.site.settings.notify
    let columns = try shape.columns.map { try $0.emptyLike(capacity: 0) }
    table = Table(try TableSnapshot(names: shape.names, columns: columns), kind: .stream)
    table.isShared = true
    try table.purgeCache(by: CachePurge(rowsMax: Self.cacheRows, ageRule: nil))
  }

  private var loop: EventLoop { cluster.loop }
  private var heartbeat: Int64 { cluster.configuration.raft.heartbeatInterval }

  var publisher: String { source.publisher(in: cluster) }

  var serverAlias: String { loop.perform { cluster.nodes[server].alias } }

  var isBehind: Bool {
    loop.perform {
      source.members.contains { (source.table(name, on: $0, in: cluster)?.endOffset ?? 0) > nextOffset }
    }
  }

  /// The subscription as a node knows it; nil where it does not get its rows there.
  func subscriber(at node: NodeID) -> TableSubscriber? {
    guard isActive, server == node, source.publisher(knownTo: node) == node,
      let table = source.table(name, on: node, in: cluster)
    else { return nil }
    return TableSubscriber(
      tableName: name, actionName: action, address: address, lastOffset: table.endOffset - 1, owner: owner)
  }

  func comes(from cluster: SimulatedCluster) -> Bool { self.cluster === cluster }

  func isServed(by server: String) -> Bool {
    loop.perform {
      cluster.nodes[firstServer].alias == server || source.members.contains { cluster.nodes[$0].alias == server }
    }
  }

  // MARK: Called by the subscriber

  func open(from offset: Int) throws -> Int {
    loop.perform { leaveFormerMember() }
    let offsets = try loop.wait(for: "a publisher of \(name)", atMost: source.patience) { () -> Range<Int>? in
      guard let publisher = source.publisher(knownTo: server), cluster.reaches(subscriber, publisher),
        let end = source.table(name, on: publisher, in: cluster)?.endOffset
      else { return nil }
      return source.firstOffset(of: name, on: publisher, in: cluster)..<end
    }
    guard let offsets else { throw KernelError.value("No node publishes the table \(name) at the moment.") }
    let end = offsets.upperBound
    let first = offset == MessageBlock.latest ? end : offset == MessageBlock.earliest ? offsets.lowerBound : offset
    guard first >= offsets.lowerBound else { throw MessageBlock.gone(first, first: offsets.lowerBound) }
    guard first <= end else {
      throw KernelError.value("The offset \(first) is beyond the last row: the next one gets the offset \(end).")
    }
    nextOffset = first
    storedEnd = end
    try self.table.count(from: first)
    return first
  }

  func begin(didFail: @escaping @Sendable (KernelError) -> Void) {
    loop.perform {
      isActive = true
      self.didFail = didFail
      cluster.feeds.append(FeedReference(feed: self))
      ask()
    }
  }

  func end() {
    loop.perform {
      isActive = false
      didFail = nil
      cluster.feeds.removeAll { $0.feed == nil || $0.feed === self }
    }
  }

  // MARK: The subscriber

  private func ask() {
    guard isActive else { return }
    question += 1
    if let group = ownGroup { return awaitReplica(of: group) }
    let (question, server, offset) = (question, server, nextOffset)
    cluster.send(from: subscriber, to: server) { [self] in serve(question, from: offset, on: server, since: loop.time) }
    loop.add(after: heartbeat * 3) { [weak self] in
      if let self, question == self.question { lookElsewhere(nil) }
    }
  }

  /// The group whose leader is the subscriber's node; nil where the rows come in messages.
  private var ownGroup: ReplicationGroup? {
    guard server == subscriber, case .group(let group) = source, group.leading.contains(server) else { return nil }
    return group
  }

  private func awaitReplica(of group: ReplicationGroup) {
    let look = { [weak self, question] in if let self, question == self.question { lookAtReplica() } }
    if group.machine(of: server).table(name)?.table.endOffset == nextOffset {
      group.whenApplied(on: server, before: nil, look)
    } else {
      loop.add(at: loop.time, isLight: true, look)
    }
  }

  /// While a script appends one row after another, they are taken together: at its last row, or after a heartbeat.
  private func lookAtReplica() {
    guard isActive else { return }
    guard loop.isRunByWriter, let group = ownGroup, loop.time - lastLook < heartbeat else { return readReplica() }
    let look = { [weak self, question] in if let self, question == self.question { lookAtReplica() } }
    group.whenApplied(on: server, before: nil, look)
    // The write may fail.
    if !exchange(&isGathering, with: true) { loop.add(at: lastLook + heartbeat, isLight: true, look) }
  }

  private func readReplica() {
    lastLook = loop.time
    isGathering = false
    guard ownGroup != nil, let answer = answer(from: nextOffset, on: server) else { return ask() }
    receive(answer, to: question)
  }

  func fetch() { loop.perform { if isActive, hasRoom, ownGroup != nil { readReplica() } } }

  private func receive(_ answer: Answer, to question: Int) {
    guard isActive, question == self.question else { return }
    switch answer {
    case .rows(let columns): take(columns)
    case .nothing:
      failures = 0
      leaveFormerMember()
      ask()
    case .elsewhere(let node): lookElsewhere(node)
    case .failed(let error): end(error)
    }
  }

  /// Nobody tells a server that was removed from the group who leads it.
  private func leaveFormerMember() {
    if !source.members.contains(server) { server = source.member(behind: server) }
  }

  private func take(_ columns: [Vector]) {
    failures = 0
    do {
      let hasRoom = try table.receive(columns, for: origin)
      nextOffset += columns.first?.count ?? 0
      ask(when: hasRoom)
    } catch { end(KernelError(.value, ScriptError(error, at: .none).text, cause: .of(error))) }
  }

  private func ask(when hasRoom: @escaping () -> Bool) {
    self.hasRoom = hasRoom()
    guard isActive, !self.hasRoom else { return ask() }
    question += 1
    loop.add(after: Self.roomInterval) { [weak self] in self?.ask(when: hasRoom) }
  }

  func end(_ error: KernelError) {
    isActive = false
    notify("weir: the subscription of \(name) gets no more rows: \(error.text)")
    didFail.take()?(error)
  }

  /// Asks the node that was named; else the same one again, and then the others, with longer and longer pauses.
  private func lookElsewhere(_ node: NodeID?) {
    guard reconnects else { return end(KernelError(.io, "the connection to \(cluster.nodes[server].alias) is lost")) }
    question += 1
    if node == nil { silent = (server, loop.time.clampedSum(cluster.configuration.raft.electionTimeout * 2)) }
    if let node, let silent, silent.node == node, loop.time < silent.until {
      // The node that names it will soon know the next leader.
      failures = 0
      return loop.add(after: heartbeat) { [weak self] in self?.ask() }
    }
    if let node, node != server {
      server = node
      return ask()
    }
    failures += 1
    if failures > 1 { server = source.member(behind: server) }
    let pause = min(Self.pauseMax, Self.pauseMin << Int64(min(failures - 1, 10)))
    loop.add(after: pause) { [weak self] in self?.ask() }
  }

  // MARK: The publisher

  /// - Parameter start: when the question came.
  private func serve(_ question: Int, from offset: Int, on server: NodeID, since start: Int64) {
    guard question == self.question else { return }
    guard let answer = answer(from: offset, on: server) ?? (loop.time - start >= heartbeat ? .nothing : nil) else {
      let again = { [weak self] in
        if let self { serve(question, from: offset, on: server, since: start) }
      }
      source.whenRowsCome(to: server, before: start.clampedSum(heartbeat), loop, again)
      return
    }
    cluster.send(from: server, to: subscriber) { [weak self] in self?.receive(answer, to: question) }
  }

  /// - Returns: nil when there is nothing to say yet.
  private func answer(from offset: Int, on server: NodeID) -> Answer? {
    guard cluster.nodes[server].isReachable else { return .elsewhere(nil) }
    let publisher = source.publisher(knownTo: server)
    guard publisher == server else { return publisher.map { .elsewhere($0) } }
    guard let rows = source.table(name, on: server, in: cluster)?.snapshot else {
      return .failed(.value("the table was dropped"))
    }
    guard offset >= rows.firstOffset else { return earlierRows(from: offset, on: server) }
    // A new leader may not have applied yet what the earlier one had published.
    let first = offset - rows.firstOffset
    guard first < rows.rowCount else { return nil }
    let count = min(Self.rowsMax, rows.rowCount - first)
    return .rows(rows.columns.map { $0.slice(first, count) })
  }
  /// Rows that have left the memory of the publisher.
  private func earlierRows(from offset: Int, on server: NodeID) -> Answer {
    do {
      if let rows = try source.rowsOnDisk(of: name, from: offset, rowsMax: Self.rowsMax, on: server, in: cluster) {
        return .rows(rows)
      }
      return .failed(MessageBlock.gone(offset, first: source.firstOffset(of: name, on: server, in: cluster)))
    } catch { return .failed(KernelError(.io, ScriptError(error, at: .none).text, cause: .of(error))) }
  }
}

/// Does not keep the feed: the hub of the subscriber does.
struct FeedReference {
  weak var feed: StreamFeed?
}
