import WeirHost
import WeirRuntime

/// One run of a job: the checks, the export, and last the status.
package final class DataxJob {
  private let session: SessionContext
  private let isStrict: Bool
  private let notify: (String) -> Void
  private let options: ReaderOptions
  private let channelCount: Int
  private let source: any ChangeSource
  private let lines: ChangeLines
  private let chain: TransformerChain
  private let writer: any JobWriter
  private let writerNode: JobNode
  private let fileWarnings: [DataxError]

  /// Each channel of `txtfilewriter` makes a file.
  private static let channelsMax: Int64 = 1024

  /// Checks the job. Nothing is written yet.
  /// - Parameters:
  ///   - isStrict: warnings about jobs that DataX refuses are errors.
  ///   - transport: reaches the job's `endpoint`; nil for the wide tables of the home.
  /// - Throws: `DataxError`
  package init(
    _ file: JobFile, in session: SessionContext, console: DataxConsole, isStrict: Bool,
    transport: (any TablestoreTransport)? = nil
  ) throws {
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
    if let transport {
      source = try RemoteChanges(options, transport, in: session)
    } else {
      source = try LocalChanges(options, in: session)
    }
    lines = ChangeLines(source.schema, hasSequence: options.hasSequence, rowColumns: options.rowColumns)
    chain = try TransformerChain(file, lines)
    var choice = WriterChoice(file, lines, session, console)
    writer = try writerNode.reporting(as: .writeFailed) { try choice.writer() }
    fileWarnings = warnings + file.warnings + chain.warnings + choice.warnings
    guard !WideSite.of(session).store.home.isReadOnly else {
      throw options.statusTable.node.error(.readOnly, "a job writes its status, so it cannot run with --read-only")
    }
  }

  /// Exports the changes. A job that fails stores no status.
  /// - Parameter keepsLines: whether the outcome has all lines as a table.
  /// - Throws: `DataxError`, `.interrupted`
  package func run(keepsLines: Bool = false) throws -> DataxOutcome {
    var outcome = DataxOutcome(startTime: session.host.clock.wallMicroseconds())
    let start = try source.open(now: outcome.startTime)
    do {
      outcome.isResumed = start.isResumed
      outcome.warnings = try announce(rangeWarnings(start, now: outcome.startTime) + fileWarnings)
      outcome = try export(keepsLines ? try LineColumns(lines) : nil, outcome)
    } catch {
      try source.close(hasSucceeded: false)
      throw error
    }
    try source.close(hasSucceeded: true)
    outcome.endTime = session.host.clock.wallMicroseconds()
    return outcome
  }

  private func export(_ kept: LineColumns?, _ outcome: DataxOutcome) throws -> DataxOutcome {
    try source.prepare()
    let export = ChangeExport(lines, chain, writer, kept: kept, outcome)
    try writerNode.reporting(as: .writeFailed) {
      defer { writer.close() }
      try writer.begin()
      for channel in 0..<channelCount {
        try writer.beginChannel()
        try source.read(channel: channel, of: channelCount, into: export)
      }
      var warnings = expiryWarnings(export.expiredShards, "changes may have expired during the job")
      try refuseIfStrict(warnings)
      if let warning = try chain.finish() {
        warnings.append(warning)
        export.outcome.dirtyCount = chain.dirtyCount
      }
      export.outcome.warnings += show(warnings + writer.lineWarnings)
      try writer.finish()
    }
    export.outcome.lines = try kept?.snapshot()
    try source.commit(sentCount: export.outcome.sentCount)
    return export.outcome
  }

  // MARK: Warnings

  private func rangeWarnings(_ log: ChangeStart, now: Int64) -> [DataxError] {
    var warnings: [DataxError] = []
    let (start, end, minute) = (options.start, options.end, Int64(60_000))
    if start.time < now / 1000 - Int64(log.hours) * 60 * minute + 10 * minute {
      let reason = "DataX refuses a start that is older than the log's \(log.hours) hours less 10 minutes"
      warnings.append(start.node.error(.startTooOld, reason))
    }
    if end.time > now / 1000 - 5 * minute {
      warnings.append(end.node.error(.endTooRecent, "DataX refuses an end that is not at least 5 minutes ago"))
    }
    return warnings + expiryWarnings(log.expiredShards, "changes after the stored position have expired")
  }

  private func expiryWarnings(_ shards: [String], _ reason: String) -> [DataxError] {
    shards.isEmpty ? [] : [options.start.node.error(.changesExpired, "\(reason) in \(shards.joined(separator: ", "))")]
  }

  private func refuseIfStrict(_ warnings: [DataxError]) throws {
    if isStrict, let refused = warnings.first(where: \.kind.isRefusedByDataX) { throw refused }
  }

  /// Shows where the data come from, and the warnings.
  /// - Returns: the texts of the warnings.
  private func announce(_ warnings: [DataxError]) throws -> [String] {
    try refuseIfStrict(warnings)
    notify("weir: reading " + source.origin)
    return show(warnings)
  }

  private func show(_ warnings: [DataxError]) -> [String] {
    for warning in warnings { notify("warning: " + warning.warningText) }
    return warnings.map(\.warningText)
  }
}
