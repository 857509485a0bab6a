import WeirRuntime
import WeirSyntax

extension SeriesSite {
  package func refusals(of statement: Statement, in session: SessionContext) -> [ScriptError] {
    session.catalog.refusals?(statement, session, false) ?? []
  }

  /// - Precondition: the task holds the lock.
  /// - Throws: the first refusal.
  func requirePortable(_ statement: Statement, in session: SessionContext) throws {
    if let refusal = session.catalog.refusals?(statement, session, true).first { throw refusal }
  }
}
