import Synchronization

/// The tokens that stand for the credentials of HTTP clients. One holds until the process ends or the password changes.
final class LoginTokens: Sendable {
  private let tokens = Mutex<[String: RestCredentials]>([:])

  /// - Precondition: the credentials are verified, so that guesses take no memory.
  func token(for credentials: RestCredentials) -> String {
    tokens.withLock { tokens in
      if let known = tokens.first(where: { $0.value == credentials }) { return known.key }
      let token = (0..<4).map { _ in String(UInt64.random(in: 1 << 63...UInt64.max), radix: 16) }.joined()
      tokens[token] = credentials
      return token
    }
  }

  /// An unknown token gives `RestCredentials.nobody`.
  func credentials(for token: String) -> RestCredentials { tokens.withLock { $0[token] } ?? .nobody }
}
