import WeirAnalytics
import WeirRuntime
import WeirTables

/// A message of a client on `/ws`, and the encoding of its answers.
package struct RestSocketRequest: Sendable {
  package enum Command: Sendable, Equatable {
    case version
    case connect(user: String, password: String, database: String, zone: String)
    case query(String)
    case fetch(result: UInt64)
    case free(result: UInt64)
    case insert(lines: String, precision: String)
    /// A message that is malformed or not offered, with the reason.
    case invalid(String)
  }

  package private(set) var action = ""
  package private(set) var id: UInt64 = 0
  package private(set) var command = Command.version

  private static let (queryAction, fetchAction): (UInt64, UInt64) = (6, 7)

  package init(text bytes: [UInt8]) {
    let document: JSONValue
    do { document = try JSONParser.document(String(decoding: bytes, as: UTF8.self)) } catch {
      command = .invalid("\(error)")
      return
    }
    let arguments = document.member("args")
    let text = { (name: String) in arguments?.member(name)?.text ?? "" }
    let number = { (name: String) in arguments?.member(name)?.number.flatMap { UInt64($0) } }
    (action, id) = (String((document.member("action")?.text ?? "").prefix(64)), number("req_id") ?? 0)
    command =
      switch action {
      case "version": .version
      case "conn": .connect(user: text("user"), password: text("password"), database: text("db"), zone: text("tz"))
      case "free_result": .free(result: number("id") ?? 0)
      case "insert" where number("protocol") == 1: .insert(lines: text("data"), precision: text("precision"))
      case "insert": .invalid("only protocol 1, InfluxDB's line protocol, is offered")
      default: Self.notOffered("`\(action)`")
      }
  }

  package init(binary bytes: [UInt8]) {
    func number(_ range: Range<Int>) -> UInt64 { bytes[range].reversed().reduce(0) { $0 << 8 | UInt64($1) } }
    guard bytes.count >= 24 else {
      command = .invalid("a binary message has a header of 24 bytes")
      return
    }
    id = number(0..<8)
    switch number(16..<24) {
    case Self.queryAction:
      action = "binary_query"
      let isWhole = bytes.count >= 30 && number(26..<30) <= bytes.count - 30
      command =
        isWhole
        ? .query(ForeignBytes.text(Array(bytes[30..<30 + Int(number(26..<30))])))
        : .invalid("the message is shorter than its statement")
    case Self.fetchAction: (action, command) = ("fetch_raw_block", .fetch(result: number(8..<16)))
    case let other: (action, command) = ("binary", Self.notOffered("\(other) of a binary message"))
    }
  }

  private static func notOffered(_ action: String) -> Command {
    .invalid("the action \(action) is not offered: send SQL text, without bound parameters")
  }

  // MARK: Answers

  /// - Parameter members: more members of the JSON object, each after a comma.
  package func answer(_ failure: RestFailure? = nil, members: String = "", timing: Int64) -> [UInt8] {
    var writer = JSONWriter()
    writer.raw("{\"code\":\(failure?.code ?? 0),\"message\":")
    writer.string(failure?.message ?? "")
    writer.raw(",\"action\":")
    writer.string(action)
    writer.raw(",\"req_id\":\(id),\"timing\":\(timing)\(members)}")
    return writer.bytes
  }

  /// The members that describe the result of a query.
  /// - Parameter rows: nil for a statement without a result set.
  package static func members(ofResult id: UInt64, _ rows: RestBlocks?, affected: Int) -> String {
    let columns = rows?.columns ?? []
    var writer = JSONWriter()
    writer.raw(",\"id\":\(id),\"is_update\":\(rows == nil),\"affected_rows\":\(affected)")
    writer.raw(",\"fields_count\":\(columns.count),\"precision\":\(rows?.precision ?? 0),\"fields_names\":[")
    writer.commaSeparated(columns.count) { $1.string(columns[$0].name) }
    let zeros = columns.map { _ in 0 }
    writer.raw("],\"fields_types\":\(columns.map(\.type.rawValue)),\"fields_lengths\":\(columns.map(\.length))")
    writer.raw(",\"fields_precisions\":\(zeros),\"fields_scales\":\(zeros)")
    return writer.text
  }

  /// The answer to a fetch.
  /// - Parameter block: nil after the last one, and with a failure.
  package func answer(result: UInt64, block: [UInt8]?, _ failure: RestFailure? = nil, timing: Int64) -> [UInt8] {
    let message = Array((failure?.message ?? "").utf8)
    var bytes: [UInt8] = []
    let fields = [
      (-1, 8), (Int(Self.fetchAction), 8), (1, 2), (Int(timing), 8), (Int(truncatingIfNeeded: id), 8),
      (failure?.code ?? 0, 4), (message.count, 4),
    ]
    for (number, width) in fields { bytes.append(littleEndian: number, width: width) }
    bytes += message
    bytes.append(littleEndian: Int(truncatingIfNeeded: result), width: 8)
    bytes.append(block == nil ? 1 : 0)
    guard let block else { return bytes }
    bytes.append(littleEndian: block.count, width: 4)
    return bytes + block
  }
}
