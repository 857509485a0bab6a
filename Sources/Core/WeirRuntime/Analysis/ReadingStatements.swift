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

  package func contains(_ statement: Statement, in session: SessionContext) -> Bool {
    switch statement.kind {
    case .show, .describe: true
    case .expression(let expression): contains(expression, in: session)
    default: false
    }
  }

  private func contains(_ expression: Expression, in session: SessionContext) -> Bool {
    var collector = NameCollector()
    collector.visit(expression)
    guard !collector.hasFunctionBody, !collector.hasQualifiedName else { return false }
    // In a query, a name such as `close` is a column unless something may call it.
    let hasColumns = collector.hasSubquery && collector.calledNames.isDisjoint(with: callers)
    return collector.names.allSatisfy { name in
      let isCalled = collector.calledNames.contains(name)
      if isCalled, session.methodNames.contains(name) { return false }
      if session.globals.value(name)?.function != nil { return false }
      if !isCalled, session.globals.isDefined(name) { return true }
      guard let function = session.function(named: name) else {
        return !isCalled || readers.contains(name.lowercased())
      }
      guard let builtin = function as? BuiltinFunction else { return false }
      return readers.contains(builtin.declaration.name) || hasColumns && !isCalled
    }
  }
}
