import Synchronization
import WeirLog
import WeirTables

/// An image of all databases and streams, as records of the journal.
///
/// Databases and the options of their tables come first, then the head and the segments of each store, then the
/// streams and the views.
struct SiteImage {
  enum Part: UInt8 {
    /// The suspension and the horizons of a stream.
    case streamLimits = 32
    /// Since format 6: the rest of a stream's state, and the expired rows that queries see.
    case streamHistory, shownExpiredRows
    /// Since format 6: `rows` with the type of each column, because integers may be wider than usual.
    case typedRows
    /// Since format 6: `segments` with the location of each in a shared file.
    case sharedSegments = 48
    case database = 1, rows, lines, format2Stream, format2View, format2LostStream, stream, view, lostStream
    case retention, segments, topic, options
  }

  private let site: SeriesSite

  init(_ site: SeriesSite) { self.site = site }

  /// Rows of one record.
  private static let recordRows = 1 << 16

  // MARK: Writing

  /// - Parameter copies: by store, the copy that a flush is writing.
  /// - Precondition: streams have written everything that they owe.
  func snapshot(with copies: [ObjectIdentifier: RowStore] = [:]) throws -> ImageSnapshot {
    site.segments.noteSnapshot()
    let limits: [[UInt8]] = site.streams.filter(\.hasLimits).map(limitsRecord)
    let claims: [[UInt8]] = site.streams.compactMap(claimsRecord)
    let stores = site.databases.flatMap { database in
      database.members.compactMap { member in
        member.ownStore.map { store in
          ImageSnapshot.Store(
            database: database.name, table: member.name,
            copy: copies[ObjectIdentifier(store)] ?? RowStore(copying: store))
        }
      }
    }
    return ImageSnapshot(
      databases: site.databases.map(record) + site.databases.map(retentionRecord) + [optionsRecord()], stores: stores,
      others: try site.streams.map(record)
        + site.databases.flatMap(\.views).map(record)
        + site.lostStreams.map(record) + site.topics.map(record) + limits + claims
        + site.streams.map(historyRecord) + site.databases.flatMap(shownRowsRecords))
  }

  private static func encoder(_ part: Part) -> ByteEncoder {
    var encoder = ByteEncoder()
    encoder.add(JournalRecord.Kind.image.rawValue)
    encoder.add(part.rawValue)
    return encoder
  }

  static func write(_ store: ImageSnapshot.Store, _ add: ([UInt8]) throws -> Void) throws {
    let all = store.copy.orderedRows
    for first in stride(from: 0, to: all.count, by: SiteImage.recordRows) {
      let rows = RowNumbers((first..<min(first + SiteImage.recordRows, all.count)).map { all[$0] })
      var encoder = encoder(.typedRows)
      encoder.add(store.database)
      encoder.add(store.table)
      encoder.add(UInt64(rows.count))
      for column in store.copy.columns {
        encoder.add(StoredType(of: column))
        encoder.add(elements: try rows.elements(of: column))
      }
      try add(encoder.bytes)
    }
    var encoder = encoder(.lines)
    encoder.add(store.database)
    encoder.add(store.table)
    encoder.add(words: store.copy.lineLengths.map { Int64($0) })
    try add(encoder.bytes)
  }

  private func record(of database: SeriesDatabase) -> [UInt8] {
    var encoder = SiteImage.encoder(.database)
    encoder.add(database.name)
    encoder.add(database.precision.rawValue)
    encoder.add(database.created)
    encoder.add(word: database.syncDelay)
    let members = database.members
    encoder.add(UInt64(members.count))
    for member in members {
      switch member {
      case .family(let family):
        encoder.add(UInt8(0))
        encoder.add(family.name)
        encoder.add(family.created)
        encoder.add(isTrue: family.hasSecondKey)
        encoder.add(family.columns)
        encoder.add(family.tags)
        encoder.add(UInt64(family.members.count))
      case .table(let table):
        encoder.add(UInt8(table.family == nil ? 1 : 2))
        encoder.add(table.name)
        encoder.add(table.created)
        guard let family = table.family else {
          encoder.add(isTrue: table.hasSecondKey)
          encoder.add(table.columns)
          continue
        }
        encoder.add(family.name)
        encoder.add(UInt64(table.ordinal))
        encoder.add(UInt32(table.tags.count))
        for tag in table.tags { encoder.add(tag) }
      }
    }
    return encoder.bytes
  }

  private func retentionRecord(of database: SeriesDatabase) -> [UInt8] {
    var encoder = SiteImage.encoder(.retention)
    encoder.add(database.name)
    database.retention.save(&encoder)
    encoder.add(isTrue: database.hasReportedExpiredRows)
    return encoder.bytes
  }

  private func optionsRecord() -> [UInt8] {
    var encoder = SiteImage.encoder(.options)
    let positions: [SeriesEffect] = site.positions.withLock { $0.isEmpty ? [] : [.positions($0)] }
    encoder.add(site.databases.flatMap(\.optionEffects) + site.lifetimeEffects + positions)
    return encoder.bytes
  }

