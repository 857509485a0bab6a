import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The connections between the engines and subscriptions of a site. Used under the monitor of the hub.
///
/// Connections that the definitions show are made at once, and the others when the first rows pass. Until then the
/// two sides have exchanged no rows, so their separate checkpoints agree.
final class PipelineGraph {
  /// Set by the first engine with snapshots. Before that, nodes are not connected. Also read without the monitor.
  let isInUse = Atomic<Bool>(false)
  /// The checkpoints that are under way.
  var runs: [CheckpointRun] = []
  /// The subscriptions whose offsets wait while `mayJoin` holds for them.
  var undecided: [(node: PipelineNode, progress: SubscriptionProgress)] = []
  /// The number of tasks that are storing offsets which they have taken from `undecided`.
  var releaserCount = 0
  private var nodesByNumber: [Int: PipelineNode] = [:]
  private var lastNumber = 0

  /// In the order of creation; empty while the graph is not in use.
  var nodes: [PipelineNode] {
    isInUse.load(ordering: .relaxed) ? Array(nodesByNumber.values).sorted { $0.number < $1.number } : []
  }

  func add(_ node: PipelineNode) {
    lastNumber += 1
    node.number = lastNumber
    nodesByNumber[node.number] = node
    let isFirst: Bool = node.engine?.snapshots != nil && !isInUse.exchange(true, ordering: .relaxed)
    guard isInUse.load(ordering: .relaxed) else { return }
    connectByDefinition(isFirst ? nodes.filter { $0.subscription == nil } : [node])
  }

  func connectByDefinition(_ changed: [PipelineNode]) {
    let all: [PipelineNode] = nodes
    for new in changed where new.isInGraph {
      for other in all where Self.feeds(new, other) || Self.feeds(other, new) { connect(new, other) }
    }
    regroup(changed)
  }

  private static func feeds(_ node: PipelineNode, _ other: PipelineNode) -> Bool {
    if let engine = other.engine {
      if node.record?.hasMember(engine.name) == true { return true }
      // Rows may wait in such a subscription before its first call.
      if let subscription = node.subscription {
        return !subscription.hasDurableSource && subscription.options.targets.contains(engine.nodeID)
      }
    }
    if let source = other.subscription, source.options.persistsOffset,
      node.record?.offsets.contains(where: { $0.topic == source.topic }) == true
    {
      return true
    }
    if let lane = other.lane { return node.engine?.lanes.contains { $0 === lane } == true }
    return (node.engine?.destinations ?? node.lane.map { [$0.target] } ?? []).contains { destination in
      guard let subscription = other.subscription else { return destination.cell.fedEngine?.pipelineNode === other }
      return destination.cell.table === subscription.table && !subscription.hasDurableSource
    }
  }

  /// Records that rows pass between two nodes.
  func link(_ feeder: PipelineNode, to node: PipelineNode) {
    guard feeder.hub === node.hub, feeder.isInGraph, node.isInGraph else { return }
    guard node.lastFeeder.exchange(feeder.address, ordering: .relaxed) != feeder.address else { return }
    connect(feeder, node)
    if feeder.pipeline !== node.pipeline { regroup([node]) }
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
    Array(nodesByNumber.values).flatMap { node -> [AnyObject?] in
      defer { detach(node) }
      return [node.engine, node.subscription, node.lane]
    }
  }

  private func detach(_ node: PipelineNode) {
    nodesByNumber[node.number] = nil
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
      for (number, node) in nodesByNumber {
        let partCount: Int = [node.engine != nil, node.subscription != nil, node.lane != nil].count { $0 }
        precondition(
          partCount == 1 && node.number == number, "node \(number) has \(partCount) parts, or another number")
        precondition(
          node.isMember.load(ordering: .relaxed) == (node.pipeline != nil), "node \(number) has a stale flag")
        for other in node.neighbours {
          precondition(other !== node && nodesByNumber[other.number] === other, "node \(number) has a lost neighbour")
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

extension Cell {
  /// The engine that this value is, or is an input of.
  var fedEngine: StreamEngine? { heapKind == .resource ? engine ?? (object as? EngineInput)?.engine : nil }
}
