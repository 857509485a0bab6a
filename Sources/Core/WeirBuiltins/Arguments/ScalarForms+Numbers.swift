import CKernels
import WeirAnalytics
import WeirRuntime
import WeirTables

extension Call {
  /// The words of an argument; those of `.missing` after the last one.
  @inline(__always)
  func words(_ index: Int) -> RawCell { index < count ? arguments[index].raw : Cell.missing.raw }
}

extension RawCell {
  @inline(__always) var isFloating: Bool { tag == Cell.doubleTag || tag == Cell.floatTag }

  /// The stored integer of an inline scalar.
  @inline(__always) var integer: Int64 { Int64(bitPattern: bits) }

  /// A BOOL, integer or float as a DOUBLE, null as null; nil for other values, which include decimals.
  @inline(__always)
  var number: Double? {
    if isFloating { return Double(bitPattern: bits) }
    if let wholeNumber { return Double(wholeNumber) }
    guard tag >= Cell.boolTag, tag <= Cell.longTag else { return nil }
    return isNullScalar ? .null : Double(integer)
  }

  /// The value of an INT or LONG that is not null.
  var wholeNumber: Int64? {
    tag == Cell.intTag && integer != Int64(Int32.min) || tag == Cell.longTag && integer != .min ? integer : nil
  }

  /// The value of a BOOL that is not null.
  var truth: Bool? { tag == Cell.boolTag && bits <= 1 ? bits == 1 : nil }

  /// Whether this is an inline scalar of a type, and so neither `NULL` nor `DFLT`.
  var isTyped: Bool { kindByte != 0 && kindByte <= ElementType.decimal64.rawValue }

  /// - Precondition: the value is an inline scalar.
  var isNullScalar: Bool {
    if isFloating { return Double(bitPattern: bits).isNull }
    if tag == Cell.intTag || tag == Cell.longTag { return wholeNumber == nil }
    return Cell(owning: self).isNull
  }
}

// Functions of numbers. Decimals go to the bodies, where their rounding depends on `LegacyRules`.
extension ScalarForms {
  /// As `ElementMath.map`: null stays null, and a result that is not finite becomes null.
  @inline(__always)
  static func mapping(_ argument: RawCell, _ body: (Double) -> Double) -> RawCell? {
    guard let value = argument.number else { return nil }
    return Cell.double(value.isNull ? .null : body(value).orNull).raw
  }

  static func round(_ call: borrowing Call) -> RawCell? {
    guard let digits = call.words(1).wholeNumber, digits >= 0, digits <= 10, let value = call.words(0).number else {
      return nil
    }
    guard digits > 0 else {
      let whole: RawCell = rounded(call.words(0), .toNearestOrAwayFromZero)
      return whole.isMissing ? nil : whole
    }
    var factor: Double = 10
    for _ in 1..<digits { factor *= 10 }
    return Cell.double(Rounding.rounded(value, factor: factor)).raw
  }

  static func signum(_ call: borrowing Call) -> RawCell? {
    guard let value = call.words(0).number else { return nil }
    let sign: Int32 = value.isNull || value.isNaN ? .min : value > 0 ? 1 : value < 0 ? -1 : 0
    return Cell.int(sign).raw
  }

  static func signBit(_ call: borrowing Call) -> RawCell? {
    guard let value = call.words(0).number else { return nil }
    return value.isNull ? Cell.null(.bool).raw : Cell.bool(value.sign == .minus).raw
  }

  /// `log(X, Y)`.
  static func logarithm(_ call: borrowing Call) -> RawCell? {
    guard let base = call.words(1).number, base > 0, base != 1 else { return nil }
    return mapping(call.words(0)) { base == 10 ? log10($0) : base == 2 ? log2($0) : log($0) / log(base) }
  }

  static func negated(_ call: borrowing Call) -> RawCell? {
    let argument: RawCell = call.words(0)
    guard argument.isFloating || argument.tag == Cell.intTag || argument.tag == Cell.longTag else { return nil }
    guard !argument.isNullScalar else { return argument }
    if argument.tag == Cell.floatTag { return .float(rounding: 0 - Double(bitPattern: argument.bits)) }
    let bits: UInt64 = argument.isFloating ? (0 - Double(bitPattern: argument.bits)).bitPattern : 0 &- argument.bits
    return RawCell(tag: argument.tag, bits: bits)
  }

