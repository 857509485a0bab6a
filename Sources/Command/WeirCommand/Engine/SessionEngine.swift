import Weir
import WeirCluster
import WeirCommandIO
import WeirEditor
import WeirHost
import WeirRuntime
import WeirStreams
import WeirSyntax
import WeirTables

/// The interpreter of the command: a session whose output goes where each unit says.
let makeEngine: EngineFactory = { SessionEngine($0) }

/// A session behind the command's interface.
final class SessionEngine: Engine, @unchecked Sendable {
  // Unchecked: one thread runs units; `interrupt` touches the cancellation only, which is atomic.
  /// The session outside of any node. Its cancellation stops units on nodes, too.
  private let client: SessionContext
  private let nodes: NodeSessions
  /// The session that runs units.
  var session: SessionContext { nodes.current }
  private let sink = UnitSink()
  private let editing = EditingSession()
  private let moduleDirectories: [String]
  private let errorStyle: @Sendable () -> DiagnosticStyle

  init(_ settings: EngineSettings) {
    client = SessionFactory(catalog: LanguageCatalog.functions, moduleDirectories: settings.moduleDirectories)
      .makeSession(at: Site(on: settings.host, settings: settings.site), output: sink)
    client.scriptArguments = settings.arguments
    client.unreadOption = settings.unreadOption
    nodes = NodeSessions(of: client)
    errorStyle = settings.errorStyle
    moduleDirectories = settings.moduleDirectories
  }

  func run(_ unit: SourceUnit, into output: any UnitOutput) -> Outcome {
    run(unit, into: output) { session in
      if unit.origin == .script { return try session.run(unit.text, name: unit.name, linesBefore: unit.linesBefore) }
      try editing.run(unit, in: session, lastValue: sink.last)
    }
  }

  func reloadModules(into output: any UnitOutput) -> Outcome {
    run(SourceUnit(text: "", name: "<input>"), into: output) { session in
      let text = try editing.reloadModules(in: session)
      output.print(text, jsonValue: JSONDisplay.valueOrReason(.string(text)))
    }
  }

  func isModuleFile(_ path: String) -> Bool { session.modules.hasFile(path) }

  func keepModuleDirectories(relativeTo directory: String) {
    let present = client.modules.directories
    let absolute = present.map { FilePath.join(directory, $0) }
    // The default directory also follows the working directory.
    let all = present.filter { $0 == "modules" } + absolute
    client.modules.directories = all.indices.filter { all.firstIndex(of: all[$0]) == $0 }.map { all[$0] }
  }

  /// Runs `body` in the present session, and describes its errors as those of `unit`.
  private func run(
    _ unit: SourceUnit, into output: any UnitOutput, _ body: (SessionContext) throws -> Void
  ) -> Outcome {
    sink.output = output
    client.cancellation.reset()
    do {
      try nodes.run(body)
      return .completed
    } catch {
      var errors = ScriptError.list(error)
      if let status = client.cancellation.exitStatus { return .ended(ExitCode(rawValue: status)) }
      Debugger.of(session)?.scriptDidFail(error, in: session)
      if errors[0].kind == .interrupted {
        // A job that computes without end would never give its turn back.
        if session.host.isSimulated { session.site.jobs.cancelAll() }
        return .interrupted(failure(errors[0], in: unit))
      }
      errors[0].hint = ForeignCommand.hint(for: errors[0], in: session) ?? errors[0].hint
      var failures: [ScriptFailure] = errors.map { failure($0, in: unit) }
      failures[0].rendered += ErrorHelp.text(for: errors, in: session)
      return .failed(failures)
    }
  }

  func interrupt() { client.cancellation.request() }

  func startCluster(_ configuration: Configuration, seed: UInt64) throws {
    try nodes.startCluster(configuration, seed: seed)
  }

  func chooseNode(_ name: String?) throws -> Bool { try nodes.choose(name) }
  var node: String? { nodes.node }

