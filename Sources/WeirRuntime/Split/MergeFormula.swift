import WeirSyntax
import WeirTables

/// The merging of an aggregate, written in the script language: the aggregates that each part computes, and the value
/// for all parts.
///
///     MergeFormula(2, [("best", "max(X)"), ("element", "atImax(X, Y)")], merged: "atImax(best, element)")
///
/// The columns of the call are `X` and `Y`. In `merged`, each partial aggregate is a vector in the order of the parts.
package final class MergeFormula: Sendable {
  let columnCount: Int
  fileprivate let partials: [(name: String, call: String)]
  /// The number of leading partial aggregates that the others may name. Each row has the value of its group then.
  fileprivate let originCount: Int
  fileprivate let merged: String
  /// The text of the default of the argument that may follow the columns, which the formulas call `option`.
  fileprivate let option: String?

  /// - Parameter partials: each is one call of an aggregate, and has a value also for no rows.
  package init(
    _ columnCount: Int, _ partials: [(name: String, call: String)], originCount: Int = 0, merged: String,
    option: String? = nil
  ) {
    self.columnCount = columnCount
    self.partials = partials
    self.originCount = originCount
    self.merged = merged
    self.option = option
  }

  /// Whether a call has the columns, and perhaps a constant for the option.
  func takes(_ arguments: [Expression]) -> Bool {
    arguments.count == columnCount
      || option != nil && arguments.count == columnCount + 1
        && arguments[columnCount].isLiteral
  }
}

/// A `MergeFormula` for one call. Its texts are parsed when they are first needed.
final class BoundFormula {
  private let formula: MergeFormula
  private let option: Expression?
  private var parsed: [PlannedExpression] = []
  /// The formulas see only built-in functions, as those of a module without imports do.
  private let scope = Scope(
    enclosing: nil, isTopLevel: false, module: Module(ModuleText(path: ["merge"], statements: [])))

  init(_ formula: MergeFormula, options: [Expression]) {
    self.formula = formula
    option = options.first
  }

  var width: Int { formula.partials.count }

  /// The partial aggregates of each group.
  func partials(_ columns: [Vector], _ grouping: RowGrouping, _ frame: Frame) throws -> [Vector] {
    func compute(_ partials: ArraySlice<PlannedExpression>, with origins: [Vector]) throws -> [Vector] {
      let names = Array(["X", "Y"].prefix(columns.count)) + formula.partials.prefix(origins.count).map(\.name)
      let groups = try self.groups(names, columns + origins, grouping, frame)
      return try partials.map { partial in
        try groups.kernelValues(AggregateCall(partial.expression, groups.query.binder)) ?? values(partial, groups)
      }
    }
    let partials = try expressions(frame.session).dropLast()
    guard formula.originCount > 0 else { return try compute(partials, with: []) }
    let origins = try compute(partials.prefix(formula.originCount), with: [])
    let ids = grouping.ids.pointer(Int32.self)
    let groupOfRow = (0..<grouping.rowCount).map { Int(ids[$0]) }
    return try origins + compute(partials.dropFirst(origins.count), with: origins.map { try $0.gather(groupOfRow) })
  }

  func merged(_ partials: [Vector], _ grouping: RowGrouping, _ frame: Frame) throws -> Vector {
    try values(
      try expressions(frame.session)[width], try groups(formula.partials.map(\.name), partials, grouping, frame))
  }

  private func groups(
    _ names: [String], _ columns: [Vector], _ grouping: RowGrouping, _ frame: Frame
  ) throws -> QueryGroups {
    let rows = SourceRows(try TableSnapshot(names: names, columns: columns), name: nil)
    return QueryGroups(try QueryExecution(SelectStatement(span: .none), rows, frame, scope), grouping)
  }

  private func values(_ expression: PlannedExpression, _ groups: QueryGroups) throws -> Vector {
    let values = AnyVector(capacity: groups.groupCount)
    try groups.forEachGroup(try expression.bound(groups.query)) { _, value in values.push(value.copy()) }
    return try ResultAssembly.collapsed(values)
  }

  /// The partial aggregates, and then the merged value.
  private func expressions(_ session: SessionContext) throws -> [PlannedExpression] {
    guard parsed.isEmpty else { return parsed }
    func parse(_ text: String) throws -> Expression {
      guard case .expression(let expression) = try session.parseMetacode(text, of: "merge") else {
        preconditionFailure("a formula is no expression")
      }
      return expression
    }
    let option = try option ?? formula.option.map(parse)
    let rewriter = TreeRewriter { $0.plainName == "option" ? option : nil }
    parsed = try (formula.partials.map(\.call) + [formula.merged]).map {
      PlannedExpression(try rewriter.rewrite(try parse($0)))
    }
    return parsed
  }
}
