import WeirRuntime
import WeirSyntax
import WeirTables

extension SessionContext {
  /// Runs a query that the binder of another dialect has built. Its tables and values are embedded in it.
  ///
  /// - Precondition: the caller runs as a task of this session; see `asTask`.
  package func rows(ofBound statement: SelectStatement) throws -> TableSnapshot {
    measureStack()
    // The binder's comparisons must not depend on a setting of the script language.
    let propagatesNulls = state.pointee.propagatesNulls
    state.pointee.propagatesNulls = false
    defer { state.pointee.propagatesNulls = propagatesNulls }
    let lowerer = Lowerer(session: self)
    let node = lowerer.lowerSelect(statement, Scope(enclosing: nil, isTopLevel: true), outer: nil, at: .none)
    if let error = lowerer.errors.first { throw error }
    return try withFrame { frame in try QuerySource.rows(of: try node.eval(frame), at: .none) }
  }
}
