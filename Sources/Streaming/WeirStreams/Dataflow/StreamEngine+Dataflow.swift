import WeirRuntime
import WeirTables

// An engine as a node of the `DataflowGraph`.
extension StreamEngine {
  /// Called before the engine is added to the graph.
  func describeEdges(to outputs: [EngineOutput], in session: SessionContext) {
    let node: PipelineNode = pipelineNode
    node.inputOrders = (joinOrder ?? (core as? FunctionCore)?.function.orderRepair?.order).map { [$0] } ?? []
    // The engines of several monitors may have one name.
    if session.scope == nil { node.addresses.append(.engineName(name)) }
    if joinOrder != nil, node.owner == nil, session.scope == nil { node.addresses.append(.joins(user: user)) }
    for output in outputs { if let destination = output.destination { node.targets.add(destination, in: session) } }
    for lane in lanes {
      node.targets.all.append(DataflowTargets.Target(address: lane.pipelineNode.identity, certainty: .certain))
      lane.pipelineNode.targets = DataflowTargets(of: lane.target.cell, in: session)
    }
  }

  /// The engine in the graph of streams, without its targets. Unlike `status`, it does not measure the states.
  func node() throws -> StreamNode {
    var node: StreamNode = StreamNode(.engine, name, detail: engineKind.rawValue)
    try hold {
      node.rows = rowCounts.reduce(0, +)
      node.lateRows = core.droppedRowCount
      if engineKind.isJoin { node.backlogRows = backlog.rowCount }
    }
    node.checkpoints = pipelineNode.hub.monitor.withLock { pipelineNode.hub.figures(of: pipelineNode) }
    node.error = lastError.withLock { $0 }
    if let error = node.checkpoints?.status.error, !error.isEmpty { node.error = "the checkpoint failed: \(error)" }
    return node
  }
}
