import WeirHost
import WeirRuntime

/// A connection string. It can load any library and open any file, so a server's clients may only name a source from
/// the setting `odbcSources`, with a user and a password.
struct ODBCSource: Sendable {
  /// The string for the driver manager.
  let text: String
  /// The name of the source; nil when the string has more than a source, a user and a password.
  private let name: String?

  init(_ given: String) {
    let entries: [(key: String, value: String)] = given.utf8.split(separator: UInt8(ascii: ";")).map { entry in
      let key: Substring.UTF8View = entry.prefix { $0 != UInt8(ascii: "=") }
      return (
        String(decoding: key.filter { $0 != UInt8(ascii: " ") }, as: UTF8.self).uppercased(),
        String(decoding: entry.dropFirst(key.count + 1), as: UTF8.self)
      )
    }
    // Drivers differ in how they read braces and repeated keys.
    let isPlain: Bool =
      entries.allSatisfy { ["DSN", "UID", "PWD"].contains($0.key) } && entries.count { $0.key == "DSN" } == 1
      && given.utf8.count <= 250 && !given.utf8.contains { $0 < 0x20 || "{}".utf8.contains($0) }
    name = isPlain ? entries.first { $0.key == "DSN" }?.value : nil
    text = isPlain ? entries.map { "\($0.key)=\($0.value)" }.joined(separator: ";") : given
  }

  /// - Throws: `.unsupported` in a simulation, and for a source that the session may not use.
  func require(for session: SessionContext) throws {
    guard !session.host.isSimulated else {
      throw KernelError.unsupported("a simulation (--simulate, or a simulated node) cannot connect to a database")
    }
    guard session.needsOutboundHosts else { return }
    guard let name else {
      throw KernelError(
        .unsupported, "this session can only use the sources in the setting odbcSources",
        hint: "write \"DSN=name\" or \"DSN=name;UID=user;PWD=password\", without braces")
    }
    guard session.site.settings.configuration.odbcSources.contains(where: { $0.utf8.elementsEqual(name.utf8) }) else {
      throw KernelError.unsupported("the setting odbcSources does not list `\(name)`")
    }
  }

  /// Refuses the statements with which a driver would open files of this machine for a client.
  static func requireNoFiles(_ sql: String, _ dialect: ForeignDialect, for session: SessionContext) throws {
    guard session.needsOutboundHosts else { return }
    let refused: [String] = dialect == .sqlite ? ["attach", "vacuum", "pragma"] : dialect == .mysql ? ["infile"] : []
    // Strings and comments count too, because only the database knows for certain where they end.
    for word in sql.utf8.split(whereSeparator: { ($0 | 0x20) &- 97 >= 26 && $0 != UInt8(ascii: "_") }) {
      guard let found = refused.first(where: { $0.utf8.elementsEqual(word) { $0 == $1 | 0x20 } }) else { continue }
      throw KernelError.unsupported("this session cannot send the word `\(found)`, which may open files of the server")
    }
  }
}
