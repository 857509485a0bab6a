import CConsole
import Synchronization
import WeirAnalytics
import WeirEditor
import WeirHost
import WeirRuntime
import WeirServer
import WeirSyntax
import WeirTables

extension ConsolePage {
  /// The page that is compiled into the command.
  static func builtIn(version: String) -> ConsolePage {
    var (files, entry) = ([String: [UInt8]](), weir_console_files())
    while let name = entry.pointee.name, let text = entry.pointee.text {
      files[String(cString: name)] = Array(String(cString: text).utf8)
      entry += 1
    }
    return ConsolePage(files: files) { ConsoleSession($0, version: version) }
  }
}

/// Answers the requests of one page: `{"id": 1, "action": "run", …}` gets `{"id": 1, "result": …}` or `"errors"`.
///
/// Requests run in three lanes, so that completion and the live views go on while a script runs.
final class ConsoleSession: ConsoleDialogue, @unchecked Sendable {
  // `@unchecked`: only the language lane uses `language` and `languageOutput`.
  private enum Action: String {
    /// The lane of the page's own session.
    case hello, login, run, choose, statements, page, csv, plot, zoom, catalog, `import`, planImport
    /// The lane of a second session of the same user.
    case watch
    case language
    /// Answered at once.
    case cancel, notices, mask
  }

  private let link: ConsoleLink
  private let version: String
  private let results: ConsoleResults
  private let remote: RemoteSession
  private let watchOutput = WatchOutput()
  private let watcher: RemoteSession
  /// The user of `remote` after its last request.
  private let user: Mutex<String>
  private var language: LanguageServer?
  private var languageOutput: [JSONValue] = []
  /// Parses the messages, which is too much work for an event loop.
  private let inbox: WorkLane
  private let sessionLane: WorkLane
  private let watchLane: WorkLane
  private let languageLane: WorkLane

  private static let scriptName = "editor"

  init(_ link: ConsoleLink, version: String) {
    self.link = link
    self.version = version
    results = ConsoleResults()
    remote = link.server.makeSession(for: link.client, output: results)
    if !remote.needsLogin { remote.context.user = UserDirectory.administrator }
    user = Mutex(remote.context.user)
    remote.context.notices.keepPrints()
    watcher = link.server.makeSession(for: link.client, output: watchOutput)
    watcher.context.ignoresPortability = true
    let makeLane = { [resources = link.server.resources] in WorkLane { try resources.run($0) } }
    inbox = makeLane()
    sessionLane = makeLane()
    watchLane = makeLane()
    languageLane = makeLane()
  }

  func receive(_ message: WebSocketMessage) { add(to: inbox) { [self] in dispatch(message) } }

  func close() {
    remote.close()
    watcher.close()
    // Freeing large tables is too much work for an event loop.
    add(to: sessionLane) { [self] in results.clear() }
  }

  /// A server that stops, or has no thread, ends the connection.
  private func add(to lane: WorkLane, _ work: @escaping WorkLane.Work) {
    do { try lane.add(work) } catch { link.end() }
  }

  private func dispatch(_ message: WebSocketMessage) {
    // A binary message has the request on its first line, and then the bytes of a file.
    let line = message.isText ? message.bytes[...] : message.bytes.prefix { $0 != UInt8(ascii: "\n") }
    let file = message.bytes.dropFirst(line.count + 1)
    let request: JSONValue
    do { request = try JSONParser.document(String(decoding: line, as: UTF8.self)) } catch {
      return answer(.null) { throw error }
    }
    let id = request.member("id")?.requestID ?? .null
    guard let action = request.member("action")?.text.flatMap(Action.init) else {
      return answer(id) { throw KernelError.value("a request needs a known `action`") }
    }
    let work: WorkLane.Work = { [self, budget = message.budget] in
      withExtendedLifetime(budget) { answer(id) { try perform(action, request, id: id, file: file) } }
    }
    switch action {
    case .cancel, .notices, .mask: work()
    case .watch: add(to: watchLane, work)
    case .language: add(to: languageLane, work)
    case .hello, .login, .run, .choose, .statements, .page, .csv, .plot, .zoom, .catalog, .import, .planImport:
      add(to: sessionLane, work)
    }
  }

  private func answer(_ id: JSONValue, _ body: () throws -> JSONValue) {
    let answer: JSONValue
    do { answer = ["id": id, "result": try body()] } catch {
      let errors = (error as? LocatedErrors)?.list ?? ScriptError.list(error).map { describe($0, in: nil) }
      answer = ["id": id, "errors": .array(errors)]
    }
    link.answer(answer.serialized)
    if remote.mustClose { link.end() }
  }

