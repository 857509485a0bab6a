/// Recognises a URL that was given in place of a file.
package enum URLPath {
  static let explanation = "only data files may be URLs, and only with https://, http:// or s3://"

  /// Whether a path is a URL that a `URLDisk` reads.
  package static func isSupported(_ path: String) -> Bool {
    matches(path) && ["s3", "https", "http"].contains(path.prefix { $0 != ":" }.lowercased())
  }

  /// Whether a path begins with a scheme such as `s3://`. The scheme `dfs` names a database, and is no URL.
  static func matches(_ path: String) -> Bool {
    let scheme = path.utf8.prefix { 0x61...0x7A ~= $0 | 0x20 || 0x30...0x39 ~= $0 || $0 == UInt8(ascii: "+") }
    return !scheme.isEmpty && !scheme.elementsEqual("dfs".utf8)
      && path.utf8.dropFirst(scheme.count).starts(with: "://".utf8)
  }
}
