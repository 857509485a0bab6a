import WeirHost
import WeirTables

/// The class of rights that an identity has.
enum Standing {
  /// All rights: `admin`, `root`, local names that no script has made, and a guest while no user exists.
  case unlimited
  /// A user, or a guest, who has an account without rights.
  case account(Account)
  /// Stored code whose author has no usable account. It may read the tables that are open to all in this process.
  case orphaned
  /// No rights: a locked or deleted user, or a guest where a login is required.
  case barred
}

// The decisions behind `AccessGate`.
extension UserDirectory: AccessPolicy {
  func standing(of identity: Identity) -> Standing {
    identity.name == Self.administrator ? .unlimited : state.withLock { standing(of: identity, in: $0) }
  }

  private func standing(of identity: Identity, in state: State) -> Standing {
    let name = identity.name
    let isStored = name == identity.author
    if let account = state.accounts.users[name] {
      if account.isBuiltIn { return .unlimited }
      return !account.isLocked ? .account(account) : isStored ? .orphaned : .barred
    }
    if isStored { return .orphaned }
    // A guest can store function views only while it has all rights.
    if identity.viewOwner == RemoteLogins.guest { return .unlimited }
    let needsAccount = identity.isRemote && settings.password != nil && !isFixed(name)
    if needsAccount || wasDeleted(name) { return .barred }
    return name == RemoteLogins.guest && state.accounts.hasUsers ? .account(Account()) : .unlimited
  }

  /// Whether an identity lacks some rights.
  package func isLimited(_ identity: Identity) -> Bool {
    guard AccessGate.isActive else { return false }
    if case .unlimited = standing(of: identity) { return false }
    return true
  }

  package func isAdministrator(_ identity: Identity) -> Bool {
    switch standing(of: identity) {
    case .unlimited: true
    case .account(let account): account.isAdmin
    case .orphaned, .barred: false
    }
  }

  /// Whether a right that is not about tables, such as `VIEW_EXEC`, holds for an object.
  func hasRight(_ right: String, to object: String, for identity: Identity) -> Bool {
    switch standing(of: identity) {
    case .unlimited: true
    case .account(let account):
      state.withLock { $0.accounts.joinedRights(of: account) }.state(of: right, for: object) == .allow
    case .orphaned, .barred: false
    }
  }

  package func refusal(_ access: TableAccess, to object: SecuredObject, for identity: Identity) throws -> KernelError? {
    try refusal(access, to: object, for: identity, isProtected: false)
  }

  /// - Parameter isProtected: whether the object needs a right even if no `grant` or `deny` has named it.
  package func refusal(
    _ access: TableAccess, to object: SecuredObject, for identity: Identity, isProtected: Bool
  ) throws -> KernelError? {
    guard identity.name != Self.administrator else { return nil }
    // Most calls end here: an append to a shared table asks for each row.
    let limits = self.state.withLock { state -> (State, Standing, Bool)? in
      let isOpen = !isProtected && self.isOpen(object, for: access, in: state)
      // Rights to all tables say nothing about a shared table until it is named.
      if isOpen, object.kind == .shared { return nil }
      let standing = self.standing(of: identity, in: state)
      if case .unlimited = standing { return nil }
      return (state, standing, isOpen)
    }
    guard let (state, standing, isOpen) = limits else { return nil }
    switch standing {
    case .account(let account):
      let rights = state.accounts.joinedRights(of: account)
      let hasCatalogRights = object.kind == .partitioned && rights.mentionsCatalogs
      let check = AccessCheck(
        object: object, user: identity.name, isAdmin: account.isAdmin, rights: rights, owners: state.accounts.owners,
        catalog: hasCatalogRights ? try object.database.flatMap(catalogOfDatabase) : nil, isOpen: isOpen,
        knowsAllOwners: isDurable)
      if check.allows(access) { return nil }
    case .orphaned: if isOpen, access == .read || access == .describe { return nil }
    case .unlimited, .barred: break
    }
    return Self.refusal("Not granted to \(Self.action(access, object))", for: identity)
  }

