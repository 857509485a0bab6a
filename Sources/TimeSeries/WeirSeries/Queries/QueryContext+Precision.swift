import WeirRuntime
import WeirSyntax
import WeirTables

extension QueryContext {
  /// The finest precision among the subqueries in the expressions of a query, and the times that it takes from a query
  /// around it. Milliseconds without any.
  func precisionOfOperands(in query: SelectStatement) throws -> TimePrecision {
    guard !owner.legacy.assumesMilliseconds else { return .milliseconds }
    var own = query
    own.conditions += query.source?.joinConditions ?? []
    (own.source, own.setOperations) = (nil, [])
    let search = PrecisionSearch(site)
    try search.visitOperands(of: own, in: owner.database)
    return search.finest
  }

  /// The context of the conditions of `delete` and the query of `update`, which count no coarser than their subqueries.
  func counting(operands: [Expression]) throws -> QueryContext {
    var query = SelectStatement()
    query.conditions = operands
    let precision = try precisionOfOperands(in: query)
    guard precision > clock.precision else { return self }
    var own = try counting(in: precision)
    own.refusesTicks = true
    return own
  }
}

/// Finds the finest precision among the tables of subqueries, also through views.
private final class PrecisionSearch {
  private let site: any QuerySite
  private var views: Set<ObjectIdentifier> = []
  private(set) var finest = TimePrecision.milliseconds

  init(_ site: any QuerySite) { self.site = site }

  /// - Parameter used: the name of the database in use.
  func visitOperands(of query: SelectStatement, in used: String?) throws {
    try query.forEachPart { part in
      switch part.kind {
      case .select(let inner), .exists(let inner), .quantified(_, let inner):
        try self.visit(inner, in: used)
        return false
      case .name(let name):
        if let precision = TimePrecision(ofOuterColumn: name.text) { self.finest = max(self.finest, precision) }
        return false
      default: return true
      }
    }
  }

  private func visit(_ query: SelectStatement, in used: String?) throws {
    // The query reports views that are nested too deeply, and names that mean nothing.
    guard !NestingLimit.isNearStackEnd else { return }
    for name in query.sourceNames {
      guard let home = name.parts.count == 2 ? name.parts[0].seriesText : used else { continue }
      let view = site.lock.reading([home]) { () -> SeriesView? in
        guard let database = site.database(home) else { return nil }
        let table = name.last.seriesText
        let family = database.superTable(table) ?? database.table(table)?.family
        let columns = family.map { $0.columns + $0.tags } ?? database.table(table)?.columns
        if let columns, query.mayShowTimes(of: columns) { finest = max(finest, database.precision) }
        return database.readView(table)
      }
      if let view, views.insert(ObjectIdentifier(view)).inserted { try visit(view.query, in: view.owner.database) }
    }
    try visitOperands(of: query, in: used)
  }
}

extension SelectStatement {
  /// Whether times of a table with these columns may reach the query around. Only then does its precision matter there.
  fileprivate func mayShowTimes(of columns: [SeriesColumn]) -> Bool {
    guard case .table(let table)? = source?.kind, table.tableName != nil, setOperations.isEmpty else { return true }
    let times = Set(columns.filter { $0.type.form == .time }.map { $0.name.lowercased() })
    func showsTimes(_ part: Expression, isItem: Bool) -> Bool {
      switch part.kind {
      case .name(let name): isItem && (PseudoColumns.contains(name.text) || times.contains(name.text.lowercased()))
      case .member(_, let member): times.contains(member.columnName?.lowercased() ?? "")
      case .star, .starOf, .select, .quotedColumn: isItem
      default: false
      }
    }
    return items.contains { $0.expression.contains { showsTimes($0, isItem: true) } }
      || conditions.contains { $0.contains { showsTimes($0, isItem: false) } }
  }
}

extension TableSource {
  fileprivate var joinConditions: [Expression] {
    switch kind {
    case .table: []
    case .product(let left, let right): left.joinConditions + right.joinConditions
    case .join(_, let left, let right, let on, _): left.joinConditions + right.joinConditions + (on.map { [$0] } ?? [])
    }
  }
}
