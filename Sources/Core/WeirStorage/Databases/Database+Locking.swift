import WeirHost
import WeirTables

// The locking protocol. A statement takes its locks from the top: the directory of backups, names of tables, tables,
// partitions. With names and tables it takes a shared lock on their database, which only a drop takes exclusively.
// Readers take none. A writer first takes its database and its tables over from other processes.
extension Database {
  var resource: LockManager.Resource { .database(ObjectIdentifier(self)) }

  /// Runs `body` with locks within this database.
  /// - Throws: `.name` if it was dropped meanwhile, and as `LockManager.hold`.
  func holding(_ claims: LockClaims, _ patience: LockManager.Patience, _ body: () throws -> Void) throws {
    var claims = claims
    claims.shared.insert(resource)
    try locks.hold(claims, patience, in: chunkPath) {
      try requireThere()
      try body()
    }
  }

  /// Runs `body` while no other statement creates, drops, renames or replaces tables with these names.
  /// - Parameter isExclusive: whether `body` does so itself.
  func holding(names: [String], isExclusive: Bool, _ body: () throws -> Void) throws {
    if isExclusive { try takeOver() }
    let resources = Set(names.map { LockManager.Resource.name($0, in: ObjectIdentifier(self)) })
    try holding(isExclusive ? LockClaims(exclusive: resources) : LockClaims(shared: resources), .unlimited, body)
  }

  /// Runs `body` as the only writer of some tables.
  func holding(tables: [DatabaseTable], _ body: () throws -> Void) throws {
    for table in tables { try table.takeOver() }
    try holding(LockClaims(exclusive: Set(tables.map(\.resource))), .limited) {
      for table in tables { try table.requireThere() }
      try body()
    }
  }
}

extension DatabaseTable {
  var resource: LockManager.Resource { .table(ObjectIdentifier(self)) }
  package var target: StoredTarget { StoredTarget(database, table: number) }

  /// Runs a write of rows, unless it repeats one of an earlier run. The table keeps its columns meanwhile, and other
  /// writers go on.
  /// - Parameter rows: those of an append, or the keys of an upsert.
  func writing(adding rows: [Vector]? = nil, deletes: Bool = false, _ body: () throws -> Void) throws {
    try unlessRepeated(adding: rows, deletes: deletes) { try holdingColumns(body) }
  }

  private func holdingColumns(_ body: () throws -> Void) throws {
    try takeOver()
    try database.holding(LockClaims(shared: [resource]), .limited) {
      try requireThere()
      try body()
    }
  }

  /// Runs a change of the whole table, when its writers have finished.
  func altering(_ body: () throws -> Void) throws {
    try database.holding(tables: [self], body)
  }

  /// Runs `body` as the only writer of some partitions, or of all for nil.
  /// - Precondition: the task is `writing` the table.
  func holding(partitions paths: [String]?, _ body: () throws -> Void) throws {
    precondition(database.locks.holds(resource), "partitions are locked without their table")
    let table = ObjectIdentifier(self)
    let all: Set<LockManager.Resource> = [.partitions(of: table)]
    let claims = paths.map { LockClaims(shared: all, exclusive: Set($0.map { .partition($0, of: table) })) }
    try database.locks.hold(
      claims ?? LockClaims(exclusive: all), database.waitsForWriters ? .limited : .notForWriters,
      in: database.chunkPath, body)
  }
}