  /// The nodes come first: they end with the services of the client.
  private var sessions: [SessionContext] { nodes.running + [client] }

  func stay() {
    client.cancellation.reset()
    client.asTask {
      while !client.cancellation.isRequested { client.host.clock.sleep(nanoseconds: SessionEngine.napNanoseconds) }
    }
    for session in sessions { session.site.jobs.cancelAll() }
  }

  private static let napNanoseconds: Int64 = 60_000_000_000

  /// Makes `finish` warn of the stream engines that have not done their work.
  func willEndScript() { EngineBoard.willEndScript(in: client) }

  /// The site of the client, whichever node is chosen.
  var site: Site { client.site }

  func finish(isWanted: Bool) -> [ScriptFailure] {
    if isWanted { client.cancellation.reset() }
    // Jobs may use any node, so all of them end before the first service does.
    let sessions = sessions
    let deadlocks = isWanted ? sessions.flatMap { session in inTask(of: session) { drainJobs(of: session) } } : []
    let endings = sessions.flatMap { session in
      inTask(of: session) {
        defer { session.site.jobs.cancelAll() }
        return session.site.finish(isWanted: isWanted && !client.cancellation.isRequested)
      }
    }
    return (deadlocks + endings).map(ending) + sessions.flatMap(takeJobFailures)
  }

  /// Runs `body` in the time of a session; `interrupt` stops it.
  private func inTask(of session: SessionContext, _ body: () -> [ScriptError]) -> [ScriptError] {
    client.asTask { session.host.threads.asTask(body) }
  }

  /// - Returns: the error of a deadlock in a simulation.
  private func drainJobs(of session: SessionContext) -> [ScriptError] {
    let notify = session.site.settings.notify
    do {
      try session.site.jobs.drain(watchedOn: .system) { [debugger = Debugger.of(session)] names in
        if debugger?.hasStoppedTask == true { return }
        let which = names.count == 1 ? "the job `\(names[0])`" : "\(names.count) jobs"
        notify("weir: waiting for \(which) to end; Ctrl-C stops it")
      }
      return []
    } catch { return [ScriptError(error, at: .none)].filter { $0.kind != .interrupted } }
  }

  /// An error at the end of a run, which has no source location.
  private func ending(_ error: ScriptError) -> ScriptFailure {
    let rendered = ControlCharacters.escapedLine("weir: \(error.text)")
    return ScriptFailure(code: error.code, message: error.text, line: 0, rendered: rendered)
  }

  func takeJobFailures() -> [ScriptFailure] { sessions.flatMap(takeJobFailures) }

  private func takeJobFailures(of session: SessionContext) -> [ScriptFailure] {
    session.site.jobs.takeUnseenFailures().map { id, error in
      var failure = ScriptFailure(
        code: error.code, message: "The job [\(id)] failed: \(error.text)", line: 0, hint: error.hint,
        rendered:
          "weir: the job `\(ControlCharacters.escapedLine(id))` failed:\n\(DiagnosticRenderer.render(error.onOneLine, in: session.sources, style: errorStyle()))")
      (failure.place, failure.callers) = (place(of: error.span, in: session), callers(of: error, in: session))
      return failure
    }
  }

  /// The line is that of the unit itself: of an error inside a file that the unit uses, where it uses it, if that is
  /// known.
  private func failure(_ error: ScriptError, in unit: SourceUnit, severity: String? = nil) -> ScriptFailure {
    let spans = error.notes.map(\.span) + error.calls.entries.map(\.span)
    let range = range(of: error.span, in: unit)
    let line = range?.start.line ?? spans.lazy.compactMap { self.range(of: $0, in: unit) }.first?.start.line ?? 0
    let prefix = error.kind == .syntax && line > 0 ? "Syntax Error: [line #\(line)] " : ""
    let shown: ScriptError = unit.origin == .typed ? PromptWording.leading(error) : error
    var failure = ScriptFailure(
      code: error.code, message: prefix + error.text, line: line, range: range, hint: error.hint,
      rendered: DiagnosticRenderer.render(shown, in: session.sources, severity: severity, style: errorStyle()))
    failure.place = range == nil ? place(of: error.span, in: session) : nil
    failure.callers = callers(of: error, in: session)
    return failure
  }

