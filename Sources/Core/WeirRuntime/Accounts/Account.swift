/// A user that a script has made, or the changed settings of `admin` or `root`.
package struct Account: Sendable, Equatable {
  /// Nil for `admin` and `root` while they have their default password or that of the password file.
  var credential: Credential?
  /// The password of the last `createUser` in a start script, which may differ from the present one.
  var declaredCredential: Credential?
  /// Whether it is `admin` or `root`, who have all rights.
  package internal(set) var isBuiltIn = false
  package var isAdmin = false
  package var isLocked = false
  /// TDengine's `sysinfo`: whether the user may read the tables about the server.
  package var seesSystem = true
  package var groups: Set<String> = []
  package var rights = Rights()
  /// Nanoseconds since 1970.
  package internal(set) var created: Int64 = 0
}

/// The means to check a password.
enum Credential: Sendable, Equatable {
  /// The password itself, for an account that ends with the process.
  case plain(String)
  case salted(SaltedKeys)
}

/// The values that a server keeps of a password for SCRAM-SHA-256. The password cannot be computed from them.
/// - Source: RFC 5802, section 3.
package struct SaltedKeys: Sendable, Hashable {
  /// The rounds for a password that is stored anew.
  /// - Source: OWASP's Password Storage Cheat Sheet, for PBKDF2 with HMAC-SHA-256.
  package static let advisedRounds = 600_000
  /// The minimum of RFC 7677: for keys that are never stored, and for those of the first format of the file.
  package static let leastRounds = 4096

  package let salt: [UInt8]
  /// The number of iterations of PBKDF2.
  package let rounds: Int
  package let storedKey: [UInt8]
  package let serverKey: [UInt8]

  package init(salt: [UInt8], rounds: Int, storedKey: [UInt8], serverKey: [UInt8]) {
    self.salt = salt
    self.rounds = rounds
    self.storedKey = storedKey
    self.serverKey = serverKey
  }
}

/// The hash functions for passwords, which a module above this one has.
package protocol PasswordHashing: Sendable {
  /// Slow on purpose.
  func keys(of password: String, salt: [UInt8], rounds: Int) throws -> SaltedKeys
  /// Fast, and kept only in memory.
  func digest(of password: String, salt: [UInt8]) -> [UInt8]
}

/// Everything that the file of accounts holds.
struct AccountSet: Sendable, Equatable {
  var users: [String: Account] = [:]
  var groups: [String: Rights] = [:]
  /// The user who made an object, by `SecuredObject.ownerKey`.
  var owners: [String: String] = [:]
  /// The tables that a `grant` has named. A shared table of such a name stays closed after a `revoke`.
  var grantedTables: Set<String> = []

  /// Whether there is a user besides `admin` and `root`.
  var hasUsers: Bool { users.values.contains { !$0.isBuiltIn } }

  /// The rights of a user together with those of the groups.
  func joinedRights(of account: Account) -> Rights {
    account.groups.sorted().reduce(account.rights) { $0.joined(with: groups[$1] ?? Rights()) }
  }

  mutating func changeAllRights(_ change: (inout Rights) -> Void) {
    for user in users.keys { change(&users[user, default: Account()].rights) }
    for group in groups.keys { change(&groups[group, default: Rights()]) }
  }
}
