import WeirSyntax

/// Formulas in which quoted texts name values: `"price" * "quantity"`.
package enum FormulaText {
  /// - Returns: the same with columns in the place of texts, and the texts in the order in which they occur.
  package static func resolved(_ code: Metacode) throws -> (code: Metacode, names: [String]) {
    var names: [String] = []
    let rewriter = TreeRewriter(replace: { expression in
      guard case .constant(.string(let literal)) = expression.kind else { return nil }
      if !names.contains(literal.text) { names.append(literal.text) }
      return Expression(.quotedColumn(literal.text), span: expression.span)
    })
    return (try rewriter.rewrite(code), names)
  }

  /// The text of a formula.
  /// - Parameter keys: the quoted text that each of its names stands for.
  package static func text(_ code: CodeObject, keys: [String: String]) throws -> String {
    let rewriter = TreeRewriter(replace: { expression in
      let name: String
      switch expression.kind {
      case .name(let plain) where !plain.isQualified: name = plain.text
      case .quotedColumn(let text): name = text
      default: return nil
      }
      return keys[name].map {
        Expression(.constant(.string(StringLiteral($0, style: .double))), span: expression.span)
      }
    })
    let content = try rewriter.rewrite(code.content)
    guard case .expression(let formula) = content else { return TreePrinter.metacode.text(content) }
    return TreePrinter.metacode.text(formula)
  }
}
