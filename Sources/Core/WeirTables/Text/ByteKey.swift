/// A string that is hashed, compared and ordered by its bytes.
///
/// Swift's `String` treats canonically equivalent strings as equal, such as U+F900 and U+8C48. Users' data must not.
package struct ByteKey: Hashable, Comparable, Sendable {
  package let text: String

  package init(_ text: String) { self.text = text }

  package static func == (left: ByteKey, right: ByteKey) -> Bool { left.text.hasSameBytes(as: right.text) }
  package static func < (left: ByteKey, right: ByteKey) -> Bool { left.text.bytesPrecede(right.text) }
  package func hash(into hasher: inout Hasher) { hasher.combine(KeyHash.hash(text)) }
}

extension String {
  package func hasSameBytes(as other: String) -> Bool {
    if isCopy(of: other) { return true }
    var (left, right) = (self, other)
    return left.withUTF8 { first in right.withUTF8 { ByteOrder.equal(first, $0) } }
  }

  /// Whether both have the same two words: the same storage, or the same bytes of a short string.
  @inline(__always)
  func isCopy(of other: String) -> Bool {
    unsafeBitCast(self, to: (UInt64, UInt64).self) == unsafeBitCast(other, to: (UInt64, UInt64).self)
  }

  package func bytesPrecede(_ other: String) -> Bool {
    var (left, right) = (self, other)
    return left.withUTF8 { first in right.withUTF8 { ByteOrder.precedes(first, $0) } }
  }
}