  /// The owners of a stream's subtables and its `openTicks`, as effects like the options of tables; nil without any.
  private func claimsRecord(of stream: SeriesStream) -> [UInt8]? {
    var effects: [SeriesEffect] = stream.openTicksEffects
    if let owners = stream.target.owners?.numbers, !owners.isEmpty {
      effects.append(.stream(stream.number, .claim(owners)))
    }
    guard !effects.isEmpty else { return nil }
    var encoder = SiteImage.encoder(.options)
    encoder.add(effects)
    return encoder.bytes
  }

  /// The manifest of a store; nil for one without segments.
  static func segmentRecord(of store: ImageSnapshot.Store) -> [UInt8]? {
    let views = store.copy.segments
    guard !views.isEmpty else { return nil }
    let hasShares = views.contains { $0.segment.summary.share != nil }
    var encoder = encoder(hasShares ? .sharedSegments : .segments)
    encoder.add(store.database)
    encoder.add(store.table)
    encoder.add(words: store.copy.lines.map(\.sealedTime))
    encoder.add(UInt64(views.count))
    for view in views { view.save(&encoder, withShare: hasShares) }
    return encoder.bytes
  }

  private func record(of stream: SeriesStream) throws -> [UInt8] {
    var encoder = SiteImage.encoder(.stream)
    // The site is locked, and a buffer that doubles would write each page of a large state twice.
    encoder.reserveCapacity(stream.core.byteCount)
    try StreamDefinition(stream).save(&encoder)
    stream.save(&encoder)
    encoder.add(stream.backlog)
    encoder.add(word: stream.evictedBefore)
    return encoder.bytes
  }

  private func limitsRecord(of stream: SeriesStream) -> [UInt8] {
    var encoder = SiteImage.encoder(.streamLimits)
    encoder.add(UInt64(stream.number))
    stream.saveLimits(&encoder)
    return encoder.bytes
  }

  private func historyRecord(of stream: SeriesStream) throws -> [UInt8] {
    var encoder = SiteImage.encoder(.streamHistory)
    encoder.add(UInt64(stream.number))
    try stream.saveHistory(&encoder)
    return encoder.bytes
  }

  private func shownRowsRecords(of database: SeriesDatabase) -> [[UInt8]] {
    database.members.compactMap { member in
      guard let shown = member.ownStore?.shownExpiredRows, !shown.isEmpty else { return nil }
      var encoder = SiteImage.encoder(.shownExpiredRows)
      encoder.add(database.name)
      encoder.add(member.name)
      encoder.add(UInt64(shown.count))
      for (table, rows) in shown.sorted(by: { $0.key < $1.key }) {
        encoder.add(UInt64(table))
        rows.times.save(&encoder)
        guard member.ownStore?.hasSecondKey == true else { continue }
        encoder.add(UInt64(rows.compositeKeys.count))
        for key in rows.compositeKeys.sorted() {
          encoder.add(key.time)
          encoder.add(key.second)
        }
      }
      return encoder.bytes
    }
  }

  private func record(of topic: SeriesTopic) -> [UInt8] {
    var encoder = SiteImage.encoder(.topic)
    topic.save(&encoder)
    return encoder.bytes
  }

  private func record(of view: SeriesView) -> [UInt8] {
    var encoder = SiteImage.encoder(.view)
    view.definition.save(&encoder)
    return encoder.bytes
  }

  private func record(of stream: SeriesSite.LostStream) -> [UInt8] {
    var encoder = SiteImage.encoder(.lostStream)
    encoder.add(stream.name)
    encoder.add(stream.message)
    stream.definition.save(&encoder)
    encoder.add(UInt64(stream.number))
    return encoder.bytes
  }

  // MARK: Reading

