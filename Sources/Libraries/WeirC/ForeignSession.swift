import Synchronization
import Weir
import WeirAnalytics
import WeirArrow
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// A `weir_task`: one use of a session.
final class ForeignTask: ForeignObject, @unchecked Sendable {
  // Unchecked: the monitor of the session guards the variables.
  typealias Work = (Session) throws -> ForeignValue?

  let session: ForeignSession?
  fileprivate var work: Work?
  fileprivate var isCancelled = false
  /// Whether it was a short statement when it started.
  fileprivate var isShort: Bool = false
  /// Set if it has run on its caller's thread, and only its notices are left.
  fileprivate var computed: (outcome: Result<ForeignValue?, any Error>, notices: HeldNotices)?
  fileprivate(set) var outcome: Result<ForeignValue?, any Error>?

  fileprivate init(_ session: ForeignSession, _ work: @escaping Work) { (self.session, self.work) = (session, work) }

  /// A task that could not start.
  init(failing error: any Error, in session: ForeignSession?) {
    (self.session, outcome, isRefused) = (session, .failure(error), true)
  }

  private var isRefused = false

  /// - Returns: whether the task is done.
  func wait(until deadline: Deadline) -> Bool { isRefused || session?.wait(for: self, until: deadline) == true }

  func cancel() { if !isRefused { session?.cancel(self) } }
}

/// A `weir_session`: a `Session` on a thread of its own, which has the stack of the command and runs tasks in order.
/// A short statement runs on its caller's thread, because waking the other one would take longer.
final class ForeignSession: ForeignObject, @unchecked Sendable {
  // Unchecked: the monitor guards the variables, but `session`, which only the thread of `running` uses.
  let lastError = Mutex<ForeignError?>(nil)
  /// See `weir_set_busy_timeout`.
  let busyTimeout: Mutex<BusyTimeout> = Mutex(BusyTimeout(milliseconds: 0))
  /// See `weir_store_tables`.
  let storesTables: Atomic<Bool> = Atomic(false)
  /// See `weir_set_temporary_home`.
  let hasTemporaryHome: Atomic<Bool> = Atomic(false)
  /// Marks the values that come from this session.
  let origin = ForeignOrigin()
  let drain: WorkspaceDrain
  let rowOrigin: RowOrigin
  private let zone: SessionZone
  /// The session's policy, as the last task has left it.
  let policy = Mutex<SessionPolicy?>(nil)
  /// The losses of imports on other threads, which the next task passes to the session.
  private let importLosses = Mutex<Set<ImportLoss>>([])
  private let processID = SystemProcess.id
  private let cancellation: Cancellation
  private let notices: NoticeChannel
  /// Only `init` writes it.
  private weak var site: Site?
  private let monitor = Monitor()
  private var session: Session?
  private var workspace: ForeignWorkspace?
  private var waiting: [ForeignTask] = []
  private var running: ForeignTask?
  /// Whether the last task was a short statement. After any other, a statement may wait for the handlers of its rows.
  private var isSettled: Bool = false
  private var isClosed = false
  private var hasEnded = false

  private static let ofThread = TaskLocal<ForeignSession>()
  /// Waking a thread takes about this long, and a short script less.
  private static let attentionNanoseconds: Int64 = 50_000
  private static let closed = KernelError(.runtime, "the session is closed")

  init(in workspace: ForeignWorkspace, parent: ForeignSession?) throws {
    guard let shared = workspace.workspace else { throw ForeignSession.closed }
    let session = Session(in: shared, output: workspace.print)
    (self.session, self.workspace, cancellation) = (session, workspace, session.context.cancellation)
    notices = session.context.notices
    rowOrigin = session.context.rowOrigin
    drain = workspace.drain
    site = shared.site
    hasTemporaryHome.store(workspace.isHomeTemporary, ordering: .relaxed)
    zone = session.context.zone
    if let parent { zone.follow(parent.zone) }
    let inheritedPolicy: SessionPolicy? = parent?.policy.withLock { $0 }
    session.context.policy = inheritedPolicy
    policy.withLock { $0 = inheritedPolicy }
    _ = try Host.system.threads.start(name: "weir session", stackBytes: sessionStackBytes) { self.serve() }
  }

