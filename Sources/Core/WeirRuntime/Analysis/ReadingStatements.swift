import WeirSyntax
import WeirTables

/// Tells the statements that surely change nothing. Functions of scripts count as changes.
package struct ReadingStatements: Sendable {
  /// The names of the built-ins that change nothing.
  private let readers: Set<String>
  /// The names of the built-ins that call their arguments.
  private let callers: Set<String>

  package init(readers: Set<String>, callers: Set<String>) {
    self.readers = readers
    self.callers = callers
  }

  package func contains(_ statement: Statement, in session: SessionContext) throws -> Bool {
    switch statement.kind {
    case .show, .describe: true
    case .expression(let expression): try contains(expression, in: session)
    default: false
    }
  }

  private func contains(_ expression: Expression, in session: SessionContext) throws -> Bool {
    var collector = NameCollector()
    collector.visit(expression)
    guard !collector.hasFunctionBody, !collector.hasQualifiedName else { return false }
    // In a query, a name such as `close` is a column unless something may call it.
    let hasColumns = collector.hasSubquery && collector.calledNames.isDisjoint(with: callers)
    return try collector.names.allSatisfy { name in
      let isCalled = collector.calledNames.contains(name)
      if isCalled, session.methodNames.contains(name) { return false }
      if session.globals.value(name)?.function != nil { return false }
      if !isCalled, session.globals.isDefined(name) { return true }
      guard let function = session.function(named: name) else {
        return !isCalled || readers.contains(name.lowercased())
      }
      guard let builtin = function as? BuiltinFunction else { return false }
      guard readers.contains(builtin.declaration.name) else { return hasColumns && !isCalled }
      return try !Self.mayPassMutable(to: builtin, in: expression)
    }
  }

  /// Whether some call may give the function an argument that it changes, such as `rejects` of `loadText`.
  private static func mayPassMutable(to function: Function, in expression: Expression) throws -> Bool {
    guard let index = function.parameters.list.firstIndex(where: \.isMutable) else { return false }
    let keyword: String = function.parameters.list[index].name
    var isFound: Bool = false
    expression.forEachPart { part in
      switch part.kind {
      case .call(_, let given), .partial(_, let given), .methodCall(_, _, let given), .methodPartial(_, _, let given):
        // The target of a method is one more argument.
        if given.count >= index || given.contains(where: { $0.keyword?.text == keyword }) { isFound = true }
      default: break
      }
      return true
    }
    return isFound
  }
}
