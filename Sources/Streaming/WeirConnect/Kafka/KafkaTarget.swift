import WeirAnalytics
import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

/// The table, engine or function that gets the rows of a job, with the columns for their positions.
final class KafkaTarget {
  /// The ids of its nodes in the graph of streams.
  let nodeIDs: [String]
  let dependencies: WatchedTargets
  let positions: StoredPositions?
  /// The columns that the parser fills; nil for a function.
  let parsedShape: TableSnapshot?
  /// Whether an append is atomic, so that a failed one can be repeated in parts.
  let isAtomic: Bool
  /// Whether an append costs a write to the disk or to other nodes.
  let isStored: Bool
  let instants: (any InstantTarget)?
  private let session: SessionContext
  private let value: EmbeddedValue
  private let function: Function?
  private let rows: (any RowTarget)?
  /// Whether a Raft group keeps the table.
  private let isReplicated: Bool
  /// The indices and types of the columns for the topic, the partition and the offset.
  private var positionColumns: [(index: Int, type: ElementType)] = []

  /// Reads the arguments `table` and `positionColumns`.
  /// - Parameter session: the session of the job.
  init(_ call: borrowing Call, for session: SessionContext) throws {
    let author: SessionContext = call.session
    let given: EmbeddedValue = Self.unwrapped(call[1])
    let isCopy: Bool = given.cell.table.map { $0.isReplicated || $0.sink?.publishesChanges == true } ?? false
    let name: String? = isCopy ? author.shared.name(of: given.cell) : given.cell.stringValue
    let leader: (any RowTarget)? = try name.flatMap { try author.site.network?.replicatedTable($0, for: session) }
    var value: EmbeddedValue = given
    if let name, !isCopy {
      // A session without a replica checks its rows against an empty table.
      value = try leader.map { EmbeddedValue(.table(Table(try $0.columnShape()))) } ?? Self.graphTable(name, in: author)
    }
    let table: Table? = value.cell.table
    self.session = session
    self.value = value
    function = try value.cell.function.map { try PortableCall(sharing: $0, of: author).makeFunction(in: session) }
    if let function { try author.checkArgumentCount(function, 1) }
    rows = leader ?? value.cell.rowTarget
    guard function != nil || rows != nil else { throw call.expected(1, "a table or a function") }
    value.cell.allowConcurrentUse()
    isReplicated = leader != nil || table?.isReplicated == true
    instants = rows as? any InstantTarget
    isAtomic = table != nil || rows?.segmented != nil || instants != nil
    isStored = isAtomic && (table?.isOnDisk != false || isReplicated)
    nodeIDs = DataflowTargets(of: value.cell, in: author).ids(in: author)
    let named: [EmbeddedValue] = (value.cell.function as? PartialFunction)?.boundValues() ?? [value]
    dependencies = WatchedTargets(among: named, in: author)
    let shape: TableSnapshot? = try rows?.columnShape()
    guard call.has(9), !call[9].isVoid else {
      positions = nil
      parsedShape = shape
      return
    }
    guard isAtomic, let shape else { throw call.invalid(9, "needs a table, and no function or engine") }
    let indices: [Int] = try call.strings(9).map { name in
      guard let index = shape.names.firstIndex(where: { $0.lowercased() == name.lowercased() }) else {
        throw call.invalid(9, "names '\(name)', which is no column of the table")
      }
      return index
    }
    let types: [ElementType] = indices.map { shape.columns[$0].rowType }
    guard indices.count == 3, Set(indices).count == 3, types[0].isLiteral, [.int, .long].contains(types[1]),
      types[2] == .long
    else { throw call.invalid(9, "must name three columns: a STRING or SYMBOL, an INT and a LONG") }
    positionColumns = Array(zip(indices, types))
    let others: [Int] = shape.names.indices.filter { !indices.contains($0) }
    parsedShape = try TableSnapshot(names: others.map { shape.names[$0] }, columns: others.map { shape.columns[$0] })
    positions = KafkaBoard.of(author).positions(
      of: leader == nil ? Self.identity(of: value) : "replicated \(name ?? "")", names: indices.map { shape.names[$0] })
    // A job must not show the offsets of a table that its user may not read.
    if let name, leader != nil { try author.shared.require(.read, to: name) }
    positions?.invalidate()
    try positions?.inTurn(reading: latestRows, in: author) {}
    try makeDurable()
  }

  /// The table or the name in `append!{table}`, `tableInsert{table}` and `appendOrcaStreamTable{name}`.
  private static func unwrapped(_ given: borrowing Cell) -> EmbeddedValue {
    guard let partial = given.function as? PartialFunction, partial.target is BuiltinFunction,
      ["append!", "tableInsert", "appendOrcaStreamTable"].contains(partial.target.name),
      partial.boundValues().count == 1, let first = partial.firstArgument
    else { return EmbeddedValue(given.copy()) }
    return first
  }

  private static func graphTable(_ name: String, in session: SessionContext) throws -> EmbeddedValue {
    let itself: Function = ObjectFunction(IdentityFunction(), parameter: "table")
    let use: Function = try session.builtin(named: "useOrcaStreamTable")
    return EmbeddedValue(try FunctionCall.apply(use, session, .string(name), .function(itself)))
  }

  /// A text that is the same for all handles of one table.
  private static func identity(of value: EmbeddedValue) -> String {
    if let table = value.cell.databaseTable { return "\(table.database.directory)/\(table.name ?? "")" }
    return (value.cell.object as? any StreamEndpoint)?.nodeID ?? String(value.cell.bits)
  }

