import WeirHost
import WeirRuntime
import WeirTables

/// A request of a client: a header line, a body, and the objects that the body announces.
package struct WireRequest {
  package struct Flags: OptionSet, Sendable {
    package let rawValue: Int
    package init(rawValue: Int) { self.rawValue = rawValue }

    /// The client reads no answer.
    package static let asynchronous = Flags(rawValue: 4)
    package static let clearsVariables = Flags(rawValue: 16)
    /// The C++ client, which Python uses.
    package static let cppClient = Flags(rawValue: 32)
    /// The parsers for Python and q.
    package static let otherParser = Flags(rawValue: 2048 | 4096)
    package static let pythonParser = Flags(rawValue: 2048)
    /// The connection takes the messages of a subscription.
    package static let streaming = Flags(rawValue: 131_072)
    package static let decimalsAsDoubles = Flags(rawValue: 8_388_608)
  }

  package enum Command: Equatable {
    case connect
    case login(user: String, password: String)
    case script(String, firstLine: Int)
    /// The name may be an expression.
    case function(String)
    case variables([String])
  }

  package static let headerBytesMax = 4096

  package private(set) var command = Command.connect
  package private(set) var flags: Flags = []
  /// Whether the client takes the output of `print` before the answer.
  package private(set) var takesPrints = false
  package private(set) var priority = 4
  package private(set) var parallelism = 2
  /// The rows of each block in which a table is wanted; 0 for a whole table.
  package private(set) var fetchRows = 0
  /// Identifies a client across its connections; empty for clients that do not reconnect.
  package private(set) var clientID = ""
  /// The number of the request; negative when it is sent again, 0 for none.
  package private(set) var sequence = 0
  package private(set) var arguments: [EmbeddedValue] = []
  /// The error of a request that is well-formed but cannot run.
  package private(set) var refusal: (any Error)?

  /// Reads a whole request.
  /// - Throws: for malformed input and broken limits, after which the connection is unusable.
  package init(from reader: WireReader, resolve: @escaping WireDecoder.Resolver) throws {
    let header = try reader.withBytes(before: WireRequest.newline, atMost: WireRequest.headerBytesMax, Array.init)
    guard let length = parseHeader(header) else { throw reader.malformed("the header is invalid") }
    guard let objects = try reader.withBytes(length, { parseBody($0[...]) }) else {
      throw reader.malformed("the body is no `connect`, `script`, `function` or `variable`")
    }
    reader.isBigEndian = objects.isBigEndian
    try reader.expect(objects.count)
    var decoder = WireDecoder(reader, resolve: resolve)
    for _ in 0..<objects.count { arguments.append(EmbeddedValue(try decoder.next())) }
    refusal = refusal ?? decoder.refusal
  }

  /// DolphinDB keeps the priority 9 for itself.
  private static let priorityMax = 8

  /// The dialect that the client has chosen with `sqlStd`; nil for the script language.
  package var dialect: QueryDialect? {
    switch flags.rawValue >> 19 & 3 {
    case 1: .oracle
    case 2: .mysql
    default: nil
    }
  }

  package var isNumbered: Bool { sequence != 0 && !clientID.isEmpty }

  /// `connect` is answered also on an asynchronous connection.
  package var wantsAnswer: Bool {
    switch command {
    case .connect, .login: true
    default: !flags.contains(.asynchronous)
    }
  }

  /// The script or the name of the function, for the list of running requests.
  package var summary: String {
    switch command {
    case .script(let text, _), .function(let text): text
    default: "upload"
    }
  }

  // MARK: Parsing

  private static let newline = UInt8(ascii: "\n")

  private static func number(_ digits: some Collection<UInt8>) -> Int? {
    Int(String(decoding: digits, as: UTF8.self)).flatMap { $0 == .min ? nil : $0 }
  }

  /// - Returns: the length of the body; nil for an invalid header.
  private mutating func parseHeader(_ line: [UInt8]) -> Int? {
    let words = line.split(separator: UInt8(ascii: " "))
    guard words.count == 3 || (4...5).contains(words.count) && words[3].elementsEqual("/".utf8) else { return nil }
    takesPrints = words[0].elementsEqual("API2".utf8)
    guard takesPrints || words[0].elementsEqual("API".utf8), words[1].allSatisfy({ 0x30...0x39 ~= $0 }),
      let length = WireRequest.number(words[2]), length >= 0
    else { return nil }
    let fields = words.count == 5 ? words[4].split(separator: UInt8(ascii: "_"), omittingEmptySubsequences: false) : []
    for (index, field) in fields.enumerated() where !field.isEmpty {
      if index == 7 { clientID = String(decoding: field, as: UTF8.self) }
      guard [0, 2, 3, 5, 8].contains(index) else { continue }
      guard let number = WireRequest.number(field) else { return nil }
      switch index {
      case 0: flags = Flags(rawValue: number)
      case 2: priority = min(number, WireRequest.priorityMax)
      case 3: parallelism = number
      case 5: fetchRows = max(0, number)
      default: sequence = number
      }
    }
    return length
  }

  private typealias Bytes = Slice<TextBytes>

  private static func text(_ bytes: Bytes) -> String { ForeignBytes.text(TextBytes(rebasing: bytes)) }

  /// - Returns: the objects that follow; nil for an invalid body.
  private mutating func parseBody(_ body: Bytes) -> (count: Int, isBigEndian: Bool)? {
    let word = body.prefix(9).prefix { $0 != WireRequest.newline }
    var rest = body.dropFirst(word.count + 1)
    let kind = WireRequest.text(word)
    if kind == "connect" { return parseLogin(rest) ? (0, false) : nil }
    if kind == "script" {
      parseScript(rest)
      return (0, false)
    }
    // The name of a function may have several lines, so these bodies are read from their end.
    if rest.last == WireRequest.newline { rest = rest.dropLast() }
    guard kind == "function" || kind == "variable", let endian = rest.last, endian | 1 == UInt8(ascii: "1"),
      rest.dropLast().last == WireRequest.newline, let nameEnd = rest.dropLast(2).lastIndex(of: WireRequest.newline),
      let count = WireRequest.number(rest.dropLast(2)[(nameEnd + 1)...]), count >= 0
    else { return nil }
    let name = rest[..<nameEnd]
    if kind == "function" {
      command = .function(WireRequest.text(name))
    } else {
      let hasNames = name.count { $0 == UInt8(ascii: ",") } + 1 == count
      if !hasNames { refusal = KernelError.arguments("\(count) objects need as many names of variables") }
      let names = hasNames ? name.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false) : []
      command = .variables(names.map(WireRequest.text))
    }
    return (count, endian == UInt8(ascii: "0"))
  }

  private mutating func parseLogin(_ rest: Bytes) -> Bool {
    guard !rest.isEmpty else { return true }
    let lines = rest.split(separator: WireRequest.newline, maxSplits: 4, omittingEmptySubsequences: false)
      .map(WireRequest.text)
    guard lines.count >= 3, lines[0] == "login" else { return false }
    if !lines[1].isEmpty { command = .login(user: lines[1], password: lines[2]) }
    return true
  }

  /// An editor sends `line://N` before a part of a file that begins at line N.
  private mutating func parseScript(_ script: Bytes) {
    if script.contains(0) { refusal = KernelError.value("A script must not contain a NUL character") }
    let (mark, first) = ("line://".utf8, script.prefix(20).prefix { $0 != WireRequest.newline })
    if first.starts(with: mark), let line = WireRequest.number(first.dropFirst(mark.count)), 0...1 << 30 ~= line {
      command = .script(WireRequest.text(script.dropFirst(first.count + 1)), firstLine: max(line, 1))
    } else {
      command = .script(WireRequest.text(script), firstLine: 1)
    }
  }
}
