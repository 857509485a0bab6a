import WeirSyntax

// The functions of the dialect, and the conditions that a scan takes over.
extension SearchBinder {
  func call(_ name: String, _ arguments: [SearchExpression]) throws -> SearchBound {
    if let score = SearchScore(rawValue: name) { return try self.score(score, arguments) }
    switch name {
    case "count", "sum", "avg", "min", "max": return try aggregate(name, arguments)
    case "matchindex", "query":
      let (source, match) = try search(name, arguments)
      let column = source.read(.matches(match), as: "m\(source.scanColumns.count)")
      return reference(column, SearchValueType(.bool), source, shownAs: name.uppercased())
    case "contain", "ha_in", "notcontain":
      guard arguments.count == 2, let values = arguments[1].literal else {
        throw SearchFailure("\(name) takes a column, and a string of values such as 'a|b'")
      }
      let operand = try bind(arguments[0])
      let texts = values.alternatives.filter { !$0.isEmpty || !operand.type.element.isNumber }
      let test = try membership(operand, texts.map { SearchLiteral(text: $0, isNumber: false) })
      return name == "notcontain" ? negated(test) : test
    case "vector_score": throw SearchFailure.notBuilt("vector_score")
    default: throw SearchFailure("unknown function \(name.cited)")
    }
  }

  /// The one table of the query that has an index.
  private func owner(ofIndex name: String) throws -> SearchSource? {
    let owners = sources.prefix(visibleCount).filter { !$0.isSummary && $0.table?.schema.index(named: name) != nil }
    guard owners.count < 2 else { throw SearchFailure("several tables of the join have the index \(name.cited)") }
    return owners.first
  }

  /// Binds `MATCHINDEX` or `QUERY`.
  private func search(_ name: String, _ arguments: [SearchExpression]) throws -> (SearchSource, SearchMatch) {
    let texts = arguments.compactMap { $0.literal?.text }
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
        Result {
          var parser = try SearchQueryParser(
            texts[1], index: texts[0], options: texts.dropFirst(2).joined(), table.schema)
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
      try sources.count == 1 || owner(ofIndex: arguments.first?.literal?.text ?? "").map(takes) == true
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
