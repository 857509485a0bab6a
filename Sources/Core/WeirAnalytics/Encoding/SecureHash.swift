import WeirHost
import WeirTables

/// The digests SHA-1 and SHA-2 (FIPS 180-4).
///
/// After an interruption the digest of 64 KB or more is incomplete, so a caller with such a message checks afterwards.
package enum SecureHash: String, Sendable {
  case sha1, sha224, sha256, sha384, sha512

  /// The block size of the algorithm in bytes.
  package var blockSize: Int { self == .sha384 || self == .sha512 ? 128 : 64 }

  package func digest(_ message: [UInt8]) -> [UInt8] {
    var result: [UInt8] = []
    message.withUnsafeBufferPointer { digest($0) { result.append($0) } }
    return result
  }

  /// Gives the bytes of the digest one by one, without using the heap.
  package func digest(_ message: TextBytes, _ take: (UInt8) -> Void) {
    switch self {
    case .sha1: Self.run(message, Compression32.firstOfSHA1, Compression32.addSHA1, byteCount: 20, take)
    case .sha224: Self.run(message, Compression32.first224, Compression32.addSHA2, byteCount: 28, take)
    case .sha256: Self.run(message, Compression32.first256, Compression32.addSHA2, byteCount: 32, take)
    case .sha384: Self.run(message, Compression64.first384, Compression64.addSHA2, byteCount: 48, take)
    case .sha512: Self.run(message, Compression64.first512, Compression64.addSHA2, byteCount: 64, take)
    }
  }

  /// - Parameter add: compresses the first 16 of 80 words into the state.
  private static func run<Word: FixedWidthInteger & UnsignedInteger>(
    _ message: TextBytes, _ first: [Word],
    _ add: (_ state: UnsafeMutablePointer<Word>, _ words: UnsafeMutablePointer<Word>) -> Void, byteCount: Int,
    _ take: (UInt8) -> Void
  ) {
    let size = MemoryLayout<Word>.size
    withUnsafeTemporaryAllocation(of: Word.self, capacity: 88) { memory in
      memory.initialize(repeating: 0)
      let (words, state) = (memory.baseAddress.unsafelyUnwrapped, memory.baseAddress.unsafelyUnwrapped + 80)
      state.update(from: first, count: first.count)
      // The message is followed by a one bit, zeros, and its length in bits, which has two words.
      let end = message.count + 1 + 2 * size
      for start in stride(from: 0, to: end, by: 16 * size) {
        if start > 0, start & 0xFFFF == 0, StopFlag.isRaised { break }
        load(message, from: start, into: UnsafeMutableRawBufferPointer(start: words, count: 16 * size), end: end)
        for index in 0..<16 { words[index] = Word(bigEndian: words[index]) }
        add(state, words)
      }
      for index in 0..<byteCount {
        take(UInt8(truncatingIfNeeded: state[index / size] >> (8 * (size - 1 - index % size))))
      }
    }
  }

  /// Fills a block of the padded message.
  private static func load(_ message: TextBytes, from start: Int, into block: UnsafeMutableRawBufferPointer, end: Int) {
    block.initializeMemory(as: UInt8.self, repeating: 0)
    if start <= message.count {
      let own = message.bytes(start..<min(start + block.count, message.count))
      block.copyMemory(from: UnsafeRawBufferPointer(own))
      if own.count < block.count { block[own.count] = 0x80 }
    }
    guard start + block.count >= end else { return }
    block.storeBytes(of: (UInt64(message.count) &* 8).bigEndian, toByteOffset: block.count - 8, as: UInt64.self)
  }

  @inline(__always)
  fileprivate static func rotated<Word: FixedWidthInteger & UnsignedInteger>(_ word: Word, _ count: Int) -> Word {
    word &>> count | word &<< (Word.bitWidth - count)
  }

  /// The first prime numbers, whose roots are the constants of the standard.
  fileprivate static func primes(_ count: Int) -> [UInt64] {
    var found: [UInt64] = []
    var candidate: UInt64 = 2
    while found.count < count {
      if !found.contains(where: { candidate % $0 == 0 }) { found.append(candidate) }
      candidate += 1
    }
    return found
  }

  /// The first 64 bits behind the point of the square or cube root of `number`.
  fileprivate static func rootFraction(_ number: UInt64, power: Int) -> UInt64 {
    // The largest whole `root` with root^power <= number * 2^(64 * power), bit by bit from the top; numbers are below
    // 2^9.
    var root: (high: UInt64, low: UInt64) = (0, 0)
    for bit in stride(from: 68, through: 0, by: -1) {
      var trial = root
      if bit >= 64 { trial.high |= 1 << UInt64(bit - 64) } else { trial.low |= 1 << UInt64(bit) }
      if WideProduct.power(trial, power, isAtMost: number) { root = trial }
    }
    return root.low
  }
}

/// Products of more than 128 bits, for the constants.
private enum WideProduct {
  /// Whether `base^exponent <= limit * 2^(64 * exponent)`.
  static func power(_ base: (high: UInt64, low: UInt64), _ exponent: Int, isAtMost limit: UInt64) -> Bool {
    let digits = [base.low, base.high]
    var product = digits
    for _ in 1..<exponent { product = multiplied(product, digits) }
    let whole = Array(product.dropFirst(exponent))
    let fraction = product.prefix(exponent)
    guard whole.dropFirst().allSatisfy({ $0 == 0 }) else { return false }
    return whole[0] < limit || whole[0] == limit && fraction.allSatisfy { $0 == 0 }
  }

