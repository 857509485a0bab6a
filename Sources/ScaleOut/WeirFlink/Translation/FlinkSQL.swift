import WeirTables

/// Writes names, constants and types in Flink's SQL. All text of a script passes through here.
enum FlinkSQL {
  static let dayMilliseconds: Int64 = 86_400_000

  static func name(_ text: String) -> String { "`" + doubling("`", in: printable(text)) + "`" }

  /// Names for the columns of one table. They differ from each other also after `name` has replaced characters.
  static func columnNames(_ names: [String]) -> [String] {
    let short = names.map { printable(String(String.UnicodeScalarView($0.unicodeScalars.prefix(100)))) }
    return ColumnNames.unique(short.map { $0.allSatisfy(\.isWhitespace) ? "column" : $0 }, separator: "_").map(name)
  }

  /// The text with `?` for control characters and line breaks.
  static func printable(_ text: String) -> String {
    String(String.UnicodeScalarView(text.unicodeScalars.map { isControl($0) ? "?" : $0 }))
  }

  static func string(_ text: String) -> String {
    guard text.unicodeScalars.contains(where: isControl) else { return "'" + doubling("'", in: text) + "'" }
    let escaped = text.unicodeScalars.map { scalar in
      isControl(scalar) || scalar == "\\" || scalar == "'" ? "\\" + hex(scalar.value, digits: 4) : String(scalar)
    }
    return "U&'" + escaped.joined() + "'"
  }

  static func hex(_ value: UInt32, digits: Int) -> String {
    String(String((1 << (4 * digits)) | value, radix: 16, uppercase: true).dropFirst())
  }

  /// A DOUBLE. Without an exponent it would be a DECIMAL.
  static func real(_ value: Double) -> String {
    guard value.isFinite else {
      return "CAST('\(value.isNaN ? "NaN" : value < 0 ? "-Infinity" : "Infinity")' AS DOUBLE)"
    }
    let text = "\(value)".uppercased()
    return text.contains("E") ? text : text + "E0"
  }

  /// - Precondition: `milliseconds` is not negative.
  static func interval(_ milliseconds: Int64) -> String {
    let units = [(dayMilliseconds, "DAY"), (3_600_000, "HOUR"), (60_000, "MINUTE"), (1000, "SECOND")]
    if let (unit, name) = units.first(where: { milliseconds % $0.0 == 0 && milliseconds / $0.0 < 100 }) {
      return "INTERVAL '\(milliseconds / unit)' \(name)"
    }
    func digits(_ unit: Int64, _ modulus: Int64) -> Substring {
      String(milliseconds / unit % modulus + (modulus > 100 ? 1000 : 100)).dropFirst()
    }
    let clock = "\(digits(3_600_000, 24)):\(digits(60_000, 60)):\(digits(1000, 60)).\(digits(1, 1000))"
    return "INTERVAL '\(milliseconds / dayMilliseconds) \(clock)' DAY(6) TO SECOND(3)"
  }

  /// The type in which Flink computes with values of a type; nil where there is none. A time is the BIGINT count of
  /// its units, and a FLOAT is the DOUBLE with the same value.
  static func type(_ type: ElementType) -> String? {
    switch type {
    case .bool: "BOOLEAN"
    case .char: "TINYINT"
    case .short: "SMALLINT"
    case .int: "INT"
    case .float, .double: "DOUBLE"
    case .symbol, .string: "STRING"
    default: type == .long || timePattern(type) != nil ? "BIGINT" : nil
    }
  }

  /// The pattern in which results show a time; nil for other types.
  static func timePattern(_ type: ElementType) -> String? {
    switch type {
    case .timestamp: "yyyy-MM-dd HH:mm:ss.SSS"
    case .datetime, .dateHour: "yyyy-MM-dd HH:mm:ss"
    case .date: "yyyy-MM-dd"
    case .time: "HH:mm:ss.SSS"
    case .second, .minute: "HH:mm:ss"
    default: nil
    }
  }

  /// `value + amount`, or `value` alone for 0.
  static func sum(_ value: String, _ amount: Int64) -> String {
    amount == 0 ? value : "(\(value) \(amount < 0 ? "-" : "+") \(amount.magnitude))"
  }

  /// `value * factor`, or `value` alone for 1.
  static func product(_ value: String, _ factor: Int64) -> String { factor == 1 ? value : "(\(value) * \(factor))" }

  private static func isControl(_ scalar: Unicode.Scalar) -> Bool {
    [.control, .lineSeparator, .paragraphSeparator].contains(scalar.properties.generalCategory)
  }

  private static func doubling(_ quote: Unicode.Scalar, in text: String) -> String {
    String(String.UnicodeScalarView(text.unicodeScalars.flatMap { $0 == quote ? [$0, $0] : [$0] }))
  }
}
