import WeirSyntax
import WeirTables

/// A call of a script function, or the top level of a script, as the debugger sees it.
package struct ScriptFrame: @unchecked Sendable {
  // Unchecked: only the task that ran the frame reads its variables.
  /// Nil at the top level, whose variables are those of the session.
  package let function: String?
  package let module: String?
  package let source: SourceText
  /// The statement or expression that the frame is running.
  package internal(set) var span: SourceSpan
  /// The `number` of the session whose nodes the function has.
  package let sessionNumber: Int
  private let slots: [String: Int]
  /// Nil after the call has ended.
  private var running: Frame?
  private var kept: [(name: String, value: EmbeddedValue)] = []

  init(_ frame: Frame, of code: FunctionCode?, in source: SourceText, at span: SourceSpan) {
    function = code?.title
    module = code?.module
    slots = code?.slots ?? [:]
    sessionNumber = frame.session.number
    running = frame
    self.source = source
    self.span = span
  }

  /// The session of a frame that is running.
  package var session: SessionContext? { running?.session }

  /// The parameters, and then the other local variables that have a value. The objects are not copied.
  package var variables: [(name: String, value: EmbeddedValue)] {
    guard let locals = running?.locals else { return kept }
    return slots.sorted { $0.value < $1.value }.compactMap { name, slot in
      locals[slot].isMissing ? nil : (name, EmbeddedValue(locals[slot].copy()))
    }
  }

  /// Changes a local variable, if the function has one of this name.
  /// - Precondition: the frame is the innermost one of a task that is stopped before a statement.
  package func assign(_ name: String, _ value: EmbeddedValue) {
    if let slot = slots[name], let locals = running?.locals { locals[slot] = value.cell.copy() }
  }

  /// The frame of a call that is about to end.
  fileprivate var ended: ScriptFrame {
    var frame = self
    frame.kept = variables
    frame.running = nil
    return frame
  }
}

extension ScriptError {
  /// The frames that an error keeps at most: the innermost ones.
  private static let framesMax = 100

  /// The error with the frame that it is leaving, if the site has a debugger. This needs no probes.
  @inline(never)
  func keeping(_ frame: Frame, of code: FunctionCode) -> ScriptError {
    // After an error of memory, the values have to be freed.
    guard frame.session.probes?.observer != nil, !frame.session.isRemote, span != .none, kind != .memory,
      frames.count < Self.framesMax
    else { return self }
    var error = self
    let location = calls.entries.last?.span ?? span
    let isWithin = location.file == code.definition.span.file && location != .none
    error.frames.append(
      ScriptFrame(frame, of: code, in: code.definition.source, at: isWithin ? location : code.definition.span).ended)
    return error
  }
}

extension SessionContext {
  /// Shows the debugger the error that ends a job or a call of a handler.
  /// - Returns: the error without its frames, because it may be kept for long.
  package func reportingFailure(_ error: any Error) -> any Error {
    guard let observer = probes?.observer, !isRemote, var error = error as? ScriptError else { return error }
    observer.didFail(error, in: self)
    error.frames = []
    error.endedSession = number
    return error
  }

  /// Runs statements for the debugger, in the middle of another statement of this session.
  /// - Parameter locals: the variables of a function's frame, which get what the statements assign. They hide the
  ///   variables of the session. Nil at the top level.
  /// - Returns: the value of the last statement if that is an expression, else `.missing`.
  package func evaluate(_ text: String, locals: inout CapturedVariables?, module name: String?) throws -> Cell {
    let module = name.flatMap { modules.module($0) }
    let top = Scope(enclosing: nil, isTopLevel: true, module: module)
    let scope = locals == nil ? top : Scope(enclosing: top, isTopLevel: false)
    for name in (locals ?? [:]).keys { scope.addParameter(name, isMutable: true) }
    if let instance = locals?["self"]?.cell.instance {
      scope.classContext = ClassContext(classObject: instance.classObject, isConstructor: false)
    }
    var result = Cell.missing
    try runningText {
      let (actions, last) = try lower(text, scope, Lowerer(session: self, module: module))
      try withFrame(size: scope.frameSize) { frame in
        for capture in scope.captures { frame.locals[capture.slot] = try capture.node.eval(frame) }
        for (name, value) in locals ?? [:] {
          if let slot = scope.slot(of: name) { frame.locals[slot] = value.cell.copy() }
        }
        defer {
          for (name, slot) in scope.slots where !scope.readOnly.contains(name) && !frame.locals[slot].isMissing {
            locals?[name] = EmbeddedValue(frame.locals[slot].copy())
          }
        }
        for action in actions { _ = try action.run(frame) }
        if let last { result = try last.eval(frame) }
      }
    }
    return result
  }

  /// The text gets no number in `sources`: the condition of a breakpoint would push the script's own text out.
  private func lower(_ text: String, _ scope: Scope, _ lowerer: Lowerer) throws -> ([Action], last: Node?) {
    // Only this task parses with them.
    nonisolated(unsafe) let (lowerer, scope) = (lowerer, scope)
    var names = timeSeriesNames
    names.isVariable = { [isVariable = names.isVariable] in lowerer.isVariable($0, scope) || isVariable($0) }
    let parsed = parseUnit(
      SourceText(name: "debugger", text: text, file: SourceLibrary.noFile),
      options: ParserOptions(ofTask: { lowerer.isFunction($0, scope) }, names))
    if let error = parsed.diagnostics.first { throw ScriptError(error, at: error.span) }
    var actions = parsed.unit.statements.map { lowerer.lower($0, scope) }
    if let error = lowerer.errors.first { throw error }
    if scope.isTopLevel { lowerer.publish() }
    let last = (actions.last as? ExpressionAction)?.node
    if last != nil { actions.removeLast() }
    return (actions, last)
  }

  /// Whether a value holds as the condition of an `if`.
  /// - Throws: `.type` when it is no scalar.
  package static func isTrue(condition value: borrowing Cell) throws -> Bool { try Node.isTrue(value, at: .none) }
}
