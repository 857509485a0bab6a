import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// Replays the readable records of a journal, drops the unreadable blocks of its segments, and writes a new journal.
///
/// The records of the image describe one instant, so a bad one is always skipped. Among the changes after the image,
/// the user chooses.
final class SeriesRescue {
  private let site: SeriesSite
  private let check: HomeCheck
  private let rescue: HomeRescue
  private let log: LogRescue
  private let losses = SeriesLosses()
  /// Set from the first skipped record on.
  private var filter: SkippedRecordFilter?
  private var isInImage = true
  private var hasImageGap = false
  /// The image records of a head, until the record that says which rows belong to which table.
  private var head: [(record: JournalRecord, table: String, rowCount: Int)] = []
  /// The tables whose heads the image has restored.
  private var restored: Set<String> = []
  private var harmedDatabases: Set<String> = []
  /// The bytes of each gap, and the time of the last change before it.
  private var gaps: [(bytes: [UInt8], isInImage: Bool, time: Int64?)] = []
  private var lastTime: Int64?
  /// Whether a gap that may have had changes lies directly before the next record.
  private var mayFollowLostChange = false

  init(_ site: SeriesSite, _ check: HomeCheck, _ rescue: HomeRescue) {
    self.site = site
    self.check = check
    self.rescue = rescue
    log = rescue.makeLogRescue()
    log.skipsBadRecords = true
    log.didFindGap = { [unowned self] in noteGap($0, isOpenEnded: $1) }
  }

  /// - Parameter gapAtEnd: the text for a loss of the last records that the journal itself does not show.
  func run(gapAtEnd: String?) throws {
    guard let home = site.home else { preconditionFailure("only a home can be rescued") }
    let folder = site.directory(home)
    try site.lock.withLock(on: .all) {
      var hasJournal = false
      site.isRead = true
      try site.topicLogs.open(in: home, clock: rescue.clock, tell: site.tell)
      try site.replaying(home) { hasJournal = try SeriesJournal.read(in: folder, on: home.disk, by: log, take) }
      site.segments.endReplay(removesItsFiles: false)
      if isInImage { endImage() }
      if let gapAtEnd { try log.noteGap(gapAtEnd) }
      if !hasJournal { rescue.report("lost with all tables, because \(rescue.reason)", of: SeriesCheck.owner) }
      reportGaps()
      losses.report(to: rescue)
      suspendStreams()
      let journal = try SeriesJournal.recreate(in: folder, on: home.disk)
      site.journal = journal
      try site.rewrite(journal)
    }
    if let error = site.close().first { throw KernelError(.io, error.text) }
    // The directory is about to be moved.
    site.lock.withLock(on: .all) { site.journal = nil }
  }

  private func noteGap(_ bytes: [UInt8], isOpenEnded: Bool) {
    gaps.append((bytes, isInImage, lastTime))
    hasImageGap = hasImageGap || isInImage
    mayFollowLostChange = !isInImage || isOpenEnded
  }

  private func take(_ record: JournalRecord, at place: FilePlace, format: Int) throws {
    let followsGap = exchange(&mayFollowLostChange, with: false)
    if case .image(let bytes, _) = record { return try takeImage(record, bytes, at: place, format: format) }
    if isInImage { endImage() }
    if case .imageEnd = record { return try site.replay(record, at: place, format: format) }
    if followsGap {
      // The gap may have begun in the image, where the log does not stop by itself.
      if !rescue.skipsBadRecords { log.stop() }
      if log.isKeeping { skipGap() }
    }
    guard case .effects(let effects, let now) = record else {
      guard log.isKeeping, let reason = try check.failure(of: { try site.replay(record, at: place, format: format) })
      else { return }
      return rescue.report("lost a statement, because \(reason)", of: SeriesCheck.owner)
    }
    guard log.isKeeping else { return effects.forEach { losses.note($0, at: site) } }
    lastTime = now
    // After a gap, one effect of a record may fail without the others.
    for group in gaps.isEmpty ? [effects] : effects.map({ [$0] }) {
      let reason = try check.failure {
        let fitting = try filter.map { try $0.effects(for: group[0], losses) } ?? group
        try site.replay(.effects(fitting, now: now), at: place, format: format)
      }
      guard reason == nil else {
        for effect in group { losses.note(effect, at: site) }
        if gaps.isEmpty { try log.noteGap(reason ?? "", isOpenEnded: false) }
        continue
      }
      for case .addSegments(let path, let added, _) in group {
        try rescueSegments(of: path, among: added.map(\.number))
      }
    }
  }

  private func skipGap() {
    filter = filter ?? SkippedRecordFilter(site)
    filter?.noteGap()
    harmedDatabases.formUnion(site.databases.map(\.name))
    suspendStreams()
  }

  // MARK: The image

