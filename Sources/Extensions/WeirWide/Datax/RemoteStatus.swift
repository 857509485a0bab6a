import WeirAnalytics
import WeirHost
import WeirTables

/// The status table at a Tablestore endpoint. It has the rows of `JobStatus`, with iterators as their checkpoints.
struct RemoteStatus {
  private let options: ReaderOptions
  private let client: TablestoreClient
  private let exists: Bool

  /// A checkpoint is this word, then `shard:iterator` in Base64 for each shard, with `;` between.
  static let checkpointMark = "remote"

  /// - Throws: `StatusTableMismatch` for a table with another key.
  init(_ options: ReaderOptions, _ client: TablestoreClient) throws {
    let (name, node) = options.statusTable
    let found = try node.reporting(as: .readFailed) { try client.describe(name, in: options.instance) }
    try JobStatus.checkKey(found?.schema, node)
    self.options = options
    self.client = client
    exists = found != nil
  }

  private var node: JobNode { options.statusTable.node }

  /// Makes the table if it is missing.
  func make() throws {
    guard !exists else { return }
    try node.reporting(as: .writeFailed) {
      do {
        _ = try client.send(.createTable) { request in
          request.add(1) { $0.addTableMeta(JobStatus.schema(options)) }
          request.add(2, readUnits: 0)
          request.add(3) { fields in
            fields.add(1, integer: JobStatus.keptMilliseconds / 1000)
            fields.add(2, integer: 1)
          }
        }
      } catch let error as TablestoreError where error.code == TablestoreError.existingTable.code {
        // Another job has made it, or an attempt whose response was lost.
        _ = try RemoteStatus(options, client)
      }
    }
  }

  private static func row(_ streamID: String, _ time: Int64) -> PlainWriter {
    var row = PlainWriter()
    for (name, value) in zip(JobStatus.keyNames, JobStatus.key(streamID, time)) {
      value.withOriginalBytes { row.addKey(Array(name.utf8), .text($0)) }
    }
    return row
  }

  /// The iterators that the remote job which ended at this job's start has stored; nil when there was no such job.
  func iterators(of streamID: String) throws -> [String: [UInt8]]? {
    guard exists else { return nil }
    var key = Self.row(streamID, options.start.time)
    key.endRow()
    let checkpoint: String? = try node.reporting(as: .readFailed) {
      let body = try client.send(.getRow) { request in
        request.add(1, text: options.statusTable.text)
        request.add(2, bytes: key.bytes)
        request.add(3, text: "Checkpoint")
        request.add(5, integer: 1)
      }
      return try TablestoreMessage.reading(body) { response in
        let row = try response.requiredBytes(2)
        guard !row.isEmpty, case .text(let bytes) = try PlainRow(row).cells.first?.value else { return nil }
        return String(decoding: bytes, as: UTF8.self)
      }
    }
    guard let parts = checkpoint?.split(separator: ";"), parts.first == Self.checkpointMark[...] else { return nil }
    var iterators: [String: [UInt8]] = [:]
    try node.reporting(as: .statusTableMismatch) {
      for part in parts.dropFirst() {
        let fields = try part.split(separator: ":", omittingEmptySubsequences: false).map {
          try Array($0.utf8).withUnsafeBufferPointer(Base64.decoded)
        }
        guard fields.count == 2 else {
          throw KernelError.value("the Checkpoint of the job that ended at \(options.start.time) is damaged")
        }
        iterators[String(decoding: fields[0], as: UTF8.self)] = fields[1]
      }
    }
    return iterators
  }

  func store(_ iterators: [String: [UInt8]], of streamID: String, sentCount: Int) throws {
    let parts = try iterators.map { try Array($0.key.utf8).base64 + ":" + $0.value.base64 }
    var row = Self.row(streamID, options.end.time)
    let checkpoint = ([Self.checkpointMark] + parts.sorted()).joined(separator: ";")
    JobStatus.forEachCell(options, sentCount: sentCount, checkpoint: checkpoint) {
      row.addAttribute(PlainCell(name: $0, value: $1))
    }
    row.endRow()
    _ = try node.reporting(as: .writeFailed) {
      try client.send(.putRow) { request in
        request.add(1, text: options.statusTable.text)
        request.add(2, bytes: row.bytes)
        request.add(3) { $0.add(1, integer: 0) }
      }
    }
  }
}