  /// Whether this is a forked child, which has neither the session's thread nor a usable monitor.
  private var isInherited: Bool { processID != SystemProcess.id }

  /// Whether the calling thread works for the running task: helpers of a session share its cancellation.
  var isInTask: Bool {
    ForeignSession.ofThread.value === self || SessionContext.ofTask.value?.cancellation === cancellation
  }

  private func checkProcess() throws {
    guard isInherited else { return }
    throw KernelError(.runtime, "the session was opened before a fork and belongs to the parent; open a new one")
  }

  /// - Throws: `.runtime` when the session is closed or inherited.
  func openWorkspace() throws -> ForeignWorkspace {
    try checkProcess()
    guard let workspace = monitor.withLock({ isClosed ? nil : workspace }) else { throw ForeignSession.closed }
    return workspace
  }

  /// Runs an import of Arrow data for this session, on the calling thread. It works for a closed session too, because
  /// its functions may still be called.
  /// - Parameter hasExactForm: whether the value keeps what it loses, so that a parameter has it.
  func importing<Result>(hasExactForm: Bool = false, _ body: (ArrowTimes) throws -> Result) throws -> Result {
    try checkProcess()
    let site: Site? = self.site
    let times = ArrowTimes(zone: zone, isProposal: hasExactForm) { site?.notifyOnce([$0]) }
    return try notices.actingByDefault {
      guard !hasExactForm else { return try body(times) }
      return try SessionZone.ofTask.withValue(zone) {
        try body(times.noting { loss in self.importLosses.withLock { _ = $0.insert(loss) } })
      }
    }
  }

  /// Queues a task. One that comes from a function of the running script is run at once.
  /// - Parameter isShort: asked while the session is idle. A short task may have ended when this returns.
  @inline(never)
  func start(isShort: ((Session) -> Bool)? = nil, _ work: @escaping ForeignTask.Work) throws -> ForeignTask {
    try checkProcess()
    let task = ForeignTask(self, work)
    let isNested = ForeignSession.ofThread.value === self
    guard isNested || !isInTask else {
      throw KernelError(.runtime, "a function cannot call its session from a parallel loop of that session")
    }
    // Inside a callback, the thread has the state of another session's task.
    let mayRunHere: Bool = isShort != nil && SessionContext.ofTask.value == nil && CallbackGate.current.value == nil
    let isClaimed: Bool = try monitor.withLock {
      guard !isClosed else { throw ForeignSession.closed }
      guard !isNested else { return false }
      if mayRunHere, running == nil, waiting.isEmpty {
        running = task
        return true
      }
      waiting.append(task)
      monitor.wakeAll()
      return false
    }
    if isNested {
      perform(task)
    } else if isClaimed, let isShort {
      runIfShort(task, isShort)
    }
    return task
  }

  /// Runs a task on the calling thread, or else passes it to the session's thread.
  /// - Precondition: the calling thread has made it the running task.
  private func runIfShort(_ task: ForeignTask, _ isShort: (Session) -> Bool) {
    task.isShort = session.map(isShort) == true
    var computed: (outcome: Result<ForeignValue?, any Error>, notices: HeldNotices)?
    if task.isShort, isSettled {
      let notices: HeldNotices = HeldNotices()
      let outcome: Result<ForeignValue?, any Error> = HeldNotices.ofThread.withValue(notices) { compute(task) }
      if notices.isEmpty { return finish(task, outcome, isAwaited: false) }
      computed = (outcome, notices)
    }
    monitor.withLock {
      task.computed = computed
      running = nil
      waiting.insert(task, at: 0)
      monitor.wakeAll()
    }
  }

