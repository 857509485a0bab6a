import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// Tries the failed writes of a site again, with growing pauses, until they succeed.
///
///     do { try write() } catch {
///       return retries.noteFailure(of: part, "the rows of t are not written: \(error)") { self.writeAgain() }
///     }
///     retries.noteSuccess(of: part)
///
/// The log gets one line for the first failure of a part, and one for its success. Each attempt has a thread of its
/// own, so it may wait without holding up the other parts.
package final class RetryScheduler: SiteService, Sendable {
  /// A part of a site that writes by itself.
  package struct Part: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
      case table, results, checkpoint, graph, node, step
    }

    package let kind: Kind
    package let name: String
    /// Tells parts of one name apart.
    private let owner: ObjectIdentifier?

    package init(_ kind: Kind, _ name: String, of owner: AnyObject? = nil) {
      self.kind = kind
      self.name = name
      self.owner = owner.map { ObjectIdentifier($0) }
    }

    fileprivate var recovery: String {
      switch kind {
      case .table: "the rows of \(name) are written again"
      case .results: "the results for \(name) are written again"
      case .checkpoint: "the checkpoints of the engine \(name) are written again"
      case .graph: "the stream graph \(name) runs again"
      case .node: "the node \(name) runs again"
      case .step: "\(name) goes on"
      }
    }
  }

  private struct Outage {
    let part: Part
    let number: Int
    let shortage: Shortage?
    let attempt: @Sendable () -> Void
    /// The line for the log; nil once it is written.
    var report: String?
    var pause: Int64 = RetryScheduler.pauses.lowerBound
    /// The time of the next attempt, by the monotonic clock; nil during an attempt.
    var dueTime: Int64?
  }

  private struct State {
    /// In the order of their first failures.
    var outages: [Outage] = []
    var lastNumber: Int = 0
    var isClosed: Bool = false
  }

  /// In nanoseconds. Each pause is twice the one before.
  private static let pauses: ClosedRange<Int64> = 20_000_000...5_000_000_000

  /// Set when the site has ended without writing rows that it had acknowledged.
  package let hasLostRows: Atomic<Bool> = Atomic(false)
  /// While it is set, the end of the site waits for the queued rows of its tables.
  package let outlastsOutages: Atomic<Bool> = Atomic(false)
  private let host: Host
  private let notify: @Sendable (String) -> Void
  private let alarm: AlarmThread
  private let state: Mutex<State> = Mutex(State())

  init(on host: Host, notify: @escaping @Sendable (String) -> Void) {
    self.host = host
    self.notify = notify
    alarm = AlarmThread(host, name: "weir retries")
  }

  /// - Precondition: the task is not creating another service of the site.
  package static func of(_ site: Site) -> RetryScheduler {
    site.services.service { RetryScheduler(on: site.host, notify: site.settings.notify) }
  }

  /// The parts that wait for an attempt, or are in one.
  package var waitingParts: [Part] { state.withLock { $0.outages.map(\.part) } }

  /// The resource for which a part waits; nil if none does. It concerns all parts of the process.
  package var shortage: Shortage? { state.withLock { $0.outages.lazy.compactMap(\.shortage).first } }

  // MARK: Called by parts

  /// Calls `attempt` after each pause, until `noteSuccess` or `cancel`. It does nothing for a part that waits already.
  /// - Parameters:
  ///   - report: the line for the log.
  ///   - isExpected: for a failure that is no fault, such as another writer of a partition. The log gets it only if it
  ///     lasts for five seconds.
  package func noteFailure(
    of part: Part, _ report: String, isExpected: Bool = false, shortage: Shortage? = nil,
    attempt: @escaping @Sendable () -> Void
  ) {
    let line: String = "weir: \(report); Weir tries again"
    let dueTime: Int64 = host.clock.monotonicNanoseconds() + Self.pauses.lowerBound
    let isNew: Bool = state.withLock { state in
      guard !state.isClosed, !state.outages.contains(where: { $0.part == part }) else { return false }
      state.lastNumber += 1
      state.outages.append(
        Outage(
          part: part, number: state.lastNumber, shortage: shortage, attempt: attempt, report: isExpected ? line : nil,
          dueTime: dueTime))
      return true
    }
    guard isNew else { return }
    if !isExpected { notify(line) }
    setAlarm()
  }

  package func noteSuccess(of part: Part) {
    if let outage = remove(part), outage.report == nil { notify("weir: " + part.recovery) }
  }

  /// Ends the attempts for a part that was stopped or dropped. One that has begun still runs.
  package func cancel(_ part: Part) { _ = remove(part) }

  private func remove(_ part: Part) -> Outage? {
    state.withLock { state in state.outages.firstIndex { $0.part == part }.map { state.outages.remove(at: $0) } }
  }

  /// Makes all attempts due, and their pauses short again, because somebody waits for them.
  package func hurry() {
    let now: Int64 = host.clock.monotonicNanoseconds()
    state.withLock { state in
      for index in state.outages.indices {
        state.outages[index].pause = Self.pauses.lowerBound
        if state.outages[index].dueTime != nil { state.outages[index].dueTime = now }
      }
    }
    setAlarm()
  }

  // MARK: Attempts

  private func setAlarm() {
    guard let next = state.withLock({ $0.outages.compactMap(\.dueTime).min() }) else { return }
    do {
      try alarm.ring(within: next - host.clock.monotonicNanoseconds()) { [weak self] in self?.beginAttempts() }
    } catch {
      notify("weir: failed writes are not tried again: \(error)")
    }
  }

  private func beginAttempts() {
    let now: Int64 = host.clock.monotonicNanoseconds()
    let due: [Outage] = state.withLock { state in
      let indices: [Int] = state.outages.indices.filter { state.outages[$0].dueTime ?? .max <= now }
      for index in indices { state.outages[index].dueTime = nil }
      return indices.map { state.outages[$0] }
    }
    for outage in due {
      let work: @Sendable () -> Void = { [self] in
        outage.attempt()
        planAttempt(ofOutage: outage.number)
      }
      do { _ = try host.threads.start(name: "weir retry", stackBytes: sessionStackBytes, work) } catch {
        // The system may have a thread for the next attempt.
        planAttempt(ofOutage: outage.number)
      }
    }
    setAlarm()
  }

  private func planAttempt(ofOutage number: Int) {
    let now: Int64 = host.clock.monotonicNanoseconds()
    let report: String? = state.withLock { state in
      guard let index = state.outages.firstIndex(where: { $0.number == number }) else { return nil }
      let pause: Int64 = min(2 * state.outages[index].pause, Self.pauses.upperBound)
      state.outages[index].pause = pause
      state.outages[index].dueTime = now + pause
      return pause == Self.pauses.upperBound ? state.outages[index].report.take() : nil
    }
    if let report { notify(report) }
    setAlarm()
  }

  // MARK: The service

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }

  package func release(_ check: LeakCheck) {
    // The attempts are released after the lock.
    _ = state.withLock { exchange(&$0, with: State(isClosed: true)) }
    alarm.stop()
  }
}
