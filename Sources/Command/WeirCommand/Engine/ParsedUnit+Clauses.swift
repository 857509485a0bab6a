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

  /// Whether the text ends with a `select` that the next line may continue, or with an `exec` that already has several
  /// lines. A semicolon or an empty line ends it.
  func endsInOpenQuery(_ names: TimeSeriesNames) -> Bool {
    guard diagnostics.isEmpty, let statement = unit.statements.last else { return false }
    let bytes = unit.source.bytes
    guard let query = statement.lastQuery, query.source != nil,
      !query.isExec || bytes[Int(statement.span.start)..<Int(statement.span.end)].contains(0x0A),
      let last = tokenize(unit.source, names).dropLast().last, last.end <= query.span.end
    else { return false }
    // Comments may follow.
    let lines = bytes[Int(last.end)...].split(separator: 0x0A, omittingEmptySubsequences: false)
    return lines.count == 1 || lines[lines.count - 1].contains { $0 > 0x20 }
  }
}

extension Statement {
  /// The query with which the statement may end.
  fileprivate var lastQuery: SelectStatement? {
    var value: Expression?
    switch kind {
    case .expression(let expression): value = expression
    case .assignment(let assignment): value = assignment.value
    case .timer(_, let body): return body.last?.lastQuery
    case .insert(let insert): if case .query(let query)? = insert.targets.last?.rows { return query }
    default: break
    }
    return if case .select(let query)? = value?.kind { query } else { nil }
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
