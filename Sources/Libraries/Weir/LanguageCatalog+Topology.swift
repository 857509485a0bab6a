import WeirBrokers
import WeirGraphs
import WeirRuntime
import WeirSeries
import WeirStreams
import WeirTables

// The functions that need both the subscriptions and the time-series databases.
extension LanguageCatalog {
  static let streamTopology = Builtin("getStreamTopology()") { call in
    var nodes = try GraphCatalog.topology(try StreamNode.all(in: call.session), in: call.session)
    for stream in try SeriesSite.of(call.session).streamProgress() {
      let sinks = stream.receivers.map { StreamNode($0, of: stream) }
      nodes += [StreamNode(stream, sinks: sinks)] + sinks
    }
    nodes += MQTTBoard.of(call.session).nodes(for: call.session)
    nodes += KafkaBoard.of(call.session).nodes(for: call.session)
    nodes += seriesTables(around: nodes)
    var columns = StatusColumns(nodes)
    try columns.text("id") { $0.id }
    try columns.text("kind") { $0.kind.rawValue }
    try columns.text("name") { $0.name }
    try columns.text("detail") { $0.detail }
    try columns.text("source") { $0.source }
    try columns.text("targets") { $0.targets.joined(separator: "\n") }
    try columns.number("rowCount") { $0.rows }
    try columns.number("backlog") { $0.backlogRows }
    try columns.number("lateRows") { $0.lateRows }
    try columns.number("failedRows") { $0.failedRows }
    try columns.text("lastError") { $0.error }
    try columns.number("checkpointAge") { $0.checkpoints?.age }
    try columns.number("checkpointBytes") { $0.checkpoints?.status.bytes }
    try columns.number("checkpointFailures") { $0.checkpoints?.status.failureCount }
    try columns.text("graph") { $0.graph }
    try columns.text("step") { $0.step }
    try columns.text("semantics") { $0.semantics }
    try columns.text("health") { $0.health }
    try columns.text("node") { $0.node }
    return .table(try columns.table())
  }

  /// The figures of MQTT's subscriptions and Kafka's jobs, for the server, which does not import their module.
  package static func feedFigures(in session: SessionContext) -> (mqtt: [FeedFigures], kafka: [FeedFigures]) {
    (MQTTBoard.of(session).figures, KafkaBoard.of(session).figures)
  }

  /// Nodes for the tables that are read or written and not shared, such as time-series tables.
  private static func seriesTables(around nodes: [StreamNode]) -> [StreamNode] {
    let prefix = StreamNode.Kind.table.id("")
    let named = Set(nodes.flatMap { [$0.source] + $0.targets.filter { $0.contains(".") } })
    return named.subtracting(nodes.map(\.id)).filter { $0.hasPrefix(prefix) }.sorted().map {
      StreamNode(.table, String($0.dropFirst(prefix.count)), detail: "table")
    }
  }
}

extension StreamNode {
  fileprivate init(_ stream: SeriesSite.StreamProgress, sinks: [StreamNode]) {
    self.init(.stream, stream.name, detail: stream.status)
    source = Kind.table.id(stream.source)
    targets = (stream.target.isEmpty ? [] : [Kind.table.id(stream.target)]) + sinks.map(\.id)
    rows = stream.rows
    backlogRows = stream.backlogRows
    lateRows = stream.lateRows
    error = stream.error
  }

  fileprivate init(_ receiver: SeriesSite.ReceiverProgress, of stream: SeriesSite.StreamProgress) {
    self.init(.sink, "\(receiver.name) (\(stream.name))", detail: "notify")
    rows = receiver.sent
    backlogRows = receiver.queued
    failedRows = receiver.dropped
    error = receiver.error
  }
}
