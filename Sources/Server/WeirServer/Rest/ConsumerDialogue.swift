import Synchronization
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSeries
import WeirTables
import WeirWire

/// The consumer of one connection on `/rest/tmq`.
final class ConsumerDialogue: SocketDialogue, @unchecked Sendable {
  // `@unchecked`: one worker thread at a time calls `answer`. The event loop uses only `shared`.

  /// The last answer to a poll, which the client fetches.
  private struct Message {
    let id: UInt64
    /// The members of that answer.
    let members: String
    let blocks: [ConsumerBlock]
    let meta: String?
    /// The number of blocks that `fetch` has announced.
    var fetchedCount = 0
  }

  let session: RestSession
  private let port: RestPort
  private let shared = Mutex<(consumer: TopicConsumer?, hasBacklog: Bool)>((nil, false))
  /// The first `subscribe`, whose settings later ones keep.
  private var settings: RestSocketRequest?
  private var message: Message?
  private var lastMessageID: UInt64 = 0
  /// `msg.enable.batchmeta`: whether the client expects meta messages in a list.
  private var listsMeta = false
  /// Nil without automatic commits.
  private var autoCommit: (intervalMilliseconds: Int, due: Deadline)?

  /// A poll looks so often for the output of streams, for a backlog and for the end of its session.
  private static let stepMilliseconds = 100
  /// TDengine's number for an offset that was never committed.
  private static let noOffset = -2_147_467_247
  /// The answer to a poll without a message. The Node.js connector throws unless it has a `message_id`.
  private static let noMessage = ",\"have_message\":false,\"message_id\":0"
  private static let actions: Set<String> = [
    "version", "subscribe", "unsubscribe", "poll", "fetch", "fetch_block", "fetch_raw", "fetch_raw_data",
    "fetch_json_meta", "commit", "commit_offset", "committed", "position", "assignment", "seek", "list_topics",
  ]

  init(_ port: RestPort, _ client: ServerClient) {
    self.port = port
    session = RestSession(port, client)
  }

  deinit { session.listing = nil }

  func noteBacklog(_ isWaiting: Bool) { shared.withLock { $0.hasBacklog = isWaiting } }

  func close() {
    session.close()
    shared.withLock { $0.consumer }?.leave()
  }

  func loggedAction(of request: RestSocketRequest) -> (name: String, text: String?) {
    (Self.actions.contains(request.action) ? request.action : "invalid", nil)
  }

  func answer(to request: RestSocketRequest, failure: RestFailure, timing: Int64) -> SocketAnswer {
    guard request.action == "fetch_raw_data" else {
      // The Rust connector cannot read a failure without the member of its action.
      return .members(["committed", "position"].contains(request.action) ? ",\"\(request.action)\":[]" : "")
    }
    return .binary(request.answer(message: request.target, data: [], failure, timing: timing))
  }

  func answer(to request: RestSocketRequest, timing: () -> Int64) throws -> SocketAnswer {
    guard Self.actions.contains(request.action) else {
      throw RestFailure("the action `\(request.action)` is not offered")
    }
    if request.action == "version" { return .members(Self.version) }
    if request.action == "subscribe" { return .members(try subscribe(request)) }
    guard settings != nil else { throw RestFailure("Login is required: send `subscribe` first.") }
    guard let consumer = shared.withLock({ $0.consumer }) else {
      guard ["unsubscribe", "poll", "commit", "list_topics"].contains(request.action) else {
        throw RestFailure("the consumer has no topics")
      }
      return .members(Self.noMessage + ",\"topics\":[]")
    }
    if request.action == "poll" { return .members(try poll(request, consumer)) }
    return try session.remote.perform { _ in
      guard request.action.hasPrefix("fetch") else { return .members(try members(answering: request, consumer)) }
      return try fetch(request, timing: timing())
    }
  }

  // MARK: Subscribing

  private func subscribe(_ request: RestSocketRequest) throws -> String {
    guard shared.withLock({ $0.consumer }) == nil else { throw RestFailure("send `unsubscribe` first") }
    let settings = settings ?? request
    /// A setting has TDengine's name in `config`, or a member of its own.
    func setting(_ key: String, _ members: String...) -> String? {
      ([settings.argument("config")?.member(key)?.text ?? ""] + members.map(settings.text)).first { !$0.isEmpty }
    }
    func milliseconds(_ key: String, _ member: String, default usual: Int) throws -> Int {
      guard let text = setting(key, member) else { return usual }
      guard let number = Int32(text), number >= 0 else { throw RestFailure("`\(key)` is a number of milliseconds") }
      return Int(number)
    }
    try session.logIn(settings)
    let start = setting("auto.offset.reset", "offset_reset", "offset_rest") ?? "latest"
    guard let reset = TopicConsumer.Reset(rawValue: start.lowercased()) else {
      throw RestFailure("`auto.offset.reset` is earliest, latest or none")
    }
    let interval = try milliseconds("auto.commit.interval.ms", "auto_commit_interval_ms", default: 5000)
    let patience = try milliseconds("max.poll.interval.ms", "max_poll_interval_ms", default: 300_000)
    let commits = ["true", "t", "1"].contains(setting("enable.auto.commit", "auto_commit")?.lowercased() ?? "")
    let consumer = try session.remote.perform { context in
      try TopicConsumer(
        group: setting("group.id", "group_id") ?? "",
        topics: request.argument("topics")?.elements?.compactMap(\.text) ?? [],
        reset: reset, patienceMilliseconds: max(patience, 10 * Self.stepMilliseconds), in: context)
    }
    session.list(settings)
    self.settings = settings
    listsMeta = !["0", "false"].contains(setting("msg.enable.batchmeta", "enable_batch_meta") ?? "0")
    autoCommit = commits ? (interval, Deadline(milliseconds: interval)) : nil
    shared.withLock { $0.consumer = consumer }
    return Self.version
  }

