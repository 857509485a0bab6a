import Synchronization
import WeirCommandIO
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The debugger in a terminal, with the commands of pdb.
final class DebugDialogue: @unchecked Sendable {
  // Unchecked: one task at a time is stopped and uses it. `interrupt` touches only atomics.
  let debugger: Debugger
  private let streams: Streams
  private let interrupts: Interrupts
  private let disk: any Disk
  private let editor: any LineEditor
  private let isReading = Atomic(false)
  /// The command that an empty line repeats.
  private var lastStep: String?
  private var lastTask = DebugTask.script
  /// Whether the debugger has stopped at an error before `quit`.
  private(set) var hasShownFailure = false
  private weak var lastBatch: EmbeddedValue?

  private static let prompt = "(debug) "
  private static let batchRowsMax = 10
  private static let listedFramesMax = 40

  private static let help = [
    ["step, s", "run to the next line, also into a function"],
    ["next, n", "run to the next line of this function"],
    ["return, r", "run until this function has returned"],
    ["continue, c", "run to the next breakpoint"],
    ["break, b", "list the breakpoints"],
    ["break WHERE [if CONDITION]", "stop at LINE, at FILE:LINE, or at the start of a function"],
    ["clear [NUMBER]", "remove one breakpoint, or all"],
    ["where, w", "show the call stack"],
    ["up, u, down, d", "select the caller's frame, or the callee's"],
    ["list, l", "show the source around the line"],
    ["locals", "list the variables of the frame"],
    ["batch", "show the rows that the handler has got"],
    ["p EXPRESSION", "evaluate an expression or query. The p is needed only for a name such as n"],
    ["quit, q", "end the script"],
  ]

  init(_ debugger: Debugger, tool: CommandLineTool, editor: any LineEditor) {
    self.debugger = debugger
    self.editor = editor
    streams = tool.streams
    interrupts = tool.interrupts
    disk = tool.host.disk
  }

  /// Handles Ctrl-C and the requests to end the process, in a signal handler. The first Ctrl-C pauses the script. If
  /// the script reaches no further line, the second one ends it.
  func interrupt() {
    if isReading.load(ordering: .sequentiallyConsistent) { editor.interrupt() }
    if interrupts.isEnding || !debugger.requestPause() { debugger.quit() }
  }

  /// Reads commands until one of them lets the task continue.
  func talk(at stop: DebugStop) -> DebugResumption {
    announce(stop)
    hasShownFailure = hasShownFailure || stop.failure != nil && !debugger.hasQuit
    defer { streams.output.flush() }
    var selected = 0
    while !debugger.hasQuit, let entry = readEntry() {
      guard let line = entry.isEmpty ? (stop.failure == nil ? lastStep : nil) : entry else { continue }
      lastStep = nil
      do {
        if let resumption = try run(line, at: stop, &selected) { return resumption }
      } catch {
        say(ControlCharacters.escaped(stop.frames[selected].session.debugText(of: error)))
      }
    }
    return .quit
  }

  /// - Returns: nil at the end of the input.
  private func readEntry() -> String? {
    var lines: [String] = []
    while !debugger.hasQuit {
      let prompt = lines.isEmpty ? Self.prompt : "    ... "
      streams.output.flush()
      isReading.store(true, ordering: .sequentiallyConsistent)
      let event = editor.readLine(prompt: prompt, behind: lines.joined(separator: "\n"))
      isReading.store(false, ordering: .sequentiallyConsistent)
      switch event {
      case .end: return nil
      case .interrupted: lines = []
      case .line(let line):
        // Commands from a pipe are shown as a terminal would show them.
        if !streams.input.isTerminal { say(ControlCharacters.escaped(prompt + line).trimmed) }
        lines.append(line)
        let entry = lines.joined(separator: "\n").trimmed
        guard line.isEmpty || command(in: entry).map({ $0.name != "p" }) == true || !isIncomplete(entry) else {
          continue
        }
        if !entry.isEmpty { editor.remember(entry) }
        return entry
      }
    }
    return nil
  }

  private func isIncomplete(_ entry: String) -> Bool {
    SourceText(name: "", text: command(in: entry)?.operand ?? entry).parsedWithoutSession.needsMoreInput
  }

