import WeirAnalytics
import WeirHost

/// Writes one object: a small one in one request, and a large one in parts. It appears only when it is complete.
final class S3Upload {
  private let bucket: S3Bucket
  private let key: String
  private var pending: [UInt8] = []
  /// The id of the multipart upload; nil before the first part.
  private var id: String?
  /// The XML elements of the parts that the server has.
  private var parts: [String] = []

  private static let partBytes = 16 << 20
  private static let partsMax = 10_000

  init(_ path: String, to bucket: S3Bucket) throws {
    self.bucket = bucket
    key = try bucket.key(of: path)
    guard !key.isEmpty, !key.hasSuffix("/") else { throw KernelError.value("the URL must end with the name of a file") }
  }

  func add(_ bytes: UnsafeRawBufferPointer) throws {
    var offset: Int = 0
    while offset < bytes.count {
      if pending.count == Self.partBytes { try sendPart() }
      let count: Int = min(bytes.count - offset, Self.partBytes - pending.count)
      pending += UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + count])
      offset += count
    }
  }

  private func sendPart() throws {
    guard parts.count < Self.partsMax else { throw KernelError.range("an object may have at most 160,000 MiB") }
    id = try id ?? S3Document(bucket.send("POST", key, query: ["uploads": ""], body: []).body)["UploadId"]
    guard let id else { throw KernelError(.io, "the server has not begun an upload in parts") }
    let number = String(parts.count + 1)
    let reply: S3Bucket.Reply = try bucket.send(
      "PUT", key, query: ["partNumber": number, "uploadId": id], body: pending)
    parts.append("<Part><PartNumber>\(number)</PartNumber><ETag>\(XMLText.escaped(reply["etag"] ?? ""))</ETag></Part>")
    pending.removeAll(keepingCapacity: true)
  }

  func finish() throws {
    guard let id else {
      try bucket.send("PUT", key, body: pending)
      return
    }
    try sendPart()
    let list: String = "<CompleteMultipartUpload>\(parts.joined())</CompleteMultipartUpload>"
    let reply: S3Bucket.Reply = try bucket.send(
      "POST", key, query: ["uploadId": id], body: Array(list.utf8), accepting: [404])
    // A request whose reply was lost may have completed the upload, which the server then no longer knows.
    if reply.status == 404, reply.isRepeated { throw KernelError.unknownOutcome(of: bucket.failure(reply)) }
    // The server sends the status 200 before it knows the outcome.
    guard S3Document(reply.body)["CompleteMultipartUploadResult"] != nil else { throw bucket.failure(reply) }
  }

  /// Removes the parts from the server, also after Ctrl-C.
  func abort() throws {
    guard let id else { return }
    _ = try StopFlag.watching(nil) {
      try bucket.send("DELETE", key, query: ["uploadId": id], accepting: [404], milliseconds: 2000)
    }
  }
}
