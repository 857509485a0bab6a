import WeirSyntax
import WeirTables

extension Lowerer {
  func lowerAssignment(_ assignment: Assignment, _ scope: Scope, at span: SourceSpan) -> Action {
    var value = lower(assignment.value, scope)
    checkReturn(value, use: ReturnEvidence.medium)
    value = guarded(value, of: assignment, scope)
    note(assignment, scope)
    guard assignment.targets.count == 1 else {
      for target in assignment.targets { checkContainer(target, scope) }
      return DestructureAction(assignment.targets.compactMap { target($0, scope) }, value, span: span)
    }
    let first = assignment.targets[0]
    checkContainer(first, scope)
    switch first.kind {
    case .name(let name):
      if assignment.operation == nil, isReference(assignment.value, scope) {
        checkWord(name.text, at: first.span)
        let place = place(name.text, scope, at: first.span)
        if case .field = place.kind {} else { return AliasAction(place, value, span: span) }
      }
      return assignVariable(name.text, assignment.operation, value, scope, first.span, at: span)
    case .index(let container, let indices):
      guard let element = target(first, scope) else { return EmptyAction(span: span) }
      let operation = assignment.operation.flatMap(OperatorFunctions.kernel)
      if case .name(let name) = container.kind, indices.count == 1, let index = indices[0],
        let place = existingPlace(name.text, scope)
      {
        return VariableElementAction(
          place, index: lower(index, scope), value: value, operation: operation, isInJIT: scope.hasJIT, span: span)
      }
      return ElementAssignAction(element, operation, value, span: span)
    case .member:
      guard let element = target(first, scope) else { return EmptyAction(span: span) }
      return ElementAssignAction(element, assignment.operation.flatMap(OperatorFunctions.kernel), value, span: span)
    default: return failedAction(.syntax, "this cannot be assigned to", at: first.span)
    }
  }

  /// Whether the value is `asis(x)` of a variable that may be changed: the other name then stands for the same value.
  private func isReference(_ value: Expression, _ scope: Scope) -> Bool {
    guard case .call(let callee, let arguments) = value.kind, callee.plainName == "asis", arguments.count == 1,
      let name = arguments[0].value?.plainName, function(named: "asis") is BuiltinFunction
    else { return false }
    return !isConstant(name, scope) && !isReadOnly(name, scope)
  }

  /// Reports an assignment to a part of a constant.
  private func checkContainer(_ target: Expression, _ scope: Scope) {
    var container = target
    while true {
      switch container.kind {
      case .index(let inner, _): container = inner
      case .member(let inner, _): container = inner
      case .name(let name) where container.span != target.span:
        return checkContainerName(name.text, scope, at: container.span)
      default: return
      }
    }
  }

  private func checkContainerName(_ name: String, _ scope: Scope, at span: SourceSpan) {
    if isConstant(name, scope) {
      report(ScriptError(.immutable, "Constant variable [\(name)] can't be modified.", at: span))
    }
  }

  private func assignVariable(
    _ name: String, _ operation: BinaryOperator?, _ value: Node, _ scope: Scope, _ nameSpan: SourceSpan,
    at span: SourceSpan
  ) -> Action {
    checkWord(name, at: nameSpan)
    guard let operation else { return OperatorNodes.assignment(place(name, scope, at: nameSpan), value, span) }
    checkChangeable(name, scope, at: nameSpan)
    if isReadOnly(name, scope) { return failedAction(readOnlyError(name, scope, at: nameSpan)) }
    guard let place = existingPlace(name, scope) else {
      return failedAction(.unknownName(name, at: nameSpan, hint: sessionVariableHint(for: name, scope)))
    }
    if case .field(let field) = place.kind {
      return AssignAction(
        place, lowerBinary(operation, FieldNode(field, name: name, span: nameSpan), value, at: span), span: span)
    }
    return OperatorNodes.update(operation, place, value, span)
      ?? failedAction(.unsupported, "`\(operation.rawValue)=` cannot be run yet", at: span)
  }

  /// Whether the name is a parameter without `mutable`, or a variable around this function.
  private func isReadOnly(_ name: String, _ scope: Scope) -> Bool {
    _ = variable(name, scope, at: .none)
    return scope.readOnly.contains(name)
  }

  private func readOnlyError(_ name: String, _ scope: Scope, at span: SourceSpan) -> ScriptError {
    ScriptError(
      .immutable, "Constant variable [\(name)] can't be modified.", at: span,
      hint: scope.isCaptured(name) ? Lowerer.captureHint(name) : nil)
  }

  /// What to write instead of a change of a captured variable.
  static func captureHint(_ name: String) -> String {
    "`\(name)` belongs to the code around this function: return the new value, or take it as a `mutable` parameter"
  }

  /// The place of a variable that has a value already; nil for an unknown name.
  private func existingPlace(_ name: String, _ scope: Scope) -> Place? {
    if scope.isTopLevel {
      guard session.globals.isDefined(name) || unitNames.contains(name) else { return nil }
      return Place(kind: .global(session.globals.slot(of: name)), name: name)
    }
    if let slot = scope.slot(of: name) { return Place(kind: .local(slot), name: name) }
    switch variable(name, scope, at: .none) {
    case let node as LocalNode: return Place(kind: .local(node.slot), name: name)
    case let node as FieldNode: return Place(kind: .field(node.place), name: name)
    default: return nil
    }
  }

  /// The left side of an assignment; nil after an error, which is reported.
  private func target(_ expression: Expression, _ scope: Scope) -> AssignmentTarget? {
    switch expression.kind {
    case .name(let name):
      checkWord(name.text, at: expression.span)
      return .variable(place(name.text, scope, at: expression.span))
    case .index(let container, let indices):
      if case .name(let name) = container.kind, isReadOnly(name.text, scope) {
        report(readOnlyError(name.text, scope, at: container.span))
        return nil
      }
      return .element(
        container: lower(container, scope), indices: indices.map { $0.map { lower($0, scope) } },
        outer: outerTarget(container, scope))
    case .member(let container, .name(let name)): return member(name.text, of: container, scope)
    case .member(let container, .string(let name)): return member(name, of: container, scope)
    default:
      report(ScriptError(.syntax, "this cannot be assigned to", at: expression.span))
      return nil
    }
  }

  private func member(_ name: String, of container: Expression, _ scope: Scope) -> AssignmentTarget {
    .member(container: lower(container, scope), name: name, outer: outerTarget(container, scope))
  }

  /// The container of a container, `t[`price]` in `t[`price][3]`, which may have to be written back. Nil where that
  /// would compute an index again: `t[f()].price = 1` could change another row than the one that it has read.
  private func outerTarget(_ container: Expression, _ scope: Scope) -> AssignmentTarget? {
    switch container.kind {
    case .index, .member: Lowerer.givesTheSameAgain(container) ? target(container, scope) : nil
    default: nil
    }
  }

  private static func givesTheSameAgain(_ expression: Expression) -> Bool {
    switch expression.kind {
    case .constant, .constants, .name: true
    case .unary(_, let operand), .member(let operand, _): givesTheSameAgain(operand)
    case .binary(_, let left, let right): givesTheSameAgain(left) && givesTheSameAgain(right)
    case .pair(let first, let second): [first, second].allSatisfy { $0.map(givesTheSameAgain) ?? true }
    case .index(let container, let indices):
      givesTheSameAgain(container) && indices.allSatisfy { $0.map(givesTheSameAgain) ?? true }
    default: false
    }
  }
}
