import Synchronization
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The value of `mqtt::connect`. Its last reference closes the connection.
final class MQTTConnection: SessionlessObject, TextRepresentable {
  let client: MQTTClient
  private let qos: Int
  private let formatter: MessageFormatter?
  /// The most rows of a table in one message; 0 for all.
  private let batchRows: Int
  private let hasReportedLoss = Atomic(false)

  init(_ client: MQTTClient, qos: Int, formatter: MessageFormatter?, batchRows: Int) {
    self.client = client
    self.qos = qos
    self.formatter = formatter
    self.batchRows = batchRows
  }

  deinit { client.close() }

  var displayText: String { "<mqtt connection \(client.options.address)>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  func requireFormatter() throws -> MessageFormatter {
    guard let formatter else { throw KernelError.value("a table needs a `formatter` in `mqtt::connect`") }
    return formatter
  }

  func publish(_ messages: [String], to topic: String, in session: SessionContext) throws {
    try client.publish(messages, to: topic, qos: qos)
    guard qos == 0, client.status.lostCount > 0, !hasReportedLoss.exchange(true, ordering: .relaxed) else { return }
    session.notify(
      "weir: the connection to the MQTT broker `\(client.options.address)` was lost, so messages with QoS 0 may be "
        + "missing; with QoS 1 they are sent again")
  }

  func publish(_ rows: TableSnapshot, to topic: String, in session: SessionContext) throws {
    let (formatter, step) = (try requireFormatter().function, batchRows > 0 ? batchRows : max(1, rows.rowCount))
    let messages = try stride(from: 0, to: rows.rowCount, by: step).map { first in
      let columns = rows.columns.map { $0.slice(first, min(step, rows.rowCount - first)) }
      let batch = try Table(names: rows.names, columns: columns)
      return try FunctionCall.apply(formatter, session, .table(batch)).text
    }
    try publish(messages, to: topic, in: session)
  }
}

/// The value of `mqtt::createPublisher`: rows that are appended to it are published.
final class MQTTPublisher: SessionlessObject, RowTarget, StreamEndpoint, TextRepresentable, @unchecked Sendable {
  // Unchecked: the counts are behind a mutex, and the other properties are constants.
  let user: String
  private let connection: MQTTConnection
  private let topic: String
  private let shape: TableSnapshot
  private let site: Site
  private let factory: SessionFactory
  private let counts = Mutex((published: 0, failed: 0, error: ""))

  init(_ connection: MQTTConnection, topic: String, _ fields: [RecordColumns.Field], in session: SessionContext) throws
  {
    _ = try connection.requireFormatter()
    self.connection = connection
    self.topic = topic
    shape = try TableSnapshot(
      names: fields.map(\.name), columns: try fields.map { try Vector.empty($0.type, scale: $0.scale) })
    user = session.user
    site = session.site
    factory = SessionFactory(forClient: session)
  }

  private var name: String { "\(connection.client.options.address)/\(topic)" }
  var nodeID: String { StreamNode.Kind.sink.id(name) }
  var displayText: String { "<mqtt publisher \(name)>" }
  var kind: TableKind { .regular }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func columnShape() -> TableSnapshot { shape }

  func append(_ columns: [Vector]) throws -> Int {
    try TableTransaction.requireNoStrictOne(toChange: "an MQTT topic")
    let rows = try TableSnapshot(names: shape.names, columns: try Table.converted(columns, for: shape, kind))
    // Any task may append, so the formatter cannot use the session that made the publisher.
    let session = factory.makeSession(at: site)
    do { try connection.publish(rows, to: topic, in: session) } catch {
      counts.withLock { $0 = ($0.published, $0.failed + rows.rowCount, "\(error)") }
      throw error
    }
    counts.withLock { $0 = ($0.published + rows.rowCount, $0.failed, "") }
    return rows.rowCount
  }

  var node: StreamNode {
    var node = StreamNode(.sink, name, detail: "mqtt")
    let counts = self.counts.withLock { $0 }
    node.rows = counts.published
    node.failedRows = counts.failed
    node.error = counts.error
    return node
  }
}
