import WeirSyntax
import WeirTables

/// A snapshot of time-series rows of which a query of the script language reads only those that it may need. The query
/// still tests each row, so its rules and its result are those of a table in memory.
package protocol UnreadRows: HeapObject, ReadableRows {
  /// The columns, without rows.
  var shape: TableSnapshot { get }
  var rowsMax: Int { get }

  /// At least the rows within all bounds, in the order of the whole table.
  /// - Parameter first: the number of rows after which the others may be left out.
  func rows(within bounds: [RowBound], first: Int?) throws -> TableSnapshot
}

/// An object that stands for the present rows of a time-series table.
package protocol UnreadRowsSource: AnyObject {
  /// Nil where reading all rows costs no more.
  func unreadRows() throws -> (any UnreadRows)?
}

package struct RowBound {
  package let bound: ColumnBound
  /// Whether the query compares by the rules of time-series tables.
  package let followsSeries: Bool

  package init(bound: ColumnBound, followsSeries: Bool) { (self.bound, self.followsSeries) = (bound, followsSeries) }
}
