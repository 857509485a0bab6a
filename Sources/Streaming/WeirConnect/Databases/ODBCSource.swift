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
    let entries: [(key: String, value: String)] = Self.entries(of: given)
    // Drivers differ in how they read braces and repeated keys.
    let isPlain: Bool =
      entries.allSatisfy { ["DSN", "UID", "PWD"].contains($0.key) } && entries.count { $0.key == "DSN" } == 1
      && given.utf8.count <= 250 && !given.utf8.contains { $0 < 0x20 || "{}".utf8.contains($0) }
    name = isPlain ? entries.first { $0.key == "DSN" }?.value : nil
    text = isPlain ? entries.map { "\($0.key)=\($0.value)" }.joined(separator: ";") : given
  }

  private static func entries(of text: String) -> [(key: String, value: String)] {
    text.utf8.split(separator: UInt8(ascii: ";")).map { entry in
      let key: Substring.UTF8View = entry.prefix { $0 != UInt8(ascii: "=") }
      return (
        String(decoding: key.filter { $0 != UInt8(ascii: " ") }, as: UTF8.self).uppercased(),
        String(decoding: entry.dropFirst(key.count + 1), as: UTF8.self)
      )
    }
  }

  /// Whether the string or `odbc.ini` may give MySQL's driver the option `AUTO_RECONNECT`. No call of ODBC reports it.
  /// - Parameter section: the name of the source in `odbc.ini`; empty for none.
  func mayReconnect(as section: String) throws -> Bool {
    var entries: [(key: String, value: String)] = Self.entries(of: text)
    if !section.isEmpty {
      for key in ["AUTO_RECONNECT", "OPTION", "OPTIONS"] {
        guard let value = try ODBCLibrary.setting(key, of: section) else { return true }
        entries.append((key, value))
      }
    }
    return entries.contains { key, value in
      let number: Int? = value.isEmpty ? 0 : Int(value)
      switch key {
      case "AUTO_RECONNECT": return number != 0
      case "OPTION", "OPTIONS": return number.map { $0 & (1 << 22) != 0 } ?? true
      default: return key == "FILEDSN"
      }
    }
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
    guard session.needsOutboundHosts, dialect == .sqlite || dialect == .mysql else { return }
    let sqliteWords: [String] = [
      "attach", "vacuum", "pragma", "load_extension", "blob_import", "blob_export", "fts3_tokenizer", "sqlite_dbpage",
    ]
    let refused: [String] = dialect == .sqlite ? sqliteWords : ["infile"]
    let bytes: [UInt8] = sql.utf8.map { $0 &- 65 < 26 ? $0 | 0x20 : $0 }
    func isLetter(at index: Int) -> Bool {
      bytes.indices.contains(index) && (bytes[index] &- 97 < 26 || bytes[index] == UInt8(ascii: "_"))
    }
    // Strings and comments count too, because only the database knows for certain where they end.
    for index in bytes.indices {
      // SQLite's driver removes the braces of an escape sequence, which would join the parts of a word.
      let outside: Int =
        bytes[index] == UInt8(ascii: "{") ? index - 1 : bytes[index] == UInt8(ascii: "}") ? index + 1 : -1
      if dialect == .sqlite, bytes.indices.contains(outside),
        isLetter(at: outside) || bytes[outside] &- 48 <= 9 || bytes[outside] == UInt8(ascii: "{")
      {
        throw KernelError(
          .unsupported, "this session cannot send braces inside a word, which may open files of the server",
          hint: "put spaces around the braces, or write the values with `odbc::append`")
      }
      guard isLetter(at: index), !isLetter(at: index - 1),
        let found = refused.first(where: { bytes[index...].starts(with: $0.utf8) }),
        !isLetter(at: index + found.utf8.count)
      else { continue }
      throw KernelError.unsupported("this session cannot send the word `\(found)`, which may open files of the server")
    }
  }
}
