import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The requests to one bucket. Paths have the form `s3://bucket/key`. No redirect is followed.
/// - Source: the Amazon S3 API reference.
final class S3Bucket: ObjectStore, @unchecked Sendable {
  // Unchecked: requests only read the settings of the session.
  typealias Reply = HTTPExchange.Reply

  /// The path of the bucket itself.
  private let root: String
  private let url: String
  private let account: S3Account
  private let session: SessionContext

  init(of path: String, in session: SessionContext) throws {
    let name = String(path.dropFirst("s3://".count).prefix { $0 != "/" })
    root = "s3://" + name
    account = try S3Account(for: session)
    url = try account.url(ofBucket: name)
    self.session = session
    _ = try HTTPExchange(transferring: url, by: "GET", in: session)
    try XMLStream.load()
  }

  func key(of path: String) throws -> String {
    let key = String(decoding: path.utf8.dropFirst(root.utf8.count + 1), as: UTF8.self)
    // libcurl would resolve these names, and so reach another bucket.
    let names: [String] = key.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
    guard !names.contains("."), !names.contains("..") else {
      throw KernelError.value("a key cannot have `.` or `..` between its slashes")
    }
    return key
  }

  /// Nil when no object has this very key.
  func status(of path: String) throws -> ObjectStatus? {
    let key: String = try key(of: path)
    guard !key.isEmpty else { return nil }
    // The reply to HEAD would not give the reason of a failure. An empty object has no such range.
    let reply: Reply = try send("GET", key, headers: ["Range: bytes=0-0"], accepting: [404, 416]) { _, _ in }
    guard reply.status != 404 else { return nil }
    let size: Int? = reply["content-range"]?.split(separator: "/").last.flatMap { Int($0) }
    return ObjectStatus(reply, size: Self.bounded(size ?? reply.passedCount))
  }

  /// Sums of the sizes that a server claims must not overflow.
  private static func bounded(_ size: Int) -> Int { min(max(size, 0), 1 << 43) }

  func download(_ path: String, version: String?, to sink: @escaping HTTPExchange.Sink) throws -> ObjectStatus? {
    let key: String = try key(of: path)
    guard !key.isEmpty else { return nil }
    let reply: Reply = try send("GET", key, headers: Self.requiring(version), accepting: [404], sink: sink)
    return reply.status == 404 ? nil : ObjectStatus(reply, size: reply.passedCount)
  }

  func bytes(_ range: Range<Int>, of path: String, version: String?) throws -> [UInt8] {
    let headers: [String] = Self.requiring(version) + ["Range: bytes=\(range.lowerBound)-\(range.upperBound - 1)"]
    let reply: Reply = try send("GET", try key(of: path), headers: headers)
    // A server may ignore the range.
    let bytes: [UInt8] = Array(reply.body.dropFirst(reply.status == 206 ? 0 : range.lowerBound).prefix(range.count))
    guard bytes.count == range.count else { throw Self.shortReply }
    return bytes
  }

  static let shortReply = KernelError(.io, "the server has sent fewer bytes than the object has")

  private static func requiring(_ version: String?) -> [String] {
    guard let version, !version.isEmpty, version.utf8.allSatisfy({ $0 >= 0x20 }) else { return [] }
    return ["If-Match: \(version)"]
  }

  /// The objects and folders of one folder, by their names. The name of `a//b` in the folder `a` is `/b`.
  typealias Listing = [ByteKey: ObjectStatus]

  /// Nil when there is no such folder.
  func list(_ path: String) throws -> Listing? {
    try listings(below: path, isDeep: false, pagesMax: .max)?[ByteKey("")] ?? (try key(of: path).isEmpty ? [:] : nil)
  }

