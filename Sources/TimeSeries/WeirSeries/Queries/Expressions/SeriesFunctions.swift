import WeirTables

/// The functions of this dialect that give a value for each row.
enum SeriesFunctions {
  private static let all = [
    ValueFunction.numbers, ValueFunction.choices, ValueFunction.texts, ValueFunction.encodings, ValueFunction.times,
    ValueFunction.shapes,
  ].reduce(into: [String: ValueFunction]()) { $0.merge($1) { first, _ in first } }

  static func knows(_ name: String) -> Bool { all[name] != nil }

  /// - Throws: `.name` for a function that does not exist, `.arguments` for a wrong number of arguments.
  static func call(_ name: String, _ arguments: [VectorExpression], _ clock: SeriesClock) throws -> VectorExpression {
    guard let function = all[name] else {
      if AggregateFunction.names.contains(name) || SequenceFunction.names.contains(name) {
        throw KernelError.value("`\(name)` reads several rows, and is not allowed here")
          .hinting("compute it in a subquery, or test an aggregate with `having`")
      }
      throw KernelError(missing: .function, "there is no function `\(name)` for time-series tables")
    }
    guard function.counts.contains(arguments.count) else {
      throw KernelError.arguments("`\(name)` does not take \(arguments.count) argument(s)")
        .hinting(SeriesFunctionDeclaration.usage(of: name))
    }
    let operands = arguments.enumerated().map { index, argument -> VectorExpression in
      guard let type = function.takes[min(index, function.takes.count - 1)] else { return argument }
      // A string keeps its own type, which may be NCHAR.
      if type == .text, argument.type.form == .text { return argument }
      return type == .timestamp ? argument.asTimestamp(clock) : argument.converted(to: type, clock)
    }
    return try function.call(operands, clock)
  }

  /// The value of a word without parentheses where no column has the name.
  static func word(_ name: String, _ clock: SeriesClock) throws -> VectorExpression? {
    if let truth = Bool(name) { return .constant(.integer(truth ? 1 : 0), .bool) }
    return ["now", "today", "timezone"].contains(name) ? try call(name, [], clock) : nil
  }

  /// Whether an argument is a unit of time such as `1s`, whatever the precision of the database.
  static func takesUnit(_ name: String, at index: Int) -> Bool {
    (name == "timediff" && index == 2) || (name == "timetruncate" && index == 1)
  }

  /// Whether an argument is converted to a string.
  static func takesString(_ name: String, at index: Int) -> Bool {
    all[name].map { $0.takes[min(index, $0.takes.count - 1)] == .text } ?? false
  }

  /// The type that holds the values of all; that of reals for integers among them.
  static func commonType(_ expressions: [VectorExpression]) -> DataType {
    let types = expressions.filter { !$0.isNull }.map(\.type)
    guard let first = types.first else { return .bigint }
    if types.allSatisfy({ $0 == first }) { return first }
    if types.contains(where: { $0.form == .text }) { return .text }
    if let decimal = DataType.commonDecimal(types) { return decimal }
    if types.contains(where: \.form.isFractional) { return .double }
    if types.contains(.bigintUnsigned) {
      func isUnsigned(_ value: VectorExpression) -> Bool {
        value.isNull || (value.known?.whole ?? value.type.integers?.lowerBound ?? -1) >= 0
      }
      if expressions.allSatisfy(isUnsigned) { return .bigintUnsigned }
      if expressions.contains(where: { $0.known?.whole ?? 0 > Int64.max }) { return .double }
    }
    return types.allSatisfy { $0.form == .time } ? .timestamp : .bigint
  }

  /// The type in which values are only compared. The form of BIGINT UNSIGNED has room for negative integers too.
  static func comparedType(_ expressions: [VectorExpression]) -> DataType {
    let forms = expressions.map(\.type.form)
    return forms.contains(.unsigned) && forms.allSatisfy(\.isInteger) ? .bigintUnsigned : commonType(expressions)
  }

  /// The expressions in the type in which they are compared.
  static func comparable(_ expressions: [VectorExpression], _ clock: SeriesClock) -> [VectorExpression] {
    let type = comparedType(expressions)
    return expressions.map { $0.converted(to: type, clock) }
  }

  /// The expressions in their common type.
  static func unified(_ expressions: some Collection<VectorExpression>, _ clock: SeriesClock) -> [VectorExpression] {
    let type = commonType(Array(expressions))
    return expressions.map { $0.converted(to: type, clock) }
  }
}

/// A function of single values: how its arguments are read, and how its call is made.
struct ValueFunction: Sendable {
  let counts: ClosedRange<Int>
  /// The types that the arguments are converted to; nil for any type. The last one holds for all further arguments.
  let takes: [DataType?]
  let call: @Sendable ([VectorExpression], SeriesClock) throws -> VectorExpression

  init(
    _ counts: ClosedRange<Int>, taking takes: [DataType?] = [nil],
    call: @escaping @Sendable ([VectorExpression], SeriesClock) throws -> VectorExpression
  ) {
    self.counts = counts
    self.takes = takes
    self.call = call
  }
}
