import WeirHost
import WeirSyntax
import WeirTables

/// The instants of a column of timestamps, as a further column that no script can name.
///
/// Scripts see times as the clocks show them, so the two passes of a repeated hour look alike. Under `with`, the rows
/// of time-series tables therefore carry their times in UTC too, by which queries sort, group and join.
package enum InstantColumn {
  /// The hint of a query on time-series tables whose result gets such columns. No script can write it.
  package static let hint: String = "instants"

  private static let mark: String = "\u{2}"

  package static func name(for column: String) -> String { mark + column }

  @inline(__always)
  package static func isName(_ name: String) -> Bool { name.utf8.first == 2 }

  /// The indices of the columns that have such a column, each with the index of that one.
  package static func pairs(among names: [String]) -> [Int: Int] {
    var pairs: [Int: Int] = [:]
    for (index, name) in names.enumerated() where isName(name) {
      if let own = names.firstIndex(of: String(name.dropFirst())) { pairs[own] = index }
    }
    return pairs
  }

  /// Whether the session's zone needs such columns.
  package static func isNeeded(in session: SessionContext) -> Bool { session.seriesZone.changesClocks }
}
