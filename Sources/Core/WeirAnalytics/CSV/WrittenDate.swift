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
  /// At most 63: `fitting` has a bit for each.
  private static let formats =
    days.flatMap { day in clocks.map { day + $0 } } + ownDays.flatMap { day in halfDayClocks.map { day + $0 } }
    + ["hh:mm a", "hh:mm:ss a"]
  private static let patterns = formats.map { format in
    do { return try TemporalPattern(format) } catch { preconditionFailure("'\(format)' is not a pattern") }
  }

  /// A bit for each pattern that fits all cells so far.
  private var fitting: UInt64 = 1 << UInt64(patterns.count) - 1

  mutating func add(_ bytes: UnsafeBufferPointer<UInt8>) {
    // All have three parts with something between them: most columns are out after one cell.
    if fitting != 0, bytes.count < 6 || bytes.count(where: { $0 &- 48 > 9 }) < 2 { fitting = 0 }
    var rest = fitting
    while rest != 0 {
      let index = rest.trailingZeroBitCount
      rest &= rest - 1
      if WrittenDate.patterns[index].parse(bytes) == nil { fitting &= ~(1 << UInt64(index)) }
    }
  }

  mutating func add(_ other: WrittenDate) { fitting &= other.fitting }

  var fitsNoPattern: Bool { fitting == 0 }

  /// The only pattern that fits.
  var pattern: TemporalPattern? {
    fitting.nonzeroBitCount == 1 ? WrittenDate.patterns[fitting.trailingZeroBitCount] : nil
  }

  /// The patterns that fit, where month and day could change places.
  var choices: [String] { fitting.nonzeroBitCount > 1 ? fittingFormats : [] }

  var fittingFormats: [String] {
    WrittenDate.formats.indices.filter { fitting >> UInt64($0) & 1 == 1 }.map { WrittenDate.formats[$0] }
  }
}
