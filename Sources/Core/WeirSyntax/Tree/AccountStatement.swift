/// One of TDengine's statements about users: `create user`, `alter user`, `drop user`, `grant` and `revoke`.
package struct AccountStatement: Sendable {
  /// `pass 'secret'`, `enable 0`
  package struct Option: Sendable {
    package let name: Identifier
    package let value: Identifier
  }

  /// `read, write on db.t`
  package struct Privileges: Sendable {
    package let names: [Identifier]
    /// Nil for `*`.
    package let database: Identifier?
    /// Nil for `*`, or for no table.
    package let table: Identifier?
  }

  package enum Change: Sendable {
    case create(ifNotExists: Bool, [Option])
    case alter([Option])
    case drop(ifExists: Bool)
    case grant(Privileges)
    case revoke(Privileges)
  }

  package let user: Identifier
  package let change: Change
}
