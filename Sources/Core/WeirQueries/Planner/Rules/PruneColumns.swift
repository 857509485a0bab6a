import WeirRuntime
import WeirSyntax

/// Marks the columns of subqueries that nobody reads, so that they are not computed. The columns of tables need no
/// rule: they are gathered when an expression asks for them.
enum PruneColumns {
  /// - Parameter reads: nil when all columns may be read.
  static func apply(to plan: LogicalPlan, _ reads: ColumnReads?) -> LogicalPlan {
    guard var reads else { return plan }
    switch plan.step {
    case .table(let source):
      guard case .subquery = source.kind else { return plan }
      var plan = plan
      let names = source.layout.names
      plan.unreadColumns = Set(names.indices.filter { !reads.contains(plan.columns.lowerBound + $0, names[$0]) })
      return plan
    case .join(let join, let left, let right):
      for key in join.terms.keys {
        reads.columns.formUnion([left.columns.lowerBound + key.left, right.columns.lowerBound + key.right])
      }
    case .innerJoin: break
    }
    return plan.mappingInputs { apply(to: $0, reads) }
  }
}

/// The columns that a query may read: those that `*` stands for, and all that one of its words may name.
package struct ColumnReads {
  var columns: Set<Int>
  private let words: Set<String>

  /// Nil when the words cannot be told.
  /// - Parameter items: the items that are computed.
  package init?(_ statement: SelectStatement, items: [PlannedItem]) {
    var rest = statement
    rest.items = []
    rest.commonTables = []
    rest.setOperations = []
    rest.source = nil
    var collector = NameCollector()
    collector.visit(rest)
    collector.visitConditions(of: statement.source)
    for item in items where item.column == nil { collector.visit(item.value.expression) }
    guard !collector.hasFunctionBody else { return nil }
    words = Set((collector.names + collector.members.map(\.column)).map { $0.lowercased() })
    columns = Set(items.compactMap(\.column))
  }

  /// The columns of a single table that the query names.
  func named(among names: [String]) -> [Int] {
    names.indices.filter { columns.contains($0) || words.contains(names[$0].lowercased()) }
  }

  /// Whether the query may read a column of a table or of a join.
  /// - Parameter name: the name there, which a join may have prefixed.
  package func mayName(_ column: Int, _ name: String) -> Bool {
    let name = name.lowercased()
    return columns.contains(column) || InstantColumn.isName(name)
      || words.contains { $0 == name || $0.hasSuffix("_" + name) || name.hasSuffix("_" + $0) }
  }

  /// - Parameter name: the name in its table. A join may put the table's name and `_` before it.
  func contains(_ column: Int, _ name: String) -> Bool {
    let name = name.lowercased()
    // `count(*)` and `over` count the rows of the first column.
    return column == 0 || columns.contains(column) || words.contains(name) || InstantColumn.isName(name)
      || words.contains { $0.hasSuffix("_" + name) }
  }
}

extension NameCollector {
  /// Visits the conditions of joins and the arguments of join functions, and no subquery that is a table.
  fileprivate mutating func visitConditions(of source: TableSource?) {
    switch source?.kind {
    case nil: return
    case .table(let table): if case .select = table.kind {} else { visit(table) }
    case .join(_, let left, let right, let on, _):
      visitConditions(of: left)
      visitConditions(of: right)
      visit(on)
    case .product(let left, let right):
      visitConditions(of: left)
      visitConditions(of: right)
    }
  }
}
