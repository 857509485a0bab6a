import WeirHost
import WeirRuntime
import WeirTables

/// The dictionary `config` of a producer or a consumer, with the settings of librdkafka.
struct KafkaSettings {
  static let secretKeys: [String] = [
    "sasl.password", "ssl.key.password", "ssl.key.pem", "ssl.keystore.password", "sasl.oauthbearer.client.secret",
    "sasl.oauthbearer.config",
  ]

  /// The settings that a session with a policy may use. None of them runs code, reads a file or opens a port.
  private static let clientKeys: String = """
    acks allow.auto.create.topics api.version.request api.version.request.timeout.ms auto.commit.interval.ms
    auto.offset.reset batch.num.messages batch.size bootstrap.servers broker.address.family broker.version.fallback
    check.crcs client.id client.rack compression.codec compression.level compression.type connections.max.idle.ms debug
    delivery.timeout.ms enable.auto.commit enable.auto.offset.store enable.idempotence enable.partition.eof
    enable.ssl.certificate.verification fetch.error.backoff.ms fetch.max.bytes fetch.message.max.bytes fetch.min.bytes
    fetch.wait.max.ms group.id group.instance.id heartbeat.interval.ms isolation.level linger.ms log.connection.close
    log_level max.in.flight max.in.flight.requests.per.connection max.partition.fetch.bytes max.poll.interval.ms
    message.max.bytes message.send.max.retries message.timeout.ms metadata.broker.list metadata.max.age.ms
    partition.assignment.strategy partitioner queue.buffering.max.kbytes queue.buffering.max.messages
    queue.buffering.max.ms queued.max.messages.kbytes queued.min.messages receive.message.max.bytes
    reconnect.backoff.max.ms reconnect.backoff.ms request.required.acks request.timeout.ms retries retry.backoff.ms
    sasl.mechanism sasl.mechanisms sasl.password sasl.username security.protocol session.timeout.ms
    socket.connection.setup.timeout.ms socket.keepalive.enable socket.nagle.disable socket.timeout.ms ssl.ca.pem
    ssl.certificate.pem ssl.cipher.suites ssl.endpoint.identification.algorithm ssl.key.password ssl.key.pem
    sticky.partitioning.linger.ms topic.metadata.propagation.max.ms topic.metadata.refresh.fast.interval.ms
    topic.metadata.refresh.interval.ms
    """

  var values: [String: String] = [:]
  /// The brokers that the settings name.
  private(set) var brokers: [ServerAddress] = []

  /// Reads the first argument, which is a dictionary, or else the list of brokers.
  /// - Throws: `.value` and `.type`, without showing a value; and for what the session may not do.
  init(_ call: borrowing Call, takesBrokers: Bool = false) throws {
    if takesBrokers, let list = call[0].stringValue {
      values["bootstrap.servers"] = list
    } else {
      let entries: DictionaryObject = try call.dictionary(0)
      let (keys, cells): (Vector, Vector) = (try entries.keys, try entries.values)
      for row in 0..<keys.count {
        let value: Cell = cells.cell(at: row)
        guard value.isScalar, [.literal, .logical, .integral].contains(value.elementType.category) else {
          throw KernelError.type("\"\(keys.text(at: row))\" of `config` must be a string, a BOOL or an integer")
        }
        let isFlag: Bool = value.elementType == .bool && !value.isNull
        values[keys.text(at: row)] = isFlag ? String(value.rawInteger != 0) : value.text
      }
    }
    guard !values.contains(where: { $0.key.utf8.contains(0) || $0.value.utf8.contains(0) }) else {
      throw KernelError.value("`config` must not have a zero byte")
    }
    if call.session.isRemote { try checkForClient(call.session) }
    for key in ["bootstrap.servers", "metadata.broker.list"] {
      for entry in values[key]?.split(whereSeparator: { $0 == "," || $0 == " " }) ?? [] {
        // An entry may begin with a protocol, as in `ssl://host`.
        let scheme: Substring = entry.prefix { $0.isLetter || $0 == "_" }
        let rest: Substring = entry.dropFirst(scheme.count)
        let text: String = String(rest.hasPrefix("://") ? rest.dropFirst(3) : entry)
        guard !text.contains("/"), !text.contains("@"),
          let address = ServerAddress(text) ?? ServerAddress(text + ":9092")
        else {
          throw KernelError.value("\"\(key)\" of `config` must list brokers as `host:port`")
        }
        try call.session.requireConnection(to: address)
        brokers.append(address)
      }
    }
    let resets: [String] = ["smallest", "earliest", "beginning", "largest", "latest", "end", "error"]
    guard resets.contains(values["auto.offset.reset"]?.lowercased() ?? "end") else {
      throw KernelError.value("\"auto.offset.reset\" of `config` must be earliest, latest or error")
    }
    guard !brokers.isEmpty else { throw KernelError.value("`config` needs metadata.broker.list or bootstrap.servers") }
  }

  private func checkForClient(_ session: SessionContext) throws {
    let allowed: [Substring] = Self.clientKeys.split(whereSeparator: \.isWhitespace)
    for key in values.keys.sorted() where !allowed.contains(key[...]) {
      try session.requireLocal("use the setting \"\(key)\" of Kafka")
    }
    // The default mechanism is GSSAPI, for which the library runs `kinit` in a shell.
    let mechanisms: [String] = [values["sasl.mechanisms"], values["sasl.mechanism"]].compactMap(\.self)
    let isSafe: Bool =
      mechanisms.isEmpty
      ? ["plaintext", "ssl"].contains(values["security.protocol"]?.lowercased() ?? "plaintext")
      : mechanisms.allSatisfy(["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"].contains)
    guard !isSafe else { return }
    try session.requireLocal("use GSSAPI or OAUTHBEARER; set sasl.mechanisms to PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512")
  }

  var usesSCRAM: Bool { (values["sasl.mechanisms"] ?? values["sasl.mechanism"])?.hasPrefix("SCRAM") == true }

  /// Whether no setting excludes `enable.idempotence`.
  var allowsIdempotence: Bool {
    values.allSatisfy { key, value in
      switch key {
      case "acks", "request.required.acks": value.lowercased() == "all" || value == "-1"
      case "max.in.flight", "max.in.flight.requests.per.connection": Int(value) ?? 0 <= 5
      case "retries", "message.send.max.retries": Int(value) != 0
      case "queue.buffering.backpressure.threshold": Int(value) == 1
      case "queuing.strategy": value.lowercased() == "fifo"
      case "api.version.request": value.lowercased() == "true"
      default: true
      }
    }
  }

  var group: String { values["group.id"] ?? "" }

  /// The pause between the commits of `enable.auto.commit`; nil for no such commits.
  var commitMilliseconds: Int? {
    let pause: Int = values["auto.commit.interval.ms"].flatMap { Int($0) } ?? 5000
    return pause > 0 ? pause : nil
  }

  /// The offset of a partition for which the group has none.
  var firstOffset: Int64 {
    switch values["auto.offset.reset"]?.lowercased() {
    case "smallest", "earliest", "beginning": PartitionOffset.beginning
    case "error": PartitionOffset.invalid
    default: PartitionOffset.end
    }
  }

  /// A text of the library without the secrets of these settings.
  func masked(_ text: String) -> String {
    var bytes: [UInt8] = Array(text.utf8)
    for case let secret? in Self.secretKeys.map({ values[$0]?.utf8 }) where !secret.isEmpty {
      for start in bytes.indices where bytes[start...].starts(with: secret) {
        for index in start..<start + secret.count { bytes[index] = UInt8(ascii: "*") }
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}
