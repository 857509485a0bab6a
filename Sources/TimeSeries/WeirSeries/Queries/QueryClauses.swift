import WeirRuntime
import WeirSyntax

/// Which clauses go together.
enum QueryClauses {
  /// - Throws: `.syntax` for clauses that do not go together, or stand in another order than this dialect has them.
  static func check(_ statement: SelectStatement) throws {
    if statement.window != nil, let grouping = statement.grouping.first {
      throw ScriptError(.syntax, "a window clause cannot be combined with `group by`: write `partition by`", at: grouping.span)
    }
    try checkOrder(statement.clauses)
    if let fill = statement.clauses.first(where: { $0.word == .fill }), statement.every == nil, statement.range.isEmpty
    {
      switch statement.window {
      case .interval, .external: break
      default:
        throw ScriptError(
          .syntax, statement.calls("interp") ? "`fill` of `interp` needs `every(…)`" : "`fill` needs an `interval` clause",
          at: fill.span)
      }
    }
    if let having = statement.having, statement.grouping.isEmpty, statement.window == nil,
      statement.partition.isEmpty || !statement.range.isEmpty, statement.joinKind?.isByWindow != true
    {
      throw ScriptError(.syntax, "`having` needs `group by`, `partition by` or a window clause; to filter rows, write `where`", at: having.span)
    }
    if let limit = statement.partitionLimit, statement.partition.isEmpty, statement.grouping.isEmpty {
      throw ScriptError(.syntax, "`slimit` needs `partition by`; to limit rows, write `limit`", at: limit.count?.span ?? statement.span)
    }
  }

  private static func checkOrder(_ clauses: [WrittenClause]) throws {
    for (before, clause) in zip(clauses, clauses.dropFirst()) {
      guard let last = place(of: before.word), let own = place(of: clause.word), own <= last else { continue }
      let text =
        own < last
        ? "`\(clause.word.rawValue)` must come before `\(before.word.rawValue)`"
        : before.word == clause.word
          ? "`\(clause.word.rawValue)` occurs twice"
          : "a query can have only one window clause: `\(before.word.rawValue)` or `\(clause.word.rawValue)`"
      throw ScriptError(.syntax, text, at: clause.span)
    }
  }

  /// Where a clause stands among the others; nil for one of ordinary queries.
  private static func place(of word: Keyword) -> Int? {
    order.firstIndex { $0.contains(word) }
  }

  private static let order: [Set<Keyword>] = [
    [.where], [.partition], [.range], [.every],
    [.interval, .session, .stateWindow, .eventWindow, .countWindow, .externalWindow],
    [.sliding], [.extend], [.zerothState], [.trueFor], [.fill], [.surround], [.group], [.having], [.order], [.slimit],
    [.soffset], [.limit], [.offset],
  ]

  /// Whether a query has no clauses that only ordinary queries know. Functions of the script language are called for
  /// the rows of tables; without tables they decide whose query it is.
  /// - Parameters:
  ///   - isAggregate: whether a script function is an aggregate, or has the name of a `SequenceFunction`.
  ///   - givesList: whether a function gives a list for each group, which only ordinary tables have.
  static func understands(
    _ query: SelectStatement, isAggregate: (String) -> Bool, givesList: (String) -> Bool
  ) -> Bool {
    if isOwn(query) { return true }
    if query.source != nil, query.hasOrdinaryOver(isAggregate: isAggregate) { return false }
    guard query.commonTables.isEmpty, !query.isMap, query.grouping.allSatisfy({ $0.kind == .group && $0.sets.isEmpty }),
      query.items.allSatisfy({ $0.aliasRange == nil && $0.aliases.count < 2 && $0.aliasMacro == nil })
    else { return false }
    let expressions = query.rowExpressions
    if query.source == nil {
      var calls = CallCollector()
      for item in query.items { calls.visit(item.expression) }
      guard !calls.hasQuotedWord, !query.isExec, query.top == nil, expressions.allSatisfy(\.isOwn) else { return false }
    }
    return !expressions.contains { $0.looksBesideRows || $0.calledNames.contains(where: givesList) }
      && query.setOperations.allSatisfy { understands($0.query, isAggregate: isAggregate, givesList: givesList) }
  }

  /// Whether a query has a clause that only this dialect has.
  static func isOwn(_ query: SelectStatement) -> Bool {
    query.window != nil || !query.partition.isEmpty || !query.range.isEmpty || query.every != nil || query.fill != nil
      || query.partitionLimit != nil || query.readsTags
      || ![nil, .inner, .left, .leftSemi, .right, .full, .cross].contains(query.joinKind)
  }

  static func isKnown(_ function: String) -> Bool { SeriesFunctionDeclaration.names.contains(function) }
}

extension SelectStatement {
  fileprivate var joinKind: JoinKind? { if case .join(let kind, _, _, _, _) = source?.kind { kind } else { nil } }
}