  static func bitNot(_ call: borrowing Call) -> RawCell? {
    call.words(0).wholeNumber.map { RawCell(tag: call.words(0).tag, bits: UInt64(bitPattern: ~$0)) }
  }

  /// `clip` of three numbers that are not null, where the limits are no wider than the value.
  static func clipped(_ call: borrowing Call) -> RawCell? {
    let (value, low, high) = (call.words(0), call.words(1), call.words(2))
    if let whole = value.wholeNumber, let least = low.wholeNumber, let most = high.wholeNumber {
      guard low.tag <= value.tag, high.tag <= value.tag else { return nil }
      return RawCell(tag: value.tag, bits: UInt64(bitPattern: min(max(whole, least), most)))
    }
    guard value.tag == Cell.doubleTag, let number = value.number, let least = low.number, let most = high.number,
      least > .null, most > .null
    else { return nil }
    guard number > .null else { return number.isNull ? Cell.double(.null).raw : nil }
    let raised: Double = least < number ? number : least
    return Cell.double(raised < most ? raised : most).raw
  }

  /// `maxIgnoreNull` and `minIgnoreNull` of two INT, LONG or DOUBLE of one type.
  static func extreme(_ call: borrowing Call, isMaximum: Bool) -> RawCell? {
    let (left, right) = (call.words(0), call.words(1))
    guard left.tag == right.tag else { return nil }
    let prefersLeft: Bool
    if left.tag == Cell.doubleTag, let first = left.number, let second = right.number, first.isFinite, second.isFinite {
      prefersLeft = isMaximum ? second < first : first < second
    } else {
      guard left.tag == Cell.intTag || left.tag == Cell.longTag else { return nil }
      prefersLeft = isMaximum ? right.integer < left.integer : left.integer < right.integer
    }
    return right.isNullScalar || prefersLeft && !left.isNullScalar ? left : right
  }

  /// `cast` to a number or a time, with the type as a constant such as `INT`.
  static func cast(_ call: borrowing Call) -> RawCell? {
    guard let code = call.words(1).wholeNumber.flatMap(UInt8.init(exactly:)), let type = ElementType(rawValue: code)
    else { return nil }
    return type.isNumeric ? converted(call, to: type) : type.isTemporal ? time(call, as: type) : nil
  }

  /// A conversion among BOOL, integers and floats, or of a time or decimal to a number, that loses no value.
  static func converted(_ call: borrowing Call, to type: ElementType) -> RawCell? {
    let value: RawCell = call.words(0)
    guard value.isTyped, let own = ElementType(rawValue: value.kindByte),
      own.isNumeric || own.isTemporal || own.isDecimal && type == .double,
      let result = try? call[0].castScalar(to: type).intoRaw()
    else { return nil }
    // The conversion of NaN depends on `LegacyRules`.
    if result.isFloating, Double(bitPattern: result.bits).isNaN { return nil }
    guard !value.isNullScalar, type != .bool else { return result }
    guard !result.isNullScalar else { return nil }
    let isKept: Bool =
      result.isFloating ? Double(bitPattern: result.bits).isFinite : own.isFloating || result.bits == value.bits
    return isKept ? result : nil
  }
}

// Random numbers. Each form draws as its body does for a count of 1.
extension ScalarForms {
  static func uniformDraw(_ call: borrowing Call) -> RawCell? {
    let limit: RawCell = call.words(0)
    guard call.count == 1 else { return nil }
    if let bound = limit.wholeNumber, bound > 0 {
      return RawCell(tag: limit.tag, bits: call.session.random.next(below: UInt64(bound)))
    }
    guard limit.tag == Cell.doubleTag, let bound = limit.number, bound > 0, bound.isFinite else { return nil }
    return Cell.double(call.session.random.nextUnit() * bound).raw
  }

  static func draw(from distribution: Distribution, _ call: borrowing Call) -> RawCell {
    Cell.double(Sampler(distribution).next(&call.session.random)).raw
  }
}

// Searches in a short vector.
extension ScalarForms {
  /// A longer list is left to the kernel.
  private static var listCountMax: Int { 32 }

