import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The server's side of one login by SCRAM-SHA-256.
/// - Source: RFC 5802 and RFC 7677.
package struct ScramExchange {
  package let user: String
  private let clientNonce: String
  /// The nonces of client and server.
  package let nonce: String
  package let salt: [UInt8]
  package let rounds: Int

  package init(user: String, clientNonce: String, serverNonce: String, salt: [UInt8], rounds: Int) {
    self.rounds = rounds
    (self.user, self.clientNonce, nonce, self.salt) = (user, clientNonce, clientNonce + serverNonce, salt)
  }

  /// Starts an exchange. A name without stored keys gets a salt, too, which hides whether the user exists.
  /// - Parameters:
  ///   - salt: that of the user's stored keys; nil derives one from the name and the secret.
  ///   - secret: random bytes that last as long as the server.
  package init(
    user: String, clientNonce: String, salt: [UInt8]?, rounds: Int, secret: [UInt8], entropy: any Entropy
  ) throws {
    self.init(
      user: user, clientNonce: clientNonce, serverNonce: try ScramExchange.base64(ScramExchange.randomBytes(entropy)),
      salt: salt ?? Array(ScramExchange.code(secret, Array(user.utf8)).prefix(16)), rounds: rounds)
  }

  package static func randomBytes(_ entropy: any Entropy) -> [UInt8] {
    (0..<3).flatMap { _ in withUnsafeBytes(of: entropy.nextSeed(for: "login"), Array.init) }
  }

  package var saltText: String { get throws { try ScramExchange.base64(salt) } }

  /// Verifies the proof of the client, in a time that does not depend on where it is wrong.
  /// - Returns: the signature of the server in Base64; nil for a wrong proof.
  package func signature(forProof proof: String, keys: SaltedKeys) throws -> String? {
    let message = Array(
      "n=\(user),r=\(clientNonce),r=\(nonce),s=\(try saltText),i=\(rounds),c=biws,r=\(nonce)".utf8)
    let signature = ScramExchange.code(keys.storedKey, message)
    // A proof that is no Base64 is a wrong one.
    guard let given = ScramExchange.bytes(ofBase64: proof), given.count == signature.count else { return nil }
    let storedKey = SecureHash.sha256.digest(zip(given, signature).map { $0 ^ $1 })
    // An interrupted digest is incomplete, and must not be compared.
    try Interruption.check()
    guard RemoteLogins.areEqual(storedKey, keys.storedKey) else { return nil }
    return try ScramExchange.base64(ScramExchange.code(keys.serverKey, message))
  }

  /// HMAC with SHA-256.
  package static func code(_ key: [UInt8], _ message: [UInt8]) -> [UInt8] {
    MessageCode.compute(key, message, blockSize: SecureHash.sha256.blockSize, SecureHash.sha256.digest)
  }

  /// - Returns: nil for a string that is no Base64.
  package static func bytes(ofBase64 text: String) -> [UInt8]? {
    try? Array(text.utf8).withUnsafeBufferPointer(Base64.decoded)
  }

  private static func base64(_ bytes: [UInt8]) throws -> String {
    String(decoding: try bytes.withUnsafeBufferPointer(Base64.encoded), as: UTF8.self)
  }
}
