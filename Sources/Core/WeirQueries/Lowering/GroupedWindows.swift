import WeirRuntime
import WeirSyntax

/// Window functions of a query with `group by`: they see its groups and not its rows. Such a query becomes two: one
/// that makes the groups, and around it one with the window functions.
struct GroupedWindows {
  private let isFunction: (String) -> Bool
  /// What the inner query computes for each group. That query decides which of them are computed once.
  private var items: [SelectItem] = []

  /// The two queries; nil for a query that needs no second one.
  /// - Parameter isFunction: whether a name that is called is that of a function.
  static func split(_ query: SelectStatement, _ isFunction: @escaping (String) -> Bool) -> SelectStatement? {
    guard query.grouping.count == 1, query.grouping[0].kind == .group,
      (query.items.map(\.expression) + query.order.map(\.expression)).contains(where: hasWindow)
    else { return nil }
    var split = GroupedWindows(isFunction: isFunction)
    return split.queries(query)
  }

  private init(isFunction: @escaping (String) -> Bool) { self.isFunction = isFunction }

  @inline(never)
  private static func hasWindow(_ expression: Expression) -> Bool {
    var names = NameCollector()
    names.visit(expression)
    return names.hasWindowFunction
  }

  private mutating func queries(_ query: SelectStatement) -> SelectStatement {
    let naming = ColumnNaming(
      text: { TreePrinter.metacode.text($0) }, isColumn: { [isFunction] in !isFunction($0) })
    var outer = query
    outer.items = query.items.map { item in
      var windowed = item
      windowed.expression = overGroups(item.expression)
      if item.aliases.isEmpty { windowed.aliases = [Identifier(naming.name(item.expression), span: item.span)] }
      return windowed
    }
    let results = Set(outer.items.flatMap(\.aliases).map(\.text))
    let written: [ExpressionKey] = query.items.map { ExpressionKey(written: $0.expression) }
    outer.order = query.order.map { [shown = outer.items] item in
      if case .name(let name) = item.expression.kind, results.contains(name.text) { return item }
      var windowed = item
      // `distinct` sorts only by its items, so a key that repeats one has to read the same columns.
      let index: Int? = written.firstIndex(of: ExpressionKey(written: item.expression))
      windowed.expression = index.map { shown[$0].expression } ?? overGroups(item.expression)
      return windowed
    }
    var inner = SelectStatement(span: query.span)
    inner.source = query.source
    inner.conditions = query.conditions
    inner.grouping = query.grouping
    inner.having = query.having
    inner.items = items
    outer.source = TableSource(.table(Expression(.select(inner), span: query.span)), span: query.span)
    (outer.conditions, outer.grouping, outer.having) = ([], [], nil)
    return outer
  }

  /// The expression with columns of the inner query for all that lies outside and inside of its window functions.
  @inline(never)
  private mutating func overGroups(_ expression: Expression) -> Expression {
    switch expression.kind {
    case .constant, .star: return expression
    case .over(let function, var clause):
      clause.partition = clause.partition.map { overGroups($0) }
      clause.order = clause.order.map {
        var item = $0
        item.expression = overGroups($0.expression)
        return item
      }
      return Expression(.over(withGroupedArguments(function), clause), span: expression.span)
    default:
      guard GroupedWindows.hasWindow(expression) else { return column(expression) }
      return withGroupedArguments(expression)
    }
  }

  /// An operation over values of groups.
  @inline(never)
  private mutating func withGroupedArguments(_ expression: Expression) -> Expression {
    let kind: Expression.Kind
    switch expression.kind {
    case .call(let function, let arguments): kind = .call(function, grouped(arguments))
    case .methodCall(let target, let method, let arguments):
      kind = .methodCall(overGroups(target), method: method, grouped(arguments))
    case .prefix(let function, let operand): kind = .prefix(function: function, overGroups(operand))
    case .infix(let left, let function, let right):
      kind = .infix(overGroups(left), function: function, overGroups(right))
    case .unary(let operation, let operand): kind = .unary(operation, overGroups(operand))
    case .binary(let operation, let left, let right): kind = .binary(operation, overGroups(left), overGroups(right))
    case .comparisons(let first, let links):
      kind = .comparisons(overGroups(first), links.map { ComparisonLink($0.comparison, overGroups($0.operand)) })
    case .conditional(let condition, let then, let otherwise):
      kind = .conditional(overGroups(condition), then: overGroups(then), otherwise: overGroups(otherwise))
    case .caseWhen(var cases):
      cases.subject = cases.subject.map { overGroups($0) }
      cases.branches = cases.branches.map {
        CaseExpression.Branch(condition: overGroups($0.condition), value: overGroups($0.value))
      }
      cases.otherwise = cases.otherwise.map { overGroups($0) }
      kind = .caseWhen(cases)
    case .cast(let operand, let type): kind = .cast(overGroups(operand), type)
    case .filtered(let function, let condition):
      kind = .filtered(withGroupedArguments(function), where: overGroups(condition))
    default: return expression
    }
    return Expression(kind, span: expression.span)
  }

  @inline(never)
  private mutating func grouped(_ arguments: [Argument]) -> [Argument] {
    arguments.map { argument in
      Argument(keyword: argument.keyword, value: argument.value.map { overGroups($0) }, aliases: argument.aliases)
    }
  }

  /// The column of the inner query that has the value of `expression` for each group.
  private mutating func column(_ expression: Expression) -> Expression {
    let name = "_group\(items.count)"
    items.append(
      SelectItem(expression: expression, aliases: [Identifier(name, span: expression.span)], span: expression.span))
    return Expression(.quotedColumn(name), span: expression.span)
  }
}
