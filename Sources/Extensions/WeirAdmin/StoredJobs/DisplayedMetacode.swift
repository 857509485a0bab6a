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
  /// - Throws: `.value` for such a job.
  func check(of job: String) throws {
    if let doubt = try doubt() {
      throw KernelError(
        .value, "it is held, because release 0.6.0 may have changed its statement when it stored it: \(doubt)",
        hint: "delete the job, and schedule it again")
    }
    session.site.notifyOnce([
      "weir: \(job) has metacode that release 0.6.0 has stored, which may differ from what was written: "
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
  private func doubt() throws -> String? {
    guard case .statement(let statement) = content else { return nil }
    var tables: [Expression]
    switch statement.kind {
    case .update(let update): tables = [update.table]
    case .delete(let delete): tables = [delete.table]
    default: return nil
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
    var query: SelectStatement = SelectStatement()
    query.items = [SelectItem(expression: Expression(.star))]
    query.source = TableSource(.table(table), span: table.span)
    query.conditions = [Expression(.constant(.bool(false)))]
    let rows: Cell = try session.evaluate(CodeObject(.expression(Expression(.select(query))), variables: variables))
    guard let shape = rows.table?.snapshot, shape.isTimeSeries else { return [] }
    return shape.names + ["tbname"]
  }
}
