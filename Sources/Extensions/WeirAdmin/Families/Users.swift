import WeirBuiltins
import WeirRuntime
import WeirTables

// Users, groups and their rights.
extension AdminCatalog {
  static let users: [Builtin] =
    userSessions.callable(by: .unrestricted) + (userAccounts + userGroups + userRights).callable(by: .administrators)

  // MARK: Sessions

  private static let userSessions: [Builtin] = [
    Builtin("login(userId, password)") { call in
      let name = try call.string(0)
      guard !name.isEmpty else { throw call.invalid(0, "must not be empty") }
      try call.session.logIn(name, password: try call.string(1))
      return .missing
    },
    Builtin("logout([userId], [sessionOnly=true])") { call in
      _ = try call.bool(1, default: true)
      if try call.string(0, default: call.session.user) == call.session.user { call.session.user = "guest" }
      return .missing
    },
    Builtin("getCurrentSessionAndUser()") { call in
      let tuple = AnyVector(capacity: 4)
      let client = call.session.peer
      tuple.push(.long(client?.id ?? call.session.number))
      tuple.push(.string(call.session.user))
      tuple.push(.string(client?.address ?? "127.0.0.1"))
      tuple.push(.int(client?.port ?? 0))
      return .vector(tuple)
    }.callable(by: .everyone),
    Builtin("getAuthenticatedUsers()") { call in
      .vector(try StringVector(call.session.user == "guest" ? [] : [call.session.user]))
    },
  ]

  // MARK: Users

  private static let userAccounts: [Builtin] = [
    Builtin("createUser(userId, password, [groupIds], [isAdmin=false], [authMode])") { call in
      let groups = call.has(2) && !call[2].isVoid ? try call.strings(2) : []
      _ = try call.string(4, default: "sha256")
      try call.session.site.users.makeUser(
        try UserArguments.newName(call), password: try UserArguments.password(call, 1), groups: groups,
        isAdmin: try call.bool(3, default: false))
      return .missing
    },
    Builtin("deleteUser(userId)") { call in
      try call.session.site.users.deleteUser(try call.string(0))
      return .missing
    },
    Builtin("getUserList()") { call in
      return .vector(try StringVector(call.session.site.users.userNames))
    },
    Builtin("changePwd(oldPwd, newPwd)") { call in
      let (old, new) = (try call.string(0), try UserArguments.password(call, 1))
      try call.session.site.users.setPassword(of: call.session.user, to: new, old: old)
      return .missing
    }.callable(by: .unrestricted),
    Builtin("resetPwd(userId, newPwd)") { call in
      let password = try UserArguments.password(call, 1)
      try call.session.site.users.setPassword(of: try call.string(0), to: password)
      return .missing
    },
    Builtin("lockUser(userId)") { call in
      try call.session.site.users.change(user: try call.string(0)) { $0.isLocked = true }
      return .missing
    },
    Builtin("unlockUser(userId)") { call in
      try call.session.site.users.change(user: try call.string(0)) { $0.isLocked = false }
      return .missing
    },
    Builtin("getUserLockedStatus()") { call in
      let users = call.session.site.users
      let names = users.userNames.filter { users.user($0)?.isLocked ?? false }
      return .table(
        try Table(
          names: ["user", "IP"],
          columns: [try StringVector(names), try StringVector(names.map { _ in "*" })]))
    }.callable(by: .unrestricted),
    limit("setMaxJobPriority(userId, maxPriority)", 0...8),
    limit("setMaxJobParallelism(userId, maxParallelism)", 1...64),
  ]

  private static func limit(_ signature: String, _ range: ClosedRange<Int>) -> Builtin {
    let name = String(signature.prefix { $0 != "(" })
    return Builtin(signature) { call in
      let value = try call.int(1)
      guard range.contains(value) else {
        throw call.invalid(1, "must be from \(range.lowerBound) to \(range.upperBound)")
      }
      try call.session.site.users.change(user: try call.string(0)) { $0.rights.limits[name] = Double(value) }
      return .missing
    }
  }

  // MARK: Groups

