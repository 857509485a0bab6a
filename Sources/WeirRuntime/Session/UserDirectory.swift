import Synchronization
import WeirStorage
import WeirTables

/// The users and groups that scripts have made, and their rights. They last as long as the process.
///
/// Users that no script has made, `admin` among them, have all rights. A script without `createUser` meets no checks.
package final class UserDirectory: Sendable {
  package struct User: Sendable {
    package var password: String
    package var isAdmin: Bool
    package var groups: Set<String> = []
    package var rights = Rights()
    package var isLocked = false
  }

  private struct State {
    var users: [String: User] = [:]
    var groups: [String: Rights] = [:]
    /// Users that were deleted, who cannot log in.
    var deleted: Set<String> = []
    /// The user who made a database, by its path.
    var owners: [String: String] = [:]
  }

  package static let administrator = "admin"

  private let state = Mutex(State())
  /// Without users every script may do everything.
  fileprivate let hasUsers = Atomic(false)

  // MARK: Reading

  package var userNames: [String] { state.withLock { $0.users.keys.filter { $0 != Self.administrator }.sorted() } }
  package var groupNames: [String] { state.withLock { $0.groups.keys.sorted() } }
  package func user(_ name: String) -> User? { state.withLock { $0.users[name] } }

  package func members(of group: String) throws -> [String] {
    try state.withLock { state in
      try Self.require(group, in: state)
      return state.users.filter { $0.value.groups.contains(group) }.keys.sorted()
    }
  }

  package func rights(ofGroup group: String) throws -> Rights {
    try state.withLock { state in
      try Self.require(group, in: state)
      return state.groups[group] ?? Rights()
    }
  }

  /// The rights of a user.
  /// - Parameter joined: together with those of the groups.
  package func rights(ofUser name: String, joined: Bool) throws -> Rights {
    try state.withLock { state in
      guard let user = state.users[name] else { throw Self.unknownUser(name) }
      guard joined else { return user.rights }
      return user.groups.sorted().reduce(user.rights) { $0.joined(with: state.groups[$1] ?? Rights()) }
    }
  }

  private static func require(_ group: String, in state: State) throws {
    guard state.groups[group] != nil else { throw KernelError(.name, "The group [\(group)] does not exist.") }
  }

  private static func unknownUser(_ name: String) -> KernelError {
    KernelError(.name, "The user [\(name)] does not exist.")
  }

  // MARK: Users and groups

  package func makeUser(_ name: String, password: String, groups: [String], isAdmin: Bool) throws {
    try state.withLock { state in
      guard state.users[name] == nil, name != Self.administrator else {
        throw KernelError(.name, "The user [\(name)] already exists.")
      }
      for group in groups { try Self.require(group, in: state) }
      state.users[name] = User(password: password, isAdmin: isAdmin, groups: Set(groups))
      state.deleted.remove(name)
    }
    hasUsers.store(true, ordering: .releasing)
  }

  package func deleteUser(_ name: String) throws {
    try state.withLock { state in
      guard name != Self.administrator, state.users.removeValue(forKey: name) != nil else {
        throw Self.unknownUser(name)
      }
      state.deleted.insert(name)
    }
  }

  package func makeGroup(_ name: String, members: [String]) throws {
    try state.withLock { state in
      guard state.groups[name] == nil else { throw KernelError(.name, "The group [\(name)] already exists.") }
      for member in members where state.users[member] == nil { throw Self.unknownUser(member) }
      state.groups[name] = Rights()
      for member in members { state.users[member]?.groups.insert(name) }
    }
  }

  package func deleteGroup(_ name: String) throws {
    try state.withLock { state in
      try Self.require(name, in: state)
      state.groups[name] = nil
      for user in state.users.keys { state.users[user]?.groups.remove(name) }
    }
  }

  package func change(_ users: [String], groups: [String], isMember: Bool) throws {
    try state.withLock { state in
      for group in groups { try Self.require(group, in: state) }
      for user in users where state.users[user] == nil { throw Self.unknownUser(user) }
      for user in users {
        if isMember { state.users[user]?.groups.formUnion(groups) } else { state.users[user]?.groups.subtract(groups) }
      }
    }
  }

  /// Changes a user that there is; `admin` is one.
  package func change(_ name: String, _ body: (inout User) throws -> Void) throws {
    try state.withLock { state in
      var user = state.users[name]
      if name == Self.administrator, user == nil { user = User(password: "123456", isAdmin: true) }
      guard var user else { throw Self.unknownUser(name) }
      try body(&user)
      state.users[name] = user
    }
  }

  /// Changes the rights of a user or group.
  package func changeRights(of name: String, _ body: (inout Rights) throws -> Void) throws {
    try state.withLock { state in
      if state.users[name] != nil {
        try body(&state.users[name, default: User(password: "", isAdmin: false)].rights)
      } else {
        guard state.groups[name] != nil else {
          throw KernelError(.name, "There is neither a user nor a group [\(name)].")
        }
        try body(&state.groups[name, default: Rights()])
      }
    }
  }

  /// - Throws: `.value` for a wrong password, and for users that were deleted or locked. Any password does for users
  ///   that no script has made.
  package func checkLogin(_ name: String, password: String) throws {
    try state.withLock { state in
      let user = state.users[name]
      if user?.isLocked ?? false { throw KernelError.value("The user [\(name)] is locked.") }
      guard user.map({ $0.password == password }) ?? !state.deleted.contains(name) else {
        throw KernelError.value("The user name or password is incorrect")
      }
    }
  }

  // MARK: Checks

  /// The rights of a user who may not do everything; nil for others.
  fileprivate func limitedRights(_ name: String) -> Rights? {
    guard hasUsers.load(ordering: .acquiring), name != Self.administrator, user(name) != nil else { return nil }
    do { return try rights(ofUser: name, joined: true) } catch { return nil }
  }

  fileprivate func isOwner(_ name: String, of directory: String) -> Bool {
    state.withLock { $0.owners[directory] == name }
  }

  fileprivate func setOwner(_ name: String?, of directory: String) {
    state.withLock { state in
      state.owners[directory] = name
      guard name == nil else { return }
      for user in state.users.keys { state.users[user]?.rights.forget(directory) }
      for group in state.groups.keys { state.groups[group]?.forget(directory) }
    }
  }
}

