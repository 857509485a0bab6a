import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables
import WeirWire

/// The session of one connection: reads its requests, runs them and answers, on one worker thread at a time.
final class NativeConversation {
  let transport: NativeTransport
  let port: NativePort
  let session: RemoteSession
  let writer: WireWriter
  private let client: ServerClient
  private let reader: WireReader
  private let output: NativeOutput
  /// The login by SCRAM that the client has begun.
  var scram: ScramExchange?
  /// The subscription that the current request has made.
  var publication: Publication?
  /// The topics of its first message.
  var firstTopics: String?
  /// Whether the client has asked for a topic on the connection of its subscription, as only the Java client does.
  private(set) var isJavaSubscriber = false
  /// The topic of a replicated table that the Java client has got; see `topicForJava`.
  var javaTopic: String?
  /// The condition of that subscription, from the address of a WebSocket.
  var condition: SubscriberCondition?
  /// The subscription to a query that the current request has made.
  var feed: QueryFeed?

  init(_ transport: NativeTransport, _ client: ServerClient, _ port: NativePort) {
    (self.transport, self.client, self.port) = (transport, client, port)
    output = NativeOutput(notify: port.server.site.notices.report)
    session = port.server.makeSession(for: client, output: output)
    (reader, writer) = (WireReader(transport), WireWriter(to: transport.send))
  }

  var hasBufferedInput: Bool { reader.hasBufferedBytes }

  /// Reads and serves one request.
  /// - Returns: false when the connection has to close.
  func serveRequest() -> Bool {
    defer { publication.take()?.end(because: "The connection is closed.") }
    defer { feed.take()?.end(because: "The connection is closed.") }
    let limit = session.needsLogin ? ServerLimits.requestBytesBeforeLogin : .max
    reader.begin(limit: min(limit, client.slot.requestBytesMax))
    do {
      let request: WireRequest
      do { request = try WireRequest(from: reader, resolve: resolve) } catch {
        let answer = failure(error)
        if !transport.isGone { record(nil, answer, since: port.server.requests.now) }
        try send(answer)
        return false
      }
      let start = port.server.requests.now
      let visit = try beginVisit(request)
      defer { visit?.end() }
      let answer = visit?.refusal.map(WireAnswer.error) ?? answer(request)
      record(request, answer, since: start)
      guard request.wantsAnswer else {
        if case .error(let text) = answer, !session.needsLogin {
          port.server.site.settings.notify("weir: an asynchronous request failed: \(ControlCharacters.escaped(text))")
        }
        return !session.mustClose
      }
      do { try send(answer) } catch {
        // Asynchronous requests may follow. They run also after the client has gone.
        guard transport.isGone else { throw error }
      }
      visit?.end()
      if let publication { try stream(publication, decimalsAsDoubles: request.flags.contains(.decimalsAsDoubles)) }
      if let feed { try stream(feed) }
      return publication == nil && feed == nil && !session.mustClose
    } catch {
      // The connection is closed or a message is incomplete, so the client cannot be told.
      return false
    }
  }

  /// - Parameter request: nil for one that cannot be read.
  private func record(_ request: WireRequest?, _ answer: WireAnswer, since start: Int64) {
    let (action, text): (String, String?) =
      switch request?.command {
      case nil: ("invalid", nil)
      case .connect: ("connect", nil)
      case .login: ("login", nil)
      case .script(let text, _): ("script", text)
      case .function(let name): ("function", name)
      case .variables: ("upload", nil)
      }
    var record = RequestRecord(
      transport: .dolphindb, action: action, peer: session.peer, user: session.context.user, text: text)
    if case .error(let line) = answer {
      let words = line.split(separator: " ", maxSplits: 2)
      record.error = words.count > 1 && words[1] == "error:" ? String(words[0]) : line.hasPrefix("<") ? "io" : "login"
    }
    port.server.requests.add(record, since: start)
  }

  private func send(_ answer: WireAnswer) throws {
    try awaitNode()
    try session.context.principal.acting { try answer.write(session: Int64(session.peer.id), to: writer) }
  }

  func failure(_ error: any Error) -> WireAnswer {
    // Clients look for this text as it is.
    if (error as? KernelError)?.cause == .wrongLogin { return .error(RemoteLogins.failure.text) }
    return Self.inCluster(WireAnswer(error, in: session.context.sources))
  }

  /// The value of a function or of metacode among the arguments.
  private func resolve(_ type: ElementType, _ text: String) throws -> Cell {
    guard !session.needsLogin else { throw KernelError.value(NativeConversation.loginRequired) }
    return try session.perform { try WireDecoder.resolve(type, text, in: $0) }
  }

  static func unknownFunction(_ name: String) -> KernelError {
    KernelError(.name, "Can't recognize function name \(name)")
  }

  static func refusal(ofParser name: String) -> String {
    "unsupported parser `\(name)`: Weir runs DolphinDB's script language, so connect without this option"
  }

  // MARK: Requests

  private func answer(_ request: WireRequest) -> WireAnswer {
    do {
      if let answer = try answerLogin(request) { return answer }
      guard request.isNumbered, !request.flags.contains(.streaming) else { return attempt(request) }
      return try port.answers.answer(request, of: session.context.user, isFinal: Self.isFinal) { attempt(request) }
    } catch { return failure(error) }
  }

