import WeirHost

/// A bitmap of the integer keys of one side of a join. It finds the rows of the other side that cannot match.
///
///     let filter = try KeyFilter(smallSideKeys)
///     let mayMatch = try filter?.admits(largeSideKeys, threads)
///
/// Keys that lie far apart are hashed, so the filter may admit a value that is no key. It never rejects a key.
package struct KeyFilter {
  private let type: ElementType
  private let scale: Int
  /// The words of the bitmap, as LONG.
  private let words: FixedVector
  private let addressing: Addressing
  private let hasNull: Bool

  /// The bit of a value is `min(((value - lowest) * factor) >> shift, end)`. The bit `end` is never set.
  private struct Addressing {
    var lowest: Int64 = 0
    var factor: UInt64 = 1
    var shift: UInt64 = 0
    var end: UInt64 = 0

    init(lowest: Int64, highest: Int64, count: Int) {
      guard lowest <= highest else { return }
      let width = UInt64(bitPattern: highest &- lowest)
      if width < UInt64(min(count * 1_024 + 4_096, 1 << 27)) {
        self.lowest = lowest
        end = width + 1
      } else {
        // With at least 16 bits for each key, one in 16 other values is admitted at most.
        let bitCount = UInt64(Int.bitWidth - max(count * 16, 1 << 14).leadingZeroBitCount)
        // Not the factor of `KeyHash`: the admitted values would all collide in the hash table of the join.
        factor = 0xD6E8_FEB8_6659_FD93
        shift = 64 - bitCount
        end = 1 << bitCount
      }
    }

    @inline(__always)
    func bit(of value: Int64) -> UInt64 { min((UInt64(bitPattern: value &- lowest) &* factor) &>> shift, end) }
  }

  /// Whether it admits only keys.
  var isExact: Bool { addressing.factor == 1 }

  /// Nil unless the keys are stored as integers.
  package init?(_ keys: Vector) throws {
    switch keys.storage {
    case .int8: try self.init(keys, Int8.self)
    case .int16: try self.init(keys, Int16.self)
    case .int32: try self.init(keys, Int32.self)
    case .int64: try self.init(keys, Int64.self)
    default: return nil
    }
  }

  @inline(__always)
  private init<Element: FixedWidthInteger & BitwiseCopyable>(_ keys: Vector, _ element: Element.Type) throws {
    defer { withExtendedLifetime(keys) {} }
    let values = UnsafeBufferPointer(start: keys.pointer(Element.self), count: keys.count)
    var lowest = Element.max
    var highest = Element.min
    var nullCount = 0
    for value in values {
      lowest = min(lowest, value == .min ? .max : value)
      highest = max(highest, value)
      nullCount &+= value == .min ? 1 : 0
    }
    let addressing = Addressing(lowest: Int64(lowest), highest: Int64(highest), count: keys.count)
    let words = try FixedVector(.long, count: Int(addressing.end / 64) + 1)
    let bits = words.pointer(UInt64.self)
    bits.update(repeating: 0, count: words.count)
    try Interruption.inChunks(values.count) { start, end in
      for row in start..<end where values[row] != .min {
        let bit = addressing.bit(of: Int64(truncatingIfNeeded: values[row]))
        bits[Int(truncatingIfNeeded: bit &>> 6)] |= 1 &<< bit
      }
    }
    type = keys.type
    scale = keys.scale
    hasNull = nullCount > 0
    self.words = words
    self.addressing = addressing
  }

  /// For each value, whether it may be one of the keys: BOOL without nulls. A null is admitted when a key is null.
  /// - Returns: nil when equal values of the two types are stored as different integers.
  package func admits(_ values: Vector, _ threads: any Threads) throws -> Vector? {
    let areIntegers = type.category == .integral && values.type.category == .integral
    guard areIntegers || (values.type == type && values.scale == scale) else { return nil }
    switch values.storage {
    case .int8: return try admits(values, Int8.self, threads)
    case .int16: return try admits(values, Int16.self, threads)
    case .int32: return try admits(values, Int32.self, threads)
    case .int64: return try admits(values, Int64.self, threads)
    default: return nil
    }
  }

  @inline(__always)
  private func admits<Element: FixedWidthInteger & BitwiseCopyable>(
    _ values: Vector, _ element: Element.Type, _ threads: any Threads
  ) throws -> Vector {
    let result = try FixedVector(.bool, count: values.count)
    try withExtendedLifetime((values, words)) {
      try RowPieces.forEachChunk(rows: values.count, threads) { _, rows in
        KeyFilter.probe(
          values.pointer(Element.self) + rows.lowerBound, rows.count, words.pointer(UInt64.self), addressing,
          null: hasNull ? 1 : 0, into: result.pointer(Int8.self) + rows.lowerBound)
      }
    }
    return result
  }

  @inline(__always)
  private static func probe<Element: FixedWidthInteger>(
    _ values: UnsafePointer<Element>, _ count: Int, _ bits: UnsafePointer<UInt64>, _ addressing: Addressing,
    null: Int8, into target: UnsafeMutablePointer<Int8>
  ) {
    var row = 0
    while row < count {
      let value = values[row]
      let bit = addressing.bit(of: Int64(truncatingIfNeeded: value))
      let isSet = Int8(truncatingIfNeeded: (bits[Int(truncatingIfNeeded: bit &>> 6)] &>> bit) & 1)
      target[row] = value == .min ? null : isSet
      row &+= 1
    }
  }
}
