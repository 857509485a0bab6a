import WeirTables

/// The meaning of a number in a workbook, which stores dates as days since its epoch.
enum SheetNumberFormat {
  case number, date
  /// A time of day, with or without a date.
  case clock

  private static let millisecondsPerDay: Int64 = 86_400_000
  /// Excel's dates end with the year 9999.
  private static let days: Range<Double> = 0..<2_958_466
  private static let codeBytesMax: Int = 1024

  /// A built-in format.
  /// - Source: ECMA-376, part 1, section 18.8.30.
  init(id: Int) {
    switch id {
    case 14...17, 27...31, 34...36, 50...58, 71...74, 81: self = .date
    case 18...22, 32, 33, 45, 47, 75...78, 80: self = .clock
    default: self = .number
    }
  }

  /// A format such as `d/m/yyyy` or `[Red]0.0 "days"`. An elapsed time such as `[h]:mm` stays a number of days.
  init(code: String) {
    self = .number
    var rest: ArraySlice<UInt8> = Array(code.utf8.prefix(Self.codeBytesMax))[...]
    while let byte = rest.popFirst() {
      switch Unicode.Scalar(byte) {
      case ";": return
      case "\\", "_", "*": rest = rest.dropFirst()
      case "\"": rest = rest.drop { $0 != byte }.dropFirst()
      case "[":
        let inner: ArraySlice<UInt8> = rest.prefix { $0 != UInt8(ascii: "]") }
        if inner.allSatisfy({ "hms".utf8.contains($0 | 32) }) { return }
        rest = rest.dropFirst(inner.count)
      case "h", "H", "s", "S": self = .clock
      case "d", "D", "m", "M", "y", "Y": if self == .number { self = .date }
      default: break
      }
    }
  }

  /// The value as a text file has it, with times rounded to milliseconds; nil if it is no number or no date.
  func text(of written: String, isFrom1904: Bool) -> String? {
    if self == .number, let whole = Int64(written) { return String(whole) }
    guard let value = Double(written), value.isFinite else { return nil }
    guard self != .number else {
      return value.magnitude < 0x1p53 && value == value.rounded() ? String(Int64(value)) : value.description
    }
    // Other programs than Excel write dates before the epoch as negative days.
    guard Self.days.contains(value.magnitude) else { return nil }
    let total = Int64((value * Double(Self.millisecondsPerDay)).rounded())
    var day: Int64 = TemporalConversion.floorDivide(total, Self.millisecondsPerDay)
    let milliseconds: Int64 = total - day * Self.millisecondsPerDay
    let time = String(TemporalText.format(milliseconds, .time).dropLast(milliseconds % 1000 == 0 ? 4 : 0))
    if day == 0, self == .clock { return time }
    if !isFrom1904 {
      // Excel shows day 0 as 0 January, and day 60 as 29 February 1900. Neither exists.
      if day == 0 || day == 60 { return nil }
      if (1..<60).contains(day) { day += 1 }
    }
    let date: String = TemporalText.format(day - (isFrom1904 ? 24_107 : 25_569), .date)
    return self == .date && milliseconds == 0 ? date : date + "T" + time
  }
}
