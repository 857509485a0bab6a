import CKernels
import WeirTables

/// The functions of this dialect that give a value for each row.
enum SeriesFunctions {
  static func knows(_ name: String) -> Bool {
    reals[name] != nil || likeArgument[name] != nil || others[name] != nil
      || ValueFunction.all[name] != nil
  }

  private static let reals: [String: @Sendable (Double) -> Double] = [
    "acos": { acos($0) }, "asin": { asin($0) }, "atan": { atan($0) }, "cos": { cos($0) }, "sin": { sin($0) },
    "tan": { tan($0) }, "sqrt": { $0.squareRoot() }, "exp": { exp($0) }, "ln": { log($0) },
    "degrees": { $0 * 180 / .pi }, "radians": { $0 * .pi / 180 },
  ]

  /// Functions whose result is of the type of their argument.
  private enum LikeArgument {
    case magnitude, sign
    case rounding(FloatingPointRoundingRule)
  }

  private static let likeArgument: [String: LikeArgument] = [
    "abs": .magnitude, "sign": .sign, "ceil": .rounding(.up), "floor": .rounding(.down),
    "round": .rounding(.toNearestOrAwayFromZero), "truncate": .rounding(.towardZero),
  ]

  /// How many arguments the other functions take.
  private static let others: [String: ClosedRange<Int>] = [
    "log": 1...2, "pow": 2...2, "mod": 2...2, "pi": 0...0, "greatest": 2...Int.max - 1,
    "least": 2...Int.max - 1, "ifnull": 2...2, "nvl": 2...2, "nullif": 2...2, "nvl2": 3...3, "if": 3...3,
    "isnull": 1...1, "isnotnull": 1...1, "coalesce": 1...Int.max - 1, "char": 1...Int.max - 1,
    "regexp_extract": 2...3, "week": 1...2, "weekofyear": 1...1, "date": 1...1, "quarter": 1...1,
    "crc32": 1...1, "bit_count": 1...1, "now": 0...0,
    "today": 0...0, "timezone": 0...0, "to_iso8601": 1...2, "to_unixtimestamp": 1...2, "timediff": 2...3,
    "timetruncate": 2...3, "weekday": 1...1, "dayofweek": 1...1, "to_char": 2...2, "to_timestamp": 2...2,
  ]

  /// What a word without parentheses stands for where no column has the name.
  static func word(_ name: String, _ clock: SeriesClock) -> VectorExpression? {
    switch name {
    case "now": VectorExpression(.timestamp, isConstant: true) { try Vector.repeating(.long($0.now), count: $0.count) }
    case "today":
      VectorExpression(.timestamp, isConstant: true) { batch in
        try Vector.repeating(.long(clock.midnight(before: batch.now)), count: batch.count)
      }
    case "timezone": .constant(.text(clock.zone.name), .text)
    case "true": .constant(.integer(1), .bool)
    case "false": .constant(.integer(0), .bool)
    default: nil
    }
  }

  /// Whether an argument is a unit of time such as `1s`, whatever the precision of the database.
  static func takesUnit(_ name: String, at index: Int) -> Bool {
    (name == "timediff" && index == 2) || (name == "timetruncate" && index == 1)
  }

  /// The type that holds the values of all; that of reals for integers among them.
  static func commonType(_ expressions: [VectorExpression]) -> DataType {
    let types = expressions.filter { !$0.isNull }.map(\.type)
    guard let first = types.first else { return .bigint }
    if types.allSatisfy({ $0 == first }) { return first }
    if types.contains(where: { $0.form == .text }) { return .text }
    if let decimal = DataType.commonDecimal(types) { return decimal }
    if types.contains(where: \.form.isFractional) { return .double }
    return types.allSatisfy { $0.form == .time } ? .timestamp : .bigint
  }

  /// - Throws: `.name` for a function that does not exist, `.arguments` for a wrong number of arguments.
  static func call(_ name: String, _ arguments: [VectorExpression], _ clock: SeriesClock) throws -> VectorExpression {
    func require(_ counts: ClosedRange<Int>) throws {
      guard counts.contains(arguments.count) else {
        throw KernelError.arguments("`\(name)` does not take \(arguments.count) argument(s)")
      }
    }
    if let function = reals[name] {
      try require(1...1)
      return .real(arguments[0].converted(to: .double, clock)) { function($0) }
    }
    if let function = likeArgument[name] {
      try require(name == "truncate" ? 2...2 : 1...(name == "round" ? 2 : 1))
      return applied(function, arguments, clock)
    }
    if let function = ValueFunction.all[name] {
      try require(function.counts)
      return function.applied(to: arguments, clock)
    }
    guard let counts = others[name] else {
      if AggregateFunction.names.contains(name) || SequenceFunction.names.contains(name) {
        throw KernelError.value("`\(name)` looks at several rows, and has no place here")
      }
      throw KernelError(.name, "there is no function `\(name)` for time-series tables")
    }
    try require(counts)
    switch name {
    case "pi": return .constant(.real(.pi), .double)
    case "log", "pow", "mod": return twoReals(name, arguments.map { $0.converted(to: .double, clock) })
    case "greatest", "least": 
      let type = commonType(arguments)
      return extreme(arguments.map { $0.converted(to: type, clock) }[...], isLeast: name == "least")
    case "ifnull", "nvl", "coalesce", "nullif", "nvl2", "if", "isnull", "isnotnull":
      return choice(name, arguments, clock)
    case "char": return letters(arguments, clock)
    case "crc32": return checksum(arguments[0])
    case "bit_count": return try bitCount(arguments[0])
    case "regexp_extract": return try extracted(arguments, clock)
    default: return try word(name, clock) ?? timeFunction(name, arguments, clock)
    }
  }

