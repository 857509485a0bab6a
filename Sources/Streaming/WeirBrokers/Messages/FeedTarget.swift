import WeirAnalytics
import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

/// The table, engine or function that gets the rows of messages.
final class FeedTarget {
  /// The ids of its nodes in the graph of streams.
  let nodeIDs: [String]
  /// A text that is the same for all handles of one target.
  let identity: String
  /// Whether an append is atomic, so that a failed one can be repeated in parts.
  let isAtomic: Bool
  /// Whether an append costs a write to the disk or to other nodes.
  let isStored: Bool
  /// Whether a Raft group keeps the table.
  let isReplicated: Bool
  let instants: (any InstantTarget)?
  let function: Function?
  /// The columns for the topic, the partition and the offset; empty without `positionColumns`.
  private(set) var positionNames: [String] = []
  private let session: SessionContext
  private let value: EmbeddedValue
  /// Writes to a replicated table on whichever node leads.
  private let leader: (any RowTarget)?
  private let dependencies: WatchedTargets
  /// The columns that a parser could fill when the job was made.
  private var firstNames: [String] = []
  /// The columns that a parser has named, also in earlier runs. Their values never go to another column.
  var namedColumns: Set<String> = []
  private var bindings: [[String]: [String]] = [:]

  private static let bindingsMax: Int = 256

