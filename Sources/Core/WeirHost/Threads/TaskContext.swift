import CLibrary

/// The state of a task: it holds locks, waits, and is asked to stop.
///
/// Each thread has one; a simulation runs the steps of other tasks on it.
struct TaskContext {
  /// Nil when the task cannot be stopped.
  var stopFlag: StopFlag.Flag?
  /// See `EngineScope`.
  var stopGrace: StopFlag.Grace = .none
  /// Whether the task is inside the body of a parallel loop.
  var isInsideLoop = false
  /// See `TaskID.holdsLock`.
  var lockCount = 0
  /// Nil outside of simulations.
  var simulated: SimulatedTask?
  /// The values of `TaskLocal`s.
  var locals: [AnyObject?] = []
  /// Task-local values that parallel loops pass to their helpers.
  var inheritedLocals: [AnyObject?] = []
  /// See `TaskID.heldEngine`.
  var heldEngine: UnsafeRawPointer?
  /// See `TaskID.zone`.
  var zone: Unmanaged<AnyObject>?
  /// The task whose parallel loop this thread helps with; nil in all other tasks.
  var leader: UnsafeMutablePointer<TaskContext>?

  static var current: UnsafeMutablePointer<TaskContext> {
    if let known = pthread_getspecific(key) { return known.assumingMemoryBound(to: TaskContext.self) }
    let context = UnsafeMutablePointer<TaskContext>.allocate(capacity: 1)
    context.initialize(to: TaskContext())
    pthread_setspecific(key, context)
    return context
  }

  /// The context of the calling thread's `leader`, or its own. It allocates nothing, so a signal handler may ask.
  static var existingLeader: UnsafeMutablePointer<TaskContext>? {
    pthread_getspecific(key).map { $0.assumingMemoryBound(to: TaskContext.self) }.map { $0.pointee.leader ?? $0 }
  }

  /// Runs `body` as another task on this thread.
  static func use<Value>(_ context: UnsafeMutablePointer<TaskContext>, _ body: () -> Value) -> Value {
    let own = current
    pthread_setspecific(key, context)
    defer { pthread_setspecific(key, own) }
    return body()
  }

  private static let key: pthread_key_t = {
    var key = pthread_key_t()
    pthread_key_create(&key) { context in
      guard let context = context?.assumingMemoryBound(to: TaskContext.self) else { return }
      context.deinitialize(count: 1)
      context.deallocate()
    }
    return key
  }()
}

/// Identifies a running task.
package struct TaskID: Hashable, Sendable {
  let address: UInt

  package static var current: TaskID { TaskID(address: UInt(bitPattern: TaskContext.current)) }

  /// The calling task, or for a helper of a parallel loop the task that runs the loop.
  package static var leader: TaskID {
    let context = TaskContext.current
    return TaskID(address: UInt(bitPattern: context.pointee.leader ?? context))
  }

  /// Whether the calling task runs the body of a parallel loop. Its own loops then use no other thread.
  package static var isInsideLoop: Bool { TaskContext.current.pointee.isInsideLoop }

  /// Whether the calling task, or the one whose loop it helps with, holds a `Monitor` or a `TaskLock` of shared data.
  static var holdsLock: Bool {
    let context = TaskContext.current
    return context.pointee.lockCount > 0 || context.pointee.leader?.pointee.lockCount ?? 0 > 0
  }

  /// A task-local address for the outermost stream engine that the calling task holds. It is set for each row, so it
  /// counts no references, unlike a `TaskLocal`.
  package static var heldEngine: UnsafeMutablePointer<UnsafeRawPointer?> {
    // The context lies on the heap, and never moves.
    withUnsafeMutablePointer(to: &TaskContext.current.pointee.heldEngine) { $0 }
  }

  /// The time zone of the calling task, which parallel loops and jobs inherit. As `heldEngine`, it counts no
  /// references, so the code that sets it keeps the object alive.
  package static var zone: UnsafeMutablePointer<Unmanaged<AnyObject>?> {
    withUnsafeMutablePointer(to: &TaskContext.current.pointee.zone) { $0 }
  }
}
