import WeirRuntime
import WeirSyntax
import WeirTables

/// Window functions of a query with `group by`: they see its groups and not its rows. Such a query becomes two: one
/// that makes the groups, and around it one with the window functions.
///
///     select sum(v) as total, rank() over (order by max(v)) as r from t group by k having total > 9
///     select _groupKey2 as k, total, rank() over (order by _group1) as r
///       from (select sum(v) as total, max(v) as _group1, k as _groupKey2 from t group by k having total > 9)
///
/// The columns of the source are not known yet. The inner query therefore gets each item that its clauses may mean,
/// and resolves their names as any other query does.
struct GroupedWindows {
  private let query: SelectStatement
  private let lowerer: Lowerer
  private let scope: Scope
  private let naming: ColumnNaming
  /// The items of the inner query, which decides which of them are computed once.
  private var items: [SelectItem] = []
  /// The names of the keys and the names within them, in lower case.
  private var keyWords: Set<String> = []
  /// The names of the result's columns in lower case, while `order by` is read.
  private var resultNames: Set<String> = []
  private var hasOuterSubquery: Bool = false

  /// The two queries; nil for a query that needs no second one.
  static func split(_ query: SelectStatement, _ lowerer: Lowerer, _ scope: Scope) throws -> SelectStatement? {
    guard query.grouping.count == 1, query.grouping[0].kind == .group,
      (query.items.map(\.expression) + query.order.map(\.expression)).contains(where: hasWindow)
    else { return nil }
    var split: GroupedWindows = GroupedWindows(query, lowerer, scope)
    return try split.queries()
  }

  private init(_ query: SelectStatement, _ lowerer: Lowerer, _ scope: Scope) {
    self.query = query
    self.lowerer = lowerer
    self.scope = scope
    naming = ColumnNaming(text: { TreePrinter.metacode.text($0) }, isColumn: { lowerer.function(named: $0) == nil })
  }

  /// Whether an expression has a window function of this query, and not only of a subquery.
  private static func hasWindow(_ expression: Expression) -> Bool {
    var isFound: Bool = false
    expression.forEachPart { part in
      if case .over = part.kind { isFound = true }
      return !part.hasOwnRows
    }
    return isFound
  }

  private static func words(in expressions: [Expression?]) -> Set<String> {
    var collector: NameCollector = NameCollector()
    for expression in expressions { collector.visit(expression) }
    return Set((collector.operandNames + collector.members.map(\.column)).map { $0.lowercased() })
  }

  private func name(of item: SelectItem) -> String { item.aliases.first?.text ?? naming.name(item.expression) }

  // MARK: Clauses

  private mutating func queries() throws -> SelectStatement {
    var inner: SelectStatement = SelectStatement(span: query.span)
    inner.source = query.source
    inner.conditions = query.conditions
    inner.having = query.having
    inner.grouping = query.grouping
    inner.grouping[0].keys = try query.grouping[0].keys.map { try innerKey($0) }
    var outer: SelectStatement = query
    let shown: [SelectItem] = try outerItems()
    let keys: [SelectItem] = addedKeys()
    outer.items = keys + shown
    outer.order = try outerOrder(shown, after: keys)
    var alias: Identifier?
    if hasOuterSubquery || items.isEmpty {
      // A subquery may name a key, also after the name of its table.
      items += query.grouping[0].keys.filter { $0.expression.integerLiteral == nil }
      if let source = query.source, case .table(let table) = source.kind {
        alias = source.alias ?? lowerer.tableName(table).map { Identifier($0, span: table.span) }
      }
    }
    inner.items = items
    outer.source = TableSource(.table(Expression(.select(inner), span: query.span)), alias: alias, span: query.span)
    outer.conditions = []
    outer.grouping = []
    outer.having = nil
    return outer
  }

