import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// A bound SELECT: a chain of the engine's statements that scan, join, group and order.
struct SearchSelectPlan {
  private let select: SearchSelect
  private let run: SearchQueryRun
  private let binder: SearchBinder
  /// Conditions on the rows of all joins.
  private var lateConditions: [SearchBound] = []
  private var names: [String] = []
  private var items: [SearchBound] = []
  private var groupingSets: [[Int]] = []
  private var having: SearchBound?
  private var order: [(key: SearchBound, isDescending: Bool)] = []

  /// A table of the engine, with the conditions that the next statement has to apply to it.
  private struct Relation {
    let table: Expression
    var columns: [String]
    var conditions: [Expression] = []
  }

  private var sources: [SearchSource] { binder.sources }
  private var isGrouped: Bool { !binder.groupKeys.isEmpty || !binder.aggregates.isEmpty || having != nil }

  /// Binds a query. Its subqueries run now.
  /// - Parameter outer: the binder of the query whose IN or EXISTS has this one.
  init(_ select: SearchSelect, _ run: SearchQueryRun, outer: SearchBinder? = nil) throws {
    (self.select, self.run) = (select, run)
    var sources: [SearchSource] = []
    for source in select.sources {
      if let alias = source.alias, sources.contains(where: { $0.alias == alias }) {
        throw SearchFailure("the name \(alias.cited) stands twice in FROM; give the tables aliases")
      }
      var list: SearchBound?
      let contents: SearchSource.Contents
      switch source.kind {
      case .table(let name): contents = try run.contents(ofTable: name)
      case .subquery(let query): contents = .rows(try Self.rows(of: query, run))
      case .combined(let kind, let isAll, let left, let right):
        contents = .rows(
          try Self.rows(of: left, run).combined(kind, isAll: isAll, try Self.rows(of: right, run), run.session))
      case .function(let name, let texts, let query):
        contents = .rows(try Self.rows(of: query, run).applying(name, texts, run.session))
      case .unnested(let expression, let names):
        let binder = SearchBinder(sources, run, outer: outer)
        binder.restrictedClause = "UNNEST"
        let bound = try binder.bind(expression)
        guard bound.type.isList, !sources.isEmpty, source.condition == nil else {
          throw SearchFailure("UNNEST stands after a comma, and takes a list of a table before it")
        }
        let types = Array([SearchValueType(bound.type.element), SearchValueType(.int32)].prefix(names.count))
        contents = .rows(
          SearchRows(names: names, types: types, columns: try types.map { try Vector.empty($0.storage) }))
        list = bound
      }
      sources.append(SearchSource(contents, source, number: sources.count, depth: outer.map { $0.depth + 1 } ?? 0))
      sources[sources.count - 1].unnested = list
    }
    binder = SearchBinder(sources, run, outer: outer)
    try bindConditions()
    try bindResult()
  }

  private static func rows(of query: SearchSelect, _ run: SearchQueryRun) throws -> SearchRows {
    try SearchSelectPlan(query, run).rows()
  }

  // MARK: Subqueries

  var outerColumns: [SearchBound] { binder.outerColumns }

  /// The condition that the one item of this subquery equals the left side of its IN.
  func equality(with operand: SearchBound) throws -> Expression {
    guard items.count == 1, !items[0].type.isList, !operand.type.isList, operand.type.isNumber == items[0].type.isNumber
    else {
      throw SearchFailure("the subquery of IN gives one column, of single values that \(operand.type.name) can equal")
    }
    return try binder.comparison(.equal, items[0], operand).expression
  }

  /// The engine's `exists` for a subquery that refers to the query around it.
  func existence(where condition: Expression?) throws -> Expression {
    guard !isGrouped, select.limit == nil, select.offset == 0 else {
      throw SearchFailure.notBuilt("groups or a limit in a subquery that refers to its outer query")
    }
    var relation = try materialized(try joined())
    relation.conditions = lateConditions.map { $0.column(beside: relation.columns[0]) } + (condition.map { [$0] } ?? [])
    return Expression(.exists(statement(Self.kept([relation.columns[0]]), from: relation)))
  }

