import WeirHost

/// A URL of the form `scheme://user:password@host:port/path?query`.
///
///     ServerURL("https://example.com/db", scheme: "http")?.server.port  // 443
package struct ServerURL {
  package let server: ServerAddress
  /// Nil for a URL without `@`.
  package let user: String?
  package let password: String?
  /// The path and the query; empty if there are none.
  package let target: String

  /// - Parameters:
  ///   - scheme: the scheme without TLS. The one with TLS has a further `s`.
  ///   - port: the default for both schemes, instead of 80 and 443.
  package init?(_ url: String, scheme: String, port: Int? = nil) {
    let usesTLS: Bool = url.lowercased().hasPrefix(scheme + "s://")
    guard usesTLS || url.lowercased().hasPrefix(scheme + "://"), url.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7F }) else {
      return nil
    }
    let rest: Substring = url.drop { $0 != ":" }.dropFirst(3).prefix { $0 != "#" }
    let authority: Substring = rest.prefix { $0 != "/" && $0 != "?" }
    let mark: String.Index? = authority.lastIndex(of: "@")
    let host: String = String(mark.map { authority[$0...].dropFirst() } ?? authority)
    target = String(rest[authority.endIndex...])
    // An `@` in the path may end a password that has a `/`.
    guard var server = ServerAddress(host) ?? ServerAddress("\(host):\(port ?? (usesTLS ? 443 : 80))"),
      !target.prefix(while: { $0 != "?" }).contains("@")
    else { return nil }
    server.usesTLS = usesTLS
    self.server = server
    let written: Substring? = mark.map { authority[..<$0] }
    let parts: [Substring] = written?.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false) ?? []
    let account: [String] = parts.map { String(decoding: PercentEncoding.decoded($0), as: UTF8.self) }
    user = account.first
    password = account.dropFirst().first
  }
}
