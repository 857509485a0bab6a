extension UnsafeBufferPointer<UInt8> {
  /// Whether no byte has its highest bit set. The loads overlap, so that none reads beyond the bytes.
  @inlinable @inline(__always)
  package var isASCII: Bool {
    guard let start = UnsafeRawPointer(baseAddress), count > 0 else { return true }
    var bits: UInt64
    if count >= 8 {
      bits = (start + (count &- 8)).loadUnaligned(as: UInt64.self)
      var offset = 0
      while offset &+ 8 < count {
        bits |= (start + offset).loadUnaligned(as: UInt64.self)
        offset &+= 8
      }
    } else if count >= 4 {
      bits = UInt64(start.loadUnaligned(as: UInt32.self) | (start + (count &- 4)).loadUnaligned(as: UInt32.self))
    } else {
      bits = UInt64(self[0] | self[count &>> 1] | self[count &- 1])
    }
    return bits & 0x8080_8080_8080_8080 == 0
  }

  /// Copies the bytes; up to 16 without a call.
  @inlinable @inline(__always)
  package func copy(to target: UnsafeMutablePointer<UInt8>) {
    guard let start = UnsafeRawPointer(baseAddress), count > 0 else { return }
    let raw = UnsafeMutableRawPointer(target)
    if count > 16 {
      raw.copyMemory(from: start, byteCount: count)
    } else if count >= 8 {
      raw.copyMemory(from: start, byteCount: 8)
      (raw + (count &- 8)).copyMemory(from: start + (count &- 8), byteCount: 8)
    } else if count >= 4 {
      raw.copyMemory(from: start, byteCount: 4)
      (raw + (count &- 4)).copyMemory(from: start + (count &- 4), byteCount: 4)
    } else {
      target[0] = self[0]
      target[count &>> 1] = self[count &>> 1]
      target[count &- 1] = self[count &- 1]
    }
  }

  /// The bytes in a range of offsets.
  @inlinable @inline(__always)
  package func bytes(_ range: Range<Int>) -> UnsafeBufferPointer<UInt8> { UnsafeBufferPointer(rebasing: self[range]) }
}
