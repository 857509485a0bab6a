import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

// Statements on time-series databases are not lowered: they are handed on as trees. Which statements these are follows
// from their clauses, or from the names of their tables.
extension Lowerer {
  /// Nil for a statement on other tables.
  package func lowerTimeSeries(_ statement: Statement, _ scope: Scope) -> Action? {
    var statement = statement
    if case .insert(var insert) = statement.kind {
      insert.targets = insert.targets.map { withColumnList($0, scope) }
      statement.kind = .insert(insert)
      if let action = lowerInsertedTable(insert, scope, at: statement.span) { return action }
    }
    guard isTimeSeries(statement, scope), let series = session.timeSeries else { return nil }
    noteDatabases(of: statement)
    recorder?.seriesStatements[statement.span] = statement
    let action: Action = TimeSeriesAction(statement, series, capturedNodes(scope) { $0.visit(statement) })
    return refusing(unitMistake(inSeries: statement), action, scope)
  }

  /// Nil for a query on other tables.
  func lowerTimeSeries(_ query: SelectStatement, _ scope: Scope, at span: SourceSpan) -> Node? {
    guard isTimeSeries(query, scope), let series = session.timeSeries, series.understands(query) else { return nil }
    return lowerInDialect(query, series, scope, at: span)
  }

  func lowerInDialect(
    _ query: SelectStatement, _ series: any TimeSeriesStatements, _ scope: Scope, at span: SourceSpan
  ) -> Node {
    recorder?.seriesStatements[span] = query.statement
    var mistake: Mistake?
    for condition in query.conditions { condition.forEachOperand { mistake = mistake ?? selfComparison($0, scope) } }
    var tables: [(name: String, node: Node)] = []
    let outer = exchange(&expandsCommonTables, with: query.hints.contains(SelectStatement.commonTableHint))
    defer { expandsCommonTables = outer }
    let rest = takingOrdinaryTables(of: query, scope, into: &tables)
    let variables = capturedNodes(scope) { $0.visit(rest) }
    let node: Node = TimeSeriesQueryNode(rest, series, CapturedNodes(nodes: variables.nodes + tables), span: span)
    return mistake.map { GuardNode(node, refusing: $0) } ?? node
  }

  /// A query on time-series tables with clauses of the script language, such as `context by`; nil for any other query.
  func lowerDivided(_ query: SelectStatement, _ scope: Scope, at span: SourceSpan) -> Node? {
    guard let source = query.source, isTimeSeries(source, scope), let series = session.timeSeries else { return nil }
    // The rows of a subquery are computed already.
    if case .table(let expression) = source.kind, case .select = expression.kind { return nil }
    var names = NameCollector()
    names.visit(query)
    guard !names.hasColumnRange, query.commonTables.isEmpty else { return nil }
    recorder?.seriesStatements[span] = query.statement
    if isPortable, recorder == nil, let refusal = series.refusals(of: query.statement, in: session).first {
      return failed(refusal)
    }
    session.discardPlan()
    do {
      let divided = try series.divided(query, in: session) { self.isVariable($0, scope) }
      return ComputedColumnsNode(lowerSelect(divided, scope, outer: nil, at: span))
    } catch { return failed(ScriptError(error, at: span)) }
  }

  // MARK: Ordinary tables beside time-series tables

  /// Puts a name in the place of each source that is no table of a time-series database.
  /// - Parameter tables: gets these names, and nodes that give the rows.
  private func takingOrdinaryTables(
    of query: SelectStatement, _ scope: Scope, into tables: inout [(name: String, node: Node)]
  ) -> SelectStatement {
    var query = query
    query.source = query.source.map { takingOrdinaryTables(of: $0, scope, into: &tables) }
    for index in query.setOperations.indices {
      query.setOperations[index].query = takingOrdinaryTables(
        of: query.setOperations[index].query, scope, into: &tables)
    }
    return query
  }

  private func lowerJoinedRows(_ join: Expression, _ scope: Scope) -> Node {
    let outer = joinsOrdinarily
    joinsOrdinarily = true
    defer { joinsOrdinarily = outer }
    var query = SelectStatement(span: join.span)
    query.items = [SelectItem(expression: Expression(.star, span: join.span), span: join.span)]
    query.source = TableSource(.table(join), span: join.span)
    return lowerSelect(query, scope, outer: nil, at: join.span)
  }

