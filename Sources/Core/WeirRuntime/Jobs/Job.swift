import WeirHost
import WeirStorage
import WeirTables

/// A background job: a call that runs in its own session.
package final class Job: @unchecked Sendable {
  // Unchecked: what changes does so under the board's monitor; the cancellation is atomic.
  package enum State {
    case waiting, running
    case done(Parcel)
    case failed(ScriptError)
  }

  package let id: String
  /// Distinguishes jobs with equal ids.
  package let root: Wide
  /// Wall-clock time in nanoseconds.
  package let received: Int64
  fileprivate(set) package var started: Int64?
  fileprivate(set) package var ended: Int64?
  fileprivate(set) package var state = State.waiting
  /// Each with the time at which it came.
  fileprivate(set) package var messages: [String] = []
  fileprivate let cancellation = Cancellation()
  fileprivate let request: JobRequest
  private let rowOrigin = RowOrigin()
  /// Of the task that submitted it.
  private let inherited = InheritedValues()
  /// Threads of the job that wait: while there is one, another job takes this one's place among those at work.
  fileprivate var waitingThreads = 0
  /// The job whose end this one waits for.
  fileprivate var awaited: Job?
  /// Whether another job waits for the end of this one.
  fileprivate var isAwaited = false
  /// Whether a script has asked how the job ended.
  fileprivate var isSeen = false

  fileprivate var host: Host { request.call.host }

  fileprivate init(_ request: JobRequest, id: String, outcome: JobOutcome? = nil) {
    self.id = id
    self.request = request
    let host = request.call.host
    var random = host.entropy.makeRandom(for: "job")
    root = outcome?.root ?? Wide(low: random.next(), high: random.next())
    received = outcome?.received ?? host.clock.wallNanoseconds()
    guard let outcome else { return }
    started = outcome.started
    ended = outcome.ended
    messages = outcome.messages
    state = outcome.state
  }

  fileprivate func outcome(_ state: State, at time: Int64) -> JobOutcome {
    var outcome = JobOutcome()
    outcome.id = id
    outcome.root = root
    outcome.received = received
    outcome.started = started ?? time
    outcome.ended = time
    outcome.messages = messages
    outcome.state = state
    return outcome
  }

  package var description: String { request.description }
  package var priority: Int { request.priority }
  package var parallelism: Int { request.parallelism }
  package var user: String { request.call.factory.identity.user }
  /// Whether the user of the calling task may see and stop the job.
  package var isOfCaller: Bool { request.isOfCaller }

  package var isOver: Bool {
    switch state {
    case .waiting, .running: false
    case .done, .failed: true
    }
  }

  /// Marks the error of a finished job as seen by a script.
  package func see() { isSeen = isSeen || isOver }

  /// Lets the calling task wait for the rows of the job as for its own, if the job is over.
  package func handOverRows() { if isOver { rowOrigin.handOver() } }

  /// Whether following the jobs that wait for each other leads from this one to `other`.
  fileprivate func waits(for other: Job) -> Bool {
    var next = awaited
    while let job = next {
      if job === other { return true }
      next = job.awaited
    }
    return false
  }

  /// Asks the job to stop.
  package func cancel() { cancellation.request() }

  fileprivate func run(on board: JobBoard) -> State {
    // A job outlasts the round of the handler that has submitted it.
    inherited.whileAdopted { WriteRound.acting(in: nil) { rowOrigin.acting(isOwn: true) { begin(on: board) } } }
  }

  private func begin(on board: JobBoard) -> State {
    ShortageWait.leave()
    board.add("Start the job [\(id)]: \(description)", to: self)
    let state = call(on: board)
    if case .failed(let error) = board.canceledOrNot(self, state) {
      board.add(error.text, to: self)
    } else {
      board.add("The job is done.", to: self)
    }
    return state
  }

  private func call(on board: JobBoard) -> State {
    let session = request.call.factory.makeSession(
      at: board.site ?? Site(on: host), output: JobOutput(self, board), cancellation: cancellation)
    session.job = self
    let state: State
    do {
      try session.checkCancellation()
      state = .done(try acknowledging { try Parcel(try session.withinLimits { try request.call.run(in: session) }) })
    } catch { state = .failed(ScriptError(error, at: .none)) }
    if let whenOver = request.whenOver { report(state, to: whenOver, in: session, on: board) }
    return state
  }

  /// A success means that the writes of `body` are on the disk, as in the answer to a client.
  private func acknowledging<Value>(_ body: () throws -> Value) throws -> Value {
    try rowOrigin.writes.acknowledging(syncs: true, on: host, body)
  }

  /// Calls the callback of a finished job. Its errors are added to the job's messages.
  private func report(_ state: State, to callback: Parcel, in session: SessionContext, on board: JobBoard) {
    do {
      let (isDone, result): (Bool, Parcel)
      switch state {
      case .done(let value): (isDone, result) = (true, try value.copy())
      case .failed(let error): (isDone, result) = (false, try Parcel(.string(error.text)))
      case .waiting, .running: return
      }
      let arguments = [try Parcel(.string(id)), try Parcel(.string(description)), try Parcel(.bool(isDone)), result]
      try acknowledging { _ = try callback.called(with: arguments, in: session) }
    } catch {
      let failure = ScriptError(error, at: .none)
      board.add("onComplete: \(failure.text)", to: self)
      guard failure.kind != .interrupted else { return }
      // The callback was to tell somebody, so nobody else knows of either failure.
      var text = "weir: the `onComplete` of the job `\(id)` failed: \(failure.text)"
      if case .failed(let own) = state { text += "; the job itself failed: \(own.text)" }
      session.site.notices.report(ControlCharacters.escapedLine(text))
    }
  }
}

