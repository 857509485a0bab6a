import WeirRuntime
import WeirSyntax
import WeirTables

/// The metacode of a job that release 0.6.0 has stored. That release wrote the text that `print` showed, which lacks
/// the parentheses around a comparison, and has a string for a name in backquotes.
struct DisplayedMetacode {
  private let content: Metacode
  private let variables: CapturedVariables
  private let session: SessionContext

  init(_ content: Metacode, variables: CapturedVariables, session: SessionContext) {
    self.content = content
    self.variables = variables
    self.session = session
  }

  /// Gives a notice, or holds a job that may change other rows than its author meant.
  /// - Parameter buildsChange: whether the job calls `sqlDelete` or `sqlUpdate`, which may get this code.
  /// - Throws: `.value` for such a job.
  func check(of job: String, buildsChange: Bool) throws {
    if let doubt = try doubt(buildsChange) {
      throw KernelError(
        .value, "it is held, because release 0.6.0 may have changed its statement when it stored it: \(doubt)",
        hint: "delete the job, and schedule it again")
    }
    session.site.notifyOnce([
      "\(job) has metacode that release 0.6.0 has stored, which may differ from what was written: "
        + "\(TreePrinter.metacode(.display).text(content)); schedule it again"
    ])
  }

  /// The code with `x between a and b` for `x between pair(a, b)`, which fails for columns.
  func restored() throws -> Metacode { try TreeRewriter(replace: range).rewrite(content) }

  private func range(_ part: Expression) throws -> Expression? {
    guard case .infix(let operand, let function, let ends) = part.kind, function.plainName == "between",
      let pair = PlainCall(ends), pair.name == "pair", pair.arguments.count == 2
    else { return nil }
    let range: Expression = Expression(
      .between(operand, low: pair.arguments[0], high: pair.arguments[1]), span: part.span)
    return try TreeRewriter(replace: self.range).rewrite(range)
  }

  /// The reason why an `update` or `delete` may have changed; nil for other code.
  private func doubt(_ buildsChange: Bool) throws -> String? {
    let statement: Statement
    var tables: [Expression] = []
    switch content {
    case .statement(let own): statement = own
    case .expression(let part): statement = Statement(.expression(part), span: part.span)
    default: return nil
    }
    switch statement.kind {
    case .update(let update): tables = [update.table]
    case .delete(let delete): tables = [delete.table]
    default: if !buildsChange { return nil }
    }
    if statement.hasPart(where: { if case .comparisons = $0.kind { true } else { false } }) {
      return "it chains comparisons"
    }
    var strings: Set<String> = []
    statement.forEachPart { part in
      if case .constant(.string(let literal)) = part.kind { strings.insert(literal.text.lowercased()) }
      return true
    }
    guard !strings.isEmpty else { return nil }
    var words: NameCollector = NameCollector()
    words.visit(statement)
    for case .table(let table)? in words.subqueries.map(\.source?.kind) { tables.append(table) }
    return try tables.flatMap(columns).first { strings.contains($0.lowercased()) }
      .map { "the string \"\($0)\" may have been the name of that column or tag" }
  }

  /// The columns and tags of a time-series table. Backquotes make a string on other tables, so those have none.
  private func columns(of table: Expression) throws -> [String] {
    if case .call = table.kind { return [] }
    do {
      guard let shape = try select(.star, from: table, where: false), shape.isTimeSeries else { return [] }
      return shape.names + ["tbname"]
    } catch let error as ScriptError where ![.interrupted, .memory, .io].contains(error.kind) {
      // The job may create the table, or choose its database.
      return try [("col_name", "ins_columns"), ("tag_name", "ins_tags")].flatMap { column, list in
        let schema: Expression = Expression(.name(Name("information_schema")))
        let source: Expression = Expression(.member(schema, .name(Identifier(list, span: table.span))))
        return try select(.name(Name(column)), from: source, where: true)?.columns[0].literals() ?? []
      } + ["tbname"]
    }
  }

  private func select(_ item: Expression.Kind, from table: Expression, where holds: Bool) throws -> TableSnapshot? {
    var query: SelectStatement = SelectStatement()
    query.items = [SelectItem(expression: Expression(item))]
    query.source = TableSource(.table(table), span: table.span)
    query.conditions = [Expression(.constant(.bool(holds)))]
    return try session.evaluate(CodeObject(.expression(Expression(.select(query))), variables: variables)).table?
      .snapshot
  }
}
