import WeirHost

/// The numbers of rows that an update, a delete or an upsert reports to the script. A table stores them with its
/// position, so that a replay which skips the change reports the same numbers.
///
///     let stored: SIMD2<Int>? = try ChangeCounts.ofSkipped { try delete() }
///     // In `delete`, before it commits:
///     ChangeCounts.report(rows.count)
package final class ChangeCounts {
  private static let current: TaskLocal<ChangeCounts> = TaskLocal<ChangeCounts>()

  private var reported: SIMD2<Int> = .zero
  private var stored: SIMD2<Int>?

  static var ofTask: SIMD2<Int> { current.value?.reported ?? .zero }

  package static func report(_ first: Int, _ second: Int = 0) { current.value?.reported = SIMD2(first, second) }

  static func noteSkipped(_ counts: SIMD2<Int>) { current.value?.stored = counts }

  /// Runs a change. Returns nil unless a table has skipped it.
  package static func ofSkipped(_ change: () throws -> Void) rethrows -> SIMD2<Int>? {
    let counts: ChangeCounts = ChangeCounts()
    try current.withValue(counts, change)
    return counts.stored
  }
}
