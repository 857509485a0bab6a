import WeirRuntime
import WeirSyntax
import WeirTables

// Hooks for a `PlanObserver`.
extension SessionContext {
  /// Runs a script, and shows each top-level statement to the observer before it runs.
  /// - Throws: as `run(_:name:linesBefore:)`.
  package func run(_ text: String, name: String, observedBy observer: any PlanObserver) throws {
    measureStack()
    do {
      for unit in try UnitReader(self).read(addSource(text, name: name)).split(whereSeparator: \.isGo) {
        let lowerer = Lowerer(session: self)
        let actions = lowerer.lowerUnit(Array(unit))
        if !lowerer.errors.isEmpty { throw UnitErrors(lowerer.errors.map(hintingAtDatabase)) }
        lowerer.publish()
        // A first statement `module` has no action.
        for (statement, action) in zip(unit.suffix(actions.count), actions) {
          defer { leases.end() }
          try site.services.settle()
          synchronizeVectors()
          observer.willRun(statement, in: self)
          _ = try withFrame { try action.run($0) }
        }
      }
    } catch { throw ScriptError.explained(error, in: sources) }
  }

  /// Whether a query follows the dialect of time-series tables.
  package func readsTimeSeries(_ query: SelectStatement) -> Bool {
    Lowerer(session: self).lowerTimeSeries(query, Scope(enclosing: nil, isTopLevel: true), at: query.span) != nil
  }

  /// The present values of the variables that a query names.
  package func variables(namedIn query: SelectStatement) -> CapturedVariables {
    var collector = NameCollector()
    collector.visit(query)
    var variables: CapturedVariables = [:]
    for name in collector.names {
      if let value = globals.value(name) { variables[name] = EmbeddedValue(value.copiedForAssignment(), name: name) }
    }
    return variables
  }
}

extension PartialFunction {
  /// The first argument that is fixed.
  package var firstArgument: EmbeddedValue? { boundValues().first }
}
