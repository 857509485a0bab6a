import WeirAnalytics
import WeirRuntime
import WeirTables

/// A message of a client on `/ws` or `/rest/tmq`, and the encoding of its answers.
///
/// A text message is `{"action": …, "args": {…}}`. A binary one has a request id, the id of a result or statement, and
/// the number of its action; it gets the name that the answer has.
package struct RestSocketRequest: Sendable {
  package private(set) var action = ""
  package private(set) var id: UInt64 = 0
  /// The reason why the message is malformed; nil for a valid one.
  package private(set) var fault: String?
  /// The result or statement that the message is about.
  package private(set) var target: UInt64 = 0
  package let byteCount: Int
  private var arguments: JSONValue?
  /// The bytes of a binary message after its header.
  private var payload: ArraySlice<UInt8>?

  private static let binaryActions: [UInt64: String] = [
    1: "set_tags", 2: "bind", 3: "write_raw", 4: "write_raw_block", 5: "write_raw_block_with_fields", 6: "binary_query",
    7: "fetch_raw_block", 9: "stmt2_bind", 10: "validate_sql", 11: "stmt2_bind_exec",
  ]

  package init(text bytes: [UInt8]) {
    byteCount = bytes.count
    let document: JSONValue
    do { document = try JSONParser.document(String(decoding: bytes, as: UTF8.self)) } catch {
      fault = "\(error)"
      return
    }
    arguments = document.member("args")
    action = String((document.member("action")?.text ?? "").prefix(64))
    id = Self.id(argument("req_id")) ?? 0
    target = Self.id(argument("stmt_id") ?? argument("id") ?? argument("message_id")) ?? 0
  }

  /// Java writes large ids as negative numbers.
  private static func id(_ value: JSONValue?) -> UInt64? {
    value?.number.flatMap { UInt64($0) ?? Int64($0).map(UInt64.init(bitPattern:)) }
  }

  package init(binary bytes: [UInt8]) {
    func number(_ range: Range<Int>) -> UInt64 { bytes[range].reversed().reduce(0) { $0 << 8 | UInt64($1) } }
    byteCount = bytes.count
    guard bytes.count >= 24 else {
      fault = "a binary message has a header of 24 bytes"
      return
    }
    id = number(0..<8)
    target = number(8..<16)
    payload = bytes[24...]
    action = Self.binaryActions[number(16..<24)] ?? "binary"
    if action == "binary" { fault = "the action \(number(16..<24)) of a binary message is not offered" }
  }

  // MARK: Arguments

  package func argument(_ name: String) -> JSONValue? { arguments?.member(name) }
  package func text(_ name: String) -> String { argument(name)?.text ?? "" }
  package func number(_ name: String) -> Int? { argument(name)?.number.flatMap { Int($0) } }

  /// The statement of `query`, `binary_query` or `prepare`.
  /// - Throws: `.value` for a message that is shorter than it says.
  package func statement() throws -> String {
    guard let payload else { return text("sql") }
    return try payload.withUnsafeBytes { bytes in
      var reader = try MessageReader(bytes).starting(at: 2)
      let length = try reader.uint32()
      guard length <= reader.remainingCount else {
        throw KernelError.value("the message is shorter than its statement")
      }
      return ForeignBytes.text(try reader.run(length).assumingMemoryBound(to: UInt8.self))
    }
  }

  /// The values of an action that binds. Those of `set_tags` are columns of one row.
  /// - Throws: as `ParameterBlock`.
  package func parameters() throws -> ParameterBlock {
    guard let payload else {
      if let tags = argument("tags")?.elements { return try ParameterBlock(lists: tags.map { [$0] }) }
      return try ParameterBlock(lists: (argument("columns")?.elements ?? []).map { $0.elements ?? [$0] })
    }
    return try payload.withUnsafeBytes { bytes in
      guard action.hasPrefix("stmt2") else { return try ParameterBlock(block: bytes) }
      var reader = MessageReader(bytes)
      if action == "stmt2_bind_exec" {
        guard try reader.uint16() == 1 else { throw KernelError.unsupported("stmt2_bind_exec has the version 1") }
        return try ParameterBlock(stmt2Columns: try reader.run(reader.remainingCount))
      }
      guard try reader.uint16() == 1, try reader.uint32() == Int(UInt32.max) else {
        throw KernelError.unsupported("stmt2_bind has the version 1, and binds all columns at once")
      }
      return try ParameterBlock(stmt2: try reader.run(reader.remainingCount))
    }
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

  /// The members that describe the columns of a result.
  /// - Parameter rows: nil for a statement without a result set.
  package static func members(describing rows: RestBlocks?) -> String {
    let columns = rows?.columns ?? []
    var writer = JSONWriter()
    writer.raw(",\"fields_count\":\(columns.count),\"precision\":\(rows?.precision ?? 0),\"fields_names\":[")
    writer.commaSeparated(columns.count) { $1.string(columns[$0].name) }
    writer.raw("],\"fields_types\":\(columns.map(\.type.rawValue)),\"fields_lengths\":\(columns.map(\.length))")
    writer.raw(",\"fields_precisions\":\(columns.map(\.digits.precision))")
    writer.raw(",\"fields_scales\":\(columns.map(\.digits.scale))")
    return writer.text
  }

  /// A member with a string, after a comma.
  package static func member(_ name: String, _ text: String) -> String {
    var writer = JSONWriter()
    writer.raw(",\"\(name)\":")
    writer.string(text)
    return writer.text
  }

  /// The answer to `fetch_raw_block`.
  /// - Parameter block: nil after the last one, and with a failure.
  package func answer(block: [UInt8]?, _ failure: RestFailure? = nil, timing: Int64) -> [UInt8] {
    var bytes = binaryHeader(action: 7, failure, timing: timing)
    bytes.append(littleEndian: Int(truncatingIfNeeded: target), width: 8)
    bytes.append(block == nil ? 1 : 0)
    guard let block else { return bytes }
    bytes.append(littleEndian: block.count, width: 4)
    return bytes + block
  }

  func binaryHeader(action: Int, _ failure: RestFailure?, timing: Int64) -> [UInt8] {
    let message = Array((failure?.message ?? "").utf8)
    var bytes: [UInt8] = []
    let fields = [
      (-1, 8), (action, 8), (1, 2), (Int(timing), 8), (Int(truncatingIfNeeded: id), 8), (failure?.code ?? 0, 4),
      (message.count, 4),
    ]
    for (number, width) in fields { bytes.append(littleEndian: number, width: width) }
    return bytes + message
  }
}