  private func takingOrdinaryTables(
    of source: TableSource, _ scope: Scope, into tables: inout [(name: String, node: Node)]
  ) -> TableSource {
    var source = source
    switch source.kind {
    case .join(let kind, let left, let right, let on, let names):
      source.kind = .join(
        kind, takingOrdinaryTables(of: left, scope, into: &tables),
        takingOrdinaryTables(of: right, scope, into: &tables), on: on, using: names)
    case .product(let left, let right):
      source.kind = .product(
        takingOrdinaryTables(of: left, scope, into: &tables), takingOrdinaryTables(of: right, scope, into: &tables))
    case .table(let expression):
      if expandsCommonTables, let table = expression.plainName.flatMap(scope.commonTable), let query = table.seriesQuery
      {
        table.uses += 1
        source.alias = source.alias ?? Identifier(table.name, span: expression.span)
        source.kind = .table(Expression(.select(query), span: expression.span))
      } else if case .select(let query) = expression.kind, query.commonTables.isEmpty, isTimeSeries(query, scope),
        session.timeSeries?.understands(query) == true
      {
        let rest = takingOrdinaryTables(of: query, scope, into: &tables)
        source.kind = .table(Expression(.select(rest), span: expression.span))
      } else if timeSeriesTable(expression, scope) == nil, !expression.isInlineTable {
        let name = TimeSeriesRows.tableName(tables.count)
        let rows = isJoinCall(expression, scope) ? lowerJoinedRows(expression, scope) : lowerTable(expression, scope)
        tables.append((name, SnapshotNode(rows)))
        source.alias = source.alias ?? tableName(expression).map { Identifier($0, span: expression.span) }
        source.kind = .table(Expression(.name(Name(name)), span: expression.span))
      }
    }
    return source
  }

  /// A table of a time-series database as an ordinary query reads it; nil for any other expression.
  package func lowerTimeSeriesTable(_ expression: Expression, _ scope: Scope) -> Node? {
    guard let name = timeSeriesTable(expression, scope), let series = session.timeSeries else { return nil }
    return TimeSeriesTableNode(name, series, span: expression.span)
  }

  /// What columns of `d.t` are qualified with where it has no other name.
  func timeSeriesTableName(_ expression: Expression) -> String? {
    guard case .member(let base, let member) = expression.kind, case .name(let database) = base.kind,
      !database.isQualified, isQualifier(database.text)
    else { return nil }
    switch member {
    case .name(let name): return name.text
    case .string(let name): return name
    default: return nil
    }
  }

  /// A word that names nothing else, and a table of the database in use.
  package func lowerKnownTimeSeriesTable(_ name: String, _ scope: Scope, at span: SourceSpan) -> Node? {
    let isKnown =
      knowsTimeSeriesTable(name)
      || usedDatabase.flatMap { used in
        session.timeSeries.map { $0.hasDatabase(used) { false } && $0.databases(withTable: name).contains(used) }
      } == true
    return isKnown ? lowerTimeSeriesTable(Expression(.name(Name(name)), span: span), scope) : nil
  }

  /// `d.t` where a table is expected, and nothing is called `d`; nil for any other expression.
  func lowerMissingDatabase(_ expression: Expression, _ scope: Scope) -> Node? {
    guard case .member(let target, let member) = expression.kind, case .name(let database) = target.kind,
      !database.isQualified, member.columnName != nil, !hidesTable(database.text, scope),
      functionNode(database.text, scope, at: target.span) == nil
    else { return nil }
    return MissingDatabaseNode(lower(expression, scope), database: database.text, span: target.span)
  }

  // MARK: What they need

