import WeirSyntax

/// Queries call functions in any case, `SELECT SUM(qty)`. Such calls get the name by which the function is defined,
/// before anything else looks at the query. Calls of a function that hides a built-in are marked at the same time.
package struct FunctionSpelling {
  /// The names that are written in another case, with the right ones.
  private let spellings: [String: String]
  /// The built-ins that functions of the script hide.
  private let hidden: [String: Function]

  /// Nil when all names are right.
  /// - Parameter names: all that occur in the query.
  package init?(_ names: Set<String>, _ lowerer: Lowerer, _ scope: Scope) {
    var spellings: [String: String] = [:]
    for name in names where lowerer.function(named: name) == nil && lowerer.variable(name, scope, at: .none) == nil {
      if let spelling = lowerer.functionName(inAnyCase: name), spelling != name { spellings[name] = spelling }
    }
    var hidden: [String: Function] = [:]
    for name in names.union(spellings.values) where lowerer.hidesBuiltin(name) {
      hidden[name] = lowerer.languageFunction(name)
    }
    guard !spellings.isEmpty || !hidden.isEmpty else { return nil }
    self.spellings = spellings
    self.hidden = hidden
  }

  package var rewriter: TreeRewriter {
    TreeRewriter(replace: { expression in
      try renamed(expression.kind).map { try self.rewriter.rewrite(Expression($0, span: expression.span)) }
    })
  }

  /// An operation whose function is written in another case; nil for any other expression.
  private func renamed(_ kind: Expression.Kind) -> Expression.Kind? {
    switch kind {
    // `count(*)` is a form of SQL, and no call of the script's function.
    case .call(let function, let arguments)
    where function.plainName == "count" && arguments.first?.value?.isStar == true:
      nil
    case .call(let function, let arguments): renamed(function).map { .call($0, arguments) }
    case .partial(let function, let arguments): renamed(function).map { .partial($0, arguments) }
    case .prefix(let function, let operand): renamed(function).map { .prefix(function: $0, operand) }
    case .infix(let left, let function, let right): renamed(function).map { .infix(left, function: $0, right) }
    case .template(let function, let template): renamed(function).map { .template($0, template) }
    case .methodCall(let target, let method, let arguments):
      renamed(method).map { .methodCall(target, method: $0, arguments) }
    case .methodPartial(let target, let method, let arguments):
      renamed(method).map { .methodPartial(target, method: $0, arguments) }
    default: nil
    }
  }

  private func renamed(_ function: Expression) -> Expression? {
    guard case .name(let name) = function.kind else { return nil }
    if name.binding == .builtin {
      return hidden[name.text].map { Expression(.embedded(EmbeddedValue(.function($0))), span: function.span) }
    }
    return renamed(name).map { Expression(.name($0), span: function.span) }
  }

  private func renamed(_ name: Name) -> Name? {
    guard !name.isQualified, name.binding == .written else { return nil }
    var renamed = name
    if let spelling = spellings[name.text] {
      renamed.text = spelling
    } else if hidden[name.text] != nil {
      renamed.binding = .hiding
    }
    return renamed == name ? nil : renamed
  }
}

extension Lowerer {
  /// Functions of other databases that have another name here. Their `IFNULL(a, b)` is not `ifNull`, which gives `b`
  /// where `a` is there.
  private static let standardNames = [
    "ifnull": "coalesce", "nvl": "coalesce", "ceiling": "ceil", "power": "pow", "ln": "log", "stddev": "std",
    "variance": "var", "stddev_samp": "std", "stddev_pop": "stdp", "var_samp": "var", "var_pop": "varp",
  ]

  /// The defined name of a function in a query, where case is ignored; nil when there is no such function.
  func functionName(inAnyCase name: String) -> String? {
    let lowered = name.lowercased()
    if QueryFunction(rawValue: lowered) != nil { return lowered }
    if let known = Lowerer.standardNames[lowered] ?? session.catalog.name(inAnyCase: name) { return known }
    if let own = module?.functions.keys.filter({ $0.lowercased() == lowered }).min() { return own }
    let scripted = module?.isScript != false ? session.functionName(lowered: lowered) : nil
    let imported = imports.flatMap(\.functions.keys).filter { $0.lowercased() == lowered }
    return (imported + [unitSpellings[lowered], scripted].compactMap { $0 }).min()
  }
}

extension SessionContext {
  /// The function of a script whose name has these small letters.
  fileprivate func functionName(lowered: String) -> String? {
    if functionSpellings == nil {
      functionSpellings = Dictionary(functions.keys.map { ($0.lowercased(), $0) }, uniquingKeysWith: min)
    }
    return functionSpellings?[lowered]
  }
}
