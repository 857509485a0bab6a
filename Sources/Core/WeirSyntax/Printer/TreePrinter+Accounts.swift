extension TreePrinter {
  func accountText(_ statement: AccountStatement) -> String {
    let user = accountWord(statement.user)
    return switch statement.change {
    case .create(let ifNotExists, let options):
      "create user \(ifNotExists ? "if not exists " : "")\(user) \(accountText(options))"
    case .alter(let options): "alter user \(user) \(accountText(options))"
    case .drop(let ifExists): "drop user \(ifExists ? "if exists " : "")\(user)"
    case .grant(let privileges): "grant \(accountText(privileges)) to \(user)"
    case .revoke(let privileges): "revoke \(accountText(privileges)) from \(user)"
    }
  }

  private func accountText(_ options: [AccountStatement.Option]) -> String {
    options.map { "\($0.name.text) \(accountWord($0.value))" }.joined(separator: " ")
  }

  private func accountText(_ privileges: AccountStatement.Privileges) -> String {
    let objects = [privileges.database, privileges.table].map { $0.map(accountWord) ?? "*" }
    return privileges.names.map(\.text).joined(separator: ", ") + " on " + objects.joined(separator: ".")
  }

  private func accountWord(_ word: Identifier) -> String { word.isQuoted ? quoted(word.text) : word.text }
}
