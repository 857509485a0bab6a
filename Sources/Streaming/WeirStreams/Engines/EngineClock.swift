import WeirHost
import WeirRuntime
import WeirTables

/// The task that wakes the engines of a site at their `wakeTime`.
final class EngineClock: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  typealias Waking = @Sendable (any NamedEngine) throws -> Void

  private let monitor = Monitor()
  private let host: Host
  /// Writes lines for the person at the terminal.
  private let notify: @Sendable (String) -> Void
  private var alarms: [ObjectIdentifier: Alarm] = [:]
  /// The alarms that have a time.
  private var order = MinHeap<Alarm>()
  private var alarmCount = 0
  private var task: (any RunningThread)?
  /// Stops the scripts that a wake runs.
  private let cancellation = Cancellation()
  private let shortageWait: ShortageWait
  private var isEnding = false
  /// The alarm whose engine is being woken.
  private var ringing: Alarm?
  /// Stops that wake, after its engine was dropped or the script has ended.
  private var patience: PendingTimer?

  /// A time at which an engine is not overdue yet. It is corrected when it comes first and the engine's is later.
  private final class Alarm: MinHeapElement {
    let engine: any NamedEngine
    let waking: Waking
    /// Orders engines of one name, which inner boards have.
    let number: Int
    var time: Int64?
    var index = 0
    /// Whether an error of a wake was reported.
    var hasFailed = false

    init(_ engine: any NamedEngine, _ waking: @escaping Waking, number: Int) {
      self.engine = engine
      self.waking = waking
      self.number = number
    }

    func precedes(_ other: Alarm) -> Bool {
      guard time == other.time else { return time ?? .max < other.time ?? .max }
      return (engine.name, number) < (other.engine.name, other.number)
    }

    func didMove(to index: Int) { self.index = index }
  }

  init(_ host: Host, _ retries: RetryScheduler, notify: @escaping @Sendable (String) -> Void) {
    shortageWait = retries.makeShortageWait(for: "the timer of an engine", cancellation)
    self.host = host
    self.notify = notify
  }

  /// - Throws: `.io` when there is no thread.
  func watch(_ engine: any NamedEngine, waking: @escaping Waking) throws {
    try monitor.withLock {
      try start()
      alarmCount += 1
      let alarm = Alarm(engine, waking, number: alarmCount)
      alarms[ObjectIdentifier(engine)] = alarm
      set(alarm, to: engine.wakeTime)
      monitor.wakeAll()
    }
  }

  /// A wake of the engine that is under way has a second to end, because it keeps all other engines waiting.
  func forget(_ engine: any NamedEngine) {
    monitor.withLock {
      guard let alarm = alarms.removeValue(forKey: ObjectIdentifier(engine)) else { return }
      set(alarm, to: nil)
      if alarm === ringing { stopWake() }
    }
  }

  /// Stops the wake that is under way after a second; at once when there is no thread for the timer.
  /// - Precondition: the monitor is held.
  private func stopWake() {
    guard patience == nil else { return }
    do {
      patience = try host.startTimer(after: StreamHub.patienceNanoseconds) { [cancellation] in cancellation.request() }
    } catch { cancellation.request() }
  }

  func wakeTimeChanged(of engine: any NamedEngine) {
    monitor.withLock {
      guard let alarm = alarms[ObjectIdentifier(engine)] else { return }
      set(alarm, to: engine.wakeTime)
      monitor.wakeAll()
    }
  }

  /// Stops a wake that is under way, and ends the task.
  func finish() {
    let running = monitor.withLock {
      defer { task = nil }
      isEnding = true
      // A stream engine may be writing the results of a window.
      if ringing?.engine is StreamEngine { stopWake() } else { cancellation.request() }
      monitor.wakeAll()
      return task
    }
    running?.join()
    cancellation.reset()
  }

  /// - Precondition: the monitor is held.
  private func set(_ alarm: Alarm, to time: Int64?) {
    if alarm.time != nil { order.remove(at: alarm.index) }
    alarm.time = time
    if time != nil { order.insert(alarm) }
  }

  /// - Precondition: the monitor is held.
  private func start() throws {
    guard task == nil else { return }
    isEnding = false
    do {
      task = try host.threads.start(name: "weir engines", stackBytes: sessionStackBytes) { [self] in
        EngineLock.cancellationOfClock.withValue(cancellation) {
          while let alarm = nextDue() {
            // A timer holds the lock of its engine, for which a script may wait, unless a graph feeds the engine.
            let isPatient: Bool = (alarm.engine as? StreamEngine)?.pipelineNode.owner != nil
            cancellation.watching { shortageWait.covering(isPatient: isPatient) { wake(alarm) } }
          }
        }
      }
    } catch { throw KernelError(.io, "a thread for engines cannot be started: \(error)") }
  }

  /// Waits until an engine is due.
  /// - Returns: nil at the end of the script.
  private func nextDue() -> Alarm? {
    monitor.withLock {
      ringing = nil
      patience.take()?.cancel()
      cancellation.reset()
      while !isEnding {
        guard let next = order.first, let time = next.time else {
          monitor.wait()
          continue
        }
        guard next.engine.wakeTime == time else {
          set(next, to: next.engine.wakeTime)
          continue
        }
        let now = host.clock.monotonicNanoseconds()
        if time <= now {
          ringing = next
          return next
        }
        monitor.wait(milliseconds: Int((time - now) / 1_000_000) + 1)
      }
      return nil
    }
  }

  /// Reports the first error of an engine, because no statement gets it.
  private func wake(_ alarm: Alarm) {
    do { try alarm.waking(alarm.engine) } catch {
      let failure = ScriptError(error, at: .none)
      guard !alarm.hasFailed, failure.kind != .interrupted || !cancellation.isRequested else { return }
      alarm.hasFailed = true
      notify("weir: the engine \(alarm.engine.name) failed: \(failure.text)")
    }
  }
}
