import CLibrary
import Synchronization

/// Lets a step of a pipeline outlast a shortage. An allocation or an `open` that the step is refused waits where it
/// is, and is then tried again.
///
///     try wait.covering { try handler.call(rows) }
///
/// A step that has failed half way can be neither repeated nor taken back, because it may have changed states and
/// tables. A step that waits is only a slow one, and pipelines already cope with those.
///
/// Threads: one step uses it at a time, with the helpers of its parallel loops. Any task may ask for its state.
package final class ShortageWait: Sendable {
  private struct State {
    var shortage: Shortage?
    var waiterCount: Int = 0
    var overdueTime: Deadline = .never
  }

  private static let current: TaskLocal<ShortageWait> = TaskLocal(isInherited: true)
  private static let pauseMilliseconds: Int = 100
  /// The time after which a script stops waiting, because it may itself hold what is missing.
  private static let patienceMilliseconds: Int = 15_000

  /// The bytes of large blocks that the step has allocated and not released.
  package let heldBytes: Atomic<Int> = Atomic(0)
  /// The resident memory of the process when the step first found it above its limit; 0 before.
  package let firstExcessBytes: Atomic<Int> = Atomic(0)
  /// Until then, the pipeline uses the margin above the limit of memory without another wait.
  package let marginEnd: Mutex<Deadline?> = Mutex(nil)
  /// The number of its computations that have another way if they get no memory, such as queries that can spill.
  private let fallbackCount: Atomic<Int> = Atomic(0)
  private let blocksScript: Atomic<Bool> = Atomic(false)
  private let didGiveUp: Atomic<Bool> = Atomic(false)
  private let state: Mutex<State> = Mutex(State())
  private let isStopped: @Sendable () -> Bool
  private let didChange: @Sendable (Shortage?) -> Void

  /// - Parameter didChange: called when a wait begins, and with nil when it has ended. The task may hold any lock.
  package init(isStopped: @escaping @Sendable () -> Bool, didChange: @escaping @Sendable (Shortage?) -> Void) {
    self.isStopped = isStopped
    self.didChange = didChange
  }

  /// Nil outside of pipelines, where a shortage is an error.
  package static var ofTask: ShortageWait? { current.value }

  /// Runs a step.
  /// - Parameter isPatient: false on the thread of a script, where a wait ends when it is overdue.
  package func covering<Value>(isPatient: Bool = true, _ step: () throws -> Value) rethrows -> Value {
    heldBytes.store(0, ordering: .relaxed)
    firstExcessBytes.store(0, ordering: .relaxed)
    blocksScript.store(!isPatient, ordering: .relaxed)
    return try Self.current.withValue(self, step)
  }

  /// Makes a task that has inherited the values of a step, such as a job, fail in a shortage as other scripts do.
  package static func leave() { current.value = nil }

  /// Runs work whose caller has another way after an error of memory. It waits only for descriptors.
  package static func withFallback<Value>(if hasOne: () throws -> Bool, _ work: () throws -> Value) throws -> Value {
    guard let wait = ofTask, try hasOne() else { return try work() }
    wait.fallbackCount.add(1, ordering: .relaxed)
    defer { wait.fallbackCount.subtract(1, ordering: .relaxed) }
    return try work()
  }

  package var hasFallback: Bool { fallbackCount.load(ordering: .relaxed) > 0 }

  /// Whether a wait of the calling task would hold up scripts, among them the one that could end the shortage.
  package var holdsUpScripts: Bool { blocksScript.load(ordering: .relaxed) || TaskID.holdsLock }

  /// The resource for which the step waits; nil while it does not.
  package var shortage: Shortage? { state.withLock { $0.shortage } }
  /// Whether the last wait has ended without the resource.
  package var hasGivenUp: Bool { didGiveUp.load(ordering: .relaxed) }
  package var isOverdue: Bool { state.withLock { $0.overdueTime }.isOver }

  /// Asks `isOver` after each pause.
  /// - Returns: false if a step that is not patient has given up.
  /// - Throws: `.interrupted`
  package func wait(for shortage: Shortage, until isOver: () -> Bool) throws -> Bool {
    begin(shortage)
    defer { end() }
    didGiveUp.store(true, ordering: .relaxed)
    let pause: Monitor = Monitor()
    repeat {
      guard !isStopped(), !StopFlag.isRaised else { throw Interruption.error }
      if blocksScript.load(ordering: .relaxed), isOverdue { return false }
      pause.withLock { pause.wait(milliseconds: Self.pauseMilliseconds) }
    } while !isOver()
    didGiveUp.store(false, ordering: .relaxed)
    return true
  }

  private func begin(_ shortage: Shortage) {
    let overdueTime: Deadline = Deadline(milliseconds: Self.patienceMilliseconds)
    let isFirst: Bool = state.withLock { state in
      if state.waiterCount == 0 { state = State(shortage: shortage, overdueTime: overdueTime) }
      state.waiterCount += 1
      return state.waiterCount == 1
    }
    if isFirst { didChange(shortage) }
  }

  private func end() {
    let isLast: Bool = state.withLock { state in
      state.waiterCount -= 1
      if state.waiterCount == 0 { state = State() }
      return state.waiterCount == 0
    }
    if isLast { didChange(nil) }
  }

  /// Makes a call that needs a descriptor. In a step, it is repeated for as long as the process has none.
  /// - Parameter call: returns 0, or the `errno` of its failure.
  /// - Returns: the result of the last call, or `ECANCELED` if the step was stopped.
  static func opening(_ call: () -> Int32) -> Int32 {
    var code: Int32 = call()
    guard code == EMFILE || code == ENFILE, let wait = ofTask else { return code }
    do {
      _ = try wait.wait(for: .descriptors) {
        code = call()
        return code != EMFILE && code != ENFILE
      }
    } catch { return ECANCELED }
    return code
  }
}