  private static let userGroups: [Builtin] = [
    Builtin("createGroup(groupId, [userIds])") { call in
      let members = call.has(1) && !call[1].isVoid ? try call.strings(1) : []
      try call.session.site.users.makeGroup(try UserArguments.newName(call), members: members)
      return .missing
    },
    Builtin("deleteGroup(groupName)") { call in
      try call.session.site.users.deleteGroup(try call.string(0))
      return .missing
    },
    Builtin("getGroupList()") { call in
      return .vector(try StringVector(call.session.site.users.groupNames))
    },
    Builtin("addGroupMember(userIds, groupIds)") { call in try UserArguments.changeMembers(call, isMember: true) },
    Builtin("deleteGroupMember(userIds, groupIds)") { call in try UserArguments.changeMembers(call, isMember: false) },
    Builtin("getUsersByGroupId(groupId)") { call in
      return .vector(try StringVector(try call.session.site.users.members(of: try call.string(0))))
    },
    Builtin("getGroupsByUserId(userId)") { call in
      return .vector(try StringVector(call.session.site.users.user(try call.string(0))?.groups.sorted() ?? []))
    },
  ]

  // MARK: Rights

  private static let userRights: [Builtin] = [
    Builtin("grant(userId|groupId, accessType, [objs])") { call in
      let change = try AccessChange(call)
      return change.isAlwaysGranted ? .missing : try change.run { try $0.grant($1, $2) }
    }.callable(by: AccessChange.callers),
    Builtin("deny(userId|groupId, accessType, [objs])") { call in try AccessChange(call).run { $0.deny($1, $2) } }
      .callable(by: AccessChange.callers),
    Builtin("revoke(userId|groupId, accessType, [objs])") { call in try AccessChange(call).run { $0.revoke($1, $2) } }
      .callable(by: AccessChange.callers),
    Builtin("getUserAccess([userIds], [finalAccess=false])") { call in .table(try AccessTable.users(call)) }
      .callable(by: .administrators.when { try AccessTable.userNames($0) != [$0.session.user] }),
    Builtin("getGroupAccess(groupIds)") { call in
      return .table(try AccessTable.groups(call))
    },
    Builtin("getDBAccess(dbUrl)") { call in
      let rights = ["DB_READ", "DB_INSERT", "DB_UPDATE", "DB_DELETE", "DBOBJ_CREATE", "DBOBJ_DELETE", "DB_MANAGE"]
      return .table(try AccessTable.holders(call, rights, of: try DatabasePaths.database(call, 0).directory))
    }.callable(by: .unrestricted),
    Builtin("getTableAccess(dbUrl, table)") { call in
      let table = try call.session.databases.table(try call.string(1), in: try DatabasePaths.database(call, 0))
      return .table(
        try AccessTable.holders(
          call, ["TABLE_READ", "TABLE_INSERT", "TABLE_UPDATE", "TABLE_DELETE"],
          of: table.database.directory + "/" + (table.name ?? "")))
    }.callable(by: .unrestricted),
  ]
}

private enum UserArguments {
  static func newName(_ call: borrowing Call) throws -> String {
    let name = try call.string(0)
    if let fault = UserDirectory.fault(ofName: name) { throw call.invalid(0, fault) }
    return name
  }

  static func password(_ call: borrowing Call, _ index: Int) throws -> String {
    let password = try call.string(index)
    if let fault = UserDirectory.fault(ofPassword: password) { throw call.invalid(index, fault) }
    return password
  }

  static func changeMembers(_ call: borrowing Call, isMember: Bool) throws -> Cell {
    let (users, groups) = (try call.strings(0), try call.strings(1))
    guard users.count == 1 || groups.count == 1 else {
      throw call.invalid(1, "must be one group when there are several users")
    }
    try call.session.site.users.change(users, groups: groups, isMember: isMember)
    return .missing
  }
}

/// A call of `grant`, `deny` or `revoke`.
private struct AccessChange {
  private let session: SessionContext
  private let name: String
  private let rights: [String]
  /// Nil for all objects.
  private let objects: [String]?
  private let limit: Double?

  private static let known = Set(
    AccessTable.rights.map(\.name) + AccessTable.objects + [
      "TABLE_WRITE", "DB_WRITE", "CATALOG_WRITE", "CREATE_SHARED_VAR", "CATALOG_MANAGE",
    ])
  private static let limits: Set = ["QUERY_RESULT_MEM_LIMIT", "TASK_GROUP_MEM_LIMIT", "MAX_PARTITION_NUM_PER_QUERY"]