  /// Later statements of the unit are read with the databases that this one makes or uses.
  private func noteDatabases(of statement: Statement) {
    switch statement.kind {
    case .createDatabase(let create): unitDatabases.insert(create.name.last.text.lowercased())
    case .use(let use):
      unitUsesDatabase = true
      if case .moduleOrDatabase(let words) = use.target { usedDatabase = words.first?.seriesText }
    case .createTable(let create): unitTables.insert(create.name.last.text.lowercased())
    case .createNamed(let create) where create.kind == "view": unitTables.insert(create.name.last.text.lowercased())
    case .createSubtables(let tables): unitTables.formUnion(tables.map { $0.name.last.text.lowercased() })
    case .createStream(let create): if let name = create.target?.last.text { unitTables.insert(name.lowercased()) }
    case .insert(let insert):
      let names = insert.targets.filter { $0.subtable != nil }.compactMap { timeSeriesWord($0.table) }
      unitTables.formUnion(names)
    default: return
    }
  }

  /// The last word of a table's name.
  private func timeSeriesWord(_ table: Expression) -> String? {
    switch table.kind {
    case .name(let name): name.text.lowercased()
    case .member(_, let member): member.columnName?.lowercased()
    default: nil
    }
  }

  private func capturedNodes(_ scope: Scope, _ visit: (inout NameCollector) -> Void) -> CapturedNodes {
    var collector = NameCollector()
    visit(&collector)
    let names = collector.names.sorted().filter { isVariable($0, scope) }.flatMap { [$0, ExactForm.variable(of: $0)] }
    let nodes = names.compactMap { name in variable(name, scope, at: .none).map { (name, $0) } }
    if nodes.contains(where: { ExactForm.isVariable($0.0) }) {
      session.exactStatementCount.wrappingAdd(1, ordering: .relaxed)
    }
    return CapturedNodes(nodes: nodes)
  }

  /// `insert into db.t select …`, `insert into db.t u`: the rows come from an ordinary table or query.
  private func lowerInsertedTable(_ insert: InsertStatement, _ scope: Scope, at span: SourceSpan) -> Action? {
    let target = insert.targets[0]
    guard insert.targets.count == 1, target.subtable == nil, let name = timeSeriesTable(target.table, scope),
      let series = session.timeSeries
    else { return nil }
    let rows: Node
    switch target.rows {
    case .query(let query):
      // A query of parameters alone has the dialect of the target, which keeps their instants and empty strings.
      let variables = capturedNodes(scope) { $0.visit(query) }
      let hasOnlyParameters =
        !variables.nodes.isEmpty && variables.nodes.allSatisfy { ScriptParameters.isVariableName($0.name) }
        && query.source == nil && query.setOperations.allSatisfy { $0.query.source == nil }
      if hasOnlyParameters, series.understands(query) {
        rows = TimeSeriesQueryNode(query, series, variables, span: query.span)
      } else {
        rows = lower(Expression(.select(query), span: query.span), scope).read(as: .rows)
      }
    case .table(let table): rows = lowerTable(table, scope)
    case .values, .file: return nil
    }
    return TimeSeriesInsertAction(rows, into: name, columns: target.columns.map(\.text), series, span: span)
  }
}

/// The variables that a statement may name, read when it runs.
struct CapturedNodes {
  let nodes: [(name: String, node: Node)]

  func values(_ frame: Frame) throws -> CapturedVariables {
    var values: CapturedVariables = [:]
    for (name, node) in nodes {
      do {
        let value = try node.eval(frame)
        if value.isVoid, ExactForm.isVariable(name) { continue }
        values[name] = EmbeddedValue(value, name: name)
      } catch let error as ScriptError where error.kind == .name && !(node is SnapshotNode) {
        // The variable has no value yet. The word may be a column or an alias, and otherwise the binder reports it.
        continue
      }
    }
    return values
  }
}

/// Takes the columns out of a result that are there only for other ones.
final class ComputedColumnsNode: Node {
  let query: Node

  init(_ query: Node) {
    self.query = query
    super.init(span: query.span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try query.eval(frame)
    guard let table = value.table else { return value }
    let snapshot = table.snapshot
    let kept = snapshot.names.indices.filter { !snapshot.names[$0].hasPrefix(TimeSeriesRows.computedPrefix) }
    guard kept.count < snapshot.names.count else { return value }
    return .table(
      Table(try TableSnapshot(names: kept.map { snapshot.names[$0] }, columns: kept.map { snapshot.columns[$0] })))
  }
}

/// The rows of an ordinary table, for a query on time-series tables.
final class SnapshotNode: Node {
  let table: Node

