import Synchronization
import WeirConnect
import WeirHost
import WeirLog
import WeirTables

/// The functions of librdkafka that `kafka::` needs. The library is loaded at the first use.
final class KafkaLibrary: Sendable {
  typealias Handle = OpaquePointer?
  typealias Text = UnsafePointer<CChar>
  typealias Raw = UnsafeRawPointer
  typealias Output<Value> = UnsafeMutablePointer<Value>

  /// `rd_kafka_message_t`
  struct Message {
    let error: Int32
    let topic: Handle
    let partition: Int32
    private let payloadStart: UnsafePointer<UInt8>?
    private let payloadCount: Int
    private let keyStart: UnsafePointer<UInt8>?
    private let keyCount: Int
    let offset: Int64
    /// In a delivery report, the tag of the message.
    let tag: Int

    var isTombstone: Bool { payloadStart == nil }
    var payload: TextBytes { TextBytes(start: payloadStart, count: payloadStart == nil ? 0 : payloadCount) }
    var key: TextBytes { TextBytes(start: keyStart, count: keyStart == nil ? 0 : keyCount) }
  }

  /// Values of `rd_kafka_resp_err_t`.
  enum Code {
    static let endOfPartition: Int32 = -191
    static let allBrokersDown: Int32 = -187
    static let queueFull: Int32 = -184
    static let assignPartitions: Int32 = -175
    static let authentication: Int32 = -169
    static let noOffset: Int32 = -168
    static let unsupportedFeature: Int32 = -165
    static let fatal: Int32 = -150
    static let offsetReset: Int32 = -140
    /// The library or a broker does not know a topic or a partition.
    static let ofMissingTopics: [Int32] = [-190, -188, 3]
  }

  // Functions that return `Int32` give an error code, with 0 for success, except `poll`, `queueLength` and `version`.
  let newSettings: @convention(c) () -> Handle
  let destroySettings: @convention(c) (Handle) -> Void
  let set: @convention(c) (Handle, Text, Text, Output<CChar>, Int) -> Int32
  let get: @convention(c) (Handle, Text, Output<CChar>, Output<Int>) -> Int32
  let setContext: @convention(c) (Handle, Raw) -> Void
  let onLog: @convention(c) (Handle, @convention(c) (Handle, Int32, Text, Text) -> Void) -> Void
  let onError: @convention(c) (Handle, @convention(c) (Handle, Int32, Text, Raw) -> Void) -> Void
  let onConnect: @convention(c) (Handle, @convention(c) (Int32, Raw, Int32, Text, Raw) -> Int32) -> Void
  let onDelivery: @convention(c) (Handle, @convention(c) (Handle, Raw, Raw) -> Void) -> Void
  let onRebalance: @convention(c) (Handle, @convention(c) (Handle, Int32, Handle, Raw) -> Void) -> Void
  let new: @convention(c) (Int32, Handle, Output<CChar>, Int) -> Handle
  let context: @convention(c) (Handle) -> Raw
  let destroy: @convention(c) (Handle, Int32) -> Void
  let poll, flush, purge: @convention(c) (Handle, Int32) -> Int32
  let queueLength, unsubscribe, closeConsumer: @convention(c) (Handle) -> Int32
  let destroyTopic, destroyList, destroyError, destroyHeaders: @convention(c) (Handle) -> Void
  let newTopic: @convention(c) (Handle, Text, Handle) -> Handle
  let topicName, rebalanceProtocol: @convention(c) (Handle) -> Text?
  /// It returns an object for an error.
  let produce: @convention(c) (Handle, Raw, Int) -> Handle
  let newHeaders: @convention(c) (Int) -> Handle
  let addHeader: @convention(c) (Handle, Text, Int, Raw, Int) -> Int32
  let lastError, version: @convention(c) () -> Int32
  private let headers: @convention(c) (Raw, Output<Handle>) -> Int32
  private let header: @convention(c) (Handle, Int, Output<Text?>, Output<Raw?>, Output<Int>) -> Int32
  let nextMessage: @convention(c) (Handle, Int32) -> Raw?
  let time: @convention(c) (Raw, Raw?) -> Int64
  private let messageError: @convention(c) (Raw) -> Text?
  let destroyMessage, destroyMetadata, destroyGroups: @convention(c) (Raw) -> Void
  let newList: @convention(c) (Int32) -> Handle
  let addToList: @convention(c) (Handle, Text, Int32) -> UnsafeMutableRawPointer
  let subscribe, assign, storeOffsets, position, pause, resume: @convention(c) (Handle, Handle) -> Int32
  let commit, committed, offsetsForTimes: @convention(c) (Handle, Handle, Int32) -> Int32
  /// These three return an object for an error.
  let addAssignment, removeAssignment: @convention(c) (Handle, Handle) -> Handle
  let seek: @convention(c) (Handle, Handle, Int32) -> Handle
  let errorCode: @convention(c) (Handle) -> Int32
  let assignment: @convention(c) (Handle, Output<Handle>) -> Int32
  let cachedWatermarks: @convention(c) (Handle, Text, Int32, Output<Int64>, Output<Int64>) -> Int32
  let memberID: @convention(c) (Handle) -> Text?
  let free: @convention(c) (Handle, Raw) -> Void
  let metadata: @convention(c) (Handle, Int32, Handle, Output<Raw?>, Int32) -> Int32
  let groups: @convention(c) (Handle, Text?, Output<Raw?>, Int32) -> Int32
  private let errorText: @convention(c) (Int32) -> Text

