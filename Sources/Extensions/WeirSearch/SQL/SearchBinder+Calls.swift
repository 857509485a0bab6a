import WeirSyntax
import WeirTables

// The functions of the dialect, and the conditions that a scan takes over.
extension SearchBinder {
  func call(_ name: String, _ arguments: [SearchExpression]) throws -> SearchBound {
    if let score = SearchScore(rawValue: name) { return try self.score(score, arguments) }
    switch name {
    case _ where Self.aggregateNames.contains(name): return try aggregate(name, arguments)
    case "grouping": return try grouping(arguments)
    case "cast" where arguments.count == 2, "multicast" where arguments.count == 1:
      return try converted(try bind(arguments[0]), to: name == "cast" ? arguments[1].literal?.text ?? "" : nil)
    case "matchindex", "query", "sp_query_match":
      let (source, match) = try search(name, arguments)
      let column = source.read(.matches(match), as: "m\(source.scanColumns.count)")
      return reference(column, SearchValueType(.bool), source, shownAs: name.uppercased())
    case "contain", "ha_in", "notcontain", "not_ha_in":
      guard let values = SearchLiteral.alternatives(in: arguments) else {
        throw SearchFailure("\(name) takes a column, and a string of values such as 'a|b'")
      }
      let operand = try bind(arguments[0])
      let texts = values.filter { !$0.isEmpty || !operand.type.element.isNumber }
      let test = try membership(operand, texts.map { SearchLiteral(text: $0, isNumber: false) })
      return name.hasPrefix("not") ? negated(test) : test
    case "vector_score": return try vectorScore(arguments)
    case "normalizescore": return try normalizedScore(arguments)
    case "matchscore": return try matchScore(arguments)
    case "rangevalue": return try rangeValue(arguments)
    default: throw SearchFailure("unknown function \(name.cited)")
    }
  }

  /// - Parameter name: the type of CAST; nil for MULTICAST, which makes a list.
  private func converted(_ operand: SearchBound, to name: String?) throws -> SearchBound {
    if name == nil, operand.type.isList { return operand }
    guard let type = name.map(SearchType.init) ?? operand.type.element, !operand.type.isList,
      operand.type.element != .bool
    else { throw SearchFailure("\(operand.type.name) cannot be converted") }
    let target = SearchTree.value(.string(name ?? "list"))
    var bound = node("cast \(name ?? "")", [operand], SearchTree.call("converted", operand.expression, target), type)
    bound.type.isList = name == nil
    return bound
  }

  /// Binds IN or EXISTS. A subquery that does not refer to this query runs now, and the planner runs the others.
  func subquery(_ query: SearchSelect, containing operand: SearchBound?) throws -> SearchBound {
    let plan = try SearchSelectPlan(query, run, outer: self)
    subqueryCount += 1
    let (name, operands) = ("subquery \(subqueryCount)", (operand.map { [$0] } ?? []) + plan.outerColumns)
    let equality = try operand.map(plan.equality)
    guard plan.outerColumns.isEmpty else { return node(name, operands, try plan.existence(where: equality), .bool) }
    let rows = try plan.rows()
    guard let operand else { return node(name, [], SearchTree.value(.bool(rows.count > 0)), .bool) }
    let isFloating = operand.type.element.isFloating != rows.types[0].element.isFloating
    let left =
      isFloating ? Expression(.binary(.add, operand.expression, SearchTree.value(.double(0)))) : operand.expression
    let values = SearchTree.value(.vector(isFloating ? try rows.columns[0].doubles() : rows.columns[0]))
    var bound = node(name, operands, SearchTree.call("among", left, values), .bool)
    bound.fixedKeys = isFloating ? nil : operand.keyOfSource.map { ($0, rows.columns[0]) }
    return bound
  }

  private func vectorScore(_ arguments: [SearchExpression]) throws -> SearchBound {
    guard arguments.count == 1, let name = arguments[0].literal?.text, let source = try owner(ofIndex: name),
      let query = source.vectorQueries.first(where: { source.table?.schema.indexes[$0.index].name == name })
    else { throw SearchFailure("vector_score takes the name of a vector index that MATCHINDEX searches in WHERE") }
    let column = source.read(.vectorScore(query), as: "v\(query.index)")
    return reference(column, SearchValueType(.float), source, shownAs: "vector_score")
  }

  /// The name of an index as the first argument of a search function: a string, or a bare word.
  private func indexName(in arguments: [SearchExpression]) -> String? {
    if case .column(_, let name)? = arguments.first?.kind { name } else { arguments.first?.literal?.text }
  }

  /// The one table of the query that has an index.
  private func owner(ofIndex name: String) throws -> SearchSource? {
    let owners = sources.prefix(visibleCount).filter { !$0.isSummary && $0.table?.schema.index(named: name) != nil }
    guard owners.count < 2 else { throw SearchFailure("several tables of the join have the index \(name.cited)") }
    return owners.first
  }

