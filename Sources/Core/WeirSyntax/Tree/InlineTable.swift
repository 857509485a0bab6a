/// A source of a time-series query that declares its own columns: `text(ts timestamp, v int) values (…) (…)`, or
/// `file('rows.csv', 'ts timestamp, v int')`.
package struct InlineTable: Sendable {
  package enum Rows: Sendable {
    case values([[Expression?]])
    /// A CSV file. With a header, columns are found by name; without one, by position.
    case file(path: Expression, hasHeader: Bool, delimiter: String)
  }

  package var columns: [ColumnDefinition]
  package var rows: Rows

  /// The values that are written in the statement.
  package var values: [Expression] {
    if case .values(let groups) = rows { groups.joined().compactMap(\.self) } else { [] }
  }
}