  fileprivate func wait(for task: ForeignTask, until deadline: Deadline) -> Bool {
    monitor.withLock {
      while task.outcome == nil, !deadline.isOver {
        // A function of a script that is stopped must not go on waiting for another session.
        if StopFlag.isRaised { stop(task) }
        guard task.outcome == nil else { break }
        monitor.waitAttentively(
          until: min(deadline, Deadline(milliseconds: 50)), attention: ForeignSession.attentionNanoseconds)
      }
      return task.outcome != nil
    }
  }

  func isOverdue(_ task: ForeignTask) -> Bool {
    !isInherited && monitor.withLock { task === running && cancellation.hasExpired }
  }

  /// - Parameter task: nil for the one that runs; in a closed session, for the wait at the end of the workspace.
  func cancel(_ task: ForeignTask?) {
    guard !isInherited else { return }
    monitor.withLock {
      if task == nil, isClosed, !hasEnded { drain.cancellation.request() }
      if let task = task ?? running { stop(task) }
    }
  }

  private func stop(_ task: ForeignTask, with error: KernelError = Interruption.error) {
    task.isCancelled = true
    if task === running { cancellation.request() }
    guard task.computed == nil, let index = waiting.firstIndex(where: { $0 === task }) else { return }
    waiting.remove(at: index)
    (task.work, task.outcome) = (nil, .failure(error))
    monitor.wakeAll()
  }

  /// - Returns: whether the session has ended.
  func shutDown(waitingUntil deadline: Deadline) -> Bool {
    guard !isInherited else { return true }
    return monitor.withLock {
      isClosed = true
      for task in waiting + [running].compactMap({ $0 }) { stop(task, with: ForeignSession.closed) }
      monitor.wakeAll()
      while !hasEnded, !deadline.isOver { monitor.wait(until: min(deadline, Deadline(milliseconds: 1000))) }
      return hasEnded
    }
  }

  private func serve() {
    ForeignSession.ofThread.withValue(self) { while let task = nextTask() { perform(task) } }
    session?.close()
    session = nil
    // The end of a workspace waits for callbacks, which may take the monitor.
    withExtendedLifetime(monitor.withLock { workspace.take() }) {}
    monitor.withLock {
      hasEnded = true
      monitor.wakeAll()
    }
  }

  private func nextTask() -> ForeignTask? {
    monitor.withLock {
      while running != nil || waiting.isEmpty && !isClosed {
        monitor.waitAttentively(until: .never, attention: ForeignSession.attentionNanoseconds)
      }
      running = waiting.isEmpty ? nil : waiting.removeFirst()
      return running
    }
  }

  private func perform(_ task: ForeignTask) {
    task.computed?.notices.deliver()
    finish(task, task.computed?.outcome ?? compute(task), isAwaited: true)
  }

  private func compute(_ task: ForeignTask) -> Result<ForeignValue?, any Error> {
    let outcome = Result<ForeignValue?, any Error> {
      guard let session, let work = task.work.take() else { throw ForeignSession.closed }
      return try session.run {
        // `run` has reset the cancellation, and with it a request that came just before.
        guard !monitor.withLock({ task.isCancelled }) else { throw Interruption.error }
        for loss in importLosses.withLock({ exchange(&$0, with: []) }) { session.context.importObserver?.note(loss) }
        session.context.hasTemporaryHome = hasTemporaryHome.load(ordering: .relaxed)
        if storesTables.load(ordering: .relaxed), !session.context.storesTables, !session.context.hasTemporaryHome {
          try session.context.storeTables()
        }
        return try BusyTimeout.ofTask.withValue(busyTimeout.withLock { $0 }) { try work(session) }
      }
    }
    zone.confirmProposal()
    if let context = session?.context { policy.withLock { $0 = context.restriction } }
    return outcome
  }

  /// - Parameter isAwaited: whether another thread may wait for the task.
  private func finish(_ task: ForeignTask, _ outcome: Result<ForeignValue?, any Error>, isAwaited: Bool) {
    monitor.withLock {
      task.outcome = outcome
      if case .success = outcome { isSettled = task.isShort } else { isSettled = false }
      if running === task { running = nil }
      if isAwaited || isClosed || !waiting.isEmpty { monitor.wakeAll() }
    }
  }
}
