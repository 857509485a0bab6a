import WeirRuntime
import WeirSyntax
import WeirTables

/// What the query of a stream knows of the event that lets it run.
struct StreamMoment {
  /// `_twstart`, `%%1` and the like, by their names in small letters.
  var values: [String: VectorExpression] = [:]
  /// `%%trows`: the rows of the event.
  var rows: () throws -> SeriesSource
  /// `%%tbname`: the child table of the event; nil where partitions are no tables.
  var table: ((String?) throws -> SeriesSource)?

  /// The trigger's table, and the stored time from which it has all rows of the event's window.
  var window: (store: RowStore, firstTime: Int64)?
  /// Returns the stored times of the expired rows in that window which the trigger has not counted, by table.
  var hiddenTimes: () throws -> [Int: [ClosedRange<Int64>]]? = { nil }
  /// Returns the ordinals of the tables in the event's partition.
  var partitionTables: () throws -> [Int] = { [] }
  /// The names of the trigger's columns that are no tags.
  var valueColumns: Set<String> = []

  /// A source in which the rows of the event's window have not expired. The stream has retained them.
  func showingWindow(_ source: SeriesSource) throws -> SeriesSource {
    guard let window, source.store === window.store, var snapshot = source.snapshot,
      window.firstTime < snapshot.virtual?.firstTime ?? snapshot.firstTime
    else { return source }
    let (hidden, tables) = (try hiddenTimes() ?? [:], try partitionTables())
    snapshot.virtual?.window = (Set(tables), window.firstTime, hidden)
    try snapshot.store.hide(hidden)
    snapshot.retainedPartition = .init(tables, firstTimeOfOthers: snapshot.firstTime)
    snapshot.firstTime = window.firstTime
    var source = source
    source.snapshot = snapshot
    return source
  }

  /// The table that a placeholder stands for; nil for any other name.
  func source(_ name: String, _ alias: String?) throws -> SeriesSource? {
    switch name {
    case "%%trows": return try rows()
    case "%%tbname":
      guard let table else { throw KernelError(.name, "`%%tbname` needs `partition by tbname`") }
      return try table(alias)
    default: return nil
    }
  }
}

/// The event of a stream, for the subqueries among the values of its query.
struct EventScope {
  let placeholders: Set<String>
  /// See `StreamMoment.valueColumns`.
  let valueColumns: Set<String>
  let run: (SelectStatement, CapturedVariables) throws -> SeriesResult

  /// Whether an expression has a placeholder.
  func isNamed(in expression: Expression) -> Bool {
    var collector = NameCollector()
    collector.visit(expression)
    return collector.names.contains { $0.hasPrefix("%%") || placeholders.contains($0.lowercased()) }
  }
}

/// The query of a stream, which runs for each event.
final class EventQuery {
  let statement: SelectStatement
  private let variables: CapturedVariables
  private let owner: QueryOwner
  /// The clock of its results: the finest among its tables and its trigger.
  let clock: SeriesClock
  private unowned let site: any QuerySite
  private let caller: ScriptCaller?

  init(_ statement: SelectStatement, _ context: QueryContext) {
    caller = context.caller
    (variables, owner, clock, site) = (context.variables, context.owner, context.clock, context.site)
    var named = statement
    // The text of the statement may be gone when the query runs.
    for index in named.items.indices where named.items[index].aliases.isEmpty && !named.items[index].expression.isStar {
      let span = named.items[index].span
      named.items[index].aliases = [Identifier(context.name(of: named.items[index]), span: span, isQuoted: true)]
    }
    self.statement = named
  }

  /// Whether a placeholder occurs anywhere in it.
  func names(_ placeholder: String) -> Bool {
    var collector = NameCollector()
    collector.visit(Expression(.select(statement), span: statement.span))
    return collector.names.contains { $0.lowercased() == placeholder }
  }

  /// The names that it has, in small letters; nil if it may select all columns of a table.
  func columnNames(of table: String) -> Set<String>? {
    let whole = Expression(.select(statement), span: statement.span)
    var names: Set<String> = []
    var selectsAll = false
    func visit(_ query: SelectStatement) {
      let sources = query.sourceNames.map(\.last.seriesText)
      guard sources.contains(where: { $0.hasPrefix("%%") || $0 == table }) else { return }
      for item in query.items where item.expression.isWildcard { selectsAll = true }
      for expression in query.rowExpressions {
        expression.forEachPart { part in
          guard let (name, arguments) = part.call, name != "count" else { return true }
          if arguments.contains(where: { $0.value?.isWildcard == true }) { selectsAll = true }
          return true
        }
      }
      for operation in query.setOperations { visit(operation.query) }
    }
    whole.forEachPart { part in
      switch part.kind {
      case .select(let query), .exists(let query), .quantified(_, let query): visit(query)
      default: if let name = part.tableName { names.insert(name.last.seriesText.lowercased()) }
      }
      return true
    }
    var collector = NameCollector()
    collector.visit(whole)
    return selectsAll ? nil : names.union(collector.names.map { $0.lowercased() })
  }

  /// Whether all tables that it and its subqueries name are in one database.
  func readsOnly(_ database: String) -> Bool {
    var names: [QualifiedName] = []
    Expression(.select(statement), span: statement.span).forEachPart { part in
      switch part.kind {
      case .select(let query), .exists(let query), .quantified(_, let query): names += query.sourceNames
      default: break
      }
      return true
    }
    return names.allSatisfy { name in
      name.last.text.hasPrefix("%%") || (name.parts.count == 2 ? name.parts[0].seriesText : owner.database) == database
    }
  }

  func context(_ moment: StreamMoment, now: Int64) -> QueryContext {
    var context = QueryContext(site, owner, variables, clock, now: now)
    context.moment = moment
    context.caller = caller.map(ScriptCaller.init(queryOf:))
    context.caller?.event = EventScope(placeholders: Set(moment.values.keys), valueColumns: moment.valueColumns) {
      [unowned self] query, variables in
      var inner = self.context(moment, now: now)
      inner.variables = variables
      func run() throws -> SeriesResult { try QueryRun(context: inner).run(query) }
      var result = try inner.caller.map { try $0.whileLearning(run) } ?? run()
      result.dropHidden()
      try result.dropKinds()
      return result
    }
    return context
  }

  /// - Parameter now: nanoseconds since 1970.
  func run(_ moment: StreamMoment, now: Int64) throws -> SeriesResult {
    let context = context(moment, now: now)
    func run() throws -> SeriesResult { try QueryRun(context: context).run(statement) }
    let result = try context.caller.map { try $0.whileLearning(run) } ?? run()
    return try result.storable(clock)
  }

  /// A row with the constants among the items, and null for all others.
  func constants(for columns: [SeriesColumn], _ moment: StreamMoment, now: Int64) throws -> [Scalar] {
    let (context, items) = (context(moment, now: now), statement.items)
    return try columns.indices.map { index in
      // `*` stands for several columns.
      let item =
        items.count == columns.count
        ? items[index] : items.first { $0.aliases.first?.seriesText == columns[index].name }
      // An item that does not bind without columns is no constant. The query has just run, so it has no other fault.
      return try item.flatMap { try? context.constants.bind($0.expression) }?.scalar(now: context.now) ?? .null
    }
  }
}