  /// A `<NoPrivilege>` error, which tells a guest to log in.
  static func refusal(_ text: String, hint: String? = nil, for identity: Identity) -> KernelError {
    let error = KernelError.noPrivilege(text)
    let login = identity.name == RemoteLogins.guest ? "a guest has no privileges once a user exists; log in" : nil
    return KernelError(error.kind, error.text, hint: login ?? hint, cause: error.cause)
  }

  /// A test for the children of a super table that have rights of their own, by their names.
  /// - Parameter isSuperTable: whether a name is that of a super table of the same database.
  /// - Returns: nil when no `deny` can mean one of the children alone.
  package func namedChildren(
    of superTable: String, in database: String, isSuperTable: (String) -> Bool
  ) -> ((String) -> Bool)? {
    let named = state.withLock { $0.closed }.seriesTables(in: database)
    let own = SecuredObject.Kind.series.normalized(superTable)
    let names = named.names.filter { $0 != own && !isSuperTable($0) }
    let prefixes = named.prefixes.filter { !own.hasPrefix($0) }
    guard !names.isEmpty || !prefixes.isEmpty else { return nil }
    return { child in
      let name = SecuredObject.Kind.series.normalized(child)
      return names.contains(name) || prefixes.contains { name.hasPrefix($0) }
    }
  }

  private func isOpen(_ object: SecuredObject, for access: TableAccess, in state: State) -> Bool {
    switch object.kind {
    case .partitioned, .catalog: return false
    // Only stored code can lack rights in a process that has never had accounts.
    case .series, .wide, .search:
      return settings.password == nil && !state.accounts.hasUsers && deleted.withLock { $0.isEmpty }
    case .shared:
      guard !state.closed.contains(sharedTable: object.name) else { return false }
      // The tables of stream graphs start closed, and their graphs guard their names.
      guard !GraphHooks.isTableName(object.name) else { return object.sharer == nil }
      // Everyone may share a table under a free name.
      guard object.sharer != nil else { return !requiresGrants || access == .create }
      return !requiresGrants && !state.protectedTables.contains(object.name)
    }
  }

  private static func action(_ access: TableAccess, _ object: SecuredObject) -> String {
    if object.kind == .catalog { return "manage catalog \(object.name)" }
    let subject = (object.table == nil ? "database " : "table ") + object.name
    switch (access, object.table) {
    case (.create, nil), (.drop, nil): return "create or delete databases"
    case (.create, _): return object.database.map { "create table in \($0)" } ?? "create \(subject)"
    case (.drop, _): return object.database.map { "delete table in \($0)" } ?? "drop \(subject)"
    case (.describe, _): return "use \(subject)"
    case (.read, _): return "read \(subject)"
    // Clients look for these words.
    case (.insert, _) where object.name.hasPrefix("dfs://"), (.update, _) where object.name.hasPrefix("dfs://"):
      return "write data to \(subject)"
    case (.insert, _): return "insert into \(subject)"
    case (.update, _): return "update \(subject)"
    case (.delete, _): return "delete from \(subject)"
    case (.alter, _): return "alter \(subject)"
    }
  }

  // MARK: Owners

  /// Closes a shared table to users without a right, until it loses its name.
  package func protect(_ table: SecuredObject) throws { try change { $0.protectedTables.insert(table.name) } }

  func endProtection(ofSharedTable name: String) { state.withLock { _ = $0.protectedTables.remove(name) } }

