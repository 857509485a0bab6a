import Synchronization
import WeirHost
import WeirTables

/// The users and groups of a site, and their rights. With a password file they are kept in the home (`AccountFile`);
/// otherwise they end with the process.
///
/// `admin` and `root` have all rights, and so has a guest until a user exists. A script without `createUser` meets no
/// checks.
package final class UserDirectory: Sendable {
  struct State {
    var accounts = AccountSet()
    var closed = ClosedNames(AccountSet())
    /// Users and groups from the file that the start script has not made again.
    var undeclaredUsers: Set<String> = []
    var undeclaredGroups: Set<String> = []
    /// The number of changes so far.
    var version = 0
    /// For existing users, the version that has last locked them, or has created them again after a deletion.
    var endings: [String: Int] = [:]
    /// For existing users, the version that has last set their password.
    var passwordVersions: [String: Int] = [:]
    /// The shared tables that `addAccessControl` has protected.
    var protectedTables: Set<String> = []
  }

  package static let administrator = "admin"

  let state: Mutex<State>
  /// The names of all users that this process has deleted. The set is no part of `State`, because each change copies
  /// that. A name enters it before its account leaves the state, and stays when the user is created again.
  let deleted = Mutex<Set<String>>([])
  let settings: RemoteSettings
  /// Finds the catalog of a partitioned database.
  let catalogOfDatabase: @Sendable (String) throws -> String?
  /// The reason why the file of accounts could not be read; nil when it could.
  package let damage: KernelError?
  let host: Host
  /// Digests of the passwords that have matched their keys, so that a client's requests do not derive the keys again.
  let verifiedPasswords = Mutex<[SaltedKeys: [UInt8]]>([:])
  private let file: AccountFile?
  /// Held while a change is made and written. Checks go on meanwhile.
  private let changing = Monitor()
  private let observers = Mutex<[@Sendable () -> Void]>([])
  private let deletionObserver = Mutex<Callback<String, Void>?>(nil)

  init(_ site: SiteSettings, on host: Host) {
    self.host = host
    settings = site.remote
    catalogOfDatabase = { try site.databases(on: host.disk, for: host).schemas.catalog(of: $0) }
    let keepsAccounts = site.remote.password != nil && site.remote.hashing != nil
    let file = keepsAccounts ? AccountFile(besides: site.databases(on: host.disk, for: host)) : nil
    var state = State()
    var damage: KernelError?
    do { state.accounts = try file?.read() ?? AccountSet() } catch {
      damage = KernelError(
        .io, "the accounts cannot be read, so only admin and root can log in: \(ScriptError(error, at: .none).text)",
        hint: "restore the file from a backup, or remove it to begin without accounts; then start the server again")
    }
    state.closed = ClosedNames(state.accounts)
    state.undeclaredUsers = Set(state.accounts.users.filter { !$0.value.isBuiltIn }.keys)
    state.undeclaredGroups = Set(state.accounts.groups.keys)
    self.file = file
    self.damage = damage
    self.state = Mutex(state)
    if site.remote.password != nil { AccessGate.activate() }
  }

  package var isDurable: Bool { file != nil }
  /// Whether shared tables and engines are protected from the start.
  package var requiresGrants: Bool { settings.requiresGrants }

  /// Calls `observer` after each change of accounts or rights.
  package func observe(_ observer: @escaping @Sendable () -> Void) { observers.withLock { $0.append(observer) } }

  /// Calls `observer` with the name of each user that has been deleted.
  func observeDeletions(_ observer: @escaping @Sendable (String) -> Void) {
    deletionObserver.withLock { $0 = Callback(observer) }
  }

  /// Makes a change, first on disk and then in memory.
  /// - Throws: what `body` throws, and `.io`; then nothing has changed in memory.
  func change(_ body: (inout State) throws -> Void) throws {
    try changing.withLock {
      let old = state.withLock { $0 }
      var next = old
      next.version += 1
      try body(&next)
      if next.accounts != old.accounts {
        // A damaged file stays as it is, and the start script still runs.
        if let damage, Principal.current?.identity.isRemote == true, !next.accounts.differsOnlyInOwners(old.accounts) {
          throw damage
        }
        if damage == nil { try file?.write(next.accounts) }
        next.closed = ClosedNames(next.accounts)
        for (name, account) in next.accounts.users where account.credential != old.accounts.users[name]?.credential {
          next.passwordVersions[name] = next.version
        }
        for name in old.accounts.users.keys where next.accounts.users[name] == nil {
          deleted.withLock { _ = $0.insert(name) }
          next.endings[name] = nil
          next.passwordVersions[name] = nil
        }
      }
      if !next.accounts.users.isEmpty { AccessGate.activate() }
      state.withLock { [next] in $0 = next }
      forgetPasswords(besides: next.accounts)
    }
    for observer in observers.withLock({ $0 }) { observer() }
  }

  // MARK: Reading

  /// The users that scripts have made, in alphabetical order.
  package var userNames: [String] { state.withLock { $0.accounts.users.filter { !$0.value.isBuiltIn }.keys.sorted() } }
  package var groupNames: [String] { state.withLock { $0.accounts.groups.keys.sorted() } }
  package func user(_ name: String) -> Account? { state.withLock { $0.accounts.users[name] } }

  func wasDeleted(_ name: String) -> Bool { deleted.withLock { $0.contains(name) } }

  /// A number that changes when the user is locked or deleted. A session ends when it differs from that at its login.
  package func endingCount(of name: String) -> Int {
    state.withLock { $0.endings[name] ?? (wasDeleted(name) ? -1 : 0) }
  }

  /// A number that changes when the user gets another password, or is created again.
  package func passwordVersion(of name: String) -> Int { state.withLock { $0.passwordVersions[name] ?? 0 } }

  package func members(of group: String) throws -> [String] {
    try state.withLock { state in
      try Self.require(group, in: state)
      return state.accounts.users.filter { $0.value.groups.contains(group) }.keys.sorted()
    }
  }

  package func rights(ofGroup group: String) throws -> Rights {
    try state.withLock { state in
      try Self.require(group, in: state)
      return state.accounts.groups[group] ?? Rights()
    }
  }

  /// The rights of a user.
  /// - Parameter joined: together with those of the groups.
  package func rights(ofUser name: String, joined: Bool) throws -> Rights {
    try state.withLock { state in
      guard let user = state.accounts.users[name] else { throw Self.unknownUser(name) }
      return joined ? state.accounts.joinedRights(of: user) : user.rights
    }
  }

  private static func require(_ group: String, in state: State) throws {
    guard state.accounts.groups[group] != nil else { throw KernelError(.name, "The group [\(group)] does not exist.") }
  }

  private static func unknownUser(_ name: String) -> KernelError {
    KernelError(missing: .user, "The user [\(name)] does not exist.")
  }

  // MARK: Users and groups

  private static let nameLengthMax = 30

  /// The rule that the name of a new user or group breaks; nil for a valid name.
  package static func fault(ofName name: String) -> String? {
    let isWord = name.unicodeScalars.allSatisfy {
      $0.isASCII && ($0.properties.isAlphabetic || $0 == "_" || $0 == "-" || ("0"..."9").contains($0))
    }
    if isWord, name.unicodeScalars.first?.properties.isAlphabetic == true, name.utf8.count <= nameLengthMax {
      return nil
    }
    return "must begin with a letter, and have at most \(nameLengthMax) letters, digits, `_` and `-`"
  }

  /// Whether the start script runs, which is the only local code of a server.
  private var isStartScript: Bool { isDurable && Principal.current?.identity.isRemote != true }

  /// Makes a user. The start script may make a user of the file once more: that keeps the rights, and keeps the
  /// password unless the script has a new one.
  /// - Parameter configure: sets further properties in the same change.
  package func makeUser(
    _ name: String, password: String, groups: [String], isAdmin: Bool,
    configure: (inout Account) throws -> Void = { _ in }
  ) throws {
    try change { state in
      let stored = isStartScript && state.undeclaredUsers.contains(name) ? state.accounts.users[name] : nil
      guard stored != nil || state.accounts.users[name] == nil, name != Self.administrator, !isFixed(name) else {
        throw KernelError(existing: .user, "The user [\(name)] already exists.")
      }
      for group in groups { try Self.require(group, in: state) }
      var account = stored ?? Account(created: host.clock.wallNanoseconds())
      if try !matches(password, account.declaredCredential) {
        account.credential = try credential(for: password)
        if isStartScript { account.declaredCredential = account.credential }
      }
      account.isAdmin = isAdmin
      account.groups.formUnion(groups)
      try configure(&account)
      state.accounts.users[name] = account
      if wasDeleted(name) { state.endings[name] = state.version }
      state.undeclaredUsers.remove(name)
    }
  }

  package func deleteUser(_ name: String) throws {
    try change { state in
      guard state.accounts.users.removeValue(forKey: name)?.isBuiltIn == false else { throw Self.unknownUser(name) }
      state.accounts.owners = state.accounts.owners.mapValues { $0 == name ? Self.administrator : $0 }
      state.undeclaredUsers.remove(name)
    }
    deletionObserver.withLock { $0 }?(name)
  }

  package func makeGroup(_ name: String, members: [String]) throws {
    try change { state in
      let isStored = isStartScript && state.undeclaredGroups.contains(name)
      guard isStored || state.accounts.groups[name] == nil else {
        throw KernelError(.name, "The group [\(name)] already exists.")
      }
      for member in members where state.accounts.users[member] == nil { throw Self.unknownUser(member) }
      state.accounts.groups[name] = state.accounts.groups[name] ?? Rights()
      for member in members { state.accounts.users[member]?.groups.insert(name) }
      state.undeclaredGroups.remove(name)
    }
  }

  package func deleteGroup(_ name: String) throws {
    try change { state in
      try Self.require(name, in: state)
      state.accounts.groups[name] = nil
      for user in state.accounts.users.keys { state.accounts.users[user]?.groups.remove(name) }
    }
  }

  package func change(_ users: [String], groups: [String], isMember: Bool) throws {
    try change { state in
      for group in groups { try Self.require(group, in: state) }
      for user in users where state.accounts.users[user] == nil { throw Self.unknownUser(user) }
      for user in users {
        if isMember {
          state.accounts.users[user]?.groups.formUnion(groups)
        } else {
          state.accounts.users[user]?.groups.subtract(groups)
        }
      }
    }
  }

  /// Changes an existing user; `admin` and `root` exist from the start. Locking a user ends the user's sessions.
  package func change(user name: String, _ body: (inout Account) throws -> Void) throws {
    try change { state in
      let isBuiltIn = RemoteLogins.defaultPasswords[name] != nil && !wasDeleted(name)
      guard let old = state.accounts.users[name] ?? (isBuiltIn ? Account(isBuiltIn: true, isAdmin: true) : nil) else {
        throw Self.unknownUser(name)
      }
      var account = old
      try body(&account)
      if account.isLocked, !old.isLocked {
        guard !isFixed(name) else {
          throw KernelError.unsupported("the user \(name) cannot be locked: its password comes from --password-file")
        }
        state.endings[name] = state.version
      }
      state.accounts.users[name] = account
    }
  }

  // MARK: Rights

  /// Whether a user has all rights for good, as `admin` does.
  package func hasFixedRights(_ name: String) -> Bool {
    name == Self.administrator || isFixed(name) || user(name)?.isBuiltIn == true
  }

  /// Changes the rights of a user or group.
  package func changeRights(of name: String, _ body: (inout Rights) throws -> Void) throws {
    guard !hasFixedRights(name) else {
      throw KernelError.value("The rights of the user [\(name)] cannot be changed.")
    }
    try change { state in
      guard var rights = state.accounts.users[name]?.rights ?? state.accounts.groups[name] else {
        throw KernelError(.name, "There is neither a user nor a group [\(name)].")
      }
      // The `deny` that a grant conflicts with may be the one that the same script made after it at the last start.
      do { try body(&rights) } catch let conflict as Rights.Conflict {
        if isStartScript { return }
        throw KernelError.value("Invalid grant: grant \(conflict.objects) and [deny *] are in conflict")
      }
      for (right, names) in rights.allowed where right.hasPrefix("TABLE_") {
        state.accounts.grantedTables.formUnion(names.filter { !$0.hasPrefix("dfs://") })
      }
      if state.accounts.users[name] != nil {
        state.accounts.users[name]?.rights = rights
      } else {
        state.accounts.groups[name] = rights
      }
    }
  }
}

extension Site {
  /// Whether the data directory has accounts that this site has not loaded. A file that cannot be read may have some.
  package var hasUnloadedAccounts: Bool {
    let file = AccountFile(besides: databases)
    return !users.isDurable && (try? host.disk.exists(file.path)) != false && (try? file.read())?.hasUsers != false
  }
}

extension AccountSet {
  fileprivate func differsOnlyInOwners(_ other: AccountSet) -> Bool {
    var same = self
    same.owners = other.owners
    return same == other
  }
}
