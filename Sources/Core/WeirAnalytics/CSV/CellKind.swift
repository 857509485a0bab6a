import WeirTables

/// The form of a cell's text, from which the type of a column is guessed.
enum CellKind: UInt8 {
  case empty, boolean
  /// `NaN`: a null among numbers.
  case missing
  case integer, long
  /// A LONG that a DOUBLE would round.
  case preciseLong
  case floating
  /// Eight digits that are a date as well as an integer.
  case digitDate
  case date, month, minute, second, time, nanotime, dateHour, datetime, timestamp
  /// A TIMESTAMP beyond the years of NANOTIMESTAMP.
  case distantTimestamp
  case nanotimestamp
  case text

  /// The type of a column whose cells are all of this kind.
  var type: ElementType {
    switch self {
    case .boolean: .bool
    case .integer: .int
    case .long, .preciseLong: .long
    case .missing, .floating: .double
    case .digitDate, .date: .date
    case .month: .month
    case .minute: .minute
    case .second: .second
    case .time: .time
    case .nanotime: .nanotime
    case .dateHour: .dateHour
    case .datetime: .datetime
    case .timestamp, .distantTimestamp: .timestamp
    case .nanotimestamp: .nanotimestamp
    case .empty, .text: .symbol
    }
  }

  var isNumber: Bool { CellKind.missing.rawValue...CellKind.floating.rawValue ~= rawValue }

  /// The narrowest kind that both fit into.
  func joined(_ other: CellKind) -> CellKind {
    if self == other || other == .empty { return self }
    if self == .empty { return other }
    let (low, high) = rawValue < other.rawValue ? (self, other) : (other, self)
    switch (low, high) {
    case (.missing, .digitDate), (.integer, .digitDate): return .integer
    case (.long, .digitDate), (.preciseLong, .digitDate), (.floating, .digitDate): return low
    case (.missing, _) where high.isNumber: return high
    case (.integer, .long), (.integer, .preciseLong), (.integer, .floating), (.long, .preciseLong), (.long, .floating):
      return high
    case (.digitDate, .date): return .date
    case (.minute, .second), (.minute, .time), (.minute, .nanotime), (.second, .time), (.second, .nanotime),
      (.time, .nanotime):
      return high
    case (.date, .dateHour), (.date, .datetime), (.date, .timestamp), (.date, .nanotimestamp), (.dateHour, .datetime),
      (.dateHour, .timestamp), (.dateHour, .nanotimestamp), (.datetime, .timestamp), (.datetime, .nanotimestamp),
      (.timestamp, .nanotimestamp), (.date, .distantTimestamp), (.dateHour, .distantTimestamp),
      (.datetime, .distantTimestamp), (.timestamp, .distantTimestamp):
      return high
    default: return .text
    }
  }

  /// - Parameter bytes: without surrounding blanks.
  init(_ bytes: UnsafeBufferPointer<UInt8>) {
    guard let first = bytes.first else {
      self = .empty
      return
    }
    let isNumberLike =
      first &- 48 <= 9 || first == UInt8(ascii: "-") || first == UInt8(ascii: "+") || first == UInt8(ascii: ".")
    if isNumberLike {
      self = CellKind.number(bytes) ?? CellKind.temporal(bytes) ?? CellKind.word(bytes)
    } else {
      self = CellKind.word(bytes)
    }
  }

  private static func word(_ bytes: UnsafeBufferPointer<UInt8>) -> CellKind {
    switch bytes[0] | 32 {
    case UInt8(ascii: "t"): CellWords.spell(bytes, "true") ? .boolean : .text
    case UInt8(ascii: "f"): CellWords.spell(bytes, "false") ? .boolean : .text
    case UInt8(ascii: "n"): CellWords.spell(bytes, "nan") ? .missing : .text
    case UInt8(ascii: "i"): CellWords.spell(bytes, "inf") || CellWords.spell(bytes, "infinity") ? .floating : .text
    case UInt8(ascii: "+"):
      CellWords.spell(bytes, "+inf") || CellWords.spell(bytes, "+infinity") ? .floating : .text
    case UInt8(ascii: "-"):
      CellWords.spell(bytes, "-inf") || CellWords.spell(bytes, "-infinity") ? .floating : .text
    default: .text
    }
  }

