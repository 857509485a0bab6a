import Synchronization
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSeries

struct RestCredentials: Hashable {
  let user: String
  let password: String

  /// An account that does not exist, for an unknown token.
  static let nobody = RestCredentials(user: "", password: "")
}

/// The state that all connections of TDengine's port share.
final class RestPort: Sendable {
  let server: WorkspaceServer
  let jobs: ConsoleJobs
  private let tokens: LoginTokens
  private let parsers = Mutex<[IdleParser]>([])

  private static let idleParsersMax = 4
  /// TDengine's encoding of `root` and its default password, which programs copy from its manual.
  private static let defaultToken = "/KfeAzX/f9na8qdtNZmtONryp201ma04bEl8LcvLUd7a8qdtNZmtONryp201ma04"
  private static let defaultAccount = RestCredentials(user: "root", password: "taosdata")

  private struct IdleParser: @unchecked Sendable {
    // `@unchecked`: a parser leaves the list while a thread uses it.
    let parser: LineParser
  }

  init(_ server: WorkspaceServer) {
    self.server = server
    tokens = LoginTokens(server.site.users)
    jobs = ConsoleJobs.of(server.site)
  }

  /// The token of an account. It holds until the process ends or the password changes.
  func token(for credentials: RestCredentials) -> String {
    credentials == Self.defaultAccount ? Self.defaultToken : tokens.token(for: credentials)
  }

  /// Reads the header `Authorization`; nil when it is malformed.
  func credentials(inAuthorization value: String) -> RestCredentials? {
    let words = value.split(separator: " ", maxSplits: 1)
    guard words.count == 2 else { return nil }
    var text = String(words[1].drop { $0 == " " })
    switch words[0].lowercased() {
    case "taosd" where text == Self.defaultToken: return Self.defaultAccount
    case "taosd": return tokens.credentials(for: text)
    case "basic":
      guard let bytes = try? text.withUTF8(Base64.decoded), let colon = bytes.firstIndex(of: UInt8(ascii: ":")) else {
        return nil
      }
      return RestCredentials(
        user: String(decoding: bytes[..<colon], as: UTF8.self),
        password: String(decoding: bytes[(colon + 1)...], as: UTF8.self))
    default: return nil
    }
  }

  /// The zone with a name; nil for an empty name.
  func zone(named name: String?) throws(ServerRefusal) -> TimeZone? {
    guard let name, !name.isEmpty else { return nil }
    let zone: TimeZone?
    do { zone = name.utf8.contains(0) ? nil : try TimeZone.named(name, on: server.site.host.disk) } catch {
      throw ServerRefusal(503, ScriptError(error, at: .none).text)
    }
    guard let zone else { throw ServerRefusal(400, "there is no time zone `\(name.prefix(64))`") }
    return zone
  }

  /// Lends a parser, which knows the series of earlier requests.
  func withParser<Value>(_ body: (LineParser) throws -> Value) rethrows -> Value {
    let idle = parsers.withLock { $0.popLast() } ?? IdleParser(parser: LineParser())
    defer { parsers.withLock { if $0.count < Self.idleParsersMax { $0.append(idle) } } }
    return try body(idle.parser)
  }
}