  init(_ table: Node) {
    self.table = table
    super.init(span: table.span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try frame.table(table)
    do {
      if let table = value.table {
        if let rows = try frame.retainedRows(of: table) { return Cell(object: rows, kind: .resource) }
        return .table(Table(try frame.snapshot(of: table)))
      }
      // The query reads the columns that it needs, partition by partition.
      if let table = value.segmentedTable, let view = try frame.partitions(of: value) {
        return Cell(object: PartitionChoice(table, .version(view)), kind: .resource)
      }
    } catch { throw placed(error) }
    return .table(Table(try QuerySource.snapshot(value, at: span)))
  }
}

/// A statement on time-series databases.
final class TimeSeriesAction: Action {
  let statement: Statement
  let series: any TimeSeriesStatements
  let variables: CapturedNodes

  init(_ statement: Statement, _ series: any TimeSeriesStatements, _ variables: CapturedNodes) {
    self.statement = statement
    self.series = series
    self.variables = variables
    super.init(span: statement.span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    do {
      let run: () throws -> Cell = {
        // Its subqueries must not take the versions of a statement that has called its function.
        try frame.inStatement(if: frame.session.statement != nil) {
          try frame.running(at: self.span) {
            let values = try self.variables.values(frame)
            frame.willStore(at: self.span)
            let outer = frame.session.changesRows
            defer { frame.session.changesRows = outer }
            switch self.statement.kind {
            case .update, .delete: frame.session.changesRows = true
            default: break
            }
            return try self.series.run(self.statement, values, in: frame.session)
          }
        }
      }
      // A stream or view that the statement creates is stored with the rules of today.
      let value: Cell =
        switch statement.kind {
        case .insert, .update, .delete: try frame.session.followingRules(at: span, run)
        default: try run()
        }
      if !value.isMissing { try frame.session.output.show(value, in: frame.session) }
      if case .createStream(let create) = statement.kind, let observer = frame.session.output as? any PlanObserver {
        observer.didCreate(create, try variables.values(frame), in: frame.session)
      }
    } catch { throw placed(error) }
    return .normal
  }
}

/// `insert into db.t select …`, `insert into db.t u`.
final class TimeSeriesInsertAction: Action {
  let rows: Node
  let table: QualifiedName
  let columns: [String]
  let series: any TimeSeriesStatements

  init(
    _ rows: Node, into table: QualifiedName, columns: [String], _ series: any TimeSeriesStatements, span: SourceSpan
  ) {
    self.rows = rows
    self.table = table
    self.columns = columns
    self.series = series
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let rows = try source(frame)
    frame.willStore(at: span)
    do {
      try frame.session.followingRules(at: span) {
        try frame.inStatement { try series.insert(rows, into: table, columns: columns, in: frame.session) }
      }
    } catch { throw placed(error) }
    return .normal
  }
}

extension TimeSeriesInsertAction {
  /// Rows of time-series tables do not pass through the session, whose clocks show an hour twice in autumn.
  private func source(_ frame: Frame) throws -> TimeSeriesRows {
    switch rows {
    case let node as TimeSeriesQueryNode: .query(node.query, try node.variables.values(frame))
    case let node as TimeSeriesTableNode: .table(node.name)
    default: .ordinary(try QuerySource.snapshot(try rows.eval(frame), at: rows.span))
    }
  }
}

/// A query on tables of time-series databases.
final class TimeSeriesQueryNode: Node, SpillingNode {
  private(set) var query: SelectStatement
  let series: any TimeSeriesStatements
  let variables: CapturedNodes
  private var maySpill = false

  init(_ query: SelectStatement, _ series: any TimeSeriesStatements, _ variables: CapturedNodes, span: SourceSpan) {
    self.query = query
    self.series = series
    self.variables = variables
    super.init(span: span)
  }

  func allowSpilledResult() { maySpill = !query.isExec }

  var readsOrdinaryTables: Bool { variables.nodes.contains { $0.node is SnapshotNode } }

