import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The functions of the module `httpClient` for email.
///
/// - Source: DolphinDB documentation, the plug-in httpClient.
enum MailCatalog {
  static let declarations: [Builtin] = [
    .connecting("httpClient::sendEmail(userId, pwd, recipient, [subject], [body], [msg])") { try send($0) },
    Builtin("httpClient::emailSmtpConfig(domain, host, [port=25], [requireTLS=true])") { call in
      let host: String = try call.string(1)
      let port: Int = try call.int(2, default: 25)
      guard 1...65535 ~= port else { throw call.invalid(2, "must be from 1 to 65535") }
      guard !host.contains(where: "/@?#%".contains), let server = ServerAddress(host: host, port: port) else {
        throw call.invalid(1, "must be a host name or an IP address")
      }
      // Sessions that may reach any host will use this server too.
      if call.session.isRemote { try naming(call.name) { try call.session.requireConnection(to: server) } }
      let route = MailRoute(server: server, requiresTLS: try call.bool(3, default: true))
      MailServers.of(call.session.site).set(route, for: try call.string(0))
      return .missing
    }.callable(by: .operators),
  ]

  private static func send(_ call: borrowing Call) throws -> Cell {
    let sender: String = try call.string(0)
    let password: String = try call.string(1)
    let recipients: [String] = try call.strings(2)
    guard !recipients.isEmpty else { throw call.invalid(2, "must have an address") }
    if let wrong = ([sender] + recipients).first(where: { !MailMessage.isAddress($0) }) {
      throw KernelError.value("'\(ControlCharacters.escaped(wrong))' is no address of the form name@domain")
    }
    let delivery = MailDelivery(try message(call, from: sender, to: recipients), from: sender, to: recipients)
    let route: MailRoute = try MailServers.of(call.session.site).route(of: sender)
    let result: DictionaryObject = try HTTPCatalog.response(in: call.session) { [session = call.session] in
      try delivery.send(through: route, password: password, in: session)
    }
    try result.set(.string("userId"), .string(sender))
    try result.set(.string("recipient"), .vector(try StringVector(recipients)))
    return .dictionary(result)
  }

  private static func message(_ call: borrowing Call, from sender: String, to recipients: [String]) throws -> [UInt8] {
    let given: [Int] = (3...5).filter { call.has($0) && !call[$0].isVoid }
    if given == [5] { return MailMessage.withNetworkLineEnds(try call.string(5)) }
    guard given == [3, 4] else { throw KernelError.arguments("give either `subject` and `body`, or only `msg`") }
    return try MailMessage.compose(
      from: sender, to: recipients, subject: try call.string(3), body: try call.string(4),
      seconds: Int(call.session.host.clock.wallNanoseconds() / 1_000_000_000),
      nonce: call.session.host.entropy.nextSeed(for: "mail"))
  }
}

/// The SMTP servers of a site, by the domain of the sender in lower case.
private final class MailServers: SiteService {
  private let servers = Mutex<[String: MailRoute]>([:])

  /// The providers that DolphinDB's plug-in knows without a configuration.
  private static let providers: [String] = ["126.com", "163.com", "yeah.net", "sohu.com", "qq.com"]

  static func of(_ site: Site) -> MailServers { site.services.service { MailServers() } }

  func set(_ route: MailRoute, for domain: String) { servers.withLock { $0[domain.lowercased()] = route } }

  func route(of sender: String) throws -> MailRoute {
    let domain: String = sender.drop { $0 != "@" }.dropFirst().lowercased()
    if let route = servers.withLock({ $0[domain] }) { return route }
    guard Self.providers.contains(domain), let server = ServerAddress(host: "smtp." + domain, port: 25) else {
      throw KernelError(
        .value, "no mail server is known for '\(domain)'",
        hint: "call `httpClient::emailSmtpConfig(\"\(domain)\", host, port)` first, and again after each restart")
    }
    return MailRoute(server: server, requiresTLS: true)
  }

  func checkRemoval(of name: String) {}
  func settle() {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }
}
