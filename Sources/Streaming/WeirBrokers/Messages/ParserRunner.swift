import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The rows of consecutive messages, for one append.
final class ParsedMessages {
  /// The number of messages, with the bad ones.
  var count: Int = 0
  var bad: [(index: Int, reason: String)] = []
  /// Nil if no message has given a table.
  var rows: TableSnapshot?
  /// The indices of the columns whose times are in UTC.
  var utcColumns: [Int] = []
  fileprivate var parts: [TableSnapshot] = []
  /// The index of each row's message, or of the last message of its call, if the target has columns for positions.
  fileprivate var origins: [Int] = []
  /// The index of each row's message, if the parser of a script has kept the messages and their order. Only a
  /// comparison of values can confirm that.
  fileprivate var presumedOrigins: [Int] = []
}

/// An error for which no message is at fault. The writer waits, and tries again.
struct Obstacle: Error {
  let reason: ScriptError
}

/// Calls the parser of a job or a subscription, and tells bad messages from a broken parser. One task uses it.
final class ParserRunner {
  /// The arguments that the parser of a script gets.
  enum Form {
    /// So many of the value, key, topic, timestamp, partition, offset, headers and tombstone flag of one message.
    case fields(Int)
    case table(hasDetails: Bool)
  }

  /// The last message from which the parser has made rows. One from an earlier run may predate the parser.
  var sample: MessageBatch = MessageBatch()
  private(set) var isSampleOwn: Bool = false
  private let parser: Function
  private let form: Form
  /// The parser, if it is one of `mqtt::`, which takes many messages at once.
  private var builtIn: MessageParser?
  private let target: FeedTarget
  private let session: SessionContext
  private var search: BadMessageSearch = BadMessageSearch(halves: true)

  /// The time for which single messages gather for one append.
  static let sliceMilliseconds: Int = 200

  /// - Parameter parser: a function of `author`.
  /// - Throws: `.shape` for a built-in parser whose columns do not fit the target.
  init(
    _ parser: Function, _ form: Form, _ target: FeedTarget, of author: SessionContext, in session: SessionContext
  ) throws {
    self.parser = try PortableCall(sharing: parser, of: author).makeFunction(in: session)
    self.form = form
    self.target = target
    self.session = session
    builtIn = (parser as? ObjectFunction)?.object as? MessageParser
    guard let names = try builtIn.map({ try target.bind($0.fields.map(\.name)) }), target.instants != nil,
      let shape = try target.shape(), names.allSatisfy({ shape.columnIndex($0) != nil })
    else { return }
    builtIn?.keepExactValues(for: names.compactMap { shape.columnIndex($0) }.map { shape.columns[$0] })
  }

  /// Whether one call may take many messages.
  var takesBatches: Bool { if case .table = form { true } else { builtIn != nil && target.isAtomic } }

  private var asksForTombstones: Bool { if case .fields(8) = form { true } else { false } }

  var needsHeaders: Bool {
    switch form {
    case .fields(let count): count > 6
    case .table(let hasDetails): hasDetails
    }
  }

  /// Parses the first messages, and at least one.
  /// - Parameter newest: returns the last message that has come.
  /// - Throws: `Obstacle`, `.interrupted`
  func parse(_ indices: ArraySlice<Int>, of batch: MessageBatch, newest: () -> MessageBatch) throws -> ParsedMessages {
    let parsed: ParsedMessages = ParsedMessages()
    // A parser may read the table, so only costly appends are joined.
    let wanted: ArraySlice<Int> = takesBatches || target.isStored ? indices : indices.prefix(1)
    if let builtIn {
      try session.enterFromOutside { try parse(wanted, of: batch, with: builtIn, into: parsed) }
    } else {
      try call(wanted, of: batch, into: parsed, newest)
    }
    try session.enterFromOutside { try join(parsed, batch) }
    return parsed
  }

  private var zone: TimeZone { target.instants?.zone ?? session.seriesZone }

