import WeirRuntime

extension SeriesSite {
  package func outlines() throws -> [TimeSeriesOutline] {
    try withLock(on: .all, locksHome: false) {
      try databases.map { database in
        // A row count tells about the rows, so tables that the user may not read are left out.
        let readable = database.members.filter { (try? require(.read, toAllOf: $0)) != nil }
        return TimeSeriesOutline(name: database.name, tables: try readable.map(outline))
      }
    }
  }

  private func outline(_ member: Found) throws -> TimeSeriesTableOutline {
    func table(_ kind: String, _ rowCount: Int, _ columns: [SeriesColumn]) -> TimeSeriesTableOutline {
      TimeSeriesTableOutline(
        name: member.name, kind: (member.isVirtual ? "virtual " : "") + kind, rowCount: rowCount,
        columns: columns.map { ($0.name, $0.type.declaration) })
    }
    func rowCount(_ source: SeriesSource) throws -> Int {
      if member.isVirtual { return 0 }
      return try TableScan(SeriesSnapshot(source, now: now), ticks: .min ... .max, endsOnly: true).store.parts
        .flatMap(\.weights).reduce(0, +)
    }
    switch member {
    case .table(let one):
      var outline: TimeSeriesTableOutline = table(
        one.family == nil ? "table" : "child table", try rowCount(SeriesSource(one, name: nil)),
        one.columns + one.tagColumns)
      outline.parent = one.family?.name
      return outline
    case .family(let family):
      return table(
        "super table", try rowCount(SeriesSource(family, name: nil)), family.columns + family.tags)
    }
  }
}
