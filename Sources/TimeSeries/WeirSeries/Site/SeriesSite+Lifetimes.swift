import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

// A table is dropped when its `ttl` has passed since its `lifetimeStart`. That is the time of its creation, or of the
// upgrade for a table that an earlier release has stored without one. The drop is an ordinary one. An alarm runs it, or
// a statement that comes first. A process that only follows the journal drops nothing.
//
// Source: TDengine's manual, "Tables" (`TTL`), and its parameters `ttlChangeOnWrite`, `ttlUnit` and `ttlPushInterval`.
extension SeriesSite {
  /// The tables of a database are examined at most once in so many nanoseconds, because that visits all of them.
  private static let checkNanoseconds: Int64 = 10_000_000_000
  /// The time between two attempts to free the files of tables that were dropped during a flush.
  private static let releaseNanoseconds: Int64 = 1_000_000_000
  /// The delays of the alarm. It does not spin while a database is claimed, and it notices a clock that was set.
  private static let alarmNanoseconds: ClosedRange<Int64> = 100_000_000...3_600_000_000_000

  private var configuredLifetimeRule: TableLifetimes.Rule {
    let restartsOnWrite = site.settings.configuration.values["ttlChangeOnWrite"].flatMap(Configuration.flag) == true
    return restartsOnWrite ? .sinceLastChange : .sinceCreation
  }

  /// The nanoseconds of `ttl 1`.
  private func lifetimeUnit() throws -> Int64 {
    Int64(try site.settings.configuration.number("ttlUnit", default: 86_400)).clampedProduct(1_000_000_000)
  }

  /// The time by which tables are dropped. A simulated clock that runs ahead drops nothing on disk.
  private var lifetimeClock: Int64 { hasHome ? Expiry.removalTime(at: now) : now }

  /// The time of this start, from which the `ttl` of earlier tables counts. On a disk that outlives the process it is
  /// that of the machine's clock, because a simulated past would shorten their lifetimes.
  private var startTime: Int64 {
    home.map { $0.disk is MemoryDisk } == false ? Expiry.removalTime(at: .max) : lifetimeClock
  }

  // MARK: The rule

  /// Records the rule of the settings, once, if the journal has another or a table waits for its start. A data
  /// directory without a journal gets the rule with its first record.
  func adoptLifetimeRule() throws {
    // The opening converts a journal of an earlier format. One that it could not convert takes no rule.
    guard !lifetimes.isAdopted, journal?.hasEarlierFormat == false || !hasHome, !lock.hasClaims else { return }
    let (rule, start) = (configuredLifetimeRule, startTime)
    func waits(_ table: SeriesTable) -> Bool { table.lifetimeStart == nil && table.created <= start }
    var changes: [LifetimeChange] = lifetimes.isUpgraded ? [] : [.inactive(try inactiveTables())]
    if rule != lifetimes.rule || listedDatabases.contains(where: { $0.tables.contains(where: waits) }) {
      changes.append(.rule(rule, start: start))
    }
    try commit(changes.map { .lifetimes($0) })
    try reportInactiveTables()
    lifetimes.isAdopted = true
    lifetimes.checks = [:]
    for database in listedDatabases { lifetimes.checks[database.name] = .min }
    lifetimes.nextCheck = lifetimes.checks.isEmpty ? .max : .min
  }

  /// The tables whose `ttl` is inactive, or will be after the upgrade.
  private func inactiveTables() throws -> [SeriesPath] {
    let isUpgraded: Bool = lifetimes.isUpgraded
    let tables: [SeriesTable] = listedDatabases.flatMap { database in
      database.tables.filter { isUpgraded ? $0.isLifetimeInactive : $0.options.ttlDays > 0 }
    }
    guard !tables.isEmpty, try isUpgraded || !RetentionUpgrade(site.settings, on: site.host.disk).keepsPolicies() else {
      return []
    }
    return tables.map { SeriesPath($0) }
  }

  private func reportInactiveTables() throws {
    guard !exchange(&lifetimes.hasReportedInactive, with: true), !site.settings.isReadOnly else { return }
    let paths: [SeriesPath] = try inactiveTables()
    guard let first = paths.first else { return }
    tell(
      "the `ttl` of `\(first)`\(paths.count > 1 ? " and of \(paths.count - 1) more" : "") is inactive, because it was "
        + "stored without `enableRetention=true`; it drops nothing until `alter table … ttl` sets it again")
  }

  /// The effects that give a table new options.
  /// - Parameter setsTTL: whether the statement names the `ttl`. An inactive one then counts, also with the same value.
  func effects(giving options: TableOptions, to found: Found, setsTTL: Bool) throws -> [SeriesEffect] {
    let effects: [SeriesEffect] = options == found.options ? [] : [.setOptions(found.path, options)]
    guard setsTTL, options.ttlDays > 0, case .table(let table) = found, table.isLifetimeInactive else { return effects }
    try require(.drop, to: found.secured)
    var without: TableOptions = options
    without.ttlDays = 0
    return [.setOptions(found.path, without), .setOptions(found.path, options)]
  }

