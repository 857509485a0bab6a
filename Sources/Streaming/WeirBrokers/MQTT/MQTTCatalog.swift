import WeirConnect
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The built-in functions of the module `mqtt`.
///
/// - Source: DolphinDB documentation, the plug-in mqtt.
package enum MQTTCatalog {
  package static var `extension`: LanguageExtension {
    let plugIns: [PlugIn] = [
      PlugIn("mqtt", fileName: "MQTTClient", secretFunctions: ["connect", "subscribe"]),
      PlugIn("httpClient", secretFunctions: ["httpGet", "httpPost", "httpPut", "httpDelete", "sendEmail"]),
    ]
    return Extension(
      topics: [FunctionTopic("MQTT and HTTP", declarations, HTTPCatalog.declarations).forEveryone],
      hooks: [.urls { try HTTPCatalog.locate($0, in: $1) }, .plugIns(plugIns)])
  }

  package static let declarations: [Builtin] = [
    .connecting(
      "mqtt::connect(host, port, [qos=0], [formatter], [batchSize=0], [username], [password], [sendBufSize=40960], "
        + "[config])"
    ) { try connect($0) },
    .connecting("mqtt::publish(conn, topic, obj)") { call in
      let (connection, topic) = try connectionAndTopic(call)
      if call[2].isScalar || call[2].vector != nil {
        try connection.publish(try call.strings(2), to: topic, in: call.session)
      } else {
        try connection.publish(try call.table(2).snapshot, to: topic, in: call.session)
      }
      return .missing
    },
    .connecting("mqtt::createPublisher(conn, topic, colNames, colTypes)") { call in
      let (connection, topic) = try connectionAndTopic(call)
      let fields = try call.fields(typesAt: 3, names: try call.strings(2))
      let publisher = try MQTTPublisher(connection, topic: topic, fields, in: call.session)
      MQTTBoard.of(call.session).add(publisher)
      return publisher.copiedForAssignment()
    },
    .connecting("mqtt::close(conn)") { call in
      try connection(call).client.close()
      return .missing
    },
    .connecting(
      "mqtt::subscribe(host, port, topic, [parser], handler, [username], [password], [recvbufSize=20480], [config])"
    ) { try subscribe($0) }.callable(by: .jobOwners),
    .connecting("mqtt::unsubscribe(subscription)") { call in
      MQTTBoard.of(call.session).unsubscribe(try subscription(call))
      return .missing
    }.callable(by: .jobOwners),
    .connecting("mqtt::resendBadMessages(subscription)") {
      try subscription($0).writer.resendBadMessages(for: $0.session)
    }
    .callable(by: .jobOwners),
    Builtin("mqtt::getSubscriberStat()") { try subscriberTable($0.session) }.callable(by: .jobOwners),
    Builtin("mqtt::getBadMessages()") { try MessageWriter.badMessageTable($0.session, hasPositions: false) }
      .callable(by: .jobOwners),
    Builtin("mqtt::createJsonParser(colTypes, colNames)") {
      .function(try MessageParser($0, names: try $0.strings(1), delimiters: nil).function)
    },
    Builtin("mqtt::createCsvParser(colTypes, [delimiter], [rowDelimiter])") {
      .function(try MessageParser($0, names: nil, delimiters: try MessageDelimiters($0)).function)
    },
    Builtin("mqtt::createJsonFormatter()") { _ in .function(MessageFormatter().function) },
    Builtin("mqtt::createCsvFormatter([format], [delimiter], [rowDelimiter])") { call in
      let patterns = call.has(0) && !call[0].isVoid ? try call.strings(0) : []
      return .function(MessageFormatter(patterns: patterns, delimiters: try MessageDelimiters(call)).function)
    },
  ]

  private static let commonKeys = ["keepAlive", "tls", "caFile", "certFile", "keyFile"]

  /// Reads the arguments that `connect` and `subscribe` have in common. The sizes of buffers have no effect.
  private static func options(_ call: borrowing Call, _ config: ConnectionConfig) throws -> MQTTClient.Options {
    guard var address = ServerAddress(host: try call.string(0), port: try call.int(1)),
      !address.host.contains("@"), !address.host.contains("/")
    else { throw KernelError.value("a name or address of a host, and a port from 1 to 65535, are expected") }
    let (user, password) = (try call.string(5, default: ""), try call.string(6, default: ""))
    guard !user.isEmpty || password.isEmpty else { throw call.invalid(6, "needs a `username`") }
    guard try call.int(7, default: 1) > 0 else { throw call.invalid(7, "must be positive") }
    let (certificate, key) = (try config.file("certFile"), try config.file("keyFile"))
    guard (certificate == nil) == (key == nil) else { throw call.invalid(8, "needs both certFile and keyFile") }
    address.authorityFile = try config.file("caFile")
    address.usesTLS = try config.flag("tls") == true || address.authorityFile != nil || certificate != nil
    // A broker may refuse an empty id, but must accept up to 23 letters and digits (MQTT 3.1.1, 3.1.3.1).
    let id = "weir" + String(call.session.host.entropy.nextSeed(for: "mqtt client"), radix: 16)
    var options = MQTTClient.Options(
      address: address, account: user.isEmpty ? nil : ServerAccount(user: user, password: password), clientID: id,
      certificateFile: certificate, keyFile: key)
    // libmosquitto takes no shorter time.
    if let seconds = try config.number("keepAlive", in: 5...65_535) { options.keepAliveSeconds = seconds }
    return options
  }

  private static func connect(_ call: borrowing Call) throws -> Cell {
    let config = try ConnectionConfig(call, keys: ["clientID", "recvBufSize", "publishTimeout"] + commonKeys)
    var options = try Self.options(call, config)
    if let id = try config.string("clientID") { options.clientID = id }
    if let timeout = try config.number("publishTimeout", in: 1...Int(Int32.max)) {
      options.publishMilliseconds = timeout
    }
    let (qos, batchRows) = (try call.int(2, default: 0), try call.int(4, default: 0))
    guard (0...2).contains(qos) else { throw call.invalid(2, "must be 0, 1 or 2") }
    guard batchRows >= 0 else { throw call.invalid(4, "must not be negative") }
    let formatter = (call[3].function as? ObjectFunction)?.object as? MessageFormatter
    guard formatter != nil || !call.has(3) || call[3].isVoid else {
      throw call.invalid(3, "must come from `mqtt::createJsonFormatter` or `mqtt::createCsvFormatter`")
    }
    let client = try MQTTBoard.of(call.session).makeClient(options, in: call.session)
    try client.start(reader: nil)
    return MQTTConnection(client, qos: qos, formatter: formatter, batchRows: batchRows).copiedForAssignment()
  }

  private static func connection(_ call: borrowing Call) throws -> MQTTConnection {
    guard call[0].heapKind == .resource, let connection = call[0].object as? MQTTConnection else {
      throw call.expected(0, "a connection of `mqtt::connect`")
    }
    // A local session may have shared it.
    try call.session.requireConnection(to: connection.client.options.address)
    return connection
  }

  /// Finds a subscription by its value or its id.
  private static func subscription(_ call: borrowing Call) throws -> MQTTSubscription {
    let given = call[0].heapKind == .resource ? call[0].object as? MQTTSubscription : nil
    let id = if let given { given.id } else { try call.string(0) }
    let all: [MQTTSubscription] = MQTTBoard.of(call.session).subscriptions(for: call.session)
    guard let found = all.first(where: { $0.id == id && (given ?? $0) === $0 }) else {
      throw KernelError(.name, "there is no subscription '\(id)'")
    }
    return found
  }

  private static func connectionAndTopic(_ call: borrowing Call) throws -> (MQTTConnection, String) {
    let (connection, topic) = (try Self.connection(call), try call.string(1))
    guard connection.client.library.isValid(topic: topic, isFilter: false) else {
      throw call.invalid(1, "must be a topic of MQTT, without `+` and `#`")
    }
    return (connection, topic)
  }

  private static func subscribe(_ call: borrowing Call) throws -> Cell {
    let config = try ConnectionConfig(
      call, keys: ["subscribeID", "sendBufSize", "asyncFlag", "qos", "cleanSession"] + commonKeys)
    var options = try Self.options(call, config)
    let givenID = try config.string("subscribeID")
    if let givenID { options.clientID = givenID }
    options.keepsSession = try config.flag("cleanSession") == false
    guard givenID != nil || !options.keepsSession else {
      throw call.invalid(8, "needs a subscribeID where cleanSession is false")
    }
    let (topic, qos) = (try call.string(2), try config.number("qos", in: 0...1) ?? 1)
    guard try MosquittoLibrary.shared().isValid(topic: topic, isFilter: true) else {
      throw call.invalid(2, "must be a topic of MQTT, such as \"fans/+/speed\" or \"fans/#\"")
    }
    let board = MQTTBoard.of(call.session)
    let subscription = try MQTTSubscription(
      call, id: try board.subscriptionID(givenID), isNamed: givenID != nil, topic: topic, qos: qos, options)
    try subscription.start()
    board.add(subscription)
    if case let status = subscription.client.status, !status.isConnected {
      call.session.site.notifyOnce(["the broker `\(options.address)` is tried again and again: \(status.failure)"])
    }
    return subscription.copiedForAssignment()
  }

  private static func subscriberTable(_ session: SessionContext) throws -> Cell {
    var columns = StatusColumns(MQTTBoard.of(session).subscriptions(for: session))
    try columns.text("subscriptionId") { $0.id }
    try columns.text("user") { $0.user }
    try columns.text("host") { $0.client.options.address.host }
    try columns.number("port", .int) { $0.client.options.address.port }
    try columns.text("topic") { $0.topic }
    try columns.number("createTimestamp", .timestamp) { Int($0.created / 1_000_000) }
    try columns.number("receivedPackets") { $0.log.counts.received }
    try columns.number("failedPackets") { $0.log.counts.failed }
    try columns.text("status") { $0.status }
    try columns.number("queuedPackets") { $0.queue.count }
    try columns.number("droppedPackets") { $0.log.counts.dropped }
    try columns.number("lostConnections") { $0.client.status.lostCount }
    try columns.number("stalls") { $0.log.counts.stalls }
    return .table(try columns.table())
  }
}
