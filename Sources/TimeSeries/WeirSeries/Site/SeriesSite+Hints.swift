import WeirRuntime
import WeirSyntax

extension SeriesSite {
  package func databases(withTable name: String) -> [String] {
    lock.withLock { listedDatabases.map(\.name) }.filter { hasTable(name.lowercased(), in: $0) }
  }

  /// Whether a table or view has the name.
  package func exists(_ name: QualifiedName, in session: SessionContext) throws -> Bool {
    guard name.parts.count < 3, let database = name.qualifiers.first?.seriesText ?? session.timeSeriesDatabase else {
      return false
    }
    return try withLock(on: scope(of: [name], in: session).forReading, reads: false, locksHome: false) {
      hasTable(name.last.seriesText, in: database)
    }
  }
}
