/// The XML of an S3 reply as a flat list of tags, each with the text that follows it. An end tag keeps its slash.
struct S3Document {
  let tags: [(name: String, text: String)]

  private static let entities: [String: UInt32] = ["amp": 38, "lt": 60, "gt": 62, "quot": 34, "apos": 39]

  init(_ bytes: [UInt8]) {
    tags = bytes.split(separator: UInt8(ascii: "<")).map { piece in
      let tag: ArraySlice<UInt8> = piece.prefix { $0 != UInt8(ascii: ">") }
      return (String(decoding: tag.prefix { $0 > 0x20 }, as: UTF8.self), Self.text(piece.dropFirst(tag.count + 1)))
    }
  }

  /// The text after the first tag of this name.
  subscript(name: String) -> String? { tags.first { $0.name == name }?.text }

  private static func text(_ escaped: ArraySlice<UInt8>) -> String {
    var rest: ArraySlice<UInt8> = escaped
    var bytes: [UInt8] = []
    while let byte = rest.popFirst() {
      guard byte == UInt8(ascii: "&"), let end = rest.prefix(10).firstIndex(of: UInt8(ascii: ";")) else {
        bytes.append(byte)
        continue
      }
      let name = String(decoding: rest[..<end], as: UTF8.self)
      let number: UInt32? = name.hasPrefix("#x") ? UInt32(name.dropFirst(2), radix: 16) : UInt32(name.dropFirst())
      let scalar: Unicode.Scalar? = (entities[name] ?? number).flatMap { Unicode.Scalar($0) }
      bytes += String(scalar ?? "\u{FFFD}").utf8
      rest = rest[(end + 1)...]
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}
