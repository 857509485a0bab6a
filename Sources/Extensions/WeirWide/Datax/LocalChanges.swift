import WeirHost
import WeirRuntime

/// The change log of a wide table in the home.
final class LocalChanges: ChangeSource {
  private let options: ReaderOptions
  private let site: WideSite
  private let table: WideTable
  private var status: JobStatus
  private var streamID = ""
  private var shards: [ShardFiles] = []
  private var positions: [ChangePosition] = []
  /// The times of the records to export, and of the oldest that is kept; in microseconds.
  private var range: Range<Int64> = 0..<0
  private var cutoff: Int64 = 0

  init(_ options: ReaderOptions, in session: SessionContext) throws {
    let site = WideSite.of(session)
    let (name, node) = options.dataTable
    table = try node.reporting(as: .readFailed) {
      guard let table = try site.find(name, in: options.instance) else {
        throw node.error(.dataTableMissing, try site.store.missingText(name, in: options.instance))
      }
      // The job reads its status, and writes it at its end.
      _ = try site.store.home.open()
      guard try table.manifest.changelog.hours > 0 else { throw Self.disabled(table, node) }
      return table
    }
    status = try JobStatus(options, in: session)
    self.options = options
    self.site = site
  }

  private static func disabled(_ table: WideTable, _ node: JobNode) -> DataxError {
    node.error(.streamDisabled, "the change log of `\(table.schema.name)` is off; switch it on: \(table.switchOnHint)")
  }

  var schema: WideSchema { table.schema }

  var origin: String {
    "the wide table `\(table.publishedName)` in '\(site.store.home.directory)'; no endpoint is contacted"
  }

  func open(now: Int64) throws -> ChangeStart {
    let log = try retrying { try table.beginReading() }
    shards = log.shards
    do { return try findStart(log.settings, now: now) } catch {
      table.endReading()
      throw error
    }
  }

  private func findStart(_ settings: ChangelogSettings, now: Int64) throws -> ChangeStart {
    guard settings.hours > 0 else { throw Self.disabled(table, options.dataTable.node) }
    streamID = settings.streamID(of: schema)
    cutoff = settings.cutoff(at: now)
    // Positions after the end of the log belong to an earlier table, made at the same simulated time.
    let stored = try status.positions(of: streamID).flatMap { positions in
      positions.count == shards.count && zip(positions, shards).allSatisfy { $0.time <= $1.lastTime } ? positions : nil
    }
    positions = stored ?? shards.map { _ in ChangePosition() }
    // The positions never pass the end, so the next job notices changes that expired after it.
    let end = max(options.end.time.clampedProduct(1000), settings.startTime)
    range = min(max(cutoff, stored == nil ? options.start.time.clampedProduct(1000) : 0), end)..<end
    let expired = try (stored ?? []).indices.filter { shard in
      let cursor = ChangeCursor(shards[shard], after: positions[shard])
      return try shards[shard].logTimes.first ?? 0 > positions[shard].time
        || retrying { try cursor.next(before: cutoff) != nil }
    }
    return ChangeStart(
      hours: settings.hours, isResumed: stored != nil, expiredShards: expired.map(WideSchema.shardName))
  }

  func prepare() throws { try status.make() }

  func read(channel: Int, of channelCount: Int, into export: ChangeExport) throws {
    for shard in stride(from: channel, to: shards.count, by: channelCount) {
      let cursor = ChangeCursor(shards[shard], after: positions[shard], earliest: range.lowerBound)
      var count = 0
      while let record = try retrying({ try cursor.next(before: range.upperBound) }) {
        try Interruption.check(atRow: count)
        count += 1
        if record.time >= cutoff { export.outcome.scannedCount += 1 }
        if record.time >= range.lowerBound { try export.add(record, shard: shard) }
      }
      positions[shard] = cursor.position
    }
  }

  func commit(sentCount: Int) throws {
    // A stored position must not be ahead of the log after a power failure.
    try options.dataTable.node.reporting(as: .writeFailed) { try table.sync(includesOlder: true) }
    try status.store(positions, of: streamID, sentCount: sentCount)
  }

  func close(hasSucceeded: Bool) throws {
    table.endReading()
    if hasSucceeded, table.exists { try table.dropExpiredFiles(at: site) }
  }

  // MARK: Retries

  /// Repeats a read of the log that the disk has refused. A damaged or missing file is not read again.
  /// - Throws: `ReadFailed`, `.interrupted`
  @inline(__always)
  private func retrying<Value>(_ read: () throws -> Value) throws -> Value {
    var retries = RetryPolicy(retriesMax: options.retriesMax, on: site.host.clock)
    while true {
      do { return try read() } catch { try pause(after: error, &retries) }
    }
  }

  private func pause(after error: any Error, _ retries: inout RetryPolicy) throws {
    let node = options.dataTable.node
    try node.reporting(as: .readFailed) {
      guard (error as? HostError)?.isMissingFile == false else { throw error }
    }
    guard try retries.allowsAnother() else {
      throw node.error(.readFailed, "\(error), after \(retries.retryCount) retries")
    }
  }
}
