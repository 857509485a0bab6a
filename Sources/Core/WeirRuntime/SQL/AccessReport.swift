/// How a query came to its rows; what `explainAccess` shows.
package struct AccessReport {
  package enum Path: String {
    case scan, keyLookup, prefixLookup, prefixRange

    /// Why a query takes this way.
    package var reason: String {
      switch self {
      case .scan: "no key"
      case .keyLookup: "a value for each column of the key"
      case .prefixLookup: "a value for the first columns of the key"
      case .prefixRange: "a value for the first columns of the key, and a range behind them"
      }
    }
  }

  package var path = Path.scan
  /// Keys that were looked up in an index.
  package var keysProbed = 0
  /// Rows that conditions were evaluated on.
  package var rowsScanned = 0
  package var partitionsScanned = 0
  /// Of the table that is read by partition.
  package var partitionsTotal = 0

  package init() {}
}
