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
  init(_ select: SearchSelect, _ run: SearchQueryRun) throws {
    (self.select, self.run) = (select, run)
    var sources: [SearchSource] = []
    for source in select.sources {
      if let alias = source.alias, sources.contains(where: { $0.alias == alias }) {
        throw SearchFailure("the name \(alias.cited) stands twice in FROM; give the tables aliases")
      }
      let contents: SearchSource.Contents =
        switch source.kind {
        case .table(let name): try run.contents(ofTable: name)
        case .subquery(let query): .rows(try SearchSelectPlan(query, run).rows())
        }
      sources.append(
        SearchSource(contents, alias: source.alias, number: sources.count, isLeftJoined: source.isLeftJoined))
    }
    binder = SearchBinder(sources)
    try bindConditions()
    try bindResult()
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
      throw SearchFailure("\(column.cited) has to stand in GROUP BY or in an aggregate")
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
  private static func checked(_ column: Vector, as type: SearchValueType) throws -> Vector {
    guard !column.isEmpty else { return try Vector.empty(type.storage) }
    guard type.isNumber else { return column }
    let numbers = type.isInteger ? try column.longs() : try column.doubles()
    let values = UnsafeBufferPointer(start: numbers.pointer(Int64.self), count: numbers.count)
    guard !numbers.hasNull, type.element != .uint64 || values.allSatisfy({ $0 >= 0 }) else {
      throw SearchFailure("a result does not fit \(type.name); integers from 2^63 on, and -2^63, are not built")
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
    input.conditions.isEmpty ? input : try relation(of: statement(Self.kept(input.columns), from: input))
  }

  private func grouped(_ source: Relation) throws -> Relation {
    var (input, anchor) = (source, source.columns[0])
    var computed: [(String, Expression)] = []
    // The engine's kernels for groups take columns, so other keys and arguments are computed first.
    let operands = binder.groupKeys + binder.aggregates.compactMap(\.argument)
    let arePlain = operands.allSatisfy { if case .name = $0.expression.kind { true } else { false } }
    func operand(_ bound: SearchBound) -> Expression {
      guard !arePlain else { return bound.expression }
      computed.append(("p\(computed.count)", bound.column(beside: anchor)))
      return SearchTree.column("p\(computed.count - 1)")
    }
    let keys = binder.groupKeys.enumerated().map { SearchTree.item(operand($1), as: "k\($0)") }
    let calls = (binder.aggregates.isEmpty ? [("count", nil)] : binder.aggregates).enumerated().map { index, call in
      ("a\(index)", SearchTree.call(call.0, call.1.map(operand) ?? Expression(.star)))
    }
    if !arePlain { input = try relation(of: statement(computed, from: input)) }
    var grouping = statement(calls, from: input)
    if !keys.isEmpty { grouping.grouping = [GroupingClause(kind: .group, keys: keys, span: .none)] }
    var result = try relation(of: grouping)
    anchor = result.columns[0]
    result.conditions = having.map { [$0.column(beside: anchor)] } ?? []
    return result
  }

  // MARK: Scans and joins

  private func joined() throws -> Relation {
    var second: Relation?
    if sources.count > 1, sources[0].isSummary, !sources[1].isLeftJoined, !sources[1].isSummary {
      second = try filtered(try scan(sources[1]))
      try second.map { try fixKeys(of: sources[0], by: sources[1].joinConditions, from: $0) }
    }
    var left = try scan(sources[0])
    // Inner joins that follow each other go into one statement, so that the planner orders them.
    var waiting: [(Relation, SearchSource)] = []
    for source in sources.dropFirst() {
      if source.isSummary || source.isLeftJoined {
        left = try join(try filtered(left), waiting)
        waiting = []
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

  /// Lets the scan of a summary table look up the keys that the other side of its join has.
  private func fixKeys(of summary: SearchSource, by conditions: [SearchBound], from other: Relation) throws {
    for sides in conditions.map(\.sides) where sides.count == 2 {
      guard let key = sides.firstIndex(where: { $0.keyOfSource == summary.number }) else { continue }
      let value = sides[1 - key]
      guard value.sources & summary.mask == 0, !value.type.element.isFloating else { continue }
      let query = statement([("key", value.column(beside: other.columns[0]))], from: other)
      let column = try run.session.rows(ofBound: query).columns[0]
      let keys = try (0..<column.count).mapRows { row -> [UInt8] in
        guard let strings = column as? StringVector else { return Array(String(column.cell(at: row).rawInteger).utf8) }
        return Array(strings.bytes(at: row).unmarked)
      }
      return summary.matches.append(.keys(keys))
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
      let isPlain = sources.count == 1 && source.filters.isEmpty && order.isEmpty && !isGrouped && !select.isDistinct
      let scan = try SearchScan(
        try run.shards(of: table, keys: keys), table.schema, columns: source.scanColumns, match: match,
        limit: select.limit.flatMap { isPlain ? $0 + select.offset : nil } ?? .max, threads: run.session.host.threads)
      return Relation(
        table: SearchTree.value(Cell(object: scan, kind: .resource)), columns: names, conditions: source.filters)
    }
  }

  /// - Precondition: only the last join can be a left join, whose nulls are filled after it.
  private func join(_ left: Relation, _ others: [(rows: Relation, source: SearchSource)]) throws -> Relation {
    guard !others.isEmpty else { return left }
    var items = Self.kept(left.columns)
    var tables = TableSource(.table(left.table), alias: Identifier("l", span: .none), span: .none)
    for (right, source) in others {
      items += source.engineColumns.map { name, type in
        let column = SearchTree.column(name)
        return (name, source.isLeftJoined ? SearchTree.call("filled", column, SearchTree.value(type.zero())) : column)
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
