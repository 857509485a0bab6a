import WeirHost

/// Converts between `file:` URIs (RFC 8089) and paths.
package enum EditorURI {
  /// Nil for another scheme, such as the `untitled:` of a new buffer.
  package static func path(of uri: String) -> String? {
    guard uri.hasPrefix("file:") else { return nil }
    var rest = uri.dropFirst("file:".count)
    if rest.hasPrefix("//") { rest = rest.dropFirst(2).drop { $0 != "/" } }
    let bytes = PercentEncoding.decoded(rest)
    return bytes.isEmpty ? nil : FilePath.normalized(String(decoding: bytes, as: UTF8.self))
  }

  package static func uri(of path: String) -> String {
    path.utf8.reduce(into: "file://") { uri, byte in
      let isPlain = (byte | 32) &- 97 < 26 || byte &- 48 < 10 || "/-._~".utf8.contains(byte)
      uri +=
        isPlain ? String(Unicode.Scalar(byte)) : (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
    }
  }
}
