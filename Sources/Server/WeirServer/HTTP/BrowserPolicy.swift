import NIOCore

/// Keeps web pages out: any page can post to a loopback port, or open a WebSocket there.
package struct BrowserPolicy: Sendable {
  /// The values of `Origin` that are allowed.
  package var origins: Set<String>
  /// Whether `Host` has to name the loopback interface, which defeats DNS rebinding.
  package var requiresLoopbackHost: Bool
  /// Whether pages that come from the loopback interface are allowed too.
  package var allowsLoopbackOrigins = false

  package init(origins: Set<String> = [], requiresLoopbackHost: Bool = true) {
    (self.origins, self.requiresLoopbackHost) = (origins, requiresLoopbackHost)
  }

  /// Checks the values of the headers `Origin` and `Host`.
  package func check(origins given: [String], hosts: [String]) throws(ServerRefusal) {
    // Netty, and with it TDengine's JDBC driver, sends the server's own address as the origin.
    let own = hosts.count == 1 ? ["http://", "https://"].map { $0 + hosts[0] } : []
    guard given.allSatisfy({ own.contains($0) || allows(origin: $0) }) else {
      throw ServerRefusal(403, "requests from web pages are refused unless --allow-origin names their origin")
    }
    guard !requiresLoopbackHost || hosts.allSatisfy({ Self.isLoopback(Self.withoutPort($0)) }) else {
      throw ServerRefusal(403, "without a password file, the header Host must be localhost or a loopback address")
    }
  }

  func allows(origin: String) -> Bool {
    if origins.contains(origin) { return true }
    guard allowsLoopbackOrigins, let scheme = ["http://", "https://"].first(where: origin.hasPrefix) else {
      return false
    }
    return Self.isLoopback(Self.withoutPort(String(origin.dropFirst(scheme.count))))
  }

  /// Whether a host is `localhost` or a numeric address of the loopback interface. No name is looked up.
  package static func isLoopback(_ host: String) -> Bool {
    if host == "127.0.0.1" || host.lowercased() == "localhost" { return true }
    switch try? SocketAddress(ipAddress: host, port: 0).ipAddress {
    case "::1": return true
    case let address?: return address.hasPrefix("127.") || address.hasPrefix("::ffff:127.")
    case nil: return false
    }
  }

  private static func withoutPort(_ authority: String) -> String {
    var host = authority.utf8[...]
    if let colon = host.lastIndex(of: UInt8(ascii: ":")),
      host[colon...].dropFirst().allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) })
    {
      host = host[..<colon]
    }
    if host.first == UInt8(ascii: "["), host.last == UInt8(ascii: "]") { host = host.dropFirst().dropLast() }
    return String(decoding: host, as: UTF8.self)
  }
}
