import WeirHost
import WeirRuntime
import WeirTables

// The tables of `show users` and `show user privileges`. Only administrators see other users.
extension InformationSchema {
  private var directory: UserDirectory { site.site.users }

  private var visibleUsers: [String] {
    let identity = context.owner.principal.identity
    guard directory.isAdministrator(identity) else { return [identity.name] }
    return Set(directory.userNames).union(RemoteLogins.defaultPasswords.keys).sorted()
  }

  /// - Parameter start: the time of creation for `admin` and `root`.
  func users(since start: Scalar) throws -> Content {
    let flag = { (isSet: Bool) -> Scalar in .integer(isSet ? 1 : 0) }
    let rows = try visibleUsers.map { name -> [Scalar] in
      guard let account = directory.user(name), !account.isBuiltIn else {
        return [.text(name), flag(true), flag(directory.user(name)?.isLocked != true), flag(true), flag(true), start]
      }
      var identity = Identity()
      identity.user = name
      let createsDatabases = try directory.refusal(.create, to: .series(""), for: identity) == nil
      return [
        .text(name), flag(account.isAdmin), flag(!account.isLocked), flag(account.seesSystem), flag(createsDatabases),
        moment(account.created),
      ]
    }
    let flags = ["super", "enable", "sysinfo", "createdb"].map(number)
    return ([text("name")] + flags + [time("create_time")], rows)
  }

  func userPrivileges() throws -> Content {
    var rows: [[String]] = []
    for name in visibleUsers {
      guard directory.user(name)?.isBuiltIn == false else {
        rows.append([name, "all", "all", ""])
        continue
      }
      let rights = try directory.rights(ofUser: name, joined: true)
      for (privilege, right) in [("read", "READ"), ("write", "INSERT")] {
        if ["DB_", "TABLE_"].contains(where: { rights.general[$0 + right] == .allow }) {
          rows.append([name, privilege, "all", ""])
        }
        for database in (rights.allowed["DB_" + right] ?? []).sorted() { rows.append([name, privilege, database, ""]) }
        for table in (rights.allowed["TABLE_" + right] ?? []).sorted() {
          let parts = table.split(separator: ".", maxSplits: 1).map(String.init)
          rows.append([name, privilege] + (parts.count == 2 ? parts : ["", table]))
        }
      }
    }
    let columns = ["user_name", "privilege", "db_name", "table_name"].map(text)
    return (columns, rows.map { row in row.map { Scalar.text($0) } })
  }

  /// - Throws: `.value` for a table about the server, when the user has `sysinfo 0`.
  func requireSystemAccess(to table: String) throws {
    guard Self.serverTables.contains(table), directory.user(context.owner.user)?.seesSystem == false else { return }
    throw KernelError.noPrivilege("Not granted to read table \(Self.name).\(table): the user has `sysinfo 0`")
  }

  private static let serverTables: Set = [
    "ins_dnodes", "ins_mnodes", "ins_qnodes", "ins_snodes", "ins_cluster", "ins_vgroups", "ins_configs",
    "ins_dnode_variables", "ins_users", "ins_user_privileges",
  ]
}
