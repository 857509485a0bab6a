import WeirHost
import WeirSyntax
import WeirTables

/// A text with parameters, parsed once for many runs in one session.
///
///     let unit = try PreparedUnit("select * from t where id = ?", name: "script", in: session)
///     try unit.run(in: session) { _ in .long(7) }
///
/// The parameters are local variables of the top level. So closures, metacode and time-series statements capture them
/// as they capture any variable. The nodes are kept for as long as the words of the text mean the same.
package final class PreparedUnit {
  package let parameters: ScriptParameters
  /// Keeps the text for the locations of errors.
  private let source: SourceText
  private let variables: [String]
  private let words: Set<String>
  /// The statements between two `go`.
  private let parts: [[Statement]]
  private var lowered: [Lowered?]

  private struct Lowered {
    let actions: [Action]
    let meanings: NameMeanings
    let database: String?
    let catalog: String
  }

  private static let parametersMax = 1 << 16

  /// - Throws: `UnitErrors` with all syntax errors; `.range` for too many parameters.
  package init(_ text: String, name: String, in session: SessionContext) throws {
    var source = session.addSource(text, name: name)
    func read() throws -> (statements: [Statement], parameters: ScriptParameters, words: Set<String>) {
      try session.runningText { try session.interruptibly { try UnitReader(session).readBound(source) } }
    }
    var unit = try read()
    parameters = unit.parameters
    variables = unit.parameters.variableNames
    if let plainText = unit.parameters.plainText {
      source = session.addSource(plainText, name: name)
      unit = try read()
    }
    self.source = source
    words = unit.words
    parts = unit.statements.split(whereSeparator: { $0.isGo }).map { Array($0) }
    lowered = parts.map { _ in nil }
    guard variables.count <= Self.parametersMax else {
      throw KernelError.range("a script has \(Self.parametersMax) parameters at most")
    }
  }

  /// - Throws: `.arguments` unless there is one value for each parameter.
  package func check(count: Int, names: [String]) throws {
    guard count == parameters.count else {
      throw KernelError.arguments("the script has \(parameters.count) `?`, but got \(count) value(s)")
    }
    if let name = parameters.names.first(where: { !names.contains($0) }) {
      throw KernelError.arguments("the parameter `$\(name)` has no value")
    }
    if let name = names.first(where: { !parameters.names.contains($0) }) {
      throw KernelError.arguments("the script has no parameter `$\(name)`")
    }
  }

  /// - Parameters:
  ///   - session: the one that parsed the text.
  ///   - value: gives the value for an index: first those of each `?`, then those of `parameters.names`.
  package func run(in session: SessionContext, _ value: (Int) throws -> Cell) throws {
    try session.runningText {
      try session.withFrame(size: 1 + variables.count) { frame in
        for index in variables.indices { frame.locals[1 + index] = try value(index) }
        for part in parts.indices {
          do { try session.interruptibly { try session.run(try actions(of: part, session), frame) } } catch {
            // The error may come from a table or database that was missing when the nodes were made.
            lowered[part] = nil
            throw error
          }
        }
      }
    }
  }

  private func actions(of part: Int, _ session: SessionContext) throws -> [Action] {
    if let known = lowered[part], known.meanings.hold(in: session), known.database == session.timeSeriesDatabase,
      known.catalog == session.schemaCatalog
    {
      return known.actions
    }
    let scope = Scope(enclosing: nil, isTopLevel: true)
    for name in variables { scope.addParameter(name, isMutable: true) }
    // Taken first: a unit that defines functions is lowered again for each run.
    let meanings = NameMeanings(words, scope, session)
    let actions = try session.lower(parts[part], scope)
    lowered[part] = Lowered(
      actions: actions, meanings: meanings, database: session.timeSeriesDatabase, catalog: session.schemaCatalog)
    return actions
  }
}
