import CTLS
import WeirAnalytics
import WeirRuntime
import WeirTables
import WeirWire

/// The keys that a server keeps in place of a password, for SCRAM-SHA-256.
/// - Source: RFC 5802, section 3.
package struct ScramHashing: PasswordHashing {
  package init() {}

  package func keys(of password: String, salt: [UInt8], rounds: Int) throws -> SaltedKeys {
    let bytes: [UInt8] = ForeignBytes.bytes(of: password)
    var salted: [UInt8] = Array(repeating: 0, count: 32)
    var error: weir_tls_error = weir_tls_error()
    guard weir_pbkdf2_sha256(bytes, Int32(bytes.count), salt, Int32(salt.count), Int32(rounds), &salted, &error) else {
      throw KernelError(.io, "passwords need OpenSSL: \(error.message)")
    }
    return SaltedKeys(
      salt: salt, rounds: rounds,
      storedKey: SecureHash.sha256.digest(ScramExchange.code(salted, Array("Client Key".utf8))),
      serverKey: ScramExchange.code(salted, Array("Server Key".utf8)))
  }

  package func digest(of password: String, salt: [UInt8]) -> [UInt8] {
    SecureHash.sha256.digest(salt + password.utf8)
  }
}
