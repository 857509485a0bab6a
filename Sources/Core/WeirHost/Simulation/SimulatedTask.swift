/// A task of a simulation: a thread that runs only while it has its turn, or steps that run on the threads of others.
final class SimulatedTask: SteppedTask, @unchecked Sendable {
  // `@unchecked`: everything that changes is read and written under the simulation's gate, but `deadlock` and
  // `keepsTurn`, which only the task's own turn touches.
  let simulation: Simulation
  let name: String
  /// In the order in which tasks began.
  let number: Int
  /// Whether the thread was not started by the simulation, but entered it.
  let isVisitor: Bool
  let turn = SystemLock.Condition()
  /// Nil for a task with a thread.
  let step: Step?
  /// The event that the task waits for; nil while it runs.
  var wait: Wait?
  /// Whether the task runs beside the one that has the turn: see `Simulation.waitForTurn`.
  var isAstray = false
  /// Whether the task is inside `Simulation.keepingTurn`.
  var keepsTurn = false
  /// Only the task's own turn touches it.
  private var isWaitInterruptible = false
  /// Why the last wait will never end.
  var deadlock: String?
  /// Changed by the task itself while it runs.
  private(set) var group: ProcessGroup?
  /// Where the flag is that asks the task to stop. The task itself writes there, and never while it waits.
  var context: UnsafeMutablePointer<TaskContext>?

  init(_ name: String, number: Int, in simulation: Simulation, isVisitor: Bool, step: Step?) {
    self.name = name
    self.number = number
    self.simulation = simulation
    self.isVisitor = isVisitor
    self.step = step
    group = SimulatedTask.current?.group
    guard step != nil else { return }
    let context = UnsafeMutablePointer<TaskContext>.allocate(capacity: 1)
    context.initialize(to: TaskContext())
    self.context = context
  }

  deinit {
    turn.deallocate()
    guard step != nil, let context else { return }
    context.deinitialize(count: 1)
    context.deallocate()
  }

  /// Runs a step on the calling thread.
  /// - Returns: when the next one is due; nil for none.
  func runStep(_ step: Step) -> Deadline? {
    guard let context else { return nil }
    context.pointee.simulated = self
    // The context must not keep the task that owns it.
    defer { context.pointee.simulated = nil }
    return TaskContext.use(context, step)
  }

  /// Nil on threads that belong to no simulation.
  static var current: SimulatedTask? { TaskContext.current.pointee.simulated }

  /// Whether a wait can end before its time: the task is asked to stop, or the lock is free.
  var isDue: Bool {
    guard let wait else { return false }
    if let lock = wait.lock {
      guard lock.tryLock() else { return false }
      lock.unlock()
      return true
    }
    return wait.isInterruptible && isAskedToStop
  }

  var isAskedToStop: Bool { context?.pointee.stopFlag?.pointee.load(ordering: .relaxed) ?? false }

  /// Whether the end of its wait has no effect for now. A request to stop reaches the task all the same.
  var isSuspended: Bool { group?.isSuspended == true && !isAskedToStop }

  func join(_ group: ProcessGroup?) {
    self.group = group
    if isSuspended { wait(Wait(until: simulation.monotonicNanoseconds(), isInterruptible: true)) }
  }

  /// Announces the next wait, so that the event can occur before the task pauses.
  func prepare(_ wait: Wait) {
    isWaitInterruptible = wait.isInterruptible
    simulation.prepare(self, wait)
  }
  /// Gives the turn away, and returns when the wait is over and the task has its turn again.
  func pause() {
    simulation.pause(self)
    // A request to stop ends each wait at once, so no virtual time would pass in which a grace could end.
    if isWaitInterruptible, StopFlag.isDeferred { context?.pointee.stopGrace = .until(Deadline(milliseconds: 0)) }
  }
  /// Ends the wait of the task at the present time.
  func wake() { simulation.wake(self) }

  func wait(_ wait: Wait) {
    prepare(wait)
    pause()
  }

  func takeDeadlock() -> String? {
    defer { deadlock = nil }
    return deadlock
  }
}

/// An event that a simulated task waits for.
struct Wait {
  /// When the wait ends; `Int64.max` when only another task can end it.
  var time: Int64
  /// Decides between waits that end at the same time; drawn from the seed.
  var lot: UInt64 = 0
  /// Waits in the order in which they began.
  var number = 0
  let purpose: String
  /// Whether the wait ends when the task is asked to stop, and can end with an error.
  let isInterruptible: Bool
  /// That the task waits for; another task may take it before this one has its turn.
  let lock: SystemLock?

  init(until time: Int64 = .max, purpose: String = "", isInterruptible: Bool = false, lock: SystemLock? = nil) {
    self.time = time
    self.purpose = purpose
    self.isInterruptible = isInterruptible
    self.lock = lock
  }
}