  /// Nil for a statement. A statement may begin with the name of a command, as `n + 1` and `b = 2` do.
  private func command(in line: String) -> (name: String, operand: String)? {
    let word = String(line.prefix { !$0.isWhitespace })
    let operand = String(line.dropFirst(word.count)).trimmed
    let names = [
      "s": "step", "n": "next", "r": "return", "finish": "return", "c": "continue", "cont": "continue", "b": "break",
      "cl": "clear", "w": "where", "bt": "where", "u": "up", "d": "down", "l": "list", "q": "quit", "exit": "quit",
      "h": "help", "?": "help", ".help": "help", ".quit": "quit",
    ]
    guard
      let name = names[word] ?? (names.values.contains(word) || ["locals", "batch", "p"].contains(word) ? word : nil)
    else { return nil }
    guard let first = operand.first else { return name == "p" ? nil : (name, "") }
    switch name {
    case "p": return first == "=" ? nil : (name, operand)
    case "break", "clear":
      let isPath = operand.prefix { !$0.isWhitespace }.contains(":")
      return first.isLetter || first.isNumber || isPath ? (name, operand) : nil
    default: return nil
    }
  }

  /// - Parameter selected: the index of the frame that commands refer to.
  private func run(_ line: String, at stop: DebugStop, _ selected: inout Int) throws -> DebugResumption? {
    let frame = stop.frames[selected]
    let (name, operand) = command(in: line) ?? ("p", line)
    let depth = stop.frames.count - selected
    switch name {
    case "step", "next", "return":
      lastStep = name
      return .step(depth: name == "step" ? .max : name == "next" ? depth : depth - 1)
    case "continue": return .run
    case "quit": return .quit
    case "help": say(TextColumns.text(Self.help, width: width))
    case "break": say(try setBreakpoint(operand, in: frame.session, file: frame.location.source.name))
    case "clear": say(try clearBreakpoints(operand))
    case "where": showStack(of: stop, selected: selected)
    case "up", "down":
      let index = selected + (name == "up" ? 1 : -1)
      guard stop.frames.indices.contains(index) else {
        throw KernelError.value("this is the \(name == "up" ? "outermost" : "innermost") frame")
      }
      selected = index
      show(stop.frames[index].location)
    case "list": showLines(around: frame.location, count: 5)
    case "locals":
      let lines = frame.variables.map { ControlCharacters.escaped("\($0.name) = \($0.value.summary)") }
      say(lines.isEmpty ? "no variables" : lines.joined(separator: "\n"))
    case "batch":
      guard let batch = stop.task.batch else { throw KernelError.value("only a handler has a batch") }
      say(try batch.debugText(rows: .all, width: width))
    default:
      let value = try debugger.evaluate(operand, in: frame)
      if !value.cell.isMissing, !value.cell.isNothing { say(try value.debugText(width: width)) }
    }
    return nil
  }

  // MARK: Breakpoints

  /// Sets a breakpoint, or lists them all if there is no operand.
  /// - Parameter file: the file of a line number without a file name.
  /// - Returns: the answer for the user.
  func setBreakpoint(_ operand: String, in session: SessionContext, file: String?) throws -> String {
    guard !operand.isEmpty else {
      let rows = debugger.breakpoints.map { ["\($0.number)", "\($0.hitCount)", $0.description] }
      return rows.isEmpty ? "no breakpoints" : TextColumns.text([["number", "stops", "location"]] + rows, width: width)
    }
    let parts = operand.split(separator: " if ", maxSplits: 1).map { String($0).trimmed }
    let target = parts.first ?? ""
    let condition = parts.dropFirst().first
    let digits = target.reversed().prefix(while: \.isNumber).count
    let path = target.dropLast(digits)
    guard let line = Int(target.suffix(digits)), path.isEmpty || path.hasSuffix(":") else {
      var added = debugger.add(try Breakpoint(function: target, condition: condition))
      if (session.function(named: target) as? ScriptFunction)?.definition.isState == true {
        added.remark = Breakpoint.stateRemark
      }
      let isKnown = target.contains("::") || session.function(named: target) is ScriptFunction
      return added.confirmation + (isKnown ? "" : "; no script has defined a function of this name yet")
    }
    guard let name = path.isEmpty ? file : try located(String(path.dropLast()), in: session), try disk.exists(name)
    else {
      throw KernelError.value(
        path.isEmpty ? "a line number needs a file here: write FILE:LINE" : "there is no file `\(path.dropLast())`")
    }
    return debugger.add(try Breakpoint(line: line, in: name, condition: condition, on: disk)).confirmation
  }

  /// A path may also start at a directory of modules.
  private func located(_ path: String, in session: SessionContext) throws -> String? {
    try ([path] + session.modules.directories.map { FilePath.join($0, path) }).first { try disk.exists($0) }
  }

