import WeirHost
import WeirLog

/// The state that simulated servers replicate: a list of numbers that only grows, known by its length and a digest.
struct ListMachine: StateMachine {
  private(set) var count = 0
  private(set) var digest: UInt64 = 0

  static func command(_ number: Int) -> [UInt8] {
    withUnsafeBytes(of: UInt64(number).littleEndian) { Array($0) }
  }

  static func number(in bytes: [UInt8]) -> Int {
    bytes.reversed().reduce(0) { $0 << 8 | Int($1) }
  }

  /// - Returns: where the number stands in the list.
  mutating func apply(_ command: [UInt8], at index: LogIndex, time: Int64) -> [UInt8] {
    digest = Digest.mix(digest, UInt64(Self.number(in: command)))
    count += 1
    return Self.command(count - 1)
  }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(UInt64(count))
    encoder.add(digest)
  }

  mutating func restore(from decoder: inout ByteDecoder) throws {
    count = try decoder.count()
    digest = try decoder.number()
  }
}

/// A number that stands for a sequence of numbers.
package enum Digest {
  package static func mix(_ digest: UInt64, _ value: UInt64) -> UInt64 {
    var mixed = (digest.multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15).high ^ digest &* 31) &+ value
    mixed = (mixed ^ mixed >> 32) &* 0xD6E8_FEB8_6659_FD93
    return mixed ^ mixed >> 32
  }

  /// The digest of a log that had `digest` and gets one more entry.
  package static func of(_ entry: LogEntry, behind digest: UInt64) -> UInt64 {
    let digest = mix(mix(digest, UInt64(entry.term)), UInt64(bitPattern: entry.time))
    switch entry.content {
    case .noop: return mix(digest, 1)
    case .membership(let membership): return mix(mix(digest, membership.voters.bits), membership.learners.bits)
    case .openSession: return mix(digest, 2)
    case .closeSession(let session): return mix(digest, UInt64(session) << 2 | 3)
    case .command(let session, let sequence, let bytes):
      return of(bytes, behind: mix(digest, UInt64(session) << 32 | UInt64(sequence)))
    }
  }

  package static func of(_ bytes: [UInt8], behind digest: UInt64) -> UInt64 {
    bytes.withUnsafeBytes { bytes in
      let words = bytes.count / 8
      var digest = digest
      for word in 0..<words { digest = mix(digest, bytes.loadUnaligned(fromByteOffset: word * 8, as: UInt64.self)) }
      return words * 8 == bytes.count ? digest : mix(digest, bytes[(words * 8)...].reduce(1) { $0 << 8 | UInt64($1) })
    }
  }
}