  /// Applies `SeriesEffect.lifetimes`.
  func apply(_ change: LifetimeChange) throws {
    switch change {
    case .rule(let rule, let start):
      // The changes of tables have not been followed so far, so each may have had one just now.
      let restarts = rule == .sinceLastChange && lifetimes.rule != rule
      lifetimes.rule = rule
      guard rule != .off else { return }
      // A table may have been created in a simulated future. An earlier start would shorten its lifetime.
      for table in listedDatabases.flatMap(\.tables) where table.created <= start {
        if restarts || table.lifetimeStart == nil { table.lifetimeStart = max(table.lifetimeStart ?? start, start) }
      }
    case .starts(let name, let starts):
      let tables = database(name)?.tables ?? []
      guard tables.count == starts.count else { throw KernelError.shape("the starts of `ttl` do not fit \(name)") }
      for (table, start) in zip(tables, starts) { table.lifetimeStart = start == .min ? nil : start }
    case .inactive(let paths):
      lifetimes.isUpgraded = true
      for case .table(let table)? in paths.map(found) { table.isLifetimeInactive = true }
    }
  }

  /// The effects that restore the rule, the starts and the inactive tables in an image.
  var lifetimeEffects: [SeriesEffect] {
    var changes: [LifetimeChange] = lifetimes.rule == .off ? [] : [.rule(lifetimes.rule, start: .min)]
    for database in listedDatabases {
      let starts = database.tables.map { $0.lifetimeStart ?? .min }
      if starts.contains(where: { $0 != .min }) { changes.append(.starts(database: database.name, starts)) }
    }
    if lifetimes.isUpgraded {
      changes.append(.inactive(listedDatabases.flatMap(\.tables).filter(\.isLifetimeInactive).map { SeriesPath($0) }))
    }
    return changes.map { .lifetimes($0) }
  }

  // MARK: Changes of tables

  /// Schedules the drop of a table that is about to get a `ttl`, or tells the user that none will follow.
  func noteLifetime(_ days: Int64, of found: Found) throws {
    guard days != found.options.ttlDays else { return }
    if case .table(let table) = found { table.isLifetimeInactive = false }
    guard days > 0, !isRepeating else { return }
    guard case .table(let table) = found else {
      return site.notifyOnce(["the `ttl` of a super table has no effect: give it to the child tables"])
    }
    guard let end = table.lifetimeStart?.clampedSum(days.clampedProduct(try lifetimeUnit())) else { return }
    scheduleCheck(of: table.database.name, at: end)
  }

  /// Schedules the drop of a table that a removed stream has kept.
  func noteReleasedTarget(of stream: SeriesStream) {
    guard lifetimes.rule != .off, !isRepeating else { return }
    scheduleCheck(of: stream.targetDatabase, at: now.clampedSum(Self.checkNanoseconds))
  }

  private func scheduleCheck(of database: String, at time: Int64) {
    lifetimes.checks[database] = min(time, lifetimes.checks[database] ?? .max)
    guard time < lifetimes.nextCheck else { return }
    lifetimes.nextCheck = time
    setLifetimeAlarm()
  }

  /// Under `ttlChangeOnWrite`, restarts the lifetimes of the tables that some applied effects have changed.
  func restartLifetimes(after effects: @autoclosure () -> [SeriesEffect]) {
    guard lifetimes.rule == .sinceLastChange else { return }
    func restart(_ path: SeriesPath, _ ordinals: [Int]) {
      let found = found(path)
      if case .table(let table) = found { restart(table) }
      guard case .family(let family) = found else { return }
      for ordinal in ordinals where family.members.indices.contains(ordinal) { restart(family.members[ordinal]) }
    }
    func restart(_ table: SeriesTable?) {
      if let start = table?.lifetimeStart { table?.lifetimeStart = max(start, now) }
    }
    for effect in effects() {
      switch effect {
      case .insert(let rows): restart(rows.path, rows.tables.map { Int($0) })
      case .addSegments(let path, _, let lastTimes): restart(path, lastTimes.indices.filter { lastTimes[$0] != .min })
      case .delete(let path, let ranges): restart(path, ranges.map(\.table))
      case .alter(let path, _), .setTags(let path, _), .setOptions(let path, _): restart(path, [])
      default: continue
      }
    }
  }

  // MARK: Dropping