  // MARK: Binding

  private mutating func bindConditions() throws {
    func place(_ condition: SearchExpression?, in clause: String, leftJoined: SearchSource?) throws {
      binder.restrictedClause = clause
      let parts = condition?.conjuncts ?? []
      for part in parts {
        let late = try binder.guarded(parts.count > 1) { try binder.place(part, leftJoined: leftJoined) }
        if let late { lateConditions.append(late) }
      }
    }
    for (source, written) in zip(sources, select.sources) {
      binder.visibleCount = source.number + 1
      try place(written.condition, in: "ON", leftJoined: source.isLeftJoined ? source : nil)
    }
    try place(select.condition, in: "WHERE", leftJoined: nil)
    for source in sources where source.table?.shards.count ?? 1 > 1 { try requireJoinByKey(source) }
  }

  /// Havenask joins within each shard, so rows of different shards never meet.
  private func requireJoinByKey(_ source: SearchSource) throws {
    let sharded = sources[..<source.number].filter { $0.table?.shards.count ?? 1 > 1 }
    guard let first = sharded.first else { return }
    let isByKey = source.joinConditions.contains { condition in
      let keys = condition.sides.map(\.keyOfSource)
      return keys.contains(source.number) && sharded.contains { keys.contains($0.number) }
    }
    guard !isByKey else { return }
    let names = [first, source].map { ($0.alias ?? "").cited }.joined(separator: " and ")
    throw SearchFailure("\(names) have several shards, so the condition of their join has to equate their keys")
  }

  private mutating func bindResult() throws {
    let written = try select.items.flatMap { item -> [SearchSelect.Item] in
      guard case .star(let table) = item.expression.kind else { return [item] }
      return try (table.map { [try binder.source(named: $0)] } ?? sources).flatMap { source in
        source.visibleNames.map { .init(expression: .init(.column(table: source.qualifier, name: $0)), name: $0) }
      }
    }
    /// The item at a position from 1, when the expression is a number.
    func position(_ expression: SearchExpression) throws -> Int? {
      guard let literal = expression.literal, literal.isNumber, let number = Int(literal.text) else { return nil }
      guard (1...written.count).contains(number) else { throw SearchFailure("the select list has no item \(number)") }
      return number - 1
    }
    (binder.restrictedClause, binder.aliases) = ("GROUP BY", written)
    binder.groupKeys = try select.groupKeys.map {
      try binder.bind(try position($0).map { written[$0].expression } ?? $0)
    }
    if !select.groupingSets.isEmpty { mergeEqualKeys() }
    (binder.restrictedClause, binder.aliases) = (nil, [])
    items = try written.map { item in try binder.guarded(select.having != nil) { try binder.item(item.expression) } }
    names = Self.unique(written.map(\.name))
    binder.aliases = written
    having = try select.having.map(binder.condition)
    for (key, isDescending) in select.order {
      var item = try position(key)
      if case .column(nil, let name) = key.kind { item = written.firstIndex { $0.name == name } }
      let bound = try binder.guarded(select.having != nil) {
        try binder.bind(item.map { written[$0].expression } ?? key)
      }
      guard !bound.type.isList else { throw SearchFailure("ORDER BY cannot take a list") }
      if !bound.isConstant { order.append((bound, isDescending)) }
    }
    let all = items + order.map(\.key) + (having.map { [$0] } ?? [])
    if isGrouped, let column = all.lazy.compactMap(\.ungroupedColumn).first {
      throw SearchFailure("\(column.cited) must be in GROUP BY or in an aggregate")
    }
  }

