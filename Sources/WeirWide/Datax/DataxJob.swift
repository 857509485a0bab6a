import WeirHost
import WeirRuntime
import WeirTables

/// One run of a job: the checks, the export, and last the status.
package final class DataxJob {
  private let session: SessionContext
  private let isStrict: Bool
  private let notify: (String) -> Void
  private let options: ReaderOptions
  private let channelCount: Int
  private let table: WideTable
  private let status: JobStatus
  private let lines: ChangeLines
  private let chain: TransformerChain
  private let writer: any JobWriter
  private let writerNode: JobNode
  private let fileWarnings: [DataxError]

  /// Each channel of `txtfilewriter` makes a file.
  private static let channelsMax: Int64 = 1024

  /// Checks the job. Nothing is written yet.
  /// - Parameter isStrict: warnings about jobs that DataX refuses are errors.
  /// - Throws: `DataxError`
  package init(_ file: JobFile, in session: SessionContext, console: DataxConsole, isStrict: Bool) throws {
    (self.session, self.isStrict, writerNode) = (session, isStrict, file.writer.parameters)
    notify = console.notify ?? session.site.settings.notify
    guard file.reader.name == "otsstreamreader" else {
      throw file.reader.nameNode.error(.unknownPlugin, "the only reader is otsstreamreader, got '\(file.reader.name)'")
    }
    guard file.writer.name.hasSuffix("writer") else {
      throw file.writer.nameNode.error(
        .unknownPlugin, "the name of a writer ends in `writer`, as in streamwriter; got '\(file.writer.name)'")
    }
    options = try ReaderOptions(file, clock: session.host.clock)
    var warnings = options.warnings
    if file.speed.isEmpty {
      warnings.append(file.speed.error(.speedMissing, "DataX refuses a job without it; here there is one channel"))
    } else {
      _ = try file.speed.object()
    }
    let channel = file.isDataWorks ? file.speed["concurrent"].or(file.speed["channel"]) : file.speed["channel"]
    channelCount = Int(try channel.integer(in: 1...Self.channelsMax) ?? 1)
    table = try Self.dataTable(options, WideSite.of(session))
    status = try JobStatus(options, in: session)
    lines = ChangeLines(table.schema, hasSequence: options.hasSequence, rowColumns: options.rowColumns)
    chain = try TransformerChain(file, lines)
    var choice = WriterChoice(file, lines, session, console)
    writer = try writerNode.reporting(as: .writeFailed) { try choice.writer() }
    fileWarnings = warnings + file.warnings + chain.warnings + choice.warnings
    guard !WideSite.of(session).store.home.isReadOnly else {
      throw options.statusTable.node.error(.readOnly, "a job writes its status, so it cannot run with --read-only")
    }
  }

  private static func dataTable(_ options: ReaderOptions, _ site: WideSite) throws -> WideTable {
    let (name, node) = options.dataTable
    return try node.reporting(as: .readFailed) {
      guard let table = try site.find(name, in: options.instance) else {
        throw node.error(.dataTableMissing, try site.store.missingText(name, in: options.instance))
      }
      guard try table.changelogHours > 0 else { throw disabled(table, node) }
      return table
    }
  }

  private static func disabled(_ table: WideTable, _ node: JobNode) -> DataxError {
    node.error(.streamDisabled, "the change log of `\(table.schema.name)` is off; switch it on: \(table.switchOnHint)")
  }

  /// Exports the changes. A job that fails stores no status.
  /// - Parameter keepsLines: whether the outcome has all lines as a table.
  /// - Throws: `DataxError`, `.interrupted`
  package func run(keepsLines: Bool = false) throws -> DataxOutcome {
    var outcome = DataxOutcome(startTime: session.host.clock.wallMicroseconds())
    do {
      let log = try retrying { try table.beginReading() }
      defer { table.endReading() }
      guard log.settings.hours > 0 else { throw Self.disabled(table, options.dataTable.node) }
      try export(log.settings, log.shards, keepsLines ? try LineColumns(lines) : nil, &outcome)
    }
    if table.exists { try table.dropExpiredFiles(at: WideSite.of(session)) }
    outcome.endTime = session.host.clock.wallMicroseconds()
    return outcome
  }

  private func export(
    _ settings: ChangelogSettings, _ shards: [ShardFiles], _ kept: LineColumns?, _ outcome: inout DataxOutcome
  ) throws {
    let streamID = "\(table.schema.name)_\(settings.startTime)"
    let cutoff = settings.cutoff(at: outcome.startTime)
    var status = status
    // Positions after the end of the log belong to an earlier table, made at the same simulated time.
    let stored = try status.positions(of: streamID).flatMap { positions in
      positions.count == shards.count && zip(positions, shards).allSatisfy { $0.time <= $1.lastTime } ? positions : nil
    }
    outcome.isResumed = stored != nil
    outcome.warnings = try announce(try rangeWarnings(settings, shards, stored, now: outcome.startTime) + fileWarnings)
    try status.make()

    // The positions never pass the end, so the next job notices changes that expired after it.
    let end = max(options.end.time.clampedProduct(1000), settings.startTime)
    let first = min(max(cutoff, stored == nil ? options.start.time.clampedProduct(1000) : 0), end)
    var positions = stored ?? shards.map { _ in ChangePosition() }
    try writerNode.reporting(as: .writeFailed) {
      defer { writer.close() }
      try writer.begin()
      for channel in 0..<channelCount {
        try writer.beginChannel()
        for shard in stride(from: channel, to: shards.count, by: channelCount) {
          let cursor = ChangeCursor(shards[shard], after: positions[shard], earliest: first)
          try export(cursor, shard, first..<end, cutoff, kept, &outcome)
          positions[shard] = cursor.position
        }
      }
      if let warning = try chain.finish() {
        notify("warning: " + warning.warningText)
        outcome.warnings.append(warning.warningText)
        outcome.dirtyCount = chain.dirtyCount
      }
      try writer.finish()
    }
    outcome.lines = try kept?.snapshot()
    // A stored position must not be ahead of the log after a power failure.
    try options.dataTable.node.reporting(as: .writeFailed) { try table.sync(includesOlder: true) }
    try status.store(positions, of: streamID, sentCount: outcome.sentCount)
  }

  /// Exports the records of one partition in a range of microseconds.
  private func export(
    _ cursor: ChangeCursor, _ shard: Int, _ range: Range<Int64>, _ cutoff: Int64, _ kept: LineColumns?,
    _ outcome: inout DataxOutcome
  ) throws {
    var count = 0
    while let record = try retrying({ try cursor.next(before: range.upperBound) }) {
      try Interruption.check(atRow: count)
      count += 1
      if record.time >= cutoff { outcome.scannedCount += 1 }
      guard record.time >= range.lowerBound else { continue }
      outcome.sentCount += 1
      try lines.lines(of: record, shard: shard) { line in
        try chain.apply(to: line) { line in
          try writer.add(line)
          try kept?.add(line)
          outcome.count(line)
        }
      }
    }
  }

  // MARK: Warnings

  private func rangeWarnings(
    _ settings: ChangelogSettings, _ shards: [ShardFiles], _ stored: [ChangePosition]?, now: Int64
  ) throws -> [DataxError] {
    var warnings: [DataxError] = []
    let (start, end, minute) = (options.start, options.end, Int64(60_000))
    if start.time < now / 1000 - Int64(settings.hours) * 60 * minute + 10 * minute {
      let reason = "DataX refuses a start that is older than the log's \(settings.hours) hours less 10 minutes"
      warnings.append(start.node.error(.startTooOld, reason))
    }
    if end.time > now / 1000 - 5 * minute {
      warnings.append(end.node.error(.endTooRecent, "DataX refuses an end that is not at least 5 minutes ago"))
    }
    let expired = try zip(stored ?? [], shards).enumerated().filter { _, pair in
      let (position, files) = pair
      let cursor = ChangeCursor(files, after: position)
      return try files.logTimes.first ?? 0 > position.time
        || retrying { try cursor.next(before: settings.cutoff(at: now)) != nil }
    }
    if !expired.isEmpty {
      let names = expired.map { WideSchema.shardName($0.offset) }.joined(separator: ", ")
      warnings.append(start.node.error(.changesExpired, "changes after the stored position have expired in \(names)"))
    }
    return warnings
  }

  /// Shows where the data come from, and the warnings.
  /// - Returns: the texts of the warnings.
  private func announce(_ warnings: [DataxError]) throws -> [String] {
    if isStrict, let refused = warnings.first(where: \.kind.isRefusedByDataX) { throw refused }
    let home = WideSite.of(session).store.home.directory
    notify("weir: reading the wide table `\(table.publishedName)` in '\(home)'; no endpoint is contacted")
    for warning in warnings { notify("warning: " + warning.warningText) }
    return warnings.map(\.warningText)
  }

  // MARK: Retries

  /// Repeats a read of the log that the disk has refused. A damaged or missing file is not read again.
  /// - Throws: `ReadFailed`, `.interrupted`
  @inline(__always)
  private func retrying<Value>(_ read: () throws -> Value) throws -> Value {
    var attempt = 0
    while true {
      do { return try read() } catch { try pause(after: error, attempt) }
      attempt += 1
    }
  }

  private func pause(after error: any Error, _ attempt: Int) throws {
    let node = options.dataTable.node
    try node.reporting(as: .readFailed) {
      guard let refusal = error as? HostError, !refusal.isMissingFile else { throw error }
      guard attempt < options.retriesMax else { throw node.error(.readFailed, "\(refusal), after \(attempt) retries") }
    }
    session.host.clock.sleep(nanoseconds: min(100 << Int64(min(attempt, 7)), 10_000) * 1_000_000)
    try Interruption.check()
  }
}