  /// The listing of a folder under an empty key, and those of deeper ones under keys such as `/a/b`.
  /// - Returns: nil if they need more pages.
  func listings(below path: String, isDeep: Bool, pagesMax: Int) throws -> [ByteKey: Listing]? {
    let prefix: String = FilePath.join(try key(of: path), "")
    // A key may have characters that XML cannot hold.
    var query: [String: String] = ["list-type": "2", "prefix": prefix, "encoding-type": "url"]
    if !isDeep { query["delimiter"] = "/" }
    var folders: [ByteKey: Listing] = [:]
    // The server takes a second slash for a folder without a name, which needs a request of its own.
    var asked: String = prefix
    var hasFurtherSlash: Bool = false
    func add(_ key: String?, _ status: ObjectStatus) {
      let names: [String] = (key ?? "").utf8.dropFirst(prefix.utf8.count)
        .split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
          String(decoding: $0, as: UTF8.self)
        }
      var folder: ByteKey = ByteKey("")
      var slashes: String = ""
      for (depth, word) in names.enumerated() {
        if folders[folder] == nil { folders[folder] = [:] }
        // Consoles mark a folder with an object whose name is empty.
        guard !word.isEmpty else {
          slashes += "/"
          continue
        }
        let name: ByteKey = ByteKey(exchange(&slashes, with: "") + word)
        // An object with bytes hides a folder of its name.
        let own: ObjectStatus = depth == names.count - 1 ? status : .folder
        let known: ObjectStatus? = folders[folder]?[name]
        if known == nil || own.file.size > 0 || own.file.kind == .directory && known?.file.size == 0 {
          folders[folder]?[name] = own
        }
        folder = ByteKey(folder.text + "/" + name.text)
      }
    }
    for _ in 0..<pagesMax {
      let reply: Reply = try send("GET", "", query: query)
      let page = S3Document(reply.body)
      guard page["ListBucketResult"] != nil else { throw KernelError(.io, "the server's answer is no S3 listing") }
      var fields: [String: String] = [:]
      let isEncoded: Bool = page["EncodingType"] == "url"
      for (tag, text) in page.elements {
        let isKey: Bool = isEncoded && (tag == "Key" || tag == "Prefix")
        fields[tag] = isKey ? String(decoding: PercentEncoding.decoded(text, plusIsBlank: true), as: UTF8.self) : text
        if tag == "CommonPrefixes" {
          add(fields["Prefix"], .folder)
          if fields["Prefix"] == asked + "/", asked.utf8.count < Self.keyBytesMax { hasFurtherSlash = true }
        } else if tag == "Contents" {
          let time: Int64? = Array((fields["LastModified"] ?? "").utf8.dropLast()).withUnsafeBufferPointer {
            TemporalParser.parse($0, as: .nanotimestamp, isExact: true, zone: .utc)
          }
          let file = FileStatus(kind: .file, size: Self.bounded(Int(fields["Size"] ?? "") ?? 0), modified: time ?? 0)
          add(fields["Key"], ObjectStatus(file: file, version: fields["ETag"]))
        }
      }
      guard page["IsTruncated"] == "true" else {
        guard exchange(&hasFurtherSlash, with: false) else { return folders }
        asked += "/"
        query["prefix"] = asked
        query["continuation-token"] = nil
        continue
      }
      guard let token = page["NextContinuationToken"], query.updateValue(token, forKey: "continuation-token") != token
      else { throw KernelError(.io, "the server does not continue its listing") }
    }
    return nil
  }

  private static let keyBytesMax: Int = 1024
  private static let passingCodes: [String] = ["InternalError", "RequestTimeout", "ServiceUnavailable", "SlowDown"]

  /// Sends a request. All of them are safe to repeat: a second start of an upload leaves only an empty one behind.
  /// - Parameter accepted: the statuses above 299 that are no failure.
  @discardableResult
  func send(
    _ method: String, _ key: String, query: [String: String] = [:], headers: [String] = [], body: [UInt8]? = nil,
    accepting accepted: [Int] = [], milliseconds: Int? = nil, sink: HTTPExchange.Sink? = nil
  ) throws -> Reply {
    func escaped(_ text: String, keeping signs: String = "-._~") -> String {
      CurlURL.escaped(text) { HTTPCatalog.isAlphanumeric($0) || signs.utf8.contains($0) }
    }
    // libcurl 7.88 signs the URL as it is written, so it must have the canonical escapes and order.
    let pairs: String = Array(query.keys).sorted(by: <).map { "\($0)=\(escaped(query[$0] ?? ""))" }.joined(
      separator: "&")
    let target: String = url + escaped(key, keeping: "-._~/") + (pairs.isEmpty ? "" : "?\(pairs)")
    var exchange = try HTTPExchange(transferring: target, by: method, in: session)
    exchange.headers = headers + account.headers + ["x-amz-content-sha256: UNSIGNED-PAYLOAD"]
    if body != nil { exchange.headers.append("Content-Type: application/octet-stream") }
    exchange.signingKeys = account.keys
    exchange.body = body
    exchange.sink = sink
    exchange.hasPassingFailure = { reply in
      // The completion of an upload has the status 200 before its outcome is known. Other bodies may be a user's data.
      guard reply.status == 400 || reply.status == 200 && method == "POST" else { return false }
      return Self.passingCodes.contains(S3Document(reply.body)["Code"] ?? "")
    }
    let reply: Reply = try exchange.run(milliseconds: milliseconds)
    guard 200..<300 ~= reply.status || accepted.contains(reply.status) else { throw failure(reply) }
    return reply
  }

  /// The error for a reply. It shows only the code and the message, because other fields repeat the keys.
  func failure(_ reply: Reply) -> KernelError {
    guard reply.status != 412 else { return KernelError(.io, "it has changed while it was read") }
    let document = S3Document(reply.body)
    var text: String = "the server answers \(document["Code"]?.prefix(100) ?? "with an error") (\(reply.status))"
    if let message = document["Message"] { text += ": \(message.prefix(300).dropLast(message.last == "." ? 1 : 0))" }
    if let region = reply["x-amz-bucket-region"] ?? document["Region"], region != account.region, !region.isEmpty {
      text += "; set AWS_REGION to \(region)"
    } else if reply.status == 403, account.keys == nil {
      text +=
        session.isRemote
        ? "; a remote session has no S3 keys, so use a public bucket or a presigned https:// URL"
        : "; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
    }
    return KernelError(.io, text)
  }
}
