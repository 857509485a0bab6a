import WeirAnalytics
import WeirRuntime
import WeirTables

// The operators as functions, comparison and logic.
extension StandardCatalog {
  static let operators: [Builtin] =
    arithmeticOperators + comparisonOperators + logicalOperators + bitwiseOperators + comparisons + choices

  /// A function of two parameters that is an operator by name.
  @inline(never)
  private static func binary(
    _ name: String, _ operation: BinaryOperation, aliases: [String] = [], parameters: String = "X, Y"
  ) -> Builtin {
    Builtin("\(name)(\(parameters))", aliases: aliases, operation: operation, rowwiseFrom: 2) { call in
      try OperatorKernel.apply(call.session.configured(operation), call[0], call[1])
    }
  }

  static let arithmeticOperators: [Builtin] = [
    binary("add", .add),
    binary("sub", .subtract),
    binary("mul", .multiply),
    binary("div", .divide),
    binary("ratio", .ratio),
    binary("mod", .modulo),
    Builtin("neg(X)", rowwiseFrom: 1) { call in
      try OperatorKernel.negate(call[0])
    }.onScalars { ScalarForms.negated($0) },
    Builtin("seq(start, end)") { call in try OperatorKernel.range(call[0], call[1]) }.onRows(.numbering),
    Builtin("pair(a, b)") { call in
      .pair(try Pairing.pair(call[0], call[1]))
    },
    Builtin("dot(X, Y)") { call in try MatrixProduct.product(call[0], call[1], threads: call.session.host.threads) },
  ]

  static let comparisonOperators: [Builtin] = [
    binary("lt", .less),
    binary("le", .lessOrEqual),
    binary("gt", .greater),
    binary("ge", .greaterOrEqual),
    binary("eq", .equal),
    binary("ne", .notEqual),
  ]

  static let logicalOperators: [Builtin] = [
    binary("and", .and),
    binary("or", .or),
    binary("xor", .xor),
    Builtin("not(X)", rowwiseFrom: 1) { call in try OperatorKernel.not(call[0]) }
      .onScalars { call in call.words(0).truth.map { Cell.bool(!$0).raw } },
  ]

  static let bitwiseOperators: [Builtin] = [
    binary("bitAnd", .bitAnd),
    binary("bitOr", .bitOr),
    binary("bitXor", .bitXor),
    binary("intersection", .bitAnd),
    Builtin("union(X, Y)") { call in
      for place in 0..<2 where call[place].heapKind != .set {
        throw call.expected(
          place, "a set",
          hint: "write `distinct(join(X, Y))` for the values of two vectors, `bitOr(X, Y)` for the bits")
      }
      return try OperatorKernel.apply(.bitOr, call[0], call[1])
    },
    binary("symmetricDifference", .bitXor),
    binary("lshift", .shiftLeft, parameters: "X, a"),
    binary("rshift", .shiftRight, parameters: "X, a"),
    Builtin("bitNot(X)", rowwiseFrom: 1)
    { call in try BitwiseNot.apply(call[0]) }.onScalars { ScalarForms.bitNot($0) },
  ]
}
