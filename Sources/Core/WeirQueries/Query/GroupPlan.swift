import WeirRuntime
import WeirSyntax
import WeirTables

/// `group by` for one shape of the source: keys, and how each value of a group is computed.
struct GroupPlan {
  struct Key {
    let value: PlannedExpression
    let name: String
    /// Stands before the items, because none of them is this key.
    let isShown: Bool
  }

  /// One value for each group.
  struct Item {
    let names: [String]
    let step: GroupStep
    /// Whether it reads keys beside aggregates. A function of them may give its value for each row of a group.
    let mayRepeat: Bool
    /// The key that the item is.
    var key: Int?

    var value: PlannedExpression { step.value }
  }

  enum SortKey {
    case resultColumn(Int)
    case value(Item)
  }

  private(set) var keys: [Key] = []
  private(set) var items: [Item] = []
  let having: Item?
  /// How many columns the result shows: the keys that are no items, and the items.
  let shownCount: Int
  /// The columns of the items, if keys are added before them and no item aggregates. Equal aggregates of different
  /// groups remain different rows.
  let comparedColumns: Range<Int>?
  /// The number of added keys that the positions of `order by` do not count.
  let positionOffset: Int
  /// The column of the result that has the first key.
  private(set) var firstKeyColumn: Int?
  /// As many as `order by` has.
  let order: [SortKey]
  let analysis = ItemAnalysis()
  /// Columns of which several aggregates need the sums.
  let summed: [Int]

  init(_ query: QueryExecution, _ clause: GroupingClause) throws {
    let matcher = try KeyMatcher(query, clause)
    let written = try query.items()
    for (index, key) in matcher.keys.enumerated() {
      let isItem = try written.contains {
        try matcher.isKey($0.value, index) || matcher.respelledKey($0.value) == index
      }
      keys.append(Key(value: key.value, name: key.name, isShown: !isItem))
    }
    var names = keys.filter(\.isShown).map(\.name)
    let addedCount: Int = names.count
    if keys.first?.isShown == true { firstKeyColumn = 0 }
    let binder = query.binder
    var known = ItemAnalysis.Known(
      role: { try matcher.key($0).map { .key($0) } }, readsOnlyKeys: matcher.readsOnlyKeys)
    func split(_ value: PlannedExpression, names: [String] = [""], by analysis: ItemAnalysis) throws -> Item {
      // The members of one value get several names, so no key stands for them.
      let step = try analysis.split(value, binder, known: names.count > 1 ? .init() : known)
      let mayRepeat = try step.role == nil && !step.parts.isEmpty && matcher.readsOnlyKeys(step.rest)
      return Item(names: names, step: step, mayRepeat: mayRepeat, key: try matcher.key(value))
    }
    for item in written {
      query.place(item, at: names.count)
      let own = try matcher.names(of: item)
      items.append(try split(item.value, names: own, by: analysis))
      if firstKeyColumn == nil, try matcher.key(item.value) == 0 { firstKeyColumn = names.count }
      names += own.count > 1 ? own.filter { !$0.isEmpty } : own
    }
    shownCount = names.count
    let aggregates = { (item: Item) -> Bool in
      item.step.parts.contains { $0.role?.aggregate != nil }
        || item.key == nil && item.value.properties(query).blocker != nil
    }
    comparedColumns = addedCount == 0 || items.contains(where: aggregates) ? nil : addedCount..<names.count
    let offset: Int = query.positionOffset(in: names, itemCount: names.count - addedCount)
    positionOffset = offset
    known.role = { [names] value in
      try matcher.key(value).map { .key($0) }
        ?? query.resultColumn(value.expression, in: names).map { .resultColumn($0) }
    }
    order = try query.statement.order.map { [analysis] item in
      try query.sortColumn(item.expression, in: names, offset: offset).map { .resultColumn($0) }
        ?? .value(try split(PlannedExpression(item.expression), by: analysis))
    }
    having = try query.statement.having.map { [analysis] in try split(PlannedExpression($0), by: analysis) }
    summed = try written.compactMap { try GroupPlan.summedColumn($0.value.expression, binder) }
  }

  /// The items, and the values of `having` and `order by`.
  var allItems: [Item] {
    items + [having].compactMap(\.self) + order.compactMap { if case .value(let item) = $0 { item } else { nil } }
  }

