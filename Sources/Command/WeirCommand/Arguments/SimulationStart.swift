import WeirHost
import WeirTables
import WeirWide

/// The value of `--simulate-at`.
package struct SimulationStart: Equatable, Sendable {
  /// Since 1970.
  private let milliseconds: Int64
  private let isLocal: Bool

  /// The clock counts nanoseconds in 64 bits, which end in 2262. This is the beginning of 2200.
  private static let millisecondsMax: Int64 = 7_258_118_400_000

  init(parsing word: String) throws(UsageError) {
    let time = Int64(word) ?? Array(word.utf8).withUnsafeBufferPointer { TemporalParser.parse($0, as: .timestamp) }
    guard let time, (0..<Self.millisecondsMax).contains(time) else {
      throw UsageError(
        description:
          "'--simulate-at' takes a local time from 1970 to 2199 such as 2015.11.11T08:00:00, or milliseconds since 1970, not '\(word)'"
      )
    }
    (milliseconds, isLocal) = (time, Int64(word) == nil && !word.hasSuffix("Z"))
  }

  /// Nanoseconds since 1970 UTC.
  func nanoseconds(by clock: any Clock) -> Int64 {
    (isLocal ? clock.utcMilliseconds(ofLocal: milliseconds) : milliseconds) * 1_000_000
  }
}
