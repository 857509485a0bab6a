import WeirSyntax
import WeirTables

/// `context by` for one shape of the source.
struct ContextPlan {
  struct Item {
    let names: [String]
    let value: PlannedExpression
    /// The column that the item is, when `*` named it.
    let column: Int?
    /// Nil for one that is evaluated on the rows of each group.
    let split: SplitExpression?
  }

  /// A source of one value for each row, in the order of the groups.
  enum Part {
    case key(Int)
    case column(Int)
    case call(AggregateCall)
  }

  let keys: [PlannedExpression]
  /// Of `csort`.
  let sort: [PlannedExpression]
  let items: [Item]
  let having: Item?
  let parts: [Part]
  /// The columns that the items read, but for keys, whose values repeat.
  let usedColumns: Set<Int>

  init(_ query: QueryExecution, _ clause: GroupingClause) throws {
    let binder = query.binder
    let keys = query.keys(of: clause).map(\.value)
    let splitter = ExpressionSplitter<Part>(binder) { try ContextPlan.part($0, keys, binder) }
    let written = try query.items()
    self.keys = keys
    sort = clause.sort.map { PlannedExpression($0.expression) }
    items = try written.map { item in
      let isSplit = item.names.count == 1 && item.column == nil
      return Item(
        names: item.names, value: item.value, column: item.column,
        split: isSplit ? try splitter.split(item.value.expression) : nil)
    }
    having = try query.statement.having.map {
      Item(names: [""], value: PlannedExpression($0), column: nil, split: try splitter.split($0))
    }
    parts = splitter.parts
    var used: Set<Int> = []
    for item in written { used.formUnion(try item.value.bound(query).columns) }
    for case .name(let name) in keys.map(\.expression.kind) {
      if let index = binder.columns.index(of: name.text) { used.remove(index) }
    }
    usedColumns = used
  }

  /// Nil for an expression that is taken apart further.
  private static func part(_ expression: Expression, _ keys: [PlannedExpression], _ binder: QueryBinder) throws -> Part?
  {
    switch expression.kind {
    case .name(let name):
      let key = keys.firstIndex { key in
        if case .name(let own) = key.expression.kind { own.text == name.text } else { false }
      }
      return key.map { .key($0) } ?? binder.columns.index(of: name.text).map { .column($0) }
    case .quotedColumn, .member:
      return try (binder.bind(expression).node as? ColumnNode).map { .column($0.index) }
    case .constant, .unary, .binary: return nil
    default:
      if let call = PlainCall(expression), binder.elementwiseFunction(call.name) != nil { return nil }
      return .call(AggregateCall(expression, binder))
    }
  }
}
