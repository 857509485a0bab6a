import WeirRuntime
import WeirSyntax
import WeirTables

// Queries that begin without a table and select parameters, such as `select ? union all select ?`.
extension SelectStatement {
  /// The items of the query and of its set operations that have no table; none if the query itself has one.
  private var itemsWithoutTable: [Expression] {
    guard source == nil else { return [] }
    return ([self] + setOperations.map(\.query)).filter { $0.source == nil }.flatMap(\.items).map(\.expression)
  }

  /// Whether an item is a parameter with a time that is finer than the milliseconds of a query without a table.
  func selectsFineTime(among variables: CapturedVariables) -> Bool {
    itemsWithoutTable.compactMap(\.parameter).contains { name in
      [name, ExactForm.variable(of: name)].contains { variables[$0]?.cell.elementType == .nanotimestamp }
    }
  }

  /// Runs the query in the script language if an item has a list as a parameter, which only that dialect takes for a
  /// column.
  /// - Returns: nil for any other query.
  func resultOfLists(among variables: CapturedVariables, in session: SessionContext) throws -> EmbeddedValue? {
    func isList(_ part: Expression) -> Bool { part.parameter.flatMap { variables[$0] }?.cell.isScalar == false }
    guard itemsWithoutTable.contains(where: { $0.contains(isList) }) else { return nil }
    // Ordinary variables in the place of the parameters keep the query in the script language.
    var renamed = variables
    let query = try TreeRewriter(replace: { part in
      guard let parameter = part.parameter else { return nil }
      let name = ScriptParameters.columnName(of: parameter)
      renamed[name] = variables[parameter]
      return Expression(.name(Name(name)), span: part.span)
    }).rewrite(self)
    let code = CodeObject(.expression(Expression(.select(query), span: span)), variables: renamed)
    return EmbeddedValue(try session.evaluate(code))
  }
}

extension Expression {
  /// The name of the variable of a `?` or `$name`; nil for any other expression.
  fileprivate var parameter: String? {
    guard case .name(let name) = kind, ScriptParameters.isVariableName(name.text) else { return nil }
    return name.text
  }
}
