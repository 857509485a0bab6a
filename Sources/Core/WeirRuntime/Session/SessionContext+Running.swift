import WeirHost
import WeirStorage
import WeirSyntax
import WeirTables

extension SessionContext {
  /// Parses and runs a text as one unit, or as several units separated by `go`.
  ///
  /// - Throws: `UnitErrors` with all syntax errors and undefined names of a unit, before any of its statements run; a
  ///   `ScriptError` when a statement fails.
  package func run(_ text: String, name: String, linesBefore: Int = 0, reading: TextReading? = nil) throws {
    try run(addSource(text, name: name, linesBefore: linesBefore, reading: reading))
  }

  func run(_ source: SourceText) throws {
    try runningText {
      let outer = entry
      entry = outer ?? source
      defer { entry = outer }
      let statements = try interruptibly { try UnitReader(self).read(source) }
      for part in statements.split(whereSeparator: { $0.isGo }) { try interruptibly { try run(Array(part)) } }
    }
  }

  /// Prepares the calling thread for `body`, which parses or runs a text.
  func runningText<Value>(_ body: () throws -> Value) throws -> Value {
    measureStack()
    do {
      // Functions of the host program may run texts within texts.
      try state.pointee.checkDepth()
      return try asTask(body)
    } catch { throw ScriptError.explained(error, in: sources) }
  }

  /// Runs a text as a separate unit within a running script.
  /// - Parameter function: the function that runs it, for the callers of an error.
  /// - Throws: the first error of the text.
  package func runNested(_ text: String, name: String, calledAs function: String) throws {
    try state.pointee.check()
    do { try run(text, name: name) } catch { throw ScriptError(error, at: .none).leaving(function) }
  }

  /// The session that runs on the calling thread.
  package static let ofTask = TaskLocal<SessionContext>()

  /// Runs `body`, which may wait, as a task of the session's host; `cancellation` stops it.
  package func asTask<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    let lender: Cancellation? = cancellation.isBorrowed ? Cancellation.ofTask : nil
    let place: ScriptPlace? = leavePlace()
    let recordedReads: Bool = exchange(&state.pointee.recordsReads, with: WriteRound.ofTask?.journal != nil)
    defer {
      if let place { ScriptPlace.current.value = place }
      state.pointee.recordsReads = recordedReads
    }
    return try host.threads.asTask {
      try rowOrigin.actingByDefault {
        try SessionContext.ofTask.withValue(self) {
          try principal.takingOverTask {
            try TradingCalendars.ofTask.withValue(site.calendars) {
              try notices.actingByDefault {
                defer { warnOfLosses() }
                return try LossReceiver.ofTask.withValue(lossReceiver) {
                  try SessionZone.ofTask.withValue(zone) {
                    try cancellation.governing(lentBy: lender) { try withinLimits(body) }
                  }
                }
              }
            }
          }
        }
      }
    }
  }

  /// Runs `body`; after a request to stop, reports the interruption instead of errors that it caused.
  func interruptibly<Value>(_ body: () throws -> Value) throws -> Value {
    do {
      return try body()
    } catch {
      guard cancellation.isRequested else { throw error }
      throw ScriptError.interruption(Interruption.error.text, causing: error)
    }
  }

  /// Calls a function from the host program, outside of a script.
  /// - Throws: `.arguments` for too few or too many arguments, and what the function throws.
  package func callFromOutside(_ function: Function, _ arguments: UnsafeMutablePointer<Cell>, count: Int) throws -> Cell
  {
    try enterFromOutside { try RetainedRowScope.run(keepsRows: false) { try call(function, arguments, count: count) } }
  }

  /// Prepares the calling thread for `body`, which may call any number of functions.
  package func enterFromOutside<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    measureStack()
    state.pointee.callSpan = .none
    defer { leases.end() }
    return try asTask(body)
  }

  /// The names that the parser has to know: functions that no variable hides.
  package func parserOptions(knowing more: Set<String> = []) -> ParserOptions {
    let catalog = catalog
    let scripted = more.union(functions.keys).union(modules.imported.flatMap { $0.functions.keys })
    // Only this task parses with them, and changes variables.
    nonisolated(unsafe) let globals = globals
    var options = ParserOptions(
      ofTask: { (scripted.contains($0) || catalog.documents($0)) && !globals.isDefined($0) }, timeSeriesNames)
    options.legacy = legacy
    return options
  }

  /// The names that tell the lexer which statements are on time-series tables.
  package var timeSeriesNames: TimeSeriesNames {
    // Only this task parses with them.
    nonisolated(unsafe) let session = self
    var names = TimeSeriesNames()
    names.isDatabaseInUse = timeSeriesDatabase != nil || prefersTimeSeries
    names.isDatabase = { session.isTimeSeriesDatabase($0) }
    names.isVariable = { session.globals.isDefined($0) || session.shared.value($0) != nil }
    names.isSchema = { Lowerer(session: session).isSchemaOfTables($0) }
    names.isTable = { session.answer(.isSeriesTable, $0.lowercased()) }
    return names
  }

  /// Registers a source text, for the locations of its errors.
  /// - Parameter linesBefore: how many lines of the file stand before the text.
  package func addSource(
    _ text: String, name: String, linesBefore: Int = 0, legacy: LegacyRules = .current, reading: TextReading? = nil
  ) -> SourceText {
    scriptName = scriptName ?? name
    let source = sources.add(
      text, name: name, linesBefore: linesBefore, policy: policy, legacy: legacy, reading: reading)
    if peer != nil, requestSources.count < 8 { requestSources.append(source) }
    return source
  }

  func run(_ statements: [Statement]) throws {
    let actions = try lower(statements, Scope(enclosing: nil, isTopLevel: true))
    if let option = unreadOption.take() {
      throw ScriptError(
        KernelError(
          refusing: .unusedOption, "`\(option)` follows the script, which does not read it from `args()`",
          spelling: "put the options of weir before the script, or `--` before the arguments of the script"), at: .none)
    }
    try withFrame { try run(actions, $0) }
  }

  /// Lowers a unit, and defines its functions.
  func lower(_ statements: [Statement], _ scope: Scope) throws -> [Action] {
    let lowerer = Lowerer(session: self)
    let actions = lowerer.lowerUnit(statements, scope)
    guard lowerer.errors.isEmpty else { throw UnitErrors(lowerer.errors.map(hintingAtDatabase)) }
    lowerer.publish()
    return actions
  }

  func run(_ actions: [Action], _ frame: Frame) throws {
    for action in probed(actions) {
      defer {
        leases.end()
        warnOfLosses()
      }
      site.followHomeLock()
      try site.services.settle()
      synchronizeVectors()
      if AccessGate.isActive { checkHeldTables() }
      do {
        // The statement itself may be the first one to put rows on disk.
        _ = try RetainedRowScope.run(if: true, keepsRows: false) {
          try frame.running(at: action.location) { try action.run(frame) }
        }
      } catch let error as ScriptError {
        throw hintingAtDatabase(error)
      } catch let error as KernelError { throw ScriptError(error, at: action.location) }
      output.endStatement()
    }
  }

  /// The text that `span` covers.
  package func text(of span: SourceSpan) -> String {
    let span: SourceSpan = relocated(span)
    return sources[span]?.text(span) ?? ""
  }
}