  /// Takes in one record.
  func restore(_ decoder: inout ByteDecoder) throws {
    let place = decoder.next
    switch Part(rawValue: try decoder.number()) {
    case .database: try restoreDatabase(&decoder)
    case .rows:
      let store = try store(&decoder)
      let count = try decoder.count()
      try store.restore(try store.columns.map { try decoder.elements(StoredType(of: $0), count: count) })
    case .typedRows:
      let store = try store(&decoder)
      let count = try decoder.count()
      try store.restore(try store.columns.map { _ in try decoder.elements(try decoder.storedType(), count: count) })
    case .lines:
      let store = try store(&decoder)
      store.arrange(try decoder.words().map { Int($0) })
      guard JournalLayout(format: site.replayedFormat).lacksExpiredRows, let database = site.database(store.database),
        database.hasReportedExpiredRows
      else { return }
      _ = store.showExpired(0..<store.count, before: database.firstTime(now: site.site.host.clock.wallNanoseconds()))
    case .retention:
      let database = try site.databaseInUse(try decoder.text())
      (database.retention, database.hasReportedExpiredRows) = (try Retention(saved: &decoder), try decoder.truth())
    case .shownExpiredRows:
      let store = try store(&decoder)
      for _ in 0..<(try decoder.count()) {
        let table = try decoder.count()
        var rows = ShownKeys(times: try SortedTimes(saved: &decoder))
        for _ in 0..<(store.hasSecondKey ? try decoder.count() : 0) {
          rows.compositeKeys.insert(RowKey(time: try decoder.number(), second: try decoder.scalar()))
        }
        store.shownExpiredRows[table] = rows
      }
    case .segments: try restoreSegments(&decoder, withShares: false)
    case .sharedSegments: try restoreSegments(&decoder, withShares: true)
    case .stream:
      let definition = try StreamDefinition(saved: &decoder)
      _ = try site.restoreStream(definition.stream, number: definition.number, try definition.bindings()) { stream in
        let now = site.site.host.clock.wallNanoseconds()
        try stream.restore(image: &decoder, format: site.replayedFormat, bytesMax: site.streamBytesMax, now: now)
      }
    case .streamHistory:
      guard let stream = site.network.stream(numbered: try decoder.count()) else { return }
      try stream.restoreHistory(&decoder)
      site.network.note(stream)
    case .streamLimits:
      let stream = site.network.stream(numbered: try decoder.count())
      try stream?.restoreLimits(image: &decoder, format: site.replayedFormat)
    case .format2Stream:
      _ = try site.restoreStream(try SavedStream(saved: &decoder), number: site.nextStreamNumber, BindingResults()) {
        try $0.assumeHistory(queued: try $0.restore(&decoder))
      }
    case .options: try site.apply(try decoder.states(SeriesEffect.self), isOfImage: true)
    case .topic: site.topics.append(try SeriesTopic(saved: &decoder))
    case .view: try restoreView(try JournalStatement(saved: &decoder))
    case .format2View: try restoreView(try JournalStatement(&decoder))
    case .lostStream:
      let (name, message, definition) = (try decoder.text(), try decoder.text(), try JournalStatement(saved: &decoder))
      site.lostStreams.append(.init(number: try decoder.count(), name: name, definition: definition, message: message))
    case .format2LostStream:
      let (name, message, definition) = (try decoder.text(), try decoder.text(), try JournalStatement(&decoder))
      site.lostStreams.append(
        .init(number: site.nextStreamNumber, name: name, definition: definition, message: message))
    case nil: throw place.damaged("there is no such part of an image")
    }
  }

  private func restoreSegments(_ decoder: inout ByteDecoder, withShares: Bool) throws {
    let store = try store(&decoder)
    // Replay may have flushed the head of the image already.
    for (table, time) in zip(store.lines.indices, try decoder.words()) {
      store.setSealedTime(max(time, store.lines[table].sealedTime), of: table)
    }
    let views = try (0..<decoder.count()).compactMap { _ in
      try SegmentView(saved: &decoder, withShare: withShares, in: site.segments)
    }
    if store.segments.isEmpty { store.segments = views } else { store.add(views: views) }
  }

  private func restoreView(_ definition: JournalStatement) throws {
    let view = try site.view(definition)
    try site.databaseInUse(view.owner.database).setView(view, view.name)
  }

  private func store(_ decoder: inout ByteDecoder) throws -> RowStore {
    let place = decoder.next
    let (database, table) = (try decoder.text(), try decoder.text())
    let found = site.database(database)
    guard let store = found?.table(table)?.store ?? found?.superTable(table)?.store else {
      throw place.damaged("there is no table \(database).\(table)")
    }
    return store
  }

  private func restoreDatabase(_ decoder: inout ByteDecoder) throws {
    let name = try decoder.text()
    let place = decoder.next
    guard let precision = TimePrecision(rawValue: try decoder.text()) else { throw place.damaged("no precision") }
    let created = try decoder.number(Int64.self)
    let database = SeriesDatabase(name, precision: precision, created: created, syncDelay: try decoder.word())
    site.add(database)
    for _ in 0..<(try decoder.count()) {
      let place = decoder.next
      let kind = try decoder.number(UInt8.self)
      let (name, created) = (try decoder.text(), try decoder.number(Int64.self))
      switch kind {
      case 0:
        let hasSecondKey = try decoder.truth()
        let (columns, tags): ([SeriesColumn], [SeriesColumn]) = (try decoder.states(), try decoder.states())
        let family = try SuperTable(
          name, in: database, columns: columns, tags: tags, hasSecondKey: hasSecondKey, created: created)
        family.reserveMembers(try decoder.count())
        database.add(family)
      case 1:
        let hasSecondKey = try decoder.truth()
        database.add(
          try SeriesTable(
            name, in: database, columns: try decoder.states(), hasSecondKey: hasSecondKey, created: created))
      default:
        guard let family = database.superTable(try decoder.text()) else { throw place.damaged("a child has no family") }
        let ordinal = try decoder.count()
        var tags: [Scalar] = []
        for _ in 0..<(try decoder.number(UInt32.self)) { tags.append(try decoder.scalar()) }
        guard ordinal < family.members.count else { throw place.damaged("a child has a wrong number") }
        database.add(family.restoreChild(name, at: ordinal, tags: tags, created: created))
      }
    }
  }
}