  init(_ call: borrowing Call) throws {
    session = call.session
    name = try call.string(0)
    var right = try call.string(1)
    guard !right.hasPrefix("ORCA_") else {
      throw KernelError(
        .unsupported, "\(call.name): Weir has no privilege \(right)",
        hint: "the owner and administrators control a stream graph; grant TABLE_READ or TABLE_WRITE on its tables")
    }
    guard !AccessChange.limits.contains(right) else {
      (rights, objects) = ([right], nil)
      limit = call.has(2) && !call[2].isVoid ? try call.double(2) : -1
      return
    }
    limit = nil
    var names = call.has(2) && !call[2].isVoid ? try call[2].function.map { [$0.name] } ?? call.strings(2) : ["*"]
    if right.hasPrefix("SCHEMA") {
      // A schema is another name of a database.
      right = "DB" + right.dropFirst("SCHEMA".count)
      names = try names.map { name in
        let words = name.split(separator: ".").map(String.init)
        return words.count == 2 ? try call.session.databases.schemas.directory(of: words[1], in: words[0]) : name
      }
    }
    guard AccessChange.known.contains(right) else { throw call.invalid(1, "must be a right such as TABLE_READ") }
    rights = right.hasSuffix("_WRITE") ? ["INSERT", "UPDATE", "DELETE"].map { right.dropLast(5) + $0 } : [right]
    objects = names == ["*"] ? nil : names
  }

  /// Administrators, and the owner of a database for the rights to it.
  static let callers: Callers = .administrators.when { call in
    guard let change = try? AccessChange(call), let objects = change.objects, !objects.isEmpty else { return true }
    let session: SessionContext = change.session
    let users: UserDirectory = session.site.users
    // The name is that of a user, of a group, or of both.
    let affected: [String] = [change.name] + ((try? users.members(of: change.name)) ?? [])
    guard !affected.contains(where: { users.user($0)?.isAdmin == true || users.hasFixedRights($0) }) else {
      return true
    }
    return !change.rights.allSatisfy { right in
      objects.allSatisfy { session.site.users.mayDelegate(right, to: $0, for: session.principal.identity) }
    }
  }

  /// Whether a grant would change nothing. The grant of a limit takes something away.
  var isAlwaysGranted: Bool { limit == nil && session.site.users.hasFixedRights(name) }

  func run(_ change: (inout Rights, String, [String]?) throws -> Void) throws -> Cell {
    try session.site.users.changeRights(of: name) { rights in
      if let limit {
        rights.limits[self.rights[0]] = limit < 0 ? nil : limit
      } else {
        for right in self.rights { try change(&rights, right, objects) }
      }
    }
    return .missing
  }
}

/// The tables of rights that scripts get.
private enum AccessTable {
  /// The columns with the state for all objects, and the rights that each is for.
  static let rights: [(name: String, parts: [String])] =
    ["READ", "INSERT", "UPDATE", "DELETE"].map { ("ACCESS_\($0)", ["TABLE_\($0)", "DB_\($0)", "CATALOG_\($0)"]) }
    + [
      "VIEW_EXEC", "SCRIPT_EXEC", "TEST_EXEC", "DBOBJ_CREATE", "DBOBJ_DELETE", "DB_MANAGE", "DB_OWNER", "VIEW_OWNER",
      "COMPUTE_GROUP_EXEC", "TABLE_SENSITIVE_VIEW", "DB_SENSITIVE_VIEW", "CREATE_SHARED_VARS", "MCP_MANAGE",
      "MCP_DEVELOP", "MCP_EXEC",
    ].map { ($0, [$0]) }

  /// The rights with columns for the objects that they are given and refused to.
  static let objects = [
    "TABLE_READ", "TABLE_INSERT", "TABLE_UPDATE", "TABLE_DELETE", "DB_READ", "DB_INSERT", "DB_UPDATE", "DB_DELETE",
    "VIEW_EXEC", "DBOBJ_CREATE", "DBOBJ_DELETE", "DB_OWNER", "DB_MANAGE", "CATALOG_READ", "CATALOG_INSERT",
    "CATALOG_UPDATE", "CATALOG_DELETE", "COMPUTE_GROUP_EXEC", "TABLE_SENSITIVE_VIEW", "DB_SENSITIVE_VIEW", "MCP_EXEC",
  ]

  static func userNames(_ call: borrowing Call) throws -> [String] {
    call.has(0) && !call[0].isVoid ? try call.strings(0) : [call.session.user]
  }

