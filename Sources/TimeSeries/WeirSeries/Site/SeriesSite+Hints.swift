extension SeriesSite {
  package func databases(withTable name: String) -> [String] {
    // Statements on the databases report why these cannot be opened.
    let names = try? withLock(on: .none, reads: false) { listedDatabases.map(\.name) }
    return names?.filter { hasTable(name.lowercased(), in: $0) } ?? []
  }
}
