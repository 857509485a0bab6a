/// A format of temporal values, such as `dd-MM-yyyy` or `yyyyMMddHHmmss`.
///
/// The letters `y M d H h m s a S n` stand for parts of the value; other characters for themselves.
/// - Source: DolphinDB documentation, `temporalParse` and the formats of temporal values.
package struct TemporalPattern: Sendable {
  enum Part: Sendable, Equatable {
    case year, month, monthName, day, hour, hour12, minute, second, half, millisecond, microsecond, nanosecond
  }

  struct Element: Sendable {
    /// Nil for a byte that stands for itself.
    var part: Part?
    /// Letters of the part.
    var width = 0
    var literal: UInt8 = 0
    /// The next element is a part too, so only the width tells where this one ends.
    var hasFixedWidth = false
  }

  let elements: [Element]
  /// The type of parsed values.
  package let type: ElementType

  /// - Throws: `.value` for a letter repeated an unsupported number of times.
  package init(_ format: String) throws {
    var elements: [Element] = []
    let bytes = Array(format.utf8)
    var index = 0
    while index < bytes.count {
      let letter = bytes[index]
      var end = index + 1
      if TemporalPattern.isPart(letter) {
        while end < bytes.count, bytes[end] == letter { end += 1 }
        if elements.last?.part != nil { elements[elements.count - 1].hasFixedWidth = true }
        // DolphinDB takes `sss` for `ss`.
        let width = letter == UInt8(ascii: "s") && end - index == 3 ? 2 : end - index
        elements.append(Element(part: try TemporalPattern.part(letter, width: width, format), width: width))
      } else {
        elements.append(Element(literal: letter))
      }
      index = end
    }
    guard elements.contains(where: { $0.part != nil }) else {
      throw KernelError.value("Invalid temporal format: '\(format)'.")
    }
    self.elements = elements
    type = TemporalPattern.type(of: elements.compactMap(\.part))
  }

  /// The format of the values of a column.
  /// - Throws: `.type` when it does not fit the type; `.value` for a date without a month or year: in `yyyy-mm-dd`,
  ///   `mm` are minutes.
  package init(_ format: String, for type: ElementType) throws {
    try self.init(format)
    _ = try TemporalConversion.convert(0, from: self.type, to: type)
    let parts = elements.compactMap(\.part)
    let hasMonth = parts.contains(.month) || parts.contains(.monthName)
    guard hasMonth || !parts.contains(.day), parts.contains(.year) || !hasMonth else {
      let missing = hasMonth ? "year" : "month"
      throw KernelError.value("the format '\(format)' has no \(missing); write yyyy-MM-dd HH:mm:ss.SSS")
    }
  }

  private static func isPart(_ byte: UInt8) -> Bool { "yMdHhmsaSn".utf8.contains(byte) }

  private static func part(_ letter: UInt8, width: Int, _ format: String) throws -> Part {
    let names = ["y": 4, "M": 4, "d": 2, "H": 2, "h": 2, "m": 2, "s": 2, "a": 2]
    let name = String(decoding: [letter], as: UTF8.self)
    if let most = names[name], width > most || name == "y" && width == 3 {
      throw KernelError.value("Invalid temporal format: '\(format)'.")
    }
    switch name {
    case "y": return .year
    case "M": return width >= 3 ? .monthName : .month
    case "d": return .day
    case "H": return .hour
    case "h": return .hour12
    case "m": return .minute
    case "s": return .second
    case "a": return .half
    case "S":
      guard width == 3 else {
        throw KernelError.value("Invalid temporal format: '\(format)'. Millisecond (S) must have three digits.")
      }
      return .millisecond
    default:
      guard width == 6 || width == 9 else {
        throw KernelError.value("Invalid temporal format: '\(format)'. Nanosecond (n) must have six or nine digits.")
      }
      return width == 6 ? .microsecond : .nanosecond
    }
  }

  /// The coarsest type that holds all parts.
  private static func type(of parts: [Part]) -> ElementType {
    let hasDay = parts.contains(.day)
    let hasMonth = parts.contains(.month) || parts.contains(.monthName)
    let hasDate = hasDay || hasMonth || parts.contains(.year)
    let fine = parts.contains(.nanosecond) || parts.contains(.microsecond)
    if fine { return hasDate ? .nanotimestamp : .nanotime }
    if parts.contains(.millisecond) { return hasDate ? .timestamp : .time }
    if parts.contains(.second) { return hasDate ? .datetime : .second }
    if parts.contains(.minute) { return hasDate ? .datetime : .minute }
    if parts.contains(.hour) || parts.contains(.hour12) { return hasDate ? .dateHour : .second }
    return hasDay || !hasMonth ? .date : .month
  }

  /// The year for two digits: 00 to 39 are 2000 to 2039, 40 to 99 are 1940 to 1999.
  package static func fullYear(_ year: Int) -> Int { year < 40 ? 2000 + year : 1900 + year }

  /// The first three letters of a name are its abbreviation.
  static let monthNames: [[UInt8]] =
    "JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER".utf8.split(separator: 32)
    .map { Array($0) }
}
