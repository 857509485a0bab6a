import WeirSyntax

/// Decides which runs of a source location look for a mistake, so that the checks cost nothing in a loop: the first 16
/// runs, and then the 32nd, the 64th, and so on.
///
///     guard call.isCheckDue() else { return }
///     if isMistaken(call[0]) { try call.warn(.unsorted, "…", hint: "…") }
struct CheckSchedule {
  private struct Slot {
    var key: UInt64 = 0
    /// 0 in a free slot.
    var runCount = 0
  }

  private static var slotCount: Int { 256 }

  /// A hash table with linear probing, allocated by the first check. It is emptied when it is half full.
  private var slots: UnsafeMutablePointer<Slot>?
  private var usedCount = 0

  func deallocate() { slots?.deallocate() }

  /// - Parameter run: counts from 1.
  static func includes(_ run: Int) -> Bool { run <= 16 || run & (run &- 1) == 0 }

  /// - Returns: the number of runs with this key so far, including this one.
  fileprivate mutating func countRun(_ key: UInt64) -> Int {
    let table = slots ?? .allocate(capacity: Self.slotCount)
    if slots == nil || usedCount == Self.slotCount / 2 {
      table.initialize(repeating: Slot(), count: Self.slotCount)
      slots = table
      usedCount = 0
    }
    var index = Int(truncatingIfNeeded: (key &* 0x9E37_79B9_7F4A_7C15) >> 56)
    while table[index].runCount != 0, table[index].key != key { index = (index &+ 1) % Self.slotCount }
    if table[index].runCount == 0 {
      table[index].key = key
      usedCount += 1
    }
    table[index].runCount &+= 1
    return table[index].runCount
  }
}

extension UnsafeMutablePointer<ExecutionState> {
  /// Counts a run, and tells whether to check it. Runs on made-up rows are never checked.
  /// - Parameter subject: the runs of each subject are counted separately.
  package func isCheckDue(at span: SourceSpan, for subject: UInt64 = 0) -> Bool {
    guard !pointee.isHelper else { return false }
    let key = (UInt64(span.file) << 32 | UInt64(span.start)) ^ (subject &* 0xD6E8_FEB8_6659_FD93)
    return (pointee.failsOnWarnings || CheckSchedule.includes(pointee.checks.countRun(key)))
      && !pointee.refusesUserFunctions && !TrialRun.isUnderWay
  }

  /// Counts a run of a shortcut that skips the checks at `span`, and tells whether the general way has to take it.
  package func isGeneralRunDue(at span: SourceSpan) -> Bool { isCheckDue(at: span, for: .max) }

  /// Counts a run with a loss at `callSpan`, and tells whether to describe it.
  func isLossDue() -> Bool {
    let span = pointee.callSpan
    guard !pointee.failsOnWarnings, !pointee.isHelper, span != .none else { return true }
    let run = pointee.checks.countRun(~(UInt64(span.file) << 32 | UInt64(span.start)))
    return run <= 10_000 || CheckSchedule.includes(run)
  }
}

extension Call {
  /// See `CheckSchedule`.
  /// - Precondition: the built-in is not concurrent.
  package func isCheckDue() -> Bool { state.isCheckDue(at: span) }
}
