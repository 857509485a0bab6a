import WeirRuntime
import WeirSyntax
import WeirTables

/// A query that is planned once and run on each batch of rows, in its own session.
package final class RowQuery {
  private let home: ProgramSession
  /// The table after `from`. It is filled with the rows of each batch.
  private let source: Table
  private let node: Node
  private let frameSize: Int
  /// The indices of the columns that it groups by.
  private let keys: [Int]
  private let resultCount: Int

  /// `select items from rows where condition group by keys`.
  /// - Parameters:
  ///   - items: metacode whose names are columns, then variables that it holds, then those of `author`.
  ///   - shape: names and types of the columns.
  ///   - keys: names of columns. In the result they come before the items.
  ///   - asContext: uses `context by` instead of `group by`: one result row per input row.
  ///   - author: the session whose functions and variables the items name.
  /// - Throws: `ScriptError` for names that mean nothing.
  package init(
    _ items: [CodeObject], over shape: TableSnapshot, where condition: CodeObject? = nil, groupedBy keys: [String] = [],
    asContext: Bool = false, author: SessionContext
  ) throws {
    home = try ProgramSession(author: author)
    source = Table(try TableSnapshot(names: shape.names, columns: shape.columns.map { try $0.emptyLike(capacity: 0) }))
    let names = MetacodeNames(home: home, columns: QueryColumns(names: shape.names))
    var statement = SelectStatement()
    for code in items {
      for var item in try TreeRewriter.countingRows.rewrite(code.items) {
        item.expression = try names.resolved(item.expression, code.variables)
        if !keys.isEmpty, !asContext, item.expression.isConstantVector {
          // The value of each group, not one for each of its rows.
          item.expression = Expression(
            .call(Expression(.name(Name(builtin: "toArray"))), [Argument(value: item.expression)]),
            span: item.expression.span)
        }
        statement.items.append(item)
      }
    }
    self.keys = keys.compactMap { shape.names.firstIndex(of: $0) }
    resultCount = keys.count + statement.items.reduce(0) { $0 + max($1.aliases.count, 1) }
    if let condition, let expression = condition.expression {
      statement.conditions = [try names.resolved(expression, condition.variables)]
    }
    if !keys.isEmpty {
      let keys = keys.map { SelectItem(expression: Expression(.quotedColumn($0))) }
      if asContext { statement.items = keys + statement.items }
      statement.grouping = [GroupingClause(kind: asContext ? .context : .group, keys: keys, span: .none)]
    }
    statement.source = TableSource(.table(Expression(.embedded(EmbeddedValue(.table(source))))), span: .none)
    let lowerer = Lowerer(session: home.session)
    let scope = Scope(enclosing: nil, isTopLevel: true)
    node = lowerer.lower(Expression(.select(statement)), scope)
    if let error = lowerer.errors.first { throw error }
    frameSize = scope.frameSize
  }

  /// Not thread-safe.
  /// - Parameter rows: with the columns of the shape.
  /// - Returns: one row per group, in the order of their first rows.
  package func run(_ rows: TableSnapshot) throws -> TableSnapshot {
    home.session.measureStack()
    try source.update(.insert) { $0 = rows }
    guard let result = try home.session.withFrame(size: frameSize, node.eval).table else {
      throw KernelError.type("the metrics do not make a table")
    }
    return result.snapshot
  }

  /// A column without rows for each result, of the type of its values; VOID where only real rows can tell, as in
  /// every query that calls a user's function.
  /// - Throws: an error that does not depend on the rows.
  package func samples() throws -> [Vector] {
    if let known = try home.session.withoutUserFunctions(inferredSamples), let known { return known }
    let keyColumns = keys.map { source.snapshot.columns[$0].slice(0, 0) }
    return try keyColumns + (keys.count..<resultCount).map { _ in try Vector.empty(.void) }
  }

  private func inferredSamples() throws -> [Vector]? {
    let shape = try source.snapshot.columns.map { try $0.emptyLike(capacity: 0) }
    func empty() throws -> [Vector] { try results(of: shape) }
    guard let samples = try TrialRows.result({ try results(of: try trialRows(shape)) }, or: empty) else { return nil }
    guard samples.contains(where: { $0.type == .void || $0.storage == .any }), let others = try? empty() else {
      return samples
    }
    return zip(samples, others).map { $0.type == .void || $0.storage == .any ? $1 : $0 }
  }

  /// One group of rows.
  private func trialRows(_ shape: [Vector]) throws -> [Vector] {
    var columns = try TrialRows.columns(like: shape)
    for key in keys { columns[key] = try columns[key].gather([Int](repeating: 0, count: TrialRows.count)) }
    return columns
  }

  private func results(of columns: [Vector]) throws -> [Vector] {
    let rows = try TableSnapshot(names: source.snapshot.names, columns: columns)
    return try run(rows).columns.map { $0.slice(0, 0) }
  }
}
