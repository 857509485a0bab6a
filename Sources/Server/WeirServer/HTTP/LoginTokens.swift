import Synchronization
import WeirRuntime

/// The tokens that stand for the credentials of HTTP clients. One holds until the process ends or the password changes.
final class LoginTokens: Sendable {
  private struct Login: Equatable {
    let credentials: RestCredentials
    let passwordVersion: Int
  }

  private let users: UserDirectory
  private let tokens = Mutex<[String: Login]>([:])

  init(_ users: UserDirectory) { self.users = users }

  /// - Precondition: the credentials are verified, so that guesses take no memory.
  func token(for credentials: RestCredentials) -> String {
    let login = Login(credentials: credentials, passwordVersion: users.passwordVersion(of: credentials.user))
    return tokens.withLock { tokens in
      if let known = tokens.first(where: { $0.value == login }) { return known.key }
      tokens = tokens.filter { isCurrent($1) }
      let token = (0..<4).map { _ in String(UInt64.random(in: 1 << 63...UInt64.max), radix: 16) }.joined()
      tokens[token] = login
      return token
    }
  }

  /// An unknown or ended token gives `RestCredentials.nobody`.
  func credentials(for token: String) -> RestCredentials {
    guard let login = tokens.withLock({ $0[token] }) else { return .nobody }
    return isCurrent(login) ? login.credentials : .nobody
  }

  /// False once the user has another password, or is deleted.
  private func isCurrent(_ login: Login) -> Bool {
    login.passwordVersion == users.passwordVersion(of: login.credentials.user)
  }
}
