import WeirHost
import WeirSyntax
import WeirTables

/// The nodes of a text that `runSQL` has got.
final class PreparedCode {
  fileprivate let runnable: RunnableCode
  fileprivate let frameSize: Int

  fileprivate init(_ runnable: RunnableCode, frameSize: Int) {
    self.runnable = runnable
    self.frameSize = frameSize
  }
}

// The ways into the `PlanCache`, one for each form of text.
extension SessionContext {
  /// Runs a text of a client or host program as `run` does, with the plan of an earlier text where one fits.
  package func runRequest(_ text: String, name: String, linesBefore: Int = 0, reading: TextReading? = nil) throws {
    let source: SourceText = addSource(text, name: name, linesBefore: linesBefore, reading: reading)
    try plans.withPlan(of: source, as: .script, in: self) { plan in
      guard let plan else { return try run(source) }
      try withUnit(of: source, plan, takesParameters: false, maySpill: false) { try $0.run(in: self) { _, _ in .void } }
    }
  }

  /// Calls `body` with the unit of a text that may have parameters. `body` may keep a unit unless it `isCached`.
  /// - Throws: what `body` throws, and the syntax errors of the text.
  package func withUnit(for text: String, maySpill: Bool = false, _ body: (PreparedUnit) throws -> Void) throws {
    let source: SourceText = addSource(text, name: "script")
    try plans.withPlan(of: source, as: .withParameters(maySpill: maySpill), in: self) { plan in
      try withUnit(of: source, plan, takesParameters: true, maySpill: maySpill, body)
    }
  }

  /// Whether the session has a plan for a text, and that is a `ShortStatement` now.
  /// - Parameter maySpill: as for `withUnit`; nil for a text of `runRequest`.
  package func isShort(_ text: String, maySpill: Bool?) -> Bool {
    guard let plan = plans.peek(at: text, as: maySpill.map { .withParameters(maySpill: $0) } ?? .script) else {
      return false
    }
    return plan.unit?.isShort(in: self) == true && plan.isCurrent(in: self)
  }

  @inline(never)
  private func withUnit(
    of source: SourceText, _ plan: CachedPlan?, takesParameters: Bool, maySpill: Bool,
    _ body: (PreparedUnit) throws -> Void
  ) throws {
    let unit: PreparedUnit =
      try plan?.unit ?? PreparedUnit(source, in: self, takesParameters: takesParameters, maySpill: maySpill, for: plan)
    plan?.unit = unit
    unit.plan = plan?.isAdmitted == true ? plan : nil
    defer { unit.plan = nil }
    try body(unit)
  }

  /// Runs a text as `evaluate` runs what `parseMetacode` makes of it, with the plan of an earlier text.
  /// - Returns: nil, with nothing run, if the text has no plan or has an error. The caller then takes the plain way.
  package func evaluatePlanned(_ text: String, of function: String, variables: CapturedVariables) throws -> Cell? {
    // A function among the variables changes how the text is read.
    guard variables.values.allSatisfy({ $0.cell.function == nil }) else { return nil }
    let names: [String] = variables.keys.sorted(by: <)
    let source: SourceText = SourceText(name: function, text: text, file: SourceLibrary.noFile)
    var result: Cell?
    try plans.withPlan(of: source, as: .code(variables: names), in: self) { plan in
      guard let plan else { return }
      if plan.code == nil { plan.code = prepareCode(text, of: function, variables, names, for: plan) }
      guard let code = plan.code else { return plan.discard() }
      try state.pointee.check()
      do {
        result = try withFrame(size: code.frameSize) { frame in
          for index in names.indices { frame.locals[1 + index] = variables[names[index]]?.cell.copy() ?? .missing }
          try plan.bindLiterals(to: frame.locals + 1 + names.count)
          return try code.runnable.run(frame)
        }
      } catch { throw placeable(error) }
    }
    return result
  }

  /// Nil for a text with an error, and for one whose nodes must not be kept.
  @inline(never)
  private func prepareCode(
    _ text: String, of function: String, _ variables: CapturedVariables, _ names: [String], for plan: CachedPlan
  ) -> PreparedCode? {
    let lowerer: Lowerer = Lowerer(session: self)
    let scope: Scope = Scope(enclosing: nil, isTopLevel: true)
    for name in names { _ = scope.makeSlot(name) }
    // The plain way reports the error.
    guard let parsed = try? parseMetacode(text, of: function, variables: variables) else { return nil }
    let written: Statement
    switch lowerer.resolvedContent(of: CodeObject(parsed), scope) {
    case .expression(let expression): written = Statement(.expression(expression), span: expression.span)
    case .statement(var statement):
      statement.ambiguity = nil
      written = statement
    case .item, .list: return nil
    }
    let statement: Statement = plan.admit([written], scope, in: self)[0]
    guard plan.isAdmitted else { return nil }
    for name in plan.variables { _ = scope.makeSlot(name) }
    let runnable: RunnableCode = lowerer.lowerContent(.statement(statement), scope)
    return lowerer.errors.isEmpty ? PreparedCode(runnable, frameSize: scope.frameSize) : nil
  }
}