  /// - Parameter arguments: the number, and for those that round perhaps how many digits behind the point are left.
  private static func applied(
    _ function: LikeArgument, _ arguments: [VectorExpression], _ clock: SeriesClock
  ) -> VectorExpression {
    let type = arguments[0].type.isNumeric ? arguments[0].type : .double
    let value = arguments[0].converted(to: type, clock)
    let digits = arguments.count == 2 ? arguments[1].converted(to: .bigint, clock) : .constant(.integer(0), .bigint)
    switch type.form {
    case .real where arguments.count == 1:
      if case .magnitude = function { return .real(value, type) { $0.magnitude } }
      return .real(value, type) { result(function, $0, 0) }
    case .real: return .reals([value, digits], type) { result(function, $0.real(0), $0[1]) }
    case .decimal:
      return .scalars([value, digits], type) { values in
        guard case .decimal(let number) = values[0], case .integer(let digits) = values[1] else { return .null }
        return .decimal(result(function, number, Int(clamping: digits)))
      }
    default: return .integers([value, digits], type) { result(function, $0[0], $0[1]) }
    }
  }

  private static func result(_ function: LikeArgument, _ number: DecimalValue, _ digits: Int) -> DecimalValue {
    switch function {
    case .magnitude: number.units < 0 ? number.negated : number
    case .sign: DecimalValue(units: number.units.signum(), scale: 0).rescaled(to: number.scale)
    case .rounding(let rule): number.rounded(to: min(max(digits, -100), 100), rule)
    }
  }

  /// Integers stay integers, whatever the number of digits.
  private static func result(_ function: LikeArgument, _ number: Int64, _ digits: Int64) -> Int64 {
    switch function {
    case .magnitude: abs(number)
    case .sign: number.signum()
    case .rounding:
      digits >= 0 ? number : TextNumber.whole(result(function, Double(number), digits))
    }
  }

  private static func result(_ function: LikeArgument, _ number: Double, _ digits: Int64) -> Double {
    switch function {
    case .magnitude: return number.magnitude
    case .sign: return number == 0 ? 0 : number < 0 ? -1 : 1
    case .rounding(let rule):
      if digits == 0 { return number.rounded(rule) }
      let scale = pow(10, Double(digits.magnitude))
      let result = digits < 0 ? (number / scale).rounded(rule) * scale : (number * scale).rounded(rule) / scale
      return result.isFinite ? result : number
    }
  }

  private static func twoReals(_ name: String, _ arguments: [VectorExpression]) -> VectorExpression {
    switch name {
    case "log": .reals(arguments) { $0.count == 1 ? log($0.real(0)) : log($0.real(0)) / log($0.real(1)) }
    case "pow": .reals(arguments) { pow($0.real(0), $0.real(1)) }
    default: .reals(arguments) { $0.real(0).truncatingRemainder(dividingBy: $0.real(1)) }
    }
  }

  /// The least or greatest of operands of one type; null where one is null.
  private static func extreme(_ operands: ArraySlice<VectorExpression>, isLeast: Bool) -> VectorExpression {
    guard operands.count > 1 else { return operands[operands.startIndex] }
    let halves = [operands.prefix(operands.count / 2), operands.dropFirst(operands.count / 2)]
    return .sharing(halves.map { extreme($0, isLeast: isLeast) }) { pair in
      let conditions = [BinaryOperation.less, .greaterOrEqual].map { VectorExpression.condition($0, pair[0], pair[1]) }
      return .choice(conditions, (isLeast ? pair : pair.reversed()) + [.constant(.null, pair[0].type)])
    }
  }
}

/// The order of two values of one form; null comes before everything.
enum ScalarOrder {
  static func precedes(_ left: Scalar, _ right: Scalar) -> Bool {
    switch (left, right) {
    case (.null, .null), (_, .null): false
    case (.null, _): true
    case (.text(let first), .text(let second)): first.bytesPrecede(second)
    case (.integer(let first), .integer(let second)): first < second
    case (.decimal(let first), .decimal(let second)): first < second
    default: (left.number ?? 0) < (right.number ?? 0)
    }
  }
}
