import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime

/// The thread that writes the journals of a site. It never waits for a queue, because the rows in that queue may be
/// results that wait for another journal.
final class JournalWriter: @unchecked Sendable {
  // Unchecked: the monitor guards the variables.
  /// The time for which rounds gather for one sync, unless a task waits.
  private static let pauseMilliseconds: Int = 20

  let retries: RetryScheduler
  let notify: @Sendable (String) -> Void
  /// Whether the thread waits for news instead of a time, which would move a simulated clock.
  let isSimulated: Bool
  private let host: Host
  private let hubMonitor: Monitor
  private let monitor: Monitor = Monitor()
  /// By their directories.
  private var journals: [String: PipelineJournal] = [:]
  private var active: [PipelineJournal] = []
  private var isStarted: Bool = false
  private var isHurried: Bool = false
  /// Whether something has changed since the thread has looked at the journals.
  private var hasNews: Bool = false

  init(on host: Host, _ hubMonitor: Monitor, _ retries: RetryScheduler, notify: @escaping @Sendable (String) -> Void) {
    self.host = host
    isSimulated = host.isSimulated
    self.hubMonitor = hubMonitor
    self.retries = retries
    self.notify = notify
  }

  func makeID() -> UInt64 {
    var random: SeededRandom = host.entropy.makeRandom(for: "journal")
    // A simulation with one seed may run twice on the same files.
    return random.next() ^ UInt64(truncatingIfNeeded: host.clock.wallNanoseconds())
  }

  func journal(in directory: String) -> PipelineJournal? { monitor.withLock { journals[directory] } }

  var all: [PipelineJournal] { monitor.withLock { Array(journals.values) } }

  func add(_ journal: PipelineJournal) { monitor.withLock { journals[journal.files.directory] = journal } }

  func remove(_ journal: PipelineJournal) {
    monitor.withLock {
      if journals[journal.files.directory] === journal { journals[journal.files.directory] = nil }
      monitor.wakeAll()
    }
  }

  /// Removes the files of a journal.
  /// - Throws: `.io`
  func removeFiles(in directory: String) throws {
    journal(in: directory)?.abandon()
    try JournalFiles(directory, on: host).remove()
  }

  /// Called when the tables of the site are closed.
  func abandonAll() { for journal in all { journal.abandon() } }

  /// Makes the rounds so far final, so that a crash cannot take their results back. The scheduler of retries reports a
  /// failure of the disk.
  /// - Throws: `.interrupted`
  func syncAll() throws {
    for journal in monitor.withLock({ active }) where journal.state.withLock({ $0.failure == nil }) {
      let last: Int = journal.wantedEntry.load(ordering: .sequentiallyConsistent)
      do { try journal.sync(through: last) } catch
        where journal.isFenced || FailureClass(of: error) != .stop(.interruption)
      {}
    }
  }

  func didStoreOffsets() { hubMonitor.withLock { hubMonitor.wakeAll() } }

  /// Called when rows have been written for which a journal may be waiting.
  func noteNews() {
    monitor.withLock {
      hasNews = true
      if isHurried || isSimulated { monitor.wakeAll() }
    }
  }

  /// Has the thread look at a journal.
  /// - Returns: the reason why there is no thread.
  func wake(_ journal: PipelineJournal, isHurried hurries: Bool) -> KernelError? {
    let isNeeded: Bool = monitor.withLock {
      if !journal.isActive.exchange(true, ordering: .sequentiallyConsistent) { active.append(journal) }
      hasNews = true
      isHurried = isHurried || hurries
      if isHurried || isSimulated { monitor.wakeAll() }
      return !exchange(&isStarted, with: true)
    }
    guard isNeeded else { return nil }
    do {
      _ = try host.threads.start(name: "weir journal", stackBytes: 1 << 20) { self.work() }
      return nil
    } catch {
      monitor.withLock {
        isStarted = false
        for other in exchange(&active, with: []) { other.isActive.store(false, ordering: .sequentiallyConsistent) }
      }
      return KernelError(.io, "no thread can be started that writes journals: \(error)", cause: .systemLimit)
    }
  }

  /// Hurries a journal, and waits for a condition.
  func wait(for journal: PipelineJournal, until isOver: () throws -> Bool) throws {
    if let failure = wake(journal, isHurried: true) { throw failure }
    try monitor.withLock {
      while try !isOver() {
        try Interruption.explaining { () throws(WaitFailure) in try monitor.waitInterruptibly(for: "the disk") }
      }
    }
  }

  private func work() {
    while let (all, hurries) = nextTurn() {
      let failed: [PipelineJournal] = all.filter { !$0.work(isHurried: hurries) }
      monitor.withLock {
        active.removeAll { journal in
          // A round that adds work after this store wakes the thread.
          journal.isActive.store(false, ordering: .sequentiallyConsistent)
          let hasFailed: Bool = failed.contains { $0 === journal }
          let stays: Bool = hasFailed ? isHurried : journal.hasWork || !all.contains { $0 === journal }
          journal.isActive.store(stays, ordering: .sequentiallyConsistent)
          return !stays
        }
        if hurries, active.contains(where: \.isWanted) { isHurried = true }
        monitor.wakeAll()
      }
    }
  }

  /// - Returns: nil when no journal has had work for a while, which ends the thread.
  private func nextTurn() -> ([PipelineJournal], isHurried: Bool)? {
    monitor.withLock {
      if isSimulated {
        while !active.isEmpty, !hasNews { monitor.wait() }
      } else {
        let end: Deadline = Deadline(milliseconds: Self.pauseMilliseconds)
        while !(isHurried && hasNews), !end.isOver { monitor.wait(until: end) }
      }
      guard !active.isEmpty else {
        isStarted = false
        return nil
      }
      hasNews = false
      return (active, exchange(&isHurried, with: false))
    }
  }
}