  private func parse(
    _ indices: ArraySlice<Int>, of batch: MessageBatch, with parser: MessageParser, into parsed: ParsedMessages
  ) throws {
    let names: [String] = try target.bind(parser.fields.map(\.name))
    let needsOrigins: Bool = !target.positionNames.isEmpty
    var records = try RecordColumns(parser.fields, times: RecordTimes(zone: zone, givesUTC: target.instants != nil))
    var earlierCount: Int = 0
    for index in indices {
      do {
        if batch.content(index) != .tombstone { try batch.withPayload(index) { try parser.add($0, to: &records) } }
      } catch {
        let error: ScriptError = ScriptError(error, at: .none)
        if error.kind == .interrupted || error.kind == .memory && error.isOutageOfFunction { throw error }
        parsed.bad.append((index, error.text))
        // The next record would copy the columns, which have been cut.
        earlierCount += records.rowCount
        if records.rowCount > 0 { parsed.parts.append(try TableSnapshot(names: names, columns: try records.take())) }
      }
      while needsOrigins, parsed.origins.count < earlierCount + records.rowCount { parsed.origins.append(index) }
    }
    if records.rowCount > 0 { parsed.parts.append(try TableSnapshot(names: names, columns: try records.take())) }
    parsed.count = indices.count
    guard target.instants != nil else { return }
    parsed.utcColumns = parser.fields.indices.filter { parser.fields[$0].type.isDateTime }
  }

  // MARK: The parser of a script

  private func call(
    _ indices: ArraySlice<Int>, of batch: MessageBatch, into parsed: ParsedMessages, _ newest: () -> MessageBatch
  ) throws {
    let deadline: Deadline = takesBatches ? .never : Deadline(milliseconds: Self.sliceMilliseconds)
    repeat {
      let some: [Int] = Array(indices.dropFirst(parsed.count).prefix(takesBatches ? search.size : 1))
      var outcome: Result<TableSnapshot, ScriptError> = try call(some, of: batch)
      if case .failure(let error) = outcome, some.count == 1,
        batch.content(some[0]) == .whole || batch.content(some[0]) == .tombstone && needsHeaders
      {
        guard try isSound(after: error, newest) else {
          if parsed.count > 0 { return }
          throw Obstacle(reason: error)
        }
        // The cause of the failure may just have passed.
        outcome = try call(some, of: batch)
      }
      switch outcome {
      case .success(let rows):
        if rows.rowCount > 0, let first = parsed.parts.first(where: { $0.rowCount > 0 }), !first.isLike(rows) { return }
        search.pass(some.count)
        parsed.parts.append(rows)
        let last: Repeated<Int> = repeatElement(some[some.count - 1], count: rows.rowCount)
        if !target.positionNames.isEmpty { parsed.origins += last }
        if target.instants?.zone.isUTC == false {
          parsed.presumedOrigins += rows.rowCount == some.count ? some : Array(last)
        }
        if rows.rowCount > 0, let whole = some.last(where: { batch.content($0) == .whole }) {
          sample.removeAll()
          sample.add(whole, of: batch)
          isSampleOwn = true
        }
      case .failure(let error):
        search.fail(some.count)
        if some.count > 1 { continue }
        if batch.content(some[0]) != .tombstone || asksForTombstones { parsed.bad.append((some[0], error.text)) }
      }
      parsed.count += some.count
    } while parsed.count < indices.count && (parsed.count == 0 || !deadline.isOver)
  }

  /// Whether the parser works on another message, so that the one on which it has failed is at fault.
  private func isSound(after error: ScriptError, _ newest: () -> MessageBatch) throws -> Bool {
    guard !error.isOutageOfFunction else { return false }
    guard sample.count > 0 || error.cause == .violated(.columnCount) else { return true }
    if sample.count > 0, case .success = try call([0], of: sample) { return true }
    // A parser that checks the order or the age of its messages refuses the sample too.
    guard case .success(let rows) = try call([0], of: newest()) else { return false }
    return rows.rowCount > 0
  }

  /// - Returns: rows with the names of the target's columns.
  /// - Throws: `.interrupted` when the job has to end. The time limit of a policy is the fault of the messages.
  private func call(_ indices: [Int], of batch: MessageBatch) throws -> Result<TableSnapshot, ScriptError> {
    do {
      return try session.enterFromOutside {
        let arguments: ArgumentList = try arguments(for: indices, of: batch)
        guard let rows = try session.call(parser, arguments.base, count: arguments.count).table?.snapshot else {
          throw KernelError.type("the parser must give a table")
        }
        guard rows.rowCount > 0, case let names = try target.bind(rows.names), names != rows.names else {
          return .success(rows)
        }
        return .success(try TableSnapshot(names: names, columns: rows.columns))
      }
    } catch  where !session.cancellation.isRequested { return .failure(ScriptError(error, at: .none)) }
  }

