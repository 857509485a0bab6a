import WeirTables

extension String {
  func withBytes<Value>(_ body: (TextBytes) -> Value) -> Value {
    var text = self
    return text.withUTF8(body)
  }
}

extension TextBytes {
  var string: String { String(decoding: self, as: UTF8.self) }
  /// The number of code points.
  var letterCount: Int { reduce(0) { $0 &+ ($1 & 0xC0 == 0x80 ? 0 : 1) } }

  /// The offset after some code points from `start` on, or the end.
  func offset(afterLetters letters: Int, from start: Int = 0) -> Int {
    var (offset, rest) = (start, letters)
    while offset < count, rest > 0 || self[offset] & 0xC0 == 0x80 {
      if self[offset] & 0xC0 != 0x80 { rest -= 1 }
      offset += 1
    }
    return offset
  }
}
