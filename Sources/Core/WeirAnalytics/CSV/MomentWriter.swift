import WeirTables

/// Writes the timestamps of a column as `TemporalText` and `ISOTimes` do. It keeps the text of the last date, because
/// the rows of a table mostly stay on one day.
struct MomentWriter {
  private let type: ElementType
  private let hasISOTimes: Bool
  /// The values that have the kept date.
  private var day: Range<Int64> = 0..<0
  /// The first bytes of the last text, which are the date and `T`.
  private var head: SIMD16<UInt8> = .zero

  init(_ type: ElementType, hasISOTimes: Bool) {
    self.type = type
    self.hasISOTimes = hasISOTimes
  }

  /// Writes a value that is not null into a buffer of `TemporalText.bytesMax` bytes, and returns its length.
  @inline(__always)
  mutating func write(_ value: Int64, to bytes: UnsafeMutableBufferPointer<UInt8>) -> Int {
    guard day.contains(value), let start = UnsafeMutableRawPointer(bytes.baseAddress) else {
      return writeOtherDay(value, to: bytes)
    }
    start.storeBytes(of: head, as: SIMD16<UInt8>.self)
    if type == .date { return 10 }
    let units: UInt64 = UInt64(truncatingIfNeeded: value &- day.lowerBound)
    let seconds: UInt64 = type == .datetime ? units : type == .timestamp ? units / 1000 : units / 1_000_000_000
    Self.put(seconds / 3600, digits: 2, after: "T", at: start + 10)
    Self.put(seconds / 60 % 60, digits: 2, after: ":", at: start + 13)
    Self.put(seconds % 60, digits: 2, after: ":", at: start + 16)
    if type == .datetime { return 19 }
    if type == .timestamp {
      Self.put(units % 1000, digits: 3, after: ".", at: start + 19)
      return 23
    }
    Self.put(units % 1_000_000_000, digits: 9, after: ".", at: start + 19)
    return 29
  }

  @inline(__always)
  private static func put(_ number: UInt64, digits: Int, after sign: Unicode.Scalar, at start: UnsafeMutableRawPointer)
  {
    start.storeBytes(of: UInt8(truncatingIfNeeded: sign.value), as: UInt8.self)
    var rest: UInt32 = UInt32(truncatingIfNeeded: number)
    for place in 0..<digits {
      start.storeBytes(of: 48 &+ UInt8(truncatingIfNeeded: rest % 10), toByteOffset: digits &- place, as: UInt8.self)
      rest /= 10
    }
  }

  @inline(never)
  private mutating func writeOtherDay(_ value: Int64, to bytes: UnsafeMutableBufferPointer<UInt8>) -> Int {
    let count: Int = hasISOTimes ? ISOTimes.write(value, type, to: bytes) : TemporalText.write(value, type, to: bytes)
    let usual: Int = type == .date ? 10 : type == .datetime ? 19 : type == .timestamp ? 23 : 29
    // Other types, and years without four digits, have other lengths.
    guard count == usual, value >= 0, Shortcut.largeKernels.isOn else { return count }
    let units: Int64 = TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit
    let first: Int64 = value - value % units
    day = first..<first + min(units, .max - first)
    head = UnsafeRawBufferPointer(bytes).loadUnaligned(as: SIMD16<UInt8>.self)
    return count
  }
}
