import WeirRuntime

/// A function of queries on time-series tables, as `.help` shows it. A call of a name that is not declared here goes to
/// the script language.
package struct SeriesFunctionDeclaration: Sendable {
  package let signature: String
  package let aliases: [String]
  package let summary: String
  /// A test runs it.
  package let example: Example

  package var name: String { String(signature.prefix { $0 != "(" }) }

  /// The functions whose value for a row depends on that row alone.
  package static let rowByRow = numbers + strings + times + shapes
  package static let all = rowByRow + system + aggregates + sequences
  static let names = Set(all.flatMap { [$0.name] + $0.aliases })

  private static let database = "create database if not exists demo; use demo;\n"
  private static let table =
    database + "create table if not exists t (ts timestamp, v int);\n"
    + "insert into t values (0, 1) (10000, 4) (20000, 4) (30000, 7);\n"

  /// The example is a query without a table.
  static func scalar(
    _ signature: String, aliases: [String] = [], _ summary: String, _ call: String, gives value: String
  ) -> Self {
    Self(
      signature: signature, aliases: aliases, summary: summary, example: example("\(database)select \(call) x;", value))
  }

  /// The example gives one row for a table of four.
  static func aggregate(
    _ signature: String, aliases: [String] = [], _ summary: String, _ call: String, gives value: String
  ) -> Self {
    Self(
      signature: signature, aliases: aliases, summary: summary,
      example: example("\(table)select \(call) x from t;", value))
  }

  /// The example gives several rows for that table, as a vector.
  static func sequence(
    _ signature: String, _ summary: String, _ call: String, clauses: String? = nil, gives vector: String
  ) -> Self {
    let query = "exec \(call) from t\(clauses.map { " " + $0 } ?? "");"
    return Self(signature: signature, aliases: [], summary: summary, example: Example(table + query, gives: vector))
  }

  private static func example(_ script: String, _ value: String) -> Example {
    Example(script, gives: "x\n\(String(repeating: "-", count: value.count))\n\(value)")
  }
}
