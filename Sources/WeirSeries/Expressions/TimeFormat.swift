import WeirTables

/// A pattern of `to_char` and `to_timestamp`, such as `yyyy-mm-dd hh24:mi:ss`.
struct TimeFormat {
  enum Field: Hashable {
    /// `am`, `pm`; with dots `a.m.`.
    case dayHalf(hasDots: Bool)
    case year(digits: Int)
    case month, day, dayOfYear, dayOfWeek, hour24, hour12, minute, second
    /// The full name is filled with blanks up to the longest one.
    case monthName(isShort: Bool)
    case weekdayName(isShort: Bool)
    case fraction(digits: Int)
    /// `+08`; with minutes `+08:00`.
    case zone(hasMinutes: Bool)
  }

  enum Part {
    case letter(Character)
    /// `capitals` is the number of them at the start of a name.
    case field(Field, capitals: Int)
  }

  let parts: [Part]

  /// Between double quotes and behind a backslash letters stand for themselves.
  init(_ pattern: String) {
    var parts: [Part] = []
    var rest = pattern[...]
    var isQuoted = false
    while let letter = rest.first {
      if letter == "\\", rest.count > 1 {
        rest.removeFirst()
        parts.append(.letter(rest.removeFirst()))
      } else if letter == "\"" {
        rest.removeFirst()
        isQuoted.toggle()
      } else if !isQuoted, let (spelling, field) = TimeFormat.field(at: rest) {
        let capitals = spelling == spelling.uppercased() ? Int.max : spelling == spelling.lowercased() ? 0 : 1
        parts.append(.field(field, capitals: capitals))
        rest = rest.dropFirst(spelling.count)
      } else {
        parts.append(.letter(rest.removeFirst()))
      }
    }
    self.parts = parts
  }

  /// The longest field that a pattern begins with.
  private static func field(at text: Substring) -> (Substring, Field)? {
    for length in stride(from: min(5, text.count), to: 0, by: -1) {
      let spelling = text.prefix(length)
      guard let field = fields[spelling.lowercased()] else { continue }
      // `Month` and `mon` differ in what they give; of numbers only `DD` and `dd` are fields.
      let isPlain = spelling == spelling.lowercased() || spelling == spelling.uppercased()
      if isPlain || (field.isName && spelling == spelling.lowercased().capitalizedFirst) { return (spelling, field) }
    }
    return nil
  }

  private static let fields: [String: Field] = [
    "am": .dayHalf(hasDots: false), "pm": .dayHalf(hasDots: false), "a.m.": .dayHalf(hasDots: true),
    "p.m.": .dayHalf(hasDots: true), "yyyy": .year(digits: 4), "yyy": .year(digits: 3), "yy": .year(digits: 2),
    "y": .year(digits: 1), "month": .monthName(isShort: false), "mon": .monthName(isShort: true), "mm": .month,
    "dd": .day, "day": .weekdayName(isShort: false), "dy": .weekdayName(isShort: true), "ddd": .dayOfYear,
    "d": .dayOfWeek, "hh24": .hour24, "hh12": .hour12, "hh": .hour12, "mi": .minute, "ss": .second,
    "ms": .fraction(digits: 3), "us": .fraction(digits: 6), "ns": .fraction(digits: 9), "tzh": .zone(hasMinutes: false),
    "tz": .zone(hasMinutes: true),
  ]

  static let months = [
    "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
    "december",
  ]
  static let weekdays = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"]
  private static let nameLengthMax = 9

  // MARK: Writing

  /// Appends a moment as the clocks of a zone show it.
  /// - Parameter offset: ticks that the clocks are ahead of UTC.
  func write(_ ticks: Int64, offset: Int64, _ precision: TimePrecision, to text: inout [UInt8]) {
    let day = TemporalConversion.floorDivide(ticks &+ offset, precision.ticksPerDay)
    let (date, rest) = (CivilDate(daysSinceEpoch: Int(day)), ticks &+ offset &- day &* precision.ticksPerDay)
    let second = Int(rest / precision.ticksPerSecond)
    // 0 for Sunday.
    let (hour, weekday) = (second / 3600, Int(TemporalConversion.floorModulo(day + 4, 7)))
    for part in parts {
      switch part {
      case .letter(let letter): text += letter.utf8
      case .field(.dayHalf(let hasDots), let capitals):
        text.append(hour < 12 ? (hasDots ? "a.m." : "am") : (hasDots ? "p.m." : "pm"), capitals: capitals)
      case .field(.year(4), _): text.append(date.year, digits: 4)
      case .field(.year(let digits), _): text.append(abs(date.year) % [1, 10, 100, 1000][digits], digits: digits)
      case .field(.month, _): text.append(date.month, digits: 2)
      case .field(.day, _): text.append(date.day, digits: 2)
      case .field(.dayOfYear, _):
        text.append(Int(day) - CivilDate(year: date.year, month: 1, day: 1).daysSinceEpoch + 1, digits: 3)
      case .field(.dayOfWeek, _): text.append(weekday + 1, digits: 1)
      case .field(.monthName(let isShort), let capitals):
        text.append(Self.months[date.month - 1], capitals: capitals, length: isShort ? 3 : Self.nameLengthMax)
      case .field(.weekdayName(let isShort), let capitals):
        text.append(Self.weekdays[weekday], capitals: capitals, length: isShort ? 3 : Self.nameLengthMax)
      case .field(.hour24, _): text.append(hour, digits: 2)
      case .field(.hour12, _): text.append((hour + 11) % 12 + 1, digits: 2)
      case .field(.minute, _): text.append(second / 60 % 60, digits: 2)
      case .field(.second, _): text.append(second % 60, digits: 2)
      case .field(.fraction(let digits), _):
        text.append(Int(rest % precision.ticksPerSecond * precision.nanosecondsPerTick), digits: 9)
        text.removeLast(9 - digits)
      case .field(.zone(let hasMinutes), _):
        let minutes = Int(abs(offset) / precision.ticksPerSecond / 60)
        text.append(UInt8(ascii: offset < 0 ? "-" : "+"))
        text.append(minutes / 60, digits: 2)
        guard hasMinutes else { continue }
        text.append(UInt8(ascii: ":"))
        text.append(minutes % 60, digits: 2)
      }
    }
  }
}

extension [UInt8] {
  /// Appends a number with zeros before it, so that it has as many digits.
  fileprivate mutating func append(_ number: Int, digits: Int) {
    if number < 0 { append(UInt8(ascii: "-")) }
    if digits > 1 || number.magnitude > 9 { append(abs(number / 10), digits: digits - 1) }
    append(48 + UInt8(number.magnitude % 10))
  }

  /// Appends a name in small letters, cut or filled with blanks to a length.
  fileprivate mutating func append(_ name: String, capitals: Int, length: Int? = nil) {
    let length = length ?? name.utf8.count
    for (index, byte) in name.utf8.prefix(length).enumerated() {
      append(index < capitals && byte >= 97 ? byte - 32 : byte)
    }
    self += repeatElement(32, count: Swift.max(0, length - name.utf8.count))
  }
}

extension TimeFormat.Field {
  fileprivate var isName: Bool {
    switch self {
    case .monthName, .weekdayName: true
    default: false
    }
  }
}

extension String {
  fileprivate var capitalizedFirst: String { prefix(1).uppercased() + dropFirst() }
}
