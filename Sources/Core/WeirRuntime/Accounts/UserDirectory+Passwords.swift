import WeirHost
import WeirTables

extension UserDirectory {
  private static let saltWords = 2

  /// The rule that a new password breaks; nil for a valid one.
  package static func fault(ofPassword password: String) -> String? {
    password.utf8.contains { $0 <= 0x20 || $0 == 0x7F } ? "must have no blanks and control characters" : nil
  }

  /// Whether the password of a user comes from the password file.
  func isFixed(_ name: String) -> Bool { settings.password != nil && RemoteLogins.defaultPasswords[name] != nil }

  /// Salted keys where accounts are kept in the home, else the password.
  func credential(for password: String) throws -> Credential {
    guard isDurable, let hashing = settings.hashing else { return .plain(password) }
    let salt = (0..<Self.saltWords).flatMap { _ in withUnsafeBytes(of: host.entropy.nextSeed(for: "salt"), Array.init) }
    // An interrupted digest would be incomplete.
    return try StopFlag.watching(nil) {
      let keys = try hashing.keys(of: password, salt: salt, rounds: SaltedKeys.advisedRounds)
      verifiedPasswords.withLock { $0[keys] = hashing.digest(of: password, salt: salt) }
      return .salted(keys)
    }
  }

  /// Compares a password in constant time.
  func matches(_ password: String, _ credential: Credential?) throws -> Bool {
    switch credential {
    case nil: return false
    case .plain(let known)?: return RemoteLogins.areEqual(Array(password.utf8), Array(known.utf8))
    case .salted(let keys)?: return try StopFlag.watching(nil) { try matches(password, keys: keys) }
    }
  }

  private func matches(_ password: String, keys: SaltedKeys) throws -> Bool {
    guard let hashing = settings.hashing else { return false }
    let digest = hashing.digest(of: password, salt: keys.salt)
    if let known = verifiedPasswords.withLock({ $0[keys] }) { return RemoteLogins.areEqual(digest, known) }
    let derived = try hashing.keys(of: password, salt: keys.salt, rounds: keys.rounds)
    guard RemoteLogins.areEqual(derived.storedKey, keys.storedKey) else { return false }
    verifiedPasswords.withLock { $0[keys] = digest }
    return true
  }

  /// Removes the verified passwords that no account has.
  func forgetPasswords(besides accounts: AccountSet) {
    var used: Set<SaltedKeys> = []
    for account in accounts.users.values {
      for case .salted(let keys)? in [account.credential, account.declaredCredential] { used.insert(keys) }
    }
    verifiedPasswords.withLock { $0 = $0.filter { used.contains($0.key) } }
  }

  /// Checks the login of a local session. Any password does for users that no script has made.
  /// - Throws: `.value` for a wrong password, and for users that were deleted or locked.
  func checkLocalLogin(_ name: String, password: String) throws {
    let account = user(name)
    if account?.isLocked == true { throw KernelError.value("The user [\(name)] is locked.") }
    guard let account, account.credential != nil else {
      if account == nil, wasDeleted(name) { throw Self.wrongPassword }
      return
    }
    // A start script knows only the password that it has given.
    guard try matches(password, account.declaredCredential) || matches(password, account.credential) else {
      throw Self.wrongPassword
    }
  }

  /// Gives a user another password.
  /// - Parameter old: the present password; nil when an administrator resets it.
  /// - Throws: `.unsupported` for a user whose password is that of the password file, `.value` for a wrong `old`.
  package func setPassword(of name: String, to password: String, old: String? = nil) throws {
    try change(user: name) { try setPassword(password, old: old, in: &$0, of: name) }
  }

  func setPassword(_ password: String, old: String? = nil, in account: inout Account, of name: String) throws {
    guard !isFixed(name) else { throw KernelError.unsupported("the password of \(name) comes from --password-file") }
    if let old {
      let present = account.credential ?? RemoteLogins.defaultPasswords[name].map { Credential.plain($0) }
      let isLocal = Principal.current?.identity.isRemote != true
      guard try matches(old, present) || (isLocal && matches(old, account.declaredCredential)) else {
        throw Self.wrongPassword
      }
    }
    account.credential = try credential(for: password)
  }

  private static let wrongPassword = KernelError.value("The user name or password is incorrect")
}
