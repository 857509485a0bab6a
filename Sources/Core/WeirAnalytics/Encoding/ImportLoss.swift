/// A part of imported data that the script language drops without harm, but that a time-series table would keep.
package enum ImportLoss: Sendable {
  /// Empty strings have become null.
  case emptyStrings
}

/// The time-series tables of a site. They report a loss when it may concern them.
package protocol ImportObserver: AnyObject, Sendable {
  func note(_ loss: ImportLoss)
}