  private func latestRows() throws -> Cell {
    guard isReplicated, let leader = rows as? any ReadableRows else { return value.cell.copy() }
    guard let latest = try leader.readableRows() else {
      throw KernelError(.name, "the replicated table is gone")
    }
    return .table(Table(latest))
  }

  /// Inserts the columns of the positions between those of the parser.
  /// - Parameter offsets: one for each row.
  func adding(_ key: TopicPartition, _ offsets: Vector, to parsed: [Vector]) throws -> [Vector] {
    var columns: [Vector] = parsed
    for field in (0..<3).sorted(by: { positionColumns[$0].index < positionColumns[$1].index }) {
      let (index, type): (Int, ElementType) = positionColumns[field]
      guard index <= columns.count else {
        throw KernelError.shape("the parser gives \(parsed.count) columns, and not \(parsedShape?.columns.count ?? 0)")
      }
      let column: Vector =
        field == 2
        ? offsets : try Vector.repeating(field == 0 ? .string(key.topic) : .int(key.partition), count: offsets.count)
      columns.insert(try column.cast(to: type), at: index)
    }
    return columns
  }

  /// Whether the job has to append the messages of each partition apart.
  var storesPositions: Bool { positions != nil || rows?.positioned != nil }

  var isFunction: Bool { function != nil }

  /// The offset after the last message that the table has from a writer; nil for none. Any task may ask.
  func nextOffset(of writer: PartitionWriter) throws -> Int64? { try rows?.positioned.flatMap(writer.nextOffset) }

  /// Appends the rows of consecutive messages of a partition as one change of their writer.
  /// - Returns: false, with nothing done, if the table has the first message already.
  func append(
    _ parsed: TableSnapshot, _ span: (key: TopicPartition, offsets: ClosedRange<Int64>)?, by writer: PartitionWriter?,
    inUTC: Bool
  ) throws -> Bool {
    guard let writer, let offsets = span?.offsets else { return try append(parsed, span, inUTC: inUTC) }
    // A Raft group makes this check itself, when it applies the entry.
    if !isReplicated, try nextOffset(of: writer) ?? 0 > offsets.lowerBound { return false }
    let round: WriteRound =
      isFunction ? writer.round(of: offsets.upperBound) : writer.write(through: offsets.upperBound)
    return try WriteRound.current.withValue(round) { try append(parsed, span, inUTC: inUTC) }
  }

  /// Appends the rows of consecutive messages of a partition.
  /// - Parameter span: the partition and the first and last offset.
  /// - Returns: false, with nothing done, if the table has the first message already.
  private func append(
    _ parsed: TableSnapshot, _ span: (key: TopicPartition, offsets: ClosedRange<Int64>)?, inUTC: Bool
  ) throws
    -> Bool
  {
    func append() throws {
      if let function { return _ = try FunctionCall.apply(function, session, .table(Table(parsed))) }
      guard parsed.rowCount > 0 else { return }
      _ = try (inUTC ? instants?.append(inUTC: parsed.columns) : nil) ?? rows?.append(parsed.columns)
    }
    guard let positions, let span else {
      try append()
      return true
    }
    var isNew: Bool = false
    try positions.inTurn(reading: latestRows, in: session) {
      isNew = positions.lacks(span.offsets.lowerBound, of: span.key)
      guard isNew else { return }
      do { try append() } catch {
        if isReplicated || ScriptError(error, at: .none).kind == .interrupted { positions.invalidate() }
        throw error
      }
      positions.note(span.offsets.upperBound, of: span.key)
    }
    return isNew
  }

  /// Checks rows for a replicated table, because their errors in an append look like those of a missing leader.
  func check(_ parsed: TableSnapshot) throws {
    guard isReplicated, parsed.rowCount > 0 else { return }
    // The append itself leaves out the rows that do not fit.
    _ = try Misfits().collecting { try value.cell.table?.prepared(parsed.columns) }
  }

  /// Returns when the appended rows would survive a kill. A function or an engine may have written to any table.
  func makeDurable() throws {
    if isAtomic { try value.cell.table?.makeRowsDurable() } else { try session.site.services.writeQueuedRows() }
  }

  /// Whether a later attempt at a failed append may succeed.
  func isPassing(_ error: ScriptError) -> Bool {
    let failure: FailureClass = FailureClass(of: error, writing: function == nil ? value : nil)
    let lacksLeader: Bool = isReplicated && error.kind == .value && error.cause == nil
    let lacksMemory: Bool = function == nil ? error.kind == .memory : error.isFromFullMemory
    return failure == .passing || failure == .stop(.storage) || lacksLeader || lacksMemory
  }

  /// Whether an error of an append would meet any rows, so that no message is at fault.
  func isBroken(by error: ScriptError) -> Bool {
    guard function == nil else { return false }
    if case .missing = error.cause { return true }
    return error.cause == .noPrivilege || [.name, .immutable, .unsupported].contains(error.kind)
  }
}

/// The function that returns its argument.
private struct IdentityFunction: FunctionObject {
  var name: String { "identity" }
  func invoke(_ call: borrowing Call) -> Cell { call[0].copy() }
}

extension ScriptError {
  /// Whether the process lacks memory even for the largest message, so that the present one is not at fault.
  var isFromFullMemory: Bool { kind == .memory && (try? BufferPool.checkRoom(bytes: 32 << 20)) == nil }
}
