import WeirSyntax
import WeirTables

// Finds the functions, arguments and forms of SQL that DolphinDB does not have. Checks warn of them, and the setting
// `portable` refuses them.

/// A description of something that only Weir has, and its location.
typealias OwnForm = (span: SourceSpan, description: String)

extension Lowerer {
  /// Reports an expression itself; its parts are lowered after it.
  func refuseOwnForms(in expression: Expression, _ scope: Scope) {
    if let form = expression.ownForm(isScript: true) { refuse((expression.span, form)) }
    checkLimits(of: .expression(expression))
    switch expression.kind {
    case .name: refuseOwnFunction(expression, [], scope)
    case .call(let callee, let arguments), .partial(let callee, let arguments):
      refuseOwnFunction(callee, arguments, scope)
    case .prefix(let callee, _): refuseOwnFunction(callee, [], scope)
    case .infix(_, let callee, let right):
      refuseOwnFunction(callee, [], scope)
      refuseCorrelation(of: right, scope)
    case .methodCall(let target, let method, let arguments), .methodPartial(let target, let method, let arguments):
      guard !methodNames.contains(method.text) else { return }
      refuseOwnFunction(Expression(.name(method), span: expression.span), [Argument(value: target)] + arguments, scope)
    case .select: refuseCorrelation(of: expression, scope)
    default: return
    }
  }

  package func refuseOwnForms(of query: SelectStatement) {
    for form in query.ownForms(isScript: true) { refuse(form) }
    checkLimits(of: .query(query))
  }

  private func refuseOwnFunction(_ callee: Expression, _ arguments: [Argument], _ scope: Scope) {
    guard case .name(let name) = callee.kind, name.modulePath.isEmpty, isFunction(name.text, scope),
      let function = function(named: name.text) as? BuiltinFunction, session.shared.value(name.text) == nil,
      !sharedNames.contains(name.text)
    else { return }
    if session.catalog.isWeirOnly(name.text) { refuse((callee.span, "the function `\(name.text)`")) }
    for form in function.ownArguments(among: arguments) { refuse(form) }
  }

  /// DolphinDB lets only the subquery of `exists` name columns of the query around it.
  private func refuseCorrelation(of expression: Expression, _ scope: Scope) {
    guard case .select(let query) = expression.kind, let columns = scope.columns else { return }
    var names = NameCollector()
    names.visit(query)
    if !outerColumns(of: query, names, columns).isEmpty { refuse((expression.span, "correlated subqueries")) }
  }

  private func refuse(_ form: OwnForm) {
    let text = "only Weir has \(form.description)"
    guard !errors.contains(where: { $0.span == form.span && $0.kind == .unsupported }) else { return }
    report(ScriptError(.unsupported, text, at: form.span, hint: "the setting `portable` refuses what DolphinDB lacks"))
  }
}

extension Function {
  /// The index of the first parameter that Weir adds to a function of DolphinDB. The added parameters come last.
  package var firstOwnParameter: Int? {
    let added = [
      "loadText": "encoding", "saveText": "spreadsheet", "subscribeTable": "changes", "loadTextEx": "sheet",
      "textChunkDS": "sheet", "extractTextSchema": "sheet", "parseJsonTable": "recordPath",
    ]
    return self is BuiltinFunction ? added[name].flatMap { parameters.index(of: $0) } : nil
  }

  /// The arguments of a call that go to parameters which Weir adds to a function of DolphinDB.
  func ownArguments(among arguments: [Argument]) -> [OwnForm] {
    guard let first = firstOwnParameter else { return [] }
    return arguments.enumerated().compactMap { position, argument in
      let index: Int? = if let keyword = argument.keyword { parameters.index(of: keyword.text) } else { position }
      guard let value = argument.value, let index, (first..<parameters.list.count).contains(index) else { return nil }
      return (value.span, "the argument `\(parameters.list[index].name)` of `\(name)`")
    }
  }
}

extension Expression {
  /// - Parameter isScript: false where the expression may be TDengine's.
  func ownForm(isScript: Bool) -> String? {
    switch kind {
    case .filtered: "`filter (where …)`"
    case .cast where isScript: "`cast(x as type)`"
    default: nil
    }
  }
}

extension SelectStatement {
  /// - Parameter isScript: false where the query may be TDengine's, which has some of the forms.
  /// - Source: DolphinDB's tutorial on standard SQL, which lists what it lacks.
  func ownForms(isScript: Bool) -> [OwnForm] {
    let sets = grouping.filter { !$0.sets.isEmpty }
    var forms: [OwnForm] = sets.map { ($0.span, "`rollup`, `cube` and `grouping sets`") }
    forms += setOperations.filter { $0.kind != .union }.map { ($0.query.span, "`\($0.kind.rawValue)`") }
    forms += source?.ownForms ?? []
    guard isScript else { return forms }
    for key in grouping.filter({ $0.kind == .group }).flatMap(\.keys) {
      if case .constant(.number) = key.expression.kind { forms.append((key.expression.span, "a number in `group by`")) }
    }
    for clause in clauses where [.window, .fetch, .offset].contains(clause.word) {
      forms.append((clause.span, "the clause `\(clause.word.rawValue)`"))
    }
    return forms
  }
}

extension TableSource {
  fileprivate var ownForms: [OwnForm] {
    var forms: [OwnForm] = columnNames.prefix(1).map { ($0.span, "names of columns after the alias of a table") }
    switch kind {
    case .table(let table):
      if case .constant(.string) = table.kind { forms.append((table.span, "files after `from`")) }
    case .join(_, let left, let right, _, let names):
      if isNatural { forms.append((span, "`natural join`")) }
      forms += names.prefix(1).map { ($0.span, "`join … using`") }
      forms += left.ownForms + right.ownForms
    case .product(let left, let right): forms += left.ownForms + right.ownForms
    }
    return forms
  }
}
