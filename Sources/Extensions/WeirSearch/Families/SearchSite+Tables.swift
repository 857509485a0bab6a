import WeirRuntime
import WeirTables

extension SearchSite {
  /// The tables of the running cluster that the user may read; none without a cluster.
  package static func tableNames(in session: SessionContext) throws -> [String] {
    guard let service = try? of(session).queries() else { return [] }
    return try service.state.withLock { $0.tables.keys.sorted() }.filter {
      try AccessGate.permits(.read, to: SecuredObject(.search, table: $0))
    }
  }
}
