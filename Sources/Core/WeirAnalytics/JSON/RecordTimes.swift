import WeirHost
import WeirTables

/// A table that stores instants, where scripts have wall-clock times. It takes times in UTC, because a wall clock
/// cannot tell apart the two instants of a time that daylight saving repeats.
package protocol InstantTarget: RowTarget {
  /// The zone of the times without a zone that the table is given.
  var zone: TimeZone { get }

  /// The columns of `columnShape`, followed by the tags of a super table.
  func shapeWithTags() throws -> TableSnapshot

  /// Adds rows by the names of their columns.
  /// - Parameter inUTC: the indices of the DATETIME, TIMESTAMP and NANOTIMESTAMP columns that are in UTC.
  func append(_ rows: TableSnapshot, inUTC: [Int]) throws

  /// The result of `select first, second, max(column) from table group by first, second`.
  func greatest(_ column: String, by first: String, _ second: String) throws -> Cell
}

/// Reads the times of messages. An integer, and a string with `Z` or an offset, is an instant. Any other string is a
/// wall-clock time in `zone`.
///
///     let times = RecordTimes(zone: shanghai, givesUTC: false)
///     times.value(text, .timestamp, isQuoted: false)  // 0 becomes 1970.01.01T08:00:00.000
package struct RecordTimes {
  private let zone: TimeZone
  /// Whether timestamps are returned in UTC, for an `InstantTarget`, instead of as wall-clock times in `zone`.
  private let givesUTC: Bool

  package init(zone: TimeZone, givesUTC: Bool) {
    self.zone = zone
    self.givesUTC = givesUTC
  }

  /// - Parameter isQuoted: true for a string of JSON.
  /// - Returns: the raw value; nil for a text that is no value of the type.
  func value(_ text: TextBytes, _ type: ElementType, isQuoted: Bool) -> Int64? {
    let isInteger = JSONNumber.isInteger(text)
    if !isInteger || Self.isCompactDate(text, type, isQuoted: isQuoted) {
      if let time = TemporalParser.parse(text, as: type, zone: type.isDateTime ? .utc : zone) {
        guard type.isDateTime, !Cell.integer(time, type).isNull else { return time }
        return Self.hasZone(text) ? converted(instant: time, type) : converted(wallClock: time, type)
      }
      if isInteger { return nil }
    }
    // A whole number counts the units of the type, as in `timestamp(0)`.
    guard let count = JSONNumber.integer(text, isPlain: isInteger) else { return nil }
    return type.isDateTime ? converted(instant: count, type) : count
  }

  /// Whether digits spell a date, such as `20240315` or the month `202403`. As a count of days or months they would lie
  /// thousands of years ahead. As a count of finer units they are plausible, so there only a string is a date.
  private static func isCompactDate(_ digits: TextBytes, _ type: ElementType, isQuoted: Bool) -> Bool {
    digits.count == (type == .month ? 6 : 8) && digits[0] != UInt8(ascii: "-")
      && (type == .date || type == .month || isQuoted && type.hasDate)
  }

  private static func hasZone(_ text: TextBytes) -> Bool {
    // Most strings have no sign and no `UTC` after their date, and need no second scan.
    let mayHaveOffset = text.dropFirst(10).contains {
      $0 == UInt8(ascii: "+") || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "U")
    }
    return text.last == UInt8(ascii: "Z") || mayHaveOffset && TemporalParser.offsetSeconds(in: text) != nil
  }

  private func converted(instant time: Int64, _ type: ElementType) -> Int64? {
    guard !givesUTC else { return time }
    let units = 1_000_000_000 / type.nanosecondsPerUnit
    guard Self.reaches(TemporalConversion.floorDivide(time, units), type) else { return nil }
    return Self.sum(time, zone.importedOffset(at: time, unitsPerSecond: units) * units)
  }

  private func converted(wallClock time: Int64, _ type: ElementType) -> Int64? {
    guard givesUTC else { return time }
    let units = 1_000_000_000 / type.nanosecondsPerUnit
    let second = TemporalConversion.floorDivide(time, units)
    return Self.sum(time, (zone.utcSeconds(ofLocal: second) - second) * units)
  }

  /// Whether the type holds a number of seconds. Only DATETIME can be given more than it holds.
  private static func reaches(_ second: Int64, _ type: ElementType) -> Bool {
    type != .datetime || Int32(exactly: second) != nil
  }

  private static func sum(_ time: Int64, _ shift: Int64) -> Int64? {
    let (sum, overflow) = time.addingReportingOverflow(shift)
    return overflow ? nil : sum
  }
}
