import CKernels
import WeirHost
import WeirTables

/// The message digest MD5 (RFC 1321).
package struct MD5 {
  private var state: SIMD4<UInt32> = [0x6745_2301, 0xEFCD_AB89, 0x98BA_DCFE, 0x1032_5476]
  /// The block that is being filled, with zeros after its bytes.
  private var words = SIMD16<UInt32>.zero
  private var byteCount = 0

  /// The whole parts of 2^32 times the sine of 1, 2, ...
  private static let sines: [UInt32] = (1...64).map { UInt32(abs(sin(Double($0))) * 4_294_967_296) }

  package init() {}

  /// Adds bytes. After an interruption the digest is incomplete; the evaluator then throws before a script can see it.
  package mutating func update(_ bytes: some Sequence<UInt8>) {
    for byte in bytes {
      add(byte)
      if byteCount & 0xFFFF == 0, StopFlag.isRaised { return }
    }
  }

  /// Adds bytes in memory, without the cost of a generic call.
  package mutating func update(_ bytes: TextBytes) {
    for byte in bytes {
      add(byte)
      if byteCount & 0xFFFF == 0, StopFlag.isRaised { return }
    }
  }

  /// The digest; its first byte is the most significant.
  package mutating func finish() -> Wide {
    let bits = UInt64(byteCount) &* 8
    add(0x80)
    if byteCount & 63 > 56 { addBlock() }
    words[14] = UInt32(truncatingIfNeeded: bits)
    words[15] = UInt32(bits >> 32)
    addBlock()
    func word(_ index: Int) -> UInt64 { UInt64(state[index].byteSwapped) }
    return Wide(low: word(2) << 32 | word(3), high: word(0) << 32 | word(1))
  }

  @inline(__always)
  private mutating func add(_ byte: UInt8) {
    words[byteCount >> 2 & 15] |= UInt32(byte) &<< UInt32(truncatingIfNeeded: (byteCount & 3) * 8)
    byteCount += 1
    if byteCount & 63 == 0 { addBlock() }
  }

  private mutating func addBlock() {
    var (a, b, c, d) = (state[0], state[1], state[2], state[3])
    let sines = MD5.sines
    withUnsafeBytes(of: words) { words in
      /// Sixteen steps. With constant shifts and a known function, each takes a few instructions.
      /// - Parameter order: step `i` reads the word `first + i * stride`.
      @inline(__always) func round(
        _ number: Int, order: (first: Int, stride: Int), shifts: (UInt32, UInt32, UInt32, UInt32),
        _ mix: (UInt32, UInt32, UInt32) -> UInt32
      ) {
        @inline(__always) func step(_ index: Int, _ shift: UInt32) {
          let word = words.load(fromByteOffset: ((order.first &+ index &* order.stride) & 15) &* 4, as: UInt32.self)
          let sum = a &+ sines[number &* 16 &+ index] &+ word &+ mix(b, c, d)
          (a, d, c, b) = (d, c, b, b &+ (sum &<< shift | sum &>> (32 &- shift)))
        }
        for quarter in 0..<4 {
          step(quarter &* 4, shifts.0)
          step(quarter &* 4 &+ 1, shifts.1)
          step(quarter &* 4 &+ 2, shifts.2)
          step(quarter &* 4 &+ 3, shifts.3)
        }
      }
      round(0, order: (0, 1), shifts: (7, 12, 17, 22)) { b, c, d in b & c | ~b & d }
      round(1, order: (1, 5), shifts: (5, 9, 14, 20)) { b, c, d in d & b | ~d & c }
      round(2, order: (5, 3), shifts: (4, 11, 16, 23)) { b, c, d in b ^ c ^ d }
      round(3, order: (0, 7), shifts: (6, 10, 15, 21)) { b, c, d in c ^ (b | ~d) }
    }
    state &+= SIMD4(a, b, c, d)
    words = .zero
  }
}
