import Synchronization
import WeirAnalytics
import WeirEditor
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Answers an editor's requests about the frames and variables of one stop, on the thread of the stopped task.
final class AdapterStop {
  private enum Reference {
    /// - Parameter frame: the frame whose variables these are, if they can be assigned.
    case scope(() -> [DebugVariable], frame: DebugFrame?)
    case value(EmbeddedValue)
    /// A text that is no file.
    case source(SourceText)
  }

  private let stop: DebugStop
  private let thread: Int
  private let adapter: DebugAdapter
  private let firstFrameID: Int
  private var references: [Int: Reference] = [:]

  /// A response has at most this many variables, and then a mark.
  private static let pageSizeMax = 100_000
  private static let textWidth = 200

  init(_ stop: DebugStop, thread: Int, adapter: DebugAdapter) {
    self.stop = stop
    self.thread = thread
    self.adapter = adapter
    firstFrameID = adapter.nextHandle.add(stop.frames.count, ordering: .relaxed).oldValue
  }

  /// Sends the event `stopped`.
  func announce() {
    var details: [(String, JSONValue?)]
    switch stop.reason {
    case .entry: details = [("reason", "entry")]
    case .step: details = [("reason", "step")]
    case .pause: details = [("reason", "pause")]
    case .failure(let error): details = [("reason", "exception"), ("text", .string(error.description))]
    case .breakpoint(let breakpoint, let error):
      if let error { adapter.output("The condition of the breakpoint failed: \(error)", category: "important") }
      details = [("reason", breakpoint.line == nil ? "function breakpoint" : "breakpoint")]
      details.append(("hitBreakpointIds", [.whole(breakpoint.number)]))
    }
    adapter.event("stopped", .fields(present: details + [("threadId", .whole(thread)), ("allThreadsStopped", true)]))
  }

  /// Nil for a request after which the task stays stopped.
  func resumption(for command: String) -> DebugResumption? {
    switch command {
    case "continue": .run
    case "next": .step(depth: stop.frames.count)
    case "stepIn": .step(depth: .max)
    case "stepOut": .step(depth: stop.frames.count - 1)
    default: nil
    }
  }

  func answer(_ request: DebugAdapter.Request) throws -> JSONValue {
    let arguments = request.arguments
    switch request.command {
    case "stackTrace":
      // Other tasks may be in the middle of a statement, so their frames cannot be read.
      let count = try arguments.required("threadId", \.wholeNumber) == thread ? stop.frames.count : 0
      let frames = try page(arguments, "startFrame", "levels").clamped(to: 0..<count).map(stackFrame)
      return ["stackFrames": .array(frames), "totalFrames": .whole(count)]
    case "scopes": return ["scopes": .array(scopes(of: try frame(arguments.required("frameId", \.wholeNumber))))]
    case "variables": return ["variables": .array(try variables(arguments))]
    case "setVariable": return try setVariable(arguments)
    case "evaluate": return try evaluate(arguments)
    case "source":
      guard case .source(let source)? = references[try arguments.required("sourceReference", \.wholeNumber)] else {
        throw KernelError.value("there is no such source")
      }
      return ["content": .string(Secrets.masked(String(decoding: source.bytes, as: UTF8.self)))]
    default:
      guard let error = stop.failure else { throw KernelError.value("the script has not stopped at an error") }
      return ["exceptionId": .string(error.code), "description": .string(error.description), "breakMode": "unhandled"]
    }
  }

  private func page(_ arguments: JSONValue, _ startName: String, _ countName: String) throws -> Range<Int> {
    let start = arguments.member(startName)?.wholeNumber ?? 0
    let count = arguments.member(countName)?.wholeNumber ?? 0
    guard (0...Int(Int32.max)).contains(start), count >= 0 else {
      throw KernelError.value("`\(startName)` or `\(countName)` is out of range")
    }
    // One more member shows that a page is incomplete.
    return start..<start + min(count == 0 ? .max : count, Self.pageSizeMax + 1)
  }

  private func add(_ reference: Reference) -> JSONValue {
    let number = adapter.nextHandle.add(1, ordering: .relaxed).oldValue
    references[number] = reference
    return .whole(number)
  }

  // MARK: Frames

  private func frame(_ id: Int) throws -> DebugFrame {
    guard (firstFrameID..<firstFrameID + stop.frames.count).contains(id) else {
      throw KernelError.value("there is no frame \(id) at this stop")
    }
    return stop.frames[id - firstFrameID]
  }

