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
  /// `target`, if it is a time-series table.
  private var instantTarget: (any InstantTarget)?
  /// Whether `target` is a table in memory, whose rows are lost when nothing else holds it.
  private var isInMemory = false
  private let parser: Function?
  private let dependencies: WatchedTargets

  /// Reads the arguments `parser` and `handler`.
  init(_ call: borrowing Call) throws {
    let (parserIndex, handlerIndex) = (call.index(of: "parser"), call.index(of: "handler"))
    let author = call.session
    let session = author.makeHandlerSession()
    func own(_ function: Function) throws -> Function {
      try PortableCall(sharing: function, of: author).makeFunction(in: session)
    }
    self.session = session
    let parser = call.has(parserIndex) && !call[parserIndex].isVoid ? try own(try call.function(parserIndex)) : nil
    if let parser { try author.checkArgumentCount(parser, 1) }
    self.parser = parser
    let builtIn = (parser as? ObjectFunction)?.object as? MessageParser
    let table = builtIn == nil ? nil : Self.instantTable(appendedBy: call[handlerIndex].function)
    let handler = table ?? EmbeddedValue(call[handlerIndex].copy())
    var values = [handler]
    if let function = handler.cell.function {
      let takesTexts = parser == nil || function.parameters.required > 1
      try author.checkArgumentCount(function, takesTexts ? 2 : 1)
      receiver = takesTexts ? .texts(try own(function)) : .tables(try own(function))
      values = (function as? PartialFunction)?.boundValues() ?? []
    } else {
      guard let rows = handler.cell.rowTarget else { throw call.expected(handlerIndex, "a function or a table") }
      guard parser != nil else { throw call.invalid(parserIndex, "is needed for a table") }
      if let count = builtIn?.fields.count, try !rows.acceptsRows(of: count, rows.columnShape()) {
        throw call.invalid(parserIndex, "gives \(count) columns, which is not the number that the handler has")
      }
      handler.cell.allowConcurrentUse()
      receiver = .rows
      target = rows
      instantTarget = rows as? any InstantTarget
      isInMemory = (rows as? Table)?.isOnDisk == false
      if !(rows is any NamedEngine || rows is MQTTPublisher) { batchParser = builtIn }
      if instantTarget != nil { batchParser?.keepExactValues(for: try rows.columnShape()) }
    }
    targetIDs = DataflowTargets(of: call[handlerIndex], in: author).ids(in: author)
    dependencies = WatchedTargets(among: values, in: author)
  }

  /// The time-series table of `append!{table}` or `tableInsert{table}`. It gets its rows directly, because they would
  /// pass through the function with wall-clock times, which lose the instants of a repeated hour.
  private static func instantTable(appendedBy function: Function?) -> EmbeddedValue? {
    guard let partial = function as? PartialFunction, partial.target is BuiltinFunction,
      ["append!", "tableInsert"].contains(partial.target.name), case let values = partial.boundValues(),
      values.count == 1, values[0].cell.rowTarget is any InstantTarget
    else { return nil }
    return values[0]
  }

  var takesBatches: Bool { batchParser != nil }

  /// The table or engine that was dropped, so that nobody would see the rows; nil while all are there.
  func lostTarget() -> String? {
    if let lost = dependencies.lost { return lost }
    if case .tables(let function) = receiver, (function as? PartialFunction)?.writesToUnreachableTable == true {
      return "the table of its handler"
    }
    guard isInMemory, isKnownUniquelyReferenced(&target) else { return nil }
    return "the table of its handler"
  }

  /// Appends the rows of all messages at once.
  /// - Parameter refuse: gets the index of each message that does not parse.
  /// - Returns: the number of rows.
  /// - Precondition: `takesBatches`.
  func handle(_ batch: MessageBatch, refuse: (Int, any Error) -> Void) throws -> Int {
    try appendRecords { parser, records in
      for index in 0..<batch.count {
        do { try batch.withPayload(index) { try parser.add($0, to: &records) } } catch { refuse(index, error) }
      }
    }
  }

  /// Appends the records that `add` parses to the target.
  private func appendRecords(_ add: (MessageParser, inout RecordColumns) throws -> Void) throws -> Int {
    guard let parser = batchParser, let target = target as? any RowTarget else {
      preconditionFailure("the handler takes no batches")
    }
    let times = RecordTimes(zone: instantTarget?.zone ?? session.seriesZone, givesUTC: instantTarget != nil)
    var records = try RecordColumns(parser.fields, times: times)
    try add(parser, &records)
    guard records.rowCount > 0 else { return 0 }
    let columns = try records.take()
    return try instantTarget?.append(inUTC: columns) ?? target.append(columns)
  }

  /// Handles one message of a batch.
  /// - Returns: the number of rows; 1 for a message that is not parsed.
  func handle(_ index: Int, of batch: MessageBatch) throws -> Int {
    try Interruption.check()
    if takesBatches {
      return try appendRecords { parser, records in try batch.withPayload(index) { try parser.add($0, to: &records) } }
    }
    let message = try batch.withPayload(index) { ForeignBytes.text($0) }
    if case .texts(let function) = receiver {
      _ = try FunctionCall.apply(function, session, .string(batch.topic(index)), .string(message))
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