  /// - Parameters:
  ///   - index: of the argument.
  ///   - session: the session of the job.
  init(_ call: borrowing Call, _ index: Int, for session: SessionContext) throws {
    let author: SessionContext = call.session
    let given: EmbeddedValue = Self.unwrapped(call[index])
    let isCopy: Bool = given.cell.table?.isInRaftGroup == true
    let name: String? = isCopy ? author.shared.name(of: given.cell) : given.cell.stringValue
    let leader: (any RowTarget)? = try name.flatMap { try author.site.network?.replicatedTable($0, for: session) }
    var value: EmbeddedValue = given
    if let name, !isCopy {
      // A session without a replica has an empty table of the same columns.
      value = try leader.map { EmbeddedValue(.table(Table(try $0.columnShape()))) } ?? Self.graphTable(name, in: author)
    }
    let table: Table? = value.cell.table
    function = try value.cell.function.map { try PortableCall(sharing: $0, of: author).makeFunction(in: session) }
    guard function != nil || value.cell.rowTarget != nil else { throw call.expected(index, "a table or a function") }
    value.cell.allowConcurrentUse()
    self.session = session
    // A second reference to the fixed arguments would hide that nobody else has them.
    self.value = function.map { EmbeddedValue(.function($0)) } ?? value
    self.leader = leader
    isReplicated = leader != nil || table?.isReplicated == true
    instants = value.cell.rowTarget as? any InstantTarget
    isAtomic = table != nil || value.cell.rowTarget?.segmented != nil || instants != nil
    isStored = isAtomic && (table?.isOnDisk != false || isReplicated)
    nodeIDs = DataflowTargets(of: value.cell, in: author).ids(in: author)
    identity = leader == nil ? function?.name ?? Self.identity(of: value) : name ?? ""
    dependencies = WatchedTargets(
      among: (value.cell.function as? PartialFunction)?.boundValues() ?? [value], in: author)
    firstNames = try fillableNames()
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

  private static func identity(of value: EmbeddedValue) -> String {
    if let table = value.cell.databaseTable { return "\(table.database.directory)/\(table.name ?? "")" }
    return (value.cell.object as? any StreamEndpoint)?.nodeID ?? String(value.cell.bits)
  }

  private var rows: (any RowTarget)? { leader ?? value.cell.rowTarget }
  /// Whether its rows end with the process.
  var isInMemory: Bool { isAtomic && !isStored }
  var storesPositions: Bool { rows?.positioned != nil }

  /// The table or engine that was dropped, so that nobody would see the rows; nil while all are there.
  var lost: String? { dependencies.lost }

  /// Whether it writes to a table in memory that nothing else holds.
  var isUnreachable: Bool {
    leader == nil && value.cell.isUnreachableTable || (function as? PartialFunction)?.writesToUnreachableTable == true
  }

  // MARK: Columns

  /// The present columns, and the tags of a super table; nil for a function.
  func shape() throws -> TableSnapshot? { try instants?.shapeWithTags() ?? rows?.columnShape() }

  private func fillableNames() throws -> [String] {
    guard let shape = try shape() else { return [] }
    return shape.names.indices.filter { !shape.isStamped($0) }.map { shape.names[$0] }.filter {
      !positionNames.contains($0)
    }
  }

  private func accepts(_ count: Int, _ shape: TableSnapshot) -> Bool {
    value.cell.rowTarget?.acceptsRows(of: count, shape) == true
  }

  /// Reads the argument `positionColumns`.
  func usePositionColumns(_ call: borrowing Call, _ index: Int) throws {
    guard isAtomic, let shape = try rows?.columnShape() else {
      throw call.invalid(index, "needs a table, and no function or engine")
    }
    let indices: [Int] = try call.strings(index).map { name in
      guard let found = shape.columnIndex(name) else {
        throw call.invalid(index, "names '\(name)', which is no column of the table")
      }
      return found
    }
    let types: [ElementType] = indices.map { shape.columns[$0].rowType }
    guard indices.count == 3, Set(indices).count == 3, types[0].isLiteral, [.int, .long].contains(types[1]),
      types[2] == .long
    else { throw call.invalid(index, "must name three columns: a STRING or SYMBOL, an INT and a LONG") }
    // A job must not show the offsets of a table that its user may not read.
    if leader != nil { try call.session.shared.require(.read, to: identity) }
    positionNames = indices.map { shape.names[$0] }
    firstNames = try fillableNames()
  }

  /// The columns of the target for those of a parser. A column goes to the one of its name. The others fill the
  /// remaining columns of the job's start in order. Each answer holds for the life of the job.
  /// - Throws: `.violated(.columnCount)`
  func bind(_ names: [String]) throws -> [String] {
    if let known = function == nil ? bindings[names] : names { return known }
    let known: [String] = firstNames + (try fillableNames()) + namedColumns
    let isNumbered: Bool = names.indices.allSatisfy { names[$0] == "c\($0)" || names[$0] == "col\($0)" }
    let named: [String?] = names.map { name in
      isNumbered ? nil : known.first { $0 == name } ?? known.first { $0.lowercased() == name.lowercased() }
    }
    var free: ArraySlice<String> = firstNames.filter { !named.contains($0) }[...]
    let bound: [String] = named.compactMap { $0 ?? free.popFirst() }
    // A column that no parser names is null. With columns by position, a gap is a likely mistake.
    let isComplete: Bool
    if instants != nil, let columns = try rows?.columnShape() {
      isComplete =
        bound.contains(firstNames[0])
        && (free.allSatisfy { columns.columnIndex($0) == nil }
          || zip(named, bound).allSatisfy { $0 != nil || $1 == firstNames[0] })
    } else {
      isComplete =
        try !named.contains(nil) || free.isEmpty
        || shape().map { accepts(names.count + positionNames.count, $0) } == true
    }
    guard bound.count == names.count, isComplete else {
      let text: String = "the parser gives the columns (\(names.joined(separator: ", ")))"
      throw KernelError(
        .shape, "\(text), and the target takes (\(firstNames.joined(separator: ", ")))", rule: .columnCount)
    }
    for case let name? in named { namedColumns.insert(name) }
    if bindings.count < Self.bindingsMax { bindings[names] = bound }
    return bound
  }

  /// Columns in the present order of the target, with nulls between them.
  /// - Throws: `.missing(.column)`
  private func arranged(_ given: TableSnapshot, for rows: any RowTarget) throws -> [Vector] {
    let shape: TableSnapshot = try rows.columnShape()
    guard given.names != shape.names else { return given.columns }
    var count: Int = 0
    for name in given.names {
      guard let index = shape.names.firstIndex(of: name) else {
        throw KernelError(missing: .column, "the target has no column `\(name)`")
      }
      count = max(count, index + 1)
    }
    while count < shape.names.count, !accepts(count, shape) { count += 1 }
    return try (0..<count).map { index in
      try given.names.firstIndex(of: shape.names[index]).map { given.columns[$0] }
        ?? shape.columns[index].nulls(given.rowCount)
    }
  }

  // MARK: Writing

  /// - Parameters:
  ///   - parsed: has the names that `bind` has given.
  ///   - inUTC: the indices of the columns whose times are in UTC.
  func append(_ parsed: TableSnapshot, inUTC: [Int]) throws {
    if let function {
      _ = try session.placingWrites(of: function) { try FunctionCall.apply(function, session, .table(Table(parsed))) }
      return
    }
    guard parsed.rowCount > 0, let rows else { return }
    if let instants {
      try instants.append(parsed, inUTC: inUTC)
    } else {
      try rows.append(try arranged(parsed, for: rows))
    }
  }

  /// Returns when the appended rows would survive a power failure. A function or an engine may write to any table.
  func makeDurable() throws {
    if isAtomic { try value.cell.table?.makeRowsDurable() } else { try session.site.services.writeQueuedRows() }
    try session.rowOrigin.writes.flush(syncs: true, on: session.host)
  }

  /// The number after the last message that the table has from a writer; nil for none. Any task may ask.
  func nextOffset(of writer: UInt64) throws -> Int64? {
    try rows?.positioned?.position(of: writer).map { Int64($0.round) }
  }

  /// The table with its latest rows.
  func latestRows() throws -> Cell {
    guard let leader = leader as? any ReadableRows else { return value.cell.copy() }
    guard let latest = try leader.readableRows() else { throw KernelError(.name, "the replicated table is gone") }
    return .table(Table(latest))
  }

  /// Whether a later attempt at a failed append may succeed, so that no message is at fault.
  func isPassing(_ error: ScriptError) -> Bool {
    guard function == nil else { return error.isOutageOfFunction }
    return FailureClass(of: error, writing: value) == .passing || error.kind == .memory
      || error.cause == .missing(.column)
  }

  /// Whether an error of an append would meet any rows, for good.
  func isBroken(by error: ScriptError) -> Bool {
    guard function == nil else { return false }
    switch error.cause {
    case .missing, .noPrivilege, .unknownName: return true
    case nil: return [.name, .immutable, .unsupported].contains(error.kind)
    default: return false
    }
  }
}

/// The function that returns its argument.
private struct IdentityFunction: FunctionObject {
  var name: String { "identity" }
  func invoke(_ call: borrowing Call) -> Cell { call[0].copy() }
}

extension ScriptError {
  /// Whether the message that a function has failed on is not at fault. After an error of memory that holds only if the
  /// process lacks memory even for the largest message.
  var isOutageOfFunction: Bool {
    kind == .memory ? (try? BufferPool.checkRoom(bytes: 32 << 20)) == nil : FailureClass(of: self) == .stop(.storage)
  }
}
