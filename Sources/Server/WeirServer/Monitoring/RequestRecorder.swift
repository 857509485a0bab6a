import Synchronization
import WeirHost
import WeirRuntime

/// One request, when it has its answer.
struct RequestRecord {
  enum Transport: String, CaseIterable {
    case dolphindb, rest, websocket, tablestore
  }

  let transport: Transport
  /// The route or the kind of message. Never a path, which may hold a password.
  let action: String
  let peer: RemotePeer?
  var user: String?
  /// The script, or the name of the function.
  var text: String?
  /// The status of HTTP.
  var status: Int?
  /// The kind or code of the error. Never its message, which may quote a password.
  var error: String?
}

/// Counts the requests of a server, and writes the lines of `--log-requests`.
final class RequestRecorder: Sendable {
  struct Totals {
    var requests = 0
    var errors = 0
    var nanoseconds: Int64 = 0
  }

  private let clock: any Clock
  private let log: (@Sendable (String) -> Void)?
  private let counts = Mutex<[RequestRecord.Transport: Totals]>([:])

  init(clock: any Clock, log: (@Sendable (String) -> Void)?) {
    self.clock = clock
    self.log = log
  }

  var now: Int64 { clock.monotonicNanoseconds() }
  var isLogging: Bool { log != nil }

  func totals(of transport: RequestRecord.Transport) -> Totals { counts.withLock { $0[transport] ?? Totals() } }

  /// - Parameter start: `now` when the request began.
  func add(_ record: RequestRecord, since start: Int64) {
    let elapsed = now - start
    counts.withLock { counts in
      var totals = counts[record.transport] ?? Totals()
      totals.requests += 1
      totals.errors += record.error == nil ? 0 : 1
      totals.nanoseconds += elapsed
      counts[record.transport] = totals
    }
    log?(line(record, elapsed: elapsed))
  }

  private func line(_ record: RequestRecord, elapsed: Int64) -> String {
    var writer = JSONWriter()
    writer.raw("{\"time\":\((clock.wallNanoseconds() - elapsed) / 1_000_000)")
    let texts = [
      ("protocol", record.transport.rawValue), ("action", record.action),
      ("client", record.peer.map { "\($0.address):\($0.port)" }), ("user", record.user),
      ("text", record.text.map(RedactedScript.text)), ("error", record.error),
    ]
    for case (let name, let text?) in texts {
      writer.raw(",\"\(name)\":")
      writer.string(text)
    }
    if let status = record.status { writer.raw(",\"status\":\(status)") }
    writer.raw(",\"ms\":\(Double(elapsed / 1000) / 1000)}")
    return writer.text
  }
}

/// The start of a script without anything that could be a password.
///
/// It does not use the lexer: the script may be invalid, and the dialects end their strings differently.
enum RedactedScript {
  static let bytesMax = 500
  /// The text ends after one of these words.
  private static let secretWords = ["login", "pass", "pwd", "user", "xdb", "secret", "token", "scram"].map {
    Array($0.utf8)
  }

  /// Replaces each string and backquoted word by `?`. Ends with `...` where it is cut, or its quoting is ambiguous.
  static func text(_ script: String) -> String {
    var rest = Array(script.utf8.prefix(bytesMax))[...]
    var shown: [UInt8] = []
    var isCut = script.utf8.count > bytesMax
    while let byte = rest.first {
      if isWordByte(byte) {
        let word = rest.prefix(while: isWordByte)
        shown += word
        rest = rest.dropFirst(word.count)
        let lower = word.map { $0 | 0x20 }
        guard !secretWords.contains(where: { secret in lower.indices.contains { lower[$0...].starts(with: secret) } })
        else { break }
      } else if "'\"`".utf8.contains(byte) {
        shown.append(UInt8(ascii: "?"))
        guard let length = quotedLength(rest) else { break }
        rest = rest.dropFirst(length)
      } else if ["//", "/*", "--"].contains(where: { rest.starts(with: $0.utf8) }) {
        // A comment may hold a password, or a single quote.
        break
      } else {
        shown.append(rest.removeFirst())
      }
    }
    isCut = isCut || !rest.isEmpty
    return String(decoding: shown, as: UTF8.self) + (isCut ? "..." : "")
  }

  /// - Returns: nil when the end is missing, or depends on the dialect.
  private static func quotedLength(_ text: ArraySlice<UInt8>) -> Int? {
    let content = text.dropFirst()
    guard text.first != UInt8(ascii: "`") else {
      let word = content.prefix(while: isWordByte)
      guard let next = content.dropFirst(word.count).first else { return word.count + 1 }
      // A backquote at the end closes a name of TDengine, or begins the next symbol.
      if next == UInt8(ascii: "`") { return quotedLength(content.dropFirst(word.count)).map { $0 + word.count + 1 } }
      return " ,;)]\n".utf8.contains(next) || word.isEmpty && ".(".utf8.contains(next) ? word.count + 1 : nil
    }
    guard let end = content.firstIndex(where: { $0 == text.first }), !content[..<end].contains(UInt8(ascii: "\\"))
    else { return nil }
    return end - text.startIndex + 1
  }

  private static func isWordByte(_ byte: UInt8) -> Bool {
    byte >= 0x80 || byte == UInt8(ascii: "_") || 0x30...0x39 ~= byte || 0x61...0x7A ~= byte | 0x20
  }
}
