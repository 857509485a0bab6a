import WeirRuntime
import WeirTables

/// The directed graph of the subscriptions, engines and lanes of a site. Used under the monitor of the hub.
///
///     let joins = hub.dataflow.reached(from: [subscription.pipelineNode])
///       .filter { $0.engine?.engineKind.isJoin == true }
///
/// Each node has the addresses that it writes to, and those that it reads. An edge joins a writer of an address to a
/// reader, so a table lies on the edges between its writers and its subscriptions.
final class DataflowGraph {
  struct Edge {
    let sender: PipelineNode
    let receiver: PipelineNode
    let target: DataflowTargets.Target
  }

  private var nodesByNumber: [Int: PipelineNode] = [:]
  private var readers: [DataflowTargets.Address: [PipelineNode]] = [:]
  private var writers: [DataflowTargets.Address: [Int: PipelineNode]] = [:]
  private var lastNumber: Int = 0
  /// Counts the changes of the nodes and edges, and of the facts about them.
  var version: Int = 0

  /// In the order of creation.
  var nodes: [PipelineNode] { Array(nodesByNumber.values).sorted { $0.number < $1.number } }

  func contains(_ node: PipelineNode) -> Bool { nodesByNumber[node.number] === node }

  func add(_ node: PipelineNode) {
    lastNumber += 1
    version += 1
    node.number = lastNumber
    nodesByNumber[node.number] = node
    for address in node.addresses { readers[address, default: []].append(node) }
    for target in node.targets.all { writers[target.address, default: [:]][node.number] = node }
    checkInvariants(around: node)
  }

  func remove(_ node: PipelineNode) {
    version += 1
    nodesByNumber[node.number] = nil
    for address in node.addresses {
      readers[address]?.removeAll { $0 === node }
      if readers[address]?.isEmpty == true { readers[address] = nil }
    }
    for target in node.targets.all {
      writers[target.address]?[node.number] = nil
      if writers[target.address]?.isEmpty == true { writers[target.address] = nil }
    }
    // Another node may get its memory.
    for writer in (writers.removeValue(forKey: node.identity) ?? [:]).values {
      writer.targets.all.removeAll { $0.address == node.identity }
    }
    checkInvariants(around: node)
  }

  /// Adds the edge that rows have taken, unless a definition has shown it.
  func noteRows(from sender: PipelineNode, to receiver: PipelineNode) {
    let isKnown: Bool = sender.targets.all.contains {
      $0.certainty != .computed && receiver.addresses.contains($0.address)
    }
    guard !isKnown, sender !== receiver else { return }
    version += 1
    sender.targets.all.append(DataflowTargets.Target(address: receiver.identity, certainty: .certain))
    writers[receiver.identity, default: [:]][sender.number] = sender
    checkInvariants(around: sender)
  }

  // MARK: Searches

  /// A node that is not in the graph yet has its edges too, but those of other nodes do not lead to it.
  func edges(from sender: PipelineNode) -> [Edge] {
    var edges: [Edge] = []
    for target in sender.targets.all where isFollowed(target, of: sender) {
      for receiver in readers[target.address] ?? [] {
        edges.append(Edge(sender: sender, receiver: receiver, target: target))
      }
    }
    return edges
  }

  /// In the order of creation.
  func writers(of address: DataflowTargets.Address) -> [PipelineNode] {
    Array((writers[address] ?? [:]).values).sorted { $0.number < $1.number }
  }

  func edges(to receiver: PipelineNode) -> [Edge] {
    var edges: [Edge] = []
    for address in receiver.addresses {
      for sender in writers(of: address) {
        for target in sender.targets.all where target.address == address && isFollowed(target, of: sender) {
          edges.append(Edge(sender: sender, receiver: receiver, target: target))
        }
      }
    }
    return edges
  }

  /// A handler that names its own table usually reads it.
  private func isFollowed(_ target: DataflowTargets.Target, of sender: PipelineNode) -> Bool {
    !sender.addresses.contains(target.address)
  }

  /// The nodes that get rows from some others. Each comes after those that feed it, unless they form a cycle.
  /// - Parameter passesQueues: false to find only the nodes that get the rows on the same thread, and the next queues.
  func reached(from starts: [PipelineNode], passesQueues: Bool = true) -> [PipelineNode] {
    search(from: starts) { node, isStart in
      guard isStart || passesQueues || !node.isQueue else { return [] }
      // An ended subscription stays in the graph until a checkpoint has stored its offset.
      return edges(from: node).map(\.receiver).filter { $0.subscription?.isActive != false }
    }
  }

  /// The nodes from which some others get rows.
  func ancestors(of ends: [PipelineNode], passesQueues: Bool = true) -> [PipelineNode] {
    search(from: ends) { node, isStart in isStart || passesQueues || !node.isQueue ? edges(to: node).map(\.sender) : []
    }
  }

  /// Whether no engine and no handler writes to the table of a subscription.
  func isRoot(_ node: PipelineNode) -> Bool { !edges(to: node).contains { $0.sender.subscription?.isActive != false } }

  /// A depth-first search, which returns the nodes in reverse postorder.
  private func search(
    from starts: [PipelineNode], _ next: (PipelineNode, _ isStart: Bool) -> [PipelineNode]
  ) -> [PipelineNode] {
    var seen: Set<Int> = []
    var found: [PipelineNode] = []
    var stack: [(node: PipelineNode, isDone: Bool)] = starts.flatMap { next($0, true) }.map { ($0, false) }
    while let (node, isDone) = stack.popLast() {
      if isDone { found.append(node) }
      guard seen.insert(node.number).inserted else { continue }
      stack.append((node, true))
      for other in next(node, false) { stack.append((other, false)) }
    }
    return found.reversed()
  }

  /// A node of the graph is listed once under each of its addresses and targets, and any other node nowhere.
  private func checkInvariants(around node: PipelineNode) {
    #if WEIR_INTERNAL_CHECKS
      let isListed: Bool = contains(node)
      for address in node.addresses {
        let count: Int = readers[address]?.count { $0 === node } ?? 0
        precondition(count == (isListed ? 1 : 0), "node \(node.number) reads \(address) \(count) times")
      }
      for target in node.targets.all {
        let isWriter: Bool = writers[target.address]?[node.number] === node
        precondition(isWriter == isListed, "node \(node.number) has a stale entry for \(target.address)")
      }
      precondition(isListed || writers[node.identity] == nil, "an edge leads to the removed node \(node.number)")
    #endif
  }
}

extension PipelineNode {
  var identity: DataflowTargets.Address { .node(ObjectIdentifier(self)) }
  /// Whether rows wait here for another thread.
  var isQueue: Bool { engine == nil }
}

extension Cell {
  /// The engine that this value is, or is an input of.
  var fedEngine: StreamEngine? { heapKind == .resource ? engine ?? (object as? EngineInput)?.engine : nil }
}
