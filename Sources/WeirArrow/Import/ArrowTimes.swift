/// The rules for times that come into a session from Arrow or Parquet. Weir's timestamps have no zone.
package struct ArrowTimes {
  private let zone: String?
  private let notify: (String) -> Void

  /// - Parameter zone: the name of the session's zone; nil if it has named none.
  package init(zone: String?, notify: @escaping (String) -> Void) {
    self.zone = zone
    self.notify = notify
  }

  /// Makes timestamps with a zone follow the session's. Without that they keep their own wall clock, with a notice.
  /// - Parameter column: the name in notices; empty for a vector or scalar.
  func apply(to field: inout ArrowField, column: String) {
    let subject = column.isEmpty ? "a value" : "the column `\(column)`"
    let exception = column.isEmpty ? " (this does not concern a parameter of a time-series statement)" : ""
    if let own = field.zone {
      if let zone {
        field.format = field.format.prefix(4) + zone
      } else if !ArrowZone.utcNames.contains(own) {
        notify(
          "\(subject) keeps the wall clock of '\(own)', and loses that zone; "
            + "after `set timezone 'NAME'`, all times with a zone are converted to that one\(exception)")
      }
    } else if field.format.hasPrefix("tD") {
      notify("\(subject) has durations, which become LONG nanoseconds; add them to a NANOTIMESTAMP only\(exception)")
    }
    for index in field.children.indices {
      apply(to: &field.children[index], column: field.format == "+s" ? field.children[index].name : column)
    }
    for index in field.dictionary.indices { apply(to: &field.dictionary[index], column: column) }
  }
}