  /// Nil where the query has to run as it is.
  /// - Parameter naming: gives the names of the columns for those of the query.
  func unreadRows(_ frame: Frame, naming: ([String]) throws -> [String]) throws -> (any UnreadRows)? {
    guard !readsOrdinaryTables else { return nil }
    frame.read?.note(series)
    do {
      return try frame.session.followingRules(at: span) {
        try series.unreadRows(of: query, try variables.values(frame), in: frame.session, naming: naming)
      }
    } catch { throw placed(error) }
  }

  /// Tells the query that its rows go straight into a text file.
  func noteExport() { query.hints.append(SelectStatement.exportHint) }
  func noteInstants() { if !query.hints.contains(InstantColumn.hint) { query.hints.append(InstantColumn.hint) } }
  func noteISOTimes() { query.hints.append(SelectStatement.isoTimesHint) }

  override func eval(_ frame: Frame) throws -> Cell {
    do {
      guard query.hints.contains("HINT_EXPLAIN") else { return try select(frame) }
      return .string(
        try frame.session.profiled(hints: query.hints) {
          let value: Cell = try frame.session.step("select from time-series tables") { try select(frame) }
          frame.session.profile?.add(rows: value.table?.snapshot.rowCount ?? value.vector?.count ?? 1)
        })
    } catch { throw placed(error) }
  }

  private func select(_ frame: Frame) throws -> Cell {
    try frame.session.followingRules(at: span) {
      try frame.inStatement {
        try frame.running(at: span) {
          let values: CapturedVariables = try variables.values(frame)
          func run() throws -> Cell { try series.select(query, values, maySpill: maySpill, in: frame.session) }
          guard frame.recordsReads else { return try run() }
          return try frame.recordingQuery(of: series, { [self] in key(values) }, run)
        }
      }
    }
  }

  private func key(_ values: CapturedVariables) -> UInt64 {
    values.reduce(WriteMark.key(TreePrinter().text(query))) {
      $0 &+ RecordedRead.digest($1.value.cell) &* (WriteMark.key($1.key) | 1)
    }
  }
}

/// `d.t` where nothing was called `d` when the statement was read.
final class MissingDatabaseNode: Node {
  let table: Node
  let database: String

  init(_ table: Node, database: String, span: SourceSpan) {
    self.table = table
    self.database = database
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let session = frame.session
    guard session.globals.isDefined(database) || session.shared.value(database) != nil else {
      let hint = session.hint(for: database, among: session.globals.definedNames + session.shared.names)
      throw ScriptError(missing: .database, "Database not exist: \(database)", at: span, hint: hint)
    }
    return try table.eval(frame)
  }
}

/// A table of a time-series database inside an ordinary query.
final class TimeSeriesTableNode: Node {
  let name: QualifiedName
  let series: any TimeSeriesStatements
  /// Whether it is the argument for one of the `TableParameters`.
  var mayStayUnread = false
  /// Whether it is a table of a statement with `with`: see `InstantColumn`.
  var keepsInstants = false

  /// Nil if the plain rows are enough.
  private func queryOfInstants(_ frame: Frame) -> TimeSeriesQueryNode? {
    guard keepsInstants, InstantColumn.isNeeded(in: frame.session) else { return nil }
    let query = TimeSeriesQueryNode(series.query(of: name), series, CapturedNodes(nodes: []), span: span)
    query.noteInstants()
    return query
  }

  init(_ name: QualifiedName, _ series: any TimeSeriesStatements, span: SourceSpan) {
    self.name = name
    self.series = series
    super.init(span: span)
  }

  func unreadRows(_ frame: Frame) throws -> (any UnreadRows)? {
    frame.read?.note(series)
    if let query = queryOfInstants(frame) { return try frame.inStatement { try query.unreadRows(frame) { $0 } } }
    do { return try frame.inStatement { try series.unreadRows(of: name, in: frame.session) } } catch {
      throw placed(error)
    }
  }

  override func eval(_ frame: Frame) throws -> Cell {
    if mayStayUnread, let rows = try unreadRows(frame) { return Cell(object: rows, kind: .resource) }
    if let query = queryOfInstants(frame) { return try query.eval(frame) }
    do {
      return try frame.recordingQuery(of: series, { [name] in WriteMark.key(name.parts.map(\.text).joined()) }) {
        .table(try frame.inStatement { try series.table(name, in: frame.session) })
      }
    } catch { throw placed(error) }
  }
}
