import WeirHost
import WeirRuntime
import WeirTables

/// One request of `httpClient::` or for a data file, with its redirects. Each host is checked before libcurl gets it.
struct HTTPExchange {
  /// Gets the bytes of a body with their offset, which is 0 again when the request is repeated.
  typealias Sink = (UnsafeRawBufferPointer, _ offset: Int) throws -> Void

  /// A transfer has ended without a whole reply, and another one may succeed.
  private struct LostConnection: Error { let error: KernelError }

  final class Reply {
    var status = 0
    var headers: [UInt8] = []
    var body: [UInt8] = []
    var redirect: String?
    /// The header `Last-Modified` in seconds since 1970; -1 without one.
    var modifiedSeconds = -1
    /// The number of bytes that went to the sink.
    private(set) var passedCount = 0
    /// Whether the empty line after the last headers has come.
    fileprivate var hasWholeHead = false
    fileprivate var isTooLarge = false
    /// Whether the request has been sent before.
    fileprivate(set) var isRepeated = false
    fileprivate var sink: Sink?
    fileprivate var isSuccess: () -> Bool = { false }
    fileprivate var sinkFailure: (any Error)?

    /// The value of the last header with this name, which is in lower case.
    subscript(name: String) -> String? {
      let lines: [String] = headers.split { $0 == 10 || $0 == 13 }.map { String(decoding: $0, as: UTF8.self) }
      let line: String? = lines.last { $0.lowercased().hasPrefix(name + ":") }
      return line.map { String($0.dropFirst(name.count + 1).drop { $0 == " " }) }
    }

    /// - Returns: the number of bytes that were taken; any other number than `count` ends the transfer.
    fileprivate func add(_ start: UnsafePointer<UInt8>?, _ count: Int, toBody: Bool) -> Int {
      if toBody, let sink, isSuccess() {
        do { try sink(UnsafeRawBufferPointer(start: start, count: count), passedCount) } catch { sinkFailure = error }
        passedCount += count
        return sinkFailure == nil ? count : 0
      }
      isTooLarge = headers.count + body.count + count > HTTPExchange.replyBytesMax
      guard !isTooLarge else { return 0 }
      let bytes = UnsafeBufferPointer(start: start, count: count)
      if toBody { body += bytes } else { headers += bytes }
      if !toBody, bytes.starts(with: "HTTP/".utf8) { hasWholeHead = false }
      if !toBody, bytes.allSatisfy({ $0 == 10 || $0 == 13 }) { hasWholeHead = true }
      return count
    }
  }

  /// The keys for AWS Signature Version 4.
  struct SigningKeys {
    let scope: String
    let id: String
    let secret: String
  }

  let curl: CurlLibrary
  let session: SessionContext
  var method: String
  var url: CurlURL
  /// Nil for a request without a body.
  var body: [UInt8]?
  /// Lines without their ends.
  var headers: [String] = []
  /// The options of another protocol than HTTP.
  var numberOptions: [(CurlLibrary.Option, Int)] = []
  var textOptions: [(CurlLibrary.Option, String)] = []
  var proxy: String?
  var proxyUser: String?
  var proxyPassword: String?
  var authorityFile: String?
  var followsRedirects = false
  /// Whether a redirect from https:// to http:// is an error.
  var refusesDowngrade = false
  var signingKeys: SigningKeys?
  /// The receiver of a body with the status 200, which then may have any size.
  var sink: Sink?
  /// Whether the request is safe to repeat. Only such a one takes a kept connection, on which libcurl itself may
  /// repeat it.
  var isRepeatable = false
  /// Whether the body of a reply names a failure that passes, although its status does not.
  var hasPassingFailure: (Reply) -> Bool = { _ in false }

  /// `CURLE_…`: `COULDNT_CONNECT`, `HTTP2`, `PARTIAL_FILE`, `SSL_CONNECT_ERROR`, `GOT_NOTHING`, `SEND_ERROR`,
  /// `RECV_ERROR`, `HTTP2_STREAM`
  private static let lostConnectionCodes: [Int32] = [7, 16, 18, 35, 52, 55, 56, 92]
  private static let replyBytesMax = 64 << 20
  private static let redirectsMax = 10
  private static let silentSecondsMax = 60

