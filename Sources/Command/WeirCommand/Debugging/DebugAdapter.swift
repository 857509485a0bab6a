import CEditLine
import Synchronization
import WeirAnalytics
import WeirEditor
import WeirHost
import WeirRuntime
import WeirTables

/// `weir dap`: the Debug Adapter Protocol on standard input and output.
///
/// The calling thread reads the requests, and the script runs on a second one. Requests about frames go to the task
/// that is stopped: see `AdapterStop`.
final class DebugAdapter: @unchecked Sendable {
  // Unchecked: `client` is set before the script starts. Other threads use only it and what is under a mutex.
  struct Request: Sendable {
    let sequence: Int
    let command: String
    let arguments: JSONValue
  }

  /// The conventions of the editor.
  struct Client {
    /// The numbers of its first line and column.
    var firstLine = 1
    var firstColumn = 1
    var usesURIs = false
  }

  private struct Stop {
    let thread: Int
    let title: String
    var requests: [Request] = []
    /// The number of the request that is being answered.
    var running: Int?

    mutating func beginNext() -> Request? {
      running = requests.first?.sequence
      return requests.isEmpty ? nil : requests.removeFirst()
    }
  }

  let debugger: Debugger
  private(set) var client = Client()
  private let tool: CommandLineTool
  private let fromEditor: StandardInput
  private let toEditor: ByteStream
  private var isInitialized = false
  private var isConfigured = false
  private var isDisconnected = false
  private var launch: AdapterLaunch?
  private let isRunning = Atomic(false)
  private let hasTerminated = Atomic(false)
  private let isSignalled = Atomic(false)
  private let lastSequence = Mutex(0)
  private let stop = Mutex<Stop?>(nil)
  /// The next number of a frame or of a list of variables. None is used twice, so an outdated one is an error.
  let nextHandle = Atomic(1)
  private let threadNumbers = Mutex([DebugTask.script: 1])

  /// A stopped task polls for requests: to wait on a monitor would let a simulation go on.
  private static let pollNanoseconds: Int64 = 2_000_000
  /// The time that a script gets to end after the editor has gone.
  private static let endMilliseconds = 5_000
  private static let frameCommands: Set = [
    "stackTrace", "scopes", "variables", "setVariable", "evaluate", "exceptionInfo", "source", "continue", "next",
    "stepIn", "stepOut",
  ]

  init(_ tool: CommandLineTool) {
    self.tool = tool
    // A script that uses `/dev/stdin` or `/dev/stdout` must not get into the protocol.
    fromEditor = StandardInput(descriptor: weir_edit_set_aside(tool.streams.input.descriptor, -1))
    toEditor = ByteStream(
      descriptor: weir_edit_set_aside(tool.streams.output.descriptor, tool.streams.errors.descriptor))
    debugger = Debugger(disk: tool.host.disk)
    debugger.frontEnd = { [self] in serve($0) }
  }

  /// Serves until `disconnect`, the end of the input, or a signal.
  func serve() throws(HostError) -> ExitCode {
    defer { endScript() }
    var reader = EditorMessageReader()
    while !isDisconnected, !isSignalled.load(ordering: .relaxed) {
      guard fromEditor.waitForBytes(milliseconds: 100) else { continue }
      let bytes = try fromEditor.nextChunk()
      if bytes.isEmpty { break }
      reader.add(bytes)
      while !isDisconnected, let message = reader.next() {
        do { try receive(message) } catch {
          // A response needs the number of a request.
          output("weir: a message was ignored: \(ScriptError.list(error)[0].text)", category: "important")
        }
      }
    }
    // nvim-dap ends the adapter with SIGINT after the script has ended.
    let isOver: Bool = isDisconnected || hasTerminated.load(ordering: .acquiring)
    return isSignalled.load(ordering: .relaxed) && !isOver ? .interrupted : .success
  }

  /// Makes `serve` return. A signal handler may call it.
  func endBySignal() { isSignalled.store(true, ordering: .relaxed) }

  private func endScript() {
    debugger.quit()
    let deadline = Deadline(milliseconds: Self.endMilliseconds)
    while isRunning.load(ordering: .acquiring), !deadline.isOver { Self.pause() }
  }

  private static func pause() { StopFlag.watching(nil) { Host.system.clock.sleep(nanoseconds: pollNanoseconds) } }

  // MARK: Messages

  private func send(_ type: JSONValue, _ members: [(String, JSONValue?)]) {
    lastSequence.withLock { sequence in
      sequence += 1
      toEditor.write(JSONValue.fields(present: [("seq", .whole(sequence)), ("type", type)] + members).framed)
      toEditor.flush()
    }
  }

  func event(_ name: String, _ body: JSONValue? = nil) { send("event", [("event", .string(name)), ("body", body)]) }

