import WeirTables

/// The columns that a query's expressions can name.
package final class QueryColumns {
  /// Column names in the order of their index; lookup is exact, then without regard to case.
  package var names: [String] { finder.names }
  package let qualifiers: TableQualifiers
  /// The columns that are known to hold texts.
  package let texts: [Int]
  /// The columns that are known to hold a list in each row.
  package let lists: [Int]
  /// The type of each column; empty if they are not known.
  package var types: [ElementType] = []
  /// The columns that `KeyComparisons` is for.
  package let folderKeys: [Int]
  /// By column: the label with the texts of a key.
  package let keyLabels: [Int: ColumnLabel]
  /// The columns that some expression has named since they were last asked for.
  package var used: Set<Int> = []
  /// The subqueries that were lowered since then, and the columns that they may read.
  package var subqueries: [Subquery] = [] { didSet { if !subqueries.isEmpty { isSeenBySubquery = true } } }
  private var isSeenBySubquery: Bool = false
  package var usedBySubqueries: Set<Int> = []
  /// The answers of subqueries in the present run; nil for expressions that belong to no query.
  package var subqueryResults: SubqueryResults?
  /// Whether the columns of the query around follow the own columns, as they do in a decorrelated subquery.
  package var joinsOuter = false
  /// The names that the query gives to its results.
  package var results: [String] = []
  /// The tables that have other names in the query, by the name of their variable: `t` is `x` in `from t x`.
  package var renamedTables: [String: [String]]
  /// The row of the query around a correlated subquery.
  package var outer: OuterRow?
  private var finder: ColumnFinder

  package init(
    names: [String], qualifiers: TableQualifiers = TableQualifiers(), renamedTables: [String: [String]] = [:],
    texts: [Int] = [], lists: [Int] = [], folderKeys: [Int] = [], keyLabels: [Int: ColumnLabel] = [:]
  ) {
    finder = ColumnFinder(names)
    self.renamedTables = renamedTables
    self.texts = texts
    self.lists = lists
    self.folderKeys = folderKeys
    self.keyLabels = keyLabels
    self.qualifiers = qualifiers
  }

  /// The query's columns, followed by those of the query around.
  package var joiningOuter: QueryColumns {
    let joined = QueryColumns(
      names: names, qualifiers: qualifiers, renamedTables: renamedTables, texts: texts, lists: lists,
      folderKeys: folderKeys, keyLabels: keyLabels)
    joined.outer = outer
    joined.subqueryResults = subqueryResults
    joined.joinsOuter = true
    return joined
  }

  /// These columns followed by more, which no earlier expression can name. It is the same object, unless a subquery
  /// depends on the number of its columns.
  /// - Precondition: only the names and qualifiers of the columns are known.
  package func adding(_ more: [String]) -> QueryColumns {
    let wider: QueryColumns = isSeenBySubquery ? QueryColumns(names: names, qualifiers: qualifiers) : self
    for name in more { wider.finder.append(name) }
    return wider
  }

  package func index(of name: String) -> Int? { finder.index(of: name) }

  package func type(at index: Int?) -> ElementType? { index.flatMap { $0 < types.count ? types[$0] : nil } }
}
