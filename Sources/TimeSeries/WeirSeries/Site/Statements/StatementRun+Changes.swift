import WeirRuntime
import WeirSyntax
import WeirTables

extension StatementRun {
  func alterTable(_ alter: AlterTableStatement) throws {
    if !alter.furtherTags.isEmpty { return try setTagsOfSeveralTables(alter) }
    let found = try site.tableOrFamily(alter.table, in: session, for: .describe)
    try requireUnused(alter, found)
    guard found.isVirtual || !alter.isVirtual else { throw Self.notVirtual(alter.table) }
    for change in alter.changes {
      if case .setCompression(let name, let options) = change {
        try checkCompression(options, of: name, in: found)
        continue
      }
      if let effects = try virtualEffects(of: change, on: found) {
        try site.commit(effects)
        continue
      }
      switch (found, change) {
      case (_, .options(let written)):
        let options = try options(written, over: found.options)
        let setsTTL: Bool = written.contains { $0.keyword?.text.lowercased() == "ttl" }
        try site.commit(try site.effects(giving: options, to: found, setsTTL: setsTTL))
      case (.table(let table), .setTags(let settings)): try site.commit(try tagEffects(settings, of: table))
      case (.table(let table), _) where table.family == nil:
        try site.commit(try changes(change, of: found.altered).map { .alter(SeriesPath(table), $0) })
      case (.family(let family), _):
        try site.commit(try changes(change, of: family).map { .alter(SeriesPath(family), $0) })
      default: throw KernelError(
        .unsupported, "a child table has the columns of its super table, so alter the super table", rule: .alteration)
      }
    }
  }

  /// - Throws: `.value` for a column or tag that goes, or gets another name, while a stream reads it, and for one
  ///   that goes while a topic does.
  private func requireUnused(_ alter: AlterTableStatement, _ found: SeriesSite.Found) throws {
    for change in alter.changes {
      let names: [Identifier] =
        switch change {
        case .dropColumns(let names): names
        case .renameColumn(let name, _), .dropTag(let name), .renameTag(let name, _): [name]
        default: []
        }
      if let store = found.ownStore, case .dropColumns = change,
        let stream = site.network.streams.first(where: { $0.writes(to: store) && !($0.core is EventStreamCore) })
      {
        throw KernelError(
          .value, "Stream must be dropped first: `\(stream.name)` writes to \(alter.table.last.text)", rule: .unusedByStreams)
      }
      for name in names {
        if let stream = site.network.streams.first(where: { $0.reads(name.seriesText, of: found) }) {
          throw KernelError(
            .value, "Stream must be dropped first: `\(stream.name)` reads `\(name.text)`", rule: .unusedByStreams)
        }
        switch change {
        case .dropColumns, .dropTag: try site.requireNoTopic(reading: name.seriesText, of: found)
        default: break
        }
      }
    }
  }

  /// `alter table a set tag … b set tag …`: checks all values, and then stores them in one commit.
  private func setTagsOfSeveralTables(_ alter: AlterTableStatement) throws {
    var seen: Set<ObjectIdentifier> = []
    var effects: [SeriesEffect] = []
    for (name, settings) in [(table: alter.table, settings: alter.tagSettings)] + alter.furtherTags {
      do {
        let found = try site.tableOrFamily(name, in: session, for: .describe)
        guard found.isVirtual || !alter.isVirtual else { throw Self.notVirtual(name) }
        guard case .table(let table) = found else {
          throw KernelError(.unsupported, "`set tag` needs the name of a child table", rule: .alteration)
        }
        guard seen.insert(ObjectIdentifier(table)).inserted else { throw KernelError(.name, "a table is named twice") }
        effects += try virtualEffects(of: .setTags(settings), on: found) ?? tagEffects(settings, of: table)
      } catch { throw ScriptError(error, at: name.span) }
    }
    try site.commit(effects)
  }

  private func tagEffects(_ settings: [UpdateStatement.Setting], of table: SeriesTable) throws -> [SeriesEffect] {
    guard let family = table.family else { throw KernelError(.value, "a normal table has no tags", rule: .alteration) }
    let reader = ValueReader(context(table.database.precision))
    let values = try settings.map { setting in
      guard let name = setting.column.seriesName, let tag = family.tags.index(of: name) else {
        throw ScriptError(missing: .tag, "there is no such tag", at: setting.column.span)
      }
      return (tag, try reader.value(setting.value, for: family.tags[tag]))
    }
    for (setting, (tag, _)) in zip(settings, values) where session.isPortable {
      guard site.network.streams.contains(where: { $0.partitions(table, by: family.tags[tag].name) }) else { continue }
      throw ServerLimit.streamTag.refusal(at: setting.column.span)
    }
    var tags = table.tags
    for (tag, value) in values { tags[tag] = value }
    return tags == table.tags ? [] : [.setTags(SeriesPath(table), tags)]
  }