  private func attempt(_ request: WireRequest) -> WireAnswer {
    do {
      if let refusal = request.refusal { throw refusal }
      guard request.flags.isDisjoint(with: .otherParser) else {
        throw KernelError.unsupported(Self.refusal(ofParser: request.flags.contains(.pythonParser) ? "python" : "q"))
      }
      return try session.perform(isAnswered: request.wantsAnswer) { context in
        guard !request.isNumbered, request.wantsAnswer else { return try run(request, in: context) }
        return try transport.stopping(onClose: session.cancel) { try run(request, in: context) }
      }
    } catch {
      // `exit` stops a script as an interruption does.
      return session.mustClose && ScriptError.list(error)[0].kind == .interrupted ? .done : failure(error)
    }
  }

  private func run(_ request: WireRequest, in context: SessionContext) throws -> WireAnswer {
    let known = request.flags.contains(.clearsVariables) ? Set(context.globals.definedNames) : nil
    output.begin(printingTo: request.takesPrints && request.wantsAnswer ? writer : nil)
    defer {
      output.sendNotices(of: context)
      output.end()
      if let known {
        for name in context.globals.definedNames where !known.contains(name) { context.globals.remove(name) }
      }
    }
    return try port.jobs.run(request.summary, in: context, priority: request.priority, parallelism: request.parallelism)
    {
      let result = try evaluate(request, in: context)
      return request.wantsAnswer ? try WireAnswer(result, to: request) : .done
    }
  }

  private func evaluate(_ request: WireRequest, in context: SessionContext) throws -> Cell {
    switch request.command {
    case .connect, .login: return .missing
    case .script(let text, let firstLine):
      if let query = try request.dialect?.query(in: text, context) { return try context.evaluate(CodeObject(query)) }
      try context.runRequest(text, name: "script", linesBefore: firstLine - 1)
      return output.takeResult()
    case .function(let name):
      if name == "getSubscriptionTopic" {
        isJavaSubscriber = request.flags.intersection([.streaming, .cppClient]) == .streaming && !transport.isWebSocket
        if let topic = try topicForJava(request, in: context) { return topic.cell.copy() }
        try redirectFromLostPublisher(request, in: context)
      }
      return try call(try function(name, request, in: context), request, in: context)
    case .variables(let names):
      try context.checkUpload(of: names)
      for (name, value) in zip(names, request.arguments) {
        context.globals.set(name, value.cell.isMissing ? .void : value.cell.copy())
      }
      return .missing
    }
  }

  /// The name in a request may be any expression whose value is a function.
  private func function(_ name: String, _ request: WireRequest, in context: SessionContext) throws -> Function {
    if name == "publishTable" { return publishTable(request) }
    if !context.globals.isDefined(name), let function = context.function(named: name) { return function }
    if SessionContext.isIdentifier(name), !context.globals.isDefined(name) { throw Self.unknownFunction(name) }
    try context.run(name, name: "function")
    guard let function = output.takeResult().function else { throw KernelError.type("\(name) is not a function") }
    return function
  }

  func call(_ function: Function, _ request: WireRequest, in context: SessionContext) throws -> Cell {
    let arguments = ArgumentSlab(count: request.arguments.count)
    let parameters = function.parameters.list
    for (index, argument) in request.arguments.enumerated() {
      // Python sends `None` as an omitted argument. For a required parameter it is NULL.
      let isOptional = index < parameters.count && parameters[index].isOptional && !parameters[index].isVariadic
      arguments[index] = argument.cell.isMissing && !isOptional ? .void : argument.cell.copy()
    }
    return try context.callAsStatement(function, arguments)
  }
}

/// Keeps the value of the last statement, and sends the output of `print` and the notices to the client.
final class NativeOutput: ClientOutput {
  let takesHandles = true
  private let notify: @Sendable (String) -> Void
  private var writer: WireWriter?
  private var shown: EmbeddedValue?
  private var result: EmbeddedValue?

  /// Engines that the session has made keep this output, and use it from other threads.
  private static let ofTask = TaskLocal<NativeOutput>()
  private var isCurrent: Bool { NativeOutput.ofTask.value === self }

  init(notify: @escaping @Sendable (String) -> Void) { self.notify = notify }

  /// - Parameter writer: nil for a client that takes no prints.
  func begin(printingTo writer: WireWriter?) { (self.writer, NativeOutput.ofTask.value) = (writer, self) }
  func end() { (writer, shown, result, NativeOutput.ofTask.value) = (nil, nil, nil, nil) }

  func takeResult() -> Cell { result.take()?.cell.copy() ?? .missing }

  func show(_ value: borrowing Cell, in session: SessionContext) {
    if isCurrent { shown = EmbeddedValue(value.copy()) }
  }
  func endStatement() { if isCurrent { result = shown.take() } }

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {
    guard isCurrent, writer != nil else { return notify(text) }
    sendNotices(of: session)
    send(text)
  }

  /// Sends the waiting notices as prints. They wait on when the request takes no prints.
  func sendNotices(of session: SessionContext) {
    guard writer != nil else { return }
    for notice in session.notices.take() {
      send(notice.text.hasPrefix("weir: ") ? notice.text : "weir: " + notice.text)
    }
  }

  private func send(_ text: String) {
    guard let writer else { return }
    // A write fails only on a closed connection, which cancels the request or lets it run on by itself.
    do { try WireAnswer.write(printed: text, to: writer) } catch { self.writer = nil }
  }
}