  private func perform(
    _ action: Action, _ request: JSONValue, id: JSONValue, file: ArraySlice<UInt8>
  ) throws -> JSONValue {
    guard !remote.mustClose, action == .hello || action == .login || !remote.needsLogin else {
      throw KernelError.value("Login is required.")
    }
    switch action {
    case .hello: return status
    case .login: return try logIn(request)
    case .run: return try run(request, id: id)
    case .choose: return try choose(request)
    case .statements: return try statements(in: try text("text", of: request))
    case .page: return try remote.perform { try result(of: request).page(request, on: $0.host.threads) }
    case .csv: return try remote.perform { try result(of: request).records(request, on: $0.host.threads) }
    case .zoom: return try remote.perform { _ in try zoom(request) }
    case .plot:
      let (result, measure) = (request.member("result")?.wholeNumber, request.member("measure")?.wholeNumber)
      return try remote.perform { _ in try results.plot(result, measure: measure, layout: layout(of: request)) }
    case .planImport:
      let columns: [String] = (request.member("columns")?.elements ?? []).compactMap(\.text)
      return try remote.perform { try ImportTarget(request.member("target"), columns: columns, in: $0).json }
    case .import:
      return try recording(.import, nil, in: remote) { try FileImport(request, bytes: file).run(in: remote) }
    case .catalog: return try remote.perform { ConsoleCatalog($0).json }
    case .watch: return try watch(try text("script", of: request))
    case .language: return handleLanguage(request.member("messages")?.elements ?? [])
    case .notices: return .array(remote.context.notices.take().map(ConsoleResults.output))
    case .mask: return .string(Secrets.masked(try text("text", of: request)))
    case .cancel:
      remote.cancel()
      return .null
    }
  }

  private func text(_ name: String, of request: JSONValue) throws -> String {
    guard let text = request.member(name)?.text else { throw KernelError.value("`\(name)` must be a string") }
    return text
  }

  private func result(of request: JSONValue) throws -> ConsoleResult {
    try results.result(request.member("result")?.wholeNumber)
  }

  private func layout(of request: JSONValue) -> ChartLayout {
    guard let width = request.member("width")?.wholeNumber, let height = request.member("height")?.wholeNumber else {
      return .standard
    }
    return ChartLayout(width: width, height: height)
  }

  /// Draws a chart again, with the points from `from` to `to`, or with all.
  private func zoom(_ request: JSONValue) throws -> JSONValue {
    let id: Int? = request.member("result")?.wholeNumber
    guard request.member("from") != nil else { return try results.chart(id, range: nil, layout: layout(of: request)) }
    guard let from = request.member("from")?.wholeNumber, let to = request.member("to")?.wholeNumber, from < to else {
      throw KernelError.value("`from` and `to` must be a range of points")
    }
    return try results.chart(id, range: from..<to, layout: layout(of: request))
  }

  // MARK: The page's session

  private var status: JSONValue {
    [
      "version": .string(version), "user": .string(remote.context.user), "needsLogin": .bool(remote.needsLogin),
      "keywords": .array(Keyword.allCases.filter { $0 != .none }.map { .string($0.rawValue) }),
    ]
  }

  private func logIn(_ request: JSONValue) throws -> JSONValue {
    defer { user.withLock { $0 = remote.context.user } }
    try recording(.login, nil, in: remote) {
      try remote.logIn(try text("user", of: request), password: try text("password", of: request))
    }
    return status
  }

  private func run(_ request: JSONValue, id: JSONValue) throws -> JSONValue {
    let script = try text("script", of: request)
    let linesBefore = min(max(0, request.member("linesBefore")?.wholeNumber ?? 0), 1 << 30)
    let send: @Sendable (JSONValue) -> Void = { [link] in
      link.push(JSONValue.fields(["id": id, "output": $0]).serialized)
    }
    defer { user.withLock { $0 = remote.context.user } }
    do {
      try results.collect(with: remote.context.notices, layout: layout(of: request), sendingTo: send) {
        try recording(.run, script, in: remote) {
          try remote.perform { session in
            if let command = ConsoleCommand(script) {
              return send(["kind": "manual", "text": .string(try command.answer(in: session))])
            }
            try ConsoleJobs.of(session.site).run(script, in: session, priority: 4, parallelism: 2) {
              try session.run(script, name: Self.scriptName, linesBefore: linesBefore)
            }
          }
        }
      }
    } catch {
      throw LocatedErrors(list: ScriptError.list(error).map { describe($0, in: remote.context.requestSources.first) })
    }
    return status
  }

