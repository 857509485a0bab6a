import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Runs a statement unchanged on one worker, which gets its large tables up to the limit of the plan. This serves
/// `except`, `intersect` and correlated subqueries.
struct GatheredQuery {
  typealias Planned = DistributedPlan.Planned

  private let owner: DistributedPlan
  private let frame: Frame

  init(_ owner: DistributedPlan, _ frame: Frame) {
    self.owner = owner
    self.frame = frame
  }

  /// The first subquery in an expression of the statement that reads a large table.
  static func subquery(of statement: SelectStatement, reading tables: DistributedQuery.Tables) -> SelectStatement? {
    var (rest, words) = (statement, NameCollector())
    rest.source = nil
    words.visit(rest)
    return words.subqueries.first { query in
      var own = NameCollector()
      own.visit(query)
      return own.operandNames.contains { tables[$0] != nil }
    }
  }

  /// `except` or `intersect`.
  func plan(_ own: Planned, _ operation: SetOperation, _ other: Planned) throws -> Planned {
    let obstacle = SplitObstacle("`\(operation.kind)` needs all rows at once", at: operation.query.span)
    let steps = try [own, other].map { try $0.step.gathered(for: obstacle, limit: owner.gatherLimit, frame) }
    func result(_ inputs: [PartitionTable], _ frame: Frame) throws -> QueryResult {
      var rows: QueryResult = QueryResult(
        names: own.names, columns: inputs[0].columns, comparedColumns: own.comparedColumns)
      let second: QueryResult = QueryResult(
        names: other.names, columns: inputs[1].columns, comparedColumns: other.comparedColumns)
      try operation.apply(to: &rows, second, frame)
      return rows
    }
    let step = try DistributedStep(.map, "run the query  [gather: \(obstacle.text)]", steps, frame) { run in
      PartitionTable(columns: try result(run.inputs, run.frame).columns, names: own.names)
    }
    return Planned(step: step, names: own.names, comparedColumns: try result(steps.map(\.shape), frame).comparedColumns)
  }

  /// A query with a correlated subquery. Its large tables become tables of `with`.
  func plan(
    _ written: SelectStatement, _ tables: DistributedQuery.Tables, for subquery: SelectStatement, isInner: Bool
  ) throws -> Planned {
    let (span, isPivot) = (written.span, written.grouping.contains { $0.kind == .pivot })
    guard !isPivot || !isInner else { throw ScriptError.undistributable("a subquery has `pivot by`", at: span) }
    var (statement, words) = (written, NameCollector())
    words.visit(written)
    let named = Set((words.names + words.members.map(\.column)).map { $0.lowercased() })
    var inputs: [(String, Planned)] = []
    for table in words.operandNames.sorted() where tables[table] != nil {
      var reader = Self.select(from: table, at: span)
      var planned = try DistributedQuery.plan(reader, tables, owner, isInner: true, frame)
      if ([written] + words.subqueries).allSatisfy(Self.namesItsColumns), !words.hasFunctionBody, !words.hasColumnRange
      {
        let read = planned.names.filter { named.contains($0.lowercased()) }
        reader.items = (read.isEmpty ? [planned.names[0]] : read).map {
          SelectItem(expression: Expression(.quotedColumn($0), span: span), span: span)
        }
        planned = try DistributedQuery.plan(reader, tables, owner, isInner: true, frame)
      }
      let variable = owner.newVariable()
      inputs.append((variable, planned))
      statement.commonTables.append(
        CommonTable(name: Identifier(table, span: span), columns: [], query: Self.select(from: variable, at: span)))
    }
    // Such a subquery shows its type only when it has rows.
    owner.knowsColumns = false
    let obstacle = SplitObstacle("this subquery cannot run by itself", at: subquery.span)
    let planned = try plan(statement, inputs, obstacle)
    return isPivot ? Planned(step: planned.step, names: []) : planned
  }

  /// Whether a query reads one table, and only the columns whose names it has.
  private static func namesItsColumns(_ query: SelectStatement) -> Bool {
    guard case .table(let table)? = query.source?.kind, case .name = table.kind else { return false }
    return query.items.allSatisfy {
      switch $0.expression.kind {
      case .name, .quotedColumn, .constant, .binary, .call, .select, .infix: true
      case .member(_, let member): member.columnName != nil
      default: false
      }
    }
  }

  private func plan(
    _ statement: SelectStatement, _ inputs: [(variable: String, rows: Planned)], _ obstacle: SplitObstacle
  ) throws -> Planned {
    let steps = try inputs.map { try $0.rows.step.gathered(for: obstacle, limit: owner.gatherLimit, frame) }
    let step = try DistributedStep(.map, "run the query  [gather: \(obstacle.text)]", steps, frame) { run in
      let session = run.frame.session
      for (input, rows) in zip(inputs, run.inputs) {
        session.globals.set(input.variable, .table(try Table(names: input.rows.names, columns: rows.columns)))
      }
      let lowerer = Lowerer(session: session)
      let node = lowerer.lowerSelect(statement, Scope(enclosing: nil, isTopLevel: true), outer: nil, at: statement.span)
      if let error = lowerer.errors.first { throw error }
      guard let result = try (node as? QueryNode)?.rows(run.frame) else {
        throw ScriptError.undistributable("this is no plain query of the script language", at: statement.span)
      }
      return PartitionTable(columns: result.columns, names: result.names)
    }
    return Planned(step: step, names: step.shape.names ?? [])
  }

  private static func select(from table: String, at span: SourceSpan) -> SelectStatement {
    var statement = SelectStatement(span: span)
    statement.items = [SelectItem(expression: Expression(.star, span: span), span: span)]
    statement.source = TableSource(.table(Expression(.name(Name(table)), span: span)), span: span)
    return statement
  }
}
