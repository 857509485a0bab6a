import WeirAnalytics
import WeirHost
import WeirTables

/// Moments of a database: their tick, and the zone in which texts without a zone are read.
struct SeriesClock: Sendable {
  let precision: TimePrecision
  let zone: TimeZone
  /// Whether a time of day may follow several spaces, and have the second 60.
  var isLenient: Bool = true

  /// `2022-09-26 15:15:01.5`, `2022-9-6`, with `T`, `Z` or `+08:00`. Digits finer than the tick are cut off,
  /// and blanks around the text are ignored.
  /// - Returns: nil for any other text.
  func ticks(ofText text: TextBytes) -> Int64? {
    if let (seconds, nanoseconds) = SeriesClock.plainTime(text) {
      return ticks(ofLocal: seconds, nanoseconds, offset: nil)
    }
    let (text, offset) = SeriesClock.withoutOffset(TextEdit.trimmed(text, left: true, right: true, onlySpaces: true))
    let split = text.firstIndex(where: { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "T") })
    guard let day = TemporalParser.parse(text.bytes(0..<(split ?? text.count)), as: .date),
      let nanoseconds = split.map({ lenientTimeOfDay(text.bytes($0 + 1..<text.count)) }) ?? 0
    else { return nil }
    return ticks(ofLocal: day * 86_400 + nanoseconds / 1_000_000_000, nanoseconds % 1_000_000_000, offset: offset)
  }

  func ticks(ofText text: String) -> Int64? { text.withBytes { ticks(ofText: $0) } }

  /// The ticks of a text that is a timestamp or a number of ticks.
  func ticks(ofMoment text: TextBytes) -> Int64? {
    let isNumber = text.dropFirst().allSatisfy { $0 &- 48 <= 9 } && text.first ?? 0 > 32
    return ticks(ofText: text) ?? (isNumber ? ScalarParser.leadingInteger(text) : nil)
  }

  func ticks(ofMoment text: String) -> Int64? { text.withBytes { ticks(ofMoment: $0) } }

  /// The ticks of a wall clock's seconds since 1970; nil where they overflow.
  /// - Parameter offset: seconds that the clock is ahead of UTC; nil for a clock of the zone.
  func ticks(ofLocal seconds: Int64, _ nanoseconds: Int64, offset: Int64?) -> Int64? {
    let utc = offset.map { seconds - $0 } ?? zone.utcSeconds(ofLocal: seconds)
    let (ticks, isOver) = utc.multipliedReportingOverflow(by: precision.ticksPerSecond)
    return isOver ? nil : ticks &+ nanoseconds / precision.nanosecondsPerTick
  }

  /// Reads `2022-09-26` and `2022-09-26 15:15:01.5` at their fixed offsets, as seconds since 1970 and nanoseconds.
  /// - Returns: nil for any other string, which the general parser may still take.
  private static func plainTime(_ text: TextBytes) -> (Int64, Int64)? {
    guard text.count == 10 || (19...29).contains(text.count) else { return nil }
    var isPlain = true
    func field(_ offsets: Range<Int>, in values: ClosedRange<Int>, after separator: Unicode.Scalar? = nil) -> Int {
      var number = 0
      for offset in offsets {
        if text[offset] &- 48 > 9 { isPlain = false }
        number = number &* 10 &+ Int(text[offset] &- 48)
      }
      if let separator, text[offsets.lowerBound - 1] != separator.value { isPlain = false }
      if !values.contains(number) { isPlain = false }
      return number
    }
    let (year, month) = (field(0..<4, in: 1000...9999), field(5..<7, in: 1...12, after: "-"))
    let day = field(8..<10, in: 1...CivilDate.daysInMonth(year, month), after: "-")
    var (seconds, nanoseconds) = (0, 0)
    if text.count > 10 {
      seconds = 3600 * field(11..<13, in: 0...23, after: text[10] == UInt8(ascii: "T") ? "T" : " ")
      seconds += 60 * field(14..<16, in: 0...59, after: ":") + field(17..<19, in: 0...59, after: ":")
    }
    if text.count > 19 {
      nanoseconds = field(20..<text.count, in: 0...999_999_999, after: ".")
      for _ in text.count..<29 { nanoseconds &*= 10 }
    }
    guard isPlain, text.count != 20 else { return nil }
    return (Int64(CivilDate(year: year, month: month, day: day).daysSinceEpoch * 86_400 + seconds), Int64(nanoseconds))
  }

  /// As `timeOfDay`. If the clock is lenient, the second 60 is the first one of the next minute.
  private func lenientTimeOfDay(_ written: TextBytes) -> Int64? {
    guard isLenient else { return Self.timeOfDay(written) }
    let time: TextBytes = TextEdit.trimmed(written, left: true, right: false, onlySpaces: true)
    if time.count >= 8, time.bytes(5..<8).elementsEqual(":60".utf8), time[2] == UInt8(ascii: ":") {
      let last: String = time.bytes(0..<6).string + "59" + time.bytes(8..<time.count).string
      return last.withBytes(Self.timeOfDay).map { $0 + 1_000_000_000 }
    }
    return Self.timeOfDay(time)
  }

  /// Nanoseconds since midnight. Finer digits are cut off.
  private static func timeOfDay(_ time: TextBytes) -> Int64? {
    var end = time.count
    if let point = time.lastIndex(where: { $0 &- 48 > 9 }), time[point] == UInt8(ascii: ".") {
      end = min(end, point + 10)
    }
    return TemporalParser.parse(time.bytes(0..<end), as: .nanotime)
  }

  /// Takes `Z` or `+hh:mm` from the end, as seconds ahead of UTC.
  private static func withoutOffset(_ text: TextBytes) -> (TextBytes, offset: Int64?) {
    if (text.last ?? 0) | 32 == UInt8(ascii: "z") { return (text.bytes(0..<text.count - 1), 0) }
    guard let sign = text.lastIndex(where: { $0 == UInt8(ascii: "+") || $0 == UInt8(ascii: "-") }),
      text[..<sign].contains(UInt8(ascii: ":")), let offset = offsetSeconds(text.bytes(sign..<text.count))
    else { return (text, nil) }
    return (text.bytes(0..<sign), offset)
  }

  /// `Z`, `+08`, `+0800` or `-03:30` as seconds ahead of UTC; nil for any other text.
  static func offsetSeconds(_ text: TextBytes) -> Int64? {
    if text.count == 1, text[0] | 32 == UInt8(ascii: "z") { return 0 }
    guard let sign = text.first, sign == UInt8(ascii: "+") || sign == UInt8(ascii: "-") else { return nil }
    var (number, count) = (Int64(0), 0)
    for byte in text.dropFirst() where byte != UInt8(ascii: ":") {
      guard byte &- 48 <= 9, count < 4 else { return nil }
      number = number * 10 + Int64(byte - 48)
      count += 1
    }
    let (hours, minutes) = count == 4 ? (number / 100, number % 100) : (number, 0)
    guard count == 4 || count == 2, hours < 24, minutes < 60 else { return nil }
    return (hours * 3600 + minutes * 60) * (sign == UInt8(ascii: "-") ? -1 : 1)
  }

  static func offsetSeconds(_ text: String) -> Int64? { text.withBytes { offsetSeconds($0) } }

  /// Ticks to add to a moment to get what the clocks of the zone show.
  func offset(atTick tick: Int64) -> Int64 {
    let seconds = TemporalConversion.floorDivide(tick, precision.ticksPerSecond)
    return Int64(zone.offsetSeconds(atUTC: seconds)) * precision.ticksPerSecond
  }

  /// The moment at which the clocks of the zone show `local`.
  func tick(ofLocal local: Int64) -> Int64 {
    let seconds = TemporalConversion.floorDivide(local, precision.ticksPerSecond)
    return zone.utcSeconds(ofLocal: seconds) &* precision.ticksPerSecond &+ local &- seconds &* precision.ticksPerSecond
  }

  /// Adds months in the zone, keeping day and time; gives the last day of a month that is too short.
  /// - Throws: `.range` where a time lies beyond the clock.
  func adding(months: Int64, to tick: Int64) throws -> Int64 {
    let (perDay, limit) = (precision.ticksPerDay, precision.ticksMax)
    let beyond = KernelError.range("the time is outside the range of timestamps")
    guard tick.magnitude <= limit else { throw beyond }
    let local = tick &+ offset(atTick: tick)
    let day = TemporalShift.addMonths(TemporalConversion.floorDivide(local, perDay), months)
    guard day.magnitude < limit / perDay else { throw beyond }
    return self.tick(ofLocal: day * perDay + TemporalConversion.floorModulo(local, perDay))
  }

  /// The last midnight in the zone, or the moment itself.
  func midnight(before tick: Int64) -> Int64 {
    let local = tick &+ offset(atTick: tick)
    return self.tick(ofLocal: local &- TemporalConversion.floorModulo(local, precision.ticksPerDay))
  }

  /// Ticks as the session shows them: a stored column in the time of the zone.
  func shown(_ ticks: Vector) throws -> Vector {
    let stored = try precision.stored(ticks)
    return zone.isUTC ? stored : try ZoneConversion.convert(stored, from: .utc, to: zone)
  }

  /// Ticks of what the session holds as times without a zone.
  func ticks(ofShown times: Vector) throws -> Vector {
    // A month, day or hour stands for its first moment in the zone.
    let isCoarse: Bool = times.type == .month || times.type == .date || times.type == .dateHour
    let local: Vector = isCoarse ? try times.cast(to: .timestamp) : times
    let utc = zone.isUTC ? local : try ZoneConversion.convert(local, from: zone, to: .utc)
    return try precision.ticks(of: try utc.cast(to: precision.storage))
  }
}
