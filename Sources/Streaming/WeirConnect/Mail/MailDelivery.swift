import WeirHost
import WeirRuntime
import WeirTables

/// The SMTP server of a domain.
struct MailRoute {
  let server: ServerAddress
  /// Whether a password may be sent only over TLS.
  let requiresTLS: Bool
}

/// The transfer of one email to an SMTP server, by libcurl.
final class MailDelivery {
  private let sender: String
  private let recipients: [String]
  private var unsent: ArraySlice<UInt8>

  private static let millisecondsMax: Int = 60_000
  /// The port on which TLS starts before SMTP does.
  private static let securePort: Int = 465

  init(_ message: [UInt8], from sender: String, to recipients: [String]) {
    self.sender = sender
    self.recipients = recipients
    unsent = message[...]
  }

  /// - Parameter password: empty for no login.
  /// - Throws: `.io`, `.interrupted`; `.unsupported` for a host that the session may not reach.
  func send(through route: MailRoute, password: String, in session: SessionContext) throws -> HTTPExchange.Reply {
    let server: ServerAddress = route.server
    typealias Reader = @convention(c) (UnsafeMutableRawPointer?, Int, Int, UnsafeRawPointer) -> Int
    let read: Reader = { Unmanaged<MailDelivery>.fromOpaque($3).takeUnretainedValue().fill($0, capacity: $1 * $2) }
    let curl: CurlLibrary = try CurlLibrary.shared()
    let url = try CurlURL(
      "\(server.port == Self.securePort ? "smtps" : "smtp")://\(server)", called: "the mail server", curl)
    var list: CurlLibrary.Handle = nil
    for recipient in recipients { list = curl.append(list, "<\(recipient)>") }
    defer { withExtendedLifetime(self) { curl.freeList(list) } }
    var exchange = HTTPExchange(curl: curl, session: session, method: "MAIL", url: url)
    // With `CURLUSESSL_TRY`, which is 1, a server that offers STARTTLS gets it. `CURLUSESSL_ALL`, 3, refuses others.
    let encryption: Int = route.requiresTLS && !password.isEmpty ? 3 : 1
    exchange.numberOptions = [
      (.upload, 1), (.useTLS, encryption), (.recipients, Int(bitPattern: list)),
      (.readFunction, unsafeBitCast(read, to: Int.self)),
      (.readData, Int(bitPattern: Unmanaged.passUnretained(self).toOpaque())),
    ]
    exchange.textOptions = [(.sender, "<\(sender)>")]
    if !password.isEmpty { exchange.textOptions += [(.user, sender), (.password, password)] }
    // This variable of the environment is the usual way to trust a private authority.
    exchange.authorityFile = SystemProcess.environment("SSL_CERT_FILE")
    return try exchange.send(to: try exchange.allowedAddress(of: url), milliseconds: Self.millisecondsMax)
  }

  private func fill(_ buffer: UnsafeMutableRawPointer?, capacity: Int) -> Int {
    let part: ArraySlice<UInt8> = unsent.prefix(capacity)
    UnsafeMutableRawBufferPointer(start: buffer, count: capacity).copyBytes(from: part)
    unsent = unsent.dropFirst(part.count)
    return part.count
  }
}
