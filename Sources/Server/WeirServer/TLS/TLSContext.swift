import CTLS
import WeirHost

/// The certificate and key of a server, or the certificates that a client trusts. TLS 1.2 is the oldest version.
///
///     let context = try TLSContext(certificateFile: "server.pem", keyFile: "server.key", on: disk)
///     try channel.pipeline.syncOperations.addHandler(TLSHandler(server: context, onFailure: report))
package final class TLSContext: @unchecked Sendable {
  // Unchecked: nothing changes after `init`, and OpenSSL lets threads share a context.
  let pointer: OpaquePointer

  private typealias Loader = (OpaquePointer?, UnsafeRawPointer?, Int32, UnsafeMutablePointer<weir_tls_error>?) -> Bool

  private init() throws {
    var error = weir_tls_error()
    guard let pointer = weir_tls_new_context(&error) else { throw KernelError(.io, error.message) }
    self.pointer = pointer
  }

  deinit { weir_tls_free_context(pointer) }

  /// The context of a server.
  /// - Throws: `.io` that names the file and the cause.
  package convenience init(certificateFile: String, keyFile: String, on disk: any Disk) throws {
    try self.init()
    try load(certificateFile, as: "--tls-cert", on: disk, weir_tls_use_chain)
    try load(keyFile, as: "--tls-key", on: disk, weir_tls_use_key)
  }

  /// The context of a client.
  /// - Parameter authorityFile: nil for `SSL_CERT_FILE`, or else the certificates of the system.
  convenience init(trusting authorityFile: String?, on disk: any Disk) throws {
    try self.init()
    if let authorityFile {
      try load(authorityFile, as: "--tls-ca", on: disk, weir_tls_trust)
    } else {
      try trustSystem()
    }
  }

  private func trustSystem() throws {
    var error = weir_tls_error()
    guard weir_tls_trust_system(pointer, &error) else { throw KernelError(.io, error.message) }
  }

  private func load(_ path: String, as option: String, on disk: any Disk, _ loader: Loader) throws {
    let text = try onDisk { try disk.contents(of: path) }
    var error = weir_tls_error()
    guard text.withUnsafeBytes({ loader(pointer, $0.baseAddress, Int32(clamping: $0.count), &error) }) else {
      throw KernelError(.io, "\(option) '\(path)': \(error.message)")
    }
  }
}

extension weir_tls_error {
  var message: String { withUnsafeBytes(of: text) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) } }
}
