import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The pipelines of a site: the sets of nodes that one checkpoint saves together. Used under the monitor of the hub.
///
/// The edges of the `DataflowGraph` tie two nodes at once, and other nodes are tied when the first rows pass. Until
/// then the two sides have exchanged no rows, so their separate checkpoints agree.
final class PipelineSet {
  let dataflow: DataflowGraph = DataflowGraph()
  /// Set by the first engine with snapshots. Before that, nodes are not connected. Also read without the monitor.
  let isInUse = Atomic<Bool>(false)
  /// The checkpoints that are under way.
  var runs: [CheckpointRun] = []
  /// The subscriptions whose offsets wait while `mayJoin` holds for them.
  var undecided: [(node: PipelineNode, progress: SubscriptionProgress)] = []
  /// The number of tasks that are storing offsets which they have taken from `undecided`.
  var releaserCount = 0

  /// In the order of creation; empty while no engine has snapshots.
  var nodes: [PipelineNode] { isInUse.load(ordering: .relaxed) ? dataflow.nodes : [] }

  func add(_ node: PipelineNode) {
    dataflow.add(node)
    let isFirst: Bool = node.engine?.snapshots != nil && !isInUse.exchange(true, ordering: .relaxed)
    guard isInUse.load(ordering: .relaxed) else { return }
    connectByDefinition(isFirst ? nodes : [node])
  }

  func connectByDefinition(_ changed: [PipelineNode]) {
    let all: [PipelineNode] = nodes
    for new in changed where new.isInGraph {
      for edge in dataflow.edges(from: new) + dataflow.edges(to: new) where Self.ties(edge) {
        connect(edge.sender, edge.receiver)
      }
      for other in all where Self.hasSaved(new, other) || Self.hasSaved(other, new) { connect(new, other) }
    }
    regroup(changed)
  }

  /// A durable table ends one pipeline, and its subscription joins the next one with its first rows.
  private static func ties(_ edge: DataflowGraph.Edge) -> Bool {
    let (sender, receiver): (PipelineNode, PipelineNode) = (edge.sender, edge.receiver)
    guard sender.subscription?.hasDurableSource != true, receiver.subscription?.hasDurableSource != true else {
      return false
    }
    // Rows may wait in a subscription before its first call.
    let mayWait: Bool = sender.subscription != nil && receiver.engine != nil
    return edge.target.certainty == .certain || edge.target.certainty == .possible && mayWait
  }

  /// Whether the last checkpoint of a node has the state or the offset of another one.
  private static func hasSaved(_ node: PipelineNode, _ other: PipelineNode) -> Bool {
    guard let record = node.record else { return false }
    if let engine = other.engine { return record.hasMember(engine.name) }
    guard let source = other.subscription, source.options.persistsOffset else { return false }
    return record.offsets.contains { $0.topic == source.topic }
  }

  /// Records that rows pass between two nodes.
  func link(_ feeder: PipelineNode, to node: PipelineNode) {
    guard feeder.hub === node.hub, feeder.isInGraph, node.isInGraph else { return }
    guard node.lastFeeder.exchange(feeder.address, ordering: .relaxed) != feeder.address else { return }
    dataflow.noteRows(from: feeder, to: node)
    tie(feeder, to: node)
  }

  /// Puts two nodes into one pipeline.
  func tie(_ one: PipelineNode, to other: PipelineNode) {
    guard one.hub === other.hub, one.isInGraph, other.isInGraph else { return }
    connect(one, other)
    if one.pipeline !== other.pipeline { regroup([other]) }
  }

  private func connect(_ one: PipelineNode, _ other: PipelineNode) {
    guard one !== other, !one.neighbours.contains(where: { $0 === other }) else { return }
    one.neighbours.append(other)
    other.neighbours.append(one)
  }

  /// - Precondition: the caller has a reference to the engine or subscription, whose release may take the monitor.
  func remove(_ node: PipelineNode) {
    guard node.isInGraph else { return }
    let (neighbours, pipeline) = (node.neighbours, node.pipeline)
    for other in neighbours {
      other.neighbours.removeAll { $0 === node }
      other.lastFeeder.store(0, ordering: .relaxed)
    }
    if node.subscription == nil { node.isMember.store(false, ordering: .relaxed) }
    detach(node)
    if pipeline != nil { regroup(neighbours) }
  }

