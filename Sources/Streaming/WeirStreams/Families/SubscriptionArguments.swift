import WeirQueries
import WeirRuntime
import WeirTables

/// Reads the arguments of `subscribeTable` and its neighbours.
enum SubscriptionArguments {
  /// The places of the arguments of `subscribeTable`.
  private enum Place {
    static let server = 0
    static let tableName = 1
    static let actionName = 2
    static let offset = 3
    static let handler = 4
    static let messageAsTable = 5
    static let batchSize = 6
    static let throttle = 7
    static let hash = 8
    static let reconnect = 9
    static let filter = 10
    static let persistOffset = 11
    static let timeTrigger = 12
    static let needsOffset = 13
    static let raftGroup = 14
    static let multicast = 17
    static let changes = 18
  }

  static func request(_ call: borrowing Call) throws -> SubscriptionRequest {
    if try call.bool(Place.multicast, default: false) {
      throw KernelError.unsupported("\(call.name): there is no `udpMulticast`, because rows stay in this process")
    }
    let name = try call.publisherName(Place.tableName)
    let remote = try remoteStream(name, call) ?? topicFeed(name, call)
    let hasRemoved = try call.bool(Place.changes, default: false)
    // The hub exists before the table is looked up, so that it hears of a drop in between.
    let hub = try StreamHub.of(call.session)
    let table = try remote?.table ?? streamTable(name, call.session, hasRemoved: hasRemoved)
    let filterColumn = remote.map { $0.filterColumn } ?? hub.filterColumn(of: table)
    var options = try options(call)
    options.handlerText = StreamHub.text(ofHandler: call[Place.handler])
    options.creator = ScriptReading.current.value
    let offset = try offset(call)
    let isTimeSeries = remote == nil && !table.isReplicated && call.session.shared.value(name) == nil
    if isTimeSeries {
      let isWide = try call.session.catalog.wideFeed?(name, call.session) === table
      try checkStart(call, offset: offset, options, isWide: isWide)
    }
    if let target = appendedTarget(of: call[Place.handler]) {
      try call.session.checkColumnOrder(table.columnNames, into: target, at: call.span)
    }
    return SubscriptionRequest(
      tableName: name, table: table, actionName: try actionName(call), offset: offset,
      handler: try handler(call, needsOffset: options.needsOffset),
      filter: try filter(call, Place.filter, filterColumn), options: options, remote: remote,
      targets: DataflowTargets(of: call[Place.handler], in: call.session))
  }

  /// The table or engine of a handler such as `t` or `append!{t}`, which gets the rows as they are.
  private static func appendedTarget(of handler: borrowing Cell) -> (any RowTarget)? {
    guard let partial = handler.function as? PartialFunction else { return handler.rowTarget }
    guard ["append!", "tableInsert", "upsert!"].contains(partial.target.name) else { return nil }
    return partial.boundValues().first?.cell.rowTarget
  }

  /// A time-series or wide table publishes only the writes of this process, and counts their offsets from 0.
  private static func checkStart(
    _ call: borrowing Call, offset: Int, _ options: SubscriptionOptions, isWide: Bool
  ) throws {
    let kind = isWide ? "wide" : "time-series"
    guard offset != 0, offset != MessageBlock.earliest else {
      throw call.invalid(
        Place.offset, "has no meaning for a \(kind) table, which hands on new rows: read the others first")
    }
    guard options.persistsOffset else { return }
    let text = "\(call.name): `persistOffset` cannot resume a subscription to a \(kind) table in a later run"
    let advice =
      isWide
      ? "read the changes since the last run with `getWideTableChangelog`, or with a chain of DataX jobs"
      : "in a data directory, subscribe to a topic on the table, without `changes`: see `create topic`"
    guard offset != MessageBlock.stored else { throw KernelError(.value, text, hint: advice) }
    call.session.site.notifyOnce(["\(text); \(advice)"])
  }

  /// The feed of a subscription to a time-series topic that stores its offset; nil for any other subscription.
  private static func topicFeed(_ name: String, _ call: borrowing Call) throws -> (any RemoteStream)? {
    guard try call.bool(Place.persistOffset, default: false), try !call.bool(Place.changes, default: false),
      call.session.shared.value(name) == nil, case let group = "subscription_" + (try actionName(call)).lowercased(),
      let log = try call.session.timeSeries?.log(ofTopic: name, group: group, in: call.session)
    else { return nil }
    guard try offset(call) <= 0 else { throw call.invalid(Place.offset, "must be 0, -1, -2 or -3 for a topic") }
    return TopicFeed(name, log, from: try offset(call), in: call.session)
  }

