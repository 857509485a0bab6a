import WeirTables

/// A pattern of `to_char` and `to_timestamp`, such as `yyyy-mm-dd hh24:mi:ss`.
struct TimeFormat {
  /// Fields with names count from 1: weekdays from Sunday, and the halves of a day from the morning.
  enum Field: Int {
    case year, month, day, dayOfYear, weekday, half, hour24, hour12, minute, second, fraction, zone
  }

  enum Part {
    case byte(UInt8)
    case number(Field, digits: Int)
    /// The range is one of `names`.
    case name(Field, Range<Int>)
  }

  private(set) var parts: [Part] = []
  private(set) var names: [[UInt8]] = []

  /// Between double quotes and after a backslash letters stand for themselves.
  init(_ pattern: String) {
    var (rest, isQuoted) = (pattern[...], false)
    while let letter = rest.first {
      if letter == "\"" {
        rest.removeFirst()
        isQuoted.toggle()
      } else if isQuoted || !takeField(from: &rest) {
        if letter == "\\", rest.count > 1 { rest.removeFirst() }
        parts += rest.removeFirst().utf8.map(Part.byte)
      }
    }
  }

  /// Adds the longest field that a pattern begins with. Names get the capitals of their field: `mon`, `MON` or `Mon`.
  private mutating func takeField(from rest: inout Substring) -> Bool {
    let styles: [(String) -> String] = [{ $0 }, { $0.uppercased() }, { $0.prefix(1).uppercased() + $0.dropFirst() }]
    for length in (1...5).reversed() {
      let word = rest.prefix(length).lowercased()
      guard let style = styles.firstIndex(where: { $0(word) == rest.prefix(length) }) else { continue }
      if let (field, digits) = Self.numbers[word], style < 2 {
        parts.append(.number(field, digits: digits))
      } else if let (field, own) = Self.words[word], style < 2 || field != .half {
        parts.append(.name(field, names.count..<names.count + own.count))
        names += own.map { Array(styles[style]($0).utf8) }
      } else {
        continue
      }
      rest = rest.dropFirst(length)
      return true
    }
    return false
  }

  private static let numbers: [String: (Field, digits: Int)] = [
    "yyyy": (.year, 4), "yyy": (.year, 3), "yy": (.year, 2), "y": (.year, 1), "mm": (.month, 2), "dd": (.day, 2),
    "ddd": (.dayOfYear, 3), "d": (.weekday, 1), "hh24": (.hour24, 2), "hh12": (.hour12, 2), "hh": (.hour12, 2),
    "mi": (.minute, 2), "ss": (.second, 2), "ms": (.fraction, 3), "us": (.fraction, 6), "ns": (.fraction, 9),
    "tzh": (.zone, 2), "tz": (.zone, 4),
  ]

  private static let words: [String: (Field, names: [String])] = [
    "am": (.half, ["am", "pm"]), "pm": (.half, ["am", "pm"]), "a.m.": (.half, ["a.m.", "p.m."]),
    "p.m.": (.half, ["a.m.", "p.m."]), "month": (.month, fitted(months, 9)), "mon": (.month, fitted(months, 3)),
    "day": (.weekday, fitted(weekdays, 9)), "dy": (.weekday, fitted(weekdays, 3)),
  ]
  private static let months = "january february march april may june july august september october november december"
  private static let weekdays = "sunday monday tuesday wednesday thursday friday saturday"

  /// Each word, cut or filled with blanks to a length.
  private static func fitted(_ words: String, _ length: Int) -> [String] {
    words.split(separator: " ").map { String(($0 + String(repeating: " ", count: length)).prefix(length)) }
  }

  /// Whether all timestamps of one local day give the same string.
  var showsOnlyDate: Bool {
    parts.allSatisfy { part in
      switch part {
      case .byte: true
      case .number(let field, _), .name(let field, _): field.rawValue <= Field.weekday.rawValue
      }
    }
  }

  /// No part is longer than a year with its sign.
  var bytesMax: Int { parts.reduce(0) { if case .byte = $1 { $0 + 1 } else { $0 + NumberText.integerBytesMax } } }

  /// Writes a timestamp as the clocks of a zone show it, in up to `bytesMax` bytes.
  /// - Parameter offset: ticks that the clocks are ahead of UTC.
  func write(_ ticks: Int64, offset: Int64, _ precision: TimePrecision, to cursor: inout UnsafeMutablePointer<UInt8>) {
    let day = Int(TemporalConversion.floorDivide(ticks &+ offset, precision.ticksPerDay))
    let date = CivilDate(daysSinceEpoch: day)
    let time = Int((ticks &+ offset &- Int64(day) &* precision.ticksPerDay) * precision.nanosecondsPerTick)
    let second = time / 1_000_000_000
    @inline(__always)
    func value(_ field: Field, digits: Int) -> Int {
      switch field {
      case .year: digits == 4 ? date.year : abs(date.year) % (digits == 3 ? 1000 : digits == 2 ? 100 : 10)
      case .month: date.month
      case .day: date.day
      case .dayOfYear: day - CivilDate(year: date.year, month: 1, day: 1).daysSinceEpoch + 1
      case .weekday: (day % 7 + 11) % 7 + 1
      case .half: second / 43_200 + 1
      case .hour24: second / 3600
      case .hour12: (second / 3600 + 11) % 12 + 1
      case .minute: second / 60 % 60
      case .second: second % 60
      case .fraction: time % 1_000_000_000 / (digits == 3 ? 1_000_000 : digits == 6 ? 1000 : 1)
      case .zone: Int(abs(offset) / precision.ticksPerSecond / 60)
      }
    }
    var end = cursor
    for part in parts {
      switch part {
      case .byte(let byte): end.put(byte)
      case .name(let field, let own): end.put(contentsOf: names[own.lowerBound + value(field, digits: 0) - 1])
      case .number(.zone, let digits):
        let minutes = value(.zone, digits: 0).magnitude
        end.put(UInt8(ascii: offset < 0 ? "-" : "+"))
        end.put(minutes / 60, width: 2)
        guard digits == 4 else { continue }
        end.put(UInt8(ascii: ":"))
        end.put(minutes % 60, width: 2)
      case .number(let field, let digits):
        let number = value(field, digits: digits)
        if number < 0 { end.put(UInt8(ascii: "-")) }
        end.put(number.magnitude, width: digits)
      }
    }
    cursor = end
  }
}
