import WeirTables

/// Times that are written as digits alone, as exchanges do: `20240304093001250`, `093001250`.
///
/// Such a text is also a number, so it is a time only where a schema names the type.
struct DigitTime {
  /// Days since the epoch; nil for a time of day.
  private let day: Int64?
  /// Nanoseconds since midnight.
  let nanoseconds: Int64

  /// Reads `yyyyMMddHHmmss` with up to three groups of three digits after it. A type without a date also takes
  /// `HHmmssSSS`, or `HHmmss` if it has no fractions of seconds; there the hour may lack its leading zero.
  init?(_ bytes: UnsafeBufferPointer<UInt8>, for type: ElementType) {
    guard bytes.allSatisfy({ $0 &- 48 <= 9 }) else { return nil }
    var clock: [UInt8] = Array(bytes)
    if [14, 17, 20, 23].contains(clock.count) {
      guard let date = LooseDate.parse(UnsafeBufferPointer(rebasing: bytes[..<8])) else { return nil }
      day = date
      clock.removeFirst(8)
    } else {
      let lengths: [Int] = type == .second || type == .minute ? [5, 6, 8, 9] : [8, 9]
      guard type.isTimeOfDay, lengths.contains(clock.count) else { return nil }
      day = nil
      if !clock.count.isMultiple(of: 3) { clock.insert(UInt8(ascii: "0"), at: 0) }
    }
    clock += [UInt8](repeating: UInt8(ascii: "0"), count: 15 - clock.count)
    func number(_ digits: Range<Int>) -> Int64 { clock[digits].reduce(0) { $0 * 10 + Int64($1 - 48) } }
    guard number(0..<2) < 24, number(2..<4) < 60, number(4..<6) < 60 else { return nil }
    nanoseconds = ((number(0..<2) * 60 + number(2..<4)) * 60 + number(4..<6)) * 1_000_000_000 + number(6..<15)
  }

  /// The value in the unit of a temporal type; nil when it is out of range.
  func value(as type: ElementType) throws -> Int64? {
    guard let day, type.hasDate else { return nanoseconds / type.nanosecondsPerUnit }
    if type == .month { return try TemporalConversion.convert(day, from: .date, to: type) }
    let unitsPerDay: Int64 = TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit
    return Int64(exactly: Int128(day) * Int128(unitsPerDay) + Int128(nanoseconds / type.nanosecondsPerUnit))
  }
}
