extension SeriesSite {
  package func databases(withTable name: String) -> [String] {
    // This only adds a hint to another error. Statements on the databases report why these cannot be opened.
    let names = try? withLock(reads: false) { databases.map(\.name) }
    return names?.filter { hasTable(name.lowercased(), in: $0) } ?? []
  }
}