  private init() throws {
    let load = try SystemLibrary(
      ["librdkafka.so.1"], variable: "WEIR_LIBRDKAFKA", package: "librdkafka1", prefix: "rd_kafka_")
    newSettings = try load("conf_new")
    destroySettings = try load("conf_destroy")
    set = try load("conf_set")
    get = try load("conf_get")
    setContext = try load("conf_set_opaque")
    onLog = try load("conf_set_log_cb")
    onError = try load("conf_set_error_cb")
    onConnect = try load("conf_set_connect_cb")
    onDelivery = try load("conf_set_dr_msg_cb")
    onRebalance = try load("conf_set_rebalance_cb")
    new = try load("new")
    context = try load("opaque")
    destroy = try load("destroy_flags")
    poll = try load("poll")
    flush = try load("flush")
    purge = try load("purge")
    queueLength = try load("outq_len")
    unsubscribe = try load("unsubscribe")
    closeConsumer = try load("consumer_close")
    destroyTopic = try load("topic_destroy")
    destroyList = try load("topic_partition_list_destroy")
    destroyError = try load("error_destroy")
    newTopic = try load("topic_new")
    topicName = try load("topic_name")
    rebalanceProtocol = try load("rebalance_protocol")
    produce = try load("produceva")
    newHeaders = try load("headers_new")
    addHeader = try load("header_add")
    destroyHeaders = try load("headers_destroy")
    version = try load("version")
    headers = try load("message_headers")
    header = try load("header_get_all")
    lastError = try load("last_error")
    nextMessage = try load("consumer_poll")
    time = try load("message_timestamp")
    messageError = try load("message_errstr")
    destroyMessage = try load("message_destroy")
    destroyMetadata = try load("metadata_destroy")
    destroyGroups = try load("group_list_destroy")
    newList = try load("topic_partition_list_new")
    addToList = try load("topic_partition_list_add")
    subscribe = try load("subscribe")
    assign = try load("assign")
    storeOffsets = try load("offsets_store")
    position = try load("position")
    pause = try load("pause_partitions")
    resume = try load("resume_partitions")
    commit = try load("commit")
    committed = try load("committed")
    addAssignment = try load("incremental_assign")
    removeAssignment = try load("incremental_unassign")
    seek = try load("seek_partitions")
    errorCode = try load("error_code")
    assignment = try load("assignment")
    offsetsForTimes = try load("offsets_for_times")
    cachedWatermarks = try load("get_watermark_offsets")
    memberID = try load("memberid")
    free = try load("mem_free")
    metadata = try load("metadata")
    groups = try load("list_groups")
    errorText = try load("err2str")
  }

  private static let loaded = Mutex<KafkaLibrary?>(nil)

  static func shared() throws -> KafkaLibrary {
    try loaded.withLock { loaded in
      let library: KafkaLibrary = try loaded ?? KafkaLibrary()
      loaded = library
      return library
    }
  }

  func text(of code: Int32) -> String { String(cString: errorText(code)) }
  func name(ofTopic topic: Handle) -> String { topicName(topic).map { String(cString: $0) } ?? "" }

  /// The text of a message that is an error.
  func text(ofMessage raw: Raw) -> String { messageError(raw).map { String(cString: $0) } ?? "" }

  /// Replaces the bytes of an encoder by the names and values of a message's headers.
  func encodeHeaders(of message: Raw, into encoder: inout ByteEncoder) {
    encoder.removeAll()
    var list: Handle = nil
    guard headers(message, &list) == 0 else { return }
    var (index, name, value, count): (Int, Text?, Raw?, Int) = (0, nil, nil, 0)
    while header(list, index, &name, &value, &count) == 0 {
      encoder.add(name.map { String(cString: $0) } ?? "")
      encoder.add(counted: UnsafeRawBufferPointer(start: value, count: value == nil ? 0 : count))
      index += 1
    }
  }

  func check(_ code: Int32) throws {
    if code != 0 { throw KernelError(.io, text(of: code)) }
  }

  /// Frees an error object, and returns its code; 0 for none.
  func code(consuming error: Handle) -> Int32 {
    guard error != nil else { return 0 }
    defer { destroyError(error) }
    return errorCode(error)
  }
}
