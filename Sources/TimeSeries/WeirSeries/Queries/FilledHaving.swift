import WeirRuntime
import WeirSyntax
import WeirTables

/// `having` after `fill`, which tests the values that the windows show once they are filled.
struct FilledHaving {
  /// The aggregates and columns of the condition that are no items. They are computed after the items.
  let operands: [Expression]
  /// The condition over the columns of the result.
  private let condition: Expression
  private let itemCount: Int

  init(_ having: Expression, _ statement: SelectStatement, _ source: SeriesSource, _ context: QueryContext) throws {
    let names = SeriesNames(source, context)
    var known = statement.items.map { names.key(of: $0.expression) }
    var added: [Expression] = []
    func isOperand(_ part: Expression) throws -> Bool {
      if case .call(_, let arguments) = part.kind {
        return try context.namesAggregate(part) && !arguments.operands.contains(where: context.namesAggregate)
      }
      guard let name = part.tableName?.last.seriesText else { return false }
      return PseudoColumns.contains(name) || source.columns.contains { $0.name == name }
    }
    let rewriter = TreeRewriter(replace: { part in
      let (name, key) = (part.seriesName?.seriesText, names.key(of: part))
      var index = statement.items.firstIndex(where: { name != nil && $0.aliases.first?.seriesText == name })
      if index == nil, !part.isConstantValue { index = known.firstIndex(of: key) }
      if index == nil, try isOperand(part) {
        index = known.count
        known.append(key)
        added.append(part)
      }
      return index.map { Expression(.quotedColumn(Self.name($0)), span: part.span) }
    })
    condition = try rewriter.rewrite(having)
    itemCount = statement.items.count
    operands = added
  }

  private static func name(_ index: Int) -> String { "value \(index)" }

  /// Keeps the rows for which the condition holds, and removes the columns of `operands`.
  func apply(to result: inout SeriesResult, _ context: QueryContext) throws {
    let columns = result.columns.enumerated().map {
      SeriesSource.Column(name: Self.name($0), table: nil, type: $1.type)
    }
    let source = SeriesSource(columns, result.values, count: result.count, context.clock.precision)
    let binder = context.binder(RowScope(source, hasWindow: false))
    try result.keep(try binder.condition(try binder.bind(condition)).trueRows(in: result.batch(now: context.now)))
    result.removeHidden(itemCount..<itemCount + operands.count)
  }
}
