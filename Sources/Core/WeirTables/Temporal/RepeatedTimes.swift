import Synchronization
import WeirHost

/// The local times in a repeated hour that a session has made of instants. A column does not record where its times
/// come from, so a write asks here whether one of its keys stands for two instants.
///
///     try RepeatedTimes.ofTask?.requireDistinct(keys, among: storedKeys, named: names)
package final class RepeatedTimes: Sendable {
  /// The nanoseconds that each pass of the clocks has had within one second. Ranges bound the memory.
  private struct Passes {
    var first: ClosedRange<Int64>?
    var second: ClosedRange<Int64>?
  }

  /// Spares the writes of most processes the look at their task.
  private static let hasAnySecondPass: Atomic<Bool> = Atomic(false)
  private static let spelling: String =
    "run `set timezone 'UTC'` before the import, or connect with `timezone=\"UTC\"`"

  private let bySecond: Mutex<[Int64: Passes]> = Mutex([:])
  private let hasSecondPass: Atomic<Bool> = Atomic(false)

  /// Nil if no write can be refused. A replay is never refused.
  package static var ofTask: RepeatedTimes? {
    guard hasAnySecondPass.load(ordering: .relaxed), let own = SessionZone.ofTask.value?.repeated,
      own.hasSecondPass.load(ordering: .relaxed), !Loss.isTolerated
    else { return nil }
    return own
  }

  /// - Returns: whether it is the first time of a second pass.
  func add(local second: Int64, nanosecond: Int64, isSecondPass: Bool) -> Bool {
    func widen(_ range: inout ClosedRange<Int64>?) {
      range = min(range?.lowerBound ?? .max, nanosecond)...max(range?.upperBound ?? .min, nanosecond)
    }
    bySecond.withLock { all in
      var passes: Passes = all[second] ?? Passes()
      if isSecondPass { widen(&passes.second) } else { widen(&passes.first) }
      all[second] = passes
    }
    guard isSecondPass else { return false }
    Self.hasAnySecondPass.store(true, ordering: .relaxed)
    return !hasSecondPass.exchange(true, ordering: .relaxed)
  }

  /// The rows whose time was made of an instant of the second pass.
  /// - Parameter needsFirstPass: whether an instant of the first pass must have become that time too.
  private func rows(of times: Vector, needsFirstPass: Bool) -> [Int] {
    guard times.type.isDateTime, !times.storage.isNested else { return [] }
    let unit: Int64 = times.type.nanosecondsPerUnit
    let all: [Int64: Passes] = bySecond.withLock { $0 }
    return (0..<times.count).filter { row in
      guard let time = times.time(at: row) else { return false }
      let second: Int64 = TemporalConversion.floorDivide(time, 1_000_000_000 / unit)
      guard let passes = all[second] else { return false }
      let start: Int64 = (time - second * (1_000_000_000 / unit)) * unit
      let own: ClosedRange<Int64> = start...(start + unit - 1)
      return passes.second?.overlaps(own) == true && (!needsFirstPass || passes.first?.overlaps(own) == true)
    }
  }

  /// Refuses new rows that would replace the row of another instant.
  /// - Parameters:
  ///   - keys: the key columns of the new rows, in the types of the table.
  ///   - stored: the key columns of the table; nil if they are not at hand. Then a time of two instants is enough.
  package func requireDistinct(_ keys: [Vector], among stored: [Vector]?, named names: [String]) throws {
    for (column, times) in keys.enumerated() {
      var merged: [Int] = rows(of: times, needsFirstPass: true)
      if let stored, !merged.isEmpty {
        let earlier: [Int] = rows(of: stored[column], needsFirstPass: true)
        let all: BatchKeys = try BatchKeys(
          try zip(stored, keys).map { try Vector.concatenated([try $0.gather(earlier), try $1.gather(merged)]) })
        merged = merged.enumerated().filter { all.firstRow(equalTo: earlier.count + $0.0) != earlier.count + $0.0 }.map(
          \.1)
      }
      guard let row = merged.first else { continue }
      throw KernelError(
        refusing: .lostZone,
        "two instants would get the key \(times.text(at: row)) in the column `\(names[column])`, because the "
          + "session's time zone repeats that hour, unlike UTC",
        spelling: Self.spelling)
    }
  }

  /// Refuses local times for a table that stores instants, if the table would take one for an earlier instant.
  package func requireFirstPass(_ times: Vector) throws {
    guard let row = rows(of: times, needsFirstPass: false).first else { return }
    throw KernelError(
      refusing: .lostZone,
      "the imported time \(times.text(at: row)) would become an earlier instant, because the session's time zone "
        + "repeats that hour, unlike UTC",
      spelling: Self.spelling)
  }
}
