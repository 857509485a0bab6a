import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// The clauses that all queries have, bound to the rows of their source.
final class QueryBinding {
  let statement: SelectStatement
  let source: SeriesSource
  let context: QueryContext
  let rows: RowScope
  /// The names in `partition by` and `group by`.
  private let keyRows: RowScope
  let binder: ExpressionBinder
  let names: SeriesNames
  let bounds: TimeBounds
  /// All conditions.
  let filter: VectorExpression?
  /// The conditions that read only tags and `tbname` of a table, and the others with the columns that they read.
  /// Neither has those that `bounds` expresses exactly.
  let tableFilter: VectorExpression?
  let rowFilter: VectorExpression?
  let rowFilterColumns: Set<Int>
  /// The part of `rowFilter` that summaries can decide; nil for none, and for a source without summaries.
  let stretchTest: StretchTest?
  let keys: [WindowScope.Key]

  init(_ written: SelectStatement, _ source: SeriesSource, _ context: QueryContext) throws {
    var statement = written
    statement.conditions = try context.binder(RowScope(source, hasWindow: false, bounds: .min ... .max))
      .regrouped(written.conditions)
    (self.statement, self.source, self.context) = (statement, source, context)
    var bounding: QueryContext = context
    bounding.owner.legacy = context.windowRules(of: statement, on: source)
    bounds = try TimeBounds(statement.conditions, source, bounding)
    rows = RowScope(source, hasWindow: statement.window != nil, bounds: bounds.range)
    rows.hasNullBounds = !context.owner.legacy.showsExtremeBounds
    binder = context.binder(rows)
    keyRows = RowScope(source, hasWindow: statement.window != nil, bounds: bounds.range)
    let keyBinder = context.binder(keyRows)
    var (ofTables, ofRows, columns): ([VectorExpression], [VectorExpression], Set<Int>) = ([], [], [])
    var ofTimes: [VectorExpression] = []
    var rowConditions: [Expression] = []
    for condition in (statement.conditions + statement.countedRows).flatMap(\.conjuncts) {
      let scope = RowScope(source, hasWindow: statement.window != nil, bounds: bounds.range)
      let bound = binder.condition(try context.binder(scope).bind(condition))
      rows.require(scope.named)
      if source.store != nil, condition.isOwnAndStable, source.areTags(scope.named) {
        ofTables.append(bound)
      } else if source.store != nil, scope.named == [0], Shortcut.pruning.isOn,
        try TimeBounds.areExact(for: condition, source, context)
      {
        ofTimes.append(bound)
      } else {
        ofRows.append(bound)
        rowConditions.append(condition)
        columns.formUnion(scope.named)
      }
    }
    let filters = [ofTables + ofTimes + ofRows, ofTables, ofRows].map { [binder] in
      $0.isEmpty ? nil : binder.joined($0, by: .and)
    }
    (filter, tableFilter, rowFilter, rowFilterColumns) = (filters[0], filters[1], filters[2], columns)
    if !rowConditions.isEmpty, Shortcut.pruning.isOn || Shortcut.summaries.isOn,
      source.snapshot?.store.mayHaveSummaries == true
    {
      let scope = RowScope(source, hasWindow: statement.window != nil, bounds: bounds.range)
      stretchTest = try StretchTest.of(rowConditions, source, context.binder(scope))
    } else {
      stretchTest = nil
    }
    let members = statement.partition + statement.grouping.flatMap(\.keys)
    names = SeriesNames(source, context)
    keys = try members.map { [names] in try QueryBinding.key(statement.meaning(of: $0, source), keyBinder, names) }
  }

  /// The columns that the items, the conditions and the keys read.
  var used: Set<Int> { rows.used.union(keyRows.named) }
  var keyColumns: Set<Int> { keyRows.named }
  var windowRules: LegacyRules { context.windowRules(of: statement, on: source) }
  var order: OrderClause { OrderClause(statement, source, context) }

  /// Whether all rows of a child table belong to one partition.
  var keysFollowFromChild: Bool {
    if case .family = source.kind { source.areTags(keyColumns) } else { false }
  }

  private static func key(
    _ item: SelectItem, _ binder: ExpressionBinder, _ names: SeriesNames
  ) throws -> WindowScope.Key {
    // Streams store their keys as plain values.
    let expression = try (binder.caller?.isLasting == true ? binder.bind : binder.bindKeepingKind)(item.expression)
    return WindowScope.Key(item.expression, alias: item.aliases.first?.seriesText, expression, names)
  }

  /// Whether the items or what follows them have an aggregate.
  var hasAggregates: Bool {
    statement.having != nil || statement.computedExpressions.contains(where: binder.hasAggregate)
  }
}

