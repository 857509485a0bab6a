/// The way in which a conversion between two types can lose information.
enum LossRule {
  /// A value may become null or infinite.
  case range
  /// A value is kept if the opposite conversion restores it.
  case roundTrip(Warning)
  case always(Warning)
  /// A string may be unreadable, or have more than a value.
  case parsing
  /// A string may have a finer time than the type.
  case finerText

  /// Nil for a conversion that keeps all values, or that does not exist.
  /// - Parameter isCast: the script has asked for the type, and so for its rounding.
  init?(from source: ElementType, scale sourceScale: Int, to type: ElementType, scale: Int, isCast: Bool) {
    guard source != type || sourceScale > scale else { return nil }
    switch (source.category, type.category) {
    case (.literal, .literal), (.literal, .other), (.literal, .void): return nil
    case (.literal, _) where isCast: self = .parsing
    case (.literal, .temporal): self = .finerText
    case (.temporal, .temporal) where !isCast:
      let changesLine: Bool = source.isTimeOfDay != type.isTimeOfDay
      self = changesLine ? .always(type.isTimeOfDay ? .lostTime : .lostValue) : .roundTrip(.lostTime)
    case (.temporal, .temporal) where type == .nanotimestamp || type == .datetime: self = .range
    case (.integral, .integral), (.integral, .temporal), (.temporal, .integral):
      guard source.storage.width > type.storage.width else { return nil }
      self = .roundTrip(.lostValue)
    case (.floating, .integral), (.decimal, .integral): self = isCast ? .range : .roundTrip(.lostFraction)
    case (.floating, .floating) where type == .float: self = .range
    case _ where isCast: return nil
    case (.integral, .logical), (.floating, .logical), (.decimal, .logical): self = .roundTrip(.lostValue)
    case (.integral, .floating) where source.storage.width >= type.storage.width: self = .roundTrip(.lostFraction)
    case (.floating, .decimal): self = .roundTrip(.lostFraction)
    case (.decimal, .decimal) where sourceScale > scale: self = .roundTrip(.lostFraction)
    default: return nil
    }
  }

  /// The loss of one scalar; nil when it is kept.
  func loss(of value: borrowing Cell, as type: ElementType, scale: Int) throws -> Warning? {
    let own: ElementType = value.elementType
    if value.isNull { return nil }
    if own.isFloating, value.rawDouble.isNaN { return nil }
    if case .always(let kind) = self { return kind }
    let result: Cell = try value.castScalar(to: type, scale: scale)
    switch self {
    case .parsing:
      var text: String = value.text
      let isNull: Bool = result.isNull
      return text.withUTF8 { Self.loss(ofText: $0, as: type, givesNull: isNull) }
    case .finerText:
      if type.isTimeOfDay, !result.isNull, value.text.utf8.prefix(4).allSatisfy({ $0 &- 48 <= 9 }),
        try !value.castScalar(to: .date).isNull
      {
        return .lostTime
      }
      let finest: Cell = try value.castScalar(to: type.isTimeOfDay ? .nanotime : .nanotimestamp)
      return result.isNull ? nil : try LossRule.roundTrip(.lostTime).loss(of: finest, as: type, scale: 0)
    case .roundTrip(let kind):
      if result.isNull { return .lostValue }
      if own.isDecimal {
        let unit: Int128 = DecimalScale.power(value.scale - scale)
        let units: Int128 = value.unscaledDecimal
        return (type == .bool ? units == 0 || units == unit : units % unit == 0) ? nil : kind
      }
      if own.isFloating { return Self.differ(value.rawDouble, try result.asDouble(), own) ? kind : nil }
      return try result.castScalar(to: own).rawInteger == value.rawInteger ? nil : kind
    case .range, .always:
      if result.isNull { return .lostValue }
      return type == .float && result.rawDouble.isInfinite && value.rawDouble.isFinite ? .lostValue : nil
    }
  }

  /// Whether two numbers differ by more than the noise of arithmetic, as in `0.07 * 100`.
  static func differ(_ value: Double, _ kept: Double, _ type: ElementType) -> Bool {
    abs(value - kept) > min(abs(value) * (type == .float ? 2e-7 : 1e-14), 0.01)
  }

  /// `parsing` for a string whose result is known.
  static func loss(ofText text: UnsafeBufferPointer<UInt8>, as type: ElementType, givesNull: Bool) -> Warning? {
    if !givesNull, !type.isNumeric || type == .char || Loss.isPlainNumber(text) { return nil }
    var rest: Slice<UnsafeBufferPointer<UInt8>> = text.drop { $0 <= 32 }
    while let last = rest.last, last <= 32 { rest.removeLast() }
    let bytes: UnsafeBufferPointer<UInt8> = UnsafeBufferPointer(rebasing: rest)
    func spells(_ word: StaticString) -> Bool { ScalarParser.spells(bytes, word) }
    if givesNull {
      return bytes.isEmpty || spells("na") || spells("n/a") || spells("null") || spells("nan") || spells("none")
        || spells("nat") || spells("-nan") || spells("+nan") ? nil : .lostValue
    }
    guard type.isFloating else {
      return spells("true") || spells("false") || Loss.isPlainNumber(bytes) ? nil : .cutString
    }
    return Double(String(decoding: bytes, as: UTF8.self)) == nil ? .cutString : nil
  }
}

extension Loss {
  /// Whether digits follow the number that a string begins with, as in `1,234.5`. A fraction belongs to that number.
  package static func dropsDigits(of text: TextBytes, as type: ElementType) -> Bool {
    var rest: Slice<TextBytes> = text.drop { $0 <= 32 }
    func skip(_ marks: String) -> Bool {
      guard let first = rest.first, marks.utf8.contains(first) else { return false }
      rest = rest.dropFirst()
      return true
    }
    func skipInteger() {
      _ = skip("+-")
      rest = rest.drop { $0 &- 48 <= 9 }
    }
    skipInteger()
    if skip(".") { rest = rest.drop { $0 &- 48 <= 9 } }
    if type.isFloating, skip("eE") { skipInteger() }
    return rest.contains { $0 &- 48 <= 9 }
  }

  /// Whether a string has nothing but a sign, digits and one point.
  package static func isPlainNumber(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
    var hasPoint: Bool = false
    for index in bytes.indices where bytes[index] &- 48 > 9 {
      if index == 0, bytes[0] == UInt8(ascii: "-") || bytes[0] == UInt8(ascii: "+") { continue }
      guard bytes[index] == UInt8(ascii: "."), !hasPoint else { return false }
      hasPoint = true
    }
    return true
  }
}