  private func range(of span: SourceSpan, in unit: SourceUnit) -> TextRange? {
    guard let place = place(of: span, in: session), place.file == unit.name else { return nil }
    return place.range
  }

  private func place(of span: SourceSpan, in session: SessionContext) -> FailurePlace? {
    guard let source = session.sources[span] else { return nil }
    return FailurePlace(
      file: source.name,
      range: TextRange(start: source.position(of: span.start), end: source.position(of: max(span.start, span.end))))
  }

  private func callers(of error: ScriptError, in session: SessionContext) -> [FailureCaller] {
    error.calls.entries.compactMap { call in
      place(of: call.span, in: session).map {
        FailureCaller(function: call.function, file: $0.file, line: $0.range.start.line)
      }
    }
  }

  private func parse(entry text: String) -> ParsedUnit {
    parseUnit(SourceText(name: "", text: text), options: ParserOptions(session.timeSeriesNames))
  }

  func needsMoreInput(_ text: String) -> Bool {
    let parsed = parse(entry: text)
    return parsed.needsMoreInput || parsed.endsInFunctionHead || parsed.endsInOpenQuery(session.timeSeriesNames)
      || parsed.awaitsClause {
        session.functions[$0] != nil || session.catalog.function($0) != nil || session.globals.isDefined($0)
      }
  }

  func leavesChangeOpen(_ line: String, below text: String) -> Bool {
    let above = parse(entry: text)
    guard above.diagnostics.isEmpty, case .condition? = above.openEnd, !line.drop(while: \.isWhitespace).hasPrefix(";")
    else { return false }
    if DotCommand.begins(line) { return true }
    return parse(entry: text + "\n" + line).unit.statements.count > above.unit.statements.count
  }

  func endsQuery(_ line: String, below text: String) -> Bool {
    let above = parse(entry: text)
    // A misspelt clause looks like another statement, and its error has to stop the insert.
    if case .insert? = above.unit.statements.last?.kind { return false }
    guard above.endsInOpenQuery(session.timeSeriesNames) else { return false }
    let whole = parse(entry: text + "\n" + line)
    return whole.diagnostics.isEmpty && whole.unit.statements.count > above.unit.statements.count
  }

  func showLast(into output: any UnitOutput) throws -> Bool {
    guard let last = sink.last else { return false }
    sink.output = output
    try sink.show(last.cell, in: session)
    return true
  }

  func showRows(of name: String, from offset: Int?, into output: any UnitOutput) throws -> Int {
    if let table = session.globals.value(name)?.table ?? session.shared.value(name)?.table {
      return try show(table.memorySnapshot, from: offset, into: output)
    }
    guard let series = session.timeSeries, let table = QualifiedName(text: name),
      let feed = try series.feed(name, false, inUTC: false, in: session)
    else {
      throw KernelError(.name, "there is no table `\(name)` in memory")
    }
    let rows = feed.snapshot
    if offset != nil { return try show(rows, from: offset, into: output) }
    _ = try show(try series.table(table, in: session).snapshot, from: nil, into: output)
    return rows.firstOffset + rows.rowCount
  }

  private func show(_ rows: TableSnapshot, from offset: Int?, into output: any UnitOutput) throws -> Int {
    let end = rows.firstOffset + rows.rowCount
    let first = max(rows.firstOffset, offset ?? end - SessionEngine.lastRows)
    guard first < end || offset == nil else { return end }
    // Rows before the new ones say how wide the columns are.
    let start = offset == nil ? first : max(rows.firstOffset, first - SessionEngine.lastRows)
    let columns = rows.columns.map { $0.slice(start - rows.firstOffset, end - start) }
    let shown = try Table(names: rows.names, columns: columns)
    switch output.format {
    case .json: output.show(try JSONDisplay.value(.table(shown)))
    case .console: output.show(try output.view.text(shown, lastRows: offset == nil ? nil : end - first))
    }
    return end
  }