/// An operation on a table of a database on disk that needs a right.
package enum TableAccess: String, Sendable {
  case read, insert, update, delete

  fileprivate var word: String {
    switch self {
    case .read: "read"
    case .insert: "insert into"
    case .update: "update"
    case .delete: "delete from"
    }
  }
}

extension SessionContext {
  /// The user whose rights count.
  private var authority: String { viewOwner ?? user }

  private func limitedRights(_ name: String) -> Rights? {
    lacksAccount(name) ? Rights() : site.users.limitedRights(name)
  }

  /// Whether the user of this session, who may not do everything, runs a function view with the rights of its owner.
  func mayExecute(view name: String) -> Bool {
    limitedRights(user)?.state(of: "VIEW_EXEC", for: name) == .allow
  }

  /// - Throws: `.value` unless the user of this session is an administrator.
  package func requireAdministrator(_ function: String) throws {
    guard site.users.user(authority).map({ $0.isAdmin }) ?? !lacksAccount(authority) else {
      throw KernelError.value("<NoPrivilege>Only administrators execute function \(function)")
    }
  }

  /// - Throws: `.value` when the user of this session was not given the right.
  package func requireAccess(_ access: TableAccess, to value: borrowing Cell) throws {
    guard site.users.hasUsers.load(ordering: .acquiring), let rights = limitedRights(authority),
      let table = value.databaseTable
    else { return }
    let directory = table.database.directory
    let path = directory + "/" + (table.name ?? "")
    let right = access.rawValue.uppercased()
    var states = [rights.state(of: "TABLE_\(right)", for: path), rights.state(of: "DB_\(right)", for: directory)]
    if let catalog = try databases.schemas.catalog(of: directory) {
      states.append(rights.state(of: "CATALOG_\(right)", for: catalog))
    }
    guard !states.contains(.deny), states.contains(.allow) || site.users.isOwner(authority, of: directory) else {
      throw KernelError.value("<NoPrivilege>Not granted to \(access.word) table \(path)")
    }
  }

  /// - Throws: `.value` when the user of this session may not make, change or drop this database.
  /// - Parameters:
  ///   - right: one that is enough, such as `DBOBJ_CREATE`.
  ///   - action: for the error.
  package func requireControl(of directory: String, or right: String? = nil, _ action: String) throws {
    guard let rights = limitedRights(authority) else { return }
    let states = (["DB_OWNER", "DB_MANAGE"] + (right.map { [$0] } ?? [])).map { rights.state(of: $0, for: directory) }
    guard !states.contains(.deny), states.contains(.allow) || site.users.isOwner(authority, of: directory) else {
      throw KernelError.value("<NoPrivilege>Not granted to \(action)")
    }
  }

  /// Records the user of this session as the owner of a database; with `isDropped` removes the owner and all rights to
  /// it.
  package func noteOwner(of directory: String, isDropped: Bool = false) {
    site.users.setOwner(isDropped ? nil : user, of: directory)
  }
}
