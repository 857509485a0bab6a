import WeirHost
import WeirRuntime
import WeirTables

/// The engines of a site by name, and the task that wakes them when the clock has something for them.
final class EngineBoard: SiteService, @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  private let monitor = Monitor()
  private let host: Host
  /// Writes lines for the person at the terminal.
  private let notify: @Sendable (String) -> Void
  private var engines: [String: StreamEngine] = [:]
  /// One for each engine with a wake time, by name and by time.
  private var alarms: [String: Alarm] = [:]
  private var order = IndexedHeap<Alarm>()
  private var clockTask: (any RunningThread)?
  private var isEnding = false
  /// Engines whose first error that no statement got was told.
  private var failed: Set<String> = []

  /// A time at which an engine is not overdue yet. It is corrected when it comes first and the engine's is later.
  private final class Alarm: IndexedHeapElement {
    let engine: StreamEngine
    let time: Int64
    var index = 0

    init(_ engine: StreamEngine, _ time: Int64) { (self.engine, self.time) = (engine, time) }

    func precedes(_ other: Alarm) -> Bool { time == other.time ? engine.name < other.engine.name : time < other.time }
    func didMove(to index: Int) { self.index = index }
  }

  private init(_ session: SessionContext) {
    host = session.host
    notify = session.site.settings.notify
  }

  static func of(_ session: SessionContext) -> EngineBoard { session.site.services.service { EngineBoard(session) } }

  /// - Throws: `.name` when another engine has the name, `.io` when the engine needs a thread and there is none.
  func add(_ engine: StreamEngine) throws {
    try monitor.withLock {
      guard engines[engine.name] == nil else { throw EngineBoard.taken(engine.name) }
      if engine.core.usesClock { try startClock() }
      engines[engine.name] = engine
      setAlarm(of: engine, to: engine.wakeTime)
      monitor.wakeAll()
      failed.remove(engine.name)
    }
  }

  static func taken(_ name: String) -> KernelError {
    KernelError(
      .name,
      "The engine '\(name)' already exists. Choose another name or release the existing engine using 'dropStreamEngine()'. RefId: S03001"
    )
  }

  /// - Throws: `.name` when there is none of that name.
  func engine(_ name: String) throws -> StreamEngine {
    guard let engine = monitor.withLock({ engines[name] }) else { throw EngineBoard.unknown(name) }
    return engine
  }

  func contains(_ name: String) -> Bool { monitor.withLock { engines[name] != nil } }

  /// Removes an engine, or all engines of a pipeline.
  /// - Throws: `.name` when there is none of that name.
  func remove(_ name: String) throws {
    let removed = monitor.withLock {
      let removed = engines[name].map { [$0] } ?? engines.values.filter { $0.pipeline == name }
      for engine in removed {
        engines[engine.name] = nil
        setAlarm(of: engine, to: nil)
      }
      return removed
    }
    guard !removed.isEmpty else { throw EngineBoard.unknown(name) }
  }

  /// In alphabetical order.
  var all: [StreamEngine] { monitor.withLock { engines.keys.sorted().compactMap { engines[$0] } } }

  private static func unknown(_ name: String) -> KernelError {
    KernelError(.name, "Invalid engine: there is none called '\(name)'. RefId: S03038")
  }

  // MARK: Time

  /// An engine is to be woken earlier than before.
  func wakeTimeChanged(of engine: StreamEngine) {
    monitor.withLock {
      guard engines[engine.name] === engine else { return }
      setAlarm(of: engine, to: engine.wakeTime)
      monitor.wakeAll()
    }
  }

  /// - Precondition: the monitor is held.
  private func setAlarm(of engine: StreamEngine, to time: Int64?) {
    if let old = alarms.removeValue(forKey: engine.name) { order.remove(at: old.index) }
    guard let time else { return }
    let alarm = Alarm(engine, time)
    alarms[engine.name] = alarm
    order.insert(alarm)
  }

  /// - Precondition: the monitor is held.
  private func startClock() throws {
    guard clockTask == nil else { return }
    isEnding = false
    do {
      clockTask = try host.threads.start(name: "weir engines", stackBytes: sessionStackBytes) { [self] in
        while let engine = nextDueEngine() { wake(engine) }
      }
    } catch { throw KernelError(.io, "a thread for engines cannot be started: \(error)") }
  }

  /// Waits until an engine is due.
  /// - Returns: nil at the end of the script.
  private func nextDueEngine() -> StreamEngine? {
    monitor.withLock {
      while !isEnding {
        guard let next = order.first else {
          monitor.wait()
          continue
        }
        guard next.engine.wakeTime == next.time else {
          setAlarm(of: next.engine, to: next.engine.wakeTime)
          continue
        }
        let now = host.clock.monotonicNanoseconds()
        if next.time <= now { return next.engine }
        monitor.wait(milliseconds: Int((next.time - now) / 1_000_000) + 1)
      }
      return nil
    }
  }

  private func wake(_ engine: StreamEngine) {
    do { try engine.wake() } catch { tell(of: error, in: engine) }
  }

  /// Tells the first error of an engine that no statement gets.
  private func tell(of error: any Error, in engine: StreamEngine) {
    guard monitor.withLock({ failed.insert(engine.name).inserted }) else { return }
    notify("weir: the engine \(engine.name) failed: \(ScriptError(error, at: .none).text)")
  }

  // MARK: Service

  func checkRemoval(of name: String) {}
  /// Rows go through an engine on the thread that appends them.
  func settle() {}

  func finish(isWanted: Bool) -> [ScriptError] {
    let task = monitor.withLock {
      defer { clockTask = nil }
      isEnding = true
      monitor.wakeAll()
      return clockTask
    }
    task?.join()
    return []
  }

  func close() -> [ScriptError] {
    // Released after the monitor, because engines may free much memory.
    let last = monitor.withLock {
      defer { (engines, alarms, order) = ([:], [:], IndexedHeap()) }
      return engines
    }
    withExtendedLifetime(last) {}
    return []
  }
}