  /// Removes the breakpoint with a number, or all if there is no operand.
  /// - Returns: the answer for the user.
  func clearBreakpoints(_ operand: String) throws -> String {
    guard operand.isEmpty || debugger.breakpoints.contains(where: { $0.number == Int(operand) }) else {
      throw KernelError.value("there is no breakpoint with the number \(operand)")
    }
    debugger.removeBreakpoints { operand.isEmpty || $0.number == Int(operand) }
    return operand.isEmpty ? "Removed all breakpoints" : "Removed breakpoint \(operand)"
  }

  // MARK: Output

  private var width: Int { streams.output.screen?.columns ?? ValueView.standard.width }

  private func say(_ text: String) { streams.output.writeLine(text) }

  private func announce(_ stop: DebugStop) {
    let task = stop.task.title
    let heading: String? =
      switch stop.reason {
      case .breakpoint(let breakpoint, nil): "Breakpoint \(breakpoint.number) in \(task)"
      case .breakpoint(let breakpoint, let error?):
        "Breakpoint \(breakpoint.number) in \(task), whose condition failed: \(error)"
      case .failure(let error): "Error in \(task): \(error.text)"
      case .pause: "Paused in \(task)"
      case .entry: streams.input.isTerminal ? "`help` lists the commands of the debugger." : nil
      case .step: task == lastTask ? nil : "In \(task)"
      }
    lastTask = task
    if let heading { say(ControlCharacters.escaped(heading)) }
    if let batch = stop.task.batch, batch !== lastBatch {
      lastBatch = batch
      // The summary stands in when Ctrl-C interrupts the text.
      say("The batch:\n" + ((try? batch.debugText(rows: .most(Self.batchRowsMax), width: width)) ?? batch.summary))
    }
    show(stop.frames[0].location)
  }

  private func show(_ location: DebugLocation) {
    say("> " + Self.describe(location))
    showLines(around: location, count: 0)
  }

  private static func describe(_ location: DebugLocation) -> String {
    ControlCharacters.escaped("\(location.source.name):\(location.line) in \(location.title)")
  }

  /// Shows the line, and `count` lines before and after it.
  private func showLines(around location: DebugLocation, count: Int) {
    let source = location.source
    let lastLine = source.position(of: UInt32(max(source.bytes.count, 1) - 1)).line
    let lines =
      max(source.position(of: 0).line, location.line - count)...max(location.line, min(lastLine, location.line + count))
    let marked = debugger.breakpoints.map(\.target)
    let path = debugger.path(of: source.name)
    for (number, text) in zip(lines, source.maskedLines(lines)) {
      let mark = (marked.contains(.line(number, path: path)) ? "B" : " ") + (number == location.line ? "->" : "  ")
      say(ControlCharacters.escaped(String(number).leftPadded(to: 4) + " \(mark) \(text)").trimmedAtEnd)
    }
  }

  /// The outermost frame comes first, as in pdb.
  private func showStack(of stop: DebugStop, selected: Int) {
    var omitted = 0
    for (index, frame) in stop.frames.enumerated().reversed() {
      guard abs(index - selected) < Self.listedFramesMax || index == stop.frames.count - 1 || index == 0 else {
        omitted += 1
        continue
      }
      if omitted > 0 { say("  ... \(omitted) more calls") }
      omitted = 0
      say((index == selected ? "> " : "  ") + Self.describe(frame.location))
    }
  }
}

extension Breakpoint {
  fileprivate var description: String { ControlCharacters.escaped(title + (condition.map { " if " + $0 } ?? "")) }
  fileprivate var confirmation: String { "Breakpoint \(number) at \(description)" + (remark.map { "; " + $0 } ?? "") }
}

extension SessionContext {
  /// The message for an error of an evaluation. It has a location only if it comes from a function.
  func debugText(of error: any Error) -> String {
    let first = ScriptError.list(error)[0]
    return sources[first.span] == nil ? "error: \(first.description)" : DiagnosticRenderer.render(first, in: sources)
  }
}

extension EmbeddedValue {
  /// The value as the prompt shows it.
  func debugText(rows: ValueView.Rows = ValueView.standard.rows, width: Int) throws -> String {
    if cell.segmentedTable != nil || cell.instance != nil || cell.isVoid || cell.isScalar && cell.isNull {
      return ControlCharacters.escaped(summary)
    }
    let view = ValueView(rows: rows, width: width)
    return try ValueView.text(cell, view) + (view.omittedRows(of: cell).map { "\n(\($0))" } ?? "")
  }
}

extension String {
  func leftPadded(to width: Int) -> String { String(repeating: " ", count: max(0, width - count)) + self }
  fileprivate var trimmedAtEnd: String { String(reversed().drop(while: \.isWhitespace).reversed()) }
  fileprivate var trimmed: String { String(drop(while: \.isWhitespace)).trimmedAtEnd }
}
