import WeirHost
import WeirRuntime

/// The place that an `ObjectDisk` gets its files from. Several threads may use it at once.
protocol ObjectStore: AnyObject {
  /// - Parameter version: the ETag that the object must still have.
  /// - Returns: nil when there is no such object.
  func download(_ path: String, version: String?, to sink: @escaping HTTPExchange.Sink) throws -> ObjectStatus?
}

struct ObjectStatus {
  let file: FileStatus
  /// The ETag, with its quotes.
  var version: String?

  static let folder = ObjectStatus(file: FileStatus(kind: .directory, size: 0, modified: 0))
}

extension ObjectStatus {
  init(_ reply: HTTPExchange.Reply, size: Int) {
    let seconds = Int64(min(max(reply.modifiedSeconds, 0), 1 << 32))
    self.init(file: FileStatus(kind: .file, size: size, modified: seconds * 1_000_000_000), version: reply["etag"])
  }
}

/// One file of a web server.
final class WebFile: ObjectStore {
  /// The URL without its login and its query.
  let path: String
  private let url: String
  private let session: SessionContext

  init(_ url: String, in session: SessionContext) throws {
    _ = try HTTPExchange(transferring: url, by: "GET", in: session)
    let head: Substring = url.prefix { $0 != "?" && $0 != "#" }
    let scheme: Substring = head.prefix { $0 != ":" }
    let rest: Substring = head.dropFirst(scheme.count + 3)
    let login: String.Index? = rest.prefix { $0 != "/" }.lastIndex(of: "@")
    path = "\(scheme)://\(login.map { rest[$0...].dropFirst() } ?? rest)"
    self.url = url
    self.session = session
  }

  func download(_ path: String, version: String?, to sink: @escaping HTTPExchange.Sink) throws -> ObjectStatus? {
    guard path == self.path else { throw KernelError(.io, "a web server lists no files, so patterns need s3://") }
    var exchange = try HTTPExchange(transferring: url, by: "GET", in: session)
    exchange.followsRedirects = true
    exchange.refusesDowngrade = true
    exchange.sink = sink
    let reply: HTTPExchange.Reply = try exchange.run(milliseconds: nil)
    if reply.status == 404 || reply.status == 410 { return nil }
    guard reply.status == 200 else { throw KernelError(.io, "the server answers with the status \(reply.status)") }
    return ObjectStatus(reply, size: reply.passedCount)
  }
}

extension HTTPExchange {
  /// A request for a data file.
  /// - Throws: `.unsupported` for a host that the session may not reach.
  init(transferring url: String, by method: String, in session: SessionContext) throws {
    let curl: CurlLibrary = try .shared()
    self.init(curl: curl, session: session, method: method, url: try CurlURL(url, called: "the file's name", curl))
    isRepeatable = true
    authorityFile = SystemProcess.firstVariable("SSL_CERT_FILE")
    _ = try allowedAddress(of: self.url)
  }
}

extension SystemProcess {
  /// The value of the first of these environment variables that is not empty.
  static func firstVariable(_ names: String...) -> String? { names.compactMap(environment).first { !$0.isEmpty } }
}
