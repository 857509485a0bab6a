import WeirHost
import WeirRuntime
import WeirTables

/// An answer as a client reads it.
package struct WireReply {
  private static let headerBytesMax = 64
  private static let errorBytesMax = 1 << 20

  let sessionID: UInt64
  private(set) var errorLine: String?
  private var object = EmbeddedValue(.nothing)
  /// The error of a well-formed object that cannot become a value.
  private var refusal: (any Error)?

  /// Reads one message.
  /// - Returns: nil for the output of `print`, which goes to `session`.
  /// - Throws: for malformed input, after which the connection is unusable.
  init?(from reader: WireReader, for session: SessionContext?) throws {
    reader.begin(limit: .max)
    let header = try reader.withBytes(before: 0x0A, atMost: Self.headerBytesMax) { String(decoding: $0, as: UTF8.self) }
    if header == "MSG" {
      let text = try reader.text()
      if let session { session.output.print(text, value: .string(text), in: session) }
      return nil
    }
    let fields = header.split(separator: " ").map { UInt64($0) }
    guard fields.count == 3, let id = fields[0], let count = fields[1], let endian = fields[2], max(count, endian) < 2
    else { throw KernelError(.io, "the answer \(header.debugDescription) is not in DolphinDB's protocol") }
    sessionID = id
    let status = try reader.withBytes(before: 0x0A, atMost: Self.errorBytesMax) { ForeignBytes.text($0) }
    errorLine = status == "OK" ? nil : status
    guard errorLine == nil, count == 1 else { return }
    reader.isBigEndian = endian == 0
    var decoder = Self.decoder(reader, for: session)
    object = EmbeddedValue(try decoder.next())
    refusal = decoder.refusal
  }

  /// A built-in and metacode arrive as values; other functions and handles as their text. Nothing is evaluated.
  private static func decoder(_ reader: WireReader, for session: SessionContext?) -> WireDecoder {
    var decoder = WireDecoder(reader) { type, text in
      if type == .functionDefinition, let builtin = session?.catalog.function(text) { return .function(builtin) }
      guard type == .code, text.hasPrefix("<"), text.hasSuffix(">"), let session else { return .string(text) }
      // Metacode with embedded objects, and syntax that only the server knows, cannot be parsed.
      let code = try? session.parseMetacode(String(text.dropFirst().dropLast()), of: "answer")
      return code.map { .code(CodeObject($0)) } ?? .string(text)
    }
    decoder.takesHandles = true
    return decoder
  }

  /// The value that a client gets for `value` from `weir serve`.
  package static func received(_ value: borrowing Cell, in session: SessionContext) throws -> Cell {
    guard !value.isMissing, !value.isNothing else { return .nothing }
    try WireEncoder.check(value)
    let reader = WireReader(WireBytes(try WireWriter.collect { try WireEncoder.write(value, to: $0) } ?? []))
    reader.textBytesMax = .max
    var decoder = decoder(reader, for: session)
    let result = try decoder.next()
    if let refusal = decoder.refusal { throw refusal }
    return result
  }

  /// - Throws: the server's error.
  func value(from address: ServerAddress) throws -> Cell {
    if let errorLine { throw Self.error(errorLine, from: address) }
    if let refusal { throw refusal }
    return object.cell.isMissing ? .nothing : object.cell.copy()
  }

  /// Weir's line `name error: [line #2] text` keeps its kind and text, so that `catch` sees what it sees locally.
  private static func error(_ line: String, from address: ServerAddress) -> ScriptError {
    var (text, origin) = (line[...], "on the server \(address)")
    let word = text.prefix { $0 != " " }
    let kind = text.hasPrefix(word + " error: ") ? ScriptError.Kind(rawValue: String(word)) : nil
    if kind != nil { text = text.dropFirst(word.count + " error: ".count) }
    let mark = "[line #"
    if text.hasPrefix(mark), case let number = text.dropFirst(mark.count).prefix(while: \.isNumber),
      text.hasPrefix(mark + number + "] ")
    {
      (text, origin) = (text.dropFirst(mark.count + number.count + 2), "\(origin), line \(number)")
    }
    // The protocol has no codes, only this mark.
    let cause: ErrorCause? = text.hasPrefix(KernelError.noPrivilegeMark) ? .noPrivilege : nil
    // An interruption there is an ordinary error here, which `try` may catch.
    return ScriptError(
      kind == .interrupted ? .runtime : kind ?? .runtime, String(text), at: .none, hint: origin, cause: cause)
  }
}
