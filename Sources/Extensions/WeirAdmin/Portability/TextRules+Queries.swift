import WeirRuntime
import WeirSyntax

// The rules for queries that hold for every kind of table.
extension TextRules {
  func check(_ query: SelectStatement) throws {
    if query.isDistinct, let clause = query.grouping.first {
      throw refusal("S02055", "`distinct` does not go with `group by`, `context by` and `pivot by`", clause.span)
    }
    for condition in query.conditions {
      switch condition.kind {
      case .vector, .constants: throw refusal("S02034", "a condition is an expression, not a list", condition.span)
      default: continue
      }
    }
    if let call = try parts(of: query.expressions).first(where: \.aggregatesConstant) {
      throw refusal("constant-aggregate", "the server takes the constant once: write `count(*)`", call.span)
    }
    try checkNames(query)
    try checkAggregates(query)
    try checkWindows(query)
    if let source = query.source { try checkCommas(source) }
    let calls = try calls(in: query.items.map(\.expression))
    if query.clause(.pivot) != nil { return try checkPivot(query, calls) }
    if let call = calls.first(where: { $0.name == "asis" }) {
      throw refusal("S02043", "`asis` needs `pivot by`", call.span)
    }
    if query.clause(.context) != nil { try checkContext(query) }
    if let clause = query.clause(.group) { try checkItems(query, groupedBy: clause) }
  }

  /// Checks a query whose rows are used, unlike those of `exists`.
  func checkConstants(of query: SelectStatement) throws {
    guard query.source != nil, query.grouping.isEmpty, let first = query.items.first,
      query.items.allSatisfy(\.expression.isLiteral)
    else { return }
    throw refusal("constant-row", "the server gives one row for constants: select a column too", first.span)
  }

  private func checkNames(_ query: SelectStatement) throws {
    guard query.clause(.pivot) == nil else { return }
    let keys = query.clause(.group)?.keys.flatMap(\.writtenNames) ?? []
    var seen: Set<String> = []
    for item in query.items where !item.isBareAlias {
      let hidesKey = call(item.expression)?.isAggregate == true
      for name in item.writtenNames where !seen.insert(name).inserted || hidesKey && keys.contains(name) {
        throw Self.duplicateColumn(name, item.span)
      }
    }
  }

  static func duplicateColumn(_ name: String, _ span: SourceSpan) -> ScriptError {
    refusal("S02001", "two columns of the result are called `\(name)`: rename one with `as`", span)
  }

  private func checkAggregates(_ query: SelectStatement) throws {
    for outer in try calls(in: query.expressions) where outer.isAggregate && outer.builtin != nil {
      guard let argument = outer.arguments.first, let inner = call(argument) else { continue }
      if outer.name == "count", inner.name == "distinct", case .prefix = argument.kind {
        throw refusal("count-distinct", "write `nunique(x, true)` for `count(distinct x)`", outer.span)
      }
      if inner.isAggregate, inner.builtin != nil {
        throw refusal("S02032", "an aggregate is not applied to another one", outer.span)
      }
    }
  }

  private func checkContext(_ query: SelectStatement) throws {
    if let list = query.items.compactMap({ call($0.expression) }).first(where: \.isList) {
      throw refusal("S02026", "`\(list.name)` does not go with `context by`", list.span)
    }
    if let offset = query.limit?.offset {
      throw refusal("S02056", "`limit` has no offset after `context by`", offset.span)
    }
  }

  /// The server computes an expression over a key for each row of a group.
  private func checkItems(_ query: SelectStatement, groupedBy clause: GroupingClause) throws {
    func key(_ expression: Expression) -> ExpressionKey {
      ExpressionKey(expression) { part, _ in part.word.map { .word($0.lowercased()) } }
    }
    let keys = clause.keys.compactMap { $0.expression.word?.lowercased() }
    for item in query.items where item.expression.word == nil && !item.writtenNames.contains(where: keys.contains) {
      // A query with `over` is divided in two, and the inner one selects what its windows need under such names.
      if item.aliases.first?.text.hasPrefix("_group") == true { continue }
      let parts = try parts(of: [item.expression])
      guard !clause.keys.contains(where: { key($0.expression) == key(item.expression) }),
        !parts.contains(where: \.isWindow), parts.compactMap(call).allSatisfy(\.isRowwise),
        !parts.contains(where: \.hasUnknownCallee),
        parts.contains(where: { $0.word.map { keys.contains($0.lowercased()) } == true })
      else { continue }
      throw refusal("S02022", "an expression over a key needs an aggregate, such as `first`", item.span)
    }
  }

  private func checkPivot(_ query: SelectStatement, _ calls: [KnownCall]) throws {
    let keepsDuplicates = calls.contains { $0.name == "asis" }
    for call in calls {
      if keepsDuplicates, call.isAggregate || call.isOrderSensitive || call.isRowFunction {
        throw refusal("S02050", "`\(call.name)` does not go with `asis`", call.span)
      }
      if call.name == "toArray" { throw refusal("S02030", "`toArray` does not go with `pivot by`", call.span) }
      if call.isFill, call.arguments.count > 1 {
        throw refusal("S02031", "`\(call.name)` takes one argument under `pivot by`", call.span)
      }
    }
    for call in query.items.compactMap({ call($0.expression) }) where call.isRowFunction {
      if ["rowAvg", "rowStd", "rowVar"].contains(call.name) {
        throw refusal("S02029", "`\(call.name)` does not go with `pivot by`", call.span)
      }
      if call.arguments.count > 1 {
        throw refusal("S02028", "`\(call.name)` takes one argument under `pivot by`", call.span)
      }
      if query.isExec { throw refusal("S02051", "`\(call.name)` under `pivot by` needs `select`", call.span) }
    }
  }