  /// Binds `MATCHINDEX`, `QUERY` or `sp_query_match`.
  private func search(_ name: String, _ written: [SearchExpression]) throws -> (SearchSource, SearchMatch) {
    let isSigned = name == "sp_query_match"
    guard !isSigned || written.count == 1 && written[0].literal != nil else {
      throw SearchFailure("sp_query_match takes one string, such as 'brand:a+size:1|2'")
    }
    let arguments = isSigned ? [SearchExpression(.literal(.init(text: "", isNumber: false)))] + written : written
    let texts = ([indexName(in: arguments)] + arguments.dropFirst().map { $0.literal?.text }).compactMap { $0 }
    guard texts.count == arguments.count, (2...3).contains(texts.count) else {
      throw SearchFailure("\(name.uppercased()) takes the name of an index, a text and options, all of them constants")
    }
    let candidates =
      try (texts[0].isEmpty ? nil : owner(ofIndex: texts[0])).map { [$0] }
      ?? sources.prefix(visibleCount).filter { !$0.isSummary }
    if let schema = candidates.first?.table?.schema, !texts[0].isEmpty, schema.index(named: texts[0]) == nil {
      let known = candidates.flatMap { $0.table?.schema.indexes ?? [] }.map(\.name.cited).joined(separator: ", ")
      throw SearchFailure("there is no index \(texts[0].cited) to search, only \(known)")
    }
    let outcomes = candidates.compactMap { source in
      source.table.map { table in
        Result { () -> (SearchSource, SearchMatch) in
          var parser = try SearchQueryParser(
            texts[1], index: texts[0], options: texts.dropFirst(2).joined(), table.schema)
          if isSigned { return (source, try parser.signedQuery()) }
          return (source, name == "query" ? try parser.query() : try parser.words())
        }
      }
    }
    // Without a default index, the function belongs to the table that has all indexes of the query.
    let fitting = outcomes.compactMap { if case .success(let found) = $0 { found } else { nil } }
    guard fitting.count < 2 else {
      throw SearchFailure("several tables of the join have the indexes of \(texts[1].cited)")
    }
    guard let (source, match) = try fitting.first ?? outcomes.first?.get() else {
      throw SearchFailure("no table of the query has the index \(texts[0].cited); summaries and subqueries have none")
    }
    source.scoredTerms = (source.scoredTerms ?? []) + match.scoredTerms
    source.vectorQueries += match.vectorQueries
    return (source, match)
  }

  private func score(_ score: SearchScore, _ arguments: [SearchExpression]) throws -> SearchBound {
    let index = arguments.first?.literal?.text
    guard arguments.count == (index == nil ? 0 : 1) else {
      throw SearchFailure("\(score.rawValue) takes the name of an index, or nothing")
    }
    guard restrictedClause != "WHERE", restrictedClause != "ON" else {
      throw SearchFailure("\(score.rawValue) stands in the select list or in ORDER BY")
    }
    var searched = sources.filter { $0.scoredTerms != nil }
    if let index {
      guard let owner = try owner(ofIndex: index) else { throw SearchFailure("there is no index \(index.cited)") }
      searched = searched.filter { $0 === owner }
    }
    guard let source = searched.first, let table = source.table, searched.count == 1 else {
      throw SearchFailure("\(score.rawValue) needs MATCHINDEX or QUERY on exactly one table in WHERE")
    }
    let number = index.flatMap { table.schema.index(named: $0) }
    let terms = (source.scoredTerms ?? []).filter { number == nil || $0.index == number }
    let column = source.read(.score(score, terms: terms), as: "\(score)\(number.map { "x\($0)" } ?? "")")
    return reference(column, SearchValueType(.double), source, shownAs: score.rawValue)
  }

  // MARK: Conditions

  /// Binds a part of WHERE or ON that AND joins with the others, and gives it to the first step that can test it.
  /// - Parameter leftJoined: the source whose left join has the condition; nil for WHERE and for inner joins.
  /// - Returns: a condition that has to wait for all joins.
  func place(_ condition: SearchExpression, leftJoined: SearchSource?) throws -> SearchBound? {
    let takes = { (source: SearchSource) in leftJoined.map { $0 === source } ?? !source.isLeftJoined }
    if case .call(let name, let arguments) = condition.kind, name == "matchindex" || name == "query",
      try sources.count == 1 || owner(ofIndex: indexName(in: arguments) ?? "").map(takes) == true
    {
      let (source, match) = try search(name, arguments)
      source.matches.append(match)
      return nil
    }
    for source in sources.prefix(visibleCount) where takes(source) {
      guard let (keys, isExact) = try keys(of: source, fixedBy: condition) else { continue }
      source.matches.append(.keys(keys))
      if isExact { return nil }
    }
    let bound = try self.condition(condition)
    guard !bound.isCorrelated else { return bound }
    if let (number, values) = bound.fixedKeys, takes(sources[number]) {
      sources[number].matches.append(.keys(try values.searchKeys()))
    }
    let last = sources[max(0, 63 - bound.sources.leadingZeroBitCount)]
    if takes(last), bound.sources & ~last.mask == 0 {
      last.filters.append(bound.column(beside: last.anchor))
    } else if let leftJoined {
      leftJoined.joinConditions.append(bound)
    } else if last.isLeftJoined {
      return bound
    } else {
      last.joinConditions.append(bound)
    }
    return nil
  }

  private func keys(of source: SearchSource, fixedBy condition: SearchExpression) throws -> ([[UInt8]], Bool)? {
    guard let key = source.table?.schema.key else { return nil }
    let fixed = SearchSource.keys(fixedBy: condition) { expression in
      guard case .column(let table, key.name) = expression.kind else { return false }
      if let table { return table == source.alias }
      return !sources.prefix(visibleCount).contains { $0 !== source && $0.column(named: key.name) != nil }
    }
    guard let fixed else { return nil }
    guard key.type.isInteger else { return (fixed.texts.map { Array($0.utf8) }, fixed.isExact) }
    // The engine compares other numbers, such as 1.0, and the binder refuses other texts.
    let numbers = fixed.texts.compactMap { $0.withSearchBytes(SearchType.integer) }
    return numbers.count == fixed.texts.count ? (numbers.map { Array(String($0).utf8) }, fixed.isExact) : nil
  }
}