  /// The column of a call that is computed from the column's sums.
  private static func summedColumn(_ expression: Expression, _ binder: QueryBinder) throws -> Int? {
    guard let call = PlainCall(expression), call.arguments.count == 1,
      let builtin = binder.lowerer.function(named: call.name) as? BuiltinFunction,
      builtin.declaration.merge?.readsSums == true
    else { return nil }
    return try (binder.bind(call.arguments[0]).node as? ColumnNode)?.index
  }
}

extension QueryExecution {
  /// `QueryResult.comparedColumns`, before the query runs.
  package func comparedColumns() throws -> Range<Int>? {
    guard let clause = plan.grouping, clause.kind == .group else { return nil }
    return try (plan.groups ?? GroupPlan(self, clause)).comparedColumns
  }
}

/// Tells which expressions are keys of `group by`: by their names, or because they compute the same.
private struct KeyMatcher {
  private let query: QueryExecution
  let keys: [PlannedKey]
  /// The keys by `looseKey`. It is empty if all keys are columns.
  private var looseKeys: [ExpressionKey] = []

  init(_ query: QueryExecution, _ clause: GroupingClause) throws {
    self.query = query
    keys = query.keys(of: clause)
    guard keys.contains(where: { query.binder.column($0.value.expression) == nil }) else { return }
    looseKeys = try keys.map { try looseKey(of: $0.value.expression) }
  }

  func isKey(_ expression: PlannedExpression, _ index: Int) -> Bool {
    let key = keys[index]
    switch expression.expression.kind {
    case .name(let name) where name.text == key.name: return true
    case .quotedColumn(let name) where name == key.name: return true
    default: return expression.key(query.binder) == key.value.key(query.binder)
    }
  }

  /// The identity of an expression, whichever way it writes a range, and whether a generated integer is an INT or not.
  private func looseKey(of expression: Expression) throws -> ExpressionKey {
    func loosened(_ part: Expression) throws -> Expression? {
      if case .infix(let operand, let function, let range) = part.kind, function.plainName == "between",
        case .pair(let low?, let high?) = range.kind
      {
        return try TreeRewriter(replace: loosened).rewrite(Expression(.between(operand, low: low, high: high)))
      }
      guard case .embedded(let value as EmbeddedValue) = part.kind, value.cell.isScalar, !value.cell.isNull,
        [.short, .long].contains(value.cell.elementType), query.binder.column(part) == nil
      else { return nil }
      return Int32(exactly: value.cell.rawInteger).map { .integer($0, at: part.span) }
    }
    return query.binder.key(of: try TreeRewriter(replace: loosened).rewrite(expression))
  }

  /// The key that an item repeats in another spelling, where the item would have no value for a group otherwise.
  func respelledKey(_ item: PlannedExpression) throws -> Int? {
    guard !looseKeys.isEmpty else { return nil }
    guard let index = looseKeys.firstIndex(of: try looseKey(of: item.expression)) else { return nil }
    return try readsOnlyKeys(item.expression) ? nil : index
  }

  func key(_ expression: PlannedExpression) throws -> Int? { try equalKey(expression) ?? respelledKey(expression) }

  private func equalKey(_ expression: PlannedExpression) -> Int? { keys.indices.first { isKey(expression, $0) } }

  /// Whether an expression reads keys, and no column besides.
  func readsOnlyKeys(_ expression: Expression) throws -> Bool {
    var hasKey = false
    let rewriter = TreeRewriter { part in
      guard equalKey(PlannedExpression(part)) != nil else { return nil }
      hasKey = true
      return Expression(.tuple([]), span: part.span)
    }
    let rest = try rewriter.rewrite(expression)
    var collector = NameCollector()
    collector.visit(rest)
    let columns = query.binder.columns
    return hasKey && !collector.names.contains { columns.index(of: $0) != nil }
      && !collector.members.contains { columns.qualifiers.index(of: $0.column, in: $0.table) != nil }
  }

  /// A key goes by its own name; only its case is that of the item.
  func names(of item: PlannedItem) throws -> [String] {
    guard !item.isNamed, let key = try key(item.value).map({ keys[$0].name }),
      key.lowercased() != item.names[0].lowercased()
    else { return item.names }
    return [key]
  }
}