  /// A key that several grouping sets have is one column.
  private mutating func mergeEqualKeys() {
    let written = binder.groupKeys
    var seen: Set<Int> = []
    binder.groupKeys = written.filter { seen.insert($0.identity).inserted }
    binder.hasGroupingSets = true
    groupingSets = select.groupingSets.map { [binder] set in
      binder.groupKeys.indices.filter { key in set.contains { written[$0].identity == binder.groupKeys[key].identity } }
    }
  }

  /// A second column of the same name gets a 0, a third a 1.
  private static func unique(_ names: [String]) -> [String] {
    var (taken, next) = (Set<String>(), [String: Int]())
    return names.map { name in
      var candidate = name
      while !taken.insert(candidate).inserted {
        candidate = name + String(next[name, default: 0])
        next[name, default: 0] += 1
      }
      return candidate
    }
  }

  // MARK: Statements

  func rows() throws -> SearchRows {
    var relation = try joined()
    relation.conditions += lateConditions.map { $0.column(beside: relation.columns[0]) }
    if isGrouped { relation = try grouped(relation) }
    let anchor = relation.columns[0]
    var statement = statement(items.enumerated().map { ("r\($0)", $1.column(beside: anchor)) }, from: relation)
    statement.isDistinct = select.isDistinct
    statement.order = try order.map { key, isDescending in
      let item = items.firstIndex { $0.identity == key.identity }
      guard item != nil || !select.isDistinct else {
        throw SearchFailure("with DISTINCT, ORDER BY takes selected items")
      }
      let expression = item.map { SearchTree.column("r\($0)") } ?? key.column(beside: anchor)
      return OrderItem(expression: expression, isDescending: isDescending, hasDirection: true)
    }
    let end = select.limit.map { $0 + select.offset }
    statement.limit = end.map { LimitClause(count: .integer(Int32(max($0, 1)), at: .none)) }
    let result = try run.session.rows(ofBound: statement)
    let count = min(result.rowCount, end ?? .max)
    let start = min(select.offset, count)
    let columns = try zip(result.columns, items).map { column, item in
      try Self.checked(column.slice(start, count - start), as: item.type)
    }
    return SearchRows(names: names, types: items.map(\.type), columns: columns)
  }

  /// The engine's null stands for a number that is out of range.
  static func checked(_ column: Vector, as type: SearchValueType) throws -> Vector {
    guard !column.isEmpty else { return try Vector.empty(type.storage) }
    guard type.isNumber else { return column }
    let numbers = type.isInteger ? try column.longs() : try column.doubles()
    let values = UnsafeBufferPointer(start: numbers.pointer(Int64.self), count: numbers.count)
    guard !numbers.hasNull, type.element != .uint64 || values.allSatisfy({ $0 >= 0 }) else {
      throw SearchFailure("a result does not fit \(type.name); integers from 2^63 on, and -2^63, are not built")
    }
    guard type.isInteger || values.allSatisfy({ Double(bitPattern: UInt64(bitPattern: $0)).isFinite }) else {
      throw SearchFailure("a result does not fit \(type.name)")
    }
    return numbers
  }

  private func statement(_ items: [(String, Expression)], from relation: Relation) -> SelectStatement {
    var statement = SelectStatement()
    statement.items = items.map { SearchTree.item($1, as: $0) }
    statement.source = TableSource(.table(relation.table), span: .none)
    statement.conditions = relation.conditions
    return statement
  }

  private func relation(of statement: SelectStatement) throws -> Relation {
    let rows = try run.session.rows(ofBound: statement)
    return Relation(table: SearchTree.value(.table(Table(rows))), columns: rows.names)
  }

  private static func kept(_ columns: [String]) -> [(String, Expression)] {
    columns.map { ($0, SearchTree.column($0)) }
  }

  /// The relation with its conditions applied.
  private func filtered(_ input: Relation) throws -> Relation {
    input.conditions.isEmpty ? input : try materialized(input)
  }

  private func materialized(_ input: Relation) throws -> Relation {
    try relation(of: statement(Self.kept(input.columns), from: input))
  }

