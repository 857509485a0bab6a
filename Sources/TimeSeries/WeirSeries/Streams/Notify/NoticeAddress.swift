import WeirRuntime

/// `ws://user:password@host:port/path?query`
struct NoticeAddress {
  let server: ServerAddress
  /// The path and the query.
  let target: String
  let account: ServerAccount?

  var name: String { "\(server)\(target.prefix { $0 != "?" })" }

  init?(_ url: String) {
    let usesTLS = url.lowercased().hasPrefix("wss://")
    guard usesTLS || url.lowercased().hasPrefix("ws://"), url.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7F }) else {
      return nil
    }
    let rest = url.dropFirst(usesTLS ? 6 : 5).prefix { $0 != "#" }
    let authority = rest.prefix { $0 != "/" && $0 != "?" }
    let mark = authority.lastIndex(of: "@")
    let place = String(mark.map { authority[$0...].dropFirst() } ?? authority)
    let path = rest[authority.endIndex...]
    // An `@` in the path may end a password that has a `/`.
    guard var server = ServerAddress(place) ?? ServerAddress(place + (usesTLS ? ":443" : ":80")),
      !path.prefix(while: { $0 != "?" }).contains("@")
    else { return nil }
    server.usesTLS = usesTLS
    self.server = server
    target = path.hasPrefix("/") ? String(path) : "/\(path)"
    account = mark.map { mark in
      let user = authority[..<mark].prefix { $0 != ":" }
      return ServerAccount(
        user: Self.decoded(user), password: Self.decoded(authority[user.endIndex..<mark].dropFirst()))
    }
  }

  /// Replaces `%41` by `A`.
  private static func decoded(_ text: Substring) -> String {
    let parts = text.split(separator: "%", omittingEmptySubsequences: false)
    let rest = parts.dropFirst().flatMap { part -> [UInt8] in
      guard let byte = UInt8(part.prefix(2), radix: 16) else { return Array("%\(part)".utf8) }
      return [byte] + Array(part.dropFirst(2).utf8)
    }
    return String(decoding: Array(parts[0].utf8) + rest, as: UTF8.self)
  }
}