extension ParserOptions {
  /// For a text that a session parses: it stops with the task, and knows the end of its stack.
  init(ofTask isFunction: @escaping @Sendable (String) -> Bool, _ names: TimeSeriesNames) {
    self.init(
      names, isFunction: isFunction, isStopped: { StopFlag.isRaised })
  }
}

extension Lowerer {
  /// The statements of a unit in order; one that begins with `module` defines that module.
  package func lowerUnit(
    _ statements: [Statement], _ scope: Scope = Scope(enclosing: nil, isTopLevel: true)
  ) -> [Action] {
    announce(statements)
    checkLimits(of: .unit(statements))
    var rest = statements[...]
    if case .module(let path)? = statements.first?.kind {
      beginModule(path, statements)
      rest.removeFirst()
    }
    return rest.map { lowerTopLevel($0, scope).locating(at: $0.span) }
  }

  /// A statement of the script itself: the value of an expression is shown.
  func lowerTopLevel(_ written: Statement, _ scope: Scope) -> Action {
    let statement = resolved(written, scope)
    if let action = lowerShellStatement(statement, scope) { return action }
    let action: Action =
      if case .expression(let expression) = statement.kind {
        ShowAction(
          lower(expression, scope), isReceipt: expression.isSubscription,
          isChange: expression.calledName.flatMap(session.catalog.function)?.changesArguments == true)
      } else {
        lower(resolved: statement, scope)
      }
    return reportingToShell(action, of: written)
  }
}

extension Statement {
  package var isGo: Bool {
    if case .go = kind { return true }
    return false
  }
}

/// All errors of a unit that failed before it ran.
package struct UnitErrors: Error {
  package let errors: [ScriptError]

  package init(_ errors: [ScriptError]) { self.errors = errors }
}

extension Expression {
  fileprivate var isSubscription: Bool {
    if case .call(let callee, _) = kind { callee.plainName == "subscribeTable" } else { false }
  }

  /// The name `f` of `f(x)` or `x.f()`.
  fileprivate var calledName: String? {
    switch kind {
    case .call(let callee, _): callee.plainName
    case .methodCall(_, let method, _): method.text
    default: nil
    }
  }
}