  private static func remoteStream(_ name: String, _ call: borrowing Call) throws -> (any RemoteStream)? {
    let server = try server(call, Place.server)
    guard let network = call.session.site.network as? any PublishingNetwork else { return nil }
    return try network.stream(
      name, at: server, for: try actionName(call), reconnects: try call.bool(Place.reconnect, default: false),
      in: call.session)
  }

  /// The stream table that is shared under a name, or that follows a time-series or wide table.
  /// - Parameter hasRemoved: whether a time-series table also tells which rows are no more.
  /// - Throws: `.value` when there is no such table.
  static func streamTable(_ name: String, _ session: SessionContext, hasRemoved: Bool = false) throws -> Table {
    if session.shared.value(name) == nil,
      let table = try session.timeSeries?.feed(name, hasRemoved, inUTC: false, in: session)
    {
      return table
    }
    if session.shared.value(name) != nil { try session.shared.require(.read, to: name) }
    let shared = try session.shared.value(name)?.table ?? session.catalog.wideFeed?(name, session)
    guard let table = shared, table.kind.isStream else {
      throw KernelError(
        .value, "Cannot subscribe to the table \(name). Share this table before subscribing. RefId: S03007",
        hint: shared == nil ? nil : "`\(name)` is shared, but only tables made by `streamTable` publish their rows")
    }
    guard !hasRemoved else {
      throw KernelError.value("only time-series tables have `changes`: rows of \(name) are never removed")
    }
    return table
  }

  /// The other site that an argument names; nil for that of the session.
  /// - Throws: `.value` for a name that no site has.
  static func server(_ call: borrowing Call, _ index: Int) throws -> String? {
    guard call.has(index), !call[index].isVoid else { return nil }
    if let other = call[index].function as? ServerConnection {
      throw KernelError.unsupported(
        "\(call.name): a connection to another process, \(other.address), takes no subscription")
    }
    let name = try (call[index].function as? Connection)?.address ?? call.string(index)
    if name.isEmpty || call.session.site.names.contains(name) { return nil }
    let site = call.session.site
    guard let alias = site.network?.alias(of: name) else {
      let others = (site.network?.nodeNames ?? []).filter { $0 != site.alias }
      let isTable = index == 0 && call.session.shared.value(name)?.table != nil
      throw KernelError(
        .unsupported,
        "\(call.name): there is no site `\(name)`: this one is \(site.alias)"
          + (others.isEmpty ? "" : ", others are \(others.joined(separator: ", "))"),
        hint: isTable ? "the first argument is the server: write `\(call.name)(, \"\(name)\", …)`" : nil)
    }
    return alias == site.alias ? nil : alias
  }

  /// The cluster whose Raft group an argument names; nil where none is named.
  /// - Throws: `.value` where there is no cluster.
  static func groupNetwork(_ call: borrowing Call, _ index: Int) throws -> (any PublishingNetwork)? {
    guard call.has(index), !call[index].isNull else { return nil }
    guard let network = call.session.site.network as? any PublishingNetwork else {
      throw call.invalid(index, "needs a cluster: see `createSimCluster`")
    }
    return network
  }

  private static func actionName(_ call: borrowing Call) throws -> String {
    let name = try call.string(Place.actionName, default: "")
    let isWord = name.utf8.allSatisfy { byte in
      byte == UInt8(ascii: "_") || UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte || isLetter(byte)
    }
    guard isWord, name.utf8.first.map(isLetter) ?? true else {
      throw call.invalid(
        Place.actionName, "must begin with a letter and have letters, digits and `_` only, got '\(name)'")
    }
    return name
  }

  private static func isLetter(_ byte: UInt8) -> Bool { UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte | 0x20 }

