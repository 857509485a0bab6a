import WeirAnalytics
import WeirHost
import WeirRuntime

/// The rules for times that come into a session from Arrow or Parquet. Weir's timestamps have no zone.
package struct ArrowTimes {
  private let zone: String?
  private let notify: (String) -> Void
  /// Gets the losses that need a notice only where time-series tables are used.
  private(set) var noteLoss: ((ImportLoss) -> Void)?
  /// Gets the name of each zone whose times keep their wall clock.
  package var noteZone: (_ name: String) throws -> Void = { _ in }
  /// Is asked for each column of times with a zone whether its target stores instants. It is then read in UTC.
  package var takesInstants: (_ column: String) -> Bool = { _ in false }

  /// - Parameter zone: the name of the session's zone; nil if it has named none.
  package init(zone: String?, notify: @escaping (String) -> Void) {
    self.zone = zone
    self.notify = notify
  }

  /// Returns a copy of these rules with a receiver for `noteLoss`.
  package func noting(_ noteLoss: @escaping (ImportLoss) -> Void) -> ArrowTimes {
    var times = self
    times.noteLoss = noteLoss
    return times
  }

  /// Makes timestamps with a zone follow the session's. Without that they keep their own wall clock, with a notice.
  /// - Parameter column: the name in notices; empty for a vector or scalar.
  /// - Throws: the errors of `noteZone`.
  func apply(to field: inout ArrowField, column: String) throws {
    let subject = column.isEmpty ? "a value" : "the column `\(column)`"
    let exception = column.isEmpty ? " (this does not concern a parameter of a time-series statement)" : ""
    if let own = field.zone {
      if let zone = takesInstants(column) ? "UTC" : zone {
        field.format = field.format.prefix(4) + zone
      } else if ArrowZone.utcNames.contains(own) {
        noteLoss?(.utcZone)
        try noteZone("UTC")
      } else {
        notify(
          "\(subject) keeps the wall clock of '\(own)', and loses that zone; "
            + "after `set timezone 'NAME'`, all times with a zone are converted to that one\(exception)")
        try noteZone(own)
      }
    } else if field.format.hasPrefix("tD") {
      notify("\(subject) has durations, which become LONG nanoseconds; add them to a NANOTIMESTAMP only\(exception)")
    }
    for index in field.children.indices {
      try apply(to: &field.children[index], column: field.format == "+s" ? field.children[index].name : column)
    }
    for index in field.dictionary.indices { try apply(to: &field.dictionary[index], column: column) }
  }
}

extension DroppedZone {
  /// The zone of a column, by its name in Arrow.
  /// - Throws: `.value` for an unknown zone.
  package static func named(_ name: String, on disk: any Disk) throws -> DroppedZone {
    switch try ArrowZone(name, on: disk) {
    case nil: DroppedZone("UTC")
    case .offset(let seconds): DroppedZone(name, offsetSeconds: seconds)
    case .named(let rules): DroppedZone(name, rules: rules)
    }
  }
}

extension SessionContext {
  /// Nil where the catalog has no time-series statements.
  package var importObserver: (any ImportObserver)? { timeSeries as? any ImportObserver }
}