  private func takeImage(_ record: JournalRecord, _ bytes: [UInt8], at place: FilePlace, format: Int) throws {
    var table: SeriesPath?
    let reason = try check.failure {
      try bytes.withUnsafeBytes { bytes in
        var decoder = ByteDecoder(bytes, at: place)
        let part = SiteImage.Part(rawValue: try decoder.number())
        guard [.rows, .typedRows, .lines, .segments, .sharedSegments].contains(part) else {
          return try site.replay(record, at: place, format: format)
        }
        let path = SeriesPath(try decoder.text(), try decoder.text())
        table = path
        head.removeAll { $0.table != path.description }
        if part == .lines {
          guard try decoder.words().reduce(0, +) == head.reduce(0, { $0 + $1.rowCount }) else { return }
          for one in head.map(\.record) + [record] { try site.replay(one, at: place, format: format) }
          restored.insert(path.description)
        } else if part == .rows || part == .typedRows {
          head.append((record, path.description, try decoder.count()))
        } else {
          try site.replay(record, at: place, format: format)
          try rescueSegments(of: path, among: nil)
        }
      }
    }
    guard let reason else { return }
    hasImageGap = true
    guard let table, site.found(table) == nil else {
      return rescue.report("lost a definition or options, because \(reason)", of: SeriesCheck.owner)
    }
    losses.note("its definition and all its rows", of: table)
  }

  private var tables: [SeriesPath] {
    site.databases.flatMap { database in
      database.members.filter { $0.ownStore != nil }.map { SeriesPath(database.name, $0.name) }
    }
  }

  private func endImage() {
    isInImage = false
    head = []
    log.skipsBadRecords = rescue.skipsBadRecords
    for table in tables where !restored.contains(table.description) {
      losses.note("the rows that the last flush left in the journal, if it had any", of: table)
    }
    if hasImageGap { harmedDatabases.formUnion(site.databases.map(\.name)) }
    suspendStreams()
  }

  // MARK: Segments

  /// Moves the readable rows of damaged segments to the head.
  /// - Parameter numbers: the files to check; nil for all.
  private func rescueSegments(of path: SeriesPath, among numbers: [Int]?) throws {
    guard let table = site.found(path) else { return }
    let store = table.store
    let count = store.segments.count
    for var view in store.segments where numbers?.contains(view.segment.summary.number) ?? true {
      guard let reason = try check.failure(of: { try view.segment.index().file.verify() }) else { continue }
      store.segments.removeAll { $0.segment === view.segment }
      var lostCount = view.liveCount
      var times = [view.times.lowerBound, view.times.upperBound]
      if try check.failure(of: { _ = try view.segment.index() }) == nil {
        let index = try view.segment.index()
        times = []
        for first in stride(from: 0, to: index.file.rowCount, by: SegmentFile.blockRows) {
          let rows = first..<min(first + SegmentFile.blockRows, index.file.rowCount)
          guard try check.failure(of: { try index.file.verify(rows: rows) }) != nil else { continue }
          view.markDead(view.liveRows(in: rows))
          times += index.times(around: rows)
        }
        try store.addRows(of: view)
        lostCount -= view.liveCount
      }
      let range = SeriesCheck.text(of: (times.min() ?? 0)...(times.max() ?? 0), table.database.precision)
      losses.note("\(lostCount) flushed rows \(range), because \(reason)", of: path)
    }
    guard store.segments.count < count else { return }
    for (line, time) in try store.lastSealedTimes(of: Array(store.lines.indices)).enumerated() {
      store.setSealedTime(time, of: line)
    }
    harmedDatabases.insert(path.database)
  }

  // MARK: The report

  /// The state of a stream must not refer to rows that its tables have lost.
  private func suspendStreams() {
    for stream in site.streams where stream.suspension == nil && harmedDatabases.contains(where: stream.depends(on:)) {
      stream.suspend(because: "`weir recover` has found damage in its database", now: site.now)
      site.network.findNeeds()
      site.network.note(stream)
      rescue.report(
        "is suspended; `resume stream` rebuilds it from the remaining rows", of: "the stream \(stream.name)")
    }
  }

  private func reportGaps() {
    guard !gaps.isEmpty else { return }
    let isOfImage = gaps.allSatisfy(\.isInImage) && log.isKeeping && filter == nil
    let image = "; that part lists segments, options, streams, views and topics, so some of them may be lost"
    rescue.report(
      (isOfImage ? log.gaps.joined(separator: "; ") : log.summary) + (hasImageGap ? image : ""), of: SeriesCheck.owner)
    for gap in gaps {
      // The name of its table is usually still readable in a bad record.
      let named = tables.filter { path in
        var encoder = ByteEncoder()
        encoder.add(path.database)
        encoder.add(path.name)
        return gap.bytes.indices.contains { gap.bytes[$0...].starts(with: encoder.bytes) }
      }
      let time = gap.time.map { Cell.integer($0 / 1_000_000, .timestamp).text + " UTC" } ?? "the last flush"
      let loss = gap.isInImage ? "rows of any time" : "changes that were made after \(time)"
      for table in named { rescue.report("a bad record names it, so it has lost \(loss)", of: "the table \(table)") }
      let known = Set(named.map(\.description))
      let others = tables.map(\.description).filter { !known.contains($0) }
      // A record may change several tables, and the damage may have hit any of their names.
      guard !others.isEmpty else { continue }
      rescue.report("these tables may have lost \(loss): \(others.joined(separator: ", "))", of: SeriesCheck.owner)
    }
  }
}
