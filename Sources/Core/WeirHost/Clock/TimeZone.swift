import CLibrary

/// A time zone: its offsets from UTC over time.
package final class TimeZone: Sendable, Equatable {
  /// The name in the time zone database, such as `Asia/Shanghai`.
  package let name: String
  /// Offset before the first transition.
  let earliestOffset: Int32
  /// Seconds since 1970 UTC, ascending; `offsets[i]` holds from `transitions[i]` on.
  let transitions: [Int64]
  let offsets: [Int32]
  /// What holds after the last transition; without it the last offset stays.
  let rule: DaylightRule?

  package static func == (left: TimeZone, right: TimeZone) -> Bool {
    left === right
      || left.name == right.name && left.earliestOffset == right.earliestOffset
        && left.transitions == right.transitions && left.offsets == right.offsets && left.rule == right.rule
  }

  package static let utc = TimeZone(name: "UTC", earliestOffset: 0, transitions: [], offsets: [], rule: nil)

  init(name: String, earliestOffset: Int32, transitions: [Int64], offsets: [Int32], rule: DaylightRule?) {
    self.name = name
    self.earliestOffset = earliestOffset
    self.transitions = transitions
    self.offsets = offsets
    self.rule = rule
  }

  /// A zone with a fixed offset. Its name is a rule of POSIX, so `described` finds it again.
  package static func fixed(offsetSeconds offset: Int) -> TimeZone {
    guard offset != 0 else { return .utc }
    let parts: [UInt] = [offset.magnitude / 3600, offset.magnitude / 60 % 60, offset.magnitude % 60]
    let digits: [String] = parts.prefix(parts[2] == 0 ? 2 : 3).map { ($0 < 10 ? "0" : "") + String($0) }
    let name: String = "UTC" + (offset > 0 ? "-" : "+") + digits.joined(separator: ":")
    return TimeZone(name: name, earliestOffset: Int32(offset), transitions: [], offsets: [], rule: nil)
  }

  private static let namesOfUTC: Set<String> = ["UTC", "GMT", "Etc/UTC", "Etc/GMT", "Zulu", "Universal"]

  /// Whether the clocks of the zone have always shown UTC.
  package var isUTC: Bool { offsetSeconds(atUTC: 0) == 0 && (self == .utc || TimeZone.namesOfUTC.contains(name)) }

  /// Whether its clocks have changed since the year 2000, or will.
  package var changesClocks: Bool {
    transitions.last ?? 0 > 946_684_800 || offsetSeconds(atUTC: 1_735_689_600) != offsetSeconds(atUTC: 1_751_328_000)
  }

  /// The offset from UTC in seconds at a UTC time.
  package func offsetSeconds(atUTC seconds: Int64) -> Int {
    guard let first = transitions.first, seconds >= first else {
      return transitions.isEmpty
        ? rule.map { $0.offsetSeconds(atUTC: seconds) } ?? Int(earliestOffset) : Int(earliestOffset)
    }
    if let rule, seconds >= transitions[transitions.count - 1] { return rule.offsetSeconds(atUTC: seconds) }
    return Int(offsets[lastTransition(notAfter: seconds)])
  }

  /// The offset at a UTC time, and whether the clocks may change within a day of that time.
  package func offsetAndNearness(atUTC seconds: Int64) -> (offset: Int, isNearChange: Bool) {
    guard let first = transitions.first, seconds >= first, seconds < transitions[transitions.count - 1] else {
      let isNearChange: Bool = offsetSeconds(atUTC: seconds - 86_400) != offsetSeconds(atUTC: seconds + 86_400)
      return (offsetSeconds(atUTC: seconds), isNearChange)
    }
    let index: Int = lastTransition(notAfter: seconds)
    return (Int(offsets[index]), seconds - 86_400 < transitions[index] || seconds + 86_400 > transitions[index + 1])
  }

  /// Whether the clocks of the zone show a time twice, because daylight saving time ends.
  /// - Parameter seconds: since 1970-01-01T00:00:00 on those clocks.
  package func repeats(local seconds: Int64) -> Bool {
    let (before, after) = (offsetSeconds(atUTC: seconds - 86_400), offsetSeconds(atUTC: seconds + 86_400))
    return before > after && offsetSeconds(atUTC: seconds - Int64(before)) == before
      && offsetSeconds(atUTC: seconds - Int64(after)) == after
  }

  /// Converts a local time, in seconds since 1970-01-01T00:00:00, to UTC.
  ///
  /// A local time that daylight saving skips gets the offset before the change; of a local time that occurs twice the
  /// first is taken.
  package func utcSeconds(ofLocal seconds: Int64) -> Int64 {
    // Zones differ by at most a day from UTC, so the offsets of the day before and the day after frame the answer.
    let before = offsetSeconds(atUTC: seconds - 86_400)
    let candidate = seconds - Int64(before)
    if offsetSeconds(atUTC: candidate) == before { return candidate }
    let after = offsetSeconds(atUTC: seconds + 86_400)
    let later = seconds - Int64(after)
    return offsetSeconds(atUTC: later) == after ? later : candidate
  }

  /// - Precondition: `transitions[0] <= seconds`.
  private func lastTransition(notAfter seconds: Int64) -> Int {
    var (low, count) = (0, transitions.count)
    // The number of turns is the same for all times, so that no branch is mispredicted.
    while count > 1 {
      let half = count &>> 1
      low &+= half & (transitions[low &+ half] <= seconds ? -1 : 0)
      count &-= half
    }
    return low
  }
}

