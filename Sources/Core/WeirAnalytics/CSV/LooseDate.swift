import WeirTables

/// Dates as files write them: `2018.09.03`, `2018-9-3`, `20180903`, and `180903`.
enum LooseDate {
  static let firstDayOf1900 = Int64(CivilDate(year: 1900, month: 1, day: 1).daysSinceEpoch)
  static let firstDayOf2101 = Int64(CivilDate(year: 2101, month: 1, day: 1).daysSinceEpoch)

  /// Days since the epoch; nil when the text is no date.
  static func parse(_ bytes: UnsafeBufferPointer<UInt8>) -> Int64? {
    sixDigits(bytes) ?? TemporalParser.parse(bytes, as: .date, isExact: true)
  }

  /// The day of `yyMMdd`.
  static func sixDigits(_ bytes: UnsafeBufferPointer<UInt8>) -> Int64? {
    guard bytes.count == 6, let year = twoDigits(bytes, 0), let month = twoDigits(bytes, 2),
      let day = twoDigits(bytes, 4)
    else { return nil }
    let civil = CivilDate(year: TemporalPattern.fullYear(year), month: month, day: day)
    return civil.isValid ? Int64(civil.daysSinceEpoch) : nil
  }

  /// Rewrites a date with the time `24:00:00` as the next midnight; nil for any other text.
  static func nextMidnight(_ bytes: UnsafeBufferPointer<UInt8>) -> [UInt8]? {
    guard let end = bytes.firstIndex(where: { $0 == 32 || $0 == UInt8(ascii: "T") }),
      bytes[(end + 1)...].starts(with: "24:00".utf8),
      bytes[(end + 3)...].first(where: { !"0:.".utf8.contains($0) }).map({ $0 &- 48 > 9 }) ?? true,
      let day = TemporalParser.parse(UnsafeBufferPointer(rebasing: bytes[..<end]), as: .date),
      let next = ISOTimes.text(.integer(day + 1, .date))
    else { return nil }
    var text: [UInt8] = Array(next.utf8)
    text += [bytes[end], 48, 48]
    text += bytes[(end + 3)...]
    return text
  }

  private static func twoDigits(_ bytes: UnsafeBufferPointer<UInt8>, _ start: Int) -> Int? {
    let tens = bytes[start] &- 48
    let ones = bytes[start + 1] &- 48
    return tens <= 9 && ones <= 9 ? Int(tens) * 10 + Int(ones) : nil
  }
}