  /// Digits with at most a sign, a point and an exponent. Codes such as `000001` keep their zeros: they are text.
  private static func number(_ bytes: UnsafeBufferPointer<UInt8>) -> CellKind? {
    var index = bytes[0] &- 48 <= 9 || bytes[0] == UInt8(ascii: ".") ? 0 : 1
    let firstDigit = index
    while index < bytes.count, bytes[index] &- 48 <= 9 { index += 1 }
    let digits = index - firstDigit
    if digits > 1, bytes[firstDigit] == UInt8(ascii: "0") {
      return leadsWithZeros(bytes, digits)
    }
    if index == bytes.count { return digits == 0 ? nil : integer(bytes, digits) }
    return isFraction(bytes, from: index, digits) ? .floating : nil
  }

  /// Leaves `01:30` and `2018-01-02` to the temporal forms.
  private static func leadsWithZeros(_ bytes: UnsafeBufferPointer<UInt8>, _ digits: Int) -> CellKind? {
    digits == bytes.count || bytes[0] &- 48 > 9 ? .text : nil
  }

  private static func integer(_ bytes: UnsafeBufferPointer<UInt8>, _ digits: Int) -> CellKind {
    if isDigitDate(bytes) { return .digitDate }
    if digits < 10 { return .integer }
    guard digits < 20, let value = Int64(String(decoding: bytes, as: UTF8.self)) else { return .text }
    if value > Int64(Int32.min), value <= Int64(Int32.max) { return .integer }
    return Double(exactly: value) == nil ? .preciseLong : .long
  }

  private static func isFraction(_ bytes: UnsafeBufferPointer<UInt8>, from start: Int, _ digitsBefore: Int) -> Bool {
    var index = start
    var digits = digitsBefore
    if bytes[index] == UInt8(ascii: ".") {
      index += 1
      while index < bytes.count, bytes[index] &- 48 <= 9 {
        index += 1
        digits += 1
      }
    }
    guard digits > 0 else { return false }
    if index < bytes.count, bytes[index] | 32 == UInt8(ascii: "e") {
      index += 1
      if index < bytes.count, bytes[index] == UInt8(ascii: "-") || bytes[index] == UInt8(ascii: "+") { index += 1 }
      guard index < bytes.count else { return false }
      while index < bytes.count, bytes[index] &- 48 <= 9 { index += 1 }
    }
    return index == bytes.count
  }

  /// `yyyyMMdd` that is a day of the years 1900 to 2100.
  static func isDigitDate(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
    guard bytes.count == 8, bytes.allSatisfy({ $0 &- 48 <= 9 }), let day = LooseDate.parse(bytes) else { return false }
    return day >= LooseDate.firstDayOf1900 && day < LooseDate.firstDayOf2101
  }

  private static func temporal(_ bytes: UnsafeBufferPointer<UInt8>) -> CellKind? {
    let text = bytes
    // All forms end with a digit, with the `M` of a month or the `m` of a minute, or with `Z` or `UTC`.
    let last: UInt8 = text[text.count - 1]
    guard last &- 48 <= 9 || last | 32 == UInt8(ascii: "m") || last == UInt8(ascii: "Z") || last == UInt8(ascii: "C")
    else { return nil }
    guard let colon = text.firstIndex(of: UInt8(ascii: ":")) else { return calendar(text) }
    let fraction = text.lastIndex(of: UInt8(ascii: ".")).flatMap { point in
      point > colon ? text[(point + 1)...].prefix { $0 &- 48 <= 9 }.count : nil
    }
    if colon <= 2 { return clock(text, fraction) }
    // What DATETIME or NANOTIMESTAMP cannot hold, such as the year 9999 for no end, is a TIMESTAMP.
    guard let nanoseconds = TemporalParser.parse(text, as: .nanotimestamp) else { return nil }
    if nanoseconds.isNull { return .distantTimestamp }
    if let fraction { return fraction <= 3 ? .timestamp : .nanotimestamp }
    return TemporalParser.parse(text, as: .datetime) == Int64(Int32.null) ? .timestamp : .datetime
  }

  /// A date, month or hour of a day.
  private static func calendar(_ text: UnsafeBufferPointer<UInt8>) -> CellKind? {
    if text.last == UInt8(ascii: "M") {
      return TemporalParser.parse(text, as: .month, isExact: true) == nil ? nil : .month
    }
    if LooseDate.parse(text) != nil { return .date }
    return TemporalParser.parse(text, as: .dateHour, isExact: true) == nil ? nil : .dateHour
  }

  private static func clock(_ text: UnsafeBufferPointer<UInt8>, _ fraction: Int?) -> CellKind? {
    guard TemporalParser.parse(text, as: .nanotime) != nil else { return nil }
    if let fraction { return fraction <= 3 ? .time : .nanotime }
    return text.filter { $0 == UInt8(ascii: ":") }.count == 1 ? .minute : .second
  }
}
