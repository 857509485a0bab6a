import WeirSyntax
import WeirTables

/// The values of the parameters of a running `PreparedUnit`, for the checks that look at literals.
final class BoundValues {
  private let names: [String]
  private lazy var positions: [String: Int] = Dictionary(zip(names, 0...)) { first, _ in first }
  /// One value for each name; nil between two runs.
  var cells: UnsafeMutablePointer<Cell>?

  init(_ names: [String]) { self.names = names }

  /// An operand with literals in place of its parameters, also in a list; nil if it has none.
  func literal(for operand: Expression) -> Expression? {
    switch operand.kind {
    case .vector, .tuple, .pair: return replacingOperands(of: operand, with: scalarLiteral)
    default: return scalarLiteral(for: operand)
    }
  }

  /// Nil if no operand is replaced.
  func replacingOperands(of expression: Expression, with literal: (Expression) -> Expression?) -> Expression? {
    var isChanged: Bool = false
    let changed: Expression = expression.mapChildren { (operand: Expression) -> Expression in
      guard let replacement = literal(operand) else { return operand }
      isChanged = true
      return replacement
    }
    return isChanged ? changed : nil
  }

  /// Only numbers and truth values matter to the checks. `NULL` stands for any other value.
  private func scalarLiteral(for operand: Expression) -> Expression? {
    guard let cells, let position = operand.parameterName.flatMap({ positions[$0] }) else { return nil }
    let value: Cell = cells[position].copy()
    var constant: Constant = .null
    if value.isScalar, !value.isNull {
      if value.elementType == .bool {
        constant = .bool(value.rawInteger != 0)
      } else if value.elementType.category == .integral {
        constant = .number(NumberLiteral(text: "", isNegative: value.rawInteger < 0, value: .long(value.rawInteger)))
      } else if value.elementType == .double {
        constant = .number(NumberLiteral(text: "", isNegative: value.rawDouble < 0, value: .double(value.rawDouble)))
      }
    }
    return Expression(.constant(constant), span: operand.span)
  }
}

extension Lowerer {
  /// Repeats a check with literals in place of the parameters among the operands. Its findings get the name
  /// `parameter-habit`, because such statements pass `warningsAsErrors` in release 0.6.0.
  func checkBoundValues(in expression: Expression, _ check: (Expression) -> Void) {
    guard let values = session.boundValues else { return }
    switch expression.kind {
    case .binary, .between, .infix, .call: break
    default: return
    }
    guard let written = values.replacingOperands(of: expression, with: values.literal) else { return }
    isCheckingBoundValues = true
    defer { isCheckingBoundValues = false }
    check(written)
  }
}
