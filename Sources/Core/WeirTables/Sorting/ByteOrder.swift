import CKernels

/// Strings compared as bytes, which for UTF-8 is the order of their code points. Short strings are compared as words,
/// without a call. The loads overlap, so that none reads beyond a string.
enum ByteOrder {
  /// Longer strings are left to `memcmp`.
  private static var inlineBytesMax: Int { 32 }

  @inline(__always)
  static func equal(_ left: TextBytes, _ right: TextBytes) -> Bool {
    guard left.count == right.count else { return false }
    guard let leftBase = left.baseAddress, let rightBase = right.baseAddress else { return true }
    return memcmp(leftBase, rightBase, left.count) == 0
  }

  /// `equal` for a loop over two columns. It has no branch on the outcome, which the processor could not predict.
  @inline(__always)
  static func equalInLoop(_ left: TextBytes, _ right: TextBytes) -> Bool {
    let common = min(left.count, right.count)
    guard common <= inlineBytesMax else { return equal(left, right) }
    let lengths = UInt64(truncatingIfNeeded: left.count ^ right.count)
    guard common >= 8 else { return lengths | (shortWord(left, common) ^ shortWord(right, common)) == 0 }
    @inline(__always) func difference(_ offset: Int) -> UInt64 { word(left, at: offset) ^ word(right, at: offset) }
    let last = common &- 8
    return lengths | difference(0) | difference(min(8, last)) | difference(min(16, last)) | difference(last) == 0
  }

  @inline(__always)
  static func precedes(_ left: TextBytes, _ right: TextBytes) -> Bool { order(left, right) < 0 }

  /// Negative, zero or positive. Of two strings that agree, the shorter comes first.
  @inline(__always)
  static func order(_ left: TextBytes, _ right: TextBytes) -> Int {
    let common = min(left.count, right.count)
    let words: (UInt64, UInt64)
    if common > inlineBytesMax {
      let order = memcmp(left.baseAddress.unsafelyUnwrapped, right.baseAddress.unsafelyUnwrapped, common)
      return order != 0 ? Int(order) : left.count &- right.count
    } else if common >= 8 {
      var offset = 0
      while offset < common &- 8, word(left, at: offset) == word(right, at: offset) { offset &+= 8 }
      offset = min(offset, common &- 8)
      words = (word(left, at: offset).bigEndian, word(right, at: offset).bigEndian)
    } else {
      words = (shortWord(left, common), shortWord(right, common))
    }
    let order = (words.0 > words.1 ? 1 : 0) &- (words.0 < words.1 ? 1 : 0)
    return order != 0 ? order : left.count &- right.count
  }

  /// The last eight bytes, or all of a shorter string.
  @inline(__always)
  static func lastWord(_ text: TextBytes) -> UInt64 {
    text.count >= 8 ? word(text, at: text.count &- 8) : shortWord(text, text.count)
  }

  @inline(__always)
  private static func word(_ text: TextBytes, at offset: Int) -> UInt64 {
    UnsafeRawPointer(text.baseAddress.unsafelyUnwrapped + offset).loadUnaligned(as: UInt64.self)
  }

  /// An integer that compares as the first `count` bytes do, which are fewer than eight.
  @inline(__always)
  static func shortWord(_ text: TextBytes, _ count: Int) -> UInt64 {
    guard count > 0 else { return 0 }
    guard count >= 4 else { return UInt64(text[0]) << 16 | UInt64(text[count &>> 1]) << 8 | UInt64(text[count &- 1]) }
    let start = UnsafeRawPointer(text.baseAddress.unsafelyUnwrapped)
    return UInt64(start.loadUnaligned(as: UInt32.self).bigEndian) << 32
      | UInt64((start + (count &- 4)).loadUnaligned(as: UInt32.self).bigEndian)
  }
}
