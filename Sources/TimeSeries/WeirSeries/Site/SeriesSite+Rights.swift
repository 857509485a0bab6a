import WeirHost
import WeirRuntime
import WeirTables

// Time-series tables pass `AccessGate` where a name is looked up, and where effects are recorded.
extension SeriesSite {
  /// The journal holds only changes that were allowed, so its replay is not checked.
  /// - Parameter principal: nil for that of the task.
  func require(
    _ access: TableAccess, to object: @autoclosure () -> SecuredObject, for principal: Principal? = nil
  ) throws {
    if AccessGate.isActive, !isRepeating { try AccessGate.require(access, to: object(), for: principal) }
  }

  /// Passes the gate for a table, or for a super table and each child: its rows are those of its children.
  func require(_ access: TableAccess, toAllOf found: Found, for principal: Principal? = nil) throws {
    try require(access, to: found.secured, for: principal)
    if access == .read { try requireMirroredSources(of: found, for: principal) }
    // An insert asks only for the children that get rows.
    guard access != .describe, access != .insert, case .family(let family) = found,
      let isNamed = namedChildren(of: family, for: principal)
    else { return }
    for case let child? in family.members where isNamed(child.name) {
      try require(access, to: Found.table(child).secured, for: principal)
    }
  }

  /// Passes the gate for reading the sources of a `StreamMirror`. Other tables have none.
  private func requireMirroredSources(of found: Found?, for principal: Principal? = nil) throws {
    guard AccessGate.isActive, case .table(let table) = found else { return }
    for source in StreamMirror.sources(of: table, at: site) { try require(.read, to: source, for: principal) }
  }

  /// Passes the gate for the target of rows, and for each child that gets some.
  func requireInsert(of part: InsertPart) throws {
    try require(.insert, to: part.secured)
    guard let family = part.family, let isNamed = namedChildren(of: family, for: nil) else { return }
    let present = Set(part.tables).filter { $0 >= 0 }.compactMap { family.members[Int($0)]?.name }
    for name in present.sorted() + part.newChildren.map(\.name) where isNamed(name) {
      var child = SecuredObject.series(family.database.name, name)
      child.superTable = family.name
      try require(.insert, to: child)
    }
  }

  /// Nil when all children have the rights of their super table, or the user has all rights.
  private func namedChildren(of family: SuperTable, for principal: Principal?) -> ((String) -> Bool)? {
    guard AccessGate.isActive, !isRepeating, let principal = principal ?? Principal.current,
      site.users.isLimited(principal.identity)
    else { return nil }
    return site.users.namedChildren(of: family.name, in: family.database.name) { family.database.superTable($0) != nil }
  }

  /// Checks all effects of a statement before any of them is written, and makes the user the owner of new objects.
  func requireRights(for effects: [SeriesEffect]) throws {
    // The creator of a database or table may also set it up in the same statement.
    var created: [SecuredObject] = []
    for effect in effects {
      guard let (access, object) = requirement(of: effect) else { continue }
      defer { if access == .create { created.append(object) } }
      guard !created.contains(.series(object.database ?? "")) else { continue }
      try require(access, to: object)
      if case .alter(let path, _) = effect, let table = found(path) { try require(access, toAllOf: table) }
      // A `ttl` drops its table.
      if case .setOptions(let path, let options) = effect, case .table(let table)? = found(path), options.ttlDays > 0,
        table.options.ttlDays == 0 || options.ttlDays < table.options.ttlDays
      {
        try require(.drop, to: object)
      }
      switch effect {
      // Columns and comment tie a mirror to its source, so a change of them could open it.
      case .alter(let path, _), .setOptions(let path, _): try requireMirroredSources(of: found(path))
      default: break
      }
    }
    // The owner is recorded first, so that no crash leaves a new object with the owner of an earlier one.
    for object in created { try AccessGate.noteCreation(of: object) }
  }

  /// Nil for an effect that needs no right of its own.
  private func requirement(of effect: SeriesEffect) -> (TableAccess, SecuredObject)? {
    switch effect {
    case .createDatabase(let name, _, _): (.create, .series(name))
    case .setSyncDelay(let name, _), .setRetention(let name, _): (.alter, .series(name))
    case .dropDatabase(let name): (.drop, .series(name))
    case .createTable(let path, _, _, _), .setView(let path, .some): (.create, secured(path))
    case .dropTable(let path), .setView(let path, .none): (.drop, secured(path))
    case .alter(let path, let change): (change.operation == .drop ? .drop : .alter, secured(path))
    case .createChildren(let path, _), .addSegments(let path, _, _): (.insert, secured(path))
    case .insert(let rows): (.insert, secured(rows.path))
    // A table that is still missing is made by an earlier effect of the statement, which has passed the gate.
    case .setOptions(let path, _): found(path).map { (.alter, $0.secured) }
    case .setTags(let path, _): found(path).map { (.update, $0.secured) }
    case .delete(let path, _): (.delete, secured(path))
    case .dropTopic(let name): topics.first { $0.name == name }.map { (.drop, .series($0.database, $0.name)) }
    case .stream(let number, _): lostStreams.first { $0.number == number }.map { (.alter, .series($0.database ?? "")) }
    // A stream or topic has passed the gate with its source and target.
    case .addStream, .addTopic, .wake, .lifetimes, .positions: nil
    }
  }

  private func secured(_ path: SeriesPath) -> SecuredObject {
    found(path)?.secured ?? .series(path.database, path.name)
  }

  /// Creating or controlling a stream needs the rights that its work needs.
  func requireRights(for stream: SeriesStream) throws {
    try requireSource(of: stream)
    guard !stream.targetName.isEmpty else { return }
    let target = SeriesPath(stream.targetDatabase, stream.targetName)
    try require(.insert, to: secured(target))
    if found(target) == nil { try require(.create, to: secured(target)) }
  }

  func requireSource(of stream: SeriesStream) throws {
    // A stream that only a clock triggers has a hidden table without a name.
    guard let source = stream.source.source.found, !source.name.isEmpty else { return }
    try require(.read, toAllOf: source)
  }
}

extension SeriesSite.Found {
  var secured: SecuredObject {
    var object = SecuredObject.series(database.name, name)
    if case .table(let table) = self { object.superTable = table.family?.name }
    return object
  }
}

extension SeriesSource {
  /// Nil for the rows of a query.
  var found: SeriesSite.Found? {
    switch kind {
    case .table(let table): .table(table)
    case .family(let family): .family(family)
    case .rows: nil
    }
  }

  var secured: SecuredObject? { found?.secured }
}

extension InsertPart {
  var secured: SecuredObject {
    switch target {
    case .table(let table): SeriesSite.Found.table(table).secured
    case .family(let family): SeriesSite.Found.family(family).secured
    }
  }
}
