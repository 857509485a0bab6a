import Synchronization

/// A source of random seeds. A session draws one seed for its own `SeededRandom`.
package protocol Entropy: AnyObject, Sendable {
  /// The next seed: random bits, or in a simulation the next number of a sequence for this stream.
  /// - Parameter stream: names the purpose of the seed. A new purpose takes a new name, so that the seeds of the others
  ///   stay the same.
  func nextSeed(for stream: String) -> UInt64
}

extension Entropy {
  /// A new generator for one user.
  package func makeRandom(for stream: String) -> SeededRandom { SeededRandom(seed: nextSeed(for: stream)) }
}

/// The kernel's random numbers.
package final class SystemEntropy: Entropy {
  package init() {}

  package func nextSeed(for stream: String) -> UInt64 {
    // Reads from `getrandom`, which cannot fail for eight bytes once the machine has booted.
    var generator = SystemRandomNumberGenerator()
    return generator.next()
  }
}

/// Seeds derived from one seed. Each stream has its own sequence.
package final class SeededEntropy: Entropy {
  private let seed: UInt64
  private let streams = Mutex<[String: SeededRandom]>([:])

  package init(seed: UInt64) { self.seed = seed }

  package func nextSeed(for stream: String) -> UInt64 {
    streams.withLock { $0[stream, default: SeededRandom(seed: seed ^ SeededEntropy.digest(stream))].next() }
  }

  /// FNV-1a: the same in every process, unlike `hashValue`.
  private static func digest(_ text: String) -> UInt64 {
    text.utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
  }
}