  private struct LocatedErrors: Error {
    let list: [JSONValue]
  }

  /// - Parameter script: the text of the request. An error in a function from elsewhere gets the range of its call.
  private func describe(_ error: ScriptError, in script: SourceText?) -> JSONValue {
    let spans = [error.span] + error.calls.entries.map(\.span) + error.notes.map(\.span)
    var range: JSONValue?
    if let script, let span = spans.first(where: { $0 != .none && $0.file == script.file }) {
      let (start, end) = (script.position(of: span.start), script.position(of: max(span.start, span.end)))
      range = .array([start.line, start.column, end.line, end.column].map(JSONValue.whole))
    }
    let rendered: String = remote.context.principal.acting {
      DiagnosticRenderer.render(error, in: link.server.site.sources)
    }
    return [
      "kind": .string(error.kind.rawValue), "message": .string(error.text), "hint": error.hint.map(JSONValue.string),
      "range": range, "rendered": .string(rendered),
    ]
  }

  /// Checks the part of the editor's text that Ctrl-Enter is to run.
  /// - Returns: without a selection, the first and last line of the statement at the cursor, from 1; else null.
  private func choose(_ request: JSONValue) throws -> JSONValue {
    let (before, selected) = (try text("before", of: request), try text("selected", of: request))
    let whole = before + selected + (try text("after", of: request))
    let start = UInt32(clamping: before.utf8.count)
    return try remote.perform { session in
      let script = EditorScript(whole, name: Self.scriptName, in: session)
      do {
        guard selected.isEmpty else {
          try script.check(from: start, to: UInt32(clamping: before.utf8.count + selected.utf8.count))
          return .null
        }
        guard let lines = try script.linesOfStatement(at: start) else { return .null }
        return [.whole(lines.lowerBound), .whole(lines.upperBound)]
      } catch { throw LocatedErrors(list: [describe(ScriptError(error, at: .none), in: script.source)]) }
    }
  }

  /// For each statement: its first line and column and its last line, from 1, and whether it changes nothing. Null for
  /// a text with syntax errors.
  private func statements(in text: String) throws -> JSONValue {
    try remote.perform { session in
      let source = SourceText(name: Self.scriptName, text: text)
      let parsed = parseUnit(source, options: session.parserOptions())
      guard parsed.diagnostics.isEmpty else { return .null }
      return .array(
        try parsed.unit.statements.map { statement in
          let span = statement.span
          let (start, end) = (source.position(of: span.start), source.position(of: max(span.start + 1, span.end) - 1))
          let onlyReads = try ReadingStatements.standard.contains(statement, in: session)
          return .array([start.line, start.column, end.line].map(JSONValue.whole) + [.bool(onlyReads)])
        })
    }
  }

  private func recording<Value>(
    _ action: Action, _ script: String?, in session: RemoteSession, _ body: () throws -> Value
  ) rethrows -> Value {
    let start = link.server.site.host.clock.monotonicNanoseconds()
    var failure: String?
    defer { link.record(action.rawValue, user: session.context.user, script: script, error: failure, since: start) }
    do { return try body() } catch {
      failure = ScriptError.list(error)[0].kind.rawValue
      throw error
    }
  }

  // MARK: Beside it

  /// Runs a script in the second session, and gives its last value as `--json` writes it.
  private func watch(_ script: String) throws -> JSONValue {
    _ = watchOutput.takeLast()
    try recording(.watch, script, in: watcher) {
      let name = user.withLock { $0 }
      if watcher.context.user != name { watcher.context.user = name }
      try watcher.perform { try $0.run(script, name: "watch") }
    }
    return try watchOutput.takeLast().map { try JSONParser.document($0) } ?? .null
  }

  /// Gives messages to the language server, and returns those that it sends. It has the file rules of the session.
  private func handleLanguage(_ messages: [JSONValue]) -> JSONValue {
    if language == nil {
      var options = LanguageServer.Options()
      options.version = version
      options.moduleDirectories = link.server.moduleDirectories
      options.topic = LanguageTopic.editorHelp
      var host = link.server.site.host
      host.disk = GuardedDisk(host.disk, link.server.site.settings.remote.files)
      language = LanguageServer(host: host, options: options) { [unowned self] in languageOutput.append($0) }
    }
    defer { languageOutput = [] }
    for message in messages { language?.handle(message) }
    return .array(languageOutput)
  }
}
