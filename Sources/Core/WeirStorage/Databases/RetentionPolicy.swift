import WeirHost
import WeirLog
import WeirTables

/// The arguments of `setRetentionPolicy`, which the manifest of a database stores.
package struct RetentionPolicy: Sendable, Equatable {
  /// Whether the policy deletes. The numbers are a part of the stored format.
  package enum Activity: UInt8, Sendable {
    /// A release before 0.11.0 has stored the policy, and no later one has written the directory yet.
    case undecided
    /// The upgrade has not found `enableRetention=true`. The policy deletes nothing until it is set again.
    case inactive
    case active
  }

  package let hours: Int
  /// The index of the level that partitions by time.
  package let level: Int
  /// Nil when it was not given. No partition is moved.
  package let hoursToColdVolume: Int?
  package fileprivate(set) var activity: Activity = .active

  private static let mark: FormatMark = "weirret2"
  /// The format without the activity.
  private static let firstMark: FormatMark = "weirret1"
  /// A partition is dropped only within this time after it has expired, as in DolphinDB.
  private static let bandHours = 240

  package init(hours: Int, level: Int, hoursToColdVolume: Int?) {
    self.hours = hours
    self.level = level
    self.hoursToColdVolume = hoursToColdVolume
  }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(RetentionPolicy.mark.bytes)
    encoder.add(activity.rawValue)
    for number in [hours, level, hoursToColdVolume ?? 0] { encoder.add(UInt64(number)) }
  }

  /// Reads the fields after a mark; nil for the mark of something else.
  init?(after mark: [UInt8], _ decoder: inout ByteDecoder) throws {
    let place: FilePlace = decoder.next
    if mark == RetentionPolicy.firstMark.bytes {
      activity = .undecided
    } else {
      guard try RetentionPolicy.mark.matches(mark, in: place.path) else { return nil }
      guard let stored = Activity(rawValue: try decoder.number()) else {
        throw place.newer("an unknown state of a retention policy")
      }
      activity = stored
    }
    hours = try decoder.count()
    level = try decoder.count()
    let cold = try decoder.count()
    hoursToColdVolume = cold == 0 ? nil : cold
  }

  /// Returns the reason why a database cannot have this policy; nil when it can.
  fileprivate func misfit(for database: Database) -> String? {
    let levels = database.levels
    guard database.directory.hasPrefix(DatabasePlace.scheme) else { return "only a `dfs://` database has a retention" }
    guard levels.indices.contains(level) else {
      return "`retentionDimension` must be 0 to \(levels.count - 1) for \(database.directory), got \(level)"
    }
    let scheme = levels[level].scheme
    guard let unit = RetentionPolicy.hoursOfUnit(scheme) else {
      return "level \(level) of \(database.directory) must be a VALUE, RANGE or LIST scheme of DATE or DATEHOUR, "
        + "but is \(scheme.kind.name) of \(scheme.type.name)"
    }
    for (name, value) in [("retentionHours", hours), ("hoursToColdVolume", hoursToColdVolume ?? unit)]
    where value <= 0 || value > Int32.max || value % unit != 0 {
      return "`\(name)` must be a positive INT\(unit == 1 ? "" : " and a multiple of \(unit)"), got \(value)"
    }
    guard let hoursToColdVolume, hours - hoursToColdVolume <= 7 * 24 else { return nil }
    return "`retentionHours` must exceed `hoursToColdVolume` by more than 168"
  }

  private static func hoursOfUnit(_ scheme: PartitionScheme) -> Int? {
    scheme.kind == .hash ? nil : scheme.type == .date ? 24 : scheme.type == .dateHour ? 1 : nil
  }

  /// The labels of the partitions that end after the start of the band, and not after its end.
  /// - Parameter times: the present local time by one or more clocks, in nanoseconds. All of them have to agree.
  fileprivate func expiredLabels(in levels: [DatabaseLevel], at times: [Int64]) -> Set<String> {
    guard levels.indices.contains(level), let unit = RetentionPolicy.hoursOfUnit(levels[level].scheme) else {
      return []
    }
    let scheme = levels[level].scheme
    let cutoffs = times.map { Int($0.flooredDivision(by: 3_600_000_000_000)) - hours }
    let places = (0..<scheme.count).filter { place in
      let end = RetentionPolicy.end(of: place, in: scheme) * unit
      return cutoffs.allSatisfy { end <= $0 && end > $0 - RetentionPolicy.bandHours }
    }
    return Set(places.map { levels[level].labels[$0] })
  }

  /// The first day or hour after a partition.
  private static func end(of place: Int, in scheme: PartitionScheme) -> Int {
    let given = scheme.given.cell(at: scheme.kind == .range ? place + 1 : place)
    let last = given.vector.map { list in (0..<list.count).reduce(Int64.min) { max($0, list.cell(at: $1).rawInteger) } }
    return Int(Int32(clamping: last ?? given.rawInteger)) + (scheme.kind == .range ? 0 : 1)
  }
}

extension Database {
  package var retention: RetentionPolicy? { current.retention }

  /// - Throws: `.value` for a policy that does not fit the database.
  package func setRetention(_ policy: RetentionPolicy) throws {
    try requireManagement()
    if let misfit = policy.misfit(for: self) { throw KernelError.value(misfit) }
    try takeOver()
    guard policy != retention else { return }
    try reserve.freeingSpace(leavesHalf: true) { try change { $0.retention = policy } }
  }

  /// Stores whether the policy of an earlier release deletes. It needs no privilege.
  package func decideRetention(isActive: Bool) throws {
    try reserve.freeingSpace(leavesHalf: true) {
      try change { if $0.retention?.activity == .undecided { $0.retention?.activity = isActive ? .active : .inactive } }
    }
  }
}

extension DatabaseCatalog {
  /// The policies of the databases in the home directory. It opens no database.
  package func retentionPolicies() throws -> [(directory: String, policy: RetentionPolicy)] {
    try states().compactMap { directory, state in state?.retention.map { (directory, $0) } }
  }

  /// Whether the calling task is in the middle of a write, for which a drop of partitions would wait.
  package var isWrittenByThisTask: Bool { home.locks.isHeldByThisTask }

  /// Drops the expired partitions of all tables of a database, in one commit. It needs no privilege.
  ///
  /// On a disk that outlives the process, a partition must have expired by the machine's clock too.
  package func dropExpiredPartitions(of database: Database, by clock: any Clock) throws {
    guard let policy = database.retention, policy.activity == .active, !home.isReadOnly else { return }
    let clocks = home.disk is MemoryDisk ? [clock] : [clock, Host.system.clock]
    let labels = policy.expiredLabels(in: database.levels, at: clocks.map { $0.localNanoseconds() })
    guard !labels.isEmpty else { return }
    try home.reserve.freeingSpace { try dropPartitions(labelled: labels, at: policy.level, of: database) }
  }

  private func dropPartitions(labelled labels: Set<String>, at level: Int, of database: Database) throws {
    try withTables(nil, in: database) { tables in
      try commit(in: database) { commit in
        for table in tables {
          let expired = table.current.partitions.all.filter {
            $0.labels.count > level && labels.contains($0.labels[level])
          }
          let paths = expired.map(\.path)
          if !paths.isEmpty { commit.write(to: table) { $0.removeRows(in: paths) } }
        }
      }
    }
  }
}
