import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

/// The rows of a status table: one for each finished job, under the stream id and the job's end time.
struct JobStatus {
  private let options: ReaderOptions
  private let session: SessionContext
  /// Nil until the table is made.
  private var table: WideTable?

  static let keyNames = ["StreamId", "StatusType", "StatusValue"]
  private static let statusType = "DataxJobDesc"
  private static let checkpointVersion: UInt32 = 1
  static let keptMilliseconds: Int64 = 30 * 86_400_000

  /// - Throws: `StatusTableMismatch` for a table with another key.
  init(_ options: ReaderOptions, in session: SessionContext) throws {
    (self.options, self.session) = (options, session)
    table = try node.reporting(as: .readFailed) {
      try WideSite.of(session).find(options.statusTable.text, in: options.instance)
    }
    try Self.checkKey(table?.schema, node)
  }

  private var node: JobNode { options.statusTable.node }

  /// - Parameter schema: nil for a missing table.
  static func checkKey(_ schema: WideSchema?, _ node: JobNode) throws {
    guard let schema, schema.keyNames != keyNames || schema.keyTypes.contains(where: { $0 != .string }) else { return }
    let key = zip(schema.keyNames, schema.keyTypes).map { "\($0) \($1.name)" }.joined(separator: ", ")
    throw node.error(
      .statusTableMismatch,
      "`\(schema.name)` has the key (\(key)), a status table has StreamId, StatusType and StatusValue, all STRING")
  }

  static func schema(_ options: ReaderOptions) -> WideSchema {
    WideSchema(
      instance: options.instance, name: options.statusTable.text, keyNames: keyNames,
      keyTypes: [.string, .string, .string])
  }

  /// Makes the table if it is missing.
  mutating func make() throws {
    table = try node.reporting(as: .writeFailed) {
      try WideSite.of(session).make(Self.schema(options), WideOptions(), logHours: 0).table
    }
    try Self.checkKey(table?.schema, node)
  }

  static func key(_ streamID: String, _ time: Int64) -> [String] {
    let digits = String(time)
    return [streamID, statusType, String(repeating: " ", count: max(0, 16 - digits.count)) + digits]
  }

  /// The partitions' rows whose leading columns have these values.
  private func rows(_ values: [String]) throws -> [any PartitionRows] {
    guard let table else { return [] }
    let bounds = try values.enumerated().map { ColumnBound(column: $0, .among(try StringVector([$1]))) }
    let view = try table.partitions().narrowed(to: bounds)
    return try view.all.map(view.open).filter { $0.rowCount > 0 }
  }

  // MARK: Checkpoints

  /// The positions that the local job which ended at this job's start has stored; nil when there was no such job.
  func positions(of streamID: String) throws -> [ChangePosition]? {
    let text = try node.reporting(as: .readFailed) {
      try rows(Self.key(streamID, options.start.time) + ["Checkpoint"]).first?.column(5).cell(at: 0).text
    }
    guard let text, !text.hasPrefix(RemoteStatus.checkpointMark) else { return nil }
    return try positions(in: text)
  }

  /// A checkpoint is the format's version, then the position in each partition, with `;` between.
  private static func checkpoint(_ positions: [ChangePosition]) -> String {
    ([String(checkpointVersion)] + positions.map(\.text)).joined(separator: ";")
  }

  private func positions(in checkpoint: String) throws -> [ChangePosition] {
    let parts = checkpoint.split(separator: ";")
    let mismatch = { (reason: String) in
      node.error(.statusTableMismatch, "the Checkpoint of the job that ended at \(options.start.time) \(reason)")
    }
    guard let version = parts.first.flatMap({ UInt32($0) }), parts.count > 1 else { throw mismatch("is damaged") }
    guard version <= Self.checkpointVersion else { throw mismatch("was written by a newer Weir") }
    return try parts.dropFirst().map { part in
      guard let position = ChangePosition(part) else { throw mismatch("is damaged") }
      return position
    }
  }

  // MARK: Writing

  /// Deletes the rows of old jobs, and stores this job's row durably.
  func store(_ positions: [ChangePosition], of streamID: String, sentCount: Int) throws {
    guard let table else { return }
    try node.reporting(as: .writeFailed) {
      for key in try expiredKeys() {
        var record = record(.delete, key)
        try table.write(&record, at: WideSite.of(session))
      }
      var record = record(.put, Self.key(streamID, options.end.time))
      Self.forEachCell(options, sentCount: sentCount, checkpoint: Self.checkpoint(positions)) { record.addCell($0, $1) }
      try table.write(&record, at: WideSite.of(session))
      try table.sync()
    }
  }

  /// Calls `body` with the name and the value of each column of a job's row.
  static func forEachCell(
    _ options: ReaderOptions, sentCount: Int, checkpoint: String, _ body: (TextBytes, ColumnValue) -> Void
  ) {
    func add(_ name: String, _ value: ColumnValue) { name.withOriginalBytes { body($0, value) } }
    options.dataTable.text.withOriginalBytes { add("TableName", .text($0)) }
    add("StartTime", .integer(max(options.start.time, .min + 1)))
    add("EndTime", .integer(options.end.time))
    add("SendRecordCount", .integer(Int64(sentCount)))
    checkpoint.withOriginalBytes { add("Checkpoint", .text($0)) }
  }

  private func record(_ kind: WriteRecord.Kind, _ key: [String]) -> WriteBuilder {
    var record = WriteBuilder(kind, session.host.clock)
    for value in key { value.withOriginalBytes { record.bytes.add(.text($0)) } }
    return record
  }

  private func expiredKeys() throws -> [[String]] {
    let limit = Expiry.removalTime(at: session.host.clock.wallNanoseconds()) / 1_000_000 - Self.keptMilliseconds
    return try rows([]).flatMap { rows -> [[String]] in
      let versions = try rows.column(4)
      return try (0..<rows.rowCount).filter { versions.cell(at: $0).rawInteger < limit }.compactMap { row in
        let fields = try (0..<4).map { try rows.column($0).text(at: row) }
        return fields[1] == Self.statusType && fields[3] == "Checkpoint" ? Array(fields[..<3]) : nil
      }
    }
  }
}
