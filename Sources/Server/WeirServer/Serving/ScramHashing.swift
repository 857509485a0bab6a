import CPBKDF2
import WeirAnalytics
import WeirRuntime
import WeirTables
import WeirWire

/// The keys that a server keeps in place of a password, for SCRAM-SHA-256.
/// - Source: RFC 5802, section 3.
package struct ScramHashing: PasswordHashing {
  package init() {}

  package func keys(of password: String, salt: [UInt8], rounds: Int) -> SaltedKeys {
    let (bytes, blockSize) = (ForeignBytes.bytes(of: password), SecureHash.sha256.blockSize)
    let key = bytes.count > blockSize ? SecureHash.sha256.digest(bytes) : bytes
    var salted = ScramExchange.code(key, salt + [0, 0, 0, 1])
    weir_pbkdf2_continue(key + Array(repeating: 0, count: blockSize - key.count), &salted, UInt32(rounds))
    return SaltedKeys(
      salt: salt, rounds: rounds,
      storedKey: SecureHash.sha256.digest(ScramExchange.code(salted, Array("Client Key".utf8))),
      serverKey: ScramExchange.code(salted, Array("Server Key".utf8)))
  }

  package func digest(of password: String, salt: [UInt8]) -> [UInt8] {
    SecureHash.sha256.digest(salt + password.utf8)
  }
}
