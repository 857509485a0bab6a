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

  /// - Precondition: at most 65,535 values.
  static func encode(_ values: UnsafeBufferPointer<Int64>, into encoder: inout ByteEncoder) {
    var (least, greatest, hasNull) = (Int64.max, Int64.min, false)
    var (leastStep, greatestStep, exceptionCount) = (Int64.max, Int64(0), 0)
    for index in values.indices {
      let value = values[index]
      if value.isNull { hasNull = true } else { (least, greatest) = (min(least, value), max(greatest, value)) }
      if let step = step(values, at: index) {
        (leastStep, greatestStep) = (min(leastStep, step), max(greatestStep, step))
      } else {
        exceptionCount += 1
      }
    }
    if least > greatest { (least, greatest) = (0, 0) }
    leastStep = min(leastStep, greatestStep)
    let offsetBits = bits(for: UInt64(bitPattern: greatest &- least) + (hasNull ? 1 : 0))
    let stepBits = bits(for: UInt64(greatestStep - leastStep))
    guard hasNull || offsetBits * values.count <= stepBits * values.count + exceptionCount * exceptionBits else {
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
      for index in 0..<count {
        let (word, shift, code) = (index * bits / 64, UInt64(index * bits % 64), code(index))
        words[word] |= code << shift
        words[word + 1] |= code >> (64 - shift)
      }
    }
    words.withUnsafeBytes { encoder.add(UnsafeRawBufferPointer(rebasing: $0[..<packedBytes(count, bits: bits)])) }
  }

  /// - Throws: `.io` for bytes that `encode` did not write.
  static func decode(_ decoder: inout ByteDecoder, count: Int, into target: UnsafeMutablePointer<Int64>) throws {
    let place = decoder.next
    // `ByteDecoder.number` is not specialised across modules, and would cost as much as the block.
    let header = try decoder.run(12)
    let (kind, bits) = (Kind(rawValue: header[0]), Int(header[1]))
    let exceptionCount = Int(header.loadUnaligned(fromByteOffset: 2, as: UInt16.self))
    let base = header.loadUnaligned(fromByteOffset: 4, as: Int64.self)
    guard let kind, bits <= bitsMax || bits == 64 else { throw place.damaged("there is no such packing of integers") }
    unpack(try decoder.run(packedBytes(count, bits: bits)), bits: bits, base: base, count: count, into: target)
    switch kind {
    case .offsets: return
    case .offsetsWithNulls: for index in 0..<count { target[index] = target[index] == base ? .null : target[index] }
    case .differences:
      var (next, sum) = (0, Int64(0))
      func addSteps(upTo end: Int) {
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

  private static func unpack(
    _ packed: UnsafeRawBufferPointer, bits: Int, base: Int64, count: Int, into target: UnsafeMutablePointer<Int64>
  ) {
    guard bits > 0, let start = packed.baseAddress else { return target.update(repeating: base, count: count) }
    let mask = UInt64.max >> UInt64(64 - bits)
    @inline(__always) func value(_ bytes: UnsafeRawPointer, bit: Int) -> Int64 {
      let word = bytes.loadUnaligned(fromByteOffset: bit &>> 3, as: UInt64.self)
      return base &+ Int64(bitPattern: word &>> UInt64(truncatingIfNeeded: bit & 7) & mask)
    }
    // Eight codes end on a byte, so their offsets and shifts are the same in every group.
    var (index, group) = (0, start)
    while index &+ 8 <= count {
      for member in 0..<8 { target[index &+ member] = value(group, bit: member &* bits) }
      (index, group) = (index &+ 8, group + bits)
    }
    for rest in index..<count { target[rest] = value(start, bit: rest &* bits) }
  }
}
