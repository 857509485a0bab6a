import WeirRuntime
import WeirSyntax
import WeirTables

// A stream with a trigger of its own has its name within a database. Other streams, and all streams of format 2, have
// theirs within the site.
extension StatementRun {
  /// The database that a new stream belongs to: the one before its name, the one in use, or the one of its table.
  func database(of create: CreateStreamStatement) -> String? {
    let used = session.timeSeriesDatabase.flatMap { InformationSchema.names.contains($0) ? nil : $0 }
    return create.database?.seriesText ?? used ?? create.event?.table?.qualifiers.last?.seriesText
  }

  func stream(_ name: QualifiedName, ifExists: Bool) throws -> SeriesStream? {
    let named = site.streams.filter { $0.name == name.last.seriesText }
    if let stream = try legacy.hasGlobalStreamNames
      ? named.first : choose(among: named, in: name.qualifiers.last?.seriesText)
    {
      try site.requireRights(for: stream)
      return stream
    }
    if ifExists { return nil }
    throw KernelError(
      missing: .stream, "Stream not exist: \(name.parts.map(\.text).joined(separator: "."))",
      hint: named.first.map { "did you mean `\($0.database).\($0.name)`?" })
  }

  /// The one of several streams with one name that a statement means.
  /// - Parameter database: the database before the name.
  /// - Throws: `.name` if no database is named or in use, and several have such a stream.
  func choose(among named: [SeriesStream], in database: String?) throws -> SeriesStream? {
    guard let wanted = database ?? session.timeSeriesDatabase else {
      guard named.count > 1 else { return named.first }
      throw KernelError(
        .name, "several databases have a stream `\(named[0].name)`",
        hint: "write `\(named[0].database).\(named[0].name)`")
    }
    return named.first { $0.database == wanted }
      ?? named.first {
        !$0.hasLocalName && (database == nil || [$0.sourceDatabase, $0.targetDatabase].contains(wanted))
      }
  }

  func dropStreams(_ drop: DropStatement) throws {
    func isNamed(_ lost: SeriesSite.LostStream, _ name: QualifiedName) -> Bool {
      lost.name == name.last.seriesText
        && (legacy.hasGlobalStreamNames
          || lost.belongs(to: name.qualifiers.last?.seriesText ?? session.timeSeriesDatabase))
    }
    let streams = try drop.names.compactMap { name in
      site.lostStreams.contains { isNamed($0, name) } ? nil : try stream(name, ifExists: drop.ifExists)
    }
    let lost = site.lostStreams.filter { lost in drop.names.contains { isNamed(lost, $0) } }
    try site.commit((streams.map(\.number) + lost.map(\.number)).map { .stream($0, .drop) })
  }
}

extension CreateStreamStatement {
  var hasLocalName: Bool { event != nil && !legacy.hasGlobalStreamNames }
}

extension SeriesSite.LostStream {
  /// The database that its statement names or uses; nil if the name of the stream is one of the whole site.
  var database: String? {
    let source = SourceText(name: "", text: definition.text, reading: definition.reading)
    let statement = parseUnit(source, options: ParserOptions(.withoutSession)).unit.statements.first
    guard case .createStream(let create)? = statement?.kind, create.event != nil else { return nil }
    return create.database?.seriesText ?? (definition.database.isEmpty ? nil : definition.database)
  }

  func belongs(to wanted: String?) -> Bool { wanted == nil || database == nil || database == wanted }
}
