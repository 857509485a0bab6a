import Synchronization

/// A deterministic scheduler with virtual time: equal seeds give equal runs.
///
/// A task that can wait anywhere, as a script can, has a thread, but only one task runs at a time. When it waits, the
/// clock jumps to the earliest end of a wait, and that task runs. The seed decides between waits that end at the same
/// time. Computing takes no virtual time, but for loops of scripts with very many turns: see `ExecutionState`.
///
/// A thread from outside takes part between `enter` and `leave`. Without such a thread the simulation stands still.
package final class Simulation: @unchecked Sendable {
  // `@unchecked`: everything that changes is read and written under the gate, or atomic.
  private let gate = SystemLock()
  private let wallAtStart: Int64
  package let localZone: TimeZone
  private let elapsed = Atomic<Int64>(0)
  /// In the order in which they began.
  private var tasks: [SimulatedTask] = []
  /// Nil while the world stands still.
  private var running: SimulatedTask?
  private var random: SeededRandom
  private var taskCount = 0
  private var waitCount = 0
  /// The time until which its tasks get no memory.
  private let memoryShortageEnd = Atomic<Int64>(0)
  /// Spares all other processes the look at the task.
  private static let hasRefusedMemory = Atomic(false)

  /// 2024.01.01T00:00:00, a Monday.
  package static let usualStart: Int64 = 1_704_067_200_000_000_000

  /// Whether tasks also switch where they do not wait: see `offerTurn`.
  let interleaves: Bool

  package init(
    seed: UInt64, startingAt wallNanoseconds: Int64 = Simulation.usualStart, zone: TimeZone = .utc,
    interleaves: Bool = false
  ) {
    self.interleaves = interleaves
    random = SeededRandom(seed: seed)
    localZone = zone
    wallAtStart = wallNanoseconds
  }

  deinit { gate.deallocate() }

  // MARK: Memory

  /// Refuses the checked allocations of its tasks for a time from now on, as if other work had filled the memory.
  package func refuseMemory(forNanoseconds nanoseconds: Int64) {
    Self.hasRefusedMemory.store(true, ordering: .relaxed)
    memoryShortageEnd.store(monotonicNanoseconds().clampedSum(nanoseconds), ordering: .relaxed)
  }

  /// Whether the calling task belongs to a simulation that refuses memory.
  package static var lacksMemory: Bool {
    guard hasRefusedMemory.load(ordering: .relaxed), let own = SimulatedTask.current?.simulation else { return false }
    return own.monotonicNanoseconds() < own.memoryShortageEnd.load(ordering: .relaxed)
  }

  // MARK: Turns

  func prepare(_ task: SimulatedTask, _ wait: Wait) { gate.withLock { begin(wait, of: task) } }

  /// - Precondition: the gate is held.
  private func begin(_ wait: Wait, of task: SimulatedTask) {
    var wait = wait
    waitCount += 1
    wait.number = waitCount
    wait.lot = random.next()
    task.wait = wait
  }

  func nextRandom() -> UInt64 { gate.withLock { random.next() } }

  func wake(_ task: SimulatedTask) { gate.withLock { end(&task.wait) } }

  /// Gives the wait of a task another end.
  func move(_ task: SimulatedTask, to time: Int64) {
    gate.withLock { task.wait?.time = max(time, monotonicNanoseconds()) }
  }

  /// Lets the running task keep its turn until a time, if no other one is due before.
  func advance(to time: Int64, by task: SimulatedTask, ignoring sleeper: SimulatedTask?) -> Bool {
    gate.lock()
    defer { gate.unlock() }
    guard running === task else { return false }
    guard time > monotonicNanoseconds() else { return true }
    for other in tasks where other !== sleeper {
      if other.wait?.time ?? .max < time || other.isDue, !other.isSuspended { return false }
    }
    elapsed.store(time, ordering: .releasing)
    return true
  }

  /// Ends a wait now.
  private func end(_ wait: inout Wait?) {
    let now = monotonicNanoseconds()
    guard let time = wait?.time, time > now else { return }
    wait?.time = now
    wait?.lot = random.next()
  }

  func pause(_ task: SimulatedTask) {
    precondition(task.step == nil, "a step of `\(task.name)` waits")
    gate.withLock {
      // A task that was astray can have been given the turn meanwhile.
      guard task.wait != nil else { return }
      giveTurnAway(task)
      waitForTurn(task)
    }
  }

  private func giveTurnAway(_ task: SimulatedTask) {
    task.isAstray = false
    if running === task || running == nil { passTurn() }
  }

  /// Gives the turn to the task whose wait ends first. Steps run at once, on this thread.
  private func passTurn() {
    repeat {
      running = nil
      guard tasks.contains(where: \.isVisitor), let task = nextTask() ?? taskAfterOutsiders() ?? deadlockedTask(),
        running == nil
      else { return }
      elapsed.store(max(task.wait?.time ?? 0, monotonicNanoseconds()), ordering: .releasing)
      take(task)
    } while runStep()
  }

  /// Runs a step of the task that has the turn.
  /// - Returns: false, with nothing done, when the task has a thread.
  /// - Precondition: the gate is held. It is open during the step.
  private func runStep() -> Bool {
    guard let task = running, let step = task.step else { return false }
    gate.unlock()
    let next = task.runStep(step)
    if let next { prepare(task, Wait(until: next.nanoseconds)) }
    gate.lock()
    if next == nil { tasks.removeAll { $0 === task } }
    return true
  }

  private func take(_ task: SimulatedTask) {
    task.wait = nil
    task.isAstray = false
    running = task
    task.turn.wake()
  }

  /// Nil when no wait will ever end by itself.
  private func nextTask() -> SimulatedTask? {
    var next: (task: SimulatedTask, wait: Wait)?
    for task in tasks where !task.isSuspended {
      if task.isDue { end(&task.wait) }
      guard let wait = task.wait, wait.time < .max else { continue }
      if let first = next?.wait, (first.time, first.lot, first.number) < (wait.time, wait.lot, wait.number) { continue }
      next = (task, wait)
    }
    return next?.task
  }

  /// Where tasks wait for locks, a thread outside of the simulation may hold one of them a little longer.
  /// - Returns: nil after a second.
  private func taskAfterOutsiders() -> SimulatedTask? {
    for _ in 0..<1000 where tasks.contains(where: { $0.wait?.lock != nil }) {
      gate.wait(milliseconds: 1)
      guard running == nil else { return running }
      if let task = nextTask() { return task }
    }
    return nil
  }

  /// The task that hears that nothing can happen any more: the last one that began to wait, since it closed the circle.
  ///
  /// Nil while a task is astray, which can still wake others.
  private func deadlockedTask() -> SimulatedTask? {
    guard !tasks.contains(where: \.isAstray) else { return nil }
    let waits = tasks.compactMap { task in
      task.wait.map { "`\(task.name)` waits\($0.purpose.isEmpty ? "" : " for \($0.purpose)")" }
    }
    let text = "nothing can happen any more: " + waits.joined(separator: ", ")
    let open = tasks.filter { $0.wait?.isInterruptible == true }
    guard let last = open.max(by: { ($0.wait?.number ?? 0) < ($1.wait?.number ?? 0) }) else {
      // No script waits so: it is a mistake of this program.
      preconditionFailure(text)
    }
    last.deadlock = text
    end(&last.wait)
    return last
  }

  /// - Precondition: the gate is held.
  private func waitForTurn(_ task: SimulatedTask) {
    while running !== task {
      guard task.isVisitor else {
        task.turn.wait(gate)
        continue
      }
      // Ctrl-C comes from outside, and the task that has the turn may never give it away. The order of events means
      // nothing any more then: the task goes on beside the other one, until it waits again.
      task.turn.wait(gate, milliseconds: Monitor.stepMilliseconds)
      if running !== task, task.isAskedToStop {
        task.isAstray = true
        task.wait = nil
        return
      }
    }
  }

  // MARK: Tasks

  func hasTask(_ id: TaskID) -> Bool {
    gate.withLock { id.address != 0 && tasks.contains { UInt(bitPattern: $0.context) == id.address } }
  }

  /// The task is due at once. One that waited for nothing would look as if it could never go on.
  /// - Precondition: the gate is held.
  private func add(_ name: String, isVisitor: Bool, step: Step? = nil) -> SimulatedTask {
    taskCount += 1
    let task = SimulatedTask(name, number: taskCount, in: self, isVisitor: isVisitor, step: step)
    tasks.append(task)
    begin(Wait(until: monotonicNanoseconds()), of: task)
    return task
  }

  private func end(_ task: SimulatedTask) {
    TaskContext.current.pointee.simulated = nil
    gate.withLock {
      tasks.removeAll { $0 === task }
      giveTurnAway(task)
    }
  }

  private func begin(_ task: SimulatedTask) {
    let context = TaskContext.current
    context.pointee.simulated = task
    gate.withLock {
      task.context = context
      if running == nil, task.isVisitor { take(task) }
      waitForTurn(task)
    }
  }
}

