import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// What gets the rows of a subscription.
enum MessageHandler: Sendable {
  case function(PortableCall)
  /// A table, an engine, or another `RowTarget`.
  case target(EmbeddedValue)
  /// A `StreamReader`, which takes the rows itself.
  case reader
}

/// Calls the handler of one subscription, and the function that filters its rows, in a session of their own.
final class HandlerRunner: @unchecked Sendable {
  // Unchecked: the worker of the subscription uses it, and nobody else but for the cancellation, which is atomic.
  let cancellation = Cancellation()
  private let topic: String
  /// Nil when `handlerFunction` has taken its place.
  private var handler: MessageHandler?
  private let filter: FilterRunner?
  private let options: SubscriptionOptions
  private let session: SessionContext
  private let source: Table
  private let lineage: RowLineage
  private var handlerFunction: Function?
  /// Nil until the handler has taken a message, with all its checks.
  private var target: AppendTarget?
  /// The number of columns for which `target` was resolved.
  private var resolvedColumnCount = -1
  /// Nil until the handler has taken a message, and for a handler that may do anything.
  private(set) var route: HandlerRoute?
  private var messages = TableSliceCache()
  /// `handlerFunction`, if that is a built-in with fixed arguments.
  private var builtinCall: PartialFunction?
  /// Whether the handler is a function that is not known to be a built-in.
  private let isScript: Atomic<Bool>
  /// Whether the handler only appends to a table or a stream engine.
  private let onlyAppends: Atomic<Bool> = Atomic(false)
  private let isFiltering: Atomic<Bool> = Atomic(false)
  private let hasDatabaseTarget: Atomic<Bool> = Atomic(false)
  private var hasReportedLostTable = false
  /// Whether the handler is an engine that may run scripts, which `cancellation` has to stop.
  private let feedsScripts: Bool
  /// See `BuiltColumns`.
  private let columnCountMax: Int
  private let endOffset: Int
  /// The user who has subscribed.
  let user: String

  init(_ request: SubscriptionRequest, topic: String, for session: SessionContext) {
    (handler, filter, options) = (request.handler, request.filter.map(FilterRunner.init), request.options)
    (self.topic, source) = (topic, request.table)
    user = session.principal.identity.name
    lineage = RowLineage(of: request.table)
    columnCountMax = BuiltColumns.count(of: request.actionName)
    endOffset = BuiltColumns.endOffset(of: request.actionName)
    if case .function = request.handler { isScript = Atomic(true) } else { isScript = Atomic(false) }
    if case .function = request.handler { mayLookAtTables = true } else { mayLookAtTables = false }
    feedsScripts =
      if case .target(let value) = request.handler { value.cell.rowTarget is any ReportingEngine } else { false }
    self.session = SessionFactory(inheriting: session).makeSession(
      at: session.site, output: HandlerOutput(topic, subscriber: session), cancellation: cancellation)
    if case .target = request.handler { onlyAppends.store(!feedsScripts, ordering: .relaxed) }
  }

  /// Whether `unsubscribeTable` waits for the running call however long it takes.
  var isAwaitedToEnd: Bool { onlyAppends.load(ordering: .relaxed) && !isFiltering.load(ordering: .relaxed) }

  /// Whether the handler is known to append its rows to a partitioned table, and to do nothing else.
  var appendsToDatabase: Bool { hasDatabaseTarget.load(ordering: .relaxed) }

  var mayRunScript: Bool { isScript.load(ordering: .relaxed) }
  /// As `mayRunScript`, but the same at the first call as at later ones.
  let mayLookAtTables: Bool

  var hasFilter: Bool { filter != nil }
  /// Empty for rows that are not told apart by a column.
  var filterColumn: String { if case .column(let filter)? = filter?.filter { filter.column } else { "" } }

  /// - Throws: what the filter throws.
  func filtered(_ block: MessageBlock) throws -> MessageBlock {
    guard let filter else { return block }
    isFiltering.store(true, ordering: .relaxed)
    defer { isFiltering.store(false, ordering: .relaxed) }
    return try asSubscriber { try filter.apply(to: block, in: session) }
  }

