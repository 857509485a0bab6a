import WeirAnalytics

/// The elements of an S3 reply with their texts, in the order of their end tags.
final class S3Document: XMLHandler {
  private(set) var elements: [(name: String, text: String)] = []

  /// A reply that is no XML has no elements, because a proxy may send any page with an error.
  init(_ bytes: [UInt8]) {
    do {
      let stream: XMLStream = try XMLStream(self)
      // A server may send blanks while it works, and XML allows none before its declaration.
      try bytes.drop { $0 <= 0x20 }.withUnsafeBytes(stream.add)
      try stream.finish()
    } catch { elements = [] }
  }

  /// The text of the first element of this name.
  subscript(name: String) -> String? { elements.first { $0.name == name }?.text }

  func begin(_ name: String, _ attributes: XMLAttributes) {}
  func end(_ name: String, text: [UInt8]) { elements.append((name, String(decoding: text, as: UTF8.self))) }
}
