import WeirAnalytics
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
  /// The string; nil for any other value.
  var letters: String? { if case .text(let text) = self { text } else { nil } }

  /// A decimal or an integer; nil for any other value.
  var exactNumber: DecimalValue? {
    switch self {
    case .decimal(let number): number
    case .integer(let number): DecimalValue(units: Int128(number), scale: 0)
    default: nil
    }
  }

  /// Strings are equal when their bytes are. An integer equals the decimal without a fraction that has its digits.
  static func == (left: Scalar, right: Scalar) -> Bool {
    switch (left, right) {
    case (.null, .null): true
    case (.integer(let first), .integer(let second)): first == second
    case (.real(let first), .real(let second)): first == second
    case (.decimal(let first), .decimal(let second)): first == second
    case (.text(let first), .text(let second)): first.hasSameBytes(as: second)
    case (.integer, .decimal), (.decimal, .integer): left.exactNumber == right.exactNumber
    default: false
    }
  }

  func hash(into hasher: inout Hasher) {
    switch self {
    case .null: hasher.combine(0 as UInt8)
    case .integer(let number): hasher.combine(number)
    case .real(let number): hasher.combine(number)
    case .decimal(let number): hasher.combine(Int64(truncatingIfNeeded: number.units))
    case .text(let text): hasher.combine(text)
    }
  }

  /// The element of a vector whose values are computed with.
  init(_ values: Vector, at row: Int) {
    switch values.storage {
    case _ where values.isNull(at: row): self = .null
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
    case .text(let text): text.withBytes(TextNumber.leading)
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
    case (_, .integer), (_, .time): .integer(max(-.max, Int64(clamping: whole ?? 0)))
    case (_, .unsigned): Scalar(whole: min(max(whole ?? 0, -Int128(Int64.max)), Int128(UInt64.max)))
    case (.integer(let value), .text): .text(String(value))
    case (.real(let value), .text): .text(NumberText.shortest(value))
    case (.decimal(let value), .text): .text(value.text)
    }
  }

  /// As a decimal; nil for null.
  private func decimal(_ scale: Int) -> DecimalValue? {
    if let exact = exactNumber?.rescaled(to: scale) ?? letters.flatMap({ DecimalValue($0, scale: scale) }) {
      return exact
    }
    return number.flatMap { DecimalValue(NumberText.shortest($0), scale: scale) }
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
    let one = try of(CollectionOfOne(scalar), form)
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
  static func exact(_ text: TextBytes) -> Double? {
    if text.prefix(3).contains(where: { $0 | 32 == UInt8(ascii: "x") || $0 | 32 == UInt8(ascii: "b") }),
      text.prefix(2).contains(48),
      let whole = Int64(written: text.string).map({ Double($0) }) ?? UInt64(written: text.string).map({ Double($0) })
    {
      return whole
    }
    let trimmed = TextEdit.trimmed(text, left: true, right: true, onlySpaces: true)
    // `inf` and `nan` are no numbers here.
    return trimmed.last ?? .max <= UInt8(ascii: "9") ? NumberScan.slowDouble(trimmed) : nil
  }

  /// The longest decimal number that a text begins with; 0 when it begins with none.
  static func leading(_ text: TextBytes) -> Double {
    let trimmed = TextEdit.trimmed(text, left: true, right: false, onlySpaces: true)
    let letters = trimmed.prefix(64).prefix { $0 &- 43 <= 14 || $0 | 32 == UInt8(ascii: "e") }
    return letters.indices.reversed().lazy.compactMap { NumberScan.slowDouble(trimmed.bytes(0..<$0 + 1)) }.first ?? 0
  }

  /// A real cut towards zero; the nearest end of the range for what a BIGINT cannot hold.
  static func whole(_ value: Double) -> Int64 {
    if value.isNaN { return 0 }
    return value.magnitude < 0x1p63 ? Int64(value) : value < 0 ? -.max : .max
  }
}

/// The order of two values of one form; null comes before everything.
enum ScalarOrder {
  static func precedes(_ left: Scalar, _ right: Scalar) -> Bool {
    switch (left, right) {
    case (_, .null): false
    case (.null, _): true
    case (.text(let first), .text(let second)): first.bytesPrecede(second)
    case (.integer(let first), .integer(let second)): first < second
    case (.decimal(let first), .decimal(let second)): first < second
    case (.integer(let first), .decimal(let second)): DecimalValue(units: Int128(first), scale: 0) < second
    case (.decimal(let first), .integer(let second)): first < DecimalValue(units: Int128(second), scale: 0)
    default: (left.number ?? 0) < (right.number ?? 0)
    }
  }
}

extension Scalar {
  /// A time; 0 for null.
  var tick: Int64 { if case .integer(let tick) = self { tick } else { exactNumber?.whole ?? 0 } }
}

/// A value in 64 bits: an integer or time, the bits of a double, or the number of a text.
typealias Word = Int64
