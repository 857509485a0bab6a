import WeirSyntax

extension TreeRewriter {
  /// Makes `count(*)` count rows, for metacode that becomes a part of a query. Outside of a query, the parser reads `*`
  /// as the function `mul`.
  package static var countingRows: TreeRewriter {
    TreeRewriter { part in
      guard case .call(let callee, let arguments) = part.kind, arguments.count == 1, let operand = arguments[0].value,
        case .operatorFunction(let operation) = operand.kind, operation.spelling == "*",
        callee.plainName?.lowercased() == "count"
      else { return nil }
      return Expression(.call(callee, [Argument(value: Expression(.star, span: operand.span))]), span: part.span)
    }
  }
}
