import WeirRuntime
import WeirSyntax
import WeirTables

/// The clauses of a query, or the parts of a binary expression, as a dictionary: `objectComponent`.
enum QueryComponents {
  /// The names of the values of `groupFlag`, by their numbers.
  static let groupFlags: [String] = ["CONTEXTBY", "GROUPBY", "PIVOTBY"]
  /// The members of an item of `csort` and `orderBy`.
  static let sortColumn: String = "sortColumn"
  static let isAscending: String = "isAscending"

  static func dictionary(_ call: borrowing Call) throws -> Cell {
    let expected = "metacode of a query or of a binary operator"
    guard let kind = call[0].code?.expression?.kind else { throw call.expected(0, expected) }
    var assembly = CodeAssembly(call.session)
    // The pieces know the variables that the whole knows.
    _ = try assembly.items(call[0])
    let result = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
    if case .binary(let operation, let left, let right) = kind,
      let function = call.session.catalog.function(operation.functionName)
    {
      try result.set(.string("left"), try assembly.finish(left))
      try result.set(.string("operator"), .function(function))
      try result.set(.string("right"), try assembly.finish(right))
      return .dictionary(result)
    }
    guard case .select(let query) = kind else { throw call.expected(0, expected) }
    func items(_ items: [SelectItem]) throws -> Cell {
      let tuple = AnyVector(capacity: items.count)
      for item in items {
        tuple.push(try assembly.finish(item.aliases.isEmpty ? .expression(item.expression) : .item(item)))
      }
      return .vector(tuple)
    }
    func code(_ expression: Expression?) throws -> Cell { try expression.map { try assembly.finish($0) } ?? .void }
    func codes(_ expressions: [Expression]) throws -> Cell { try items(expressions.map { SelectItem(expression: $0) }) }
    func keys(_ order: [OrderItem]) throws -> Cell {
      let tuple: AnyVector = AnyVector(capacity: order.count)
      for item in order {
        let key: DictionaryObject = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
        try key.set(.string(sortColumn), try code(item.expression))
        try key.set(.string(isAscending), .bool(!item.isDescending))
        tuple.push(.dictionary(key))
      }
      return .vector(tuple)
    }
    let grouping = query.grouping.first
    try result.set(.string("exec"), .int(query.isExec ? 1 : 0))
    try result.set(.string("select"), try items(query.items))
    try result.set(.string("from"), try code(source(query)))
    try result.set(.string("where"), try codes(query.conditions))
    try result.set(.string("groupBy"), try items(grouping?.keys ?? []))
    try result.set(.string("groupFlag"), grouping.map { .string(groupFlags[flag($0.kind)]) } ?? .void)
    try result.set(.string("cgroups"), .int(query.grouping.count { $0.kind == .cumulativeGroup }))
    try result.set(.string("csort"), try keys(grouping?.sort ?? []))
    try result.set(.string("having"), try code(query.having))
    try result.set(.string("orderBy"), try keys(query.order))
    try result.set(.string("rowOffset"), try code(query.limit?.offset))
    try result.set(.string("rowCount"), try code(query.limit?.count ?? query.top?.count))
    try result.set(.string("hint"), .int(query.hints.compactMap { Int($0) }.reduce(0, |)))
    return .dictionary(result)
  }

  /// A table that is named is looked up when the query runs.
  private static func source(_ query: SelectStatement) -> Expression? {
    guard case .table(let table)? = query.source?.kind else { return nil }
    guard case .name(let name) = table.kind else { return table }
    let text = Expression(.constant(.string(StringLiteral(name.text, style: .double))))
    return Expression(.call(Expression(.name(Name(builtin: "objByName"))), [Argument(value: text)]))
  }

  private static func flag(_ kind: GroupingKind) -> Int {
    switch kind {
    case .context: 0
    case .group, .cumulativeGroup: 1
    case .pivot: 2
    }
  }
}