  /// Whether the membership of an integer, time or string in a list of its type equals `answer`. Declines a null.
  static func membership(_ call: borrowing Call, _ answer: Bool) -> RawCell? {
    let (value, list) = (call.words(0), call.words(1))
    if list.kindByte == HeapKind.dictionary.byte || list.kindByte == HeapKind.set.byte {
      return InOperator.isKey(call[0], of: call[1]).map { Cell.bool($0 == answer).raw }
    }
    guard list.kindByte == HeapKind.vector.byte, value.isTyped || value.kindByte == HeapKind.string.byte else {
      return nil
    }
    let isFound: Bool? = list.withObject(as: Vector.self) { vector in
      guard vector.count <= listCountMax else { return nil }
      guard value.isPlain else { return contains(value.withObject(as: StringObject.self) { $0.value }, vector) }
      guard vector.scalarTag == value.tag, vector.storage.isFixedWidth, !value.isNullScalar,
        value.tag < Cell.floatTag
      else { return nil }
      return (0..<Int64(vector.count)).contains { list.scalar(at: $0)?.bits == value.bits }
    }
    return isFound.map { Cell.bool($0 == answer).raw }
  }

  private static func contains(_ text: String, _ list: Vector) -> Bool? {
    guard !text.isEmpty else { return nil }
    if list.storage == .symbol {
      let symbols: SymbolVector = unsafeDowncast(list, to: SymbolVector.self)
      return (0..<list.count).contains { symbols.symbol(at: $0).hasSameBytes(as: text) }
    }
    guard list.storage == .string, list.type == .string else { return nil }
    let strings: StringVector = unsafeDowncast(list, to: StringVector.self)
    var text: String = text
    return text.withUTF8 { bytes in (0..<list.count).contains { strings.bytes(at: $0).elementsEqual(bytes) } }
  }
}

// Functions of nulls.
extension ScalarForms {
  /// `ifNull` and `ifValid`.
  static func choice(_ call: borrowing Call, takesSecondForNull: Bool) -> RawCell? {
    guard call.words(0).isTyped, call.words(1).isTyped else { return nil }
    return call.words(call.words(0).isNullScalar == takesSecondForNull ? 1 : 0)
  }

  /// `nullFill`, where the replacement has the type of the value, or is an INT for a LONG or DOUBLE.
  static func filled(_ call: borrowing Call) -> RawCell? {
    let (value, replacement) = (call.words(0), call.words(1))
    guard value.isTyped else { return nil }
    guard value.isNullScalar, value.tag != replacement.tag else { return value.isNullScalar ? replacement : value }
    guard replacement.tag == Cell.intTag, let whole = replacement.wholeNumber else { return nil }
    return value.tag == Cell.longTag
      ? Cell.long(whole).raw : value.tag == Cell.doubleTag ? Cell.double(Double(whole)).raw : nil
  }

  /// `nullIf` of two integers or finite doubles of one type.
  static func nullIfEqual(_ call: borrowing Call) -> RawCell? {
    let (value, other) = (call.words(0), call.words(1))
    guard value.tag == other.tag else { return nil }
    if value.tag == Cell.intTag { return value.bits == other.bits ? Cell.int(Int32.min).raw : value }
    if value.tag == Cell.longTag { return value.bits == other.bits ? Cell.long(Int64.min).raw : value }
    guard value.tag == Cell.doubleTag, let number = value.number, number.isFinite else { return nil }
    return number == other.number ? Cell.double(.null).raw : value
  }

  /// `coalesce` of scalars of one type.
  static func firstValid(_ call: borrowing Call) -> RawCell? {
    var result: RawCell = call.words(call.count - 1)
    guard result.isTyped else { return nil }
    for index in (0..<call.count - 1).reversed() {
      guard call.words(index).tag == result.tag else { return nil }
      if !call.words(index).isNullScalar { result = call.words(index) }
    }
    return result
  }

  static func isNanInf(_ call: borrowing Call) -> RawCell? {
    guard let value = call.words(0).number, let includesNull = call.count < 2 ? false : call.words(1).truth else {
      return nil
    }
    return Cell.bool(!value.isFinite || includesNull && value.isNull).raw
  }

  static func nanInfFilled(_ call: borrowing Call) -> RawCell? {
    guard call.words(0).tag == Cell.doubleTag, let value = call.words(0).number, let fill = call.words(1).number else {
      return nil
    }
    return Cell.double(value.isFinite ? value : fill.nullIfNaN).raw
  }
}