  /// Gives the inner query the item that a key may mean by its position or its alias.
  private mutating func innerKey(_ written: SelectItem) throws -> SelectItem {
    var key: SelectItem = written
    var meant: SelectItem?
    if let position = key.expression.integerLiteral, query.items.indices.contains(position - 1) {
      guard !Self.hasWindow(query.items[position - 1].expression) else {
        throw ScriptError(.syntax, "a key of `group by` cannot have a window function", at: key.span)
      }
      meant = query.items[position - 1]
      key.expression = .integer(Int32(items.count + 1), at: key.span)
    } else if let position = key.expression.integerLiteral, position > 0 {
      throw ScriptError(.range, "the result has no column \(position)", at: key.span)
    } else if let word = key.expression.plainName {
      meant = query.items.first { $0.aliases.first?.text == word && !Self.hasWindow($0.expression) }
    }
    if let meant { items.append(meant) }
    keyWords.formUnion(Self.words(in: [key.expression, meant?.expression]))
    keyWords.insert(name(of: meant ?? key).lowercased())
    return key
  }

  private mutating func outerItems() throws -> [SelectItem] {
    let inHaving: Set<String> = Self.words(in: [query.having])
    let inConditions: Set<String> = Self.words(in: query.conditions)
    var taken: Set<String> = keyWords
    return try query.items.map { (written: SelectItem) -> SelectItem in
      let item: SelectItem = bareCall(written) ?? written
      var shown: SelectItem = item
      let name: String = name(of: item)
      if item.aliases.isEmpty { shown.aliases = [Identifier(name, span: item.span)] }
      guard !Self.hasWindow(item.expression), !item.expression.isStar else {
        shown.expression = try overGroups(item.expression)
        return shown
      }
      let word: String = name.lowercased()
      if inHaving.contains(word) || inConditions.contains(word) && !item.aliases.isEmpty, taken.insert(word).inserted {
        shown.expression = column(item.expression, named: name)
      } else if case .constant = item.expression.kind {
        return shown
      } else {
        shown.expression = column(item.expression)
      }
      return shown
    }
  }

  /// The keys that `group by` puts before the items, because no item is such a key. TDengine's dialect adds none.
  /// Neither does `distinct`, which they would keep from removing any row.
  private mutating func addedKeys() -> [SelectItem] {
    guard !query.isDistinct, !query.items.contains(where: \.isStar), !readsTimeSeries,
      !lowerer.session.rules(at: query.span).omitsKeysBesideWindows
    else { return [] }
    // The columns of keys often have the names of functions, as in `bar(time, 60)`.
    let keyNaming: ColumnNaming = ColumnNaming(text: naming.text, isColumn: { _ in true })
    var added: [SelectItem] = []
    for written in query.grouping[0].keys where written.expression.integerLiteral == nil {
      let key: SelectItem = bareCall(written, isKey: true) ?? written
      let name: String = key.aliases.first?.text ?? keyNaming.name(key.expression)
      guard !query.items.contains(where: { shows(key, named: name, $0) }) else { continue }
      let value: Expression = column(key.expression, named: SelectItem.addedKeyPrefix + String(items.count))
      added.append(SelectItem(expression: value, aliases: [Identifier(name, span: key.span)], span: key.span))
    }
    return added
  }

  /// Whether the query is one of TDengine's dialect. The tables of its `with` are ordinary, and not yet in the scope.
  private var readsTimeSeries: Bool {
    guard let source = query.source, lowerer.isTimeSeries(source, scope) else { return false }
    var from: SelectStatement = SelectStatement()
    from.source = source
    var collector: NameCollector = NameCollector()
    collector.visit(from)
    return !query.commonTables.contains { collector.names.contains($0.name.text) }
  }

