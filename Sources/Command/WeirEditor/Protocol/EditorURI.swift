import WeirHost

/// Converts between `file:` URIs (RFC 8089) and paths.
package enum EditorURI {
  /// Nil for another scheme, such as the `untitled:` of a new buffer.
  package static func path(of uri: String) -> String? {
    guard uri.hasPrefix("file:") else { return nil }
    var rest = Array(uri.utf8.dropFirst("file:".count))[...]
    if rest.starts(with: "//".utf8) { rest = rest.dropFirst(2).drop { $0 != UInt8(ascii: "/") } }
    var bytes: [UInt8] = []
    while let byte = rest.popFirst() {
      let escaped = byte == UInt8(ascii: "%") ? UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16) : nil
      if escaped != nil { rest = rest.dropFirst(2) }
      bytes.append(escaped ?? byte)
    }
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
