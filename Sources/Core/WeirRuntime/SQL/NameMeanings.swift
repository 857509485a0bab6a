import WeirTables

/// The meanings of a query's names when its plan was made: variables, functions, shared objects. Columns are not
/// included.
///
/// Values do not matter: a plan reads them at each run.
package struct NameMeanings {
  private let definitionChanges: Int
  private let shareChanges: Int
  /// Of the session's variables, which only the script itself sees; empty for a query in a function.
  private let variables: [(slot: Int, isSet: Bool)]
  /// The variables that the session knew, when some word was none of them; nil else.
  private let variableCount: Int?
  private let constantChanges: Int

  /// - Parameters:
  ///   - names: the words of the query.
  ///   - scope: of the function that the query stands in.
  package init(_ names: Set<String>, _ scope: Scope, _ session: SessionContext) {
    definitionChanges = session.definitionChanges
    shareChanges = session.leases.changeCount
    constantChanges = session.globals.constantChanges
    let slots = scope.isTopLevel ? names.map { session.globals.knownSlot(of: $0) } : []
    variables = slots.compactMap { $0 }.map { ($0, !session.globals.cells[$0].isMissing) }
    variableCount = variables.count < slots.count ? session.globals.names.count : nil
  }

  /// Whether the words mean the same in the session now.
  package func hold(in session: SessionContext) -> Bool {
    guard definitionChanges == session.definitionChanges, shareChanges == session.leases.changeCount else {
      return false
    }
    let globals = session.globals
    guard constantChanges == globals.constantChanges, variableCount == nil || variableCount == globals.names.count
    else { return false }
    for variable in variables where globals.cells[variable.slot].isMissing == variable.isSet { return false }
    return true
  }
}
