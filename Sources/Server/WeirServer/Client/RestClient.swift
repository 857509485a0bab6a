import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSeries
import WeirTables
import WeirWire

/// Sends statements to the REST port of a TDengine or Weir server, or runs them in this process with the same answers.
///
///     let client = try RestClient(to: address, as: account)
///     for row in try client.run("show databases").rows { … }
package final class RestClient {
  package struct Answer {
    package let names: [String]
    /// Each row has a value for each name.
    package let rows: [[JSONValue]]
  }

  private let name: String
  private let exchange: (String) throws -> (status: Int, body: [UInt8])

  package init(to address: ServerAddress, as account: ServerAccount) throws {
    let tls = address.usesTLS ? try TLSContext(trusting: address.authorityFile, on: Host.system.disk) : nil
    let login: [UInt8] = try Array("\(account.user):\(account.password)".utf8).withUnsafeBufferPointer(Base64.encoded)
    let headers: [(String, String)] = [("Authorization", "Basic " + String(decoding: login, as: UTF8.self))]
    BrokenPipe.ignoreForSockets()
    name = address.description
    let link: HTTPLink = HTTPLink(host: address.host, port: address.port, tls: tls)
    exchange = { text in
      let reads: Bool = text.hasPrefix("select ") || text.hasPrefix("describe ")
      var retries: RetryPolicy = RetryPolicy(on: Host.system.clock)
      while true {
        do {
          let reply: HTTPClient.Reply = try link.exchange(
            Array(text.utf8), path: "/rest/sql", headers: headers, timeout: .minutes(10), isRepeatable: reads,
            isInterruptible: true)
          // After these two, the server has not begun a write.
          let mayRepeat: Bool = reads ? RetryPolicy.isPassing(status: reply.status) : [429, 503].contains(reply.status)
          guard mayRepeat, try retries.allowsAnother(retryAfter: reply.headers.first(name: "retry-after")) else {
            return (reply.status, reply.body)
          }
        } catch let failure as HTTPLink.Failure {
          guard reads, failure.isLostConnection, try retries.allowsAnother() else { throw failure.error }
        }
      }
    }
  }

  /// A client of the time-series databases at the site of a session.
  package init(beside other: SessionContext) {
    let runner = RestRunner(print: { _ in })
    let session: SessionContext = SessionFactory(catalog: other.catalog).makeSession(at: other.site, output: runner)
    session.prefersTimeSeries = true
    session.adoptLocalZone()
    name = "the data directory"
    exchange = { text in
      do {
        return (200, try session.enterFromOutside { try RestJSON.encoded(try runner.run(text, in: session)) })
      } catch {
        let first: ScriptError = ScriptError.list(error)[0]
        throw first.cause.flatMap { RestFailure($0, first.description) } ?? RestFailure(first.description)
      }
    }
  }

  /// - Throws: `RestFailure` for a statement that is refused; `.io` without an answer in TDengine's form.
  package func run(_ text: String) throws -> Answer {
    let (status, body) = try exchange(text)
    let fault: String =
      RetryPolicy.isPassing(status: status) ? "is busy or has failed" : "does not answer as TDengine's REST port does"
    let foreign = KernelError(.io, "\(name) \(fault) (HTTP status \(status))")
    let answer: JSONValue
    do { answer = try JSONParser.document(String(decoding: body, as: UTF8.self)) } catch { throw foreign }
    guard let code = answer.member("code")?.number.flatMap({ Int($0) }) else { throw foreign }
    guard code == 0 else { throw RestFailure(code: code, answer.member("desc")?.text ?? "error \(code)") }
    guard let names = answer.member("column_meta")?.elements?.map({ $0.elements?.first?.text ?? "" }),
      !names.isEmpty,
      let rows = answer.member("data")?.elements?.map({ $0.elements ?? [] }),
      rows.allSatisfy({ $0.count == names.count })
    else { throw foreign }
    return Answer(names: names, rows: rows)
  }

  /// The literals that insert the values of an answer again, with commas between. Timestamps must come as ticks.
  /// - Throws: `.value` for a list, an object, or a shape that is not well-known binary.
  package static func literals(_ values: [JSONValue], of types: [RestType]) throws -> String {
    var text: String = ""
    for (value, type) in zip(values, types) {
      if !text.isEmpty { text += "," }
      text += try literal(value, of: type)
    }
    return text
  }

  /// Whether a text has U+FFFD, which a server writes into JSON for bytes that are not UTF-8.
  package static func hasReplacedBytes(_ text: String) -> Bool { text.unicodeScalars.contains("\u{FFFD}") }

  private static func literal(_ value: JSONValue, of type: RestType) throws -> String {
    switch (value, type) {
    case (.null, _): return "NULL"
    case (.bool(let flag), _): return flag ? "true" : "false"
    case (.number(let digits), .float) where digits.hasSuffix("38"):
      // The shortest digits of the greatest FLOAT lie above it.
      guard let number = Float(digits), number.magnitude == .greatestFiniteMagnitude else { return digits }
      return String(Double(number))
    case (.number(let digits), _): return digits
    case (.string(let digits), .varbinary), (.string(let digits), .blob): return SQLValues.quoted("\\x" + digits)
    case (.string(let digits), .geometry):
      return SQLValues.quoted(try ShapeBinary.text(of: BinaryText.bytes(of: "\\x" + digits.uppercased()) ?? []))
    case (.string(let text), _): return SQLValues.quoted(text)
    case (.array, _), (.object, _): throw KernelError.value("a list or an object is not a valid \(type.name)")
    }
  }
}
