import WeirRuntime
import WeirSyntax
import WeirTables

/// `context by` for one shape of the source.
struct ContextPlan {
  struct Item {
    let names: [String]
    /// The column that the item is, when `*` named it.
    let column: Int?
    let step: GroupStep
  }

  let keys: [PlannedExpression]
  /// Of `csort`.
  let sort: [PlannedExpression]
  let items: [Item]
  let having: Item?
  let analysis: ItemAnalysis
  /// The keys that are columns: for each column the index of its key.
  let keyColumns: [Int: Int]
  /// The columns that the items read, but for keys, whose values repeat.
  let usedColumns: Set<Int>

  init(_ query: QueryExecution, _ clause: GroupingClause) throws {
    let binder = query.binder
    let keys = query.keys(of: clause).map(\.value)
    let analysis = ItemAnalysis()
    let written = try query.items()
    self.keys = keys
    self.analysis = analysis
    sort = clause.sort.map { PlannedExpression($0.expression) }
    items = try written.map { item in
      let step = try item.column == nil ? analysis.split(item.value, binder) : GroupStep(item.value)
      return Item(names: item.names, column: item.column, step: step)
    }
    having = try query.statement.having.map {
      Item(names: [""], column: nil, step: try analysis.split(PlannedExpression($0), binder))
    }
    var keyColumns: [Int: Int] = [:]
    for (index, key) in keys.enumerated() {
      if let column = binder.column(key.expression) { keyColumns[column] = index }
    }
    self.keyColumns = keyColumns
    usedColumns = Set(try written.flatMap { try $0.value.bound(query).columns }).subtracting(keyColumns.keys)
  }
}