  // MARK: Analytic functions

  /// - Source: the vendor's page on analytic functions.
  private static let analyticFunctions = Set(
    """
    sum sum2 avg mean std stdp var varp count min imin iminlast max imax imaxlast skew kurtosis med row_number rank
    dense_rank percent_rank cume_dist lead lag ntile first_value last_value nth_value firstnot lastnot prod percentile
    wavg wsum corr covar beta
    """.split(whereSeparator: \.isWhitespace).map(String.init))

  private func checkWindows(_ query: SelectStatement) throws {
    let keys = query.clause(.group)?.keys ?? []
    let wrapping = try calls(in: query.expressions).filter { $0.isAggregate || $0.function is ScriptFunction }
    let closed = query.conditions + keys.map(\.expression) + wrapping.flatMap(\.arguments)
    if let window = try parts(of: closed).first(where: \.isWindow) {
      throw refusal("S02046", "`over` stands in no `where`, `group by`, aggregate or function of a script", window.span)
    }
    let aliases = keys.flatMap { key in key.writtenNames.filter { $0 != key.expression.word?.lowercased() } }
    for part in try parts(of: query.expressions) {
      guard case .over(let function, let clause) = part.kind else { continue }
      if query.clause(.context) != nil || query.clause(.pivot) != nil {
        throw refusal("S02047", "`over` does not go with `context by` and `pivot by`", part.span)
      }
      if let name = call(function)?.name, !Self.analyticFunctions.contains(name.lowercased()) {
        throw refusal("S02049", "`\(name)` is not an analytic function", function.span)
      }
      let order = clause.order.map(\.expression)
      if let call = try calls(in: order).first(where: \.isOrderSensitive) {
        throw refusal("S02048", "the order of a window cannot depend on `\(call.name)`", call.span)
      }
      for key in clause.partition + order where key.word.map({ aliases.contains($0.lowercased()) }) == true {
        throw refusal("S02045", "a window names a key of `group by` by its expression, not its alias", key.span)
      }
    }
  }

  // MARK: Joins

  /// A comma binds less tightly than `join`, so the tables before it are unknown in the conditions after it.
  private func checkCommas(_ source: TableSource) throws {
    guard case .product(let left, let right) = source.kind else { return }
    try checkCommas(left)
    let (before, own) = (left.tables(self).compactMap(\.name), right.tables(self).compactMap(\.name))
    for part in try parts(of: right.joinConditions) {
      guard case .member(let table, _) = part.kind, let name = table.word, before.contains(name), !own.contains(name)
      else { continue }
      throw refusal("S02016", "`on` cannot name a table before a comma: write `cross join`", part.span)
    }
  }
}

extension SelectStatement {
  func clause(_ kind: GroupingKind) -> GroupingClause? { grouping.first { $0.kind == kind } }

  /// The expressions that are computed over the rows of the tables.
  var expressions: [Expression] {
    let selected: [Expression] = (items + grouping.flatMap(\.keys)).map(\.expression)
    return selected + conditions + order.map(\.expression) + (having.map { [$0] } ?? [])
  }
}

extension SelectItem {
  /// The aliases, or the name of a plain column, in small letters.
  fileprivate var writtenNames: [String] {
    let names = aliases.isEmpty ? [expression.word ?? ""] : aliases.map(\.text)
    return names.filter { !$0.isEmpty }.map { $0.lowercased() }
  }
}

extension Expression {
  var isWindow: Bool { if case .over = kind { true } else { false } }

  /// Whether it may reduce the rows of a group to one value, without being a call by name.
  fileprivate var hasUnknownCallee: Bool {
    switch kind {
    case .index, .template, .partial, .lambda, .select, .embedded, .member, .binary(.at, _, _): true
    case .name(let name): !name.modulePath.isEmpty
    default: false
    }
  }
}

/// A table after `from`.
struct SourceTable {
  let span: SourceSpan
  let name: String?
  /// The number of join functions around it.
  let depth: Int
}

extension TableSource {
  /// The tables from left to right, also those in the arguments of join functions.
  func tables(_ rules: TextRules, depth: Int = 0) -> [SourceTable] {
    switch kind {
    case .join(_, let left, let right, _, _), .product(let left, let right):
      return left.tables(rules, depth: depth) + right.tables(rules, depth: depth)
    case .table(let table):
      guard let call = rules.lowerer.knownCall(table), JoinMethod(rawValue: call.name) != nil else {
        return [SourceTable(span: table.span, name: alias?.text ?? table.word, depth: depth)]
      }
      return call.arguments.prefix(2).flatMap { argument -> [SourceTable] in
        guard let side = argument.value else { return [] }
        return TableSource(.table(side), alias: argument.aliases.first, span: side.span).tables(rules, depth: depth + 1)
      }
    }
  }

  fileprivate var joinConditions: [Expression] {
    switch kind {
    case .table: []
    case .join(_, let left, let right, let on, _): left.joinConditions + right.joinConditions + (on.map { [$0] } ?? [])
    case .product(let left, let right): left.joinConditions + right.joinConditions
    }
  }
}
