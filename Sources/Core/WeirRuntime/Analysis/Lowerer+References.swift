import WeirSyntax

/// The query or metacode around an expression. The `Lowerer` meets such expressions only when they run.
struct LateBinding {
  /// The columns of the tables, as far as the text defines them.
  var columns: [ScriptSymbol] = []
  /// Whether the query is certain to be one of the script language, not of time-series tables.
  var isScriptQuery = false
}

// Records what the names in expressions refer to.
extension Lowerer {
  /// Asks `lowerName` for the meaning of a name.
  func resolve(_ name: Name, _ scope: Scope, isCalled: Bool = false, _ recorder: SymbolRecorder) -> ScriptSymbol? {
    switch probing({ lowerName(name, scope, at: .none) }) {
    case let constant as ConstantNode: return constant.value.function.map(recorder.symbol)
    case is LocalNode, is GlobalNode:
      let variable = recorder.variable(name.text, scope)
      // After `count = count(x)` a call still means the function.
      guard isCalled, variable?.kind != .parameter, variable?.definition == nil else { return variable }
      return function(named: name.text).map(recorder.symbol) ?? variable
    case is FieldNode, is OwnMethodNode:
      return classAround(scope, at: .none).flatMap {
        recorder.symbol(of: $0.context.classObject).members.named(name.text)
      }
    default:
      if isCalled, let unbuilt = session.catalog.unbuilt.function(name.text) { return recorder.symbol(of: unbuilt) }
      return recorder.tables.isEmpty ? nil : recorder.tables[name.text.lowercased()]
    }
  }

  /// The variable, column or member that an expression names; nil for other expressions.
  func symbol(
    of expression: Expression, _ scope: Scope, _ late: LateBinding?, _ recorder: SymbolRecorder
  )
    -> ScriptSymbol?
  {
    switch expression.kind {
    case .name(let name):
      return (name.isQualified ? nil : late?.columns.named(name.text)) ?? resolve(name, scope, recorder)
    case .member(let target, .name(let name)):
      guard case .name(let owner) = target.kind else { return nil }
      if let symbol = resolve(owner, scope, recorder), let member = symbol.members.named(name.text) { return member }
      // The owner may be the alias of a table in the query, or a database.
      return late?.columns.named(name.text) ?? (isDatabaseName(owner) ? recorder.tables[name.text.lowercased()] : nil)
    default: return nil
    }
  }

  private func isDatabaseName(_ name: Name) -> Bool { unitDatabases.contains(name.text.lowercased()) }

  /// Records the references of one node of the tree. Its operands come by themselves.
  func observe(_ expression: Expression, _ scope: Scope, _ late: LateBinding? = nil, _ recorder: SymbolRecorder) {
    checkCall(in: expression, scope, late, recorder)
    switch expression.kind {
    case .name(let name):
      let symbol = symbol(of: expression, scope, late, recorder)
      refer(name, to: symbol, at: expression.span, scope, late, recorder)
    case .member(_, .name(let name)):
      if let member = symbol(of: expression, scope, late, recorder) { recorder.record(member, at: name.span) }
    case .call(let callee, let arguments):
      observe(callee: callee, arguments, scope, late, recorder)
    case .partial(let callee, _), .prefix(let callee, _), .infix(_, let callee, _):
      guard case .name(let name) = callee.kind else { return }
      refer(name, to: resolve(name, scope, isCalled: true, recorder), at: callee.span, scope, late, recorder)
    case .methodCall(let target, let method, let arguments), .methodPartial(let target, let method, let arguments):
      guard let span = recorder.location(of: method.text, in: expression.span, from: target.span.end) else { return }
      if let member = symbol(of: target, scope, nil, recorder)?.members.named(method.text), member.kind == .method {
        return recorder.record(member, at: span)
      }
      if session.catalog.graphs?.unbuiltMethods.contains(method.text) == true, function(named: method.text) == nil {
        noteGap(UnbuiltFunction(name: method.text, advice: nil), at: span, recorder)
      }
      let callee = Expression(.name(method), span: span)
      observe(callee: callee, [Argument(value: target)] + arguments, scope, late, recorder)
    case .select(let query), .exists(let query), .quantified(_, let query): observe(query, scope, late, recorder)
    case .metacode(let content): walk(content, scope, LateBinding(), recorder)
    default: break
    }
    checkDates(in: expression, scope, late, recorder)
    if late?.isScriptQuery != false, let mistake = checkMistakes(in: expression, scope, nil) { refuse(mistake) }
    if late != nil, let mistake = selfComparison(expression, scope) { hint(mistake) }
  }

  private func observe(
    callee: Expression, _ arguments: [Argument], _ scope: Scope, _ late: LateBinding?, _ recorder: SymbolRecorder
  ) {
    guard case .name(let name) = callee.kind else { return }
    let symbol = resolve(name, scope, isCalled: true, recorder)
    refer(name, to: symbol, at: callee.span, scope, late, isCalled: true, recorder)
    noteGap(loadedBy: symbol?.function, arguments, recorder)
    if late?.isScriptQuery == true, let script = symbol?.function as? ScriptFunction {
      checkReturn(of: script.definition, use: ReturnEvidence.strong, at: callee.span)
    }
    if let builtin = symbol?.function as? BuiltinFunction { noteTable(namedBy: builtin, arguments, scope, recorder) }
  }