  /// - Throws: what the handler throws.
  func handle(_ rows: WaitingRows) throws {
    guard rows.lastOffset < endOffset else {
      if rows.offsets.lowerBound < endOffset {
        try handle(WaitingRows(rows.block(of: source).clamped(to: 0..<endOffset)))
      }
      return
    }
    guard rows.columnCount <= columnCountMax else {
      let block: MessageBlock = rows.block(of: source)
      let (names, columns) = (block.names.prefix(columnCountMax), block.columns.prefix(columnCountMax))
      return try handle(WaitingRows(MessageBlock(names: Array(names), columns: Array(columns), offsets: block.offsets)))
    }
    try RowLineage.ofTask.withValue(lineage) {
      try asSubscriber {
        if case .function(let call) = handler { try resolve(call) }
        if target?.isEngine != true, PipelineOutputs.member != nil, let table = appendedTarget {
          return try PipelineOutputs.write(rows.block(of: source).columns, to: table) { try deliver(rows) }
        }
        try deliver(rows)
      }
    }
  }

  /// Whether the subscriber may hand joined rows to `route` at present. Otherwise single calls report the reason.
  func admitsJoinedRows() -> Bool {
    guard let route, route.isCurrent(in: session), builtinCall == nil || target?.isOutdated != true else {
      return false
    }
    do { try RowLineage.ofTask.withValue(lineage) { try asSubscriber { _ = try route.engine?.admitRows() } } } catch {
      return false
    }
    return true
  }

  /// Handles the rows of a step, or leaves them to single calls.
  /// - Precondition: the runners of its parts admit joined rows.
  /// - Throws: an error of the whole step. Those of single rows go to its `failures`.
  @inline(never)
  func handle(_ step: JoinedStep) throws {
    guard let route else { preconditionFailure("a joined step without a route") }
    func deliver() throws {
      if let engine = route.engine { return try engine.append(try step.messages()) }
      guard let table = route.table else { return }
      if isTableLost { reportLostTable() }
      let rows: WaitingRows = try step.parts[0].wholeRows()
      // The results of a query tell their messages only if each had one row.
      let areSingle: Bool = step.parts[0].rows.allSatisfy { $0.isOfSingleRows }
      let cuts = MessageCuts(
        areSingle ? nil : step.order, rowCount: route.multipliesRows ? nil : rows.rowCount,
        isKnown: areSingle || route.keepsRows, to: table)
      step.isLeftToSingleCalls = try !cuts.attempt { try call(rows) }
    }
    try RowLineage.ofTask.withValue(lineage) {
      try asSubscriber { try builtinCall != nil && route.engine != nil ? session.enterFromOutside(deliver) : deliver() }
    }
  }

  /// Releases the call, which refers to the fixed arguments too, and so would hide that a table is lost.
  private func resolve(_ call: PortableCall) throws {
    (handlerFunction, handler) = (try call.makeFunction(in: session), nil)
    builtinCall = (handlerFunction as? PartialFunction).flatMap { $0.target is BuiltinFunction ? $0 : nil }
    isScript.store(builtinCall == nil, ordering: .relaxed)
    onlyAppends.store(builtinCall?.firstArgument?.cell.fedEngine != nil, ordering: .relaxed)
  }

  /// The table or engine of a handler such as `t` or `append!{t}`.
  private var appendedTarget: EmbeddedValue? {
    if case .target(let value) = handler { return value }
    guard let partial = builtinCall, ["append!", "tableInsert"].contains(partial.target.name)
    else { return nil }
    return partial.firstArgument
  }

  /// Runs `body` with the rights of the subscriber, who may have lost the right to read since subscribing.
  private func asSubscriber<Value>(_ body: () throws -> Value) throws -> Value {
    try session.principal.acting {
      try source.require(.read)
      return try cancellation.watching {
        try MemoryWatch.awaitRoomForStep()
        return try session.withinLimits(body)
      }
    }
  }

  private func deliver(_ rows: WaitingRows) throws {
    if target?.isEngine != true, isTableLost { reportLostTable() }
    // A built-in checks the order of the columns.
    guard let target, target.columnCount == rows.columnCount, rows.rowCount > 0,
      builtinCall == nil || !target.isOutdated
    else {
      try call(rows)
      if route?.isCurrent(in: session) == false { resolvedColumnCount = -1 }
      guard resolvedColumnCount != rows.columnCount, rows.rowCount > 0 else { return }
      if options.persistsOffset, rows.lastOffset >= rows.rowCount, !hasFilter {
        (appendedTarget ?? builtinCall?.firstArgument)?.cell.fedEngine?.warnIfUnsaved()
      }
      let block: MessageBlock = rows.block(of: source)
      resolveTarget(block.columns)
      return resolveRoute(block)
    }
    let message = options.needsOffset ? MessageID(offset: rows.lastOffset) : nil
    guard builtinCall != nil else { return try target.append(rows, of: source, message: message) }
    do {
      try session.enterFromOutside {
        try target.append(rows, of: source, message: message)
        try session.checkStopRequest()
      }
    } catch { throw session.reportingFailure(error) }
  }

