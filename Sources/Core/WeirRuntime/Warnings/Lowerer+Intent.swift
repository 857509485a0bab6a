import WeirSyntax
import WeirTables

/// What the text shows about the value that a variable was given last.
struct AssignedValue {
  let span: SourceSpan
  /// Whether it is a literal such as `24h`, or a multiple of one.
  let isHours: Bool
}

// Code that shows that a null, a rounding or an overflow is meant. Its operands get no warning.
extension Lowerer {
  private static let ofNulls: [Warning] = [.lostValue, .missingKey, .indexRange]

  func noteIntent(of expression: Expression, _ scope: Scope) {
    // Hash functions and generators of random numbers wrap around.
    if expression.takesWrappedValues {
      expression.forEachOperand { if $0.mayOverflow { session.expect([.overflow], at: $0.span) } }
    }
    switch expression.kind {
    case .isNull(let operand, _): expectNull(operand, scope)
    case .binary(.equal, let left, let right), .binary(.notEqual, let left, let right):
      if case .constant(.null) = right.kind { expectNull(left, scope) }
    case .caseWhen(let cases):
      for branch in cases.branches { session.expectLosses(inBranch: branch.value) }
      session.expectLosses(inBranch: cases.otherwise)
    case .call(let callee, let arguments):
      // The command has looked for the calls in the script's own text.
      if callee.plainName == "args", session.sources[callee.span] !== session.entry { session.unreadOption = nil }
      noteIntent(ofCall: callee.plainName, arguments.first?.value, arguments.dropFirst(), scope)
    case .methodCall(let target, let method, let arguments):
      noteIntent(ofCall: method.text, target, arguments[...], scope)
    default: return
    }
  }

  private func noteIntent(ofCall name: String?, _ first: Expression?, _ rest: ArraySlice<Argument>, _ scope: Scope) {
    switch name {
    case "isNull", "isValid", "hasNull", "nullFill", "nullFill!", "ifNull", "coalesce", "dropna", "ffill", "bfill":
      expectNull(first, scope)
      for argument in rest { expectNull(argument.value, scope) }
    case "iif": for argument in rest { session.expectLosses(inBranch: argument.value) }
    case "int", "long", "floor":
      if let first, case .binary(.divide, _, _) = first.kind { session.expect([.integerDivision], at: first.span) }
    case "run": session.unreadOption = nil
    default: return
    }
  }

  private func expectNull(_ operand: Expression?, _ scope: Scope) {
    guard let operand, !operand.isNumber else { return }
    guard let name = operand.plainName else { return session.expect(Self.ofNulls, at: operand.span) }
    if let span = scope.assignedValues[name]?.span { session.expect(Self.ofNulls, at: span) }
  }

  func note(_ assignment: Assignment, _ scope: Scope) {
    guard assignment.operation == nil, let name = assignment.targets.first?.plainName else { return }
    scope.assignedValues[name] = AssignedValue(span: assignment.value.span, isHours: isHours(assignment.value, scope))
  }
}

extension SessionContext {
  /// A branch is computed also for the rows that do not take it.
  package func expectLosses(inBranch branch: Expression?) {
    branch?.forEachOperand { part in
      switch part.kind {
      case .call, .methodCall, .cast, .index, .binary(.cast, _, _):
        expect([.lostValue, .cutString, .indexRange], at: part.span)
      default: if part.mayOverflow { expect([.overflow], at: part.span) }
      }
    }
  }
}
