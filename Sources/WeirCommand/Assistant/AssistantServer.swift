import Synchronization
import WeirAnalytics
import WeirEditor
import WeirHost
import WeirRuntime

/// The Model Context Protocol over a pair of streams: JSON-RPC with one message on each line.
///
/// Tools run one after the other on a second thread, so that pings and cancellations are read meanwhile.
final class AssistantServer: Sendable {
  private struct Calls {
    /// The ids of the calls that have no answer yet, and that the client has not cancelled.
    var open: Set<String> = []
    var running: String?
  }

  private let tools: AssistantTools
  private let version: String
  private let output: ByteStream
  private let workers: RequestThreads
  private let lane: WorkLane
  private let calls = Mutex(Calls())
  private let isEnding = Atomic(false)

  /// The revisions of the protocol, the newest first. They do not differ in the parts that are used here.
  private static let revisions = ["2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"]
  private static let messageBytesMax = 16 << 20

  init(_ tools: AssistantTools, version: String, output: ByteStream, on threads: any Threads) {
    self.tools = tools
    self.version = version
    self.output = output
    workers = RequestThreads(on: threads)
    lane = WorkLane { [workers] in try workers.run($0) }
  }

  /// Stops the running tool, and ends `serve`. A signal handler may call it.
  func stop() {
    isEnding.store(true, ordering: .sequentiallyConsistent)
    tools.cancellation.request()
  }

  /// Serves until the input has ended and all calls have their answers, or until `stop`.
  func serve(_ input: StandardInput) throws(HostError) {
    defer { while !workers.waitUntilIdle(until: Deadline(milliseconds: 100)), !hasStopped {} }
    var line: [UInt8] = []
    while !hasStopped {
      guard input.waitForBytes(milliseconds: 100) else { continue }
      let bytes = try input.nextChunk()
      guard !bytes.isEmpty else { return receive(line) }
      for (index, part) in bytes.split(separator: 10, omittingEmptySubsequences: false).enumerated() {
        if index > 0 {
          receive(line)
          line = []
        }
        if line.count <= Self.messageBytesMax { line += part }
      }
    }
  }

  private var hasStopped: Bool { isEnding.load(ordering: .sequentiallyConsistent) }

  private func receive(_ line: [UInt8]) {
    guard line.contains(where: { $0 > 32 }) else { return }
    guard line.count <= Self.messageBytesMax else {
      return refuse(.null, .invalidRequest, "a message may have \(Self.messageBytesMax) bytes")
    }
    do { dispatch(try JSONParser.document(String(decoding: line, as: UTF8.self))) } catch {
      refuse(.null, .parseError, ScriptError(error, at: .none).text)
    }
  }

  private func dispatch(_ message: JSONValue) {
    let (id, parameters) = (message.member("id")?.requestID, message.member("params") ?? .null)
    guard let method = message.member("method")?.text else {
      return refuse(id ?? .null, .invalidRequest, "a message needs a method")
    }
    guard let id else {
      if method == "notifications/cancelled", let id = parameters.member("requestId")?.requestID { cancel(id.text) }
      return
    }
    switch method {
    case "initialize": respond(id, .success(initialize(parameters)))
    case "ping": respond(id, .success([:]))
    case "tools/list": respond(id, .success(["tools": tools.declarations]))
    case "tools/call":
      calls.withLock { _ = $0.open.insert(id.text) }
      do { try lane.add { [self] in call(id, parameters) } } catch { refuse(id, .requestFailed, "\(error)") }
    default: refuse(id, .methodNotFound, "there is no method `\(method.cut(toBytes: 100))`")
    }
  }

  private func initialize(_ parameters: JSONValue) -> EditorJSON {
    let revision = Self.revisions.first { $0 == parameters.member("protocolVersion")?.text } ?? Self.revisions[0]
    return [
      "protocolVersion": .string(revision), "capabilities": ["tools": [:]],
      "serverInfo": ["name": "weir", "version": .string(version)], "instructions": .string(tools.instructions),
    ]
  }

  private func cancel(_ id: String) {
    calls.withLock { calls in
      calls.open.remove(id)
      if calls.running == id { tools.cancellation.request() }
    }
  }

  /// A call that was cancelled gets no answer.
  private func call(_ id: EditorJSON, _ parameters: JSONValue) {
    let isWanted = calls.withLock { calls in
      calls.running = id.text
      tools.cancellation.reset()
      return calls.open.contains(id.text)
    }
    guard isWanted, !hasStopped else { return }
    let result = Result { () throws(EditorRequestError) -> EditorJSON in
      let answer = try tools.call(parameters.member("name")?.text ?? "", parameters.member("arguments") ?? .null)
      return ["content": [["type": "text", "text": .string(answer.text)]], "isError": .flag(answer.isError)]
    }
    let isOpen = calls.withLock { calls in
      calls.running = nil
      // Engines that the session has made share its cancellation, and work between the calls.
      tools.cancellation.reset()
      return calls.open.remove(id.text) != nil
    }
    if isOpen { respond(id, result) }
  }

  private func refuse(_ id: EditorJSON, _ code: EditorRequestError.Code, _ message: String) {
    respond(id, .failure(EditorRequestError(code, message)))
  }

  private func respond(_ id: EditorJSON, _ result: Result<EditorJSON, EditorRequestError>) {
    output.write(EditorJSON.response(to: id, result).text + "\n")
    output.flush()
  }
}
