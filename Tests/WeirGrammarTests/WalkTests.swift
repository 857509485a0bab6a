import Testing
import WeirSyntax

/// Compares the walk with reflection, which finds every field of a tree without a list of them.
struct WalkTests {
  /// Lists each expression by its offset and its name. As a rewriter, it also moves and renames the expression.
  private struct Marker: TreeWalker {
    let rewrites: Bool
    var found: [String] = []

    mutating func walk(_ expression: inout Expression) throws {
      if rewrites {
        expression.span = .none
        if case .name = expression.kind { expression.kind = .name(Name("renamed\(found.count)")) }
      }
      found.append(WalkTests.label(of: expression))
      try mapChildren(of: &expression)
    }
  }

  private static func label(of expression: Expression) -> String {
    guard case .name(let name) = expression.kind else { return "\(expression.span.start)" }
    return "\(expression.span.start) \(name.text)"
  }

  private static func reflected(_ value: Any) -> [String] {
    let own: Any.Type = type(of: value)
    if own == SourceText.self || own == SourceSpan.self || own == Ambiguity.self || own == Constant.self { return [] }
    let inner: [String] = Mirror(reflecting: value).children.flatMap { reflected($0.value) }
    guard own == Expression.self, let expression = value as? Expression else { return inner }
    return inner + [label(of: expression)]
  }

  /// - Returns: the number of expressions in the text.
  private func check(_ text: String) throws -> Int {
    var count: Int = 0
    for var statement in parseUnit(SourceText(name: "sentence", text: text)).unit.statements {
      for rewrites in [false, true] {
        var marker: Marker = Marker(rewrites: rewrites)
        try marker.walk(&statement)
        try #require(marker.found.sorted() == Self.reflected(statement).sorted(), "\(text)")
        if rewrites { count += marker.found.count }
      }
    }
    return count
  }

  @Test(arguments: [
    "unit", "expression", "query", "insert", "update", "delete", "create", "alter", "show", "streamControl", "class",
    "function", "mapReduce", "annotated", "if", "for", "do", "try", "timer", "assignment", "share", "undef", "metacode",
  ])
  func findsAndReplacesEveryNameOfASentence(rule: String) throws {
    var generator: SentenceGenerator = SentenceGenerator(Grammar.shared, seed: rule.utf8.reduce(1) { $0 + UInt64($1) })
    var count: Int = 0
    for round in 0..<(["query", "create", "alter"].contains(rule) ? 120 : 24) {
      count += try check(generator.sentence(rule, depth: 3 + round % 8))
    }
    #expect(count > 0)
  }

  /// The sentences of whole statements rarely have these rules.
  @Test(arguments: [
    ("select a from t", "windowClause"), ("select a from t event_window start with a end with b", "trueFor"),
    ("select a from", "inlineTable"), ("select a from t", "join"), ("select f(a) over", "window"),
    ("create", "createStream"), ("create", "createVirtualTable"), ("alter table t", "alteration"),
  ])
  func findsAndReplacesEveryNameOfAClause(start: String, rule: String) throws {
    var generator: SentenceGenerator = SentenceGenerator(Grammar.shared, seed: 5)
    var count: Int = 0
    for round in 0..<50 { count += try check(start + " " + generator.sentence(rule, depth: 3 + round % 5)) }
    #expect(count > 0)
  }

  @Test func closuresStayInTheScopeOfTheirNode() throws {
    let text: String = "select t.*, f(a, def(x){ return b }, y -> c) from u where d in (select e from v)"
    let statement: Statement = try #require(parseUnit(SourceText(name: "query", text: text)).unit.statements.first)
    var names: [String] = []
    statement.forEachPart { part in
      if case .name(let name) = part.kind { names.append(name.text) }
      return true
    }
    #expect(names == ["f", "a", "c", "u", "d", "in", "e", "v"])
  }

  /// A new field of a query fails here until `clauseSet` reports it.
  @Test func everyFieldOfAQueryIsAClause() throws {
    let others: Set<String?> = ["items", "_source", "clauses", "span", "form"]
    func isSet(_ value: Any) -> Bool { value as? Bool ?? !Mirror(reflecting: value).children.isEmpty }
    var seen: ClauseSet = []
    for text in [
      "select a from t", "select tags a from t", "with u as (select 1) select a from u union select 2",
      "exec [HINT_KEEPORDER] distinct a from t where a group by a having a order by a limit 1 map",
      "select top 1 a from t window w as (order by a)", "select a from t range(1, 2) every(1s) fill(prev)",
      "select a from t partition by a state_window(a) true_for(1s) slimit 1",
    ] {
      guard case .expression(let value)? = parseUnit(SourceText(name: "query", text: text)).unit.statements.first?.kind,
        case .select(let query) = value.kind
      else { continue }
      let count: Int = Mirror(reflecting: query).children.count { !others.contains($0.label) && isSet($0.value) }
      try #require(query.clauseSet.rawValue.nonzeroBitCount == count, "\(text)")
      seen.formUnion(query.clauseSet)
    }
    // `>> 'file'` belongs to the statement around the query.
    let fieldCount: Int = Mirror(reflecting: SelectStatement()).children.count - others.count
    #expect(seen.union(.export).rawValue == (1 << UInt32(fieldCount)) - 1)
  }
}
