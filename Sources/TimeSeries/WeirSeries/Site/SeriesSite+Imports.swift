import Synchronization
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The losses that frames and files have had on their way into a site.
///
/// A column of the script language does not record its source, so a notice cannot tell which column has the loss.
struct ImportLosses: ~Copyable, Sendable {
  fileprivate let hasUTCZone = Atomic(false)
  fileprivate let hasEmptyStrings = Atomic(false)
}

extension SeriesSite: ImportObserver {
  package func note(_ loss: ImportLoss) {
    switch loss {
    case .utcZone: importLosses.hasUTCZone.store(true, ordering: .relaxed)
    case .emptyStrings: importLosses.hasEmptyStrings.store(true, ordering: .relaxed)
    }
  }

  /// Gives a notice if imported times show UTC, while a session without a zone uses the local one for these tables.
  func reportImportedTimes(localZone zone: TimeZone) {
    guard importLosses.hasUTCZone.load(ordering: .relaxed), !zone.isUTC else { return }
    site.notifyOnce([
      "times of a frame, file or variable have kept the wall clock of UTC, but time-series tables take and show "
        + "times in \(zone.name), so they would be shifted; run `set timezone 'UTC'` before you import them"
    ])
  }

  /// Gives a notice if the nulls of a text column may have been empty strings.
  func reportImportedStrings(_ values: Vector, for column: SeriesColumn) {
    guard importLosses.hasEmptyStrings.load(ordering: .relaxed), values.type.isLiteral, values.hasNull else { return }
    site.notifyOnce([
      "the empty strings of a frame or file have become null, so `\(column.name)` may get null in their place; "
        + "bind an empty string as a parameter to store it"
    ])
  }
}
