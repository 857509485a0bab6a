// Rows of plain constants mean the same in scripts and in TDengine's SQL, and make up nearly all of a long insert. The
// trial that chooses between the two readings therefore scans only the last of them.
extension Lexer {
  /// Moves from the word `values` to the last of the rows of plain constants that follow it.
  mutating func skipConstantRows() {
    var start: Int = skipping(from: position) { $0 == 0x20 || $0 == 0x0A || $0 == 0x0D }
    var rowCount: Int = 0
    while let end = constantRowEnd(from: start) {
      rowCount += 1
      if rowCount > 1 { position = start }
      start = skipping(from: byte(at: end) == UInt8(ascii: ",") ? end + 1 : end) {
        $0 == 0x20 || $0 == 0x0A || $0 == 0x0D
      }
    }
    if rowCount > 1 { trial?.hasSkippedRows = true }
  }

  private func constantRowEnd(from start: Int) -> Int? {
    guard byte(at: start) == UInt8(ascii: "(") else { return nil }
    var index: Int = start
    repeat {
      guard let end = constantEnd(from: skipping(from: index + 1) { $0 == 0x20 }) else { return nil }
      index = skipping(from: end) { $0 == 0x20 }
    } while byte(at: index) == UInt8(ascii: ",")
    return byte(at: index) == UInt8(ascii: ")") ? index + 1 : nil
  }

  /// Returns the end of a number without an exponent, a string without escapes, a truth value or `null`.
  private func constantEnd(from start: Int) -> Int? {
    let first: UInt8 = byte(at: start)
    if first == UInt8(ascii: "'") || first == UInt8(ascii: "\"") {
      let end: Int = skipping(from: start + 1) { $0 >= 0x20 && $0 != first && $0 != UInt8(ascii: "\\") }
      return byte(at: end) == first ? end + 1 : nil
    }
    if first > UInt8(ascii: "9"), isNamePart(first) {
      let end: Int = skipping(from: start, while: isNamePart)
      let keyword: Keyword = KeywordTable.shared.find(UnsafeBufferPointer(rebasing: bytes[start..<end])).keyword
      return keyword == .null || keyword == .true || keyword == .false ? end : nil
    }
    guard let end = digitsEnd(from: first == UInt8(ascii: "-") ? start + 1 : start) else { return nil }
    return byte(at: end) == UInt8(ascii: ".") ? digitsEnd(from: end + 1) : end
  }

  private func digitsEnd(from start: Int) -> Int? {
    let end: Int = skipping(from: start) { $0 &- 48 <= 9 }
    return end > start ? end : nil
  }

  @inline(__always)
  private func byte(at index: Int) -> UInt8 { byte(index &- position) }

  @inline(__always)
  private func skipping(from start: Int, while isSkipped: (UInt8) -> Bool) -> Int {
    var index: Int = start
    while index < bytes.count, isSkipped(bytes[index]) { index &+= 1 }
    return index
  }
}