  private func grouped(_ source: Relation) throws -> Relation {
    var (input, anchor) = (source, source.columns[0])
    var computed: [(String, Expression)] = []
    // The engine's kernels for groups take columns, so other keys and arguments are computed first.
    let operands = binder.groupKeys + binder.aggregates.flatMap(\.arguments)
    let arePlain = operands.allSatisfy { if case .name = $0.expression.kind { true } else { false } }
    func operand(_ bound: SearchBound) -> Expression {
      guard !arePlain else { return bound.expression }
      computed.append(("p\(computed.count)", bound.column(beside: anchor)))
      return SearchTree.column("p\(computed.count - 1)")
    }
    let keys = binder.groupKeys.enumerated().map { SearchTree.item(operand($1), as: "k\($0)") }
    let calls = (binder.aggregates.isEmpty ? [("count", [])] : binder.aggregates).enumerated().map { index, call in
      let arguments = call.1.isEmpty ? [Expression(.star)] : call.1.map(operand)
      return ("a\(index)", Expression(.call(SearchTree.column(call.0), arguments.map { Argument(value: $0) })))
    }
    if !arePlain { input = try relation(of: statement(computed, from: input)) }
    var grouping = statement(calls, from: input)
    if !keys.isEmpty { grouping.grouping = [GroupingClause(kind: .group, keys: keys, span: .none)] }
    if !keys.isEmpty { grouping.grouping[0].sets = groupingSets }
    var result = try relation(of: grouping)
    anchor = result.columns[0]
    result.conditions = having.map { [$0.column(beside: anchor)] } ?? []
    return result
  }

  // MARK: Scans and joins

  private func joined() throws -> Relation {
    var second: Relation?
    if sources.count > 1, sources[0].isSummary, !sources[1].isLeftJoined, !sources[1].isSummary,
      sources[1].unnested == nil
    {
      second = try filtered(try scan(sources[1]))
      try second.map { try fixKeys(of: sources[0], by: sources[1].joinConditions, from: $0) }
    }
    var left = try scan(sources[0])
    // Inner joins that follow each other go into one statement, so that the planner orders them.
    var waiting: [(Relation, SearchSource)] = []
    for source in sources.dropFirst() {
      if source.isSummary || source.isLeftJoined || source.unnested != nil {
        left = try join(try filtered(left), waiting)
        waiting = []
      }
      if let list = source.unnested {
        left = try unnested(list, of: left, as: source)
        continue
      }
      if source.isSummary { try fixKeys(of: source, by: source.joinConditions, from: left) }
      waiting.append((try second.take() ?? filtered(try scan(source)), source))
      if source.isLeftJoined {
        left = try join(left, waiting)
        waiting = []
      }
    }
    return waiting.isEmpty ? left : try join(try filtered(left), waiting)
  }

  /// Repeats each row for the values of its list.
  private func unnested(_ list: SearchBound, of input: Relation, as source: SearchSource) throws -> Relation {
    let items = Self.kept(input.columns) + [("list", list.column(beside: input.columns[0]))]
    let columns = try run.session.rows(ofBound: statement(items, from: input)).columns
    let parts = try SearchListElements(
      columns[columns.count - 1], list.type, keepsEmpty: sources[0].hints.keepsEmptyLists)
    let own = source.engineColumns.map(\.name)
    let table = try Table(
      names: input.columns + own,
      columns: try columns.dropLast().map { try $0.gather(parts.rows) }
        + [parts.values, parts.positions].prefix(own.count))
    return Relation(
      table: SearchTree.value(.table(table)), columns: input.columns + own,
      conditions: source.filters + source.joinConditions.map { $0.column(beside: source.anchor) })
  }

