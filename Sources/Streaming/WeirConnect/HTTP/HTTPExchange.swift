import WeirHost
import WeirRuntime
import WeirTables

/// One request of `httpClient::` or for a data file, with its redirects. Each host is checked before libcurl gets it.
struct HTTPExchange {
  final class Reply {
    var status = 0
    var headers: [UInt8] = []
    var body: [UInt8] = []
    var redirect: String?
    /// The header `Last-Modified` in seconds since 1970; -1 without one.
    var modifiedSeconds = -1
    /// The number of bytes that went to the sink.
    private(set) var passedCount = 0
    fileprivate var isTooLarge = false
    fileprivate var sink: UserFile.Sink?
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
        do { try sink(UnsafeRawBufferPointer(start: start, count: count)) } catch { sinkFailure = error }
        passedCount += count
        return sinkFailure == nil ? count : 0
      }
      isTooLarge = headers.count + body.count + count > HTTPExchange.replyBytesMax
      guard !isTooLarge else { return 0 }
      let bytes = UnsafeBufferPointer(start: start, count: count)
      if toBody { body += bytes } else { headers += bytes }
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
  var sink: UserFile.Sink?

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

  func send(to address: ServerAddress, milliseconds: Int?) throws -> Reply {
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
      let text = String(cString: reason.pointee == 0 ? curl.errorText(result) : UnsafePointer(reason))
      throw KernelError(.io, "the request to `\(address)` has failed: \(text)")
    }
    var location = 0
    try curl.check(curl.getInfo(easy, CurlLibrary.Info.status.rawValue, &reply.status))
    try curl.check(curl.getInfo(easy, CurlLibrary.Info.redirect.rawValue, &location))
    try curl.check(curl.getInfo(easy, CurlLibrary.Info.fileTime.rawValue, &reply.modifiedSeconds))
    reply.redirect = UnsafePointer<CChar>(bitPattern: location).map { String(cString: $0) }
    return reply
  }

  /// Runs a transfer in steps, between which the task can stop.
  /// - Returns: its `CURLcode`.
  private func transfer(_ easy: CurlLibrary.Handle) throws -> Int32 {
    let multi = curl.newMulti()
    defer {
      _ = curl.remove(multi, easy)
      curl.freeMulti(multi)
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
