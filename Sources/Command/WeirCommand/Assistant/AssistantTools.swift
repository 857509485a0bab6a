import Synchronization
import Weir
import WeirAnalytics
import WeirCommandIO
import WeirEditor
import WeirHost
import WeirRuntime
import WeirTables

/// The tools of `weir mcp`, on one session with the rules of a remote client. One thread at a time calls them.
final class AssistantTools: @unchecked Sendable {
  // `@unchecked`: other threads use only `cancellation`.
  struct Answer {
    let text: String
    var isError = false
  }

  private let session: SessionContext
  private let output = BoundedOutput()
  private let timeLimitSeconds: Double
  /// The sentence that says which files scripts may use.
  private let fileAdvice: String

  var cancellation: Cancellation { session.cancellation }

  /// The size of an answer, which has to fit into the context of a model.
  static let answerBytesMax = 16_000

  /// The room of notices and of the prints of handlers in an answer.
  private static let noticeBytesMax = 3000

  var instructions: String {
    """
    Weir runs the scripts of DolphinDB and the SQL of TDengine. Variables, tables and streams last from one \
    run_script to the next. Look up a function with search_manual before you guess its name or arguments. \(fileAdvice)
    """
  }

  /// - Parameter fileDirectories: the absolute paths of `--allow-files`.
  init(at site: Site, moduleDirectories: [String], fileDirectories: [String], timeLimitSeconds: Double) {
    fileAdvice =
      fileDirectories.isEmpty
      ? "Scripts may use no files, because `weir mcp` was started without --allow-files."
      : "Scripts may use the files below \(fileDirectories.joined(separator: " and ")); write their full paths."
    let peer = RemotePeer(address: "", port: 0, localAddress: "", localPort: 0)
    session = SessionFactory(catalog: LanguageCatalog.functions, moduleDirectories: moduleDirectories, serving: peer)
      .makeSession(at: site, output: output)
    session.notices.keepPrints()
    self.timeLimitSeconds = timeLimitSeconds
  }

  /// The answer to `tools/list`.
  var declarations: JSONValue {
    func tool(_ name: String, _ summary: String, required: String?, _ properties: JSONValue) -> JSONValue {
      let schema: JSONValue = [
        "type": "object", "properties": properties, "required": .array(required.map { [.string($0)] } ?? []),
      ]
      let runs = name == "run_script"
      let configuration = session.site.settings.configuration
      let reachesHosts = runs && !(configuration.outboundHosts.isEmpty && configuration.odbcSources.isEmpty)
      let annotations: JSONValue = ["readOnlyHint": .bool(!runs), "openWorldHint": .bool(reachesHosts)]
      return [
        "name": .string(name), "description": .string(summary), "inputSchema": schema, "annotations": annotations,
      ]
    }
    func string(_ summary: String) -> JSONValue { ["type": "string", "description": .string(summary)] }
    let script = string("A script in DolphinDB's language, or statements of TDengine's SQL.")
    let seconds: JSONValue = [
      "type": "number", "description": .string("Seconds after which it stops; at most \(Self.text(timeLimitSeconds))."),
    ]
    return [
      tool(
        "run_script",
        "Runs a script, and returns its prints, the values of its expressions, and its error with line and column. "
          + "A table shows its first 30 rows; a longer answer is cut at \(Self.answerBytesMax) bytes.",
        required: "script", ["script": script, "time_limit": seconds]),
      tool(
        "check_script", "Reports the syntax errors, unknown names and warnings of a script without running it.",
        required: "script", ["script": script]),
      tool(
        "search_manual",
        "Finds functions with signatures and examples, and sections of the manual. An address that a search has "
          + "listed, such as `streams`, returns that text.", required: "query",
        ["query": string("A function's name, a few words, or an address.")]),
      tool(
        "describe_tables", "Lists the tables with their kinds, row counts and columns.", required: nil,
        ["name": string("Only tables whose name contains this.")]),
    ]
  }

  /// - Throws: for an unknown tool. Invalid arguments are an answer, so that a model can correct them.
  func call(_ name: String, _ arguments: JSONValue) throws(EditorRequestError) -> Answer {
    func given(_ key: String, _ body: (String) -> Answer) -> Answer {
      arguments.member(key)?.text.map(body) ?? Answer(text: "\(name) needs the string `\(key)`", isError: true)
    }
    let answer: Answer
    switch name {
    case "run_script": answer = given("script") { run($0, limit: arguments.member("time_limit")) }
    case "check_script": answer = given("script", check)
    case "search_manual": answer = given("query", search)
    case "describe_tables": answer = describeTables(containing: arguments.member("name")?.text ?? "")
    default: throw EditorRequestError(.invalidParams, "there is no tool `\(name.cut(toBytes: 100))`")
    }
    return Answer(text: answer.text.cut(toBytes: Self.answerBytesMax - "…".utf8.count), isError: answer.isError)
  }

