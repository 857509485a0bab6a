import WeirRuntime
import WeirSyntax

extension ParsedUnit {
  /// Whether the next line may have a clause that the last statement should not run without: the table of a query that
  /// names columns, the condition of a change. An empty line or a semicolon ends it all the same.
  func awaitsClause(isFunction: (String) -> Bool) -> Bool {
    guard diagnostics.isEmpty else { return false }
    switch openEnd {
    case .source(let items): return items.contains { $0.expression.namesColumn(isFunction) }
    case .condition, .clause: return true
    case nil: return false
    }
  }
}

extension Expression {
  fileprivate func namesColumn(_ isFunction: (String) -> Bool) -> Bool {
    switch kind {
    case .star, .starOf, .columnRange: return true
    case .call(_, let arguments) where arguments.contains { $0.value?.kind.isStar ?? false }: return true
    default:
      var collector = NameCollector()
      collector.visit(self)
      return collector.names.contains { !isFunction($0) }
    }
  }
}

extension Expression.Kind {
  fileprivate var isStar: Bool {
    if case .star = self { true } else { false }
  }
}