  private static func offset(_ call: borrowing Call) throws -> Int {
    let offset = try call.int(Place.offset, default: MessageBlock.latest)
    guard offset >= MessageBlock.earliest else {
      throw call.invalid(
        Place.offset,
        "must be the offset of a row, -1 for the next row, -2 for the one behind the last that was handled, or -3 for the first one, got \(offset)"
      )
    }
    if offset == MessageBlock.stored, try !call.bool(Place.persistOffset, default: false) {
      throw call.invalid(Place.offset, "-2 needs `persistOffset=true`")
    }
    return offset
  }

  private static func options(_ call: borrowing Call) throws -> SubscriptionOptions {
    var options = SubscriptionOptions()
    options.messageAsTable = try call.bool(Place.messageAsTable, default: false)
    options.batchRows = max(0, try call.int(Place.batchSize, default: 0))
    options.triggersByTime = try call.bool(Place.timeTrigger, default: false)
    options.persistsOffset = try call.bool(Place.persistOffset, default: false)
    options.needsOffset = try call.bool(Place.needsOffset, default: false)
    let hash = try call.int(Place.hash, default: -1)
    options.hash = hash < 0 ? nil : hash
    let seconds = try call.double(Place.throttle, default: 1)
    guard seconds >= 0, seconds < 1e9 else {
      throw call.invalid(Place.throttle, "must be a number of seconds, got \(seconds)")
    }
    let shortest = try StreamHub.of(call.session).limits.throttleMillisecondsMin
    options.throttleNanoseconds = max(Int64(seconds * 1e9), Int64(shortest) * 1_000_000)
    return options
  }

  private static func handler(_ call: borrowing Call, needsOffset: Bool) throws -> MessageHandler {
    if let function = call[Place.handler].function {
      try call.session.checkArgumentCount(function, needsOffset ? 2 : 1)
      let isMethod = ((function as? PartialFunction)?.target ?? function) is BoundMethod
      let handler = isMethod ? call.session.scope?.confined(function) ?? function : function
      return .function(try PortableCall(sharing: handler, of: call.session))
    }
    guard call[Place.handler].rowTarget != nil else { throw call.expected(Place.handler, "a function or a table") }
    guard !needsOffset || call[Place.handler].engine != nil else {
      throw call.invalid(Place.handler, "must be an engine or a function of two arguments with `handlerNeedMsgId`")
    }
    call[Place.handler].allowConcurrentUse()
    return .target(EmbeddedValue(call[Place.handler].copy()))
  }

  // MARK: Filters

  static func filter(_ call: borrowing Call, _ index: Int, _ column: String?) throws -> MessageFilter? {
    guard call.has(index), !call[index].isVoid else { return nil }
    if let function = try filterFunction(call, index) {
      try call.session.checkArgumentCount(function, 1)
      return .function(try PortableCall(function, from: call.session))
    }
    guard let column else {
      throw KernelError.value("Failed to filter the table. Please set a filtering column first.RefId: S03028")
    }
    return .column(ColumnFilter(column: column, test: try test(call, index)))
  }

  /// A function, its name, or its text.
  private static func filterFunction(_ call: borrowing Call, _ index: Int) throws -> Function? {
    if let function = call[index].function { return function }
    guard let text = call[index].stringValue else { return nil }
    if let function = call.session.function(named: text) { return function }
    let metacode = try call.session.parseMetacode(text, of: call.name)
    guard let function = try call.session.evaluate(CodeObject(metacode)).function else {
      throw call.invalid(index, "must name a function, or be the text of one, got '\(text)'")
    }
    return function
  }

  private static func test(_ call: borrowing Call, _ index: Int) throws -> ColumnFilter.Test {
    if let bounds = call[index].pair { return .between(bounds) }
    guard let buckets = call[index].tuple else { return .among(try call.vector(index)) }
    let expected = "as a tuple must be the number of buckets and a bucket, or a pair of buckets"
    guard buckets.count == 2 else { throw call.invalid(index, expected) }
    let count = Int(try buckets.cell(at: 0).asInt64())
    let chosen = buckets.cell(at: 1)
    let (first, end): (Int, Int)
    if let range = chosen.pair {
      (first, end) = (Int(try range.elements.cell(at: 0).asInt64()), Int(try range.elements.cell(at: 1).asInt64()))
    } else {
      first = Int(try chosen.asInt64())
      end = first &+ 1
    }
    guard count > 0, first >= 0, first < end, end <= count else { throw call.invalid(index, expected) }
    return .inBuckets(first..<end, of: count)
  }
}
