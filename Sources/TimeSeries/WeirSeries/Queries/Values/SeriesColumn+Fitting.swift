import WeirAnalytics
import WeirHost
import WeirSyntax
import WeirTables

// The one way into a table: every value and tag is converted and checked here, alone or in a column.
extension SeriesColumn {
  /// One value as this column takes it, in the form in which values are computed with.
  /// - Parameter takesNested: whether a JSON tag may have lists and objects, as in the journals of format 2.
  /// - Throws: `.range` for numbers and times out of range, `.type` for values of another kind, `.value` for too long
  ///   texts.
  func fitting(_ value: Scalar, _ clock: SeriesClock, takesNested: Bool = false) throws -> Scalar {
    let text = value.letters
    if value.isNull || (type.form != .text && text?.utf8.count == 4 && text?.uppercased() == "NULL") { return .null }
    switch type.form {
    case .time:
      guard
        let ticks = text.map({ Int64(written: $0) ?? clock.ticks(ofText: $0) })
          ?? value.converted(to: .time, clock).tick
      else { throw mismatch(text) }
      guard ticks.magnitude <= clock.precision.ticksMax else { throw KernelError.timeOutOfRange }
      return .integer(ticks)
    case .text:
      let letters = text ?? value.converted(to: .text, clock).letters ?? ""
      guard type.hasNormalForm || type.holds(letters) else { throw tooLong }
      if type.kind == .json, !takesNested { try requirePlainMembers(letters) }
      return try type.normalized(.text(letters))
    case .boolean:
      guard let text else { return value.converted(to: .boolean, clock) }
      guard let truth = ["true": 1, "false": 0][text.lowercased()] ?? text.withBytes(TextNumber.exact) else {
        throw mismatch(text)
      }
      return .integer(truth == 0 ? 0 : 1)
    case .real:
      guard let number = text.map({ $0.withBytes(TextNumber.exact) }) ?? value.number else { throw mismatch(text) }
      guard number.isFinite, type.kind != .float || Float(number).isFinite else { throw outOfRange }
      return .real(DataType.storable(number, isFloat: type.kind == .float))
    case .decimal(let scale):
      guard let text else { return try type.normalized(value.converted(to: type.form, clock)) }
      guard let number = DecimalValue(text, scale: scale) else { throw mismatch(text) }
      return try type.normalized(.decimal(number))
    case .integer, .unsigned:
      guard let number = text.map({ $0.withBytes(TextNumber.exact) }) ?? value.number else { throw mismatch(text) }
      let exact: Int128? =
        switch value {
        case .integer(let exact): Int128(exact)
        case .decimal(let exact): exact.rescaled(to: 0).units
        case .text(let text):
          Int64(written: text).map { Int128($0) } ?? UInt64(written: text).map { Int128($0) }
            ?? DecimalValue(text, scale: 0)?.units
        default: nil
        }
      let whole = exact ?? TextNumber.wide(number.rounded(.toNearestOrAwayFromZero))
      guard !number.isNaN, type.holds(whole) else { throw outOfRange }
      return Scalar(whole: whole)
    }
  }

  /// A column of an ordinary table as this one stores it. Kernels convert numbers, times and plain strings; a real for
  /// an integer is cut, as by `cast`. All else goes value by value.
  /// - Throws: as for one value.
  func fitting(_ values: Vector, _ clock: SeriesClock) throws -> Vector {
    let (storage, isText) = (type.storage(clock.precision), values.type.isLiteral)
    switch type.form {
    case .text where !type.hasNormalForm: return try texts(values)
    case .time where !isText: return try times(values, clock)
    case .integer where !isText, .unsigned where !isText: return try integers(values, storage.element)
    case .boolean where !isText: return try converted(values, to: storage.element)
    case .real where !isText: return try reals(values, storage.element)
    default: break
    }
    let given: Vector =
      if type.kind == .varbinary, values.type == .blob {
        try VectorExpression.column(0, .bytes).converted(to: type, clock)
          .values(RowBatch([try values.cast(to: .string)], count: values.count, now: 0))
      } else if type.form == .text || isText {
        try values.cast(to: .string)
      } else if values.type.isFloating {
        try values.doubles()
      } else if values.type.isDecimal {
        try values.cast(to: .decimal128, scale: values.scale)
      } else {
        values.type.isIntegerLike || values.type.isTemporal ? try values.longs() : values
      }
    var result = try storage.empty(capacity: values.count)
    for row in 0..<values.count {
      try Interruption.check(atRow: row)
      try type.append(try fitting(Scalar(given, at: row), clock), to: &result, clock.precision)
    }
    return result
  }