  // MARK: Offsets

  private func members(answering request: RestSocketRequest, _ consumer: TopicConsumer) throws -> String {
    let (topic, offset) = (request.text("topic"), request.number("offset") ?? -1)
    let topics = (request.argument("topic_vgroup_ids")?.elements ?? []).map { $0.member("topic")?.text ?? "" }
    switch request.action {
    case "unsubscribe":
      // A dropped topic must not keep the consumer from leaving.
      defer {
        shared.withLock { $0.consumer = nil }
        consumer.leave()
        message = nil
      }
      if autoCommit != nil { try consumer.commit() }
    case "commit":
      try consumer.commit()
      return ",\"message_id\":\(request.target)"
    case "commit_offset":
      try consumer.commit(offset, of: topic)
      return RestSocketRequest.member("topic", topic) + ",\"vgroup_id\":\(TopicConsumer.partition),\"offset\":\(offset)"
    case "seek":
      try consumer.seek(topic, to: offset)
      message = nil
    case "committed":
      return ",\"committed\":\(try topics.map { try consumer.committedOffset(of: $0) ?? Self.noOffset })"
    case "position":
      return ",\"position\":\(try topics.map { try consumer.assignment(of: $0)?.position ?? Self.noOffset })"
    case "assignment":
      let own = try consumer.assignment(of: topic).map { position, range in
        "{\"vgroup_id\":\(TopicConsumer.partition),\"offset\":\(position),"
          + "\"begin\":\(range.lowerBound),\"end\":\(range.upperBound)}"
      }
      return ",\"assignment\":[\(own ?? "")]"
    default:
      var writer = JSONWriter()
      writer.commaSeparated(consumer.topics.count) { $1.string(consumer.topics[$0]) }
      return ",\"topics\":[\(writer.text)]"
    }
    return ""
  }

  // MARK: Messages

  private func poll(_ request: RestSocketRequest, _ consumer: TopicConsumer) throws -> String {
    // A client that names an earlier message has given up on the poll that brought the last one.
    if let message, request.argument("message_id")?.number != nil, request.target != message.id {
      return message.members
    }
    if let (interval, due) = autoCommit, due.isOver {
      try session.remote.perform { _ in try consumer.commit() }
      autoCommit = (interval, Deadline(milliseconds: interval))
    }
    let wanted = request.number("blocking_time") ?? 0
    let deadline = wanted < 0 || wanted > Int(Int32.max) ? .never : Deadline(milliseconds: wanted)
    while true {
      if let new = try session.remote.perform({ _ in try nextMessage(of: consumer) }) {
        message = new
        return new.members
      }
      if deadline.isOver || shared.withLock({ $0.hasBacklog }) { return Self.noMessage }
      consumer.wait(until: min(deadline, Deadline(milliseconds: Self.stepMilliseconds)))
    }
  }

  private func nextMessage(of consumer: TopicConsumer) throws -> Message? {
    guard let delivery = try consumer.poll() else { return nil }
    do { return try message(of: delivery) } catch let error where TopicConsumer.isTransient(error) {
      try consumer.seek(delivery.topic, to: delivery.offset)
      throw error
    }
  }

  private func message(of delivery: TopicDelivery) throws -> Message {
    let blocks = try delivery.rows.flatMap { rows in
      let columns = RestBlocks(try zip(rows.columns, rows.values).map { try RestColumn($0, $1, zone: .utc) })
      return rows.tables.map { ConsumerBlock(table: $0.name, columns, rows: $0.rows) }
    }
    lastMessageID += 1
    let members =
      ",\"have_message\":true,\"vgroup_id\":\(TopicConsumer.partition),\"message_id\":\(lastMessageID)"
      + ",\"message_type\":\(delivery.meta == nil ? 1 : 2),\"offset\":\(delivery.offset)"
      + RestSocketRequest.member("topic", delivery.topic) + RestSocketRequest.member("database", delivery.database)
    return Message(id: lastMessageID, members: members, blocks: blocks, meta: delivery.meta)
  }

  private func fetch(_ request: RestSocketRequest, timing: Int64) throws -> SocketAnswer {
    guard let last = message, last.id == request.target else {
      throw RestFailure("only the last message can be fetched")
    }
    guard (request.action == "fetch_json_meta") == (last.meta != nil) else {
      throw RestFailure(last.meta == nil ? "the message has rows, and no meta" : "the message has meta, and no rows")
    }
    let id = ",\"message_id\":\(last.id)"
    switch request.action {
    case "fetch_json_meta":
      let meta = last.meta ?? ""
      return .members(id + ",\"data\":" + (listsMeta ? "{\"tmq_meta_version\":\"1.0\",\"metas\":[\(meta)]}" : meta))
    case "fetch_raw_data":
      return .binary(request.answer(message: last.id, data: try ConsumerBlock.encoded(last.blocks), timing: timing))
    case "fetch_raw":
      return .binary(request.answer(raw: try ConsumerBlock.encoded(last.blocks), message: last.id, timing: timing))
    case "fetch":
      guard last.fetchedCount < last.blocks.count else { return .members(id + ",\"completed\":true") }
      let block = last.blocks[last.fetchedCount]
      message?.fetchedCount += 1
      return .members(
        id + ",\"completed\":false,\"rows\":\(block.rows.count)" + RestSocketRequest.member("table_name", block.table)
          + RestSocketRequest.members(describing: block.columns))
    default:
      guard last.fetchedCount > 0 else { throw RestFailure("send `fetch` first") }
      let block = try last.blocks[last.fetchedCount - 1].encoded()
      return .binary(RestSocketRequest.answer(block: block, ids: [request.id, last.id], timing: timing))
    }
  }
}
