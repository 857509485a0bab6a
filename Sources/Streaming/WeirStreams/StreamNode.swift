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
    let subscriptions = try StreamHub.of(session).nodes(for: viewer)
    let engines = try viewer.streamEngines.map { engine in
      var node = try engine.node(in: session)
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

  /// The nodes that get the rows of a handler: the handler itself, the fixed arguments of a function, and the shared
  /// tables and engines that the text of a function names.
  package static func ids(fedBy handler: borrowing Cell, in session: SessionContext) -> [String] {
    var ids: [String] = []
    var function = handler.function
    if function == nil, let id = id(of: handler, in: session) { ids.append(id) }
    while let partial = function as? PartialFunction {
      ids += partial.boundValues().compactMap { id(of: $0.cell, in: session) }
      function = partial.target
    }
    if let script = function as? ScriptFunction {
      let words = session.text(of: script.definition.span).split { !($0.isLetter || $0.isNumber || $0 == "_") }
      let engines = EngineBoard.of(session)
      for word in Set(words.map(String.init)) {
        if session.shared.value(word)?.table != nil { ids.append(Kind.table.id(word)) }
        if engines.contains(word) { ids.append(Kind.engine.id(word)) }
      }
    }
    return Set(ids).sorted()
  }

  private static func id(of value: borrowing Cell, in session: SessionContext) -> String? {
    if value.heapKind == .resource, let engine = value.engine ?? (value.object as? EngineInput)?.engine {
      return Kind.engine.id(engine.name)
    }
    if value.heapKind == .resource, let endpoint = value.object as? any StreamEndpoint { return endpoint.nodeID }
    return value.table == nil ? nil : session.shared.name(of: value).map(Kind.table.id)
  }
}

extension StreamHub {
  /// The subscriptions of handlers and of clients.
  fileprivate func nodes(for viewer: StreamViewer) -> [StreamNode] {
    let seen: [Subscription] = viewer.subscriptions(of: self)
    let handlers: [StreamNode] = monitor.withLock { seen.map { node(of: $0, for: viewer) } }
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
    node.targets = subscription.options.targets.filter { $0 != node.source }
    node.rows = subscription.counts.processed
    node.backlogRows = subscription.queueDepth()
    node.failedRows = subscription.counts.failed
    node.error = viewer.shown(subscription.lastErrorText, of: subscription)
    return node
  }
}
