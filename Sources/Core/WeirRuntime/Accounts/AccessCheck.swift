import WeirTables

/// The rules that decide whether an account may do something with an object. A `deny` wins over everything.
/// - Source: DolphinDB's manual, ACL_and_Security.md.
struct AccessCheck {
  let object: SecuredObject
  let user: String
  let isAdmin: Bool
  /// The rights of the user and the groups.
  let rights: Rights
  let owners: [String: String]
  /// The catalog of the object's database.
  let catalog: String?
  /// Whether no right is needed, as for a shared table that no `grant` or `deny` names.
  let isOpen: Bool
  /// Whether owners outlive the process.
  let knowsAllOwners: Bool

  func allows(_ access: TableAccess) -> Bool {
    guard object.kind != .catalog else {
      let states = databaseStates(["CATALOG_MANAGE"] + (access == .create ? ["DB_OWNER", "DB_MANAGE"] : []))
      return isAdmin || decide(states)
    }
    switch access {
    case .describe: return [TableAccess.read, .insert, .update, .delete, .alter, .drop].contains(where: allows)
    case .read: return decide(rowStates("READ"))
    case .insert: return decide(rowStates("INSERT"))
    case .update: return decide(rowStates("UPDATE"))
    case .delete: return decide(rowStates("DELETE"))
    case .create, .alter, .drop: return allowsDefinition(access)
    }
  }

  private func allowsDefinition(_ access: TableAccess) -> Bool {
    guard object.database != nil else {
      // A new table under the name of a persisted one gets its rows.
      return access == .alter ? allows(.update) : allows(.delete) && (access == .drop || allows(.read))
    }
    if access == .create, object.table == nil {
      let states = databaseStates(["DB_OWNER", "DB_MANAGE"])
      return !states.contains(.deny) && states.contains(.allow)
    }
    let ofTables = object.table == nil ? [] : [access == .drop ? "DBOBJ_DELETE" : "DBOBJ_CREATE"]
    return decide(databaseStates(["DB_MANAGE"] + ofTables) + (controlsUnownedDatabase ? [.allow] : []))
  }

  private func decide(_ states: [RightState]) -> Bool {
    !states.contains(.deny) && (states.contains(.allow) || isOpen || isOwner)
  }

  private func rowStates(_ right: String) -> [RightState] {
    let ofTables = object.tableNames.map { rights.state(of: "TABLE_" + right, for: $0, object.kind) }
    let ofCatalog = catalog.map { [rights.state(of: "CATALOG_" + right, for: $0)] } ?? []
    return ofTables + databaseStates(["DB_" + right]) + ofCatalog
  }

  private func databaseStates(_ names: [String]) -> [RightState] {
    guard let database = object.database else { return [] }
    return names.map { rights.state(of: $0, for: database, object.kind) }
  }

  private var databaseOwner: String? { owners[SecuredObject(object.kind, database: object.database).ownerKey] }

  /// A child table has the owner of its super table.
  private var isOwner: Bool {
    let table = SecuredObject(object.kind, database: object.database, table: object.superTable ?? object.table)
    return [databaseOwner, owners[table.ownerKey], object.sharer].contains(user)
  }

  /// `DB_OWNER` is for the databases of the user. Where owners end with the process, those of earlier ones count.
  private var controlsUnownedDatabase: Bool {
    guard object.kind == .partitioned, databaseOwner == nil, databaseStates(["DB_OWNER"]) == [.allow] else {
      return false
    }
    return !knowsAllOwners || rights.general["DB_OWNER"] != .allow
  }
}
