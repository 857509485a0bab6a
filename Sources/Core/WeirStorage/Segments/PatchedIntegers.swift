import WeirLog
import WeirTables

/// A block of integers whose usual values are packed in few bits, and whose outliers are stored apart (the idea of
/// PFOR, Zukowski et al. 2006).
///
/// A *residual* is a value less the one `distance` positions before it. With distance 0 it is the value itself. With
/// the length of equal lists as the distance, each position of the lists is a series of its own. The residual is
/// `base + factor * code`, unless a patch replaces it. All arithmetic wraps around.
///
/// Layout: the number of patches, distance, factor, base, and the value that stands before the first one. Then three
/// `PackedIntegers`: the codes, the positions of the patches, and their residuals.
///
///     if let patched = PatchedIntegers(values, period: 10, bitsMax: 8) { patched.encode(values, into: &encoder) }
struct PatchedIntegers {
  private let distance: Int
  private let factor: Int64
  private let base: Int64
  private let bits: Int
  /// The bits that the sample would take.
  private let cost: Int

  private static let sampleCount: Int = 64
  /// The usual size of a position and its residual.
  private static let patchBits: Int = 32

  // MARK: Choosing

  /// Chooses the parameters from a sample.
  /// - Parameter period: the length of the lists that the values are of; 1 without lists.
  /// - Returns: nil where a value would take more than `bitsMax` bits.
  init?(_ values: UnsafeBufferPointer<Int64>, period: Int, bitsMax: Int) {
    guard values.count >= 4 * Self.sampleCount else { return nil }
    var best: PatchedIntegers = PatchedIntegers(values, distance: 0)
    for distance in period > 1 && period <= values.count / 2 ? [1, period] : [1] {
      let other: PatchedIntegers = PatchedIntegers(values, distance: distance)
      // Differences take longer to decode, so they have to save half a bit.
      if other.cost + Self.sampleCount / 2 < best.cost { best = other }
    }
    guard best.cost <= bitsMax * Self.sampleCount else { return nil }
    self = best
  }

  @inline(never)
  private init(_ values: UnsafeBufferPointer<Int64>, distance: Int) {
    let sample: [Int64] = Self.sortedSample(values, distance: distance)
    let median: Int64 = sample[sample.count / 2]
    var divisor: UInt64 = 0
    for residual in sample where divisor != 1 {
      var rest: UInt64 = (residual &- median).magnitude
      guard rest < 1 << 31 else { continue }
      while rest != 0 { (divisor, rest) = (rest, divisor % rest) }
    }
    divisor = max(divisor, 1)
    // Each window of the sample is tried. The residuals outside of it are patches.
    var best: (cost: Int, bits: Int, first: Int, span: UInt64) = (.max / 2, 0, 0, 0)
    for patches in 0...sample.count / 4 {
      var (first, span): (Int, UInt64) = (0, .max)
      for start in 0...patches {
        let own: UInt64 = UInt64(bitPattern: sample[start + sample.count - 1 - patches] &- sample[start])
        if own < span { (first, span) = (start, own) }
      }
      span /= divisor
      let bits: Int = 64 - span.leadingZeroBitCount
      let cost: Int = bits * sample.count + patches * Self.patchBits
      if bits <= 32, cost < best.cost { best = (cost, bits, first, span) }
    }
    // The spare codes are for values that the sample has missed, on both sides.
    let spare: UInt64 = (1 << UInt64(best.bits) - 1 - best.span) / 2
    let below: UInt64 = min(spare, UInt64(bitPattern: median &- sample[best.first]) / divisor)
    self.distance = distance
    factor = Int64(divisor)
    base = sample[best.first] &- Int64(below) &* factor
    bits = best.bits
    cost = best.cost
  }

  /// Residuals at the positions of the golden ratio, which keep step with no period of the values.
  private static func sortedSample(_ values: UnsafeBufferPointer<Int64>, distance: Int) -> [Int64] {
    [Int64].build(sampleCount) { sample in
      for number in 0..<sampleCount {
        let index: Int = distance + (Int(UInt32(number) &* 2_654_435_769) * (values.count - distance)) >> 32
        let residual: Int64 = distance == 0 ? values[index] : values[index] &- values[index - distance]
        var place: Int = number
        while place > 0, sample[place &- 1] > residual {
          sample[place] = sample[place &- 1]
          place &-= 1
        }
        sample[place] = residual
      }
    }
  }

