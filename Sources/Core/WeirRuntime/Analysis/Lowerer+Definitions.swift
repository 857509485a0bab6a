import WeirSyntax

// Records the symbols that statements define.
extension Lowerer {
  /// Lowers a statement, and records its definitions and the references in its queries.
  func lowerObserved(_ statement: Statement, _ scope: Scope, _ recorder: SymbolRecorder) -> Action {
    switch statement.kind {
    case .assignment(let assignment):
      return lowerObserved(assignment, of: statement, scope, recorder)
    case .constant(let name, let value):
      let target = Expression(.name(Name(name.text)), span: name.span)
      defer { recorder.variable(name.text, scope)?.kind = .constant }
      return lowerObserved(Assignment(targets: [target], operation: nil, value: value), of: statement, scope, recorder)
    default:
      let action = lowerStatement(statement, scope)
      observeDefinition(statement, scope, recorder)
      observeTables(of: statement, scope, recorder)
      return action
    }
  }

  private func lowerObserved(
    _ assignment: Assignment, of statement: Statement, _ scope: Scope, _ recorder: SymbolRecorder
  ) -> Action {
    guard assignment.operation == nil else {
      for target in assignment.targets { observe(target, scope, nil, recorder) }
      return lowerStatement(statement, scope)
    }
    let shadowing = assignment.targets.filter { hidesOuterVariable($0, scope, recorder) }
    // The value may name the variable that it replaces.
    let value = assignment.value
    let (members, kind) = (members(of: value, scope, recorder), valueKind(of: value, scope, nil, recorder))
    let action = lowerStatement(statement, scope)
    for target in shadowing { noteShadow(target, scope, recorder) }
    for target in assignment.targets {
      guard let variable = symbol(of: target, scope, nil, recorder) else { continue }
      recorder.record(variable, at: recorder.location(of: variable.name, endOf: target.span) ?? .none)
      guard variable.kind == .variable || variable.kind == .parameter else { continue }
      if variable.span == target.span { variable.extent = statement.span }
      let isWhole = assignment.targets.count == 1
      variable.setMembers(isWhole ? members : [], from: statement.span.end)
      if isWhole { (variable.value, variable.valueKind) = (value, kind) }
      if isWhole, case .lambda(let definition) = value.kind { variable.definition = definition }
    }
    return action
  }

  private func observeDefinition(_ statement: Statement, _ scope: Scope, _ recorder: SymbolRecorder) {
    switch statement.kind {
    case .function(let definition):
      guard let name = definition.name else { return }
      guard scope.isTopLevel else {
        guard let inner = scope.symbols[name.text] else { return }
        (inner.kind, inner.definition, inner.extent) = (.function, definition, definition.span)
        return
      }
      if let function = unitFunctions[name.text] { recorder.record(recorder.symbol(of: function), at: name.span) }
      if !definition.body.isForward { recorder.outline.append(SymbolRecorder.symbol(definition, .function)) }
    case .classDefinition(let definition):
      guard let object = unitFunctions[definition.name.text] as? ClassObject else { return }
      let symbol = recorder.symbol(of: object)
      recorder.record(symbol, at: definition.name.span)
      recorder.outline.append(symbol)
      guard let base = object.base,
        let span = recorder.location(of: base.ownName, in: definition.span, from: definition.name.span.end)
      else { return }
      recorder.record(recorder.symbol(of: base), at: span)
    case .use(let use):
      guard case .moduleOrDatabase(let words) = use.target else { return }
      if let used = session.modules.module(words.map(\.text).joined(separator: "::")) {
        if let symbol = SymbolRecorder.symbol(of: used) {
          recorder.record(symbol, at: QualifiedName(parts: words).span)
        }
      } else if isEditing, words.count == 1 {
        unitUsesDatabase = true
        unitDatabases.insert(words[0].text.lowercased())
      }
    default: return
    }
  }

  /// Records a function's scope and parameters, before its body is lowered.
  func observeParameters(of definition: FunctionDefinition, _ scope: Scope, _ recorder: SymbolRecorder) {
    recorder.scopes.append((definition, scope))
    recorder.loweredFunctions.insert(definition.span)
    for (position, parameter) in definition.parameters.enumerated() {
      let name = parameter.name
      guard position == 0, let object = scope.classContext?.classObject else {
        scope.symbols[name.text] = recorder.define(name, .parameter)
        continue
      }
      let instance = ScriptSymbol(name.text, .parameter, at: object.definition.name.span)
      instance.setMembers(recorder.symbol(of: object).members)
      scope.symbols[name.text] = instance
    }
  }
}
