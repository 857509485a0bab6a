import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// Parses the messages of one subscription and hands them on, in a session of its own. One task at a time uses it.
final class MQTTHandler {
  private enum Receiver {
    /// A function of the topic and the message.
    case texts(Function)
    /// A function of the parsed table.
    case tables(Function)
    /// `target` takes the rows.
    case rows
  }

  let session: SessionContext
  /// The ids of the nodes that get the rows.
  let targetIDs: [String]
  /// The parser, where the rows of many messages may come in one append, which takes all of them or none.
  private var batchParser: MessageParser?
  private let receiver: Receiver
  private var target: AnyObject?
  /// Whether `target` is a table in memory, whose rows are lost when nothing else holds it.
  private var isInMemory = false
  private let parser: Function?
  /// The shared tables and the engines that get the rows, with the test whether each is still there.
  private var dependencies: [(name: String, exists: () -> Bool)] = []

  /// Reads the arguments `parser` and `handler`.
  init(_ call: borrowing Call) throws {
    let (parserIndex, handlerIndex) = (call.index(of: "parser"), call.index(of: "handler"))
    let author = call.session
    let session = SessionFactory(inheriting: author).makeSession(at: author.site, output: BackgroundOutput())
    func own(_ function: Function) throws -> Function {
      try PortableCall(sharing: function, of: author).makeFunction(in: session)
    }
    self.session = session
    let parser = call.has(parserIndex) && !call[parserIndex].isVoid ? try own(try call.function(parserIndex)) : nil
    if let parser { try author.checkArgumentCount(parser, 1) }
    self.parser = parser
    let builtIn = (parser as? ObjectFunction)?.object as? MessageParser
    var values = [EmbeddedValue(call[handlerIndex].copy())]
    if let function = call[handlerIndex].function {
      let takesTexts = parser == nil || function.parameters.required > 1
      try author.checkArgumentCount(function, takesTexts ? 2 : 1)
      receiver = takesTexts ? .texts(try own(function)) : .tables(try own(function))
      values = (function as? PartialFunction)?.boundValues() ?? []
    } else {
      guard let rows = call[handlerIndex].rowTarget else { throw call.expected(handlerIndex, "a function or a table") }
      guard parser != nil else { throw call.invalid(parserIndex, "is needed for a table") }
      if let count = builtIn?.fields.count, try !rows.acceptsRows(of: count, rows.columnShape()) {
        throw call.invalid(parserIndex, "gives \(count) columns, which is not the number that the handler has")
      }
      call[handlerIndex].allowConcurrentUse()
      receiver = .rows
      target = rows
      isInMemory = (rows as? Table)?.isOnDisk == false
      if !(rows is any NamedEngine || rows is MQTTPublisher) { batchParser = builtIn }
    }
    targetIDs = StreamNode.ids(fedBy: call[handlerIndex], in: author)
    let (shared, engines) = (author.shared, EngineBoard.of(author))
    for value in values where value.cell.rowTarget != nil {
      if let engine = value.cell.object as? any NamedEngine {
        dependencies.append(("the engine '\(engine.name)'", { engines.own(engine.name) === engine }))
      } else if let name = shared.name(of: value.cell) {
        dependencies.append(("the shared table '\(name)'", { shared.name(of: value.cell) != nil }))
      }
    }
  }

  var takesBatches: Bool { batchParser != nil }

  /// The table or engine that was dropped, so that nobody would see the rows; nil while all are there.
  func lostTarget() -> String? {
    if let lost = dependencies.first(where: { !$0.exists() }) { return lost.name }
    guard isInMemory, isKnownUniquelyReferenced(&target) else { return nil }
    return "the table of its handler"
  }

  /// Appends the rows of all messages at once.
  /// - Parameter refuse: gets the index of each message that does not parse.
  /// - Returns: the number of rows.
  /// - Precondition: `takesBatches`.
  func handle(_ batch: MessageBatch, refuse: (Int, any Error) -> Void) throws -> Int {
    guard let parser = batchParser, let target = target as? any RowTarget else {
      preconditionFailure("the handler takes no batches")
    }
    var records = try RecordColumns(parser.fields)
    batch.forEachPayload { index, payload in
      do { try parser.add(payload, to: &records) } catch { refuse(index, error) }
    }
    return records.rowCount == 0 ? 0 : try target.append(try records.take())
  }

  /// - Returns: the number of rows; 1 for a message that is not parsed.
  func handle(topic: String, message: String) throws -> Int {
    if case .texts(let function) = receiver {
      _ = try FunctionCall.apply(function, session, .string(topic), .string(message))
      return 1
    }
    guard let parser, let table = try FunctionCall.apply(parser, session, .string(message)).table else {
      throw KernelError.type("the parser must give a table")
    }
    let rows = table.snapshot
    guard case .tables(let function) = receiver else {
      return try (target as? any RowTarget)?.append(rows.columns) ?? 0
    }
    _ = try FunctionCall.apply(function, session, .table(table))
    return rows.rowCount
  }
}

/// Sends the prints of a handler to the person who has subscribed.
private final class BackgroundOutput: OutputSink {
  func show(_ value: borrowing Cell, in session: SessionContext) {}
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) { session.printInBackground(text) }
}

/// The topics and payloads of some messages, in one buffer.
struct MessageBatch {
  private var bytes: [UInt8] = []
  private var ranges: [(topic: Range<Int>, payload: Range<Int>)] = []

  var count: Int { ranges.count }
  var byteCount: Int { bytes.count }

  mutating func add(topic: TextBytes, payload: TextBytes) {
    let middle = bytes.count + topic.count
    ranges.append((bytes.count..<middle, middle..<middle + payload.count))
    bytes.append(contentsOf: topic)
    bytes.append(contentsOf: payload)
  }

  mutating func removeAll() {
    bytes.removeAll(keepingCapacity: bytes.count < 4 << 20)
    ranges.removeAll(keepingCapacity: true)
  }

  func topic(_ index: Int) -> String { ForeignBytes.text(Array(bytes[ranges[index].topic])) }

  func payload(_ index: Int, bytesMax: Int = .max) -> String {
    ForeignBytes.text(Array(bytes[ranges[index].payload].prefix(bytesMax)))
  }

  func forEachPayload(_ body: (Int, TextBytes) -> Void) {
    bytes.withUnsafeBufferPointer { bytes in
      for index in ranges.indices { body(index, TextBytes(rebasing: bytes[ranges[index].payload])) }
    }
  }
}
