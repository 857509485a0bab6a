/// The default directory for databases and other durable data.
package enum HomeDirectory {
  /// The name that stands for a data directory which keeps nothing.
  package static let memory: String = ":memory:"

  /// `$WEIR_HOME`; nil where it is not set.
  package static var named: String? { value("WEIR_HOME") }

  /// `$WEIR_HOME`, else `weir` in `$XDG_DATA_HOME`, else in `~/.local/share`.
  package static var path: String {
    if let home = named { return home }
    let data = value("XDG_DATA_HOME") ?? FilePath.join(value("HOME") ?? ".", ".local/share")
    return FilePath.join(data, "weir")
  }

  /// Nil where it is not set, or empty.
  private static func value(_ name: String) -> String? {
    guard let text = SystemProcess.environment(name), !text.isEmpty else { return nil }
    return text
  }
}
