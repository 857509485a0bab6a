import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// The right table of a lookup join that is read time and again.
final class LookupSource {
  enum Times {
    /// Nanoseconds between two reads.
    case every(Int64)
    /// Nanoseconds since midnight, at least one.
    case daily([Int64])
  }

  private let query: RepeatedQuery
  private let times: Times

  init(_ query: RepeatedQuery, at times: Times) { (self.query, self.times) = (query, times) }

  func rows() throws -> TableSnapshot { try query.rows() }

  /// When the table is to be read again, on the monotonic clock.
  func nextRead(_ clock: any Clock) -> Int64 {
    let now = clock.monotonicNanoseconds()
    switch times {
    case .every(let interval): return now + interval
    case .daily(let times):
      let day: Int64 = 86_400_000_000_000
      let timeOfDay = clock.localNanoseconds() % day
      return now + (times.map { $0 > timeOfDay ? $0 - timeOfDay : $0 - timeOfDay + day }.min() ?? day)
    }
  }
}