  /// Both with the lowest word first.
  private static func multiplied(_ left: [UInt64], _ right: [UInt64]) -> [UInt64] {
    var result = Array(repeating: UInt64(0), count: left.count + right.count)
    for (i, a) in left.enumerated() {
      var carry: UInt64 = 0
      for (j, b) in right.enumerated() {
        let (high, low) = a.multipliedFullWidth(by: b)
        let (first, overflow) = result[i + j].addingReportingOverflow(low)
        let (second, overflowOfCarry) = first.addingReportingOverflow(carry)
        result[i + j] = second
        carry = high &+ (overflow ? 1 : 0) &+ (overflowOfCarry ? 1 : 0)
      }
      result[i + right.count] = carry
    }
    return result
  }
}

/// SHA-1 and SHA-2 over words of 32 bits.
private enum Compression32 {
  static let firstOfSHA1: [UInt32] = [0x6745_2301, 0xEFCD_AB89, 0x98BA_DCFE, 0x1032_5476, 0xC3D2_E1F0]
  static let first256 = SecureHash.primes(8).map { UInt32(SecureHash.rootFraction($0, power: 2) >> 32) }
  static let first224 = Compression64.first384.map { UInt32(truncatingIfNeeded: $0) }
  private static let constants = SecureHash.primes(64).map { UInt32(SecureHash.rootFraction($0, power: 3) >> 32) }

  static func addSHA1(_ state: UnsafeMutablePointer<UInt32>, _ words: UnsafeMutablePointer<UInt32>) {
    for index in 16..<80 {
      words[index] = SecureHash.rotated(words[index - 3] ^ words[index - 8] ^ words[index - 14] ^ words[index - 16], 31)
    }
    var (a, b, c, d, e) = (state[0], state[1], state[2], state[3], state[4])
    for round in 0..<80 {
      let mixed: (UInt32, UInt32) =
        switch round / 20 {
        case 0: (b & c | ~b & d, 0x5A82_7999)
        case 1: (b ^ c ^ d, 0x6ED9_EBA1)
        case 2: (b & c | b & d | c & d, 0x8F1B_BCDC)
        default: (b ^ c ^ d, 0xCA62_C1D6)
        }
      let next = SecureHash.rotated(a, 27) &+ mixed.0 &+ e &+ mixed.1 &+ words[round]
      (a, b, c, d, e) = (next, a, SecureHash.rotated(b, 2), c, d)
    }
    state[0] &+= a
    state[1] &+= b
    state[2] &+= c
    state[3] &+= d
    state[4] &+= e
  }

  static func addSHA2(_ state: UnsafeMutablePointer<UInt32>, _ words: UnsafeMutablePointer<UInt32>) {
    SHA2.add(
      state, words, constants,
      SHA2.Shifts(first: (2, 13, 22), second: (6, 11, 25), early: (7, 18, 3), late: (17, 19, 10)))
  }
}

/// SHA-2 over words of 64 bits.
private enum Compression64 {
  static let first512 = SecureHash.primes(8).map { SecureHash.rootFraction($0, power: 2) }
  static let first384 = SecureHash.primes(16).suffix(8).map { SecureHash.rootFraction($0, power: 2) }
  private static let constants = SecureHash.primes(80).map { SecureHash.rootFraction($0, power: 3) }

  static func addSHA2(_ state: UnsafeMutablePointer<UInt64>, _ words: UnsafeMutablePointer<UInt64>) {
    SHA2.add(
      state, words, constants,
      SHA2.Shifts(first: (28, 34, 39), second: (14, 18, 41), early: (1, 8, 7), late: (19, 61, 6)))
  }
}

/// The rounds that SHA-2 has in both widths.
private enum SHA2 {
  struct Shifts {
    var first: (Int, Int, Int)
    var second: (Int, Int, Int)
    /// The last of these shifts, the others rotate.
    var early: (Int, Int, Int)
    var late: (Int, Int, Int)
  }

  @inline(__always)
  static func add<Word: FixedWidthInteger & UnsignedInteger>(
    _ state: UnsafeMutablePointer<Word>, _ words: UnsafeMutablePointer<Word>, _ constants: [Word], _ shifts: Shifts
  ) {
    for index in 16..<constants.count {
      let early = spread(words[index - 15], shifts.early), late = spread(words[index - 2], shifts.late)
      words[index] = words[index - 16] &+ early &+ words[index - 7] &+ late
    }
    var (a, b, c, d) = (state[0], state[1], state[2], state[3])
    var (e, f, g, h) = (state[4], state[5], state[6], state[7])
    for round in constants.indices {
      let choice: Word = e & f ^ ~e & g
      let sum: Word = h &+ turn(e, shifts.second) &+ choice &+ constants[round] &+ words[round]
      let majority: Word = a & b ^ a & c ^ b & c
      (h, g, f, e) = (g, f, e, d &+ sum)
      (d, c, b, a) = (c, b, a, sum &+ turn(a, shifts.first) &+ majority)
    }
    (state[0], state[1], state[2], state[3]) = (state[0] &+ a, state[1] &+ b, state[2] &+ c, state[3] &+ d)
    (state[4], state[5], state[6], state[7]) = (state[4] &+ e, state[5] &+ f, state[6] &+ g, state[7] &+ h)
  }

  @inline(__always)
  private static func turn<Word: FixedWidthInteger & UnsignedInteger>(_ word: Word, _ counts: (Int, Int, Int)) -> Word {
    SecureHash.rotated(word, counts.0) ^ SecureHash.rotated(word, counts.1) ^ SecureHash.rotated(word, counts.2)
  }

  @inline(__always)
  private static func spread<Word: FixedWidthInteger & UnsignedInteger>(_ word: Word, _ counts: (Int, Int, Int)) -> Word
  {
    SecureHash.rotated(word, counts.0) ^ SecureHash.rotated(word, counts.1) ^ word >> counts.2
  }
}
