import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The rules for times that come into a session from Arrow or Parquet. Weir's timestamps have no zone.
package struct ArrowTimes {
  private let zone: SessionZone?
  private let isProposal: Bool
  private let notify: (String) -> Void
  /// Gets the losses that need a notice only where time-series tables are used.
  private(set) var noteLoss: ((ImportLoss) -> Void)?
  /// Is asked for each column of times with a zone whether its target stores instants. It is then read in UTC.
  package var takesInstants: (_ column: String) -> Bool = { _ in false }

  /// - Parameters:
  ///   - zone: nil leaves each column the local times of its own zone.
  ///   - isProposal: see `SessionZone.adopt`.
  package init(zone: SessionZone?, isProposal: Bool = false, notify: @escaping (String) -> Void) {
    self.zone = zone
    self.isProposal = isProposal
    self.notify = notify
  }

  /// Returns a copy of these rules with a receiver for `noteLoss`.
  package func noting(_ noteLoss: @escaping (ImportLoss) -> Void) -> ArrowTimes {
    var times = self
    times.noteLoss = noteLoss
    return times
  }

  /// Makes timestamps with a zone follow the session's.
  /// - Parameters:
  ///   - column: the name in notices; empty for a vector or scalar.
  ///   - disk: has the time zones.
  /// - Throws: `.value` for an unknown zone that the session would adopt.
  func apply(to field: inout ArrowField, column: String, on disk: any Disk) throws {
    let subject = column.isEmpty ? "a value" : "the column `\(column)`"
    let exception = column.isEmpty ? " (this does not concern a parameter of a time-series statement)" : ""
    if let own = field.zone {
      if takesInstants(column) {
        field.targetZone = .utc
      } else if let zone {
        func find() throws -> TimeZone { try zone.current ?? TimeZone.ofArrow(own, on: disk) }
        let found: TimeZone = try column.isEmpty ? find() : KernelError.inColumn(column, find)
        field.targetZone = zone.adopt(found, asProposal: isProposal)
      }
    } else if field.format.hasPrefix("tD") {
      notify("\(subject) has durations, which become LONG nanoseconds; add them to a NANOTIMESTAMP only\(exception)")
    }
    for index in field.children.indices {
      try apply(
        to: &field.children[index], column: field.format == "+s" ? field.children[index].name : column, on: disk)
    }
    for index in field.dictionary.indices { try apply(to: &field.dictionary[index], column: column, on: disk) }
  }
}

extension TimeZone {
  static let arrowNamesOfUTC: [String] = ["", "UTC", "Etc/UTC", "Z", "+00:00", "-00:00", "+0000", "+00"]

  /// The zone of an Arrow timestamp.
  /// - Parameter name: a name of the zone database, or an offset such as `+08:00`, `+0800` or `+08`.
  /// - Throws: `.value` for an unknown zone.
  static func ofArrow(_ name: String, on disk: any Disk) throws -> TimeZone {
    guard !arrowNamesOfUTC.contains(name) else { return .utc }
    let digits = name.utf8.dropFirst().filter { $0 != UInt8(ascii: ":") }.map { Int($0) - 48 }
    if name.first == "+" || name.first == "-", [2, 4, 6].contains(digits.count), digits.allSatisfy((0...9).contains) {
      let seconds = zip(digits, [36_000, 3600, 600, 60, 10, 1]).reduce(0) { $0 + $1.0 * $1.1 }
      return .fixed(offsetSeconds: name.first == "-" ? -seconds : seconds)
    }
    guard let zone = try named(name, on: disk) else {
      throw KernelError.value("the time zone '\(name)' is not known; is tzdata installed?")
    }
    return zone
  }
}

extension SessionContext {
  /// Nil where the catalog has no time-series statements.
  package var importObserver: (any ImportObserver)? { timeSeries as? any ImportObserver }
}