  /// - Parameter milliseconds: nil to go on for as long as bytes arrive or leave.
  /// - Throws: `.io`, `.interrupted`; `.unsupported` for a host that the session may not reach.
  mutating func run(milliseconds: Int?) throws -> Reply {
    precondition(signingKeys == nil || !followsRedirects, "another server must not get a signed request")
    let clock = session.host.clock
    let start = clock.monotonicNanoseconds()
    var origin: String?
    for _ in 0...Self.redirectsMax {
      guard let scheme = url[.scheme], scheme == "http" || scheme == "https" else {
        throw KernelError.value("a URL must begin with http:// or https://")
      }
      let address = try allowedAddress(of: url)
      // Headers may have a token, which another server must not get.
      if let origin, origin != "\(scheme)://\(address)" { headers.removeAll { !Self.isContentType($0) } }
      origin = "\(scheme)://\(address)"
      let elapsed = Int((clock.monotonicNanoseconds() - start) / 1_000_000)
      let reply = try send(to: address, milliseconds: milliseconds.map { max(1, $0 - elapsed) })
      guard followsRedirects, let next = reply.redirect else { return reply }
      url = try CurlURL(next, called: "the target of a redirect", curl)
      if refusesDowngrade, scheme == "https", url[.scheme] == "http" {
        let target: String = "http://\(url[.host] ?? "")"
        throw KernelError(.io, "it redirects to \(target), which is not encrypted; give the final URL if you trust it")
      }
      if reply.status == 303 || reply.status < 303 && method == "POST" {
        method = "GET"
        body = nil
      }
    }
    throw KernelError(.io, "there are more than \(Self.redirectsMax) redirects")
  }

  private static func isContentType(_ header: String) -> Bool { header.lowercased().hasPrefix("content-type:") }

  func allowedAddress(of url: CurlURL) throws -> ServerAddress {
    // libcurl takes this port for a proxy of SOCKS.
    guard let address = ServerAddress(host: url[.host] ?? "", port: url[.port].flatMap({ Int($0) }) ?? 1080) else {
      throw KernelError.value("a URL must have a host, and a port from 1 to 65535")
    }
    try session.requireConnection(to: address)
    return address
  }

  /// - Returns: empty for no proxy; nil for that of the environment, which only a session without limits uses.
  private func allowedProxy() throws -> String? {
    guard let proxy else { return session.needsOutboundHosts ? "" : nil }
    let url = try CurlURL(proxy, called: "the proxy", curl)
    // A path would name a socket in the file system.
    guard (url[.path] ?? "/") == "/" else { throw KernelError.value("the proxy must have no path") }
    try url.set(.port, to: String(try allowedAddress(of: url).port))
    return url[.url] ?? ""
  }

  /// A request with a time limit is not repeated, because its caller does not wait any longer.
  func send(to address: ServerAddress, milliseconds: Int?) throws -> Reply {
    let repeats: Bool = isRepeatable && milliseconds == nil
    var retries = repeats ? RetryPolicy(on: session.host.clock) : RetryPolicy(retriesMax: 0, on: session.host.clock)
    while true {
      do {
        let reply: Reply = try sendOnce(to: address, milliseconds: milliseconds)
        reply.isRepeated = retries.retryCount > 0
        let isPassing: Bool = RetryPolicy.isPassing(status: reply.status) || hasPassingFailure(reply)
        guard isPassing, try retries.allowsAnother(retryAfter: reply["retry-after"]) else { return reply }
      } catch let loss as LostConnection {
        guard try retries.allowsAnother() else { throw loss.error }
      }
    }
  }

