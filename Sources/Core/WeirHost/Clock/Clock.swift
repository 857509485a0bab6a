/// A source of time for sessions: the machine's clock, or a simulated one.
package protocol Clock: AnyObject, Sendable {
  /// Wall-clock nanoseconds since 1970-01-01T00:00:00 UTC. Jumps when the clock is set.
  func wallNanoseconds() -> Int64

  /// Nanoseconds since an unnamed moment. Never goes back: the one to measure durations with.
  func monotonicNanoseconds() -> Int64

  /// Whether the wall clock can be set, so that a wait for a wall-clock time has to check the clock repeatedly.
  var canBeSet: Bool { get }

  /// The zone whose wall clock `now()` and `today()` show.
  var localZone: TimeZone { get }

  /// Lets the calling task wait; ends early when the task is asked to stop.
  func sleep(nanoseconds: Int64)
}

extension Clock {
  /// Local time: nanoseconds since 1970-01-01T00:00:00 in a time zone, by default the local one.
  package func localNanoseconds(in zone: TimeZone? = nil) -> Int64 {
    let (now, zone) = (wallNanoseconds(), zone ?? localZone)
    return now + Int64(zone.offsetSeconds(atUTC: now.flooredDivision(by: 1_000_000_000))) * 1_000_000_000
  }
}

extension Int64 {
  /// The quotient rounded towards minus infinity, as moments before 1970 need it.
  package func flooredDivision(by divisor: Int64) -> Int64 {
    let quotient = self / divisor
    return self % divisor < 0 ? quotient - 1 : quotient
  }
}
