/// The binary operators, and functions that are computed as one (`max`, `min` of two arguments).
package enum BinaryOperation: UInt8, Sendable, CaseIterable {
  case add, subtract, multiply
  /// `/`; integers are divided with rounding towards minus infinity.
  case divide
  /// `\`; always floating-point.
  case ratio
  /// `%`; the result has the sign of the divisor.
  case modulo
  case less, lessOrEqual, equal, greater, greaterOrEqual, notEqual
  /// `orSign` is null when a side is; `or` ignores a single null.
  case and, or, orSign, xor
  case bitAnd, bitOr, bitXor, shiftLeft, shiftRight
  /// The smaller or larger of two values; null only when both are null.
  case minimum, maximum
  case power
  /// The operations that order their operands, in the form that gives null where an operand is null.
  case lessOrNull, lessOrEqualOrNull, greaterOrNull, greaterOrEqualOrNull, minimumOrNull, maximumOrNull

  /// The operator as scripts write it.
  package var spelling: String {
    switch self {
    case .add: "+"
    case .subtract: "-"
    case .multiply: "*"
    case .divide: "/"
    case .ratio: "\\"
    case .modulo: "%"
    case .less, .lessOrNull: "<"
    case .lessOrEqual, .lessOrEqualOrNull: "<="
    case .equal: "=="
    case .greater, .greaterOrNull: ">"
    case .greaterOrEqual, .greaterOrEqualOrNull: ">="
    case .notEqual: "!="
    case .and: "&&"
    case .or: "or"
    case .orSign: "||"
    case .xor: "xor"
    case .bitAnd: "&"
    case .bitOr: "|"
    case .bitXor: "^"
    case .shiftLeft: "<<"
    case .shiftRight: ">>"
    case .minimum, .minimumOrNull: "min"
    case .maximum, .maximumOrNull: "max"
    case .power: "pow"
    }
  }

  /// The name of the equivalent function, for errors.
  package var functionName: String {
    switch self {
    case .add: "add"
    case .subtract: "sub"
    case .multiply: "mul"
    case .divide: "div"
    case .ratio: "ratio"
    case .modulo: "mod"
    case .less, .lessOrNull: "lt"
    case .lessOrEqual, .lessOrEqualOrNull: "le"
    case .equal: "eq"
    case .greater, .greaterOrNull: "gt"
    case .greaterOrEqual, .greaterOrEqualOrNull: "ge"
    case .notEqual: "ne"
    case .and: "and"
    case .or, .orSign: "or"
    case .bitAnd: "bitAnd"
    case .bitOr: "bitOr"
    case .bitXor: "bitXor"
    case .shiftLeft: "lshift"
    case .shiftRight: "rshift"
    case .xor, .minimum, .maximum, .minimumOrNull, .maximumOrNull, .power: spelling
    }
  }

  package var isComparison: Bool {
    switch self {
    case .less, .lessOrEqual, .equal, .greater, .greaterOrEqual, .notEqual: true
    case .lessOrNull, .lessOrEqualOrNull, .greaterOrNull, .greaterOrEqualOrNull: true
    default: false
    }
  }

  package var isLogical: Bool {
    switch self {
    case .and, .or, .orSign, .xor: true
    default: false
    }
  }

  package var isBitwise: Bool {
    switch self {
    case .bitAnd, .bitOr, .bitXor, .shiftLeft, .shiftRight: true
    default: false
    }
  }

  /// The comparison that gives the same answer with its operands exchanged.
  package var mirrored: BinaryOperation {
    switch self {
    case .less: .greater
    case .lessOrEqual: .greaterOrEqual
    case .greater: .less
    case .greaterOrEqual: .lessOrEqual
    case .lessOrNull, .lessOrEqualOrNull, .greaterOrNull, .greaterOrEqualOrNull: base.mirrored.propagatingNulls
    default: self
    }
  }

  /// The result of a comparison, when the left operand is less than (-1), equal to (0) or greater than (1) the right
  /// one.
  package func holds(_ order: Int) -> Bool {
    switch base {
    case .less: order < 0
    case .lessOrEqual: order <= 0
    case .equal: order == 0
    case .greater: order > 0
    case .greaterOrEqual: order >= 0
    default: order != 0
    }
  }
}