  /// Whether a user who is no administrator may grant, deny or revoke a right to an object of a `dfs://` database.
  ///
  /// The user must own the database. A user with a denial that covers it, or one of its tables, may not, and so cannot
  /// lift that denial.
  package func mayDelegate(_ right: String, to name: String, for identity: Identity) -> Bool {
    let isOfTable = ["READ", "INSERT", "UPDATE", "DELETE"].contains { right == "TABLE_" + $0 }
    let isOfDatabase = ["DB_READ", "DB_INSERT", "DB_UPDATE", "DB_DELETE", "DBOBJ_CREATE", "DBOBJ_DELETE"].contains(
      right)
    guard isOfTable || isOfDatabase, name.hasPrefix("dfs://"), !name.contains("*"),
      let end = isOfTable ? name.lastIndex(of: "/") : name.endIndex, case .account(let account) = standing(of: identity)
    else { return false }
    let accounts: AccountSet = state.withLock { $0.accounts }
    let rights: Rights = accounts.joinedRights(of: account)
    let database = SecuredObject(.partitioned, database: String(name[..<end]))
    guard accounts.owners[database.ownerKey] == identity.name else { return false }
    let general: [String] = rights.general.compactMap { $1 == .deny ? $0 : nil }
    return !general.contains { covers(denialOf: $0, to: "*", database.name) }
      && !rights.denied.contains { right, names in names.contains { covers(denialOf: right, to: $0, database.name) } }
  }

  /// Whether the denial of a right to an object, or to a pattern of names, may apply within a `dfs://` database.
  private func covers(denialOf right: String, to object: String, _ database: String) -> Bool {
    func matches(_ name: String) -> Bool { object.hasSuffix("*") ? name.hasPrefix(object.dropLast()) : name == object }
    if right.hasPrefix("DB") { return matches(database) }
    if right.hasPrefix("TABLE_") {
      return matches(database + "/") || object.lastIndex(of: "/").map { object[..<$0] == database } == true
    }
    guard right.hasPrefix("CATALOG_") else { return false }
    do { return try object == "*" || catalogOfDatabase(database).map(matches) == true } catch { return true }
  }

  /// Whether a user with limited rights has created a stored object, and so owns it.
  package func hasOwner(_ object: SecuredObject) -> Bool {
    state.withLock { $0.accounts.owners[object.ownerKey] != nil }
  }

  /// The user with limited rights who owns a stored table, or else its database; nil for the administrators.
  package func owner(of object: SecuredObject) -> String? {
    let database = SecuredObject(object.kind, database: object.database)
    return state.withLock { $0.accounts.owners[object.ownerKey] ?? $0.accounts.owners[database.ownerKey] }
  }

  package func noteCreation(of object: SecuredObject, by identity: Identity) throws {
    // Without the file, a partitioned database without an owner is one of an earlier process.
    let isRecorded = isLimited(identity) || (!isDurable && object.kind == .partitioned && object.table == nil)
    let owners = state.withLock { $0.accounts.owners }
    // The owner of a database needs no record for each table.
    let database = SecuredObject(object.kind, database: object.database)
    let isImplied = object.table != nil && owners[database.ownerKey] == identity.name
    let owner = isRecorded && !isImplied ? identity.name : nil
    guard owners[object.ownerKey] != owner else { return }
    try change { $0.accounts.owners[object.ownerKey] = owner }
  }

  /// Rights to a partitioned database end with it. The names of other objects may mean several kinds, so theirs stay.
  package func noteRemoval(of object: SecuredObject) throws {
    guard state.withLock({ $0.accounts != AccountSet() }) else { return }
    let tables = SecuredObject(object.kind, database: object.database, table: "").ownerKey
    try change { state in
      state.accounts.owners[object.ownerKey] = nil
      guard object.table == nil else { return }
      state.accounts.owners = state.accounts.owners.filter { !$0.key.hasPrefix(tables) }
      // A directory with a plain name may share it with a time-series database or a shared table.
      if object.kind == .partitioned, object.name.contains("/") {
        state.accounts.changeAllRights { $0.forget(object.name) }
      }
    }
  }

  package func noteRenaming(of object: SecuredObject, to newObject: SecuredObject) throws {
    try change { state in
      state.accounts.owners[newObject.ownerKey] = state.accounts.owners.removeValue(forKey: object.ownerKey)
      state.accounts.changeAllRights { $0.rename(object, to: newObject.name) }
    }
  }
}
