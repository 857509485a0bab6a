import Synchronization
import WeirHost
import WeirTables

/// The functions of libcurl 7.66 or newer that `httpClient::` needs. The library is loaded at the first use.
final class CurlLibrary: Sendable {
  typealias Handle = OpaquePointer?
  typealias Text = UnsafePointer<CChar>?

  /// The numbers of `CURLOPT_…`.
  enum Option: Int32 {
    case bodySize = 60, noSignal = 99, timeout = 155
    case lowSpeedLimit = 19, lowSpeedTime = 20, fileTime = 69, connectTimeout = 78
    case user = 10173, password = 10174, signatureScope = 10305
    case writeData = 10001, proxy = 10004, errorBuffer = 10010, userAgent = 10018, headers = 10023
    case headerData = 10029, method = 10036, authorityFile = 10065, body = 10165, noProxy = 10177, url = 10282
    case proxyUser = 10175, proxyPassword = 10176
    case upload = 46, useTLS = 119, readData = 10009, sender = 10186, recipients = 10187, readFunction = 20012
    case writeFunction = 20011, headerFunction = 20079
  }

  /// The numbers of `CURLINFO_…`.
  enum Info: Int32 { case status = 0x20_0002, redirect = 0x10_001F, fileTime = 0x20_000E }

  /// The numbers of `CURLUPART_…`.
  enum Part: Int32 { case url, scheme, host = 5, port, path }

  /// `CURLMsg`
  struct Message {
    let kind: Int32
    let handle: Handle
    let result: Int32
  }

  // Functions that return `Int32` give 0 for success. `setOption` and `getInfo` are variadic in C; Linux passes an
  // integer or a pointer to those as to any other function.
  let newEasy, newMulti, newURL: @convention(c) () -> Handle
  let freeEasy, freeMulti, freeURL, freeList: @convention(c) (Handle) -> Void
  let free: @convention(c) (Text) -> Void
  let setOption: @convention(c) (Handle, Int32, Int) -> Int32
  let getInfo: @convention(c) (Handle, Int32, UnsafeMutablePointer<Int>) -> Int32
  let add, remove: @convention(c) (Handle, Handle) -> Int32
  let perform: @convention(c) (Handle, UnsafeMutablePointer<Int32>) -> Int32
  let poll: @convention(c) (Handle, Handle, UInt32, Int32, Handle) -> Int32
  let nextMessage: @convention(c) (Handle, UnsafeMutablePointer<Int32>) -> UnsafeRawPointer?
  let append: @convention(c) (Handle, Text) -> Handle
  let setPart: @convention(c) (Handle, Int32, Text, UInt32) -> Int32
  let getPart: @convention(c) (Handle, Int32, UnsafeMutablePointer<Text>, UInt32) -> Int32
  let errorText: @convention(c) (Int32) -> UnsafePointer<CChar>

  private init() throws {
    let load = try SystemLibrary(
      ["libcurl.so.4", "libcurl-gnutls.so.4"], variable: "WEIR_LIBCURL", package: "libcurl4", prefix: "curl_")
    newEasy = try load("easy_init")
    newMulti = try load("multi_init")
    newURL = try load("url")
    freeEasy = try load("easy_cleanup")
    freeMulti = try load("multi_cleanup")
    freeURL = try load("url_cleanup")
    freeList = try load("slist_free_all")
    free = try load("free")
    setOption = try load("easy_setopt")
    getInfo = try load("easy_getinfo")
    add = try load("multi_add_handle")
    remove = try load("multi_remove_handle")
    perform = try load("multi_perform")
    poll = try load("multi_poll")
    nextMessage = try load("multi_info_read")
    append = try load("slist_append")
    setPart = try load("url_set")
    getPart = try load("url_get")
    errorText = try load("easy_strerror")
    let start: @convention(c) (Int) -> Int32 = try load("global_init")
    // `CURL_GLOBAL_DEFAULT`
    try check(start(3))
  }

  private static let loaded = Mutex<CurlLibrary?>(nil)

  static func shared() throws -> CurlLibrary {
    try loaded.withLock { loaded in
      let library = try loaded ?? CurlLibrary()
      loaded = library
      return library
    }
  }

  func check(_ code: Int32) throws { if code != 0 { throw KernelError(.io, String(cString: errorText(code))) } }
}

/// A URL as libcurl has parsed it. The request uses this object, so the checked host is the one that it reaches.
final class CurlURL {
  let handle: CurlLibrary.Handle
  private let curl: CurlLibrary

  // `CURLU_DEFAULT_PORT`, `CURLU_NON_SUPPORT_SCHEME`
  private static let defaultPort: UInt32 = 1
  private static let anyScheme: UInt32 = 8

  /// A text without a scheme gets `http`. Spaces and bytes beyond ASCII are escaped.
  /// - Throws: `.value`, without the text, which may have a password.
  init(_ text: String, called name: String, _ curl: CurlLibrary) throws {
    self.curl = curl
    handle = curl.newURL()
    let hasScheme = text.utf8.drop { !":/?#".utf8.contains($0) }.starts(with: "://".utf8)
    let url = (hasScheme ? "" : "http://") + Self.escaped(text) { $0 > 0x20 && $0 < 0x7F }
    guard !text.utf8.contains(where: { $0 < 0x20 }),
      curl.setPart(handle, CurlLibrary.Part.url.rawValue, url, Self.anyScheme) == 0
    else { throw KernelError.value("\(name) is no valid URL") }
  }

  deinit { curl.freeURL(handle) }

  /// Nil for a part that the URL lacks. The port may be that of the scheme.
  subscript(part: CurlLibrary.Part) -> String? {
    var text: CurlLibrary.Text = nil
    guard curl.getPart(handle, part.rawValue, &text, part == .port ? Self.defaultPort : 0) == 0, let text else {
      return nil
    }
    defer { curl.free(text) }
    return String(cString: text)
  }

  /// - Precondition: the text is escaped.
  func set(_ part: CurlLibrary.Part, to text: String) throws {
    guard curl.setPart(handle, part.rawValue, text, 0) == 0 else { throw KernelError.value("the URL is too long") }
  }

  /// Percent-encodes the bytes that are not kept.
  static func escaped(_ text: String, keeping isKept: (UInt8) -> Bool) -> String {
    var escaped = ""
    for byte in ForeignBytes.bytes(of: text) {
      escaped += isKept(byte) ? String(Unicode.Scalar(byte)) : (byte < 16 ? "%0" : "%") + hexadecimal(byte)
    }
    return escaped
  }

  private static func hexadecimal(_ byte: UInt8) -> String { String(byte, radix: 16, uppercase: true) }
}
