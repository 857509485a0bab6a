import WeirHost
import WeirTables

/// The times of day at which windows end by the clock of the host, though no later row has come.
struct SessionEnds {
  /// In units of the rows' times, from midnight.
  let ends: [Int64]
  /// So long behind the end of a session its windows are output, in the same units.
  let delay: Int64
  /// Of the rows' times.
  let type: ElementType

  private var unitsPerDay: Int64 { 86_400_000_000_000 / type.nanosecondsPerUnit }

  private func now(_ clock: any Clock) -> Int64 { clock.localNanoseconds() / type.nanosecondsPerUnit }

  /// When windows of a session are due next, by the monotonic clock.
  func nextWake(_ clock: any Clock) -> Int64? {
    let now = now(clock)
    let waits = ends.map { end in
      // Behind the end that is due now comes the one of the next day.
      unitsPerDay - TemporalConversion.floorModulo(now - end - delay, unitsPerDay)
    }
    return waits.min().map { clock.monotonicNanoseconds() + $0 * type.nanosecondsPerUnit }
  }

  /// The last end whose windows are due. A time of day where the rows have no dates.
  func lastDue(_ clock: any Clock) -> Int64? {
    let now = now(clock)
    let due = ends.map { now - delay - TemporalConversion.floorModulo(now - $0 - delay, unitsPerDay) }
    return due.max().map { type.isTimeOfDay ? TemporalConversion.floorModulo($0, unitsPerDay) : $0 }
  }
}