extension SelectStatement {
  /// The expressions over the rows that the conditions leave.
  package var computedExpressions: [Expression] {
    items.map(\.expression) + [having].compactMap { $0 } + order.map(\.expression)
  }

  /// The computed expressions, the conditions and the keys.
  package var rowExpressions: [Expression] {
    conditions + computedExpressions + (partition + grouping.flatMap(\.keys)).map(\.expression)
  }

  /// Whether an item calls a function.
  package func calls(_ function: String) -> Bool { items.contains { $0.expression.calledFunctions.contains(function) } }

  /// The items that have an alias, by it.
  package var aliases: [String: Expression] {
    items.reduce(into: [:]) { known, item in
      if let alias = item.aliases.first { known[alias.seriesText] = item.expression }
    }
  }

  /// `count_window(4, 2, a, b)` counts only rows with a value in one of the columns.
  fileprivate var countedRows: [Expression] {
    guard case .count(_, _, let columns) = window, let first = columns.first else { return [] }
    func hasValue(_ column: Expression) -> Expression {
      Expression(.isNull(column, isNegated: true), span: column.span)
    }
    return [columns.dropFirst().reduce(hasValue(first)) { Expression(.binary(.or, $0, hasValue($1)), span: $1.span) }]
  }

  /// In `group by` and `partition by` a number, or the alias of an item, means that item.
  func meaning(of key: SelectItem, _ source: SeriesSource) -> SelectItem {
    if let place = key.expression.wholeNumber, items.indices.contains(place - 1) { return items[place - 1] }
    guard let name = key.expression.seriesName?.seriesText, !source.columns.contains(where: { $0.name == name }) else {
      return key
    }
    return items.first { $0.aliases.first?.seriesText == name } ?? key
  }
}

extension Expression {
  /// Whether an aggregate is called anywhere in it.
  var hasAggregate: Bool { !calledFunctions.isDisjoint(with: AggregateFunction.names) }

  /// Whether it calls a function of this dialect that is declared volatile.
  var callsVolatile: Bool { !calledFunctions.isDisjoint(with: SeriesFunctionDeclaration.volatileNames) }

  /// Whether this dialect computes it, without a volatile function.
  var isOwnAndStable: Bool { isOwn && !callsVolatile }

  /// The name of the function in small letters and the arguments, where it is a call.
  package var call: (name: String, arguments: [Argument])? {
    guard case .call(let function, let arguments) = kind else { return nil }
    return function.seriesName.map { ($0.text.lowercased(), arguments) }
  }

  /// The functions that it calls, in small letters.
  var calledFunctions: Set<String> {
    var calls = CallCollector()
    calls.visit(self)
    return calls.names
  }
}

/// Finds the functions that an expression calls. The empty name stands for any form that this dialect lacks.
struct CallCollector: TreeWalker {
  private(set) var names: Set<String> = []
  /// Where a function is called first.
  private(set) var places: [String: SourceSpan] = [:]
  /// A word in backquotes occurs, which is a text where no table has such a column.
  private(set) var hasQuotedWord = false

  mutating func visit(_ expression: Expression?) { if let expression { collect(from: expression) } }

  func walk(callee: inout Expression) {}

  mutating func walk(_ expression: inout Expression) throws {
    if note(expression) { try mapChildren(of: &expression) }
  }

  /// - Returns: whether the children are still to be visited.
  private mutating func note(_ expression: Expression) -> Bool {
    switch expression.kind {
    case .call(let function, _):
      let name = function.seriesName?.text.lowercased() ?? ""
      names.insert(name)
      if places[name] == nil { places[name] = function.span }
      return true
    case .binary(let operation, _, _):
      if !ExpressionBinder.operators.contains(operation) { names.insert("") }
      return true
    case .infix(let left, let function, let right):
      let word = function.seriesName?.text.lowercased() ?? ""
      if !ExpressionBinder.words.contains(word) { names.insert(word) }
      guard word == "in" else { return true }
      for operand in [left] + right.listed { visit(operand) }
    case .unary, .isNull, .cast, .comparisons, .between, .caseWhen: return true
    case .tuple(let members) where members.count == 1: return true
    case .lambda(let function): if function.jsonMember == nil { names.insert("") }
    case .constant(.string(let literal)):
      if literal.style == .closedWord || literal.style == .word { hasQuotedWord = true }
    case .constant, .name, .quotedColumn, .member, .star, .starOf: break
    case .conditional, .prefix, .methodCall, .computedMethodCall, .index, .vector, .tuple:
      names.insert("")
      return true
    default: names.insert("")
    }
    return false
  }
}
