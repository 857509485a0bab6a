import WeirRuntime
import WeirSyntax

/// The windows that the clause `window` of a query gives names.
package struct NamedWindows {
  private var known: [String: OverClause] = [:]

  /// The query with the windows themselves in the place of their names.
  package static func resolved(_ query: SelectStatement) throws -> SelectStatement {
    guard !query.namedWindows.isEmpty else { return query }
    var windows = NamedWindows()
    for window in query.namedWindows {
      windows.known[window.name.text] = try windows.resolved(window.clause)
    }
    var rewritten = query
    rewritten.namedWindows = []
    rewritten = try windows.rewriter.rewrite(rewritten)
    // These queries have windows of their own, as subqueries do.
    (rewritten.commonTables, rewritten.setOperations) = (query.commonTables, query.setOperations)
    return rewritten
  }

  private var rewriter: TreeRewriter {
    TreeRewriter { expression in
      switch expression.kind {
      case .select, .exists, .quantified: return expression
      case .over(let function, let clause) where clause.base != nil:
        return Expression(.over(try self.rewriter.rewrite(function), try resolved(clause)), span: expression.span)
      default: return nil
      }
    }
  }

  private func resolved(_ clause: OverClause) throws -> OverClause {
    guard let base = clause.base else { return clause }
    guard let window = known[base.text] else { throw NamedWindows.unknown(base) }
    return OverClause(
      partition: clause.partition.isEmpty ? window.partition : clause.partition,
      order: clause.order.isEmpty ? window.order : clause.order, frame: clause.frame ?? window.frame)
  }

  package static func unknown(_ name: Identifier) -> ScriptError {
    ScriptError(
      .name, "there is no window `\(name.text)`", at: name.span,
      hint: "write `window \(name.text) as (partition by …)` in front of `order by`")
  }
}
