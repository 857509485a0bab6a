import CTLS
import WeirHost
import WeirTables
import WeirWire

/// The RSA key with which clients encrypt their user name and password. It is never stored.
///
///     let key = try LoginKey()
///     send(key.publicText)
///     let password = key.decrypted(received)
package final class LoginKey: @unchecked Sendable {
  // Unchecked: nothing changes after `init`, and OpenSSL lets threads share a key.
  private let pointer: OpaquePointer
  /// The public key as PEM text.
  package let publicText: String
  /// The plain text of a block with a wrong padding.
  private let substitute = (0..<32).map { _ in UInt8.random(in: .min ... .max) }

  private static let blockBytes = 256

  /// - Throws: `.io` when OpenSSL is missing.
  package init() throws {
    var error = weir_tls_error()
    guard let key = weir_rsa_new_key(Int32(8 * LoginKey.blockBytes), &error) else {
      throw KernelError(.io, "The login with RSA is not available: \(error.message)")
    }
    var text = [UInt8](repeating: 0, count: 4 * LoginKey.blockBytes)
    let capacity = Int32(text.count)
    let count = weir_rsa_public_pem(key, &text, capacity)
    guard count > 0 else {
      weir_rsa_free_key(key)
      throw KernelError(.io, "The login with RSA is not available: the public key cannot be written")
    }
    pointer = key
    publicText = String(decoding: text.prefix(Int(count)), as: UTF8.self)
  }

  deinit { weir_rsa_free_key(pointer) }

  /// Decrypts a block in Base64. Any other string is returned as it is.
  ///
  /// A block with a wrong padding gives a secret string, and so fails like a wrong password. An answer of its own, or
  /// a string that a user can choose as a password, would help to decrypt recorded logins (Bleichenbacher, 1998).
  package func decrypted(_ text: String) -> String {
    guard let block = ScramExchange.bytes(ofBase64: text), block.count == LoginKey.blockBytes else { return text }
    var plain = [UInt8](repeating: 0, count: block.count)
    let count = weir_rsa_decrypt(pointer, block, &plain, Int32(block.count))
    return ForeignBytes.text(count < 0 ? substitute : Array(plain.prefix(Int(count))))
  }
}
