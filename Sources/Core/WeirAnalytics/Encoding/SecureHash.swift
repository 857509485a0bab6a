import CDigests
import WeirHost
import WeirTables

/// The digests SHA-1 and SHA-2, from libmd.
///
/// After an interruption the digest of 64 KB or more is incomplete, so a caller with such a message checks afterwards.
package enum SecureHash: String, Sendable {
  case sha1, sha224, sha256, sha384, sha512

  private static let bytesPerCheck: Int = 64 << 10

  /// The block size of the algorithm in bytes.
  package var blockSize: Int { self == .sha384 || self == .sha512 ? 128 : 64 }

  package func digest(_ message: [UInt8]) -> [UInt8] {
    var result: [UInt8] = []
    message.withUnsafeBufferPointer { digest($0) { result.append($0) } }
    return result
  }

  /// Gives the bytes of the digest one by one, without using the heap.
  package func digest(_ message: TextBytes, _ take: (UInt8) -> Void) {
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 64) { bytes in
      for index in 0..<write(digestOf: message, to: bytes.baseAddress) { take(bytes[index]) }
    }
  }

  /// - Returns: the length of the digest.
  private func write(digestOf message: TextBytes, to result: UnsafeMutablePointer<UInt8>?) -> Int {
    var context: SHA2_CTX = SHA2_CTX()
    switch self {
    case .sha1:
      var context: SHA1_CTX = SHA1_CTX()
      SHA1Init(&context)
      Self.add(message, to: &context, by: SHA1Update)
      SHA1Final(result, &context)
      return 20
    case .sha224, .sha256:
      SHA256Init(&context)
      // libmd 1.0 lacks SHA-224, which is SHA-256 with this initial state (FIPS 180-4, 5.3.2).
      if self == .sha224 {
        context.state.st32 = (
          0xC105_9ED8, 0x367C_D507, 0x3070_DD17, 0xF70E_5939, 0xFFC0_0B31, 0x6858_1511, 0x64F9_8FA7, 0xBEFA_4FA4
        )
      }
      Self.add(message, to: &context, by: SHA256Update)
      SHA256Final(result, &context)
      return self == .sha224 ? 28 : 32
    case .sha384:
      SHA384Init(&context)
      Self.add(message, to: &context, by: SHA384Update)
      SHA384Final(result, &context)
      return 48
    case .sha512:
      SHA512Init(&context)
      Self.add(message, to: &context, by: SHA512Update)
      SHA512Final(result, &context)
      return 64
    }
  }

  /// Passes a message to a digest in chunks, and stops after an interruption.
  @inline(__always)
  static func add<Context>(
    _ message: TextBytes, to context: inout Context,
    by update: (UnsafeMutablePointer<Context>?, UnsafePointer<UInt8>?, Int) -> Void
  ) {
    guard let start = message.baseAddress else { return }
    for offset in stride(from: 0, to: message.count, by: bytesPerCheck) {
      if offset > 0, StopFlag.isRaised { return }
      update(&context, start + offset, min(bytesPerCheck, message.count - offset))
    }
  }
}