extension Simulation: Clock {
  package func wallNanoseconds() -> Int64 { wallAtStart.clampedSum(monotonicNanoseconds()) }
  package func monotonicNanoseconds() -> Int64 { elapsed.load(ordering: .acquiring) }
  package var canBeSet: Bool { false }

  /// Waits in virtual time.
  package func sleep(nanoseconds: Int64) {
    guard nanoseconds > 0 else { return }
    asTask {
      let end = min(monotonicNanoseconds().clampedSum(nanoseconds), .max - 1)
      SimulatedTask.current?.wait(Wait(until: end, purpose: "a moment", isInterruptible: true))
    }
  }
}

extension Simulation: Threads {
  package var parallelism: Int { 1 }

  package func start(
    name: String, stackBytes: Int, _ body: @escaping @Sendable () -> Void
  ) throws(HostError) -> any RunningThread {
    let task = gate.withLock { add(name, isVisitor: false) }
    let thread = SimulatedThread(in: self)
    // The task releases the body itself. A deinitializer that ran after its end could wake tasks at any real time.
    let pending = Mutex<Callback<Void, Void>?>(Callback(body))
    do throws(HostError) {
      thread.thread = try PosixThread(name: name, stackBytes: stackBytes) { [self] in
        begin(task)
        pending.withLock { $0.take() }?()
        thread.end()
        end(task)
      }
    } catch {
      gate.withLock { tasks.removeAll { $0 === task } }
      throw error
    }
    return thread
  }

  package func startSteps(name: String, stackBytes: Int, _ step: @escaping Step) -> any SteppedTask {
    gate.withLock { add(name, isVisitor: false, step: step) }
  }

  package func perform(count: Int, _ body: (Int) -> Void) { SerialThreads().perform(count: count, body) }

  package func enter() -> Bool {
    guard SimulatedTask.current == nil else { return false }
    let task = gate.withLock { add("script", isVisitor: true) }
    begin(task)
    return true
  }

  package func leave() {
    if let task = SimulatedTask.current { end(task) }
  }
}
