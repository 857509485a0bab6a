import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// The metrics of an engine, split into their aggregates and the rest.
struct MetricAggregates {
  /// Has a part for each occurrence of an aggregate.
  let analysis = ItemAnalysis(sharesSteps: false)
  let binder: QueryBinder
  /// The metrics, with values in the place of variables.
  private(set) var items: [(written: SelectItem, step: GroupStep)] = []

  /// - Parameters:
  ///   - metrics: metacode whose names are columns, then variables that it holds, then those of `author`.
  ///   - shape: names and types of the columns.
  /// - Throws: `ScriptError` for an aggregate inside of another one.
  init(_ metrics: [CodeObject], over shape: TableSnapshot, author: SessionContext) throws {
    let home = try ProgramSession(author: author)
    let names = MetacodeNames(home: home, columns: QueryColumns(names: shape.names))
    binder = QueryBinder(session: home.session, scope: Scope(enclosing: nil, isTopLevel: true), columns: names.columns)
    for code in metrics {
      for item in code.items {
        var expression = try names.resolved(item.expression, code.variables)
        // Former snapshots have the rows of such a count instead of a state, and `RowQuery` counts them.
        if !author.legacy.sharesStatesBySpelling { expression = try TreeRewriter.countingRows.rewrite(expression) }
        try refuseNestedAggregates(in: expression, isInside: false)
        items.append((item, try analysis.split(PlannedExpression(expression), binder)))
      }
    }
  }

  private func refuseNestedAggregates(in expression: Expression, isInside: Bool) throws {
    try expression.forEachPart { part in
      guard binder.isAggregate(part) else { return true }
      guard !isInside else {
        throw ScriptError(
          .unsupported, "an aggregate function in metrics cannot be nested in another one", at: part.span)
      }
      for operand in part.withoutFilter.call.children { try refuseNestedAggregates(in: operand, isInside: true) }
      return false
    }
  }

  /// Whether a metric reads a column outside of aggregates.
  /// - Throws: `ScriptError` for names that mean nothing.
  func readsRows(_ item: GroupStep) throws -> Bool { try !binder.bind(try analysis.withoutParts(item)).columns.isEmpty }

  /// For each aggregate its identity.
  var keys: [StateKey] {
    analysis.parts.enumerated().map { StateKey($1.value.expression, binder, occurrence: $0, tellsValuesApart: false) }
  }

  /// The metrics to which release 0.5.0 gave the aggregate of an earlier one, because both printed alike. Empty unless
  /// the engine has the rules of that release.
  var formerCollisions: [String] {
    guard binder.lowerer.session.legacy.sharesStatesBySpelling else { return [] }
    let keys = keys
    let collided = zip(analysis.parts, keys).filter { _, key in keys.first { $0.spelling == key.spelling } != key }
    return items.filter { item in item.step.parts.contains { part in collided.contains { $0.0 === part } } }
      .map { $0.written.aliases.first?.text ?? TreePrinter.metacode.text($0.written.expression) }
  }
}
