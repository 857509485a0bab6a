import Synchronization
import WeirAnalytics
import WeirEditor
import WeirHost
import WeirRuntime

/// The Model Context Protocol over a pair of streams: JSON-RPC with one message or batch on each line.
///
/// Tools run one after the other on a second thread, so that pings and cancellations are read meanwhile.
final class AssistantServer: Sendable {
  private struct Calls {
    /// The ids of the calls that have no answer yet, and that the client has not cancelled.
    var open: Set<String> = []
    var running: String?
  }

  /// Collects the responses to the messages of one line, and sends them when the last one is there.
  private final class Reply: Sendable {
    private let isBatch: Bool
    private let output: ByteStream
    private let state: Mutex<(missing: Int, responses: [JSONValue])>

    /// - Parameter count: the number of messages in a batch; nil for a single message.
    init(batchOf count: Int? = nil, to output: ByteStream) {
      isBatch = count != nil
      self.output = output
      state = Mutex((count ?? 1, []))
    }

    /// - Parameter response: nil for a notification or a cancelled call.
    func add(_ response: JSONValue?) {
      let complete = state.withLock { state -> [JSONValue] in
        state.missing -= 1
        if let response { state.responses.append(response) }
        return state.missing == 0 ? state.responses : []
      }
      guard let first = complete.first else { return }
      output.write((isBatch ? .array(complete) : first).serialized + "\n")
      output.flush()
    }

    func refuse(_ id: JSONValue, _ code: EditorRequestError.Code, _ message: String) {
      add(.response(to: id, .failure(EditorRequestError(code, message))))
    }
  }

  private typealias Members = [(String, JSONValue?)]

  private let tools: AssistantTools
  private let version: String
  private let output: ByteStream
  private let workers: RequestThreads
  private let lane: WorkLane
  private let calls = Mutex(Calls())
  private let isEnding = Atomic(false)

  /// The revision without `initialize`: each request names it, and each result has a type.
  private static let statelessRevision = "2026-07-28"
  /// The revisions that `initialize` chooses from, the newest first.
  private static let handshakeRevisions = ["2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"]
  private static var revisions: JSONValue { .array(([statelessRevision] + handshakeRevisions).map { .string($0) }) }
  private static let metaPrefix = "io.modelcontextprotocol/"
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
    let single = Reply(to: output)
    guard line.count <= Self.messageBytesMax else {
      return single.refuse(.null, .invalidRequest, "a message may have \(Self.messageBytesMax) bytes")
    }
    do {
      let document = try JSONParser.document(String(decoding: line, as: UTF8.self))
      guard case .array(let messages) = document, !messages.isEmpty else { return dispatch(document, single) }
      let batch = Reply(batchOf: messages.count, to: output)
      for message in messages { dispatch(message, batch) }
    } catch { single.refuse(.null, .parseError, ScriptError(error, at: .none).text) }
  }

  /// Adds to `reply` once, at once or after a call.
  private func dispatch(_ message: JSONValue, _ reply: Reply) {
    let (id, parameters) = (message.member("id")?.requestID, message.member("params") ?? .null)
    guard let method = message.member("method")?.text else {
      return reply.refuse(id ?? .null, .invalidRequest, "a message needs a method")
    }
    guard let id else {
      if method == "notifications/cancelled", let id = parameters.member("requestId")?.requestID {
        cancel(id.serialized)
      }
      return reply.add(nil)
    }
    do throws(EditorRequestError) {
      let isNamed = method == "initialize" ? false : try namesStatelessRevision(parameters)
      let isStateless = isNamed || method == "server/discover"
      let meta = JSONValue.fields(present: [(Self.metaPrefix + "serverInfo", identity)])
      let common: Members = isStateless ? [("resultType", "complete"), ("_meta", meta)] : []
      guard method == "tools/call" else {
        let result = try answer(method, parameters, isStateless: isStateless)
        return reply.add(.response(to: id, .success(.fields(present: result + common))))
      }
      calls.withLock { _ = $0.open.insert(id.serialized) }
      do { try lane.add { [self] in reply.add(call(id, parameters, adding: common)) } } catch {
        reply.refuse(id, .requestFailed, "\(error)")
      }
    } catch { reply.add(.response(to: id, .failure(error))) }
  }

  /// - Throws: for an unknown revision, and for a request of that one without the client's capabilities.
  private func namesStatelessRevision(_ parameters: JSONValue) throws(EditorRequestError) -> Bool {
    guard let named = parameters.member(at: "_meta", Self.metaPrefix + "protocolVersion") else { return false }
    guard let revision = named.text else { throw EditorRequestError(.invalidParams, "a revision is a string") }
    if Self.handshakeRevisions.contains(revision) { return false }
    guard revision == Self.statelessRevision else {
      var error = EditorRequestError(.unsupportedRevision, "the revision `\(revision.cut(toBytes: 100))` is unknown")
      error.data = ["supported": Self.revisions, "requested": .string(revision)]
      throw error
    }
    guard case .object? = parameters.member(at: "_meta", Self.metaPrefix + "clientCapabilities") else {
      throw EditorRequestError(.invalidParams, "`_meta` needs the object `\(Self.metaPrefix)clientCapabilities`")
    }
    return true
  }

  private var identity: JSONValue { ["name": "weir", "version": .string(version)] }

  /// The result of a request that runs no tool.
  private func answer(
    _ method: String, _ parameters: JSONValue, isStateless: Bool
  ) throws(EditorRequestError) -> Members {
    let offer: Members = [("capabilities", ["tools": [:]]), ("instructions", .string(tools.instructions))]
    // The tools depend on the options and the version of this process, so no client should cache them.
    let caching: Members = isStateless ? [("ttlMs", .whole(0)), ("cacheScope", "private")] : []
    switch method {
    case "initialize":
      let revision = Self.handshakeRevisions.first { $0 == parameters.member("protocolVersion")?.text }
      return [("protocolVersion", .string(revision ?? Self.handshakeRevisions[0])), ("serverInfo", identity)] + offer
    case "server/discover": return [("supportedVersions", Self.revisions)] + offer + caching
    case "ping": return []
    case "tools/list": return [("tools", tools.declarations)] + caching
    default: throw EditorRequestError(.methodNotFound, "there is no method `\(method.cut(toBytes: 100))`")
    }
  }

  private func cancel(_ id: String) {
    calls.withLock { calls in
      calls.open.remove(id)
      if calls.running == id { tools.cancellation.request() }
    }
  }

  /// - Returns: the response; nil for a call that was cancelled.
  private func call(_ id: JSONValue, _ parameters: JSONValue, adding common: Members) -> JSONValue? {
    let isWanted = calls.withLock { calls in
      calls.running = id.serialized
      tools.cancellation.reset()
      return calls.open.contains(id.serialized)
    }
    guard isWanted, !hasStopped else { return nil }
    let result = Result { () throws(EditorRequestError) -> JSONValue in
      let answer = try tools.call(parameters.member("name")?.text ?? "", parameters.member("arguments") ?? .null)
      let content: JSONValue = [["type": "text", "text": .string(answer.text)]]
      return .fields(present: [("content", content), ("isError", .bool(answer.isError))] + common)
    }
    let isOpen = calls.withLock { calls in
      calls.running = nil
      tools.cancellation.reset()
      return calls.open.remove(id.serialized) != nil
    }
    return isOpen ? .response(to: id, result) : nil
  }
}
