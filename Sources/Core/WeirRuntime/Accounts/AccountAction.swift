import WeirHost
import WeirSyntax
import WeirTables

/// Runs one of TDengine's statements about users on the accounts that `createUser` and `grant` also change.
final class AccountAction: Action {
  private let statement: AccountStatement

  init(_ statement: AccountStatement, span: SourceSpan) {
    self.statement = statement
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    do { try carryOut(in: frame.session) } catch { throw placed(error) }
    return .normal
  }

  private func carryOut(in session: SessionContext) throws {
    try session.requireUnrestricted(to: "change accounts")
    let users = session.site.users
    // A name without quotes is in small letters, unless `createUser` has made it with capitals.
    let written = statement.user.text
    let isExact = statement.user.isQuoted || users.user(written) != nil || users.groupNames.contains(written)
    let name = isExact ? written : written.lowercased()
    guard session.isAdministrator || changesOwnPassword(of: name, in: session) else {
      throw UserDirectory.refusal(
        "Only administrators change users and their privileges", for: session.principal.identity)
    }
    session.matchedRowCount = 0
    switch statement.change {
    case .create(let ifNotExists, let options):
      if !ifNotExists || users.user(name) == nil { try create(name, options, in: users) }
    case .alter(let options):
      try users.change(user: name) { account in
        if let password = try password(in: options) { try users.setPassword(password, in: &account, of: name) }
        try apply(options, to: &account)
      }
    case .drop(let ifExists): if !ifExists || users.user(name) != nil { try users.deleteUser(name) }
    case .grant(let privileges):
      let granted = try rights(privileges)
      try users.changeRights(of: name) { for (right, objects) in granted { try $0.grant(right, objects) } }
    case .revoke(let privileges):
      let revoked = try rights(privileges)
      try users.changeRights(of: name) { for (right, objects) in revoked { $0.revoke(right, objects) } }
    }
  }

  /// Stored code must not change the password of the user who happens to run it.
  private func changesOwnPassword(of name: String, in session: SessionContext) -> Bool {
    let identity = session.principal.identity
    guard case .alter(let options) = statement.change, identity.name == name, identity.user == name,
      case .account = session.site.users.standing(of: identity)
    else { return false }
    return options.allSatisfy { $0.name.text.lowercased() == "pass" }
  }

  private func create(_ name: String, _ options: [AccountStatement.Option], in users: UserDirectory) throws {
    if let fault = UserDirectory.fault(ofName: name) {
      throw ScriptError(.value, "the name of a user \(fault)", at: statement.user.span)
    }
    guard let password = try password(in: options) else {
      throw KernelError.arguments("`create user` needs `pass` and a password in quotes")
    }
    try users.makeUser(name, password: password, groups: [], isAdmin: false) { try apply(options, to: &$0) }
  }

  private func password(in options: [AccountStatement.Option]) throws -> String? {
    guard let value = options.last(where: { $0.name.text.lowercased() == "pass" })?.value else { return nil }
    guard value.isQuoted, !value.text.isEmpty else {
      throw ScriptError(.value, "a password is a string in quotes that is not empty", at: value.span)
    }
    if let fault = UserDirectory.fault(ofPassword: value.text) {
      throw ScriptError(.value, "a password \(fault)", at: value.span)
    }
    return value.text
  }

  /// Applies the options other than `pass`.
  private func apply(_ options: [AccountStatement.Option], to account: inout Account) throws {
    for option in options {
      switch option.name.text.lowercased() {
      case "pass": continue
      case "enable": account.isLocked = try !flag(option)
      case "sysinfo": account.seesSystem = try flag(option)
      case "createdb":
        if try flag(option) { try account.rights.grant("DB_OWNER", nil) } else { account.rights.deny("DB_OWNER", nil) }
      default:
        throw ScriptError(
          .unsupported, "a user has the options `pass`, `enable`, `sysinfo` and `createdb`, not `\(option.name.text)`",
          at: option.name.span)
      }
    }
  }

  private func flag(_ option: AccountStatement.Option) throws -> Bool {
    guard ["0", "1"].contains(option.value.text) else {
      throw ScriptError(.value, "`\(option.name.text)` must be 0 or 1", at: option.value.span)
    }
    return option.value.text == "1"
  }

  /// The rights that privileges stand for, each with its objects; nil for all objects.
  private func rights(_ privileges: AccountStatement.Privileges) throws -> [(String, [String]?)] {
    let path = [privileges.database, privileges.table].compactMap { $0?.text.lowercased() }
    let objects = path.isEmpty ? nil : [path.joined(separator: ".")]
    let level = privileges.table == nil ? "DB_" : "TABLE_"
    let reading = [level + "READ"]
    let writing =
      ["INSERT", "UPDATE", "DELETE"].map { level + $0 }
      + (privileges.table == nil ? ["DBOBJ_CREATE", "DBOBJ_DELETE"] : [])
    var rights: [String] = []
    for name in privileges.names {
      switch name.text.lowercased() {
      case "read": rights += reading
      case "write": rights += writing
      case "all": rights += reading + writing
      default:
        throw ScriptError(
          .unsupported, "the privileges are `read`, `write` and `all`, not `\(name.text)`", at: name.span,
          hint: name.text.lowercased() == "subscribe" ? "a topic needs `read` on its table" : nil)
      }
    }
    return rights.map { ($0, objects) }
  }
}