  private func sendOnce(to address: ServerAddress, milliseconds: Int?) throws -> Reply {
    typealias Writer = @convention(c) (UnsafePointer<UInt8>?, Int, Int, UnsafeRawPointer) -> Int
    let writeBody: Writer = { Unmanaged<Reply>.fromOpaque($3).takeUnretainedValue().add($0, $2, toBody: true) }
    let writeHeader: Writer = { Unmanaged<Reply>.fromOpaque($3).takeUnretainedValue().add($0, $2, toBody: false) }
    let reply = Reply()
    let easy = curl.newEasy()
    var list: CurlLibrary.Handle = nil
    // libcurl 7.88 would sign the line that removes `Expect`.
    for header in headers + (signingKeys == nil ? ["Expect:"] : []) { list = curl.append(list, header) }
    // `CURL_ERROR_SIZE`
    let reason = UnsafeMutablePointer<CChar>.allocate(capacity: 256)
    reason.initialize(to: 0)
    defer {
      withExtendedLifetime((reply, url)) { curl.freeEasy(easy) }
      curl.freeList(list)
      reason.deallocate()
    }
    func set(_ option: CurlLibrary.Option, _ value: Int) throws {
      try curl.check(curl.setOption(easy, option.rawValue, value))
    }
    func set(_ option: CurlLibrary.Option, text: String?) throws {
      try text?.withCString { try set(option, Int(bitPattern: $0)) }
    }
    try set(.url, Int(bitPattern: url.handle))
    try set(.method, text: method)
    try set(.headers, Int(bitPattern: list))
    try set(.userAgent, text: "weir")
    try set(.proxy, text: try allowedProxy())
    // libcurl decodes the escapes of a URL in these two options.
    try set(.proxyUser, text: proxyUser?.replacing("%", with: "%25"))
    try set(.proxyPassword, text: proxyPassword?.replacing("%", with: "%25"))
    try set(.noProxy, text: proxy == nil ? nil : "")
    try set(.authorityFile, text: authorityFile)
    try set(.noSignal, 1)
    if let milliseconds {
      try set(.timeout, milliseconds)
    } else {
      try set(.connectTimeout, Self.silentSecondsMax)
      try set(.lowSpeedTime, Self.silentSecondsMax)
      try set(.lowSpeedLimit, 1)
    }
    try set(.signatureScope, text: signingKeys?.scope)
    try set(.user, text: signingKeys?.id)
    try set(.password, text: signingKeys?.secret)
    try set(.fileTime, 1)
    reply.sink = sink
    reply.isSuccess = { [curl] in
      var status: Int = 0
      return curl.getInfo(easy, CurlLibrary.Info.status.rawValue, &status) == 0 && status == 200
    }
    try set(.errorBuffer, Int(bitPattern: reason))
    try set(.writeFunction, unsafeBitCast(writeBody, to: Int.self))
    try set(.headerFunction, unsafeBitCast(writeHeader, to: Int.self))
    for option in [CurlLibrary.Option.writeData, .headerData] {
      try set(option, Int(bitPattern: Unmanaged.passUnretained(reply).toOpaque()))
    }
    for (option, number) in numberOptions { try set(option, number) }
    for (option, text) in textOptions { try set(option, text: text) }
    if let body {
      try set(.bodySize, body.count)
      // An empty body needs an address, too.
      try (body + [0]).withUnsafeBytes { try set(.body, Int(bitPattern: $0.baseAddress)) }
    }
    let result = try transfer(easy)
    if let failure = reply.sinkFailure { throw failure }
    guard !reply.isTooLarge else {
      throw KernelError(.io, "the reply of `\(address)` is larger than \(Self.replyBytesMax >> 20) MiB")
    }
    guard result == 0 else {
      var text = String(cString: reason.pointee == 0 ? curl.errorText(result) : UnsafePointer(reason))
      // libcurl passes the answers of a mail server as headers, and does not repeat their reasons.
      let answers: [ArraySlice<UInt8>] = method == "MAIL" ? reply.headers.split { $0 == 10 || $0 == 13 } : []
      if let refusal = answers.last(where: { "45".utf8.contains($0[$0.startIndex]) }) {
        text +=
          "; the server answers: " + ControlCharacters.escaped(String(decoding: refusal.prefix(300), as: UTF8.self))
      }
      // `CURLE_USE_SSL_FAILED`, which only a mail server causes.
      let hint: String? =
        result == 64 ? "a password needs TLS; `requireTLS=false` in `emailSmtpConfig` sends it in the clear" : nil
      let error = KernelError(.io, "the request to `\(address)` has failed: \(text)", hint: hint)
      throw Self.lostConnectionCodes.contains(result) ? LostConnection(error: error) : error
    }
    var location = 0
    try curl.check(curl.getInfo(easy, CurlLibrary.Info.status.rawValue, &reply.status))
    try curl.check(curl.getInfo(easy, CurlLibrary.Info.redirect.rawValue, &location))
    try curl.check(curl.getInfo(easy, CurlLibrary.Info.fileTime.rawValue, &reply.modifiedSeconds))
    // libcurl 7.88 takes a reply that ends within its headers for one with an empty body.
    guard method == "MAIL" || reply.hasWholeHead && reply.status >= 200 else {
      throw LostConnection(error: KernelError(.io, "the request to `\(address)` has failed: the reply was cut"))
    }
    reply.redirect = UnsafePointer<CChar>(bitPattern: location).map { String(cString: $0) }
    return reply
  }

  /// Runs a transfer in steps, between which the task can stop.
  /// - Returns: its `CURLcode`.
  private func transfer(_ easy: CurlLibrary.Handle) throws -> Int32 {
    let kept: KeptConnections? = isRepeatable ? .of(session.site, curl) : nil
    let multi = kept?.take() ?? curl.newMulti()
    defer {
      _ = curl.remove(multi, easy)
      if let kept { kept.keep(multi) } else { curl.freeMulti(multi) }
    }
    var count: Int32 = 0
    var status = curl.add(multi, easy)
    while status == 0 {
      try Interruption.check()
      status = curl.perform(multi, &count)
      if let message = curl.nextMessage(multi, &count) {
        return message.assumingMemoryBound(to: CurlLibrary.Message.self).pointee.result
      }
      if status == 0 { status = curl.poll(multi, nil, 0, 20, nil) }
    }
    throw KernelError(.io, "libcurl has failed with the code \(status)")
  }
}