  // MARK: Encoding

  /// - Precondition: at most 65,535 values, and more than the distance.
  func encode(_ values: UnsafeBufferPointer<Int64>, into encoder: inout ByteEncoder) {
    precondition(values.count <= UInt16.max && values.count > distance, "the values are not those of the sample")
    // A multiple of the factor is divided by a product with the inverse of its odd part (Granlund and Montgomery 1994).
    // Any other number gives a code that is too large.
    let shift: UInt64 = UInt64(factor.trailingZeroBitCount)
    let odd: UInt64 = UInt64(factor) >> shift
    var inverse: UInt64 = odd
    for _ in 0..<5 { inverse &*= 2 &- odd &* inverse }
    // Without a factor the codes include the base, which saves the decoder a pass.
    let included: Int64 = factor == 1 ? base : 0
    var positions: [Int64] = []
    var patches: [Int64] = []
    let codes: [Int64] = [Int64].build(values.count) { codes in
      for index in 0..<values.count {
        let residual: Int64 = distance == 0 ? values[index] : values[index] &- values[max(index &- distance, 0)]
        let product: UInt64 = UInt64(bitPattern: residual &- base) &* inverse
        let code: UInt64 = product &>> shift | product &<< (64 &- shift)
        if code &>> UInt64(truncatingIfNeeded: bits) == 0 {
          codes[index] = included &+ Int64(truncatingIfNeeded: code)
        } else {
          codes[index] = included
          positions.append(Int64(index))
          patches.append(residual)
        }
      }
    }
    encoder.add(UInt16(patches.count))
    encoder.add(UInt16(distance))
    encoder.add(UInt32(factor))
    encoder.add(base &- included)
    encoder.add(values[0])
    for part in patches.isEmpty ? [codes] : [codes, positions, patches] {
      part.withUnsafeBufferPointer { PackedIntegers.encode($0, into: &encoder) }
    }
  }

  // MARK: Decoding

  /// - Throws: `.io` for bytes that `encode` did not write.
  static func decode(_ decoder: inout ByteDecoder, count: Int, into target: UnsafeMutablePointer<Int64>) throws {
    let place: FilePlace = decoder.next
    let header: UnsafeRawBufferPointer = try decoder.run(24)
    let patchCount: Int = Int(header.loadUnaligned(as: UInt16.self))
    let distance: Int = Int(header.loadUnaligned(fromByteOffset: 2, as: UInt16.self))
    let factor: Int64 = Int64(header.loadUnaligned(fromByteOffset: 4, as: UInt32.self))
    let base: Int64 = header.loadUnaligned(fromByteOffset: 8, as: Int64.self)
    let origin: Int64 = header.loadUnaligned(fromByteOffset: 16, as: Int64.self)
    guard distance < count else { throw place.damaged("a distance is longer than its block") }
    try PackedIntegers.decode(&decoder, count: count, into: target)
    if factor != 1 {
      for index in 0..<count { target[index] = base &+ factor &* Int64(UInt32(truncatingIfNeeded: target[index])) }
    }
    if patchCount > 0 {
      let positions: UnsafeMutablePointer<Int64> = .allocate(capacity: 2 * patchCount)
      defer { positions.deallocate() }
      try PackedIntegers.decode(&decoder, count: patchCount, into: positions)
      try PackedIntegers.decode(&decoder, count: patchCount, into: positions + patchCount)
      for patch in 0..<patchCount {
        let index: Int = Int(positions[patch])
        guard index >= 0, index < count else { throw place.damaged("a patch lies outside of its block") }
        target[index] = positions[patchCount &+ patch]
      }
    }
    if distance > 0 { addUp(target, count: count, distance: distance, from: origin) }
  }

  /// Replaces differences by their running sums. Each series has its own loop, so that its sum stays in a register.
  private static func addUp(_ values: UnsafeMutablePointer<Int64>, count: Int, distance: Int, from origin: Int64) {
    for first in 0..<distance {
      var sum: Int64 = origin
      var index: Int = first
      while index < count {
        sum &+= values[index]
        values[index] = sum
        index &+= distance
      }
    }
  }
}