/// Stores the output of a job.
private final class JobOutput: OutputSink {
  private let job: Job
  private let board: JobBoard

  init(_ job: Job, _ board: JobBoard) {
    self.job = job
    self.board = board
  }

  func show(_ value: borrowing Cell, in session: SessionContext) {}
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) { board.add(text, to: job) }
}

/// The description of a job to submit.
package struct JobRequest: Sendable {
  package var call: PortableCall
  package var description: String
  package var priority = 4
  package var parallelism = 2
  /// Called at the end of the job with its id, description, success, and its value or error.
  package var whenOver: Parcel?
  /// Stores the results; nil for a job that ends with the process.
  package var store: (any JobStore)?

  package init(_ call: PortableCall, description: String) {
    self.call = call
    self.description = description
  }
}

/// The queue and the threads of background jobs. A limited number of jobs runs at a time, each on its own thread; jobs
/// with a higher priority start first.
package final class JobBoard: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  private let monitor = Monitor()
  private var jobs: [Job] = []
  private var byID: [String: Job] = [:]
  /// The last number added to each requested id that was taken, so that repeated submissions need no search.
  private var lastNumbers: [String: Int] = [:]
  private var queue: [Job] = []
  /// Threads that run jobs, without those whose jobs wait.
  private var workers = 0
  /// Threads of jobs that wait.
  private var waitingWorkers = 0
  /// Failed jobs whose errors no script has read, and that have no `whenOver`.
  private var failed: [Job] = []
  fileprivate weak var site: Site?

  private static let workersMax = 64
  /// A job that sleeps gives its place away as long as there are no more threads than these.
  private static let threadsMax = 512
  /// Jobs that are over and still known, so that a process that runs for months does not keep every result.
  private static let overMax = 4096

  package init() {}

  /// Starts or queues a job.
  /// - Parameter site: where the job runs.
  /// - Returns: the job id: the requested one, with a number added when it is taken.
  /// - Throws: `.io` when no thread can be started.
  package func submit(_ request: JobRequest, id: String, at site: Site) throws -> String {
    let job = monitor.withLock {
      self.site = site
      let job = Job(request, id: freeID(id))
      jobs.append(job)
      byID[job.id] = job
      let place = queue.firstIndex { $0.priority < job.priority } ?? queue.count
      queue.insert(job, at: place)
      forgetOldest()
      return job
    }
    do { try startWorker(job.host) } catch {
      monitor.withLock { forget(job) }
      throw error
    }
    return job.id
  }

  /// Adds a run that has finished in an earlier process.
  package func restore(_ outcome: JobOutcome, of request: JobRequest) {
    monitor.withLock {
      let job = Job(request, id: freeID(outcome.id), outcome: outcome)
      jobs.insert(job, at: jobs.lastIndex { $0.received <= job.received }.map { $0 + 1 } ?? 0)
      byID[job.id] = job
    }
  }

  /// Starts a thread for the next job of the queue, if there is one and not too many are at work.
  /// - Throws: `.io` when the system refuses the thread and no other will come to that job.
  private func startWorker(_ host: Host) throws {
    let isNeeded = monitor.withLock {
      guard !queue.isEmpty, workers < JobBoard.workersMax else { return false }
      workers += 1
      return true
    }
    guard isNeeded else { return }
    do {
      _ = try host.threads.start(name: "weir job", stackBytes: sessionStackBytes) { [self] in work(on: host) }
    } catch {
      try monitor.withLock {
        workers -= 1
        if workers == 0 { throw KernelError(.io, "a job cannot be started: \(error)") }
      }
    }
  }

  private func freeID(_ id: String) -> String {
    guard byID[id] != nil else { return id }
    var number = lastNumbers[id, default: 1] + 1
    while byID["\(id)_\(number)"] != nil { number += 1 }
    if lastNumbers.count > JobBoard.overMax { lastNumbers = [:] }
    lastNumbers[id] = number
    return "\(id)_\(number)"
  }

  private func forget(_ job: Job) {
    jobs.removeAll { $0 === job }
    queue.removeAll { $0 === job }
    byID[job.id] = nil
  }

  private func forgetOldest() {
    guard jobs.count > JobBoard.overMax, let oldest = jobs.first(where: { $0.isOver }) else { return }
    forget(oldest)
  }

  private func work(on host: Host) {
    while let job = nextJob(for: host) {
      let state = canceledOrNot(job, job.run(on: self))
      let end = job.host.clock.wallNanoseconds()
      job.request.store?.record(monitor.withLock { job.outcome(state, at: end) }, of: job.request)
      monitor.withLock {
        job.state = state
        job.ended = end
        noteFailure(of: job)
        monitor.wakeAll()
      }
    }
  }

  private func noteFailure(of job: Job) {
    guard case .failed(let error) = job.state, error.kind != .interrupted, job.request.whenOver == nil else { return }
    if failed.count == JobBoard.overMax { failed.removeFirst() }
    failed.append(job)
  }

  /// Failed jobs whose errors no script has seen, in the order of their ends; each is given once.
  package func takeUnseenFailures() -> [(id: String, error: ScriptError)] {
    monitor.withLock {
      defer { failed = [] }
      return failed.compactMap { job in
        guard !job.isSeen, case .failed(let error) = job.state else { return nil }
        return (job.id, error)
      }
    }
  }

  /// A job that was stopped tells so alike, whether it ran or waited.
  fileprivate func canceledOrNot(_ job: Job, _ state: Job.State) -> Job.State {
    guard case .failed(let error) = state, error.kind == .interrupted else { return state }
    // The error of a time limit names the limit.
    if job.request.call.factory.restriction != nil, !job.cancellation.isRequested { return state }
    return canceled(job)
  }

  private func canceled(_ job: Job) -> Job.State {
    .failed(ScriptError(.interrupted, "The job [\(job.id)] was canceled.", at: .none))
  }

  private func nextJob(for host: Host) -> Job? {
    monitor.withLock {
      // Jobs that waited may have come back meanwhile.
      guard workers <= JobBoard.workersMax, let place = nextPlace(for: host) else {
        workers -= 1
        monitor.wakeAll()
        return nil
      }
      let job = queue.remove(at: place)
      job.state = .running
      job.started = job.host.clock.wallNanoseconds()
      return job
    }
  }

  /// The next job for a thread of `host`: a job in simulated time takes no other thread.
  private func nextPlace(for host: Host) -> Int? {
    guard !queue.isEmpty else { return nil }
    let isFit = { (job: Job) in job.host.threads === host.threads }
    return isFit(queue[nextPlace]) ? nextPlace : queue.firstIndex(where: isFit)
  }

  /// Where the next job stands in the queue, which is not empty.
  ///
  /// While jobs wait, it is one that another job waits for, or else the last that came: most likely one that a job
  /// which waits has submitted. In the order of their coming, more and more jobs would begin and wait.
  private var nextPlace: Int {
    guard waitingWorkers > 0 else { return 0 }
    if let awaited = queue.firstIndex(where: \.isAwaited) { return awaited }
    return (queue.firstIndex { $0.priority < queue[0].priority } ?? queue.count) - 1
  }

  fileprivate func add(_ text: String, to job: Job) {
    let line = "\(JobBoard.timeText(job.host.clock.localNanoseconds())) \(text)"
    monitor.withLock { job.messages.append(line) }
  }

  /// `2018-06-16 10:44:34.066064`
  private static func timeText(_ nanoseconds: Int64) -> String {
    let words = TemporalText.format(nanoseconds, .nanotimestamp).split(separator: "T")
    return words[0].split(separator: ".").joined(separator: "-") + " " + words[1].dropLast(3)
  }

  // MARK: Looking at jobs

  /// Calls `body` with a job while its state is locked.
  /// - Throws: `.name` when there is no such job, `.value` for the job of another user.
  package func withJob<Result>(_ id: String, _ body: (Job) throws -> Result) throws -> Result {
    try monitor.withLock {
      guard let job = byID[id] else { throw KernelError(.name, "The job [\(id)] doesn't exist.") }
      try job.request.requireCaller(id: id)
      return try body(job)
    }
  }

  /// Calls `body` with the last `count` submitted jobs, in order.
  package func withLastJobs<Result>(_ count: Int, _ body: ([Job]) throws -> Result) throws -> Result {
    try monitor.withLock { try body(jobs.suffix(count)) }
  }

  // MARK: Jobs that wait

  /// Runs `body`, which waits. Another job may run in the meantime.
  /// - Parameter session: the waiting session; nothing changes when it belongs to no job.
  /// - Throws: what `body` throws.
  package func whileSleeping(_ session: SessionContext, _ body: () throws -> Void) throws {
    guard let job = session.job, monitor.withLock({ workers + waitingWorkers < JobBoard.threadsMax }) else {
      return try body()
    }
    try withPlaceGiven(away: job, for: nil, body)
  }

  /// - Parameter awaited: the job that is waited for.
  /// - Throws: `.value` when `awaited` waits for `job`; `.io` when the system refuses a thread that is needed; what
  ///   `body` throws.
  private func withPlaceGiven<Result: ~Copyable>(
    away job: Job, for awaited: Job?, _ body: () throws -> Result
  ) throws -> Result {
    try monitor.withLock {
      if let awaited, awaited === job || awaited.waits(for: job) {
        throw KernelError.value("the job [\(awaited.id)] waits for this one")
      }
      job.awaited = awaited
      awaited?.isAwaited = true
      job.waitingThreads += 1
      guard job.waitingThreads == 1 else { return }
      workers -= 1
      waitingWorkers += 1
    }
    defer {
      monitor.withLock {
        job.awaited = nil
        job.waitingThreads -= 1
        if job.waitingThreads == 0 {
          workers += 1
          waitingWorkers -= 1
        }
      }
    }
    do { try startWorker(job.host) } catch {
      // Any other job of the queue is taken when this one has ended.
      if let awaited, monitor.withLock({ queue.contains { $0 === awaited } }) { throw error }
    }
    return try body()
  }

  /// The result of a job, copied into `session`.
  /// - Parameter waits: whether to wait for the end of the job.
  /// - Throws: the error of the job; `.value` when the job runs and `waits` is false, and when a job waits for itself;
  ///   `.interrupted` while waiting.
  package func result(of id: String, waits: Bool, in session: SessionContext) throws -> Cell {
    if waits, session.timeSeries?.areHeldByThisTask == true, try !withJob(id, { $0.isOver }) {
      throw KernelError.unsupported("a function in a query on time-series tables cannot wait for a job")
    }
    guard waits, let waiting = session.job else { return try end(of: id, waits: waits, in: session) }
    return try withPlaceGiven(away: waiting, for: try withJob(id) { $0 }) { try end(of: id, waits: true, in: session) }
  }

  private func end(of id: String, waits: Bool, in session: SessionContext) throws -> Cell {
    // The job may run in simulated time, which passes only while somebody there waits.
    try withJob(id) { $0.host }.threads.asTask { try awaitEnd(of: id, waits: waits, in: session) }
  }

  private func awaitEnd(of id: String, waits: Bool, in session: SessionContext) throws -> Cell {
    while true {
      try session.checkCancellation()
      let parcel: Parcel? = try withJob(id) { job in
        job.see()
        job.handOverRows()
        switch job.state {
        case .done(let parcel): return parcel
        case .failed(var error):
          // The interruption of a job must not stop its reader.
          if error.kind == .interrupted { throw KernelError.value(error.text) }
          // The reader's own statement has no input to read again, and lacks no table.
          switch error.cause {
          case .changedInput, .missing: error.cause = nil
          default: break
          }
          throw error.leaving("getJobReturn")
        case .waiting, .running:
          guard waits else { throw KernelError.value("The job [\(id)] is not complete yet.") }
          try Interruption.explaining { () throws(WaitFailure) in try monitor.waitInterruptibly(for: "the job [\(id)]")
          }
          return nil
        }
      }
      // A copy: the job keeps its value for later calls.
      if let parcel { return try parcel.copy().unpack(in: session) }
    }
  }

  /// Stops a running job, or removes it from the queue.
  package func cancel(_ id: String) throws {
    try withJob(id) { job in
      job.cancel()
      guard case .waiting = job.state else { return }
      queue.removeAll { $0 === job }
      job.state = canceled(job)
      job.ended = job.host.clock.wallNanoseconds()
      monitor.wakeAll()
    }
  }

  /// Waits until all jobs are finished.
  /// - Parameters:
  ///   - host: with the time of the person at the terminal. That of the jobs may be simulated, and pass at once.
  ///   - notice: called once with the names of the jobs that take longer than this person may expect.
  /// - Throws: `.interrupted` when the task was asked to stop; `.value` for a deadlock in a simulation.
  package func drain(watchedOn host: Host, _ notice: @escaping @Sendable ([String]) -> Void) throws {
    guard monitor.withLock({ jobs.contains { !$0.isOver } }) else { return try awaitEnds() }
    let watch = JobWatch()
    // Without a thread there is no notice.
    let thread = try? host.threads.start(name: "weir notice", stackBytes: 1 << 18) { [self] in
      if watch.isLong { notice(monitor.withLock { jobs.filter { !$0.isOver }.map(\.id) }) }
    }
    defer {
      watch.end()
      thread?.join()
    }
    for host in monitor.withLock({ jobs.filter { !$0.isOver }.map(\.host) }) where host.isSimulated {
      try host.threads.asTask { try awaitEnds() }
    }
    try awaitEnds()
  }

  /// Waits for the jobs until a deadline or an interruption, and stops those that are left.
  /// - Returns: the ids of the stopped jobs.
  func stopAll(after deadline: Deadline) -> [String] {
    // The result names the jobs that an interrupted wait leaves.
    try? awaitEnds(until: deadline)
    let late = monitor.withLock { jobs.filter { !$0.isOver }.map(\.id) }
    cancelAll()
    // A job may append rows until it sees the request.
    if !late.isEmpty { try? awaitEnds(until: Deadline(milliseconds: 1000)) }
    return late
  }

  private func awaitEnds(until deadline: Deadline = .never) throws {
    try monitor.withLock {
      while workers + waitingWorkers > 0 || jobs.contains(where: { !$0.isOver }), !deadline.isOver {
        try Interruption.explaining { () throws(WaitFailure) in
          try monitor.waitInterruptibly(for: "the end of all jobs", until: deadline)
        }
      }
    }
  }

  /// Asks all jobs to stop.
  package func cancelAll() { for job in monitor.withLock({ jobs.filter { !$0.isOver } }) { job.cancel() } }

  /// Frees the arguments and results of the jobs that are over.
  func removeFinished() {
    // Released after the lock, because a result may free much memory.
    let finished = monitor.withLock {
      let finished = jobs.filter(\.isOver)
      jobs.removeAll(where: \.isOver)
      for job in finished { byID[job.id] = nil }
      return finished
    }
    withExtendedLifetime(finished) {}
  }
}

/// Tells whether a wait takes longer than a person may expect.
private final class JobWatch: @unchecked Sendable {
  // Unchecked: what changes is read and written under the monitor.
  private let monitor = Monitor()
  private var isOver = false

  private static let patienceMilliseconds = 3_000

  /// Returns at the end of the wait, or when it has become long.
  var isLong: Bool {
    let deadline = Deadline(milliseconds: JobWatch.patienceMilliseconds)
    return monitor.withLock {
      while !isOver, !deadline.isOver { monitor.wait(until: deadline) }
      return !isOver
    }
  }

  func end() {
    monitor.withLock {
      isOver = true
      monitor.wakeAll()
    }
  }
}
