import WeirHost
import WeirRuntime
import WeirTables

/// The built-in functions of the module `httpClient`.
///
/// - Source: DolphinDB documentation, the plug-in httpClient.
package enum HTTPCatalog {
  package static let declarations: [Builtin] =
    [
      function("Get"),
      function("Post"),
      function("Put"),
      function("Delete"),
    ] + MailCatalog.declarations

  /// The file at a URL.
  package static func locate(_ url: String, in session: SessionContext) throws -> DataFile {
    try ObjectDisk.locate(url, in: session)
  }

  private static let usualMilliseconds = 60_000

  private static func function(_ verb: String) -> Builtin {
    .connecting("httpClient::http\(verb)(url, [params], [timeout], [headers], [config])") {
      try request(verb.uppercased(), $0)
    }
  }

  private static func request(_ method: String, _ call: borrowing Call) throws -> Cell {
    let (text, parameters, headers) = (try call.string(0), try Self.parameters(call), try Self.headers(call))
    let timeout = try call.int(2, default: 0)
    guard (0...Int(Int32.max)).contains(timeout) else { throw call.invalid(2, "must be from 0 to \(Int32.max)") }
    let config = try ConnectionConfig(
      call, keys: ["proxy", "proxy_username", "proxy_password", "followRedirects", "caFile"])
    let curl = try CurlLibrary.shared()
    let hasBody = method == "POST" || method == "PUT"
    let url = try CurlURL(hasBody ? text : adding(query: parameters, to: text), called: "`url`", curl)
    var exchange = HTTPExchange(curl: curl, session: call.session, method: method, url: url, headers: headers)
    exchange.proxy = try config.string("proxy")
    exchange.proxyUser = try config.string("proxy_username")
    exchange.proxyPassword = try config.string("proxy_password")
    exchange.authorityFile = try config.file("caFile")
    exchange.followsRedirects = try config.flag("followRedirects") ?? false
    if hasBody { exchange.body = ForeignBytes.bytes(of: parameters) }
    let milliseconds: Int = timeout == 0 ? usualMilliseconds : timeout
    return .dictionary(try response(in: call.session) { try exchange.run(milliseconds: milliseconds) })
  }

  /// Runs a transfer, and returns the dictionary that scripts get for it.
  static func response(
    in session: SessionContext, _ transfer: () throws -> HTTPExchange.Reply
  ) throws -> DictionaryObject {
    let start = session.host.clock.monotonicNanoseconds()
    let reply = try transfer()
    let elapsed = Double(session.host.clock.monotonicNanoseconds() - start) / 1e9
    let result = try DictionaryObject(keyType: .string, valueType: .any)
    try result.set(.string("responseCode"), .int(reply.status))
    try result.set(.string("headers"), .string(ForeignBytes.text(reply.headers)))
    try result.set(.string("text"), .string(ForeignBytes.text(reply.body)))
    try result.set(.string("elapsed"), .double(elapsed))
    return result
  }

  /// Appends parameters to the query of a URL, before libcurl parses it. Setting the query of a parsed URL would change
  /// the case of its escapes, and so break a signature over it.
  private static func adding(query: String, to url: String) -> String {
    guard !query.isEmpty else { return url }
    let head = url.utf8.prefix { $0 != UInt8(ascii: "#") }
    let mark = head.firstIndex(of: UInt8(ascii: "?"))
    let separator = mark.map { head[$0...].count > 1 ? "&" : "" } ?? "?"
    return String(decoding: head, as: UTF8.self) + separator
      + CurlURL.escaped(query) { $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "#") }
  }

  /// The entries of a dictionary of scalars; nil for a string and for no argument.
  private static func entries(_ call: borrowing Call, _ index: Int) throws -> [(name: String, value: String)]? {
    guard let dictionary = call[index].dictionary else { return nil }
    let (keys, values) = (try dictionary.keys, try dictionary.values)
    guard (0..<keys.count).allSatisfy({ values.cell(at: $0).isScalar }) else {
      throw call.invalid(index, "must have scalars as its values")
    }
    return (0..<keys.count).map { (keys.text(at: $0), values.text(at: $0)) }
  }

  /// A string as it is, or a dictionary as a form.
  private static func parameters(_ call: borrowing Call) throws -> String {
    guard let entries = try Self.entries(call, 1) else { return try call.string(1, default: "") }
    func escaped(_ text: String) -> String { CurlURL.escaped(text) { isAlphanumeric($0) || "-._~".utf8.contains($0) } }
    return entries.map { "\(escaped($0.name))=\(escaped($0.value))" }.joined(separator: "&")
  }

  private static func headers(_ call: borrowing Call) throws -> [String] {
    var entries = try Self.entries(call, 3) ?? []
    if call[3].dictionary == nil, case let line = try call.string(3, default: ""), !line.isEmpty {
      guard let colon = line.firstIndex(of: ":") else { throw call.invalid(3, "must be `name: value`") }
      entries = [(String(line[..<colon]), String(line[colon...].dropFirst().drop { $0 == " " }))]
    }
    return try entries.compactMap { name, value -> String? in
      guard !name.isEmpty, name.utf8.allSatisfy({ isAlphanumeric($0) || "!#$%&'*+-.^_`|~".utf8.contains($0) }) else {
        throw call.invalid(3, "has a name that HTTP does not allow")
      }
      guard value.utf8.allSatisfy({ $0 >= 0x20 || $0 == 9 }) else {
        throw call.invalid(3, "has a line break or another control character in `\(name)`")
      }
      // libcurl gives the length. With a wrong one, the rest of the body would pass for another request.
      guard name.lowercased() != "content-length" else { return nil }
      // libcurl sends an empty header for `name;`.
      return value.isEmpty ? name + ";" : "\(name): \(value)"
    }
  }

  static func isAlphanumeric(_ byte: UInt8) -> Bool { 0x30...0x39 ~= byte || 0x61...0x7A ~= byte | 0x20 }
}
