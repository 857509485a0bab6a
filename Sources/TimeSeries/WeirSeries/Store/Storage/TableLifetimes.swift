import WeirLog

/// The state of a site for dropping the tables whose `ttl` has passed. See `SeriesSite+Lifetimes`.
final class TableLifetimes {
  /// The instant from which a `ttl` counts. The numbers are a part of the stored format.
  enum Rule: UInt8 {
    /// Only in journals of earlier releases: no table is dropped, and new tables get no `SeriesTable.lifetimeStart`.
    case off
    case sinceCreation
    /// `ttlChangeOnWrite`
    case sinceLastChange
  }

  /// The rule that the journal has recorded last, so that replay gives the same starts under any settings.
  var rule = Rule.off
  /// Whether `rule` is that of this process's settings.
  var isAdopted = false
  /// Whether the journal has a `LifetimeChange.inactive`.
  var isUpgraded = false
  /// Whether the process has looked for inactive tables to give a notice.
  var hasReportedInactive = false
  /// By database, the time at which its tables are examined next, in nanoseconds since 1970.
  var checks: [String: Int64] = [:]
  /// The earliest of `checks`; `.min` until the rule is adopted.
  var nextCheck = Int64.min
  /// Whether tables have been dropped whose files are still there.
  var hasUnreleasedTables = false

  func reset() {
    rule = .off
    isUpgraded = false
    isAdopted = false
    checks = [:]
    nextCheck = .min
    hasUnreleasedTables = false
  }
}

/// The content of `SeriesEffect.lifetimes`.
enum LifetimeChange {
  /// Sets the rule. Unless it is `.off`, the tables that were created by `start` and have no start get that one.
  case rule(TableLifetimes.Rule, start: Int64)
  /// In an image: the start of each of `SeriesDatabase.tables`, with `.min` for none.
  case starts(database: String, [Int64])
  /// The result of the `RetentionUpgrade`: the tables whose `ttl` is inactive. Since format 12.
  case inactive([SeriesPath])
}

extension LifetimeChange: SavedState {
  private static let startsKind = UInt8.max
  private static let inactiveKind = UInt8.max - 1

  func save(_ encoder: inout ByteEncoder) {
    switch self {
    case .rule(let rule, let start):
      encoder.add(rule.rawValue)
      encoder.add(start)
    case .starts(let database, let starts):
      encoder.add(Self.startsKind)
      encoder.add(database)
      encoder.add(words: starts)
    case .inactive(let paths):
      encoder.add(Self.inactiveKind)
      encoder.add(UInt64(paths.count))
      for name in paths.flatMap({ [$0.database, $0.name] }) { encoder.add(name) }
    }
  }

  init(saved decoder: inout ByteDecoder) throws {
    let place = decoder.next
    let kind = try decoder.number(UInt8.self)
    if kind == Self.startsKind {
      self = .starts(database: try decoder.text(), try decoder.words())
    } else if kind == Self.inactiveKind {
      var paths: [SeriesPath] = []
      for _ in 0..<(try decoder.count()) { paths.append(SeriesPath(try decoder.text(), try decoder.text())) }
      self = .inactive(paths)
    } else if let rule = TableLifetimes.Rule(rawValue: kind) {
      self = .rule(rule, start: try decoder.number())
    } else {
      throw place.damaged("there is no such rule for `ttl`")
    }
  }
}
