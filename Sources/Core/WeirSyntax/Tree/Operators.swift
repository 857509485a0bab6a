/// How tightly an operator binds; higher binds tighter. The numbers are those of the language's table.
package enum OperatorLevel: Double, Sendable, Comparable, CaseIterable {
  /// `f x`: below everything.
  ///
  /// The rules of the operators' signs, each with its level:
  ///
  /// grammar: orSign
  /// grammar: andSign
  /// grammar: comparisonSign
  /// grammar: bitOrSign
  /// grammar: bitXorSign
  /// grammar: bitAndSign
  /// grammar: shiftSign
  /// grammar: additiveSign
  /// grammar: multiplicativeSign
  /// grammar: rangeSign
  /// grammar: atSign
  case prefixCall = 0
  case or = 1
  case and = 2
  case comparison = 3
  /// In queries `in`, `like` and `between`.
  case predicate = 3.5
  case bitOr = 4
  case bitXor = 5
  case bitAnd = 6
  case shift = 7
  case additive = 8
  /// Also `{lambda}` between two operands, and every named function that stands for no operator.
  case multiplicative = 10
  case pair = 15
  case unary = 18
  case postfix = 20

  package static func < (left: OperatorLevel, right: OperatorLevel) -> Bool { left.rawValue < right.rawValue }

  /// That of a named function between two operands: `a gt 1 add 1` is `a > 1 + 1`.
  package init(ofFunction name: String) { self = OperatorLevel.ofFunctions[name] ?? .multiplicative }

  /// Those of the functions that stand for operators.
  private static let ofFunctions: [String: OperatorLevel] = {
    let others: [String: OperatorLevel] = ["pair": .pair, "union": .bitOr, "intersection": .bitAnd]
    return BinaryOperator.allCases.reduce(into: others) { levels, operation in
      // `@` alone stands at the level of an index.
      if operation != .at { levels[operation.functionName] = operation.level }
    }
  }()
}

/// The operators between two operands; the raw value is the spelling.
package enum BinaryOperator: String, Sendable, Hashable, CaseIterable {
  /// Null with anything is null.
  case orSign = "||"
  /// The word. A single null does not count.
  case or = "or"
  case and = "&&"
  case less = "<"
  case lessOrEqual = "<="
  case equal = "=="
  case greater = ">"
  case greaterOrEqual = ">="
  case notEqual = "!="
  case bitOr = "|"
  case bitXor = "^"
  case bitAnd = "&"
  case shiftLeft = "<<"
  case shiftRight = ">>"
  case add = "+"
  case subtract = "-"
  case multiply = "*"
  case matrixMultiply = "**"
  case divide = "/"
  case ratio = "\\"
  case modulo = "%"
  case cast = "$"
  case join = "<-"
  case range = ".."
  case at = "@"

  package var level: OperatorLevel {
    switch self {
    case .or, .orSign: .or
    case .and: .and
    case .less, .lessOrEqual, .equal, .greater, .greaterOrEqual, .notEqual: .comparison
    case .bitOr: .bitOr
    case .bitXor: .bitXor
    case .bitAnd: .bitAnd
    case .shiftLeft, .shiftRight: .shift
    case .add, .subtract: .additive
    case .multiply, .matrixMultiply, .divide, .ratio, .modulo, .cast, .join: .multiplicative
    case .range: .pair
    case .at: .postfix
    }
  }

  /// The name of the function that the operator stands for.
  package var functionName: String {
    switch self {
    case .or, .orSign: "or"
    case .and: "and"
    case .less: "lt"
    case .lessOrEqual: "le"
    case .equal: "eq"
    case .greater: "gt"
    case .greaterOrEqual: "ge"
    case .notEqual: "ne"
    case .bitOr: "bitOr"
    case .bitXor: "bitXor"
    case .bitAnd: "bitAnd"
    case .shiftLeft: "lshift"
    case .shiftRight: "rshift"
    case .add: "add"
    case .subtract: "sub"
    case .multiply: "mul"
    case .matrixMultiply: "dot"
    case .divide: "div"
    case .ratio: "ratio"
    case .modulo: "mod"
    case .cast: "cast"
    case .join: "join"
    case .range: "seq"
    case .at: "eachAt"
    }
  }
}

package enum UnaryOperator: String, Sendable, Hashable, CaseIterable {
  case negate = "-"
  case not = "!"
}

/// An operator used as a function.
package enum Operator: Sendable, Hashable {
  case binary(BinaryOperator)
  /// `!`
  case not
  /// `:`
  case pair

  package var spelling: String {
    switch self {
    case .binary(let operation): operation.rawValue
    case .not: "!"
    case .pair: ":"
    }
  }
}
