import Synchronization
import WeirHost
import WeirTables

/// The accounts of remote sessions, and the delay of failed logins.
package final class RemoteLogins: Sendable {
  /// The password of `admin` and `root`; nil when the defaults hold.
  private let filePassword: String?
  let users: UserDirectory
  /// The monotonic time at which the last failure of an address is answered.
  private let delays = Mutex<[String: Int64]>([:])

  package static let guest = "guest"
  package static let defaultPasswords = [UserDirectory.administrator: "123456", "root": "taosdata"]
  package static let failure = KernelError(.value, "The user name or password is incorrect.", cause: .wrongLogin)
  private static let delayNanoseconds: Int64 = 100_000_000
  /// A client that does not wait for its answers cannot make the delay longer than this.
  private static let backlogNanoseconds: Int64 = 60_000_000_000
  private static let addressesKept = 1024

  init(password: String?, _ users: UserDirectory) { (filePassword, self.users) = (password, users) }

  /// Whether a session has to log in before it may run anything.
  package var areRequired: Bool { filePassword != nil }

  /// The reason why a user cannot log in whatever the password: the file of accounts is damaged. Nil otherwise.
  package func obstacle(for user: String) -> KernelError? {
    guard users.damage != nil, !users.isFixed(user) else { return nil }
    return KernelError(.io, "The file of accounts is damaged, so only admin and root can log in.")
  }

  /// Nil for a user who is unknown or locked.
  private func credential(of name: String) -> Credential? {
    if users.isFixed(name) { return filePassword.map { .plain($0) } }
    let user = users.user(name)
    guard user?.isLocked != true, name != Self.guest, users.damage == nil else { return nil }
    return user?.credential ?? Self.defaultPasswords[name].map { .plain($0) }
  }

  /// Nil for a user who is unknown or locked, or who has `keys`.
  package func password(of name: String) -> String? {
    if case .plain(let password)? = credential(of: name) { password } else { nil }
  }

  /// The keys of an account that is kept in the home; nil for other users, and for locked ones.
  package func keys(of name: String) -> SaltedKeys? {
    if case .salted(let keys)? = credential(of: name) { keys } else { nil }
  }

  /// The rounds of a user's keys for SCRAM. An unknown user has those of a new account, which hides whether it exists.
  package func rounds(of name: String) -> Int {
    switch credential(of: name) {
    case .salted(let keys)?: keys.rounds
    case .plain?: SaltedKeys.leastRounds
    case nil: users.isDurable ? SaltedKeys.advisedRounds : SaltedKeys.leastRounds
    }
  }

  /// Whether `verifies` has to derive keys, which takes too long for an event loop.
  package func isSlow(toVerify name: String) -> Bool {
    keys(of: name).map { keys in users.verifiedPasswords.withLock { $0[keys] == nil } } ?? false
  }

  /// Compares a password in constant time, without the delay of a failure.
  package func verifies(_ user: String, password given: String) throws -> Bool {
    let known = credential(of: user)
    return try users.matches(given, known ?? .plain(given)) && known != nil
  }

  /// Compares in a time that depends on the length of `given` alone.
  package static func areEqual(_ given: [UInt8], _ known: [UInt8]) -> Bool {
    var difference = given.count ^ known.count
    let padded = known + [0]
    for (index, byte) in given.enumerated() { difference |= Int(byte ^ padded[index % padded.count]) }
    return difference == 0
  }

  /// Queues a failure after the earlier ones of its address.
  /// - Returns: the nanoseconds until its answer is due.
  func delay(for address: String, now: Int64) -> Int64 {
    delays.withLock { delays in
      if delays.count > Self.addressesKept { delays = delays.filter { $0.value > now } }
      let delay = min(max(0, (delays[address] ?? now) - now) + Self.delayNanoseconds, Self.backlogNanoseconds)
      delays[address] = now + delay
      return delay
    }
  }
}

extension SessionContext {
  /// Changes the user. A local session accepts any name that no script has made; a remote one only the accounts.
  /// - Throws: `.value` for a wrong password.
  package func logIn(_ name: String, password: String) throws {
    try requireUnrestricted(to: "log in")
    if isRemote { return try completeLogin(as: name, isVerified: site.logins.verifies(name, password: password)) }
    try site.users.checkLocalLogin(name, password: password)
    user = name
  }

  /// Ends a login whose proof the caller has checked.
  /// - Throws: `RemoteLogins.failure`, after the delay.
  package func completeLogin(as name: String, isVerified: Bool) throws {
    guard isVerified, peer?.isLockedOut != true else {
      peer?.loginFailures.add(1, ordering: .relaxed)
      host.clock.sleep(nanoseconds: site.logins.delay(for: peer?.address ?? "", now: host.clock.monotonicNanoseconds()))
      throw site.logins.obstacle(for: name) ?? RemoteLogins.failure
    }
    user = name
  }
}
