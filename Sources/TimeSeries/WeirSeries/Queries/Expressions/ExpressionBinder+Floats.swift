import WeirSyntax
import WeirTables

// A FLOAT is computed with as a DOUBLE, in which 20.3 is 20.299999237060547. Its digits have to come from the FLOAT.
extension ExpressionBinder {
  /// The operand of a cast. For a string, a FLOAT gets 6 significant digits and a DOUBLE 15, as in TDengine.
  func digits(of operand: VectorExpression, castTo type: DataType) -> VectorExpression {
    guard type.isPlainText || type.kind == .varbinary, operand.type.form == .real, !legacy.widensFloatDigits else {
      return operand
    }
    let count: Int = operand.type.kind == .float ? 6 : 15
    return .texts([operand]) { $1 += NumberText.significant($0.real(0), digits: count).utf8 }
  }

  /// An operand that is about to become a string without a cast. A FLOAT gets the fewest digits that identify it.
  func spelled(_ operand: VectorExpression) -> VectorExpression {
    guard operand.type.kind == .float, !legacy.widensFloatDigits else { return operand }
    return .texts([operand]) { $1 += NumberText.shortest(Float($0.real(0))).utf8 }
  }

  /// `SeriesFunctions.call` with the rules for FLOAT arguments.
  func callWithFloats(_ name: String, _ arguments: [VectorExpression]) throws -> VectorExpression {
    guard legacy.widensFloatDigits else {
      let spelt: [VectorExpression] = arguments.indices.map {
        SeriesFunctions.takesString(name, at: $0) ? spelled(arguments[$0]) : arguments[$0]
      }
      return try SeriesFunctions.call(name, spelt, clock)
    }
    guard ["round", "truncate", "trunc"].contains(name), let first = arguments.first, first.type.kind == .float else {
      return try SeriesFunctions.call(name, arguments, clock)
    }
    let widened: [VectorExpression] = [first.converted(to: .double, clock)] + arguments.dropFirst()
    return try SeriesFunctions.call(name, widened, clock).converted(to: first.type, clock)
  }
}
