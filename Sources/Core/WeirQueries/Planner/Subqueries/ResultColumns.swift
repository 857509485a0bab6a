import WeirRuntime
import WeirSyntax
import WeirTables

/// The columns of a query in which each row of the result comes from one row or one group of the source. Conditions on
/// such a result can be applied to the source, and its columns can be computed one by one.
struct ResultColumns {
  struct Column {
    let name: String
    /// The result's value over the columns of the source; nil for an aggregate.
    let value: PlanValue?
    /// The index of its item; nil for a key that no item shows.
    let item: Int?
    /// Whether the query needs it also when nobody reads it.
    var isRequired: Bool
  }

  private(set) var columns: [Column] = []
  /// The items of a query without groups.
  private var terms: [BoundTerm] = []

  /// Nil for a query of another kind, in this run.
  /// - Parameter query: over the columns of the source.
  static func of(_ query: QueryExecution) throws -> ResultColumns? {
    let known = try query.plan.resultColumns ?? ResultColumns(query)
    query.plan.resultColumns = .some(known)
    guard let known, try known.terms.allSatisfy({ try $0.obstacle(query.frame) == nil }) else { return nil }
    guard query.plan.grouping != nil else { return known }
    return try AggregateUse.of(query)?.areOperandsRowwise(query.frame) == true ? known : nil
  }

  private static let clauses: ClauseSet = [.surrounding, .conditions, .distinct, .grouping, .having, .order]

  private init?(_ query: QueryExecution) throws {
    let statement = query.statement
    guard statement.hasOnly(Self.clauses) else { return nil }
    if let clause = query.plan.grouping {
      guard try addGroups(query, clause) else { return nil }
    } else {
      guard try addItems(query) else { return nil }
    }
    var words = NameCollector()
    for expression in statement.order.map(\.expression) { words.visit(expression) }
    words.visit(statement.having)
    // A member such as `t.price` may stand for an item by its text, which is computed again when the item is dropped.
    let named = Set(words.names.map { $0.lowercased() })
    let needsAll =
      statement.isDistinct || !statement.setOperations.isEmpty
      || statement.order.contains { $0.expression.integerLiteral != nil }
    for index in columns.indices where needsAll || named.contains(columns[index].name.lowercased()) {
      columns[index].isRequired = true
    }
  }

  private mutating func addItems(_ query: QueryExecution) throws -> Bool {
    let statement = query.statement
    let isPlain = { (key: Expression) in
      key.plainName != nil || key.integerLiteral != nil || query.binder.column(key) != nil
    }
    guard statement.having == nil, statement.order.map(\.expression).allSatisfy(isPlain) else { return false }
    let items = try query.items()
    for (index, item) in items.enumerated() {
      guard item.names.count == 1, !item.isRowCount else { return false }
      let value: PlanValue
      if let column = item.column {
        value = .column(column)
      } else {
        let term = try BoundTerm(item.value.expression, query.binder, splitsBranches: false)
        guard term.bound.subqueries.isEmpty else { return false }
        terms.append(term)
        value = term.value(from: 0)
      }
      columns.append(Column(name: item.names[0], value: value, item: index, isRequired: false))
    }
    // Without a column the result would have one row. A plain column costs least.
    let counting =
      columns.firstIndex { $0.value?.column != nil }
      ?? columns.indices.first {
        columns[$0].value?.columns.isEmpty == false && !items[$0].value.properties(query).mayBeScalar
      }
    guard let counting else { return false }
    columns[counting].isRequired = true
    return true
  }

  private mutating func addGroups(_ query: QueryExecution, _ clause: GroupingClause) throws -> Bool {
    guard let keys = try AggregateUse.of(query)?.keys else { return false }
    let groups = try query.plan.groups ?? GroupPlan(query, clause)
    // A condition on an added key would change which of the equal rows remains.
    let compares: Bool = query.statement.isDistinct || query.statement.setOperations.contains { $0.kind != .union }
    guard groups.comparedColumns == nil || !compares else { return false }
    for (index, key) in groups.keys.enumerated() where key.isShown {
      columns.append(Column(name: key.name, value: keys[index].value(from: 0), item: nil, isRequired: true))
    }
    for (index, item) in groups.items.enumerated() {
      let key = item.key.map { keys[$0].value(from: 0) }
      columns.append(Column(name: item.names[0], value: key, item: index, isRequired: key != nil))
    }
    return true
  }
}
