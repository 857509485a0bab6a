import WeirAnalytics
import WeirHost
import WeirTables

/// The headers of a request or a response, as far as Tablestore's signatures cover them.
package struct TablestoreHeaders: Sendable {
  /// Names in lower case.
  package private(set) var pairs: [(String, String)]

  package init(_ pairs: [(String, String)] = []) {
    self.pairs = pairs.map { ($0.0.lowercased(), JobNode.trimmed($0.1[...])) }
  }

  /// The headers that describe a body.
  /// - Parameter now: nanoseconds since 1970 UTC.
  init(for body: [UInt8], now: Int64) throws {
    var date = Array(TemporalText.format(now / 1_000_000, .timestamp) + "Z")
    for index in [4, 7] { date[index] = "-" }
    pairs = [("x-ots-date", String(date)), ("x-ots-contentmd5", try Self.digest(of: body))]
  }

  package subscript(name: String) -> String? { pairs.first { $0.0 == name }?.1 }

  mutating func add(_ name: String, _ value: String) { pairs.append((name, value)) }

  func required(_ name: String) throws -> String {
    guard let value = self[name], !value.isEmpty else { throw TablestoreError.invalid("Missing header: '\(name)'.") }
    return value
  }

  /// The signed headers, sorted, each on a line.
  fileprivate var canonicalText: String {
    pairs.filter { $0.0.hasPrefix("x-ots-") && $0.0 != "x-ots-signature" && $0.0 != "x-ots-signaturev4" }
      .sorted { $0.0 < $1.0 }.map { "\($0.0):\($0.1)\n" }.joined()
  }

  /// Whether the body has the checksum that the headers declare.
  func describes(_ body: [UInt8]) throws -> Bool { try self["x-ots-contentmd5"] == Self.digest(of: body) }

  private static func digest(of body: [UInt8]) throws -> String {
    var digest = MD5()
    body.withUnsafeBufferPointer { digest.update($0) }
    let sum = digest.finish()
    return try [sum.high.bigEndian, sum.low.bigEndian].withUnsafeBytes { try Array($0).base64 }
  }
}

/// Signs requests and responses with one access key.
package struct TablestoreSigner: Sendable {
  let accessID: String
  /// The secret in version 2 of the signature; in version 4, a key that is derived from it.
  private var key: [UInt8]
  private var isVersion4 = false

  init(accessID: String, secret: String) {
    self.accessID = accessID
    key = Array(secret.utf8)
  }

  /// The signer of version 4 for a day and a region.
  func derived(day: String, region: String) throws -> TablestoreSigner {
    var signer = self
    let steps = [day, region, "ots", "aliyun_v4_request"]
    signer.key = Array(try steps.reduce(Array("aliyun_v4".utf8) + key) { Self.code($0, $1, .sha256) }.base64.utf8)
    signer.isVersion4 = true
    return signer
  }

  private static func code(_ key: [UInt8], _ text: String, _ hash: SecureHash) -> [UInt8] {
    MessageCode.compute(key, Array(text.utf8), blockSize: hash.blockSize, hash.digest)
  }

  func signature(ofRequest headers: TablestoreHeaders, path: String) throws -> String {
    let text = "\(path)\nPOST\n\n" + headers.canonicalText
    return try (isVersion4 ? Self.code(key, text + "ots", .sha256) : Self.code(key, text, .sha1)).base64
  }

  /// The header `Authorization` of a response.
  func authorization(ofResponse headers: TablestoreHeaders, path: String) throws -> String {
    "OTS \(accessID):" + (try Self.code(key, headers.canonicalText + path, .sha1).base64)
  }
}

extension [UInt8] {
  var base64: String { get throws { String(decoding: try withUnsafeBufferPointer(Base64.encoded), as: UTF8.self) } }
}
