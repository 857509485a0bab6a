import WeirHost

/// The rule for removing stored data by its age.
package enum Expiry {
  /// The time by which expired data is removed: `now`, but no later than the clock of the machine.
  ///
  /// A simulated clock may run ahead. It hides expired rows, and must leave them to the processes that come later.
  /// - Parameter now: nanoseconds since 1970 UTC, by the clock of a site.
  package static func removalTime(at now: Int64) -> Int64 { min(now, Host.system.clock.wallNanoseconds()) }
}