  /// Whether a value can be stored as it is, where the clocks show UTC: `fitting` would neither change nor refuse it.
  func holdsUnchanged(_ value: borrowing Cell, _ precision: TimePrecision) -> Bool {
    guard value.isScalar, value.elementType == type.storage(precision).element else { return false }
    switch type.kind {
    case .timestamp:
      let step = precision.unitsPerTick
      return value.isNull || value.rawInteger % step == 0 && abs(value.rawInteger / step) <= precision.ticksMax
    case .integer(_, let isSigned): return isSigned || value.isNull || type.holds(Int128(value.rawInteger))
    case .bool, .float, .double: return true
    case .varchar, .nchar: return type.length == DataType.lengthMax
    case .decimal, .json, .varbinary, .geometry, .session: return false
    }
  }

  /// - Throws: `.value` for a JSON object with a list or an object among its values.
  private func requirePlainMembers(_ text: String) throws {
    // `normalized` reports a text that is no JSON object.
    guard case .object(let members)? = try? JSONParser.document(text) else { return }
    for member in members {
      switch member.value {
      case .array, .object:
        throw KernelError.value("`\(member.name)` in `\(name)` is a list or object: a JSON tag has plain values")
      default: continue
      }
    }
  }

  private func reals(_ values: Vector, _ storage: ElementType) throws -> Vector {
    let result = try converted(values, to: storage)
    guard storage == .float, values.type == .double else { return result }
    let numbers = result.pointer(Float.self)
    guard !(0..<result.count).contains(where: { numbers[$0].isInfinite }) else { throw outOfRange }
    return result
  }

  private func mismatch(_ text: String?) -> KernelError {
    KernelError(
      .type, "`\(text ?? "")` is not a valid \(type.name) for `\(name)`", cause: .unfitValue(typeCode: UInt8(type.clientCode)))
      .hinting(type.form == .time ? KernelError.timestampHint : "give `\(name)` a value of type \(type.name)")
  }

  private var tooLong: KernelError {
    KernelError(.value, "a string is longer than `\(name)` can hold: \(type.declaration)", rule: .valueLength)
      .hinting("shorten it, or increase the length with `alter table … modify column` or `modify tag`")
  }

  private var outOfRange: KernelError {
    KernelError(
      .range, "a number is out of the range of `\(name)`, which is \(type.name)",
      cause: .overflowingValue(typeCode: UInt8(type.clientCode)))
  }

  /// - Throws: `.type` where a value gets lost.
  private func converted(_ values: Vector, to storage: ElementType) throws -> Vector {
    let result = try values.converted(to: storage, scale: 0)
    guard values.type != storage, result.hasNull else { return result }
    for row in 0..<result.count where result.isNull(at: row) && !values.isNull(at: row) {
      throw values.type.isNumeric ? outOfRange : mismatch(values.text(at: row))
    }
    return result
  }

  private func integers(_ values: Vector, _ storage: ElementType) throws -> Vector {
    guard let range = type.integers else { return try converted(values, to: storage) }
    if values.type == storage, range.lowerBound < 0 { return values }
    if values.type.isFloating || values.type.isDecimal {
      return try wholes(of: values, in: range).packed(as: storage)
    }
    let numbers = try converted(values, to: .long)
    let words = numbers.pointer(Int64.self)
    let (least, greatest) = (Int64(clamping: range.lowerBound), Int64(clamping: range.upperBound))
    for row in 0..<numbers.count where !words[row].isNull {
      guard words[row] >= least, words[row] <= greatest else { throw outOfRange }
    }
    return try numbers.packed(as: storage)
  }

  /// Reals or decimals, cut to integers of the form `.unsigned`.
  private func wholes(of values: Vector, in range: ClosedRange<Int128>) throws -> Vector {
    let numbers = try values.type.isFloating ? values.doubles() : values.cast(to: .decimal128, scale: values.scale)
    let result = try FixedVector(.decimal128, count: values.count)
    let target = result.pointer(Int128.self)
    for row in 0..<values.count {
      let whole = Scalar(numbers, at: row).whole
      guard whole.map(range.contains) != false else { throw outOfRange }
      target[row] = whole ?? .null
    }
    return result
  }

  private func times(_ values: Vector, _ clock: SeriesClock) throws -> Vector {
    let ticks = values.type.hasDate ? try clock.ticks(ofShown: values) : try converted(values, to: .long)
    let (numbers, limit) = (ticks.pointer(Int64.self), clock.precision.ticksMax.magnitude)
    // A time beyond the years of NANOTIMESTAMP has become null.
    for row in 0..<ticks.count where numbers[row].magnitude > limit {
      guard numbers[row].isNull, values.isNull(at: row) else { throw KernelError.timeOutOfRange }
    }
    return try clock.precision.stored(ticks)
  }

  private func texts(_ values: Vector) throws -> Vector {
    let texts = try values.cast(to: .string)
    guard type.length < DataType.lengthMax, let strings = texts as? StringVector else { return texts }
    for row in 0..<texts.count where strings.bytes(at: row).count > type.length && !type.holds(texts.text(at: row)) {
      throw tooLong
    }
    return texts
  }
}
