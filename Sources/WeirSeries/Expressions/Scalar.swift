import WeirSyntax
import WeirTables

/// One value of a time-series table or statement.
enum Scalar: Sendable, Hashable {
  case null
  /// Also a truth value, 0 or 1, and a time in ticks.
  case integer(Int64)
  case real(Double)
  case decimal(DecimalValue)
  case text(String)

  var isNull: Bool { if case .null = self { true } else { false } }

  /// Strings are equal when their bytes are.
  static func == (left: Scalar, right: Scalar) -> Bool {
    switch (left, right) {
    case (.null, .null): true
    case (.integer(let first), .integer(let second)): first == second
    case (.real(let first), .real(let second)): first == second
    case (.decimal(let first), .decimal(let second)): first == second
    case (.text(let first), .text(let second)): first.hasSameBytes(as: second)
    default: false
    }
  }

  /// The element of a vector whose values are computed with.
  init(_ values: Vector, at row: Int) {
    guard !values.isNull(at: row) else {
      self = .null
      return
    }
    switch values.storage {
    case .int64: self = .integer(values.pointer(Int64.self)[row])
    case .double: self = .real(values.pointer(Double.self)[row])
    case .wide: self = .decimal(DecimalValue(units: DecimalElements.unscaled(values, row) ?? 0, scale: values.scale))
    default: self = .text(values.text(at: row))
    }
  }

  /// As a number: a text counts as the number it begins with, 0 without one.
  var number: Double? {
    switch self {
    case .null: nil
    case .integer(let value): Double(value)
    case .real(let value): value
    case .decimal(let value): value.number
    case .text(let text): TextNumber.leading(text)
    }
  }

  /// The value in another form; a real is cut towards zero, and a text that is no time becomes null.
  func converted(to form: ValueForm, _ clock: SeriesClock) -> Scalar {
    switch (self, form) {
    case (.null, _): .null
    case (.integer(let value), .boolean): .integer(value == 0 ? 0 : 1)
    case (.integer, .integer), (.integer, .time), (.real, .real), (.text, .text): self
    case (.text(let text), .time): clock.ticks(ofMoment: text).map { .integer($0) } ?? .null
    case (.text(let text), .boolean) where text.lowercased() == "true": .integer(1)
    case (_, .real): number.map { .real($0) } ?? .null
    case (_, .decimal(let scale)): decimal(scale).map { .decimal($0) } ?? .null
    case (_, .boolean): .integer(number == 0 ? 0 : 1)
    case (.decimal(let value), .integer), (.decimal(let value), .time): .integer(value.whole)
    case (_, .integer), (_, .time): .integer(TextNumber.whole(number ?? 0))
    case (.integer(let value), .text): .text(String(value))
    case (.real(let value), .text): .text(NumberText.shortest(value))
    case (.decimal(let value), .text): .text(value.text)
    }
  }

  /// As a decimal; nil for null.
  private func decimal(_ scale: Int) -> DecimalValue? {
    switch self {
    case .null: nil
    case .integer(let value): DecimalValue(units: Int128(value), scale: 0).rescaled(to: scale)
    case .decimal(let value): value.rescaled(to: scale)
    case .real(let value): DecimalValue(NumberText.shortest(value), scale: scale)
    case .text(let text):
      DecimalValue(text, scale: scale) ?? DecimalValue(NumberText.shortest(TextNumber.leading(text)), scale: scale)
    }
  }
}

extension Vector {
  /// Adds a value to a vector of values that are computed with.
  func append(scalar: Scalar) throws {
    if let texts = self as? StringVector {
      guard case .text(let text) = scalar else { return try texts.appendText("") }
      return text.isEmpty ? try texts.appendEmptyText() : try texts.appendText(text)
    }
    switch scalar {
    case .null, .text: try append(.null(type, scale: scale))
    case .integer(let value): try append(storage == .double ? .double(Double(value)) : .long(value))
    case .real(let value): try append(.double(value))
    case .decimal(let value):
      guard value.units.magnitude < DecimalValue.unitsEnd.magnitude else {
        throw KernelError(.overflow, "Decimal math overflow")
      }
      try append(DecimalScale.cell(value.units, type, scale: scale))
    }
  }

  /// `count` times one value, in the form in which values are computed with.
  static func repeating(_ scalar: Scalar, _ form: ValueForm, count: Int) throws -> Vector {
    let one = try form.stored.empty(capacity: 1)
    try one.append(scalar: scalar)
    return count == 1 ? one : try one.repeatedRuns([0, count])
  }

  /// A vector of values in the form in which they are computed with.
  static func of(_ scalars: some Collection<Scalar>, _ form: ValueForm) throws -> Vector {
    let vector = try form.stored.empty(capacity: scalars.count)
    for scalar in scalars { try vector.append(scalar: scalar) }
    return vector
  }
}

/// Numbers in texts.
enum TextNumber {
  /// The number that a text is, blanks around it aside; nil for any other text.
  static func exact(_ text: String) -> Double? {
    if let whole = Int64(written: text) { return Double(whole) }
    let trimmed = String(text.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed())
    // `inf` and `nan` are no numbers here.
    guard trimmed.last.map({ $0.isNumber || $0 == "." }) == true else { return nil }
    return Double(trimmed)
  }

  /// The number that a text begins with; 0 when it begins with none.
  static func leading(_ text: String) -> Double {
    let trimmed = text.drop { $0 == " " }
    var best = 0.0
    var length = 0
    for end in numberEnds(trimmed) where end > length {
      guard let value = Double(trimmed.prefix(end)) else { continue }
      (best, length) = (value, end)
    }
    return best
  }

  /// Where a number at the start may end: behind its digits, behind its fraction, behind its exponent.
  private static func numberEnds(_ text: Substring) -> [Int] {
    let letters = Array(text.utf8.prefix(64))
    var ends: [Int] = []
    var index = letters.first == 43 || letters.first == 45 ? 1 : 0
    func skipDigits() { while index < letters.count, letters[index] &- 48 <= 9 { index += 1 } }
    skipDigits()
    ends.append(index)
    if index < letters.count, letters[index] == 46 {
      index += 1
      skipDigits()
      ends.append(index)
    }
    if index + 1 < letters.count, letters[index] | 32 == 101 {
      index += letters[index + 1] == 43 || letters[index + 1] == 45 ? 2 : 1
      skipDigits()
      ends.append(index)
    }
    return ends
  }

  /// A real cut towards zero; the nearest end of the range for what a BIGINT cannot hold.
  static func whole(_ value: Double) -> Int64 {
    if value.isNaN { return 0 }
    if value >= 9.2233720368547748e18 { return .max }
    if value <= -9.2233720368547748e18 { return -.max }
    return Int64(value)
  }
}