  /// Lets the scan of a summary table look up the keys that the other side of its join has.
  private func fixKeys(of summary: SearchSource, by conditions: [SearchBound], from other: Relation) throws {
    for sides in conditions.map(\.sides) where sides.count == 2 {
      guard let key = sides.firstIndex(where: { $0.keyOfSource == summary.number }) else { continue }
      let value = sides[1 - key]
      guard value.sources & summary.mask == 0, !value.type.element.isFloating else { continue }
      let query = statement([("key", value.column(beside: other.columns[0]))], from: other)
      return summary.matches.append(.keys(try run.session.rows(ofBound: query).columns[0].searchKeys()))
    }
  }

  private func scan(_ source: SearchSource) throws -> Relation {
    let names = source.engineColumns.map(\.name)
    switch source.contents {
    case .rows(let rows):
      let table = try Table(names: names, columns: rows.columns)
      return Relation(table: SearchTree.value(.table(table)), columns: names, conditions: source.filters)
    case .table(let table, let isSummary):
      let match = source.matches.count > 1 ? .all(source.matches) : source.matches.first
      let keys = match?.fixedKeys
      guard keys != nil || !isSummary else {
        throw SearchFailure(
          "a query on `\(table.name)_summary_` has to fix the key \(table.schema.key.name.cited) in each branch of "
            + "WHERE with = or IN, or take it from the other side of a join")
      }
      let isPlain =
        sources.count == 1 && source.filters.isEmpty && lateConditions.isEmpty && order.isEmpty && !isGrouped
        && !select.isDistinct
      func scan(_ shards: [SearchShard]) throws -> Relation {
        let scan = try SearchScan(
          shards, table.schema, columns: source.scanColumns, match: match,
          limit: select.limit.flatMap { isPlain ? $0 + select.offset : nil } ?? .max, threads: run.session.host.threads)
        return Relation(
          table: SearchTree.value(Cell(object: scan, kind: .resource)), columns: names, conditions: source.filters)
      }
      let shards = try run.shards(of: table, keys: keys, source.hints)
      guard let limit = source.hints.localLimit, limit > 0, !shards.isEmpty else { return try scan(shards) }
      // The limit of each shard comes after its filters.
      let parts = try shards.map { shard in
        var statement = statement(Self.kept(names), from: try scan([shard]))
        statement.limit = LimitClause(count: .integer(Int32(clamping: limit), at: .none))
        return try run.session.rows(ofBound: statement).columns
      }
      let columns = try names.indices.map { column in try Vector.joined(parts.map { $0[column] }) }
      return Relation(table: SearchTree.value(.table(try Table(names: names, columns: columns))), columns: names)
    }
  }

  /// - Precondition: only the last join can be a left join, whose nulls are filled after it.
  private func join(_ left: Relation, _ others: [(rows: Relation, source: SearchSource)]) throws -> Relation {
    guard !others.isEmpty else { return left }
    var items = Self.kept(left.columns)
    var tables = TableSource(.table(left.table), alias: Identifier("l", span: .none), span: .none)
    for (right, source) in others {
      items += try source.engineColumns.map { name, type in
        let column = SearchTree.column(name)
        guard source.isLeftJoined else { return (name, column) }
        let given = try source.hints.defaultText(for: type).map {
          try SearchBinder.value(SearchLiteral(text: $0, isNumber: type.isNumber), asNumber: type.isNumber).1
        }
        return (
          name,
          SearchTree.call("filled", column, given.map { Expression(.embedded($0)) } ?? SearchTree.value(type.zero()))
        )
      }
      let table = TableSource(.table(right.table), alias: Identifier("r\(source.number)", span: .none), span: .none)
      let conditions = source.joinConditions.map { $0.column(beside: source.anchor) }
      let always = SearchTree.call("spread", SearchTree.value(.bool(true)), SearchTree.column(source.anchor))
      let on = conditions.isEmpty ? always : SearchTree.joined(.and, conditions[...])
      tables = TableSource(.join(source.isLeftJoined ? .left : .inner, tables, table, on: on, using: []), span: .none)
    }
    var statement = statement(items, from: left)
    statement.source = tables
    return try relation(of: statement)
  }
}