extension TimeZone {
  /// The directory of the zone database, with a slash at its end: `TZDIR`, else the usual one on Linux.
  private static let databasePath =
    SystemProcess.environment("TZDIR").flatMap { $0.isEmpty ? nil : FilePath.join($0, "") } ?? systemDatabasePath
  private static let systemDatabasePath = "/usr/share/zoneinfo/"

  /// The zone with this name; nil when the database does not have it.
  /// - Throws: `.io` while the process has no descriptor to read it.
  package static func named(_ name: String, on disk: any Disk) throws -> TimeZone? {
    if name == "UTC" || name == "GMT" {
      return TimeZone(name: name, earliestOffset: 0, transitions: [], offsets: [], rule: nil)
    }
    // A name is not a path: it must not lead out of the database.
    guard !name.isEmpty, !name.hasPrefix("/"), !name.split(separator: "/").contains("..") else { return nil }
    return try read(databasePath + name, name: name, on: disk)
  }

  /// The zone that the user has set: `TZ`, else the machine's, else UTC.
  static func local(on disk: any Disk) -> TimeZone {
    if let setting = SystemProcess.environment("TZ") { return (try? described(by: setting, on: disk)) ?? .utc }
    return (try? read("/etc/localtime", name: machineZoneName(), on: disk)) ?? .utc
  }

  /// The zone for a value of `TZ`: a name, the path of a zone file, or a rule such as `EST5EDT,M3.2.0,M11.1.0`. Nil for
  /// any other value.
  package static func described(by setting: String, on disk: any Disk) throws -> TimeZone? {
    let text = setting.hasPrefix(":") ? String(setting.dropFirst()) : setting
    if text.isEmpty { return .utc }
    if text.hasPrefix("/") { return try read(text, name: text, on: disk) }
    if let zone = try named(text, on: disk) { return zone }
    // Images without a zone database often set this name.
    if text == "Etc/UTC" { return .utc }
    // Daylight saving without dates has those of the United States, as in the C library.
    guard let rule = DaylightRule(posix: text) ?? DaylightRule(posix: text + ",M3.2.0,M11.1.0") else { return nil }
    return TimeZone(name: text, earliestOffset: Int32(rule.standardOffset), transitions: [], offsets: [], rule: rule)
  }

  /// The zone whose `name` was stored; nil if this machine does not know it.
  package static func stored(as name: String, on host: Host) throws -> TimeZone? {
    name == host.clock.localZone.name ? host.clock.localZone : try described(by: name, on: host.disk)
  }

  /// `/etc/localtime` is a link into the database as a rule; what follows the directory is the name.
  private static func machineZoneName() -> String {
    guard let resolved = realpath("/etc/localtime", nil) else { return "localtime" }
    defer { free(resolved) }
    let path = String(cString: resolved)
    return [databasePath, systemDatabasePath].first(where: path.hasPrefix).map { String(path.dropFirst($0.count)) }
      ?? "localtime"
  }

  private static func read(_ path: String, name: String, on disk: any Disk) throws -> TimeZone? {
    // Remote sessions may use zones too.
    let disk = (disk as? GuardedDisk)?.base ?? disk
    do { return TimeZone(name: name, zoneFile: try onDisk { try disk.contents(of: path) }) } catch {
      if error.isShortage { throw error }
      return nil
    }
  }
}
