import WeirTables

/// The virtual tables that have tags with sources. Their values are copies, which follow each change of a source.
struct TagFollowers {
  fileprivate var tables: [SeriesTable] = []
  fileprivate var known: Set<ObjectIdentifier> = []
  /// Whether a source may be missing, so that a new table may bring it back.
  fileprivate var mayLackSources = true
}

extension SeriesSite {
  /// Applies `SeriesEffect.setOptions`.
  func setOptions(of found: Found, to options: TableOptions) throws {
    try noteLifetime(options.ttlDays, of: found)
    if options.isVirtual { found.ownStore?.isVirtual = true }
    switch found {
    case .family(let family): family.options = options
    case .table(let table):
      let old = table.options
      table.options = options
      if options.columnSources.values.contains(where: { $0.database != table.database.name }) {
        table.database.readsOtherDatabases = true
      }
      if options.ownTags != old.ownTags {
        table.tags = options.ownTags.map { tag in old.ownTags.index(of: tag.name).map { table.tags[$0] } ?? .null }
        table.store.noteNames()
      }
      if !options.tagSources.isEmpty, tagFollowers.known.insert(ObjectIdentifier(table)).inserted {
        tagFollowers.tables.append(table)
      }
      if options.columnSources != old.columnSources { network.virtualReaders.noteOtherSources(of: table, now: now) }
    }
  }

  /// Lets the streams of all databases write where a query may read their output through a virtual table.
  func awaitSourcesOfVirtualTables() throws {
    guard network.isOwing, depth == 1, listedDatabases.contains(where: \.readsOtherDatabases) else { return }
    lock.wait(for: .all)
    try letStreamsWrite(reads: true)
  }

  /// Keeps the sources of a virtual table with their columns and tags.
  /// - Precondition: the change has not been applied yet.
  func moveSources(of found: Found, for change: SchemaChange) {
    guard found.isVirtual, change.operation == .drop || change.operation == .rename else { return }
    let old = (change.isTag ? found.altered.tags : found.altered.columns)[change.index].name
    let new = change.operation == .rename ? change.column.name : nil
    for table in found.tables { table.options.moveSource(of: old, to: new, isTag: change.isTag) }
  }

  /// Copies the values of tags that some effects have changed to the virtual tables that follow them.
  func followTags(after effects: [SeriesEffect]) throws {
    // A task with a claim must not wait for other databases.
    guard !tagFollowers.tables.isEmpty, lock.holder.claim == nil else { return }
    if effects.contains(where: \.changesSchema) { tagFollowers.mayLackSources = true }
    let setsTags = effects.contains { if case .setTags = $0 { true } else { false } }
    guard effects.contains(where: \.createsTables) ? tagFollowers.mayLackSources : setsTags else { return }
    tagFollowers.tables = tagFollowers.tables.filter { database($0.database.name)?.table($0.name) === $0 }
    tagFollowers.known = Set(tagFollowers.tables.map { ObjectIdentifier($0) })
    tagFollowers.mayLackSources = false
    for table in tagFollowers.tables {
      let values = table.tags.indices.map { index -> Scalar in
        if let value = try? value(ofTag: TableColumn(table: table, index: index)) { return value }
        // The tag keeps its last value, and `show vtable validate` reports the missing source.
        tagFollowers.mayLackSources = true
        return table.tags[index]
      }
      if values != table.tags { try setTags(of: SeriesPath(table), to: values) }
    }
  }
}
