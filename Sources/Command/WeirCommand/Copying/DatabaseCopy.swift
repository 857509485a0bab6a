import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSeries
import WeirTables
import WeirWire

/// One run of `weir copy`. It passes over the tables three times: to check the target, to copy, and to compare counts.
///
/// Tables and rows are read in pages by their keys, so the memory does not grow with the database.
final class DatabaseCopy {
  let request: CopyRequest
  let session: SessionContext
  let source: CopiedDatabase
  let target: CopiedDatabase
  let options: CopiedDatabase.Options
  /// Nil until the target exists.
  private(set) var targetOptions: CopiedDatabase.Options?
  /// The last row that was added to a statement.
  var position = CopyPosition()
  /// Virtual supertables, and the tables that the target cannot have.
  var omittedTables: Set<String> = []
  /// The number of rows with U+FFFD, which JSON has in the place of bytes that are not UTF-8.
  var doubtfulRowCount: Int = 0
  private let streams: Streams
  private var progress = CopyProgress()
  private var isComplete: Bool = true
  private var omittedRowCount: Int = 0
  private var totalRowCount: Int = 0
  private var nextProgressNanoseconds: Int64 = 0

  init(_ request: CopyRequest, _ session: SessionContext, _ streams: Streams) throws {
    self.request = request
    self.session = session
    self.streams = streams
    source = try CopiedDatabase(request.source, session)
    target = try CopiedDatabase(request.target, session)
    guard let options = try source.options() else { throw KernelError(.io, "there is no database \(request.source)") }
    self.options = options
    targetOptions = try target.options()
  }

  /// - Returns: whether all tables were copied, and have the same numbers of rows on both sides.
  func run() throws -> Bool {
    let disk: any Disk = session.host.disk
    let saved = try targetOptions.flatMap {
      try CopyProgress.load(from: request.statePath, on: disk, created: $0.created)
    }
    if let precision = targetOptions?.precision, precision != options.precision {
      throw CopyConflict(
        description: "\(request.target) has the precision '\(precision.rawValue)', and the source "
          + "'\(options.precision.rawValue)'; choose another target")
    }
    try listOtherObjects()
    progress = saved ?? progress
    position = progress.confirmed
    try forEachTable(check)
    if targetOptions == nil {
      try target.run(databaseDeclaration)
      targetOptions = try target.options()
    }
    if saved != nil { streams.report("resuming the copy" + (position.child.isEmpty ? "" : " at `\(position.child)`")) }
    try savePosition()
    do {
      try copyTables(from: position)
      try copyTableOptions()
      try compareCounts()
    } catch {
      streams.report("weir: the copy is incomplete; the same command continues it")
      throw error
    }
    try disk.remove(request.statePath)
    return isComplete
  }

  /// Calls `body` with each supertable and normal table that is copied.
  func forEachTable(_ body: (CopiedTable) throws -> Void) throws {
    try source.forEachTable { name, comment in
      guard !omittedTables.contains(name) else { return }
      guard canName(name), var table = try source.table(name),
        (table.columns + table.tags).allSatisfy({ CopiedTable.canQuote($0.name) })
      else { return omit(name, because: "it has been dropped, or has a name that the target cannot take") }
      try source.requireAllColumns(of: table)
      table.comment = comment
      try body(table)
    }
  }

  /// TDengine takes no dot in the name of a table.
  func canName(_ table: String) -> Bool {
    CopiedTable.canQuote(table) && (request.target.address == nil || !table.contains("."))
  }

  private func check(_ table: CopiedTable) throws {
    totalRowCount += try source.rowCount(of: table.name, where: conditions(for: table))
    guard targetOptions != nil, let present = try target.table(table.name) else { return }
    if let column = table.firstMisfit(in: present) {
      throw CopyConflict(
        description: "`\(table.name)` has another schema in \(request.target), at \(column.declaration); "
          + "alter or drop that table, or choose another target")
    }
    guard !request.overwrites else { return }
    let count: Int = try targetRowCount(of: table, after: progress.sent)
    guard count > 0 else { return }
    throw CopyConflict(
      description: "`\(table.name)` already has \(count) rows in \(request.target); "
        + "give --overwrite to replace those with the same timestamps, or choose another target or time range")
  }