  /// Ends all checkpoints that have not been copied, and the reference cycles.
  /// - Returns: objects for the caller to release after the monitor.
  func removeAll() -> [AnyObject?] {
    dataflow.nodes.flatMap { node -> [AnyObject?] in
      defer { detach(node) }
      return [node.engine, node.subscription, node.lane]
    }
  }

  private func detach(_ node: PipelineNode) {
    dataflow.remove(node)
    node.pipeline?.hold = nil
    node.pipeline = nil
    node.neighbours = []
    node.engine = nil
    node.subscription = nil
    node.lane = nil
    node.lease = nil
    node.hub.monitor.wakeAll()
  }

  /// Whether rows of a node outside all pipelines wait for the first call of a function, which may lead them into one.
  func mayJoin(_ node: PipelineNode) -> Bool { loose(around: node).dropFirst().contains { $0.awaitsFirstCall } }

  /// A node outside all pipelines, and then those that are connected to it; empty if there are none.
  func loose(around node: PipelineNode) -> [PipelineNode] {
    guard node.pipeline == nil, !node.neighbours.isEmpty else { return [] }
    var seen: Set<Int> = [node.number]
    return Self.connected(to: node, seen: &seen)
  }

  /// The node, and then all that are connected to it.
  private static func connected(to start: PipelineNode, seen: inout Set<Int>) -> [PipelineNode] {
    var found: [PipelineNode] = [start]
    var index = 0
    while index < found.count {
      for other in found[index].neighbours where seen.insert(other.number).inserted { found.append(other) }
      index += 1
    }
    return found
  }

  /// Makes new pipelines around some nodes. A checkpoint that holds a former one begins again.
  private func regroup(_ starts: [PipelineNode]) {
    var seen: Set<Int> = []
    for start in starts where seen.insert(start.number).inserted {
      let found: [PipelineNode] = Self.connected(to: start, seen: &seen).sorted { $0.number < $1.number }
      let pipeline: Pipeline? = found.contains { $0.engine?.snapshots != nil } ? Pipeline(found) : nil
      for node in found {
        node.pipeline?.hold = nil
        node.pipeline = pipeline
        node.isMember.store(pipeline != nil, ordering: .relaxed)
        if let subscription = node.subscription { node.hub.schedule.update(subscription) }
      }
      start.hub.monitor.wakeAll()
    }
    checkInvariants()
  }

  /// Connections are mutual, and stay in the graph. A pipeline has exactly the nodes that are connected to an engine
  /// with snapshots, in the order of their creation.
  private func checkInvariants() {
    #if WEIR_INTERNAL_CHECKS
      var connections: Set<[Int]> = []
      var seen: Set<Int> = []
      for node in dataflow.nodes {
        let number: Int = node.number
        let partCount: Int = [node.engine != nil, node.subscription != nil, node.lane != nil].count { $0 }
        precondition(partCount == 1, "node \(number) has \(partCount) parts")
        precondition(
          node.isMember.load(ordering: .relaxed) == (node.pipeline != nil), "node \(number) has a stale flag")
        for other in node.neighbours {
          precondition(other !== node && dataflow.contains(other), "node \(number) has a lost neighbour")
          precondition(connections.insert([number, other.number]).inserted, "node \(number) has a neighbour twice")
        }
        guard seen.insert(number).inserted else { continue }
        let found: [PipelineNode] = Self.connected(to: node, seen: &seen).sorted { $0.number < $1.number }
        let members: [PipelineNode] = found.contains { $0.engine?.snapshots != nil } ? found : []
        precondition(found.allSatisfy { $0.pipeline === node.pipeline }, "node \(number) reaches another pipeline")
        precondition(members.elementsEqual(node.pipeline?.nodes ?? [], by: ===), "node \(number) has a stale pipeline")
      }
      precondition(connections.allSatisfy { connections.contains([$0[1], $0[0]]) }, "a connection is not mutual")
    #endif
  }
}
