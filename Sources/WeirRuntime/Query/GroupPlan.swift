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
    let value: PlannedExpression
    /// Nil for one that is evaluated on the rows of each group.
    let split: SplitExpression?
    /// The key that the item is.
    var key: Int?
  }

  /// What is known of each group.
  enum Part {
    case key(Int)
    case aggregate(AggregateCall)
    /// An expression that reads nothing but keys, such as `upper(k)`.
    /// - Parameter isRowwise: its value in a row depends on that row alone.
    case ofKeys(PlannedExpression, isRowwise: Bool)
    /// For `having` and `order by`, which see the columns of the result, too.
    case resultColumn(Int)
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
  /// The column of the result that has the first key.
  private(set) var firstKeyColumn: Int?
  /// As many as `order by` has.
  let order: [SortKey]
  let parts: [Part]
  /// Columns of which several aggregates need the sums.
  let summed: [Int]

  init(_ query: QueryExecution, _ clause: GroupingClause) throws {
    let matcher = KeyMatcher(query, clause)
    let written = try query.items()
    for (index, key) in matcher.keys.enumerated() {
      let isItem = try written.contains { try matcher.isKey($0.value, index) }
      keys.append(Key(value: key.value, name: key.name, isShown: !isItem))
    }
    var names = keys.filter(\.isShown).map(\.name)
    if keys.first?.isShown == true { firstKeyColumn = 0 }
    var seesResult = false
    let binder = query.binder
    let splitter = ExpressionSplitter<Part>(binder) { expression in
      if let key = try matcher.key(PlannedExpression(expression)) { return .key(key) }
      if let call = PlainCall(expression.withoutFilter.call),
        binder.lowerer.function(named: call.name)?.isAggregate == true,
        try !GroupPlan.isOfVariables(expression, binder)
      {
        return .aggregate(AggregateCall(expression, binder))
      }
      return try seesResult ? query.resultColumn(expression, in: names).map { .resultColumn($0) } : nil
    } whole: { expression in
      guard try PlainCall.isGrouping(expression) || matcher.readsOnlyKeys(expression) else { return nil }
      let properties = ExpressionProperties(expression, binder)
      // A script function or a look-up costs less for each group than for each row.
      let isRowwise = properties.blocker == nil && properties.scriptUse == .none && properties.lookups.isEmpty
      return .ofKeys(PlannedExpression(expression), isRowwise: clause.sets.isEmpty && isRowwise)
    }
    for item in written {
      query.place(item, at: names.count)
      let own = try matcher.names(of: item)
      items.append(
        Item(
          names: own, value: item.value, split: own.count > 1 ? nil : try splitter.split(item.value.expression),
          key: try matcher.key(item.value)))
      if firstKeyColumn == nil, try !keys.isEmpty && matcher.isKey(item.value, 0) { firstKeyColumn = names.count }
      names += own.count > 1 ? own.filter { !$0.isEmpty } : own
    }
    shownCount = names.count
    seesResult = true
    let single = { (expression: Expression) in
      Item(names: [""], value: PlannedExpression(expression), split: try splitter.split(expression))
    }
    order = try query.statement.order.map { item in
      try query.sortColumn(item.expression, in: names).map { .resultColumn($0) } ?? .value(try single(item.expression))
    }
    having = try query.statement.having.map(single)
    parts = splitter.parts
    summed = try written.compactMap { try GroupPlan.summedColumn($0.value.expression, binder) }
  }

  /// Whether an expression reads variables and no column: it has one value, whatever the group.
  private static func isOfVariables(_ expression: Expression, _ binder: QueryBinder) throws -> Bool {
    var collector = NameCollector()
    collector.visit(expression)
    let variables = collector.names.filter { name in
      binder.columns.index(of: name) == nil && binder.lowerer.function(named: name) == nil
    }
    return try !variables.isEmpty && binder.bind(expression).columns.isEmpty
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

/// Tells which expressions are keys of `group by`: by their names, or because they compute the same.
private struct KeyMatcher {
  private let query: QueryExecution
  let keys: [PlannedKey]

  init(_ query: QueryExecution, _ clause: GroupingClause) {
    self.query = query
    keys = query.keys(of: clause)
  }

  func isKey(_ expression: PlannedExpression, _ index: Int) throws -> Bool {
    let key = keys[index]
    switch expression.expression.kind {
    case .name(let name) where name.text == key.name: return true
    case .quotedColumn(let name) where name == key.name: return true
    default: return try expression.signature(query) == key.value.signature(query)
    }
  }

  func key(_ expression: PlannedExpression) throws -> Int? { try keys.indices.first { try isKey(expression, $0) } }

  /// Whether an expression reads keys, and no column besides.
  func readsOnlyKeys(_ expression: Expression) throws -> Bool {
    var hasKey = false
    let rewriter = TreeRewriter { part in
      guard try key(PlannedExpression(part)) != nil else { return nil }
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
