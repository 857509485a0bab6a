import WeirTables

/// Packs short sequences of the bases A, T, C and G into an integer: two bits per base, and their number in the byte
/// above.
package enum GenomeSequence {
  package static let basesMax = 28
  private static let letters = Array("ATCG".utf8)

  /// Nil for a sequence that is too long or has other characters.
  package static func encoded(_ bases: TextBytes) -> Int64? {
    guard bases.count <= basesMax else { return nil }
    var bits: Int64 = 0
    for base in bases {
      guard let code = letters.firstIndex(of: base) else { return nil }
      bits = bits << 2 | Int64(code)
    }
    return Int64(bases.count) << Int64(shift(bases.count)) | bits
  }

  /// Writes up to `basesMax` bases, and gives their number; 0 for a number that is not such a sequence.
  package static func decode(_ code: Int64, to bases: UnsafeMutableBufferPointer<UInt8>) -> Int {
    guard code > 0 else { return 0 }
    // The count is the highest byte that is not zero.
    let position = (63 - code.leadingZeroBitCount) / 8 * 8
    let count = Int(code >> position)
    guard count <= basesMax, shift(count) == position else { return 0 }
    let letters = SIMD4(UInt8(ascii: "A"), UInt8(ascii: "T"), UInt8(ascii: "C"), UInt8(ascii: "G"))
    for index in 0..<count { bases[index] = letters[Int(code &>> Int64((count &- 1 &- index) &* 2) & 3)] }
    return count
  }

  /// Where the count stands: above the bits of the bases, filled up to whole bytes.
  private static func shift(_ count: Int) -> Int { (count * 2 + 7) / 8 * 8 }
}
