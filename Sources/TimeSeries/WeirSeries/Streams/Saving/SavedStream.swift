import WeirLog
import WeirTables

/// What a stream is made of again: its statement, and what it has found or made when the statement ran.
struct SavedStream: SavedState {
  var definition: JournalStatement
  let created: Int64
  /// The table that it reads. Where that was dropped, the stream has no source that others see.
  let sourceDatabase: String
  let sourceName: String
  let isAttached: Bool
  let readsFamily: Bool
  let precision: TimePrecision
  let hasSecondKey: Bool
  let columns: [SeriesColumn]
  let tags: [SeriesColumn]
  let targetDatabase: String
  let targetName: String
  /// For each column of the target the output column that it takes.
  let targetSources: [Int?]
  let targetTags: [StreamTarget.Tag]

  init(_ stream: SeriesStream) {
    let source = stream.source
    (definition, created) = (stream.definition, stream.created)
    sourceDatabase = source.database
    sourceName = source.name
    isAttached = source.isAttached
    readsFamily = source.family != nil
    (precision, hasSecondKey) = (source.source.precision, source.store.hasSecondKey)
    let all = source.source.columns.dropLast().map { SeriesColumn(name: $0.name, type: $0.type) }
    (columns, tags) = (Array(all.prefix(source.source.valueCount)), Array(all.dropFirst(source.source.valueCount)))
    (targetDatabase, targetName) = (stream.targetDatabase, stream.targetName)
    (targetSources, targetTags) = (stream.target.sources, stream.target.tags)
  }

  func save(_ encoder: inout ByteEncoder) {
    definition.encode(into: &encoder)
    encoder.add(created)
    encoder.add(sourceDatabase)
    encoder.add(sourceName)
    for flag in [isAttached, readsFamily, hasSecondKey] { encoder.add(isTrue: flag) }
    encoder.add(precision.rawValue)
    encoder.add(columns)
    encoder.add(tags)
    encoder.add(targetDatabase)
    encoder.add(targetName)
    encoder.add(words: targetSources.map { Int64($0 ?? -1) })
    encoder.add(
      words: targetTags.map { tag in
        switch tag {
        case .null: -1
        case .groupNumber: -2
        case .key(let index): Int64(index)
        case .computed(let index): -3 - Int64(index)
        }
      })
  }

  init(saved decoder: inout ByteDecoder) throws {
    definition = try JournalStatement(&decoder)
    created = try decoder.number()
    (sourceDatabase, sourceName) = (try decoder.text(), try decoder.text())
    (isAttached, readsFamily, hasSecondKey) = (try decoder.truth(), try decoder.truth(), try decoder.truth())
    let place = decoder.next
    guard let precision = TimePrecision(rawValue: try decoder.text()) else { throw place.damaged("no precision") }
    self.precision = precision
    (columns, tags) = (try decoder.states(), try decoder.states())
    (targetDatabase, targetName) = (try decoder.text(), try decoder.text())
    targetSources = try decoder.words().map { $0 < 0 ? nil : Int($0) }
    targetTags = try decoder.words().map { word in
      switch word {
      case -1: .null
      case -2: .groupNumber
      case ..<0: .computed(Int(-3 - word))
      default: .key(Int(word))
      }
    }
  }

  /// The source with the columns that it had when the stream was made.
  func source(in site: any StreamSite, alias: String?) throws -> SeriesSource {
    let database = site.database(sourceDatabase)
    if readsFamily {
      let family = try (isAttached ? database?.superTable(sourceName) : nil) ?? droppedFamily()
      return SeriesSource(family, columns, tags, name: alias)
    }
    if isAttached, let table = database?.table(sourceName) { return SeriesSource(table, columns, tags, name: alias) }
    if tags.isEmpty {
      let table = try SeriesTable(
        sourceName, in: droppedDatabase, columns: columns, hasSecondKey: hasSecondKey, created: 0)
      return SeriesSource(table, columns, tags, name: alias)
    }
    let values = [Scalar](repeating: .null, count: tags.count)
    return SeriesSource(
      try droppedFamily().addChild(sourceName, tags: values, created: 0), columns, tags, name: alias)
  }

  /// The table that it writes to; that of a stream which only notifies is nowhere else.
  func destination(in site: any StreamSite) throws -> StreamTarget.Destination {
    let database = site.database(targetDatabase)
    if targetName.isEmpty { return .table(try SeriesTable.hidden(in: database ?? droppedDatabase)) }
    if let family = database?.superTable(targetName) { return .family(family) }
    if let table = database?.table(targetName) { return .table(table) }
    throw KernelError(.io, "the target \(targetDatabase).\(targetName) of a stream is missing")
  }

  private var droppedDatabase: SeriesDatabase {
    SeriesDatabase(sourceDatabase, precision: precision, created: 0, syncDelay: nil)
  }

  private func droppedFamily() throws -> SuperTable {
    try SuperTable(
      sourceName, in: droppedDatabase, columns: columns, tags: tags, hasSecondKey: hasSecondKey, created: 0)
  }
}

extension SeriesStream {
  /// Since format 9: the bit of `hasPresentRowRules` among the flags.
  private static let rowRulesFlag: UInt8 = 0x80

  func save(_ encoder: inout ByteEncoder) {
    let rules: UInt8 = hasPresentRowRules ? Self.rowRulesFlag : 0
    encoder.add(rules | deviations.rawValue << 1 | (isPaused ? 1 : 0))
    // Earlier formats have the input of a pause here.
    encoder.add(UInt64(0))
    untreated.save(&encoder)
    core.save(&encoder)
  }

  /// Restores the rest of its record in an image. A state that does not fit into memory suspends the stream.
  func restore(image decoder: inout ByteDecoder, format: Int, bytesMax: Int, now: Int64) throws {
    var skipped = decoder
    try restoreFlags(&skipped)
    let state = try skipped.rest()
    let isRestored = try restoring(bytes: state.count, bytesMax: bytesMax, now: now) {
      let queued = try restore(&decoder)
      restoreBacklog(try decoder.states())
      evictedBefore = try decoder.word()
      if JournalLayout(format: format).lacksStreamHistory { try assumeHistory(queued: queued) }
    }
    // The state may have had input without output. It ends with the length of an empty backlog and one more word.
    if !isRestored, isPaused || state.dropLast(8).suffix(8).contains(where: { $0 != 0 }) { unwrittenFrom = .min }
  }

  private func restoreFlags(_ decoder: inout ByteDecoder) throws {
    let flags = try decoder.number(UInt8.self)
    deviations = Deviations(rawValue: (flags & ~Self.rowRulesFlag) >> 1)
    hasPresentRowRules = flags & Self.rowRulesFlag != 0
    if flags & 1 == 1 { beginPause() }
  }

  /// - Returns: the input of a pause, in earlier formats.
  func restore(_ decoder: inout ByteDecoder) throws -> [(input: StreamInput, now: Int64)] {
    try restoreFlags(&decoder)
    let queued = try (0..<decoder.count()).map { _ in
      let now = try decoder.number(Int64.self)
      return (input: try StreamInput(saved: &decoder), now: now)
    }
    untreated = try LateRows(saved: &decoder)
    try core.restore(&decoder)
    return queued
  }
}