  /// The time range of the copy.
  /// - Parameter skipsExpiring: leaves out the rows that may be older than the target's `keep` when they arrive.
  ///   TDengine refuses the whole statement for one of them.
  func conditions(for table: CopiedTable, skipsExpiring: Bool = true) -> [String] {
    var (start, end) = request.range(options.precision)
    if skipsExpiring, let minutes = (targetOptions ?? options).keepMinutes {
      let seconds = Int64(60 * minutes - min(600, minutes))
      let oldest: Int64 = session.host.clock.wallNanoseconds() / 1_000_000_000 - seconds
      start = max(start ?? .min, oldest * options.precision.ticksPerSecond)
    }
    let time: String = table.columns[0].quoted
    return [start.map { "\(time) >= \($0)" }, end.map { "\(time) < \($0)" }].compactMap { $0 }
  }

  private func savePosition() throws {
    try progress.save(to: request.statePath, on: session.host.disk, created: targetOptions?.created ?? "")
  }

  /// Records that the rows up to `position` are about to be sent.
  func announce() throws {
    progress.sent = position
    try savePosition()
  }

  /// Records that the target has the rows up to `position`, and shows the progress every two seconds.
  func confirm() throws {
    progress.confirmed = position
    try savePosition()
    let now: Int64 = session.host.clock.monotonicNanoseconds()
    guard now >= nextProgressNanoseconds else { return }
    nextProgressNanoseconds = now + 2_000_000_000
    streams.report("sent \(position.rowCount) of \(totalRowCount) rows, now at `\(position.child)`")
  }

  // MARK: The report

  func tell(_ line: String) { streams.output.writeLine(ControlCharacters.escaped(line)) }

  func omit(_ table: String, because reason: String) {
    omittedTables.insert(table)
    isComplete = false
    tell("not copied: table `\(table)`: \(reason)")
  }

  /// - Throws: `CopyConflict` after 1,000 rows, because finding each one takes several requests.
  func omitRow(_ row: StatementBatch.Part, because reason: String) throws {
    isComplete = false
    omittedRowCount += 1
    tell("not copied: the row \(row.text.prefix(60)) of `\(row.table)`: \(reason)")
    guard omittedRowCount == 1_000 else { return }
    throw CopyConflict(description: "the target has refused 1000 rows; alter its table, or choose another time range")
  }

  private func listOtherObjects() throws {
    let kinds: [(kind: String, table: String, flag: String?)] = [
      ("stream", "ins_streams", nil), ("topic", "ins_topics", nil), ("view", "ins_views", nil),
      ("TSMA", "ins_tsmas", nil), ("index", "ins_indexes", nil), ("virtual supertable", "ins_stables", "isvirtual"),
    ]
    for (kind, table, flag) in kinds {
      do {
        let names: [String] = try source.names(in: table, marked: flag)
        if flag != nil { omittedTables.formUnion(names) }
        for name in names { tell("not copied: \(kind) `\(name)`") }
      } catch let failure as RestFailure {
        tell("not copied: any \(kind), which the source does not list: \(failure.message)")
      }
    }
    try source.forEachPage(
      selecting: ["table_name"], from: "information_schema.ins_tables",
      where: [source.isOwn, "type = 'VIRTUAL_NORMAL_TABLE'"]
    ) { page in
      for table in page { tell("not copied: virtual table `\(table.name)`") }
    }
    tell("not copied: users, privileges, functions, and options of storage")
  }

  private func compareCounts() throws {
    var sourceTotal: Int = 0
    var targetTotal: Int = 0
    try forEachTable { table in
      let range: [String] = conditions(for: table)
      let whole: [String] = conditions(for: table, skipsExpiring: false)
      let wanted: Int = try source.rowCount(of: table.name, where: range)
      let found: Int = try target.table(table.name) == nil ? 0 : target.rowCount(of: table.name, where: range)
      sourceTotal += wanted
      targetTotal += found
      if found != wanted {
        isComplete = false
        tell("counts differ: `\(table.name)` has \(wanted) rows in the source, and \(found) in the target")
      }
      guard whole != range else { return }
      let expired: Int = try source.rowCount(of: table.name, where: whole + ["not (\(range[0]))"])
      guard expired > 0 else { return }
      if targetOptions?.keepMinutes ?? .max < options.keepMinutes ?? .max { isComplete = false }
      tell("not copied: \(expired) rows of `\(table.name)` that have expired by the target's `keep`, or are about to")
    }
    if doubtfulRowCount > 0 {
      tell("check \(doubtfulRowCount) rows with the character U+FFFD: it replaces bytes that are not UTF-8")
    }
    tell("\(isComplete ? "complete" : "incomplete"): \(sourceTotal) rows in the source, \(targetTotal) in the target")
  }
}
