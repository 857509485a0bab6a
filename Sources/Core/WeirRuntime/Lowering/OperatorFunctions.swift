import WeirSyntax
import WeirTables

/// The functions that operators stand for when they are named, passed as arguments, or not among the kernels.
package enum OperatorFunctions {
  /// The function of an operator that is written so; nil for any other text.
  package static func name(ofSign sign: String) -> String? {
    if sign == "!" { return name(.not) }
    return sign == ":" ? name(.pair) : BinaryOperator(rawValue: sign)?.functionName
  }

  static func name(_ operation: WeirSyntax.Operator) -> String {
    switch operation {
    case .binary(let binary): binary.functionName
    case .not: "not"
    case .pair: "pair"
    }
  }

  /// The kernel of an operator; nil for operators that are computed by their function.
  package static func kernel(_ operation: BinaryOperator) -> BinaryOperation? {
    switch operation {
    case .or: .or
    case .orSign: .orSign
    case .and: .and
    case .less: .less
    case .lessOrEqual: .lessOrEqual
    case .equal: .equal
    case .greater: .greater
    case .greaterOrEqual: .greaterOrEqual
    case .notEqual: .notEqual
    case .bitOr: .bitOr
    case .bitXor: .bitXor
    case .bitAnd: .bitAnd
    case .shiftLeft: .shiftLeft
    case .shiftRight: .shiftRight
    case .add: .add
    case .subtract: .subtract
    case .multiply: .multiply
    case .divide: .divide
    case .ratio: .ratio
    case .modulo: .modulo
    case .matrixMultiply, .cast, .join, .range, .at: nil
    }
  }
}
