/// The hash function of `hashBucket` and of HASH partitions. It never changes, because data on disk depends on it.
package enum BucketHash: Sendable {
  /// Integers by their non-negative remainder, strings by FNV-1a: for databases that were created with it.
  case signedRemainder
  /// As documented: integers by the remainder of their unsigned bits, strings and other types by MurmurHash2 of their
  /// bytes.
  case unsignedRemainder

  package static let current = BucketHash.unsignedRemainder

  /// The bucket of an element, from 0 to `count - 1`; -1 for a null that is stored as an integer.
  package func bucket(of row: Int, in values: Vector, among count: Int) -> Int {
    withExtendedLifetime(values) {
      switch values.storage {
      case .int8, .int16, .int32, .int64: return bucket(of: IntegerKeys(values)[row], values.storage, among: count)
      case .float, .double:
        // Both zeros are equal.
        let number = values.cell(at: row).rawDouble
        return withUnsafeBytes(of: number == 0 ? 0 : number) { bucket(of: $0, among: count) }
      case .wide: return withUnsafeBytes(of: values.pointer(Wide.self)[row]) { bucket(of: $0, among: count) }
      case .string:
        return bucket(
          of: UnsafeRawBufferPointer(unsafeDowncast(values, to: StringVector.self).bytes(at: row)), among: count)
      default: return bucket(of: values.text(at: row), among: count)
      }
    }
  }

  /// - Parameter storage: of the type that the partitions are told by.
  func bucket(of number: Int64, _ storage: Storage, among count: Int) -> Int {
    guard number != PointKey.range(of: storage).lowerBound - 1 else { return -1 }
    let divisor = Int64(count)
    guard self == .unsignedRemainder else { return Int((number % divisor + divisor) % divisor) }
    let bits = storage == .int64 ? UInt64(bitPattern: number) : UInt64(UInt32(truncatingIfNeeded: number))
    return Int(bits % UInt64(count))
  }

  func bucket(of text: String, among count: Int) -> Int {
    var text = text
    return text.withUTF8 { bucket(of: UnsafeRawBufferPointer($0), among: count) }
  }

  private func bucket(of bytes: UnsafeRawBufferPointer, among count: Int) -> Int {
    switch self {
    case .signedRemainder: Int(BucketHash.fnv1a(bytes) % UInt64(count))
    case .unsignedRemainder: Int(BucketHash.murmur2(bytes)) % count
    }
  }

  private static func fnv1a(_ bytes: UnsafeRawBufferPointer) -> UInt64 {
    bytes.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01B3 }
  }

  /// MurmurHash2 of 32 bits with the seed 0.
  private static func murmur2(_ bytes: UnsafeRawBufferPointer) -> UInt32 {
    let factor: UInt32 = 0x5BD1_E995
    var hash = UInt32(truncatingIfNeeded: bytes.count)
    let end = bytes.count / 4 * 4
    for offset in stride(from: 0, to: end, by: 4) {
      var word = UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self)) &* factor
      word = (word ^ word >> 24) &* factor
      hash = hash &* factor ^ word
    }
    if end < bytes.count {
      for offset in end..<bytes.count { hash ^= UInt32(bytes[offset]) << UInt32(8 * (offset - end)) }
      hash = hash &* factor
    }
    hash = (hash ^ hash >> 13) &* factor
    return hash ^ hash >> 15
  }
}