  private static let lastRows = 10

  var inspection: any Inspection { sessionInspection }
  var sessionInspection: SessionInspection { SessionInspection(session: session) }

  func check(_ unit: SourceUnit, _ options: CheckOptions) -> [CheckFinding] {
    let directories = options.moduleDirectories ?? moduleDirectories
    if directories != session.modules.directories {
      session.modules.directories = directories
      session.modules.clear()
    }
    let analysis = session.analyze(unit.text, name: unit.name)
    let all = analysis.findings + (options.isPortable ? analysis.portabilityWarnings : [])
    typealias Finding = (severity: CheckFinding.Severity, error: ScriptError, feature: String?)
    let gaps = analysis.gaps
    var findings = all.map { finding -> Finding in
      let feature = gaps.first { $0.span == finding.error.span && finding.error.cause == .notBuilt }?.title
      switch finding.severity {
      case .error: return (.error, finding.error, nil)
      case .note: return (.note, finding.error, feature)
      case .warning: return (.warning, finding.error, nil)
      }
    }
    let hints = analysis.hints().map { hint -> Finding in (.hint, hint.error, nil) }
    findings += IndirectGaps(in: session).find(in: analysis).map { gap -> Finding in (.note, gap.error, gap.title) }
    findings = analysis.source.unexpected(findings, \.error) + hints
    return findings.sorted { $0.error.span.start < $1.error.span.start }.map { severity, error, feature in
      var finding = CheckFinding(
        severity, failure(error, in: unit, severity: severity == .error ? nil : severity.rawValue),
        isFatal: severity == .warning && session.failsOnWarnings
          && (error.cause == .warning || error.kind == .unsupported))
      finding.missingFeature = feature
      return finding
    }
  }
}

/// Passes the output of a session to the output of the running unit.
private final class UnitSink: ShellOutput {
  var output: (any UnitOutput)?
  /// The value that was displayed last.
  private(set) var last: EmbeddedValue?
  var isVertical = false
  var cellWidth: Int?
  var isForPrograms: Bool { output?.view.mode.isForPrograms ?? false }

  func show(_ value: borrowing Cell, in session: SessionContext) throws {
    guard let output else { return }
    if output.keepsLast { last = EmbeddedValue(value.copy()) }
    switch output.format {
    case .json: output.show(try JSONDisplay.value(value))
    case .console:
      var view = output.view
      view.cellWidth = cellWidth ?? view.cellWidth
      // The modes for programs keep their layout.
      if isVertical, [.console, .box].contains(view.mode) {
        view.mode = .vertical
        view.showsSeriesCells = true
        if view.sizeNote == nil { view.rows = .all }
      }
      output.show(try ValueView.text(value, view))
      if let size = view.omittedRows(of: value) { output.noteOmittedRows(size) }
    }
  }

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {
    let held = value.copy()
    guard let output else { return }
    let isShortened: Bool =
      output.format == .console && [.table, .matrix, .vector, .set, .dictionary].contains(value.heapKind)
    let isWhole: Bool = isShortened && output.view.rows == .all
    let shown: String = isWhole ? ValueWalk.textOrReason { try ValueView.whole(.console).console(held) } : text
    output.print(shown, jsonValue: JSONDisplay.valueOrReason(held))
    if isShortened, !isWhole, output.view.sizeNote == nil, let size = ValueView.standard.omittedRows(of: value) {
      output.noteOmittedRows(size)
    }
  }

  func noteChangedRows(_ count: Int, _ verb: String) {
    output?.noteChangedRows("\(count) \(count == 1 ? "row" : "rows") \(verb)")
  }

  func endStatement() { output?.endStatement() }
}