  func output(_ line: String, category: String) {
    event("output", ["category": .string(category), "output": .string(line + "\n")])
  }

  /// Sends the body that `answer` returns, or its error.
  /// - Returns: whether the request has succeeded.
  @discardableResult
  func respond(to request: Request, _ answer: () throws -> JSONValue?) -> Bool {
    let head: [(String, JSONValue?)] = [
      ("request_seq", .whole(request.sequence)), ("command", .string(request.command)),
    ]
    do {
      send("response", head + [("success", true), ("body", try answer())])
      return true
    } catch {
      let failure: ScriptError = ScriptError.list(error)[0]
      // The protocol reserves this word.
      let message = JSONValue.string(failure.kind == .interrupted ? "cancelled" : failure.description)
      let details: JSONValue = ["id": .whole(1), "format": "{text}", "variables": ["text": message]]
      send("response", head + [("success", false), ("message", message), ("body", ["error": details])])
      return false
    }
  }

  private func receive(_ message: EditorMessageReader.Message) throws {
    switch message {
    case .malformed(let reason): throw KernelError.value(reason)
    case .body(let text):
      let json = try JSONParser.document(text)
      guard json.member("type")?.text == "request", let sequence = json.member("seq")?.wholeNumber else {
        throw KernelError.value("it is no request with a number `seq`")
      }
      let command = json.member("command")?.text ?? ""
      dispatch(Request(sequence: sequence, command: command, arguments: json.member("arguments") ?? .null))
    }
  }

  private func dispatch(_ request: Request) {
    if Self.frameCommands.contains(request.command), stop.withLock({ $0?.requests.append(request) != nil }) { return }
    guard respond(to: request, { try answer(request) }) else { return }
    switch request.command {
    case "initialize": event("initialized")
    case "launch", "configurationDone": if isConfigured, let launch { start(launch) }
    case "pause": debugger.requestPause()
    case "terminate": if isConfigured, launch != nil { debugger.quit() } else { event("terminated") }
    default: break
    }
  }

  // MARK: Requests

  private func answer(_ request: Request) throws -> JSONValue? {
    let arguments = request.arguments
    guard isInitialized != (request.command == "initialize") || request.command == "disconnect" else {
      throw KernelError.value(isInitialized ? "the adapter is initialized already" : "`initialize` comes first")
    }
    switch request.command {
    case "initialize": return initialize(arguments)
    case "launch":
      guard launch == nil else { throw KernelError.value("a script has been launched already") }
      launch = try AdapterLaunch(arguments, tool: tool)
    case "attach": throw KernelError.value("Weir cannot attach to a process; use the request `launch`")
    case "configurationDone":
      guard !isConfigured else { throw KernelError.value("the configuration is done already") }
      isConfigured = true
    case "setBreakpoints": return try setLineBreakpoints(arguments)
    case "setFunctionBreakpoints":
      let wanted = try arguments.required("breakpoints", \.elements)
      debugger.removeBreakpoints { $0.line == nil }
      return add(wanted) { try Breakpoint(function: try $0.required("name", \.text), condition: $1) }
    case "setExceptionBreakpoints":
      let filters = try arguments.required("filters", \.elements)
      debugger.stopsAtFailures.store(filters.contains { $0.text == "uncaught" }, ordering: .relaxed)
    case "threads":
      let stopped = stop.withLock { $0.map { [($0.thread, $0.title)] } } ?? []
      let threads = [(1, DebugTask.script)] + stopped.filter { $0.0 != 1 }
      return ["threads": .array(threads.map { ["id": .whole($0), "name": .string($1)] })]
    case "pause":
      guard isRunning.load(ordering: .acquiring) else { throw KernelError.value("the script is not running") }
    case "cancel": cancel(arguments)
    case "terminate": break
    case "disconnect": isDisconnected = true
    case let command where Self.frameCommands.contains(command): throw Self.notStopped
    default: throw KernelError.value("there is no request `\(request.command)`")
    }
    return nil
  }

  /// Cancels the request `requestId`, whether it runs or waits. Without any id, it cancels the running one.
  private func cancel(_ arguments: JSONValue) {
    let id: Int? = arguments.member("requestId")?.wholeNumber
    guard id != nil || arguments.member("progressId") == nil else { return }
    let waiting: Request? = stop.withLock { stop in
      // Under the lock, so that the next request is never interrupted instead.
      if id == nil || id == stop?.running { debugger.interruptEvaluation() }
      guard let index = stop?.requests.firstIndex(where: { $0.sequence == id }) else { return nil }
      return stop?.requests.remove(at: index)
    }
    if let waiting { respond(to: waiting) { throw Interruption.error } }
  }

  private static let notStopped = KernelError.value("the script is not stopped")

