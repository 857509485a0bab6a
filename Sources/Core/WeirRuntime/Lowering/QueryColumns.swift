import WeirTables

/// The columns that a query's expressions can name.
package final class QueryColumns {
  /// Column names in the order of their index; lookup is exact, then without regard to case.
  let names: [String]
  package let qualifiers: TableQualifiers
  /// The columns that are known to hold texts.
  let texts: [Int]
  /// The columns that are known to hold a list in each row.
  let lists: [Int]
  /// The columns that are known to hold integers.
  var integers: [Int] = []
  /// The columns that `KeyComparisons` is for.
  let folderKeys: [Int]
  /// By column: the label with the texts of a key.
  let keyLabels: [Int: ColumnLabel]
  /// The columns that some expression has named since they were last asked for.
  var used: Set<Int> = []
  /// The subqueries that were lowered since then, and the columns that they may read.
  var subqueries: [Subquery] = []
  var usedBySubqueries: Set<Int> = []
  /// The answers of subqueries in the present run; nil for expressions that belong to no query.
  var subqueryResults: SubqueryResults?
  /// Whether the columns of the query around follow the own columns, as they do in a decorrelated subquery.
  var joinsOuter = false
  /// The names that the query gives to its results.
  var results: [String] = []
  /// The tables that have other names in the query, by the name of their variable: `t` is `x` in `from t x`.
  var renamedTables: [String: [String]]
  /// The row of the query around a correlated subquery.
  var outer: OuterRow?
  private var finder: ColumnFinder

  package init(
    names: [String], qualifiers: TableQualifiers = TableQualifiers(), renamedTables: [String: [String]] = [:],
    texts: [Int] = [], lists: [Int] = [], folderKeys: [Int] = [], keyLabels: [Int: ColumnLabel] = [:]
  ) {
    self.names = names
    finder = ColumnFinder(names)
    self.renamedTables = renamedTables
    self.texts = texts
    self.lists = lists
    self.folderKeys = folderKeys
    self.keyLabels = keyLabels
    self.qualifiers = qualifiers
  }

  /// The query's columns, followed by those of the query around.
  var joiningOuter: QueryColumns {
    let joined = QueryColumns(
      names: names, qualifiers: qualifiers, renamedTables: renamedTables, texts: texts, lists: lists,
      folderKeys: folderKeys, keyLabels: keyLabels)
    joined.outer = outer
    joined.subqueryResults = subqueryResults
    joined.joinsOuter = true
    return joined
  }

  package func index(of name: String) -> Int? { finder.index(of: name) }
}