  private func refer(
    _ name: Name, to symbol: ScriptSymbol?, at span: SourceSpan, _ scope: Scope, _ late: LateBinding?,
    isCalled: Bool = false, _ recorder: SymbolRecorder
  ) {
    // In a query, a plain name that is not called may be a column.
    if name.isQualified || (late == nil || isCalled) && !methodNames.contains(name.text) {
      let unbuilt: Function? = symbol == nil && !name.isQualified ? session.catalog.unbuilt.function(name.text) : nil
      noteGap(symbol?.function ?? unbuilt, at: span, recorder)
    }
    guard let word = recorder.location(of: name.text, endOf: span) else { return }
    if !name.modulePath.isEmpty { referToModule(of: name, in: span, recorder) }
    guard let symbol else {
      let needsFunction = isCalled && late?.isScriptQuery == true && late?.columns.named(name.text) == nil
      let entry = SymbolRecorder.LateName(
        name: name, span: word, scope: scope, isBoundLate: late != nil, needsFunction: needsFunction)
      return recorder.lateNames.append(entry)
    }
    symbol.isRead = true
    recorder.record(symbol, at: word)
  }

  private func referToModule(of name: Name, in span: SourceSpan, _ recorder: SymbolRecorder) {
    let path = name.modulePath.joined(separator: "::")
    guard let named = path == module?.name ? module : session.modules.module(path),
      let symbol = SymbolRecorder.symbol(of: named),
      let prefix = recorder.location(of: path, in: span, from: span.start)
    else { return }
    recorder.record(symbol, at: prefix)
  }

  // MARK: Queries and metacode

  func observe(_ query: SelectStatement, _ scope: Scope, _ outer: LateBinding?, _ recorder: SymbolRecorder) {
    var rest = query
    (rest.commonTables, rest.setOperations) = ([], [])
    for other in query.commonTables.map(\.query) + query.setOperations.map(\.query) {
      observe(other, scope, outer, recorder)
    }
    var late = binding(of: query.source?.tableExpressions ?? [], scope, recorder)
    late.columns += aliasedColumns(of: query, recorder) + (outer?.columns ?? [])
    late.isScriptQuery = late.isScriptQuery && outer?.isScriptQuery != false
    for (span, form) in query.ownForms(isScript: late.isScriptQuery) { recorder.ownForms[span] = form }
    // The tables of time-series queries are never calls.
    let hasCall = query.source?.tableExpressions.contains { WrittenCall($0) != nil } ?? false
    if late.isScriptQuery || hasCall { checkLimits(of: .query(query)) }
    // The tables have had their walk.
    rest.source = nil
    rest.conditions += query.source?.conditions ?? []
    walk(rest, scope, late, recorder)
  }

  /// Records the references in the tables of a statement, and gives their columns.
  func binding(of tables: [Expression], _ scope: Scope, _ recorder: SymbolRecorder) -> LateBinding {
    for table in tables { walk(table, scope, LateBinding(), recorder) }
    let areVariables = tables.allSatisfy { $0.plainName.flatMap { recorder.variable($0, scope) } != nil }
    return LateBinding(
      columns: tables.flatMap { members(of: $0, scope, recorder) }, isScriptQuery: areVariables && !tables.isEmpty)
  }

  /// Observes all expressions of a node.
  func walk(_ node: some SyntaxNode, _ scope: Scope, _ late: LateBinding, _ recorder: SymbolRecorder) {
    node.forEachPart { expression in
      observe(expression, scope, late, recorder)
      switch expression.kind {
      case .lambda(let definition):
        guard !recorder.loweredFunctions.contains(definition.span) else { return false }
        _ = probing { lowerClosure(definition, scope, at: expression.span) }
        return false
      case .select, .exists, .quantified, .metacode: return false
      default: return true
      }
    }
  }

  /// Resolves the names that had to wait for the end of the text.
  func finishAnalysis(_ recorder: SymbolRecorder) {
    if let own = module.flatMap(SymbolRecorder.symbol) { recorder.record(own, at: own.span) }
    var reported: Set<SourceSpan> = []
    for late in recorder.lateNames where recorder.uses[late.span.start] == nil {
      let text = late.name.text
      let spelling = late.needsFunction ? functionName(inAnyCase: text) : nil
      let function = late.isBoundLate && !late.name.isQualified ? function(named: spelling ?? text) : nil
      if let symbol = function.map(recorder.symbol) ?? recorder.tables[text.lowercased()] {
        recorder.record(symbol, at: late.span)
      } else if late.needsFunction, spelling == nil, !late.name.isQualified, !methodNames.contains(text),
        recorder.variable(text, late.scope) == nil, reported.insert(late.span).inserted
      {
        _ = unknownFunction(text, late.scope, at: late.span, isCalled: true)
      }
    }
    for variable in recorder.shadows where !variable.isRead { warnOfCopy(variable.name, at: variable.span) }
  }
}

extension TableSource {
  /// The tables of all joins, from left to right.
  var tableExpressions: [Expression] {
    switch kind {
    case .table(let table): [table]
    case .join(_, let left, let right, _, _), .product(let left, let right):
      left.tableExpressions + right.tableExpressions
    }
  }

  /// The conditions of all joins.
  fileprivate var conditions: [Expression] {
    switch kind {
    case .table: []
    case .join(_, let left, let right, let on, _): left.conditions + right.conditions + [on].compactMap(\.self)
    case .product(let left, let right): left.conditions + right.conditions
    }
  }
}
