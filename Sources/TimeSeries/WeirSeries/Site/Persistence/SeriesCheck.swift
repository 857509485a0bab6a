import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// Checks the time-series databases of a home. It finds their segments in the records of the journal, without a replay,
/// so a backup needs no memory for a second set of tables.
package final class SeriesCheck {
  /// Runs its last argument with a new site for a home.
  package typealias Opener = (_ home: String, _ isReadOnly: Bool, (SeriesSite) throws -> Void) throws -> Void

  static let owner = "the time-series databases"

  private let check: HomeCheck
  private let folder: String
  private var precisions: [String: TimePrecision] = [:]
  /// By database and table.
  private var segments: [String: [String: [Segment.Summary]]] = [:]

  private init(_ check: HomeCheck) {
    self.check = check
    folder = SeriesSite.directory(in: check.directory)
  }

  /// - Parameter open: nil to check only the files. A replay and a rescue need it.
  package static func run(_ check: HomeCheck, open: Opener?) throws {
    let home = DatabaseHome(check.directory, on: check.disk, isReadOnly: true)
    let (series, folder) = (SeriesCheck(check), SeriesSite.directory(in: check.directory))
    guard try check.disk.status(of: folder)?.kind == .directory else { return }
    check.cover(folder)
    try TopicLogs.verify(in: home, check)
    try OutboxFile.verify(in: home, check)
    // One rescue follows all checks.
    var isIntact = try check.attempt(of: owner, series.readJournal) { _ in }
    let spare: JournalSpare = JournalSpare(directory: folder, disk: check.disk)
    var gap: String?
    if !isIntact, let rescue = check.rescue {
      gap = try spare.restoreImage(check, rescue)
      isIntact = try check.attempt(of: owner, series.readJournal) { _ in } && gap == nil
    }
    try spare.check(check)
    isIntact = try series.verifySegments() && isIntact
    if isIntact, let open {
      isIntact = try check.attempt(of: owner) {
        try open(check.directory, true) { site in
          try site.open()
          try site.lock.withLock { try site.requireReadableDatabases() }
        }
      } rescue: { _ in
      }
    }
    guard !isIntact, let rescue = check.rescue else { return }
    try open?(check.directory, false) { try SeriesRescue($0, check, rescue).run(gapAtEnd: gap) }
  }

  package static func addUnlisted(in home: DatabaseHome) throws {
    let folder = SeriesSite.directory(in: home.directory)
    guard try home.disk.paths(in: folder, of: .file).contains(where: { $0.hasSuffix(".log") }) else { return }
    try home.inventory.addUnlisted(folder, of: owner, as: .presence)
  }

  private func readJournal() throws {
    let isListed = try Inventory(of: check.directory, on: check.disk).entry(of: folder) != nil
    if try !SeriesJournal.exists(in: folder, on: check.disk), isListed {
      throw FilePlace(FilePath.join(folder, "journal*.log")).missing
    }
    segments = [:]
    var start = SeriesJournal.Reading()
    try SeriesJournal.look(in: folder, on: check.disk, &start) { record, _, _ in
      try Interruption.check()
      switch record {
      case .image(let bytes, let place): try bytes.withUnsafeBytes { try note(image: ByteDecoder($0, at: place)) }
      case .effects(let effects, _): effects.forEach(note)
      case .imageEnd, .statement, .settled: return
      }
    }
  }

  private func note(image record: ByteDecoder) throws {
    var decoder = record
    let part = SiteImage.Part(rawValue: try decoder.number())
    guard part == .database || part == .segments || part == .sharedSegments else { return }
    let (database, second) = (try decoder.text(), try decoder.text())
    guard part != .database else { return precisions[database] = TimePrecision(rawValue: second) }
    _ = try decoder.words()
    let unopened = SegmentDirectory(nil, SerialThreads())
    segments[database, default: [:]][second] = try (0..<decoder.count()).compactMap { _ in
      try SegmentView(saved: &decoder, withShare: part == .sharedSegments, in: unopened)?.segment.summary
    }
  }

  private func note(_ effect: SeriesEffect) {
    switch effect {
    case .createDatabase(let name, let precision, _): precisions[name] = precision
    case .addSegments(let path, let added, _): segments[path.database, default: [:]][path.name, default: []] += added
    case .dropTable(let path): segments[path.database]?[path.name] = nil
    case .dropDatabase(let name): segments[name] = nil
    default: return
    }
  }

  /// - Returns: whether all are intact.
  private func verifySegments() throws -> Bool {
    let directory = SegmentDirectory((folder, check.disk), SerialThreads())
    // A full disk may have kept expired segments in the journal.
    try directory.findRemoved()
    var failures: [(table: SeriesPath, segment: Segment.Summary, reason: String)] = []
    for database in segments.keys.sorted() {
      let tables = segments[database] ?? [:]
      for table in tables.keys.sorted() {
        for summary in tables[table] ?? []
        where !check.checkedFiles.contains(directory.path(summary.number))
          && !directory.removed.contains(summary.number)
        {
          let reason = try check.failure { try directory.segment(summary, columnCount: 0).index().file.verify() }
          if let reason { failures.append((SeriesPath(database, table), summary, reason)) }
        }
      }
    }
    // A server may have merged or dropped segments since.
    if !failures.isEmpty, try check.failure(of: readJournal) == nil {
      failures.removeAll { table, old, _ in
        segments[table.database]?[table.name]?.contains { $0.number == old.number } != true
      }
    }
    for (table, summary, reason) in failures {
      let range = Self.text(of: summary.times, precisions[table.database] ?? .milliseconds)
      try check.attempt(of: "the table \(table), \(range)") {
        throw KernelError.corruption(reason)
      } rescue: { _ in
      }
    }
    return failures.isEmpty
  }

  /// A range of stored times in words.
  static func text(of times: ClosedRange<Int64>, _ precision: TimePrecision) -> String {
    let ends = [times.lowerBound, times.upperBound].map { Cell.integer($0, precision.storage).text }
    return "from \(ends[0]) to \(ends[1]) UTC"
  }
}
