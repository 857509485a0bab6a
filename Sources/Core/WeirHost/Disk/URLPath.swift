/// Recognises a URL that was given in place of a file.
enum URLPath {
  static let explanation = "URLs are not read or written; use a local file"

  /// Whether a path begins with a scheme such as `s3://`. The scheme `dfs` names a database, and is no URL.
  static func matches(_ path: String) -> Bool {
    let scheme = path.utf8.prefix { 0x61...0x7A ~= $0 | 0x20 || 0x30...0x39 ~= $0 || $0 == UInt8(ascii: "+") }
    return !scheme.isEmpty && !scheme.elementsEqual("dfs".utf8)
      && path.utf8.dropFirst(scheme.count).starts(with: "://".utf8)
  }
}