  private static func text(_ seconds: Double) -> String { Int(exactly: seconds).map(String.init) ?? String(seconds) }

  /// Runs `body` under a time limit.
  /// - Returns: the text of its errors, with advice after a forbidden path; nil without any.
  private func failure(within seconds: Double, _ body: () throws -> Void) -> String? {
    let start = session.host.clock.monotonicNanoseconds()
    do {
      try TimeLimit.watching(.seconds(seconds), session.cancellation, on: session.host, body)
      return nil
    } catch {
      if let status = session.cancellation.exitStatus { return "the script has called exit(\(status))" }
      let isOver = Double(session.host.clock.monotonicNanoseconds() - start) >= seconds * 1e9
      let errors = ScriptError.list(error)
      var lines = errors.map { DiagnosticRenderer.render($0, in: session.sources) }
      lines[0] += ErrorHelp.text(for: errors, in: session)
      if errors.contains(where: { $0.cause == .forbiddenPath }) { lines.append(fileAdvice) }
      return ((isOver ? ["stopped at the time limit of \(Self.text(seconds)) s"] : []) + lines).joined(separator: "\n")
    }
  }

  private func run(_ script: String, limit: JSONValue?) -> Answer {
    var seconds = timeLimitSeconds
    if let limit, !limit.isNull {
      guard let given = limit.number.flatMap(Double.init), given > 0 else {
        return Answer(text: "`time_limit` must be a positive number of seconds", isError: true)
      }
      seconds = min(seconds, given)
    }
    let failure = failure(within: seconds) {
      try session.rowOrigin.writes.acknowledging(syncs: true, on: session.host) {
        try session.run(script, name: "script")
      }
    }
    let parts = [output.take(), takeNotices(), failure ?? ""].filter { !$0.isEmpty }
    return Answer(text: parts.isEmpty ? "(no output)" : parts.joined(separator: "\n"), isError: failure != nil)
  }

  /// The waiting notices, and then the prints of handlers.
  private func takeNotices() -> String {
    let messages = session.notices.take()
    let ordered = messages.filter { !$0.isPrint } + messages.filter(\.isPrint)
    return ordered.map(\.text).joined(separator: "\n").cut(toBytes: Self.noticeBytesMax)
  }

  private func check(_ script: String) -> Answer {
    var options = AnalysisOptions()
    options.isEditing = true
    var findings: [AnalysisFinding] = []
    var lines: [String] = []
    let scratch = SessionFactory.helper(of: session, output: SilentOutput())
    let failure = failure(within: timeLimitSeconds) {
      let analysis = scratch.asTask { scratch.analyze(script, name: "script", options: options) }
      // Earlier scripts have defined names that this one may use.
      findings = analysis.findings.filter { finding in
        let name = scratch.text(of: finding.error.span)
        return finding.error.kind != .name || !session.globals.isDefined(name) && session.function(named: name) == nil
      }
      lines = findings.map {
        DiagnosticRenderer.render($0.error, in: scratch.sources, severity: $0.severity == .warning ? "warning" : nil)
      }
    }
    if let failure { return Answer(text: failure, isError: true) }
    let text = lines.isEmpty ? "no findings" : lines.joined(separator: "\n")
    return Answer(text: text, isError: findings.contains { $0.severity != .warning })
  }

  private func search(_ query: String) -> Answer {
    FunctionSearch.text(for: query, in: session).map { Answer(text: $0) }
      ?? Answer(text: "`query` needs a word", isError: true)
  }

  private func describeTables(containing part: String) -> Answer {
    var text = ""
    let failure = failure(within: timeLimitSeconds) {
      text = session.asTask { ConsoleCatalog(session) }.text { part.isEmpty || $0.source.contains(part) }
    }
    return Answer(text: failure ?? text, isError: failure != nil)
  }
}

/// Collects the start of a script's output, and counts the rest.
private final class BoundedOutput: OutputSink, Sendable {
  private let state = Mutex<(text: String, omittedCount: Int)>(("", 0))

  /// Leaves room for notices, and for the error that ends the script.
  private static let bytesMax = AssistantTools.answerBytesMax - 4000

  func show(_ value: borrowing Cell, in session: SessionContext) throws {
    let view = ValueView(width: 200)
    add(try ValueView.text(value, view) + (view.omittedRows(of: value).map { "\n(\($0))" } ?? ""))
  }

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) { add(text) }

  private func add(_ text: String) {
    state.withLock { state in
      let room = Self.bytesMax - state.text.utf8.count
      if room > 0 { state.text += text.cut(toBytes: room) + "\n" }
      if text.utf8.count > room { state.omittedCount += 1 }
    }
  }

  func take() -> String {
    state.withLock { state in
      defer { state = ("", 0) }
      guard state.omittedCount > 0 else { return String(decoding: state.text.utf8.dropLast(), as: UTF8.self) }
      return state.text + "(the output is too long: \(state.omittedCount) values or prints are cut or left out)"
    }
  }
}
