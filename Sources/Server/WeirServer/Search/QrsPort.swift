import NIOCore
import NIOPosix
import Synchronization
import WeirAnalytics
import WeirRuntime
import WeirSearch
import WeirTables

/// The HTTP port of one qrs.
package final class QrsPort: SearchPort {
  package let port: Int
  private let resources: ServerResources

  package static let open: SearchCluster.PortOpener = {
    try QrsPort($0, address: $1, port: $2, admitsOtherAccounts: $3)
  }

  private init(_ service: SearchQueryService, address: String, port: Int, admitsOtherAccounts: Bool) throws {
    resources = try .forSearch(admitsOtherAccounts: admitsOtherAccounts)
    do {
      let listener = try ListeningPort(address: address, port: port, resources)
      try listener.serveHTTP { channel, _ in QrsResponder(service, channel) }
      self.port = listener.port
    } catch {
      resources.shutDown()
      throw error
    }
  }

  package func close() { resources.shutDown() }
}

extension ServerResources {
  /// The resources of one port of a search cluster, with its limits.
  static func forSearch(requestBytes: Int = 16 << 20, admitsOtherAccounts: Bool = false) throws -> ServerResources {
    try MultiThreadedEventLoopGroup.requireDescriptors()
    var (limits, browsers) = (ServerLimits(), BrowserPolicy())
    (limits.requestBytes, limits.headerBytes) = (requestBytes, 64 << 10)
    (limits.headerSeconds, limits.progressSeconds) = (30, 30)
    limits.admitsOtherAccounts = admitsOtherAccounts
    browsers.allowsLoopbackOrigins = true
    return ServerResources(limits: limits, browsers: browsers)
  }
}

/// The routes of a qrs, for one connection.
private final class QrsResponder: HTTPResponder {
  private let service: SearchQueryService
  /// Stops the query of a client that has gone.
  private let departure = Cancellation()
  /// The uptime in nanoseconds by which the body has to be complete. The limits of the server only ask for progress.
  private let bodyDeadline = Atomic(UInt64.max)

  init(_ service: SearchQueryService, _ channel: any Channel) {
    self.service = service
    let timer = channel.eventLoop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { [self] _ in
      if NIODeadline.now().uptimeNanoseconds >= bodyDeadline.load(ordering: .relaxed) { channel.close(promise: nil) }
    }
    channel.closeFuture.whenComplete { _ in timer.cancel() }
  }

  private static let methods = [
    "/QrsService/searchSql": ["POST"], "/sql": ["GET", "POST"], "/sqlClientInfo": ["GET", "POST"],
  ]

  func screen(_ request: HTTPRequest) -> HTTPScreening {
    bodyDeadline.store((NIODeadline.now() + .seconds(30)).uptimeNanoseconds, ordering: .relaxed)
    guard let allowed = Self.methods[request.path] else {
      let paths = Self.methods.keys.sorted().joined(separator: ", ")
      return .answer(response(for: ServerRefusal(404, "a qrs has the paths \(paths)")))
    }
    // A page of another site sends no Origin with the GET of an image, and that request can write too.
    guard request.header("sec-fetch-site") != "cross-site" || request.header("origin") != nil else {
      return .answer(response(for: ServerRefusal(403, "")))
    }
    guard !allowed.contains(request.method) else { return .accept }
    return .answer(response(for: ServerRefusal(400, "\(request.path) takes \(allowed.joined(separator: " and "))")))
  }

  func response(for refusal: ServerRefusal) -> HTTPResponse {
    // The general messages name options of `weir serve`.
    let message =
      switch refusal.status {
      case _ where refusal == .otherAccount:
        "a qrs serves only its own account of the machine; qrsAllowOtherAccounts=true in global.conf opens it to all"
      case 403: "a qrs takes no requests from web pages of other computers, and none for a Host that is not loopback"
      case 413: "a request has at most 16 MiB"
      default: refusal.message
      }
    return HTTPResponse(status: refusal.status, contentType: HTTPResponse.text, body: Array((message + "\n").utf8))
  }

  func respond(to request: HTTPRequest) -> HTTPResponse {
    bodyDeadline.store(.max, ordering: .relaxed)
    guard request.path != "/sqlClientInfo" else {
      return HTTPResponse(contentType: HTTPResponse.json, body: Array((service.clientInfo() + "\n").utf8))
    }
    let (body, isJSON) = service.respond(to: Self.assembly(of: request), caller: departure)
    return HTTPResponse(contentType: isJSON ? HTTPResponse.json : HTTPResponse.text, body: body)
  }

  func connectionDidClose() { departure.request() }

  /// The text `SQL&&kvpair=…` of a request.
  private static func assembly(of request: HTTPRequest) -> String {
    let isEncoded = request.path == "/sql"
    if isEncoded, !request.query.isEmpty { return decoded(request.query) }
    let body = ForeignBytes.text(request.body)
    guard request.body.first(where: { $0 > 32 }) == UInt8(ascii: "{"),
      // A body that is not JSON is the query itself.
      let document = try? JSONParser.document(body)
    else { return isEncoded && !request.body.contains(32) ? decoded(body) : body }
    return document.member("assemblyQuery")?.text ?? ""
  }

  /// Forms write a space as `+`. A client that writes it as `%20` means the plus sign.
  private static func decoded(_ text: String) -> String {
    let hasEncodedSpace = text.utf8.split(separator: UInt8(ascii: "%")).dropFirst().contains {
      $0.starts(with: "20".utf8)
    }
    return QueryString.decoded(text[...], plusIsBlank: !hasEncodedSpace)
  }
}
