// A pointer to bytes as a cursor that writes a string. The caller makes sure that there is room.
extension UnsafeMutablePointer where Pointee == UInt8 {
  @inlinable @inline(__always)
  package mutating func put(_ byte: UInt8) {
    pointee = byte
    self += 1
  }

  @inlinable @inline(__always)
  package mutating func put(contentsOf bytes: some Sequence<UInt8>) { for byte in bytes { put(byte) } }

  /// Writes a number with leading zeros, in at least `width` digits.
  @inlinable @inline(__always)
  package mutating func put(_ number: UInt, width: Int) {
    if width == 2, number < 100 { return put(twoDigits: number) }
    if width == 3, number < 1000 {
      put(48 &+ UInt8(truncatingIfNeeded: number / 100))
      return put(twoDigits: number % 100)
    }
    if width == 4, number < 10_000 {
      put(twoDigits: number / 100)
      return put(twoDigits: number % 100)
    }
    self = afterPutting(number, width: width)
  }

  @inlinable @inline(__always)
  mutating func put(twoDigits number: UInt) {
    put(48 &+ UInt8(truncatingIfNeeded: number) / 10)
    put(48 &+ UInt8(truncatingIfNeeded: number) % 10)
  }

  @usableFromInline
  func afterPutting(_ number: UInt, width: Int) -> Self {
    var (count, rest) = (1, number)
    while rest > 9 { (count, rest) = (count &+ 1, rest / 10) }
    count = Swift.max(count, width)
    rest = number
    for offset in (0..<count).reversed() {
      self[offset] = 48 &+ UInt8(truncatingIfNeeded: rest % 10)
      rest /= 10
    }
    return self + count
  }
}
