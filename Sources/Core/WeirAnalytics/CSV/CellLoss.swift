import WeirTables

/// The ways in which a cell of a file can differ from the value that its column gets.
package enum CellLoss: Int, CaseIterable {
  /// A cell without digits is null.
  case nulled
  /// A cell with digits is null or infinite, or loses some of them. This loss is refused.
  case unfit
  /// Words or units around a number are dropped, as in `error 404` and `1.5M`.
  case cut
  /// Digits of a number or a time are dropped.
  case rounded

  /// - Parameters:
  ///   - column: its name.
  ///   - remedy: a further way out, after a comma.
  package func loss(count: Int, column: String, type: ElementType, example: String, remedy: String = "") -> Loss {
    let kind: Warning =
      switch self {
      case .nulled, .unfit: .lostValue
      case .cut: .cutString
      case .rounded: type.isTemporal ? .lostTime : .lostFraction
      }
    return Loss(
      kind, count: count, target: "the \(type.name) column `\(column)`", example: example,
      hint: "choose another type\(type.isTemporal ? " or `format`" : "") in the schema" + remedy,
      isRefused: self == .unfit)
  }

  /// The loss of a cell that was read as a `type`; nil if the value says all that the cell does.
  package init?(
    _ bytes: UnsafeBufferPointer<UInt8>, isNull: Bool, as type: ElementType, scale: Int, pattern: TemporalPattern?,
    decimalComma: Bool = false
  ) throws {
    if isNull {
      // Zeros, as in `0000-00-00` and `0.0.0.0`, stand for a missing time, address or identifier.
      let isZero: Bool =
        !type.isNumber && bytes.first == 48 && !bytes.contains { $0 &- 49 <= 8 || $0 > 58 && !type.isTemporal }
      if isZero || Self.isMissing(bytes, as: type) { return nil }
      // An error of a spreadsheet, such as `#DIV/0!`, is no number.
      self = bytes.first != UInt8(ascii: "#") && bytes.contains { $0 &- 48 <= 9 } ? .unfit : .nulled
    } else if type.isTemporal {
      try self.init(time: bytes, as: type, pattern: pattern)
    } else if type.isNumber || type == .bool && bytes.count > 1 && bytes[0] <= 57 {
      self.init(number: bytes, as: type, scale: scale, decimalComma: decimalComma)
    } else {
      return nil
    }
  }

  /// NaN is a null of each type of numbers.
  static func isMissing(_ bytes: UnsafeBufferPointer<UInt8>, as type: ElementType) -> Bool {
    bytes.isEmpty || CellWords.isNullMark(bytes) || type.isNumber && CellKind(bytes) == .missing
  }

  /// The loss of a number that is written as `bytes`, and is not null as a `type`.
  @inline(never)
  private init?(number bytes: UnsafeBufferPointer<UInt8>, as type: ElementType, scale: Int, decimalComma: Bool) {
    // Most cells that the fast path leaves are long fractions, or have quotes or a decimal comma.
    var (marks, lastMark): (Int, Int) = (0, 0)
    for index in (bytes.first == 45 ? 1 : 0)..<bytes.count where bytes[index] &- 48 > 9 {
      (marks, lastMark) = (marks + 1, index)
    }
    if marks == 0, bytes.count <= 15 || !type.isFloating { return nil }
    if marks == 1, bytes[lastMark] == (decimalComma ? 44 : 46),
      type.isFloating ? lastMark <= 38 : bytes.count - lastMark - 1 <= scale
    {
      return nil
    }
    if type.isFloating, bytes.count > 38 || bytes.contains(where: { $0 | 32 == UInt8(ascii: "e") }),
      let value = NumberScan.slowDouble(bytes), type == .float ? Float(value).isInfinite : value.isInfinite
    {
      self = .unfit
      return
    }
    if type.isFloating, marks > 0, bytes.allSatisfy({ $0 &- 48 <= 9 || $0 &- 44 <= 2 }) { return nil }
    let isPlain: Bool = CellKind(bytes).isNumber
    // With a decimal comma, a point may stand before thousands.
    if isPlain, !decimalComma {
      guard Self.isRounded(bytes, as: type, scale: scale) else { return nil }
      self = .rounded
    } else if let number = WrittenNumber(bytes, decimalComma: decimalComma) {
      let isCut: Bool = number.hasCompany && String(decoding: bytes, as: UTF8.self).contains(where: Self.isMeaningful)
      guard isCut || number.text.withUnsafeBufferPointer({ Self.isRounded($0, as: type, scale: scale) }) else {
        return nil
      }
      self = isCut ? .cut : .rounded
    } else {
      guard !isPlain else { return nil }
      self = Loss.dropsDigits(of: bytes, as: type) ? .unfit : .cut
    }
  }

  /// A currency sign, and the notations of a negative number, say nothing that the value lacks.
  private static func isMeaningful(_ character: Character) -> Bool {
    !character.isCurrencySymbol && !character.isWhitespace && !"0123456789.,'’+-−()".contains(character)
  }

  /// A floating-point type rounds fractions by its nature, so only whole numbers count there.
  /// - Parameter text: a number as programs write it.
  private static func isRounded(_ text: UnsafeBufferPointer<UInt8>, as type: ElementType, scale: Int) -> Bool {
    if type.isFloating {
      guard text.count > 15, text.allSatisfy({ $0 != 46 && $0 <= 57 }) else { return false }
      return Int64(String(decoding: text, as: UTF8.self)).map { Double(exactly: $0) == nil } ?? false
    }
    let digits = text.prefix { $0 | 32 != UInt8(ascii: "e") }
    guard let last = digits.lastIndex(where: { $0 &- 49 <= 8 }) else { return false }
    let point: Int = digits.firstIndex(of: UInt8(ascii: ".")) ?? digits.endIndex
    let exponent: Int = Int(String(decoding: text.dropFirst(digits.count + 1), as: UTF8.self)) ?? 0
    return (last > point ? last - point : last + 1 - point) - scale > exponent
  }

  /// The loss of a time that is written as `bytes`, and is not null as a `type`.
  @inline(never)
  private init?(time bytes: UnsafeBufferPointer<UInt8>, as type: ElementType, pattern: TemporalPattern?) throws {
    if type.nanosecondsPerUnit == 1 { return nil }
    if let pattern {
      guard pattern.type != type, pattern.type.hasDate == type.hasDate, let value = pattern.parse(bytes) else {
        return nil
      }
      let stored: Int64 = try TemporalConversion.convert(value, from: pattern.type, to: type)
      guard try TemporalConversion.convert(stored, from: type, to: pattern.type) != value else { return nil }
    } else if type == .month {
      guard let day = TemporalParser.parse(bytes, as: .date), CivilDate(daysSinceEpoch: Int(day)).day != 1 else {
        return nil
      }
    } else {
      guard !type.hasDate || bytes.count >= 10,
        let clock = TemporalParser.parse(bytes, as: .nanotime) ?? DigitTime(bytes, for: type)?.nanoseconds,
        clock % type.nanosecondsPerUnit != 0
      else {
        return nil
      }
    }
    self = .rounded
  }
}

/// Counts the losses of one column in one piece of a file. It holds no references, so that a sink stays cheap to copy.
struct CellLossCounts {
  private(set) var counts: SIMD4<Int> = .zero
  private var starts: SIMD4<UInt> = .zero
  private var lengths: SIMD4<Int> = .zero

  mutating func add(_ loss: CellLoss, start: UnsafePointer<UInt8>, length: Int) {
    if counts[loss.rawValue] == 0 {
      starts[loss.rawValue] = UInt(bitPattern: start)
      lengths[loss.rawValue] = length
    }
    counts[loss.rawValue] += 1
  }

  /// The first cell with this loss.
  func first(_ loss: CellLoss) -> TextField? {
    let length: Int = lengths[loss.rawValue]
    return UnsafePointer<UInt8>(bitPattern: starts[loss.rawValue]).map {
      TextField(start: $0, count: length, end: $0 + length)
    }
  }
}
