import Synchronization
import WeirConnect
import WeirHost

/// The functions of libmosquitto 2 that `mqtt::` needs. The library is loaded at the first use.
final class MosquittoLibrary: Sendable {
  typealias Handle = OpaquePointer?
  typealias Text = UnsafePointer<CChar>?
  /// The pointer that `new` was given.
  typealias Context = UnsafeRawPointer
  typealias CodeCallback = @convention(c) (Handle, Context, Int32) -> Void
  typealias ConnectCallback = @convention(c) (Handle, Context, Int32, Int32) -> Void
  typealias MessageCallback = @convention(c) (Handle, Context, UnsafeRawPointer) -> Void
  typealias SubscribeCallback = @convention(c) (Handle, Context, Int32, Int32, UnsafePointer<Int32>?) -> Void
  typealias LogCallback = @convention(c) (Handle, Context, Int32, UnsafePointer<CChar>) -> Void
  typealias KeyCallback = @convention(c) (Handle, Int32, Int32, Handle) -> Int32

  /// `struct mosquitto_message`
  struct Message {
    let id: Int32
    let topic: UnsafePointer<UInt8>
    let payload: UnsafePointer<UInt8>?
    let byteCount: Int32
    let qos: Int32
  }

  // `MOSQ_OPT_TCP_NODELAY`, `MOSQ_OPT_TLS_USE_OS_CERTS`, `MOSQ_LOG_ERR`
  static let noDelayOption: Int32 = 11
  static let systemCertificatesOption: Int32 = 13
  static let errorLevel: Int32 = 8
  /// `MOSQ_ERR_NO_CONN`, `MOSQ_ERR_CONN_LOST`, `MOSQ_ERR_TLS`, `MOSQ_ERR_ERRNO`
  static let networkErrors: [Int32] = [4, 7, 8, 14]

  // Functions that return `Int32` give 0 for success, except `socket`.
  let new: @convention(c) (Text, Bool, Context) -> Handle
  let destroy: @convention(c) (Handle) -> Void
  let setAccount: @convention(c) (Handle, Text, Text) -> Int32
  let setOption: @convention(c) (Handle, Int32, Int32) -> Int32
  let setThreaded: @convention(c) (Handle, Bool) -> Int32
  let setTLS: @convention(c) (Handle, Text, Text, Text, Text, KeyCallback) -> Int32
  let connect: @convention(c) (Handle, Text, Int32, Int32) -> Int32
  let disconnect, socket, keepAlive: @convention(c) (Handle) -> Int32
  let read, write: @convention(c) (Handle, Int32) -> Int32
  let wantsWrite: @convention(c) (Handle) -> Bool
  let publish: @convention(c) (Handle, Handle, Text, Int32, UnsafeRawPointer?, Int32, Bool) -> Int32
  let subscribe: @convention(c) (Handle, Handle, Text, Int32) -> Int32
  let unsubscribe: @convention(c) (Handle, Handle, Text) -> Int32
  private let matchTopic: @convention(c) (Text, UnsafePointer<UInt8>, UnsafeMutablePointer<Bool>) -> Int32
  let checkTopic, checkFilter: @convention(c) (Text) -> Int32
  let checkUTF8: @convention(c) (Text, Int32) -> Int32
  let onConnect: @convention(c) (Handle, ConnectCallback) -> Void
  let onPublish, onUnsubscribe: @convention(c) (Handle, CodeCallback) -> Void
  let onMessage: @convention(c) (Handle, MessageCallback) -> Void
  let onSubscribe: @convention(c) (Handle, SubscribeCallback) -> Void
  let onLog: @convention(c) (Handle, LogCallback?) -> Void
  let errorText, refusalText: @convention(c) (Int32) -> UnsafePointer<CChar>

  private init() throws {
    let load = try SystemLibrary(
      ["libmosquitto.so.1"], variable: "WEIR_LIBMOSQUITTO", package: "libmosquitto1", prefix: "mosquitto_")
    new = try load("new")
    destroy = try load("destroy")
    setAccount = try load("username_pw_set")
    setOption = try load("int_option")
    setThreaded = try load("threaded_set")
    setTLS = try load("tls_set")
    connect = try load("connect")
    disconnect = try load("disconnect")
    socket = try load("socket")
    keepAlive = try load("loop_misc")
    read = try load("loop_read")
    write = try load("loop_write")
    wantsWrite = try load("want_write")
    publish = try load("publish")
    subscribe = try load("subscribe")
    unsubscribe = try load("unsubscribe")
    matchTopic = try load("topic_matches_sub")
    checkTopic = try load("pub_topic_check")
    checkFilter = try load("sub_topic_check")
    checkUTF8 = try load("validate_utf8")
    onConnect = try load("connect_with_flags_callback_set")
    onUnsubscribe = try load("unsubscribe_callback_set")
    onPublish = try load("publish_callback_set")
    onMessage = try load("message_callback_set")
    onSubscribe = try load("subscribe_callback_set")
    onLog = try load("log_callback_set")
    errorText = try load("strerror")
    refusalText = try load("connack_string")
    let start: @convention(c) () -> Int32 = try load("lib_init")
    try check(start())
  }

  private static let loaded = Mutex<MosquittoLibrary?>(nil)

  static func shared() throws -> MosquittoLibrary {
    try loaded.withLock { loaded in
      let library = try loaded ?? MosquittoLibrary()
      loaded = library
      return library
    }
  }

  /// - Precondition: no other call has changed `errno` since the one that gave the code.
  func check(_ code: Int32) throws {
    guard code != 0 else { return }
    let text = String(cString: errorText(code))
    throw KernelError(.io, text.hasSuffix(".") ? String(text.dropLast()) : text)
  }

  /// Whether a filter covers a topic. Both end with a zero byte; an invalid topic matches no filter.
  func matches(_ topic: UnsafePointer<UInt8>, filter: [CChar]) -> Bool {
    var isMatch = false
    return matchTopic(filter, topic, &isMatch) == 0 && isMatch
  }

  /// - Parameter isFilter: allows the wildcards `+` and `#`.
  func isValid(topic: String, isFilter: Bool) -> Bool {
    (1...65_535).contains(topic.utf8.count) && checkUTF8(topic, Int32(topic.utf8.count)) == 0
      && (isFilter ? checkFilter : checkTopic)(topic) == 0
  }
}
