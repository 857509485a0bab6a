import WeirRuntime
import WeirSyntax
import WeirTables

/// A query that is run repeatedly, on any thread, in its own session.
package final class RepeatedQuery {
  private let home: ProgramSession
  private let code: CodeObject

  /// - Parameters:
  ///   - code: metacode of a query. Variables keep the values that they have now; tables are read at each run.
  ///   - author: the session whose functions and variables the code names.
  /// - Throws: `ScriptError` when a variable cannot leave its session.
  package init(_ code: CodeObject, author: SessionContext) throws {
    home = try ProgramSession(author: author)
    var collector = NameCollector()
    collector.visit(code.expression)
    var variables: CapturedVariables = [:]
    for name in collector.allNames.sorted() {
      guard let value = code.variables[name]?.cell.copy() ?? author.globals.value(name) else { continue }
      variables[name] = EmbeddedValue(try Parcel(value).unpack(in: home.session))
    }
    self.code = CodeObject(code.content, variables: variables)
  }

  /// All rows of a table of any kind.
  package convenience init(allRowsOf table: borrowing Cell, author: SessionContext) throws {
    var query = SelectStatement()
    query.items = [SelectItem(expression: Expression(.star))]
    query.source = TableSource(.table(Expression(.embedded(EmbeddedValue(table.copy())))), span: .none)
    try self.init(CodeObject(.expression(Expression(.select(query)))), author: author)
  }

  /// The columns of the result, without rows.
  package func shape() throws -> TableSnapshot {
    let rows = try rows()
    return try TableSnapshot(names: rows.names, columns: rows.columns.map { $0.slice(0, 0) })
  }

  /// Not thread-safe.
  /// - Throws: `.type` when the code does not give a table.
  package func rows() throws -> TableSnapshot {
    home.session.measureStack()
    guard let table = try home.session.evaluate(code).table else {
      throw KernelError.type("metacode of a query that gives a table is expected, got \(code.displayText)")
    }
    return table.snapshot
  }
}
