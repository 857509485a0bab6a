import WeirRuntime
import WeirTables

/// A table, subscription, engine, stream, or a source or sink of another process in the graph of `getStreamTopology`.
package struct StreamNode: Sendable {
  package enum Kind: String, Sendable {
    case table, subscription, engine, stream, source, sink, graph

    /// The id of the node of this kind with a name, such as `table:trades`.
    package func id(_ name: String) -> String { "\(rawValue):\(name)" }
  }

  package let kind: Kind
  package let name: String
  /// The kind of table or engine, the address of a client, or the status of a stream.
  package let detail: String
  /// The id of the table that a subscription or stream reads; empty for other nodes.
  package var source = ""
  /// The ids of the nodes that get its output.
  package var targets: [String] = []
  /// The rows that it has taken so far; nil where they are not counted.
  package var rows: Int?
  package var backlogRows: Int?
  package var lateRows: Int?
  package var failedRows: Int?
  package var checkpoints: CheckpointFigures?
  package var error = ""
  /// The name of the stream graph that it belongs to; empty for none.
  package var graph = ""
  /// The name of its step in that graph; empty for a node that only connects steps.
  package var step = ""
  /// The delivery guarantee of a graph, as in `getStreamGraphMeta`.
  package var semantics = ""
  package var health = ""
  /// The node of a cluster on which a graph runs.
  package var node = ""

  package init(_ kind: Kind, _ name: String, detail: String) {
    self.kind = kind
    self.name = name
    self.detail = detail
  }

  package var id: String { kind.id(name) }
}

extension StreamNode {
  /// The shared tables, subscriptions and engines that the user of a session may see.
  package static func all(in session: SessionContext) throws -> [StreamNode] {
    let viewer: StreamViewer = StreamViewer(session)
    let hub: StreamHub = try StreamHub.of(session)
    var names: [ObjectIdentifier: String] = [:]
    for name in session.shared.names.reversed() {
      if let table = session.shared.value(name)?.table { names[ObjectIdentifier(table)] = name }
    }
    let subscriptions = hub.nodes(for: viewer) { hub.receiverIDs(of: [$0], tables: names, in: session) }
    let engines = try viewer.streamEngines.map { engine in
      var node = try engine.node()
      node.targets = hub.receiverIDs(
        of: [engine.pipelineNode] + engine.lanes.map(\.pipelineNode), tables: names, in: session)
      node.error = viewer.shown(node.error, of: engine)
      return node
    }
    let targets = Set((subscriptions + engines).flatMap(\.targets))
    let tables = session.shared.names.compactMap { name -> StreamNode? in
      guard let table = session.shared.value(name)?.table, table.kind.isStream || targets.contains(Kind.table.id(name))
      else { return nil }
      var node = StreamNode(.table, name, detail: table.kind.rawValue)
      node.rows = table.kind.isStream ? table.endOffset : table.snapshot.rowCount
      return node
    }
    return tables + subscriptions + engines
  }
}

extension StreamHub {
  /// The ids of the objects that get the rows of some nodes. A computed name shows only when rows have passed.
  fileprivate func receiverIDs(
    of senders: [PipelineNode], tables: [ObjectIdentifier: String], in session: SessionContext
  ) -> [String] {
    let (targets, engines): ([DataflowTargets], [StreamEngine]) = monitor.withLock {
      let edges: [DataflowGraph.Edge] = senders.flatMap(dataflow.edges(from:))
      return (senders.map(\.targets), edges.filter { $0.target.certainty == .certain }.compactMap(\.receiver.engine))
    }
    let named: [String] = targets.flatMap { $0.ids(in: session, tables: tables) }
    return Set(named + engines.map { StreamNode.Kind.engine.id($0.name) }).sorted()
  }

  /// The subscriptions of handlers and of clients.
  fileprivate func nodes(for viewer: StreamViewer, _ receiverIDs: (PipelineNode) -> [String]) -> [StreamNode] {
    let handlers: [StreamNode] = viewer.subscriptions(of: self).map { subscription in
      var node: StreamNode = monitor.withLock { self.node(of: subscription, for: viewer) }
      node.targets = receiverIDs(subscription.pipelineNode).filter { $0 != node.source }
      return node
    }
    let published: [StreamNode] = viewer.publications(of: self).map { publication in
      let name = "\(publication.tableName)/\(publication.actionName)@\(publication.address)"
      var node = StreamNode(.subscription, name, detail: "client")
      let lag = publication.lagRows
      node.source = StreamNode.Kind.table.id(publication.tableName)
      node.backlogRows = lag
      node.rows = max(0, publication.table.endOffset - lag)
      return node
    }
    return handlers + published
  }

  /// - Precondition: the monitor is held.
  private func node(of subscription: Subscription, for viewer: StreamViewer) -> StreamNode {
    var node = StreamNode(.subscription, "\(subscription.tableName)/\(subscription.actionName)", detail: "handler")
    node.source = StreamNode.Kind.table.id(subscription.tableName)
    node.rows = subscription.counts.processed
    node.backlogRows = subscription.queueDepth()
    node.failedRows = subscription.counts.failed
    node.error = viewer.shown(subscription.progress.sends.outage?.text ?? subscription.lastErrorText, of: subscription)
    return node
  }
}