  /// Whether an item is a key: by the key's name, by its own alias, or by the same expression.
  private func shows(_ key: SelectItem, named name: String, _ item: SelectItem) -> Bool {
    guard !Self.hasWindow(item.expression) else { return false }
    if item.expression.plainName == name { return true }
    if let word = key.expression.plainName, item.aliases.first?.text == word,
      !Self.words(in: [item.expression]).contains(word.lowercased()),
      WrittenCall(item.expression).flatMap(builtin)?.isAggregate != true
    {
      return true
    }
    if case .member(let first, _) = key.expression.kind, case .member(let second, _) = item.expression.kind,
      first.plainName != second.plainName
    {
      return false
    }
    return Self.looseKey(of: (bareCall(item) ?? item).expression) == Self.looseKey(of: key.expression)
  }

  /// The identity of an expression, whichever case and qualifier its columns have.
  private static func looseKey(of expression: Expression) -> ExpressionKey {
    ExpressionKey(expression) { part, _ in
      switch part.kind {
      case .name(let name): .word(name.text.lowercased())
      case .quotedColumn(let name): .word(name.lowercased())
      case .member(let table, let member) where table.plainName != nil: member.columnName.map { .word($0.lowercased()) }
      default: nil
      }
    }
  }

  /// `last price` is a call, unless `last` is a column of the keys.
  private func bareCall(_ item: SelectItem, isKey: Bool = false) -> SelectItem? {
    guard item.isBareAlias, let word = item.expression.plainName, lowerer.function(named: word) != nil,
      isKey || !keyWords.contains(word.lowercased()), let alias = item.aliases.first
    else { return nil }
    let operand: Expression = Expression(.name(Name(alias.text)), span: alias.span)
    let call: Expression = Expression(.prefix(function: item.expression, operand), span: item.span)
    return SelectItem(expression: call, span: item.span)
  }

  private mutating func outerOrder(_ shown: [SelectItem], after keys: [SelectItem]) throws -> [OrderItem] {
    let results: [String] = (keys + shown).flatMap(\.aliases).map(\.text)
    // Positions count the written items, unless one exceeds them.
    let countsItems: Bool = query.order.allSatisfy { (1...shown.count).contains($0.expression.integerLiteral ?? 1) }
    let written: [ExpressionKey] = query.items.map { ExpressionKey(written: $0.expression) }
    resultNames = Set(results.map { $0.lowercased() }).subtracting(keyWords)
    return try query.order.map { (item: OrderItem) -> OrderItem in
      var key: OrderItem = item
      if countsItems, let position = item.expression.integerLiteral {
        key.expression = .integer(Int32(keys.count + position), at: item.expression.span)
      }
      if item.expression.isLiteral || item.expression.plainName.map(results.contains) == true { return key }
      // `distinct` sorts only by its items, so a key that repeats one has to read the same columns.
      let index: Int? = written.firstIndex(of: ExpressionKey(written: item.expression))
      key.expression = try index.map { shown[$0].expression } ?? overGroups(item.expression)
      return key
    }
  }

  // MARK: Expressions

  /// The expression with columns of the inner query for the values of groups around and within its window functions.
  @inline(never)
  private mutating func overGroups(_ expression: Expression) throws -> Expression {
    try NestingLimit.checkStack()
    switch expression.kind {
    case .star, .lambda, .metacode, .template, .partial, .operatorFunction: return expression
    case .over: return try overGroups(windowCall: expression)
    case .tuple, .vector, .pair: return try expression.mapChildren { try overGroups($0) }
    case .quantified: return whole(expression)
    case .select, .exists: return column(expression)
    default: break
    }
    guard Self.hasWindow(expression) || namesResult(expression) else {
      return isFixed(expression) ? expression : column(expression)
    }
    if case .binary(let comparison, let left, let right) = expression.kind,
      let list = QuantifiedComparison(expression)?.list, list.plainName != nil, !isFixed(list), !namesResult(list)
    {
      // `all(x)` has the values of the group.
      let collect: Expression = Expression(.name(Name(builtin: "toArray")), span: list.span)
      let lists: Expression = column(Expression(.call(collect, [Argument(value: list)]), span: list.span))
      let test: Expression.Kind = .binary(comparison, try overGroups(left), try right.replacingOperands { _ in lists })
      return Expression(test, span: expression.span)
    }
    let listIndex: Int? = hasWholeList(expression) ? 1 : nil
    var index: Int = -1
    return try expression.replacingOperands { operand in
      index += 1
      return index == listIndex ? whole(operand) : try overGroups(operand)
    }
  }

