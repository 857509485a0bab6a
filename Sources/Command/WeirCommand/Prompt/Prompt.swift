import WeirRuntime
import WeirSyntax
import WeirTables

/// The dialogue at a terminal: reads entries, runs them, and goes on after errors.
package struct Prompt {
  private var first: String { "\(engine.node ?? "weir")> " }
  private var further: String { String(repeating: " ", count: max(0, first.count - 4)) + "... " }

  let tool: CommandLineTool
  let engine: any Engine
  let editor: any LineEditor
  let history: History
  let output: PromptOutput
  let state: PromptState

  package init(
    tool: CommandLineTool, engine: any Engine, editor: any LineEditor, history: History,
    environment: PromptEnvironment.Values = .init()
  ) {
    self.tool = tool
    self.engine = engine
    self.editor = editor
    self.history = history
    state = PromptState(mode: tool.settings.mode ?? .console)
    output = PromptOutput(tool: tool, state: state, pagerCommand: environment.pagerCommand)
  }

  /// Returns when the user leaves with Ctrl-D or `.quit`. Errors of entries have been shown; the dialogue itself has
  /// succeeded.
  ///
  /// - Parameter initial: what is run before the first entry is read.
  package func run(initial: SourceUnit? = nil) -> ExitCode {
    state.entries = history.load()
    for entry in state.entries { editor.remember(entry) }
    state.inheritedFiles = openFiles()
    if let initial { _ = runEntries(of: initial) }
    state.isTyped = true
    tool.streams.output.flush()
    // Also between two statements: a Ctrl-C that comes a moment too late for one clears the next line.
    tool.interrupts.whileCalling({ [editor] in editor.interrupt() }) {
      tool.notices.whileEditing(with: editor, readEntries)
    }
    reportJobs()
    return tool.interrupts.isEnding ? .interrupted : state.exitCode
  }

  /// Whether the user has left, or a signal has asked the process to end.
  private var hasEnded: Bool { state.hasQuit || tool.interrupts.isEnding }

  private func readEntries() {
    while !hasEnded, let entry = readEntry() {
      if !entry.isBlank { submit(entry) }
    }
  }

  private func submit(_ entry: String) {
    remember(entry)
    runEntry(entry)
    reportJobs()
  }

  /// Adds an entry to the history. Only the editor of this session gets its passwords, so that it can be corrected.
  func remember(_ entry: String) {
    editor.remember(entry)
    let masked = Secrets.masked(entry)
    history.append(masked)
    state.entries.append(masked)
  }

  /// Jobs end beside the dialogue: their errors are shown behind the next entry.
  private func reportJobs() { for failure in engine.takeJobFailures() { tool.streams.report(failure) } }

  /// Lines up to one that completes a statement; empty when Ctrl-C or Ctrl-D has thrown them away, nil at the end.
  private func readEntry() -> String? {
    var entry = ""
    while true {
      switch editor.readLine(prompt: entry.isEmpty ? first : further, behind: entry) {
      case .interrupted: return ""
      case .end: return entry.isEmpty ? nil : ""
      case .line(let line):
        // `.edit` takes the unfinished entry with it.
        if !entry.isEmpty, let command = DotCommand.split(line), DotCommand.named(command.name)?.name == "edit",
          (command.rest ?? "").isBlank
        {
          state.lastScript = entry
          return line
        }
        if !entry.isEmpty, engine.leavesChangeOpen(line, below: entry) {
          for lines in [entry, line] { editor.remember(lines) }
          complain(
            "nothing has run, because the statement above changes all rows; to run it, end it with `;` or an empty line"
          )
          return ""
        }
        // A command ends a statement that only waits for its `;`, and another statement ends such a query.
        if !entry.isEmpty,
          DotCommand.begins(line) ? !engine.needsMoreInput(entry + "\n") : engine.endsQuery(line, below: entry)
        {
          submit(entry)
          entry = ""
        }
        entry += entry.isEmpty ? line : "\n" + line
        // An empty line at the end has only told that the statement is whole.
        if isWhole(entry) { return entry.withoutBlankLinesAtEnd }
        explainWaiting(for: entry)
      }
    }
  }

  /// Tells once how to run a statement that is complete but may still get a clause.
  private func explainWaiting(for entry: String) {
    guard !state.hasExplainedWaiting, !engine.needsMoreInput(entry + "\n") else { return }
    state.hasExplainedWaiting = true
    tool.streams.report("(Continue the statement, or run it with `;` or an empty line.)")
  }

  private func isWhole(_ entry: String) -> Bool {
    spokenCommand(entry) != nil || DotCommand.question(entry) != nil || !engine.needsMoreInput(entry)
      || isForeignCommand(entry)
  }

  /// Whether an entry is one of IPython, such as `!ls *`, which no further line can turn into a statement.
  private func isForeignCommand(_ entry: String) -> Bool {
    guard let program = ForeignCommand.program(in: entry) else { return ForeignCommand.magic(in: entry) != nil }
    return !engine.inspection.hasOwnName(program) && engine.inspection.function(named: program) == nil
  }

  /// The command that a line is: one with a dot, or words that say the same and mean nothing to the session.
  private func spokenCommand(_ line: String) -> (name: String, rest: String?)? {
    if let command = DotCommand.split(line) { return command }
    guard let command = DotCommand.worded(line, usesTimeSeries: engine.inspection.usesTimeSeries),
      !engine.inspection.hasOwnName(command.firstWord)
    else { return nil }
    return (command.name, command.rest)
  }

  /// A command takes one line; what was pasted below it is an entry of its own.
  private func runEntry(_ entry: String) {
    if let question = DotCommand.question(entry) {
      _ = runCommand(question.name, question.rest)
      return
    }
    let lines = entry.split(separator: "\n", maxSplits: 1, omittingEmptySubsequences: false)
    guard let first = lines.first, let command = spokenCommand(String(first)) else {
      state.lastScript = entry
      if let word = QueryWords.first(of: entry), !engine.inspection.hasOwnName(word) { return explainClause(word) }
      _ = run(SourceUnit(text: entry, name: "<input>", origin: .typed))
      return
    }
    _ = runCommand(command.name, command.rest ?? "")
    if lines.count > 1, !hasEnded { runEntry(String(lines[1])) }
  }

  private func explainClause(_ word: String) {
    guard word != QueryWords.else else {
      return complain(
        "`else` belongs to an `if`, and the one before has ended with its line: write `} else {` there, or add a line with Alt-Enter."
      )
    }
    let owner = word.hasPrefix(".") ? "value" : "query"
    complain(
      "`\(word)` belongs to a \(owner), and the one before has ended with its line.\nThe arrow key ↑ brings it back, and Alt-Enter adds a line to it."
    )
  }

  /// - Returns: how the command ended.
  private func runCommand(_ name: String, _ rest: String) -> ExitCode {
    defer { tool.streams.output.flush() }
    state.commandStatus = .success
    let operand = String(rest.reversed().drop { $0.isWhitespace || $0 == ";" }.reversed())
    if let command = DotCommand.named(name) {
      if command.needsTerminal, !state.isTyped {
        complain("`.\(command.name)` works only when it is typed at the prompt")
      } else if command.operand == .none, !operand.isEmpty {
        complain("`.\(name)` has nothing behind it, not `\(operand)`")
      } else {
        // A semicolon belongs to a shell command, as in `find . -exec wc {} \;`.
        command.run(self, command.operand == .shell ? rest : operand)
      }
    } else if let foreign = ForeignCommand(named: name) {
      complain(foreign.refusal)
    } else {
      let nearest = Suggestion.nearest(to: name, among: DotCommand.all.map(\.name))
      complain("there is no command `.\(name)`; \(nearest.map { "did you mean `.\($0)`?" } ?? ".help lists them")")
    }
    return state.commandStatus
  }

  /// Runs a text with commands that begin with a dot. The parts between them run as files do: a statement may go on in
  /// the next line. A place in an error counts from the beginning of the text.
  ///
  /// - Parameter isScript: the first error ends it.
  /// - Returns: how the part that was run last ended.
  func runEntries(of unit: SourceUnit, isScript: Bool = false) -> ExitCode {
    var status = ExitCode.success
    var part = ""
    func runPart() {
      if !part.isBlank { status = run(SourceUnit(text: part, name: unit.name)) }
      part = String(repeating: "\n", count: part.utf8.count { $0 == 0x0A })
    }
    var mayGoOn: Bool { !hasEnded && (status == .success || !isScript) }
    for line in unit.text.split(separator: "\n", omittingEmptySubsequences: false) where mayGoOn {
      guard let command = DotCommand.split(String(line)), part.isBlank || !engine.needsMoreInput(part) else {
        part += line + "\n"
        continue
      }
      runPart()
      if mayGoOn { status = runCommand(command.name, command.rest ?? "") }
      part += "\n"
    }
    if mayGoOn { runPart() }
    return tool.interrupts.isEnding ? .interrupted : status
  }

  /// A Ctrl-C stops the unit, as often as it is pressed; unlike a script's, the process stays.
  func run(_ unit: SourceUnit) -> ExitCode {
    let clock = tool.host.clock
    let start = clock.monotonicNanoseconds()
    output.begin()
    let outcome = tool.interrupts.whileCalling({ [engine] in engine.interrupt() }) {
      debugging { engine.run(unit, into: output) }
    }
    let nanoseconds = clock.monotonicNanoseconds() - start - output.end()
    tool.report(outcome)
    if case .ended(let code) = outcome { (state.hasQuit, state.exitCode) = (true, code) }
    if state.isTimed { say("Time: \(Self.duration(nanoseconds))") }
    tool.streams.output.flush()
    return outcome.exitCode == .success ? output.takeFailure() ?? .success : outcome.exitCode
  }

  /// In milliseconds below a second, in seconds above.
  package static func duration(_ nanoseconds: Int64) -> String {
    let (number, unit) = nanoseconds < 1_000_000_000 ? (nanoseconds / 1000, "ms") : (nanoseconds / 1_000_000, "s")
    let fraction = String(number % 1000)
    return "\(number / 1000).\(String(repeating: "0", count: 3 - fraction.count))\(fraction) \(unit)"
  }

  /// Shows the answer of a command.
  func say(_ text: String) { output.write(ControlCharacters.escaped(text)) }

  /// Shows rows of text in columns, with lines that end between words.
  func say(_ rows: [[String]]) { say(TextColumns.text(rows, width: width)) }

  /// Columns of the terminal; as many as wanted where there is none.
  var width: Int { state.outputFile == nil ? tool.streams.output.screen?.columns ?? .max : .max }

  /// Tells why a command failed.
  func complain(_ text: String) {
    tool.streams.report("weir: \(text)")
    state.commandStatus = .scriptError
  }

  func complain(_ error: any Error) { complain(ScriptError.list(error)[0].text) }
}

extension String {
  fileprivate var isBlank: Bool { utf8.allSatisfy { $0 <= 0x20 } }

  fileprivate var withoutBlankLinesAtEnd: String {
    var lines = split(separator: "\n", omittingEmptySubsequences: false)
    while lines.last?.allSatisfy(\.isWhitespace) == true { lines.removeLast() }
    return lines.joined(separator: "\n")
  }
}