  private func arguments(for indices: [Int], of batch: MessageBatch) throws -> ArgumentList {
    let (arguments, index): (ArgumentList, Int) = (ArgumentList(capacity: 8), indices[0])
    switch form {
    case .table(let hasDetails): arguments.push(.table(try batch.table(of: indices, in: zone, hasDetails: hasDetails)))
    case .fields(let count):
      arguments.push(.string(try batch.withPayload(index) { ForeignBytes.text($0) }))
      if count > 1 { arguments.push(.string(batch.key(index))) }
      if count > 2 { arguments.push(.string(batch.topic(index))) }
      if count > 3 { arguments.push(.integer(batch.time(index, in: zone), .timestamp)) }
      for field in 0..<max(0, count - 4) { arguments.push(try batch.detail(field, of: index)) }
    }
    return arguments
  }

  // MARK: One table

  /// Joins the parts, and adds the columns of the positions.
  private func join(_ parsed: ParsedMessages, _ batch: MessageBatch) throws {
    let parts: [TableSnapshot] = exchange(&parsed.parts, with: [])
    let filled: [TableSnapshot] = parts.filter { $0.rowCount > 0 }
    parsed.rows = filled.first ?? parts.first
    let hasOrigins: Bool = !parsed.origins.isEmpty || !parsed.presumedOrigins.isEmpty
    guard let first = filled.first, filled.count > 1 || hasOrigins else { return }
    var columns: [Vector] = first.columns
    for index in columns.indices where filled.count > 1 {
      // Only a built-in parser widens the type of some parts.
      let widest: Vector? = filled.map { $0.columns[index] }.max { $0.storage.width < $1.storage.width }
      columns[index] = try (widest ?? columns[index]).emptyLike(capacity: filled.reduce(0) { $0 + $1.rowCount })
      for part in filled { try columns[index].append(contentsOf: part.columns[index]) }
    }
    if !parsed.presumedOrigins.isEmpty { try restoreInstants(in: &columns, parsed, batch) }
    if let origin = parsed.origins.first {
      columns.append(try Vector.repeating(.string(batch.topic(origin)), count: parsed.origins.count))
      columns.append(try Vector.repeating(.int(batch.position(origin).partition), count: parsed.origins.count))
      columns.append(try column(.long, of: parsed.origins.map { batch.position($0).offset }))
    }
    parsed.rows = try TableSnapshot(names: first.names + target.positionNames, columns: columns)
  }

  private func column(_ type: ElementType, of values: [Int64]) throws -> Vector {
    let column: FixedVector = try FixedVector(type, count: values.count)
    column.pointer(Int64.self).update(from: values, count: values.count)
    return column
  }

  /// Gives a time-series table the instants for a column that has the timestamps of the messages. A wall-clock time
  /// would lose them in the hour that daylight saving repeats.
  private func restoreInstants(in columns: inout [Vector], _ parsed: ParsedMessages, _ batch: MessageBatch) throws {
    let (zone, origins): (TimeZone, [Int]) = (zone, parsed.presumedOrigins)
    for index in columns.indices where columns[index].rowType == .timestamp && !columns[index].hasNull {
      let given: Vector = columns[index]
      defer { withExtendedLifetime(given) {} }
      let times: UnsafeMutablePointer<Int64> = given.pointer(Int64.self)
      guard origins.indices.allSatisfy({ times[$0] == batch.time(origins[$0], in: zone) }) else { continue }
      columns[index] = try column(.timestamp, of: origins.map { batch.position($0).time })
      parsed.utcColumns.append(index)
    }
  }
}

extension TableSnapshot {
  /// Whether the rows of both can be joined without a conversion.
  fileprivate func isLike(_ other: TableSnapshot) -> Bool {
    names == other.names
      && columns.elementsEqual(other.columns) { $0.rowType == $1.rowType && $0.type == $1.type && $0.scale == $1.scale }
  }
}