  /// The call stays in the outer query, although it may look like an aggregate of a group.
  @inline(never)
  private mutating func overGroups(windowCall call: Expression) throws -> Expression {
    switch call.kind {
    case .over, .filtered:
      var isCall: Bool = true
      return try call.mapChildren { child in
        defer { isCall = false }
        return try isCall ? overGroups(windowCall: child) : overGroups(child)
      }
    default: return try call.replacingOperands { try overGroups($0) }
    }
  }

  private func builtin(of call: WrittenCall) -> Builtin? {
    let function: Function? = call.callee.plainName.flatMap { lowerer.function(named: $0) }
    return ((function ?? call.callee.embeddedFunction) as? BuiltinFunction)?.declaration
  }

  /// The operands of an operation that has one value for the values of a group; nil for other expressions.
  private func rowOperands(of expression: Expression) -> [Expression]? {
    guard let call = WrittenCall(expression) else { return expression.rowOperands.map { $0.rows + $0.wholes } }
    guard let function = builtin(of: call), function.stability != .volatile,
      function.rowArguments(of: call.arguments.count) != nil
    else { return nil }
    return call.arguments.compactMap(\.value)
  }

  /// Whether an expression is the same for all groups. Outside an aggregate, only a key can hide a variable.
  @inline(never)
  private func isFixed(_ expression: Expression) -> Bool {
    switch expression.kind {
    case .constant, .constants: true
    case .embedded: Self.words(in: [expression]).isDisjoint(with: keyWords)
    case .name(let name):
      !keyWords.contains(name.text.lowercased())
        && (lowerer.isVariable(name.text, scope) || ReservedConstants.value(name.text) != nil)
    case .vector, .tuple, .pair, .binary(.range, _, _): expression.children.allSatisfy(isFixed)
    default: rowOperands(of: expression)?.allSatisfy(isFixed) ?? false
    }
  }

  @inline(never)
  private func namesResult(_ expression: Expression) -> Bool {
    if let name = expression.plainName { return resultNames.contains(name.lowercased()) }
    return rowOperands(of: expression)?.contains(where: namesResult) ?? false
  }

  /// Whether the second operand is one list for all groups, as in `x in (select …)` and `x > all(limits)`.
  private func hasWholeList(_ expression: Expression) -> Bool {
    if case .binary = expression.kind {
      return QuantifiedComparison(expression).map { rowOperands(of: $0.list) == nil && isWholeList($0.list) } ?? false
    }
    guard let call = WrittenCall(expression), builtin(of: call)?.tests != nil else { return false }
    return call.arguments.last?.value.map(isWholeList) ?? false
  }

  @inline(never)
  private func isWholeList(_ list: Expression) -> Bool {
    switch list.kind {
    case .select: return true
    case .member, .index: return Self.words(in: [list]).isDisjoint(with: keyWords) && list.children.allSatisfy(isFixed)
    default:
      guard let call = WrittenCall(list) else { return isFixed(list) }
      return builtin(of: call)?.isAggregate == false && call.arguments.compactMap(\.value).allSatisfy(isWholeList)
    }
  }

  /// Leaves an operand to the outer query as it is.
  private mutating func whole(_ operand: Expression) -> Expression {
    if !Self.words(in: [operand]).isDisjoint(with: keyWords) { hasOuterSubquery = true }
    return operand
  }

  /// The column of the inner query that has the value of `expression` for each group.
  private mutating func column(_ expression: Expression, named written: String? = nil) -> Expression {
    let name: String = written ?? "_group\(items.count)"
    items.append(
      SelectItem(expression: expression, aliases: [Identifier(name, span: expression.span)], span: expression.span))
    return Expression(.quotedColumn(name), span: expression.span)
  }
}
