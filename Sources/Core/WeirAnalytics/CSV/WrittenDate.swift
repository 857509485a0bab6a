import WeirTables

/// The ways to write dates, beside those of the language itself, that all cells of a column fit: `12/31/2023`,
/// `31.12.2023 14:05`, `31-Dec-23`.
struct WrittenDate {
  private static let days = [
    "MM/dd/yyyy", "dd/MM/yyyy", "MM-dd-yyyy", "dd-MM-yyyy", "dd.MM.yyyy", "dd MMM yyyy", "dd-MMM-yyyy", "MMM dd, yyyy",
    "yyyy年MM月dd日",
  ]
  private static let halfDayClocks = [" hh:mm a", " hh:mm:ss a"]
  private static let clocks = ["", " HH:mm", " HH:mm:ss", " HH:mm:ss.SSS"] + halfDayClocks
  /// In the order of the language itself, which does not know clocks with AM and PM.
  private static let ownDays = ["yyyy-MM-dd", "yyyy/MM/dd", "yyyy.MM.dd"]
  /// `15/03/24` fits one of these as well as `dd/MM/yyyy`, whose year may have two digits.
  private static let shortYearsFirst: [String] = ["yy-MM-dd", "yy/MM/dd", "yy.MM.dd"].flatMap { day in
    clocks.map { day + $0 }
  }
  /// At most 127: `fitting` has a bit for each.
  private static let formats: [String] =
    shortYearsFirst + days.flatMap { day in clocks.map { day + $0 } }
    + ownDays.flatMap { day in halfDayClocks.map { day + $0 } } + ["hh:mm a", "hh:mm:ss a"]
  private static let shortYearBits: UInt128 = 1 << UInt128(shortYearsFirst.count) - 1
  private static let patterns = formats.map { format in
    do { return try TemporalPattern(format) } catch { preconditionFailure("'\(format)' is not a pattern") }
  }

  /// A bit for each pattern that fits all cells so far.
  private var fitting: UInt128 = 1 << UInt128(patterns.count) - 1

  /// - Parameter isStrict: see `TemporalPattern.parse`.
  mutating func add(_ bytes: UnsafeBufferPointer<UInt8>, isStrict: Bool) {
    // All have three parts with something between them: most columns are out after one cell.
    if fitting != 0, bytes.count < 6 || bytes.count(where: { $0 &- 48 > 9 }) < 2 { fitting = 0 }
    if fitting != 0, bytes[2] &- 48 <= 9 { fitting &= ~WrittenDate.shortYearBits }
    var rest = fitting
    while rest != 0 {
      let index = rest.trailingZeroBitCount
      rest &= rest - 1
      if WrittenDate.patterns[index].parse(bytes, isStrict: isStrict) == nil { fitting &= ~(1 << UInt128(index)) }
    }
  }

  mutating func add(_ other: WrittenDate) { fitting &= other.fitting }

  var fitsNoPattern: Bool { fitting == 0 }

  /// The only pattern that fits.
  var pattern: TemporalPattern? {
    fitting.nonzeroBitCount == 1 ? WrittenDate.patterns[fitting.trailingZeroBitCount] : nil
  }

  /// The patterns that fit, where year, month and day could change places.
  var choices: [String] { fitting.nonzeroBitCount > 1 ? fittingFormats : [] }

  var fittingFormats: [String] {
    let formats: [String] = WrittenDate.formats.indices.filter { fitting >> UInt128($0) & 1 == 1 }
      .map { WrittenDate.formats[$0] }
    guard fitting & WrittenDate.shortYearBits != 0 else { return formats }
    return formats.map { format in
      let parts: [Substring] = format.split(separator: "y", omittingEmptySubsequences: false)
      return "\(parts[0])yy\(parts[parts.count - 1])"
    }
  }
}
