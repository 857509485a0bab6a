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

  /// Makes `count(1)` and `sum(1)` take their constant once for each row. Items keep their names.
  package static var countingConstants: TreeRewriter {
    TreeRewriter { part in
      switch part.kind {
      case .select, .exists, .quantified, .lambda, .metacode: part
      default: countingRows(in: part)
      }
    } expand: { written, rewriter in
      guard written.expression.hasPart(where: \.aggregatesConstant) else { return [written] }
      let naming: ColumnNaming = ColumnNaming(text: { TreePrinter.metacode.text($0) }, isColumn: { _ in true })
      var item: SelectItem = written
      item.expression = try rewriter.rewrite(written.expression)
      if item.aliases.isEmpty { item.aliases = [Identifier(naming.name(written.expression), span: item.span)] }
      return [item]
    }
  }

  /// An aggregate of a constant, with its `filter` and `over`, in terms of `count(*)`; nil for other expressions.
  private static func countingRows(in written: Expression) -> Expression? {
    func made(_ kind: Expression.Kind) -> Expression { Expression(kind, span: written.span) }
    func call(_ name: String, _ arguments: Expression...) -> Expression {
      made(.call(made(.name(Name(builtin: name))), arguments.map { Argument(value: $0) }))
    }
    var (function, window): (Expression, OverClause?) = (written, nil)
    if case .over(let inner, let clause) = written.kind { (function, window) = (inner, clause) }
    let (aggregate, condition) = function.withoutFilter
    guard aggregate.aggregatesConstant, let plain = PlainCall(aggregate) else { return nil }
    let value: Expression = plain.arguments[0]
    var rows: Expression = made(.call(made(.name(Name("count"))), [Argument(value: made(.star))]))
    if let condition { rows = made(.filtered(rows, where: condition)) }
    if let window { rows = made(.over(rows, window)) }
    let zero: Expression = made(.constant(.number(NumberLiteral(text: "0l", isNegative: false, value: .long(0)))))
    if plain.name == "sum" { rows = made(.binary(.multiply, call("nullIf", call("long", rows), zero), value)) }
    guard value.parameterName != nil else { return rows }
    // A parameter may also be null or a list.
    let isValue: Expression = made(
      .binary(.and, made(.binary(.equal, call("form", value), zero)), call("all", call("isValid", value))))
    return made(.conditional(isValue, then: rows, otherwise: written))
  }
}

extension Expression {
  /// Whether it is `count` of a literal or a parameter, or `sum` of a number or a parameter.
  package var aggregatesConstant: Bool {
    guard case .call(let callee, let arguments) = kind, arguments.count == 1, let value = arguments[0].value,
      callee.plainName == "count" || callee.plainName == "sum"
    else { return false }
    switch value.kind {
    case .constant(.number(let literal)): return !literal.text.hasPrefix("00")
    case .constant(.string(let literal)): return callee.plainName == "count" && !literal.text.isEmpty
    case .constant(.bool): return callee.plainName == "count"
    default: return value.parameterName != nil
    }
  }
}
