import WeirAnalytics
import WeirHost
import WeirTables

/// The server's side of one login by SCRAM-SHA-256.
/// - Source: RFC 5802 and RFC 7677.
package struct ScramExchange {
  package static let iterations = 4096

  package let user: String
  private let clientNonce: String
  /// The nonces of client and server.
  package let nonce: String
  private let salt: [UInt8]

  package init(user: String, clientNonce: String, serverNonce: String, salt: [UInt8]) {
    (self.user, self.clientNonce, nonce, self.salt) = (user, clientNonce, clientNonce + serverNonce, salt)
  }

  /// Starts an exchange. The salt depends on the name and the secret alone, so it hides whether the user exists.
  /// - Parameter secret: random bytes that last as long as the server.
  package init(user: String, clientNonce: String, secret: [UInt8], entropy: any Entropy) throws {
    self.init(
      user: user, clientNonce: clientNonce, serverNonce: try ScramExchange.base64(ScramExchange.randomBytes(entropy)),
      salt: Array(ScramExchange.code(secret, Array(user.utf8)).prefix(16)))
  }

  package static func randomBytes(_ entropy: any Entropy) -> [UInt8] {
    (0..<3).flatMap { _ in withUnsafeBytes(of: entropy.nextSeed(for: "login"), Array.init) }
  }

  package var saltText: String { get throws { try ScramExchange.base64(salt) } }

  /// Verifies the proof of the client, in a time that does not depend on where it is wrong.
  /// - Returns: the signature of the server in Base64; nil for a wrong proof.
  package func signature(forProof proof: String, password: String) throws -> String? {
    let message = Array(
      "n=\(user),r=\(clientNonce),r=\(nonce),s=\(try saltText),i=\(ScramExchange.iterations),c=biws,r=\(nonce)".utf8)
    let salted = saltedPassword(ForeignBytes.bytes(of: password))
    let clientKey = ScramExchange.code(salted, Array("Client Key".utf8))
    let signature = ScramExchange.code(SecureHash.sha256.digest(clientKey), message)
    let expected = try ScramExchange.base64(zip(clientKey, signature).map { $0 ^ $1 }).utf8
    // An interrupted digest is incomplete, and must not be compared.
    try Interruption.check()
    guard expected.count == proof.utf8.count, zip(expected, proof.utf8).reduce(0, { $0 | ($1.0 ^ $1.1) }) == 0 else {
      return nil
    }
    return try ScramExchange.base64(ScramExchange.code(ScramExchange.code(salted, Array("Server Key".utf8)), message))
  }

  /// PBKDF2 with one block.
  private func saltedPassword(_ password: [UInt8]) -> [UInt8] {
    var round = ScramExchange.code(password, salt + [0, 0, 0, 1])
    var sum = round
    for _ in 1..<ScramExchange.iterations {
      round = ScramExchange.code(password, round)
      for index in sum.indices { sum[index] ^= round[index] }
    }
    return sum
  }

  private static func code(_ key: [UInt8], _ message: [UInt8]) -> [UInt8] {
    MessageCode.compute(key, message, blockSize: SecureHash.sha256.blockSize, SecureHash.sha256.digest)
  }

  private static func base64(_ bytes: [UInt8]) throws -> String {
    String(decoding: try bytes.withUnsafeBufferPointer(Base64.encoded), as: UTF8.self)
  }
}
