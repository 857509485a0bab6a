import WeirHost

/// Parses temporal values: `2012.06.13`, `2012-06-13`, `2012/06/13`, `20120613`, `13:30:10.008`, `13:30m`, `2012.06M`,
/// and a date and a time joined by `T` or a blank. A date and time with an offset, such as `-05:00`, gives the local
/// time of the `SessionZone`.
package enum TemporalParser {
  /// The raw value of `type`, null for a moment that it cannot hold; nil when the text cannot be parsed. A finer text
  /// is truncated to a coarser type; a time of day has no date.
  ///
  /// - Parameters:
  ///   - isExact: answers nil for a text that says more than the type can hold.
  ///   - zone: a text with an offset or `Z` gives the local time there. Nil stands for the zone of the task's
  ///     session, which becomes UTC if there is none.
  package static func parse(
    _ bytes: UnsafeBufferPointer<UInt8>, as type: ElementType, isExact: Bool = false, zone: TimeZone? = nil
  ) -> Int64? {
    var scanner = Scanner(bytes: bytes)
    let unit = type.nanosecondsPerUnit
    if type.isTimeOfDay {
      // A date and time gives its time part.
      if !isExact, let (_, nanoseconds) = scanner.dateAndClock(in: zone), let nanoseconds {
        return nanoseconds / unit
      }
      scanner.position = 0
      guard let nanoseconds = scanner.clock(), scanner.isAtEnd, !isExact || nanoseconds % unit == 0 else { return nil }
      return nanoseconds / unit
    }
    if type == .month {
      // The offset of an instant may move it into another month.
      if !isExact, bytes.count > 10, let (day, _) = scanner.dateAndClock(in: zone) {
        return TemporalConversion.month(ofDay: day)
      }
      scanner.position = 0
      return scanner.month().flatMap { !isExact || scanner.isAtEnd ? $0 : nil }
    }
    guard let (day, clock) = scanner.dateAndClock(in: zone) else { return nil }
    if type == .date { return isExact && clock != nil ? nil : day }
    if isExact, let clock, clock % unit != 0 { return nil }
    let (midnight, overflow) = day.multipliedReportingOverflow(by: TemporalConversion.nanosecondsPerDay / unit)
    let (moment, isTooLate) = midnight.addingReportingOverflow((clock ?? 0) / unit)
    return TemporalConversion.inRange(overflow || isTooLate ? .null : moment, type)
  }

  /// The offset from UTC after a date and time, in seconds; nil when the text has none, or only `Z`.
  package static func offsetSeconds(in bytes: UnsafeBufferPointer<UInt8>) -> Int64? {
    var scanner = Scanner(bytes: bytes)
    return scanner.dateAndClock() == nil ? nil : scanner.offsetSeconds
  }

  private struct Scanner {
    let bytes: UnsafeBufferPointer<UInt8>
    var position = 0
    var offsetSeconds: Int64?

    var isAtEnd: Bool { position == bytes.count }
    var current: UInt8? { position < bytes.count ? bytes[position] : nil }

    mutating func accept(_ byte: UInt8) -> Bool {
      guard current == byte else { return false }
      position += 1
      return true
    }

    /// Up to `most` digits; nil when there is none.
    mutating func digits(_ most: Int) -> (value: Int64, count: Int)? {
      let start = position
      var value: Int64 = 0
      while position < bytes.count, position - start < most, bytes[position] &- 48 <= 9 {
        value = value * 10 + Int64(bytes[position] &- 48)
        position += 1
      }
      return position == start ? nil : (value, position - start)
    }

    mutating func month() -> Int64? {
      guard let year = digits(4), year.count == 4 else { return nil }
      if let separator = current, separator == 46 || separator == 45 || separator == 47 { position += 1 }
      guard let month = digits(2), month.value >= 1, month.value <= 12 else { return nil }
      if !accept(UInt8(ascii: "M")), !isAtEnd {
        guard let separator = current, separator == 46 || separator == 45 || separator == 47 else { return nil }
      }
      return year.value * 12 + month.value - 1
    }

    mutating func date() -> Int64? {
      guard let year = digits(4), year.count == 4 else { return nil }
      var separator: UInt8?
      if let next = current, next == 46 || next == 45 || next == 47 {
        separator = next
        position += 1
      }
      guard let month = digits(2), separator != nil || month.count == 2 else { return nil }
      if let separator { guard accept(separator) else { return nil } }
      guard let day = digits(2), separator != nil || day.count == 2 else { return nil }
      let civil = CivilDate(year: Int(year.value), month: Int(month.value), day: Int(day.value))
      return civil.isValid ? Int64(civil.daysSinceEpoch) : nil
    }

    mutating func dateAndClock(in zone: TimeZone?) -> (Int64, Int64?)? {
      guard let (day, clock) = dateAndClock() else { return nil }
      guard let clock, offsetSeconds != nil || bytes.last == UInt8(ascii: "Z"),
        let zone = zone ?? SessionZone.ofTask.value?.zoneOfStrings()
      else { return (day, clock) }
      let offset = zone.importedOffset(atUTC: day * 86_400 + clock / 1_000_000_000, nanosecond: clock % 1_000_000_000)
      let local = clock + offset * 1_000_000_000
      let days = TemporalConversion.floorDivide(local, TemporalConversion.nanosecondsPerDay)
      return (day + days, local - days * TemporalConversion.nanosecondsPerDay)
    }

    mutating func dateAndClock() -> (Int64, Int64?)? {
      guard let day = date() else { return nil }
      if isAtEnd { return (day, nil) }
      let separator = position
      guard accept(UInt8(ascii: "T")) || accept(UInt8(ascii: " ")) || accept(UInt8(ascii: "D")), let clock = clock()
      else { return nil }
      if isAtEnd || accept(UInt8(ascii: "Z")), isAtEnd { return (day, clock) }
      // `2024-03-08 09:30-10:30` is a period, and `2024-03-08T09-10` a time with a dash.
      let colons = bytes[separator..<position].count { $0 == UInt8(ascii: ":") }
      guard colons >= (bytes[separator] == UInt8(ascii: "T") ? 1 : 2), bytes[position - 1] != UInt8(ascii: "Z"),
        let offset = offset(), isAtEnd
      else { return nil }
      offsetSeconds = offset
      let utc = clock - offset * 1_000_000_000
      let days: Int64 = utc < 0 ? -1 : utc / TemporalConversion.nanosecondsPerDay
      return (day + days, utc - days * TemporalConversion.nanosecondsPerDay)
    }

    /// Seconds ahead of UTC, from `+08`, `+0800`, `-03:30` or `UTC`, each maybe after a blank.
    mutating func offset() -> Int64? {
      _ = accept(UInt8(ascii: " "))
      if bytes[position...].elementsEqual("UTC".utf8) {
        position = bytes.count
        return 0
      }
      let isBehind = accept(UInt8(ascii: "-"))
      guard isBehind || accept(UInt8(ascii: "+")), let hours = digits(2), hours.count == 2, hours.value <= 14
      else { return nil }
      var seconds = hours.value * 3600
      if accept(UInt8(ascii: ":")) || !isAtEnd {
        guard let minutes = digits(2), minutes.count == 2, minutes.value < 60 else { return nil }
        seconds += minutes.value * 60
      }
      return isBehind ? -seconds : seconds
    }

    /// Nanoseconds after midnight. Hours alone are allowed (`T13`), minutes may carry their `m`.
    mutating func clock() -> Int64? {
      guard let hour = digits(2), hour.value < 24 else { return nil }
      var seconds = hour.value * 3600
      guard accept(UInt8(ascii: ":")) else { return seconds * 1_000_000_000 }
      guard let minute = digits(2), minute.value < 60 else { return nil }
      seconds += minute.value * 60
      if accept(UInt8(ascii: "m")) { return seconds * 1_000_000_000 }
      guard accept(UInt8(ascii: ":")) else { return seconds * 1_000_000_000 }
      guard let second = digits(2), second.value < 60 else { return nil }
      seconds += second.value
      guard accept(UInt8(ascii: ".")) else { return seconds * 1_000_000_000 }
      guard var fraction = digits(9) else { return nil }
      while fraction.count < 9 { fraction = (fraction.value * 10, fraction.count + 1) }
      return seconds * 1_000_000_000 + fraction.value
    }
  }
}
