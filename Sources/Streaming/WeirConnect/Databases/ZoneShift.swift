import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Moves wall-clock times from one zone to another, and counts those that do not name one instant in both.
struct ZoneShift {
  /// The zone of the times without an offset; nil leaves them as they are.
  let source: TimeZone?
  let target: TimeZone
  private var doubtfulCount: Int = 0

  init(from source: TimeZone?, to target: TimeZone) {
    self.source = source
    self.target = target
  }

  /// - Parameters:
  ///   - seconds: since 1970-01-01T00:00:00 on the clocks of `zone`.
  ///   - isExport: whether the result leaves the session. `SessionZone` reports the repeated times of an import.
  mutating func shifted(_ seconds: Int64, nanosecond: Int64 = 0, from zone: TimeZone, isExport: Bool = false) -> Int64 {
    let instant: Int64 = zone.utcSeconds(ofLocal: seconds)
    let local: Int64 = instant + target.importedOffset(atUTC: instant, nanosecond: nanosecond)
    let isSkipped: Bool = instant + Int64(zone.offsetSeconds(atUTC: instant)) != seconds
    if isSkipped || zone.repeats(local: seconds) || isExport && target.utcSeconds(ofLocal: local) != instant {
      doubtfulCount += 1
    }
    return local
  }

  /// Whether a text is a time with `Z` or an offset.
  static func hasOffset(_ text: TextBytes) -> Bool {
    text.dropFirst(16).contains { $0 == UInt8(ascii: "Z") || $0 == UInt8(ascii: "+") || $0 == UInt8(ascii: "-") }
      && (text.last == UInt8(ascii: "Z") || TemporalParser.offsetSeconds(in: text) != nil)
  }

  /// Shifts the timestamps of a driver, as fields or as text. Other values stay, and so does PostgreSQL's `infinity`.
  mutating func shifted(_ values: ForeignValues, areFields: Bool) throws -> ForeignValues {
    var result: ForeignValues = try ForeignValues()
    for row in 0..<values.count {
      try Interruption.check(atRow: row)
      let bytes: TextBytes = values[row]
      guard !bytes.isEmpty, let zone = !areFields && Self.hasOffset(bytes) ? .utc : source,
        let old = areFields ? TimestampFields(bytes) : TimestampFields(parsing: bytes), old.date.isValid,
        (1..<9999).contains(old.year)
      else {
        try result.append(bytes.isEmpty ? nil : bytes.baseAddress, count: bytes.count)
        continue
      }
      let nanosecond: Int64 = Int64(old.nanosecond)
      // The driver does not say which pass of a repeated hour a time is from, so it counts for both.
      if zone.repeats(local: old.seconds) {
        let later: Int64 = old.seconds - Int64(zone.offsetSeconds(atUTC: old.seconds + 86_400))
        _ = target.importedOffset(atUTC: later, nanosecond: nanosecond)
      }
      var new: TimestampFields = TimestampFields(
        seconds: shifted(old.seconds, nanosecond: nanosecond, from: zone), nanosecond: old.nanosecond)
      let text: [UInt8] = areFields ? [] : new.text
      if areFields { try result.append(&new, count: 16) } else { try result.append(text, count: text.count) }
    }
    return result
  }

  func warn(of column: String, _ session: SessionContext, at span: SourceSpan) throws {
    guard doubtfulCount > 0 else { return }
    try session.warn(
      .lostZone, at: span, "the column `\(column)` has times in an hour that daylight saving repeats or skips",
      hint: "such a time may become another instant; use UTC in the session and in the database", subject: column)
  }
}

/// ODBC's `SQL_TIMESTAMP_STRUCT`.
struct TimestampFields: BitwiseCopyable {
  let year, month, day, hour, minute, second: Int16
  let nanosecond: UInt32

  var date: CivilDate { CivilDate(year: Int(year), month: Int(month), day: Int(day)) }
  var clock: Int64 { (Int64(hour) * 3600 + Int64(minute) * 60 + Int64(second)) * 1_000_000_000 + Int64(nanosecond) }
  var seconds: Int64 { Int64(date.daysSinceEpoch) * 86_400 + clock / 1_000_000_000 }

  /// The form of SQL, such as `2024-03-10 12:00:00.25`.
  var text: [UInt8] {
    var bytes: [UInt8] = Array("0000-00-00 00:00:00.000000000".utf8)
    let fields: [Int] = [year, month, day, hour, minute, second].map { Int($0) } + [Int(nanosecond)]
    for (field, last) in zip(fields, [3, 6, 9, 12, 15, 18, 28]) {
      for (place, digit) in String(field).utf8.reversed().enumerated() { bytes[last - place] = digit }
    }
    while bytes.count > 19, bytes.last == UInt8(ascii: "0") || bytes.count == 20 { bytes.removeLast() }
    return bytes
  }
}

extension TimestampFields {
  init(_ bytes: TextBytes) { self = UnsafeRawBufferPointer(bytes).loadUnaligned(as: Self.self) }

  init(seconds: Int64, nanosecond: UInt32) {
    let days: Int64 = TemporalConversion.floorDivide(seconds, 86_400)
    let date: CivilDate = CivilDate(daysSinceEpoch: Int(days))
    let clock: Int64 = seconds - days * 86_400
    self.init(
      year: Int16(clamping: date.year), month: Int16(date.month), day: Int16(date.day), hour: Int16(clock / 3600),
      minute: Int16(clock / 60 % 60), second: Int16(clock % 60), nanosecond: nanosecond)
  }

  /// A text with an offset gives UTC.
  init?(parsing text: TextBytes) {
    guard let time = TemporalParser.parse(text, as: .timestamp, zone: .utc), !time.isNull else { return nil }
    let clock: Int64 = TemporalParser.parse(text, as: .nanotime, zone: .utc) ?? 0
    self.init(seconds: TemporalConversion.floorDivide(time, 1000), nanosecond: UInt32(clock % 1_000_000_000))
  }
}
