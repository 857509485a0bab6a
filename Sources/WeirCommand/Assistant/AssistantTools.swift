import Synchronization
import Weir
import WeirAnalytics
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

  var cancellation: Cancellation { session.cancellation }

  /// The size of an answer, which has to fit into the context of a model.
  static let answerBytesMax = 16_000

  static let instructions = """
    Weir runs the scripts of DolphinDB and the SQL of TDengine. Variables, tables and streams last from one \
    run_script to the next. Look up a function with search_manual before you guess its name or arguments.
    """

  init(at site: Site, moduleDirectories: [String], timeLimitSeconds: Double) {
    let peer = RemotePeer(address: "", port: 0, localAddress: "", localPort: 0)
    session = SessionFactory(catalog: LanguageCatalog.functions, moduleDirectories: moduleDirectories, serving: peer)
      .makeSession(at: site, output: output)
    self.timeLimitSeconds = timeLimitSeconds
  }

  /// The answer to `tools/list`.
  var declarations: EditorJSON {
    func tool(_ name: String, _ summary: String, required: String?, _ properties: EditorJSON) -> EditorJSON {
      let schema: EditorJSON = [
        "type": "object", "properties": properties, "required": .array(required.map { [.string($0)] } ?? []),
      ]
      let annotations: EditorJSON = ["readOnlyHint": .flag(name != "run_script"), "openWorldHint": false]
      return [
        "name": .string(name), "description": .string(summary), "inputSchema": schema, "annotations": annotations,
      ]
    }
    func string(_ summary: String) -> EditorJSON { ["type": "string", "description": .string(summary)] }
    let script = string("A script in DolphinDB's language, or statements of TDengine's SQL.")
    let seconds: EditorJSON = [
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
  /// - Returns: the text of its errors; nil without any.
  private func failure(within seconds: Double, _ body: () throws -> Void) -> String? {
    let start = session.host.clock.monotonicNanoseconds()
    do {
      try TimeLimit.watching(.seconds(seconds), session.cancellation, on: session.host, body)
      return nil
    } catch {
      if let status = session.cancellation.exitStatus { return "the script has called exit(\(status))" }
      let isOver = Double(session.host.clock.monotonicNanoseconds() - start) >= seconds * 1e9
      let lines = ScriptError.list(error).map { DiagnosticRenderer.render($0, in: session.sources) }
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
    let failure = failure(within: seconds) { try session.run(script, name: "script") }
    let parts = [output.take(), failure ?? ""].filter { !$0.isEmpty }
    return Answer(text: parts.isEmpty ? "(no output)" : parts.joined(separator: "\n"), isError: failure != nil)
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
    // A search has no time limit, and reads the manual once for each word.
    let query = query.cut(toBytes: 200).split(separator: " ").prefix(12).joined(separator: " ")
    let search = FunctionSearch(query)
    guard !search.isEmpty else { return Answer(text: "`query` needs a word", isError: true) }
    let topics = (LanguageTopic.all + LanguageTopic.seriesFunctions).map {
      FunctionEntry(
        name: $0.name, signature: $0.form, summary: $0.summary,
        example: $0.example.map { "\($0.script)\n\($0.result)" }, isBuiltIn: true, foreignNames: $0.otherNames)
    }
    let entries = topics + SessionInspection(session: session).functions().filter(\.isBuiltIn)
    let page = ManualSection.at(query).flatMap(\.lines).filter { !$0.hasPrefix("<!--") }
    let found = page.isEmpty ? Array(search.results(in: entries).prefix(12)) : entries.filter { $0.name == query }
    var parts = found.enumerated().map { index, entry in
      let example = index < 4 ? entry.example.map { "\nExample and its result:\n\($0)" } : nil
      return "\(entry.signature)\n\(entry.summary)\(example ?? "")"
    }
    parts +=
      page.isEmpty
      ? search.sections(in: ManualSection.all).prefix(5).map { "Manual, address `\($0.section.address)`: \($0.line)" }
      : [page.joined(separator: "\n")]
    return Answer(text: parts.isEmpty ? "nothing found; try other words" : parts.joined(separator: "\n\n"))
  }

  private func describeTables(containing part: String) -> Answer {
    var lines: [String] = []
    let failure = failure(within: timeLimitSeconds) {
      let catalog = session.asTask { ConsoleCatalog(session) }
      lines = catalog.failures
      for entry in catalog.groups.flatMap(\.entries) where part.isEmpty || entry.source.contains(part) {
        let columns = entry.table.columns.map { "\($0.name) \($0.type)" }.joined(separator: ", ")
        let size = entry.isDescribed ? ", \(entry.table.rowCount) rows: \(columns)" : "; see \(entry.query("*"))"
        lines.append("\(entry.source) (\(entry.table.kind))\(size)")
      }
    }
    if let failure { return Answer(text: failure, isError: true) }
    return Answer(text: lines.isEmpty ? "no tables" : lines.joined(separator: "\n"))
  }
}

/// Collects the start of a script's output, and counts the rest.
private final class BoundedOutput: OutputSink, Sendable {
  private let state = Mutex<(text: String, omittedCount: Int)>(("", 0))

  /// Leaves room for the error that ends the script.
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