  private var isTableLost: Bool {
    if case .target(let value) = handler {
      value.cell.isUnreachableTable
    } else {
      builtinCall?.writesToUnreachableTable == true
    }
  }

  private func resolveTarget(_ columns: [Vector]) {
    resolvedColumnCount = columns.count
    hasDatabaseTarget.store(appendedTarget?.cell.segmentedTable != nil, ordering: .relaxed)
    guard Shortcut.singleRows.isOn, !feedsScripts else { return }
    if case .target(let value) = handler { return target = AppendTarget(value.cell, side: nil, for: columns) }
    target = builtinCall.flatMap { AppendTarget(of: $0, for: columns, options) }
  }

  private func resolveRoute(_ block: MessageBlock) {
    route = nil
    guard filter == nil, !options.needsOffset, endOffset == .max, session.probes == nil, session.restriction == nil,
      !session.failsOnWarnings
    else { return }
    route = target?.route
    guard let handlerFunction, builtinCall == nil, options.messageAsTable else { return }
    route = HandlerRoute(
      of: handlerFunction, over: TableSnapshot(differentNames: block.names, columns: block.columns), in: session)
  }

  private func call(_ rows: WaitingRows) throws {
    if case .target(let value) = handler {
      let columns = rows.block(of: source).columns
      if options.needsOffset, let engine = value.cell.engine {
        _ = try engine.append(columns, message: MessageID(offset: rows.lastOffset))
      } else if feedsScripts {
        _ = try session.asTask { try value.cell.rowTarget?.append(columns) }
      } else {
        _ = try value.cell.rowTarget?.append(columns)
      }
    } else if let function = handlerFunction {
      let slab = ArgumentSlab(count: options.needsOffset ? 2 : 1)
      slab[0] = try message(rows)
      if options.needsOffset {
        slab[1] = .integer(Int64(rows.lastOffset), .long)
        PipelineNode.current.value?.givenOffset.store(rows.lastOffset, ordering: .relaxed)
      }
      if let probes = session.probes, probes.isOn.load(ordering: .relaxed), probes.observer != nil {
        session.batch = (topic, EmbeddedValue(slab[0].copy()))
      }
      defer { session.batch = nil }
      session.seedForRound()
      do {
        _ = try session.placingWrites(of: function) {
          try session.callFromOutside(function, slab.cells, count: slab.count)
        }
      } catch { throw session.reportingFailure(error) }
    }
  }

  private func message(_ rows: WaitingRows) throws -> Cell {
    if options.messageAsTable, Shortcut.singleRows.isOn, let added = rows.tableRows,
      let table = messages.rows(added, of: source)
    {
      return .table(table)
    }
    return try rows.block(of: source).message(asTable: options.messageAsTable)
  }

  private func reportLostTable() {
    guard !exchange(&hasReportedLostTable, with: true) else { return }
    session.notify("weir: the handler of \(topic) writes to a table that nobody can read, because it has no name")
  }

  /// Tells the subscriber of an error.
  func report(_ error: ScriptError) {
    session.notify("weir: the handler of \(topic) failed:", failure: error)
  }
}

/// What a handler prints goes to the person who has subscribed, after the topic; several lines begin below it. Where it
/// runs on the thread of a script, or in turns with it, it is the script's own output.
private final class HandlerOutput: OutputSink {
  private let topic: String
  /// Only where everything runs in turns: an object with a weak reference is slower to use, and a session is used by
  /// each statement.
  private weak var subscriber: SessionContext?

  init(_ topic: String, subscriber: SessionContext) {
    self.topic = topic
    if subscriber.host.isSimulated { self.subscriber = subscriber }
  }

  func show(_ value: borrowing Cell, in session: SessionContext) {}

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {
    if let script = StreamWorker.current.value?.appender ?? subscriber {
      return script.output.print(text, value: value, in: script)
    }
    session.printInBackground(topic + (text.utf8.contains(0x0A) ? ":\n" : ": ") + text)
  }
}
