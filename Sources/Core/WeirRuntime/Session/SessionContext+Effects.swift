import WeirSyntax
import WeirTables

extension SessionContext {
  /// The names in queries that call only built-ins without side effects; nil for other statements. Such queries change
  /// nothing, unless one of the names `mayHoldCode`.
  func namesOfReading(_ statements: [Statement]) -> Set<String>? {
    var words: NameCollector = NameCollector()
    for statement in statements {
      switch statement.kind {
      case .expression(let expression):
        // A function may run its metacode, which may be any statement.
        if expression.hasPart(where: { if case .metacode = $0.kind { true } else { false } }) { return nil }
        words.visit(statement)
      case .show, .describe: words.visit(statement)
      case .createStream(let create) where create.isExplained: continue
      default: return nil
      }
    }
    guard !words.hasFunctionBody, !words.hasTemplate, !words.hasQualifiedName else { return nil }
    return words.calledNames.allSatisfy(hasNoSideEffect) ? words.names : nil
  }

  func mayHoldCode(_ name: String) -> Bool {
    guard let value = globals.value(name) else { return functions[name] != nil }
    return value.function != nil || value.tuple != nil || value.dictionary?.valueType == .any || value.heapKind == .code
  }

  private func hasNoSideEffect(_ written: String) -> Bool {
    guard !ScriptParameters.isVariableName(written), !methodNames.contains(written) else { return false }
    // A query may write a function in another case. A word that only time-series queries know has no side effect.
    let name: String = Lowerer(session: self).functionName(inAnyCase: written) ?? written
    guard let called = function(named: written) ?? function(named: name) else { return true }
    guard let builtin = catalog.function(called.name), called === builtin, !builtin.changesArguments else {
      return false
    }
    let declaration: Builtin = builtin.declaration
    if declaration.explainsQueries || JoinMethod(rawValue: name) != nil { return true }
    return !declaration.callsArguments && (declaration.stability != .volatile || declaration.outsideInput != nil)
  }
}