  static func users(_ call: borrowing Call) throws -> Table {
    let directory = call.session.site.users
    let names = try userNames(call)
    let joined = try call.bool(1, default: false)
    let rights = try names.map { name in
      try name == UserDirectory.administrator ? all : directory.rights(ofUser: name, joined: joined)
    }
    let users = names.map { directory.user($0) }
    let isAdmin = try Vector.empty(.bool)
    for (name, user) in zip(names, users) { try isAdmin.append(.bool(user?.isAdmin ?? (name == "admin"))) }
    let limits: [(name: String, key: String, fallback: (String) -> Double?)] = [
      ("MAX_JOB_PRIORITY", "setMaxJobPriority", { $0 == "admin" ? 8 : 4 }),
      ("MAX_PARALLELISM", "setMaxJobParallelism", { $0 == "admin" ? 64 : 2 }),
      ("QUERY_RESULT_MEM_LIMIT", "QUERY_RESULT_MEM_LIMIT", { _ in nil }),
      ("TASK_GROUP_MEM_LIMIT", "TASK_GROUP_MEM_LIMIT", { _ in nil }),
      ("MAX_PARTITION_NUM_PER_QUERY", "MAX_PARTITION_NUM_PER_QUERY", { _ in -1 }),
    ]
    var columns: [(String, Vector)] = [
      ("userId", try StringVector(names)),
      ("groups", try StringVector(users.map { ($0?.groups.sorted() ?? []).joined(separator: ",") })),
      ("isAdmin", isAdmin),
    ]
    for limit in limits {
      let column = try Vector.empty(limit.name.hasSuffix("MEM_LIMIT") ? .double : .int)
      for (name, rights) in zip(names, rights) {
        let value = rights.limits[limit.key] ?? limit.fallback(name)
        try column.append(value.map { column.type == .int ? .int(Int32($0)) : .double($0) } ?? .null(column.type))
      }
      columns.append((limit.name, column))
    }
    return try table(columns, rights)
  }

  static func groups(_ call: borrowing Call) throws -> Table {
    let directory = call.session.site.users
    let names = try call.strings(0)
    let members = try names.map { try directory.members(of: $0).joined(separator: ",") }
    return try table(
      [("groupName", try StringVector(names)), ("users", try StringVector(members))],
      try names.map { try directory.rights(ofGroup: $0) })
  }

  /// Of the user who may do everything.
  private static var all: Rights {
    get throws {
      var rights = Rights()
      for right in Self.rights.flatMap(\.parts) { try rights.grant(right, nil) }
      return rights
    }
  }

  private static func table(_ first: [(String, Vector)], _ rights: [Rights]) throws -> Table {
    var columns = first
    for right in self.rights {
      let states = rights.map { rights in right.parts.map { rights.general[$0] ?? .none } }
      let texts = states.map { states in
        (states.contains(.deny) ? RightState.deny : states.contains(.allow) ? .allow : .none).rawValue
      }
      columns.append((right.name, try StringVector(texts)))
    }
    for right in objects {
      columns.append(
        ("\(right)_allowed", try StringVector(rights.map { ($0.allowed[right] ?? []).sorted().joined(separator: ",") }))
      )
      if right == "DB_OWNER" { continue }
      columns.append(
        ("\(right)_denied", try StringVector(rights.map { ($0.denied[right] ?? []).sorted().joined(separator: ",") })))
    }
    return try Table(names: columns.map(\.0), columns: columns.map(\.1))
  }

  /// A row for each group and user with a right to an object.
  static func holders(_ call: borrowing Call, _ rights: [String], of object: String) throws -> Table {
    let directory = call.session.site.users
    let groups = try directory.groupNames.map { ($0, "group", try directory.rights(ofGroup: $0)) }
    let users = try directory.userNames.map { ($0, "user", try directory.rights(ofUser: $0, joined: false)) }
    var holders = (groups + users).map { name, kind, own in
      (name: name, kind: kind, states: rights.map { own.state(of: $0, for: object) })
    }.filter { holder in holder.states.contains { $0 != .none } }
    holders.append((UserDirectory.administrator, "user", rights.map { _ in .allow }))
    let states = try rights.indices.map { place in
      try StringVector(holders.map { $0.states[place].rawValue.uppercased() })
    }
    return try Table(
      names: ["name", "type"] + rights,
      columns: [try StringVector(holders.map(\.name)), try StringVector(holders.map(\.kind))] + states)
  }
}