  /// Drops the tables that are due. A failure gives a notice, and is no error of the statement that follows.
  func dropExpiredTables() {
    guard depth <= 1, lock.holder.claim == nil, !isRepeating, !(hasHome && site.settings.isReadOnly) else { return }
    guard !reading.hasBegun else { return reportingLifetimeFailure(reportInactiveTables) }
    reportingLifetimeFailure(adoptLifetimeRule)
    guard lifetimes.isAdopted else { return }
    // A claimed database stays due.
    for name in lifetimes.checks.filter({ $0.value <= now }).keys.sorted() where lock.mayTouch(name) {
      lifetimes.checks[name] = now.clampedSum(Self.checkNanoseconds)
      reportingLifetimeFailure { lifetimes.checks[name] = try database(name).flatMap(dropExpiredTables(of:)) }
    }
    lifetimes.nextCheck = lifetimes.checks.values.min() ?? .max
    releaseExpiredTables()
    setLifetimeAlarm()
  }

  /// Frees the files of the dropped tables. During a flush it leaves that to a later check, because the statement that
  /// follows may be a query, which must not wait for the flush.
  private func releaseExpiredTables() {
    guard lifetimes.hasUnreleasedTables else { return }
    if flushes.isRunning {
      lifetimes.nextCheck = min(lifetimes.nextCheck, now.clampedSum(Self.releaseNanoseconds))
    } else {
      lifetimes.hasUnreleasedTables = false
      releaseDroppedSegments()
    }
  }

  /// Gives a notice if `work` fails, and has a later statement try again.
  func reportingLifetimeFailure(_ work: () throws -> Void) {
    do { try work() } catch {
      lifetimes.nextCheck = now.clampedSum(Self.checkNanoseconds)
      report(lifetimeFailure: error)
    }
  }

  private func report(lifetimeFailure error: any Error) {
    site.notifyOnce(["the `ttl` of tables cannot be applied now: \(ScriptError(error, at: .none).text)"])
  }

  /// - Returns: the time of the next check; nil if no table has a lifetime.
  private func dropExpiredTables(of database: SeriesDatabase) throws -> Int64? {
    guard !hasRefusedDatabases || database.firstFailure == nil else { return nil }
    let (unit, clock) = (try lifetimeUnit(), lifetimeClock)
    // `drop table` refuses a table to which a stream writes, so that one stays until the stream is dropped.
    func end(of table: SeriesTable) -> Int64? {
      guard table.options.ttlDays > 0, !table.isLifetimeInactive, table.family != nil || !network.isTarget(table.store)
      else { return nil }
      return table.lifetimeStart?.clampedSum(table.options.ttlDays.clampedProduct(unit))
    }
    func isDue(_ table: SeriesTable) -> Bool { end(of: table) ?? .max <= clock }
    if database.tables.contains(where: isDue) {
      // Streams write what they owe, as they do before `drop table`.
      try settle(reads: true)
      let tables = database.tables.filter(isDue).map { Found.table($0) }
      // The drop does not depend on the privileges of the user whose statement follows.
      let session = SessionFactory(catalog: catalog).makeSession(at: site)
      try session.enterFromOutside { try StatementRun(self, session, [:]).drop(tables) }
      try finishRecord([database])
      lifetimes.hasUnreleasedTables = true
    }
    guard let first = database.tables.compactMap(end).min() else { return nil }
    return now.clampedSum(max(first.clampedDifference(clock), min(Self.checkNanoseconds, unit)))
  }

  // MARK: The alarm

  /// Has the next check run also if no statement comes.
  func setLifetimeAlarm() {
    guard lifetimes.isAdopted, lifetimes.nextCheck != .max else { return }
    let rest = lifetimes.nextCheck.clampedDifference(now)
    let delay = min(max(rest, Self.alarmNanoseconds.lowerBound), Self.alarmNanoseconds.upperBound)
    do { try ringLifetimeAlarm(within: delay, at: site) } catch { report(lifetimeFailure: error) }
  }

  private func ringLifetimeAlarm(within delay: Int64, at site: Site) throws {
    try dropping.ring(within: delay) { [weak self, weak site] in
      if let site { self?.dropWithoutStatement(at: site) }
    }
  }

  private func dropWithoutStatement(at site: Site) {
    SessionFactory(catalog: catalog).makeSession(at: site).enterFromOutside {
      do {
        try lock.withLock {
          // The journal may have been closed since the alarm rang.
          guard lifetimes.isAdopted else { return }
          lock.holder.statementDepth += 1
          defer { lock.holder.statementDepth -= 1 }
          now = site.host.clock.wallNanoseconds()
          try settleBeforeExpiry()
          dropExpiredTables()
          try writeHeldMessages()
        }
        try deliveries.deliver()
      } catch { report(lifetimeFailure: error) }
    }
  }

  /// Ends the alarm. A later statement adopts the rule again.
  func stopDropping() {
    lifetimes.isAdopted = false
    lifetimes.nextCheck = .min
    dropping.stop()
  }
}
