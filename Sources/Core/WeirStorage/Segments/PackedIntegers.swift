import CKernels
import WeirLog
import WeirTables

/// A block of integers in as few bits as their range needs: as offsets from the least value, or from the value before.
///
/// Layout: kind, bits per value, number of exceptions, base, the packed codes with eight bytes of padding, and the
/// exceptions as position and value. With nulls, code 0 is null. With differences, the first value and every step
/// backwards are exceptions, as where the rows of the next table begin.
enum PackedIntegers {
  private enum Kind: UInt8 { case offsets = 1, offsetsWithNulls, differences }

  /// A code is read by one unaligned load of 64 bits, up to seven of which belong to the code before.
  private static let bitsMax = 56
  private static let exceptionBits = 80
  /// The byte before `PatchedIntegers`, in the position of a `Kind`.
  private static let patchedKind: UInt8 = 4

  /// - Parameter period: allows `PatchedIntegers`, which are taken where they save a third.
  /// - Precondition: at most 65,535 values.
  static func encode(_ values: UnsafeBufferPointer<Int64>, period: Int? = nil, into encoder: inout ByteEncoder) {
    assert(values.count <= UInt16.max, "a block has too many values")
    let (range, steps) = (
      weir_range_of_integers(values.baseAddress, values.count), weir_range_of_steps(values.baseAddress, values.count)
    )
    let (least, greatest) = range.least > range.greatest ? (0, 0) : (range.least, range.greatest)
    let (hasNull, exceptionCount) = (range.missing > 0, steps.missing)
    let (leastStep, greatestStep) = (min(steps.least, steps.greatest), steps.greatest)
    let offsetBits = bits(for: UInt64(bitPattern: greatest &- least) + (hasNull ? 1 : 0))
    let stepBits = bits(for: UInt64(greatestStep - leastStep))
    let (offsetTotal, stepTotal) = (offsetBits * values.count, stepBits * values.count + exceptionCount * exceptionBits)
    let total = hasNull ? offsetTotal : min(offsetTotal, stepTotal)
    if let period, total > 2 * values.count,
      let patched = PatchedIntegers(values, period: period, bitsMax: total * 2 / (3 * values.count))
    {
      var own = ByteEncoder()
      own.add(patchedKind)
      patched.encode(values, into: &own)
      if own.bytes.count * 8 < total { return encoder.add(own.bytes) }
    }
    guard total == offsetTotal else {
      let exceptions = values.indices.filter { step(values, at: $0) == nil }
      begin(.differences, bits: stepBits, exceptions.count, base: leastStep, &encoder)
      pack(values.count, bits: stepBits, &encoder) { UInt64((step(values, at: $0) ?? leastStep) - leastStep) }
      for index in exceptions {
        encoder.add(UInt16(index))
        encoder.add(values[index])
      }
      return
    }
    let base = hasNull ? least &- 1 : least
    begin(hasNull ? .offsetsWithNulls : .offsets, bits: offsetBits, 0, base: base, &encoder)
    pack(values.count, bits: offsetBits, &encoder) { values[$0].isNull ? 0 : UInt64(bitPattern: values[$0] &- base) }
  }

  /// The distance from the value before; nil for an exception.
  @inline(__always)
  private static func step(_ values: UnsafeBufferPointer<Int64>, at index: Int) -> Int64? {
    guard index > 0 else { return nil }
    let (step, isOver) = values[index].subtractingReportingOverflow(values[index - 1])
    return isOver || step < 0 ? nil : step
  }

  private static func bits(for greatestCode: UInt64) -> Int {
    let bits = 64 - greatestCode.leadingZeroBitCount
    return bits > bitsMax ? 64 : bits
  }

  private static func begin(_ kind: Kind, bits: Int, _ exceptionCount: Int, base: Int64, _ encoder: inout ByteEncoder) {
    encoder.add(kind.rawValue)
    encoder.add(UInt8(bits))
    encoder.add(UInt16(exceptionCount))
    encoder.add(base)
  }

  private static func packedBytes(_ count: Int, bits: Int) -> Int { bits == 0 ? 0 : (count * bits + 7) / 8 + 8 }

  @inline(__always)
  private static func pack(_ count: Int, bits: Int, _ encoder: inout ByteEncoder, code: (Int) -> UInt64) {
    guard bits > 0 else { return }
    var words = [UInt64](repeating: 0, count: count * bits / 64 + 3)
    words.withUnsafeMutableBufferPointer { words in
      var (next, word, used) = (0, UInt64(0), 0)
      for index in 0..<count {
        let code = code(index)
        word |= code &<< UInt64(truncatingIfNeeded: used)
        used &+= bits
        guard used >= 64 else { continue }
        words[next] = word
        (next, used) = (next &+ 1, used &- 64)
        word = used == 0 ? 0 : code &>> UInt64(truncatingIfNeeded: bits &- used)
      }
      words[next] = word
    }
    words.withUnsafeBytes { encoder.add(UnsafeRawBufferPointer(rebasing: $0[..<packedBytes(count, bits: bits)])) }
  }

  /// Decodes a block that may have been encoded with a period.
  /// - Throws: `.io` for bytes that `encode` did not write.
  static func decodeAny(_ decoder: inout ByteDecoder, count: Int, into target: UnsafeMutablePointer<Int64>) throws {
    var ahead = decoder
    guard try ahead.run(1)[0] == patchedKind else { return try decode(&decoder, count: count, into: target) }
    try PatchedIntegers.decode(&ahead, count: count, into: target)
    decoder = ahead
  }

  /// Decodes a block that was encoded without a period.
  /// - Throws: `.io` for bytes that `encode` did not write.
  static func decode(_ decoder: inout ByteDecoder, count: Int, into target: UnsafeMutablePointer<Int64>) throws {
    let place = decoder.next
    // `ByteDecoder.number` is not specialised across modules, and would cost as much as the block.
    let header = try decoder.run(12)
    let (kind, bits) = (Kind(rawValue: header[0]), Int(header[1]))
    let exceptionCount = Int(header.loadUnaligned(fromByteOffset: 2, as: UInt16.self))
    let base = header.loadUnaligned(fromByteOffset: 4, as: Int64.self)
    guard let kind, bits <= bitsMax || bits == 64 else { throw place.damaged("there is no such packing of integers") }
    let packed = try decoder.run(packedBytes(count, bits: bits)).assumingMemoryBound(to: UInt8.self)
    if bits > 0 {
      weir_unpack(packed.baseAddress, bits, base, count, target)
    } else if kind != .differences {
      target.update(repeating: base, count: count)
    }
    switch kind {
    case .offsets: return
    case .offsetsWithNulls: for index in 0..<count { target[index] = target[index] == base ? .null : target[index] }
    case .differences:
      var (next, sum) = (0, Int64(0))
      func addSteps(upTo end: Int) {
        guard bits > 0 else { return weir_fill_steps(sum, base, end - next, target + next) }
        var own = sum
        for index in next..<end {
          own &+= target[index]
          target[index] = own
        }
      }
      for _ in 0..<exceptionCount {
        let exception = try decoder.run(10)
        let index = Int(exception.loadUnaligned(as: UInt16.self))
        guard index >= next, index < count else { throw place.damaged("an exception lies outside of its block") }
        addSteps(upTo: index)
        (next, sum) = (index + 1, exception.loadUnaligned(fromByteOffset: 2, as: Int64.self))
        target[index] = sum
      }
      addSteps(upTo: count)
    }
  }
}
