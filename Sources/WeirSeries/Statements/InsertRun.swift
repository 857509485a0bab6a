import WeirRuntime
import WeirSyntax
import WeirTables

/// `insert into t1 [using …] [(columns)] values (…) … [t2 …]`: everything is read and checked before anything is
/// stored.
struct InsertRun {
  private let owner: StatementRun
  private let statement: InsertStatement
  private let site: SeriesSite

  init(_ run: StatementRun, _ statement: InsertStatement) { (owner, self.statement, site) = (run, statement, run.site) }

  func run() throws {
    var parts: [InsertPart] = []
    var created: NewChildren = [:]
    for target in statement.targets {
      let own = try self.parts(target, created)
      try Self.addNewChildren(of: own, to: &created)
      parts += own
    }
    try site.store(parts, further: try newOptions())
    owner.session.matchedRowCount = parts.reduce(0) { $0 + $1.rows.count }
  }

  /// The child tables that the statement makes, by database and name.
  private typealias NewChildren = [ObjectIdentifier: [String: (family: SuperTable, child: InsertPart.NewChild)]]

  /// - Throws: `.name` when the statement makes a child table under two super tables.
  private static func addNewChildren(of parts: [InsertPart], to created: inout NewChildren) throws {
    for part in parts {
      guard let family = part.family else { continue }
      for child in part.newChildren {
        let earlier = created[ObjectIdentifier(part.database), default: [:]]
          .updateValue((family, child), forKey: child.name)
        guard earlier == nil || earlier?.family === family else {
          throw KernelError(.name, "`\(child.name)` is no child of \(family.name)")
        }
      }
    }
  }

  /// `ttl` and `comment` of the child tables that the statement makes.
  private func newOptions() throws -> [SeriesEffect] {
    try statement.targets.compactMap { target -> SeriesEffect? in
      guard let written = target.subtable?.options, !written.isEmpty, let name = target.table.tableName else {
        return nil
      }
      let database = try site.database(of: name, in: owner.session)
      let child = name.last.seriesText
      guard !database.hasTable(child) else { return nil }
      return .setOptions(SeriesPath(database.name, child), try owner.options(written, over: TableOptions()))
    }
  }

  private func parts(_ target: InsertStatement.Target, _ created: NewChildren) throws -> [InsertPart] {
    guard let name = target.table.tableName else {
      throw ScriptError(.type, "rows go into a table", at: target.table.span)
    }
    switch target.rows {
    case .values(let written): return try parts(written, target, name, created)
    case .file(let file):
      return try ValueFile(file, owner.session).read(into: target) { try parts($0, $1, name, created) }
    case .query, .table:
      throw ScriptError(.unsupported, "one of several tables takes `values` or `file`", at: target.table.span)
    }
  }

  private func parts(
    _ groups: [[Expression?]], _ target: InsertStatement.Target, _ name: QualifiedName, _ created: NewChildren
  ) throws -> [InsertPart] {
    do {
      let database = try site.database(of: name, in: owner.session)
      let context = owner.context(database.precision)
      let table = name.last.seriesText
      try site.awaitTable(table, in: database)
      if let child = database.table(table) {
        return [InsertPart(try rows(groups, target, child.columns, context), for: child)]
      }
      if let clause = target.subtable {
        try database.requireNew(table)
        let (family, tags) = try owner.tags(clause, in: database)
        let new = try rows(groups, target, family.columns, context)
        return [InsertPart(new, forNew: InsertPart.NewChild(name: table, tags: tags), of: family)]
      }
      if let (family, child) = created[ObjectIdentifier(database)]?[table] {
        return [InsertPart(try rows(groups, target, family.columns, context), forNew: child, of: family)]
      }
      guard let family = database.superTable(table) else {
        throw database.noTable(table)
      }
      return try familyParts(groups, target, family, context)
    } catch { throw ScriptError(error, at: target.table.span) }
  }

  private func rows(
    _ groups: [[Expression?]], _ target: InsertStatement.Target, _ columns: [SeriesColumn], _ context: QueryContext
  ) throws -> NewRows {
    let reader = ValueReader(context)
    let places = try self.places(target, columns)
    let precision = context.clock.precision
    var vectors = try columns.map { try $0.type.storage(precision).empty(capacity: groups.count) }
    let omitted = Set(columns.indices).subtracting(places)
    for group in groups {
      try Interruption.check()
      guard group.count == places.count else {
        throw KernelError.shape("a row of \(group.count) values for \(places.count) columns")
      }
      for (place, var value) in zip(places, group) {
        if case .file = target.rows { value = ValueFile.value(value, for: columns[place]) }
        let read = try reader.value(value, for: columns[place])
        if place == 0 {
          guard case .integer(let tick) = read else { throw KernelError.value("a row needs a timestamp") }
          // Only the key begins with 1970.
          guard tick >= 0 else { throw ScriptError(KernelError.timeOutOfRange, at: value?.span ?? target.table.span) }
        }
        try columns[place].type.append(read, to: &vectors[place], precision)
      }
      for place in omitted { try vectors[place].append(scalar: .null) }
    }
    return NewRows(columns: vectors, omitted: omitted)
  }

  /// The columns that the values are for.
  private func places(_ target: InsertStatement.Target, _ columns: [SeriesColumn]) throws -> [Int] {
    guard !target.columns.isEmpty else { return Array(columns.indices) }
    let places = try target.columns.map { name in
      guard let place = columns.index(of: name) else {
        throw ScriptError(KernelError.noColumn(name.text, among: columns.map(\.name)), at: name.span)
      }
      return place
    }
    guard Set(places).count == places.count else { throw KernelError(.name, "a column is named twice") }
    guard places.contains(0) else { throw KernelError.value("a row needs a timestamp") }
    return places
  }

  // MARK: Rows that name their table

  /// `insert into s (tbname, tag, ts, c) values ('t1', …)`
  private func familyParts(
    _ groups: [[Expression?]], _ target: InsertStatement.Target, _ family: SuperTable, _ context: QueryContext
  ) throws -> [InsertPart] {
    guard let place = target.columns.firstIndex(where: { $0.text.lowercased() == SeriesSource.tableName }) else {
      throw KernelError.value("a super table has no rows of its own: name a child, or give `tbname` with each row")
    }
    let reader = ValueReader(context)
    let tagPlaces = target.columns.indices.filter { family.tags.index(of: target.columns[$0]) != nil }
    var parts: [InsertPart] = []
    for group in groups {
      guard group.count == target.columns.count else {
        throw KernelError.shape("a row of \(group.count) values for \(target.columns.count) columns")
      }
      let named = try reader.value(group[place], for: SeriesColumn(name: SeriesSource.tableName, type: .text))
      guard case .text(let name) = named else { throw KernelError.value("`tbname` is the name of a child table") }
      var own = target
      let kept = target.columns.indices.filter { $0 != place && !tagPlaces.contains($0) }
      own.columns = kept.map { target.columns[$0] }
      let rows = try self.rows([kept.map { group[$0] }], own, family.columns, context)
      if let child = family.database.table(name) {
        guard child.family === family else { throw KernelError(.name, "`\(name)` is no child of \(family.name)") }
        parts.append(InsertPart(rows, for: child))
      } else {
        var tags = [Scalar](repeating: .null, count: family.tags.count)
        for index in tagPlaces {
          guard let tag = family.tags.index(of: target.columns[index]) else { continue }
          tags[tag] = try reader.value(group[index], for: family.tags[tag])
        }
        try family.database.requireNew(name)
        parts.append(InsertPart(rows, forNew: InsertPart.NewChild(name: name, tags: tags), of: family))
      }
    }
    return parts
  }
}
