import WeirAnalytics
import WeirSyntax
import WeirTables

// What `values (…)` refuses is refused in whole columns, too.
extension SeriesColumn {
  /// A column of an ordinary table as this one stores it.
  /// - Throws: `.range` for numbers and times out of range, `.type` for values of another kind, `.value` for too long
  ///   texts.
  func fitting(_ values: Vector, _ clock: SeriesClock) throws -> Vector {
    let storage = type.storage(clock.precision)
    if type.kind == .json { for row in 0..<values.count { try requirePlainMembers(values.text(at: row)) } }
    switch type.form {
    case .time: return try times(values, clock)
    case .text: return try type.hasNormalForm ? type.normalized(values.cast(to: .string)) : texts(values)
    case .integer: return try integers(values.type.isLiteral ? parsed(values) : values, storage.element)
    case .boolean: return try converted(values.type.isLiteral ? truths(values) : values, to: storage.element)
    case .real: return try reals(values.type.isLiteral ? parsed(values) : values, storage.element)
    case .decimal(let scale): return try decimals(values, scale, clock)
    }
  }

  /// - Throws: `.value` for a JSON object with a list or an object among its values.
  func requirePlainMembers(_ text: String) throws {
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

  /// Texts as the numbers that they are.
  private func parsed(_ texts: Vector) throws -> Vector {
    let isWhole = type.form == .integer
    return try Vector.of(
      try (0..<texts.count).map { row -> Scalar in
        if texts.isNull(at: row) { return .null }
        let text = texts.text(at: row)
        if isWhole, let number = Int64(written: text) { return .integer(number) }
        guard let number = TextNumber.exact(text) else { throw mismatch(text) }
        return isWhole ? .integer(TextNumber.whole(number)) : .real(number)
      }, type.form)
  }

  /// `true` and `false` as 1 and 0.
  private func truths(_ texts: Vector) throws -> Vector {
    try Vector.of(
      try (0..<texts.count).map { row -> Scalar in
        if texts.isNull(at: row) { return .null }
        let text = texts.text(at: row)
        guard let truth = ["true": 1, "false": 0][text.lowercased()] ?? TextNumber.exact(text) else {
          throw mismatch(text)
        }
        return .integer(truth == 0 ? 0 : 1)
      }, .boolean)
  }

  private func reals(_ values: Vector, _ storage: ElementType) throws -> Vector {
    let result = try converted(values, to: storage)
    guard storage == .float, values.type == .double else { return result }
    let numbers = result.pointer(Float.self)
    guard !(0..<result.count).contains(where: { numbers[$0].isInfinite }) else { throw outOfRange }
    return result
  }

  private func decimals(_ values: Vector, _ scale: Int, _ clock: SeriesClock) throws -> Vector {
    let result = try type.storage(clock.precision).empty(capacity: values.count)
    let numbers: Vector =
      if values.type.isFloating {
        try values.doubles()
      } else if values.type.isDecimal {
        try values.cast(to: .decimal128, scale: values.scale)
      } else {
        values.type.isIntegerLike || values.type.isTemporal ? try values.longs() : values
      }
    for row in 0..<values.count {
      let value = Scalar(numbers, at: row)
      if case .text(let text) = value, DecimalValue(text, scale: scale) == nil { throw mismatch(text) }
      try result.append(scalar: type.normalized(value.converted(to: type.form, clock)))
    }
    return result
  }

  private func mismatch(_ text: String) -> KernelError { .type("`\(text)` is no \(type.name) for `\(name)`") }

  private var outOfRange: KernelError {
    .range("a number is out of the range of `\(name)`, which is \(type.name)")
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
    let isSigned = range.lowerBound < 0
    if values.type == storage, isSigned { return values }
    if values.type.isFloating {
      let numbers = try values.cast(to: .double)
      let reals = numbers.pointer(Double.self)
      let whole = try FixedVector(.long, count: values.count)
      let target = whole.pointer(Int64.self)
      for row in 0..<values.count {
        if !reals[row].isNull, reals[row].magnitude > 9.2e18 { throw outOfRange }
        target[row] = reals[row].isNull ? .null : TextNumber.whole(reals[row])
      }
      return try integers(whole, storage)
    }
    let numbers = try converted(values, to: .long)
    let words = numbers.pointer(Int64.self)
    for row in 0..<numbers.count where !words[row].isNull {
      guard range.contains(words[row]) else { throw outOfRange }
    }
    return try numbers.cast(to: storage)
  }

  private func times(_ values: Vector, _ clock: SeriesClock) throws -> Vector {
    let ticks: Vector
    if values.type.hasDate {
      ticks = try clock.ticks(ofShown: values)
    } else if values.type.isLiteral {
      ticks = try Vector.of(
        try (0..<values.count).map { row -> Scalar in
          if values.isNull(at: row) { return .null }
          let text = values.text(at: row)
          guard let tick = clock.ticks(ofMoment: text) else { throw mismatch(text) }
          return .integer(tick)
        }, .time)
    } else {
      ticks = try converted(values, to: .long)
    }
    let numbers = ticks.pointer(Int64.self)
    for row in 0..<ticks.count where !numbers[row].isNull {
      guard numbers[row].magnitude <= clock.precision.ticksMax else { throw KernelError.timeOutOfRange }
    }
    return try clock.precision.stored(ticks)
  }

  private func texts(_ values: Vector) throws -> Vector {
    let texts = try values.cast(to: .string)
    guard type.length < DataType.lengthMax, let strings = texts as? StringVector else { return texts }
    for row in 0..<texts.count where strings.bytes(at: row).count > type.length && !type.holds(texts.text(at: row)) {
      throw KernelError.value("a text is longer than `\(name)` can hold: \(type.declaration)")
    }
    return texts
  }
}
