import WeirRuntime
import WeirSyntax
import WeirTables

/// A `MergeFormula` for one call. Its texts are parsed when they are first needed.
final class BoundFormula {
  private let formula: MergeFormula
  private let options: [Node]
  /// The defaults of the options, the partial aggregates, and the merged value.
  private var parsed: [Expression] = []
  /// The formulas see only built-in functions, as those of a module without imports do.
  private let scope = Scope(
    enclosing: nil, isTopLevel: false, module: Module(.empty("merge")))

  init(_ formula: MergeFormula, options: [Node]) {
    self.formula = formula
    self.options = options
  }

  var width: Int { formula.partials.count }

  /// The partial aggregates of each group.
  func partials(_ columns: [Vector], _ grouping: RowGrouping, _ frame: Frame) throws -> [Vector] {
    func compute(_ partials: ArraySlice<PlannedExpression>, with origins: [Vector]) throws -> [Vector] {
      let names = Array(["X", "Y", "W"].prefix(columns.count)) + formula.partials.prefix(origins.count).map(\.name)
      let groups = try self.groups(names, columns + origins, grouping, frame)
      return try partials.map { try values($0, groups) }
    }
    let partials = try expressions(frame).dropLast()
    guard formula.originCount > 0 else { return try compute(partials, with: []) }
    let origins = try compute(partials.prefix(formula.originCount), with: [])
    let ids = grouping.ids.pointer(Int32.self)
    let groupOfRow = (0..<grouping.rowCount).map { Int(ids[$0]) }
    return try origins + compute(partials.dropFirst(origins.count), with: origins.map { try $0.gather(groupOfRow) })
  }

  func merged(_ partials: [Vector], _ grouping: RowGrouping, _ frame: Frame) throws -> Vector {
    try values(
      try expressions(frame)[width], try groups(formula.partials.map(\.name), partials, grouping, frame))
  }

  private func groups(
    _ names: [String], _ columns: [Vector], _ grouping: RowGrouping, _ frame: Frame
  ) throws -> QueryGroups {
    let rows = SourceRows(try TableSnapshot(names: names, columns: columns), name: nil)
    return QueryGroups(try QueryExecution(SelectStatement(span: .none), rows, frame, scope), grouping)
  }

  private func values(_ expression: PlannedExpression, _ groups: QueryGroups) throws -> Vector {
    let evaluation = GroupEvaluation(groups, ItemAnalysis())
    let step = try evaluation.analysis.split(expression, groups.query.binder)
    return try evaluation.column(of: step, try evaluation.values(of: step)) { $1.copy() }
  }

  /// The partial aggregates, and then the merged value, with the values that the options have in this run.
  private func expressions(_ frame: Frame) throws -> [PlannedExpression] {
    if parsed.isEmpty {
      parsed = try (formula.options + formula.partials.map(\.call) + [formula.merged]).map { text in
        guard case .expression(let expression) = try frame.session.parseMetacode(text, of: "merge") else {
          preconditionFailure("a formula is no expression")
        }
        return expression
      }
    }
    let rewriter = TreeRewriter { [self] part in
      guard let index = ["option", "option2"].firstIndex(of: part.plainName) else { return nil }
      guard index < options.count else { return parsed[index] }
      let value = try options[index].eval(frame)
      return value.isVoid || value.isNull ? parsed[index] : Expression(.embedded(EmbeddedValue(value)), span: part.span)
    }
    return try parsed.dropFirst(formula.options.count).map { PlannedExpression(try rewriter.rewrite($0)) }
  }
}