  private func stackFrame(_ index: Int) -> JSONValue {
    let location = stop.frames[index].location
    let client = adapter.client
    let (line, column) = location.source.position(of: location.span.start)
    let units = location.source.line(line).unicodeScalars.prefix(column - 1).reduce(0) { $0 + $1.utf16.count }
    // The editor knows a file by the path that it has sent, which may lead through a link.
    let name = location.source.name
    let path = name.hasPrefix("/") ? name : adapter.debugger.path(of: name)
    let source: JSONValue =
      path.hasPrefix("/")
      ? [
        "name": .string(String(path.split(separator: "/").last ?? "")),
        "path": .string(client.usesURIs ? EditorURI.uri(of: path) : path),
      ]
      : ["name": .string(name), "sourceReference": add(.source(location.source))]
    return [
      "id": .whole(firstFrameID + index), "name": .string(location.title), "source": source,
      "line": .whole(line - 1 + client.firstLine), "column": .whole(units + client.firstColumn),
    ]
  }

  private func scopes(of frame: DebugFrame) -> [JSONValue] {
    func scope(_ name: String, isAssignable: Bool = false, _ read: @escaping () -> [DebugVariable]) -> JSONValue {
      [
        "name": .string(name), "presentationHint": name == "Locals" ? "locals" : nil, "expensive": false,
        "variablesReference": add(.scope(read, frame: isAssignable ? frame : nil)),
      ]
    }
    var scopes = [scope(frame.isTopLevel ? "Session" : "Locals", isAssignable: frame.isAssignable) { frame.variables }]
    if let batch = stop.task.batch { scopes.append(scope("Batch") { [("batch", batch)] }) }
    if !frame.isTopLevel, !frame.sessionVariables.isEmpty { scopes.append(scope("Session") { frame.sessionVariables }) }
    if !frame.sharedObjects.isEmpty { scopes.append(scope("Shared") { frame.sharedObjects }) }
    return scopes
  }

  // MARK: Variables

  private func reference(in arguments: JSONValue) throws -> Reference {
    let number = try arguments.required("variablesReference", \.wholeNumber)
    guard let reference = references[number] else {
      throw KernelError.value("there is no reference \(number) at this stop")
    }
    return reference
  }

  private func variables(_ arguments: JSONValue) throws -> [JSONValue] {
    let range = try page(arguments, "start", "count")
    let filter = arguments.member("filter")?.text
    let members: [DebugVariable]
    switch try reference(in: arguments) {
    case .scope(let read, _):
      members = filter == "indexed" ? [] : Array(read().dropFirst(range.lowerBound).prefix(range.count))
    case .value(let value): members = filter == (value.isIndexed ? "named" : "indexed") ? [] : try value.members(range)
    case .source: members = []
    }
    let shown: [JSONValue] = members.prefix(Self.pageSizeMax).map {
      .fields(present: [("name", .string($0.name))] + fields(of: $0.value, "value", $0.value.summary))
    }
    guard members.count > shown.count else { return shown }
    let mark: String = "the members from \(range.lowerBound + shown.count) on are not shown"
    return shown + [["name": "…", "value": .string(mark), "variablesReference": .whole(0)]]
  }

  /// The members of a response that describe a value.
  private func fields(of value: EmbeddedValue, _ name: String, _ text: String) -> [(String, JSONValue?)] {
    let count = value.memberCount
    return [
      (name, .string(text)), ("type", .string(value.typeName)),
      ("variablesReference", count == 0 ? .whole(0) : add(.value(value))),
      (value.isIndexed ? "indexedVariables" : "namedVariables", count == 0 ? nil : .whole(min(count, Int(Int32.max)))),
    ]
  }

  private func setVariable(_ arguments: JSONValue) throws -> JSONValue {
    let name = try arguments.required("name", \.text)
    guard case .scope(_, let frame?) = try reference(in: arguments),
      frame.variables.contains(where: { $0.name == name })
    else { throw KernelError.value("only the variables of the innermost frame and of the top level can be set") }
    let value = try adapter.debugger.evaluate(
      "\(name) = \(try arguments.required("value", \.text))\n\(name)", in: frame)
    return .fields(present: fields(of: value, "value", value.summary))
  }

  private func evaluate(_ arguments: JSONValue) throws -> JSONValue {
    let text = try arguments.required("expression", \.text)
    let frame = try arguments.member("frameId")?.wholeNumber.map(frame) ?? stop.frames[stop.frames.count - 1]
    let context = arguments.member("context")?.text
    // The mouse may rest on any text, which must not run by accident.
    guard context != "hover" || text.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" || $0 == "." }) else {
      throw KernelError.value("a hover shows only variables and their members")
    }
    let value = try adapter.debugger.evaluate(text, in: frame)
    guard !value.cell.isMissing, !value.cell.isNothing else { return ["result": "", "variablesReference": .whole(0)] }
    let isWhole = context == "repl" || context == "clipboard"
    return .fields(
      present: fields(of: value, "result", isWhole ? try value.debugText(width: Self.textWidth) : value.summary))
  }
}