  private func initialize(_ arguments: JSONValue) -> JSONValue {
    isInitialized = true
    func first(_ name: String) -> Int { if case .bool(false)? = arguments.member(name) { 0 } else { 1 } }
    client = Client(
      firstLine: first("linesStartAt1"), firstColumn: first("columnsStartAt1"),
      usesURIs: arguments.member("pathFormat")?.text == "uri")
    let filter: JSONValue = ["filter": "uncaught", "label": "Uncaught errors", "default": true]
    let abilities = [
      "ConfigurationDoneRequest", "FunctionBreakpoints", "ConditionalBreakpoints", "EvaluateForHovers", "SetVariable",
      "ExceptionInfoRequest", "TerminateRequest", "CancelRequest", "DelayedStackTraceLoading",
    ]
    return .fields(present: abilities.map { ("supports" + $0, true) } + [("exceptionBreakpointFilters", [filter])])
  }

  private func setLineBreakpoints(_ arguments: JSONValue) throws -> JSONValue {
    let given = try arguments.required("source", \.self).required("path", \.text)
    let file = EditorURI.path(of: given) ?? given
    let path = debugger.path(of: file)
    let lines = arguments.member("lines")?.elements?.map { line -> JSONValue in ["line": line] }
    debugger.removeBreakpoints { $0.target == .line($0.line ?? 0, path: path) }
    return add(arguments.member("breakpoints")?.elements ?? lines ?? []) { wanted, condition in
      let line = Int(Int32(clamping: try wanted.required("line", \.wholeNumber))) + 1 - client.firstLine
      return try Breakpoint(line: line, in: file, condition: condition, on: tool.host.disk)
    }
  }

  /// A breakpoint that cannot be set is answered as not verified, with the reason.
  private func add(_ wanted: [JSONValue], _ make: (JSONValue, _ condition: String?) throws -> Breakpoint) -> JSONValue {
    let answers = wanted.map { request -> JSONValue in
      do {
        let added = debugger.add(try make(request, request.member("condition")?.text))
        if let remark = added.remark { output("weir: \(added.title): \(remark)", category: "console") }
        return [
          "id": .whole(added.number), "verified": true, "line": added.line.map { .whole($0 - 1 + client.firstLine) },
          "message": added.remark.map { .string($0) },
        ]
      } catch { return ["verified": false, "message": .string(ScriptError.list(error)[0].description)] }
    }
    return ["breakpoints": .array(answers)]
  }

  // MARK: The script

  private func start(_ launch: AdapterLaunch) {
    isRunning.store(true, ordering: .releasing)
    do {
      _ = try Host.system.threads.start(name: "weir session", stackBytes: sessionStackBytes) { [self] in
        end(with: launch.run(for: self))
      }
    } catch {
      output("weir: \(error)", category: "stderr")
      end(with: .inputOutput)
    }
  }

  private func end(with status: ExitCode) {
    hasTerminated.store(true, ordering: .releasing)
    event("exited", ["exitCode": .whole(Int(status.rawValue))])
    event("terminated")
    isRunning.store(false, ordering: .releasing)
  }

  /// Answers the requests about frames, on the thread of the stopped task.
  private func serve(_ stopped: DebugStop) -> DebugResumption {
    let title = stopped.task.title
    let thread = threadNumbers.withLock { numbers in
      let number = numbers[title] ?? numbers.count + 1
      numbers[title] = number
      return number
    }
    let frames = AdapterStop(stopped, thread: thread, adapter: self)
    stop.withLock { $0 = Stop(thread: thread, title: title) }
    if thread != 1 { event("thread", ["reason": "started", "threadId": .whole(thread)]) }
    frames.announce()
    var last: (request: Request, resumption: DebugResumption)?
    while last == nil, !debugger.hasQuit {
      guard let request = stop.withLock({ $0?.beginNext() }) else {
        Self.pause()
        continue
      }
      last = frames.resumption(for: request.command).map { (request, $0) }
      if last == nil { respond(to: request) { try frames.answer(request) } }
    }
    let unanswered = stop.withLock { $0.take()?.requests } ?? []
    if let request = last?.request {
      respond(to: request) { request.command == "continue" ? ["allThreadsContinued": true] : nil }
    }
    for request in unanswered { respond(to: request) { throw Self.notStopped } }
    if thread != 1 { event("thread", ["reason": "exited", "threadId": .whole(thread)]) }
    return last?.resumption ?? .quit
  }
}

extension JSONValue {
  /// An argument of a request, which `read` converts.
  /// - Throws: `.value` if it is missing or has another type.
  func required<Value>(_ name: String, _ read: (JSONValue) -> Value?) throws -> Value {
    guard let value = member(name).flatMap(read) else {
      throw KernelError.value("the argument `\(name)` is missing or has the wrong type")
    }
    return value
  }
}
