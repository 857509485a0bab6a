import Synchronization
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The losses that frames and files have had on their way into a site.
///
/// A column of the script language does not record its source, so a notice cannot tell which column has the loss.
struct ImportLosses: ~Copyable, Sendable {
  fileprivate let hasEmptyStrings = Atomic(false)
}

extension SeriesSite: ImportObserver {
  package func note(_ loss: ImportLoss) {
    switch loss {
    case .emptyStrings: importLosses.hasEmptyStrings.store(true, ordering: .relaxed)
    }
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
