import WeirTables

/// Chooses the shard of a key, as Havenask does.
package enum SearchSharding {
  /// The first 256 entries of the table of the MPQ archive format, which its hash of type 0 uses.
  private static let table: [UInt32] = {
    var seed: UInt32 = 0x0010_0001
    func next() -> UInt32 {
      seed = (seed * 125 + 3) % 0x2A_AAAB
      return seed & 0xFFFF
    }
    return (0..<256).map { _ in (0..<5).map { _ in next() << 16 | next() }[0] }
  }()

  /// The lowest 16 bits of the hash of a key's text.
  package static func hash(_ key: UnsafeBufferPointer<UInt8>) -> Int {
    var (first, second): (UInt32, UInt32) = (0x7FED_7FED, 0xEEEE_EEEE)
    for byte in key {
      first = table[Int(byte)] ^ (first &+ second)
      second = UInt32(byte) &+ first &+ second &* 33 &+ 3
    }
    return Int(first & 0xFFFF)
  }

  /// The hashes are cut into ranges whose sizes differ by at most one; the larger ranges come first.
  package static func shard(of key: UnsafeBufferPointer<UInt8>, among count: Int) -> Int {
    let (hash, (size, larger)) = (hash(key), 65536.quotientAndRemainder(dividingBy: count))
    return hash < larger * (size + 1) ? hash / (size + 1) : (hash - larger) / size
  }
}
