// Edits whose lengths are known in advance, which therefore write straight into the arena. They return nil when they
// may have met `ForeignBytes`, and for BLOB: the caller then takes the general path.
extension StringVector {
  /// The strings with their ASCII letters in one case.
  package func changingCase(toUpper: Bool) throws -> Vector? {
    guard type == .string else { return nil }
    let (references, result) = (try FixedVector(.long, count: count), StringArena())
    let (source, own) = (pointer(UInt64.self), arena)
    let ones: UInt64 = 0x0101_0101_0101_0101
    let fromFirst = ones &* UInt64(0x80 - UInt8(ascii: toUpper ? "a" : "A"))
    // The highest bit of each byte from 0xF0 on.
    var leads: UInt64 = 0
    @inline(__always) func changed(_ word: UInt64) -> UInt64 {
      let sums = (word & (ones &* 0x7F)) &+ fromFirst
      leads |= word & (word &<< 1) & (word &<< 2) & (word &<< 3)
      return word ^ (((sums ^ (sums &- ones &* 26)) & ~word & (ones &* 0x80)) &>> 2)
    }
    try result.add(count: count, references: references.pointer(UInt64.self)) { row in
      StringReference(bits: source[row]).length
    } write: { row, target in
      let text = own.bytes(StringReference(bits: source[row]))
      guard text.count >= 8, let start = UnsafeRawPointer(text.baseAddress) else {
        for index in 0..<text.count { target[index] = UInt8(truncatingIfNeeded: changed(UInt64(text[index]))) }
        return
      }
      var next = 0
      repeat {
        let offset = min(next, text.count &- 8)
        UnsafeMutableRawPointer(target + offset)
          .storeBytes(of: changed((start + offset).loadUnaligned(as: UInt64.self)), as: UInt64.self)
        next &+= 8
      } while next < text.count
    }
    guard leads & (ones &* 0x80) == 0 else { return nil }
    return withExtendedLifetime(self) { StringVector(.string, references: references, arena: result) }
  }

  /// At most `length` bytes of each string.
  /// - Parameter offset: where they begin; nil for the last bytes.
  package func parts(from offset: Int?, length: Int) throws -> Vector? {
    guard type == .string else { return nil }
    let (references, result) = (try FixedVector(.long, count: count), StringArena())
    let (source, own) = (pointer(UInt64.self), arena)
    var isASCII = true
    @inline(__always) func range(_ row: Int) -> Range<Int> {
      let count = StringReference(bits: source[row]).length
      let start = offset.map { min($0, count) } ?? max(count &- length, 0)
      return Range(uncheckedBounds: (start, start &+ min(length, count &- start)))
    }
    try result.add(count: count, references: references.pointer(UInt64.self)) { row in
      range(row).count
    } write: { row, target in
      let (text, range) = (own.bytes(StringReference(bits: source[row])), range(row))
      if !text.bytes(offset == nil ? range : 0..<range.upperBound).isASCII { isASCII = false }
      text.bytes(range).copy(to: target)
    }
    guard isASCII else { return nil }
    return withExtendedLifetime(self) { StringVector(.string, references: references, arena: result) }
  }
}