  func changes(_ change: AlterTableStatement.Change, of table: any AlteredTable) throws -> [SchemaChange] {
    switch change {
    case .addColumns(let definitions): return try added(definitions, to: table, isTag: false)
    case .dropColumns(let names):
      let places = try Set(
        names.map { name in
          let place = try self.place(name, in: table.columns)
          guard place > (table.hasSecondKey ? 1 : 0), table.columns.count - names.count > 1 else {
            throw KernelError(
              .value, "`\(name.text)` cannot be dropped", rule: place == 0 ? .keptTimestamp : .keptColumn)
          }
          return place
        })
      return places.sorted(by: >).map {
        SchemaChange(operation: .drop, isTag: false, index: $0, column: table.columns[$0])
      }
    case .renameColumn(let old, let new): return [try renamed(old, to: new, in: table, isTag: false)]
    case .modifyColumn(let definition): return [try lengthened(definition, in: table.columns, isTag: false)]
    default:
      guard let family = table as? SuperTable else {
        throw KernelError(.value, "a normal table has no tags", rule: .alteration)
      }
      return try tagChanges(change, of: family)
    }
  }

  private func tagChanges(_ change: AlterTableStatement.Change, of family: SuperTable) throws -> [SchemaChange] {
    switch change {
    case .addTag(let definition):
      let changes = try added([definition], to: family, isTag: true)
      guard
        legacy.acceptsAnyJSONTag || !(family.tags + changes.map(\.column)).contains(where: { $0.type.kind == .json })
      else {
        throw KernelError(.value, "a JSON tag is the only tag of its super table", rule: .singleJSONTag)
      }
      return changes
    case .dropTag(let name):
      let place = try self.place(name, in: family.tags, isTag: true)
      guard family.tags.count > 1 else { throw KernelError(.value, "a super table needs at least one tag", rule: .alteration) }
      return [SchemaChange(operation: .drop, isTag: true, index: place, column: family.tags[place])]
    case .renameTag(let old, let new): return [try renamed(old, to: new, in: family, isTag: true)]
    case .modifyTag(let definition): return [try lengthened(definition, in: family.tags, isTag: true)]
    default: throw KernelError(.unsupported, "`set tag` needs the name of a child table", rule: .alteration)
    }
  }

  private func added(
    _ definitions: [ColumnDefinition], to table: any AlteredTable, isTag: Bool
  ) throws -> [SchemaChange] {
    let columns = try self.columns(definitions)
    try requireDifferent(table.columns + table.tags + columns, in: table as? SuperTable)
    return zip((isTag ? table.tags : table.columns).count..., columns).map {
      SchemaChange(operation: .add, isTag: isTag, index: $0, column: $1)
    }
  }

  private func renamed(
    _ old: Identifier, to new: Identifier, in table: any AlteredTable, isTag: Bool
  ) throws -> SchemaChange {
    try requireDifferent(
      table.columns + table.tags + [SeriesColumn(name: new.seriesText, type: .int)], in: table as? SuperTable)
    let columns = isTag ? table.tags : table.columns
    let place = try place(old, in: columns, isTag: isTag)
    let column = SeriesColumn(name: new.seriesText, type: columns[place].type)
    return SchemaChange(operation: .rename, isTag: isTag, index: place, column: column)
  }

  private func lengthened(
    _ definition: ColumnDefinition, in columns: [SeriesColumn], isTag: Bool
  ) throws -> SchemaChange {
    let place = try place(definition.name, in: columns, isTag: isTag)
    let column = SeriesColumn(name: columns[place].name, type: try longer(definition, than: columns[place]))
    return SchemaChange(operation: .changeType, isTag: isTag, index: place, column: column)
  }

  func place(_ name: Identifier, in columns: [SeriesColumn], isTag: Bool = false) throws -> Int {
    guard let place = columns.index(of: name) else {
      throw ScriptError(missing: isTag ? .tag : .column, "there is no column `\(name.text)`", at: name.span)
    }
    return place
  }

  /// Only texts can be changed, and only to longer ones.
  private func longer(_ definition: ColumnDefinition, than old: SeriesColumn) throws -> DataType {
    let type = try DataType(definition.type)
    guard type.kind == old.type.kind, type.length > old.type.length else {
      throw KernelError(.type, "`\(old.name)` cannot get this type: `modify` can only increase the length of a string type", rule: .longerType)
    }
    return type
  }
}
