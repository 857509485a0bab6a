import Synchronization
import WeirHost
import WeirTables

/// The accounts of remote sessions, and the delay of failed logins.
package final class RemoteLogins: Sendable {
  /// The password of `admin` and `root`; nil when the defaults hold.
  private let filePassword: String?
  private let users: UserDirectory
  /// The monotonic time at which the last failure of an address is answered.
  private let delays = Mutex<[String: Int64]>([:])

  package static let guest = "guest"
  package static let defaultPasswords = [UserDirectory.administrator: "123456", "root": "taosdata"]
  package static let failure = KernelError.value("The user name or password is incorrect.")
  private static let delayNanoseconds: Int64 = 100_000_000
  /// A client that does not wait for its answers cannot make the delay longer than this.
  private static let backlogNanoseconds: Int64 = 60_000_000_000
  private static let addressesKept = 1024

  init(password: String?, _ users: UserDirectory) { (filePassword, self.users) = (password, users) }

  /// Whether a session has to log in before it may run anything.
  package var areRequired: Bool { filePassword != nil }

  /// Whether the password of a user comes from the password file.
  package func isFixed(_ user: String) -> Bool { areRequired && Self.defaultPasswords[user] != nil }

  /// Nil for a user who is unknown or locked.
  package func password(of name: String) -> String? {
    let user = users.user(name)
    guard user?.isLocked != true, name != Self.guest else { return nil }
    return isFixed(name) ? filePassword : user?.password ?? Self.defaultPasswords[name]
  }

  /// Compares a password in constant time, without the delay of a failure.
  package func verifies(_ user: String, password given: String) -> Bool {
    let known = password(of: user)
    return Self.areEqual(Array(given.utf8), Array((known ?? given).utf8)) && known != nil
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
    if isRemote { return try completeLogin(as: name, isVerified: site.logins.verifies(name, password: password)) }
    try site.users.checkLogin(name, password: password)
    user = name
  }

  /// Ends a login whose proof the caller has checked.
  /// - Throws: `RemoteLogins.failure`, after the delay.
  package func completeLogin(as name: String, isVerified: Bool) throws {
    guard isVerified, peer?.isLockedOut != true else {
      peer?.loginFailures.add(1, ordering: .relaxed)
      host.clock.sleep(nanoseconds: site.logins.delay(for: peer?.address ?? "", now: host.clock.monotonicNanoseconds()))
      throw RemoteLogins.failure
    }
    user = name
  }

  /// Whether a name has no rights: with a password file, that of a remote session after `logout` or `deleteUser`.
  func lacksAccount(_ name: String) -> Bool {
    isRemote && site.logins.areRequired && !site.logins.isFixed(name) && site.users.user(name) == nil
  }
}
