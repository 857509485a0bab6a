import Synchronization
import WeirRuntime

/// Gives the callers of one session their turns, in the order of their calls, on a thread of `BlockingWork`.
final class SessionQueue: @unchecked Sendable {
  // Unchecked: only the thread that serves the queue uses `session`, and `state` guards the turns.

  /// Resumes a caller. It gets the session, or the reason why the turn does not come.
  private typealias Work = @Sendable (Result<Session, any Error>) -> Void

  private final class Turn: @unchecked Sendable {
    var work: Work?
    var isCancelled = false
  }

  private struct State {
    var waiting: [Turn] = []
    /// The turns that end the session. They are never refused, and the last one runs first.
    var endings: [Turn] = []
    /// The turn that a cancellation stops; never one of `endings`.
    var running: Turn?
    var isServed = false
    var isClosed = false
  }

  private var session: Session?
  private let cancellation: Cancellation
  private let home: String?
  private let state = Mutex(State())

  private static var closed: WeirError { WeirError(.runtime, "the session is closed") }

  init(_ session: Session) {
    self.session = session
    cancellation = session.context.cancellation
    home = session.context.site.settings.home
  }

  func perform<Output: Sendable>(_ body: @escaping @Sendable (Session) throws -> Output) async throws -> Output {
    let turn = Turn()
    return try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        enqueue(turn) { session in
          let result = Result { try self.run(body, in: try session.get(), turn) }
          // The turn ends before its caller goes on, who may close the session at once.
          self.state.withLock { if $0.running === turn { $0.running = nil } }
          continuation.resume(with: result)
        }
      }
    } onCancel: {
      cancel(turn)
    }
  }

  /// Stops the running turn, refuses the waiting ones, and closes the session.
  func close() async {
    let refused = state.withLock { state in
      state.isClosed = true
      if state.running != nil { cancellation.request() }
      return exchange(&state.waiting, with: [])
    }
    for turn in refused { turn.work.take()?(.failure(Self.closed)) }
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      let turn = Turn()
      turn.work = { [self] _ in
        session?.close()
        continuation.resume()
      }
      if state.withLock({ add(turn, to: &$0, isLast: true) }) { BlockingWork.startOrRun { self.serve() } }
    }
  }

  /// Lets go of the session on another thread, because the end of its workspace may wait.
  func release() {
    // A turn holds the session while it runs, so the next one reports the release.
    let (turn, report) = (Turn(), Turn())
    turn.work = { [self] _ in session = nil }
    report.work = { [home] _ in PendingReleases.shared.end(home) }
    PendingReleases.shared.begin(home)
    let needsThread = state.withLock { state in
      state.endings.append(report)
      return add(turn, to: &state, isLast: true)
    }
    if needsThread { BlockingWork.startOrRun { self.serve() } }
  }

  private func run<Output>(_ body: (Session) throws -> Output, in session: Session, _ turn: Turn) throws -> Output {
    let result = try session.run {
      Result {
        // `run` has reset the cancellation, and with it a request that came just before.
        if let refusal = state.withLock({ refusal(of: turn, $0) }) { throw refusal }
        return try body(session)
      }
    }
    if case .failure(let error as WeirError) = result, error.code == .interrupted,
      state.withLock({ _ in turn.isCancelled })
    {
      throw CancellationError()
    }
    return try result.get()
  }

  private func refusal(of turn: Turn, _ state: State) -> (any Error)? {
    turn.isCancelled ? CancellationError() : state.isClosed ? Self.closed : nil
  }

  private func enqueue(_ turn: Turn, _ work: @escaping Work) {
    do {
      let needsThread = try state.withLock { state in
        if let refusal = refusal(of: turn, state) { throw refusal }
        turn.work = work
        return add(turn, to: &state, isLast: false)
      }
      if needsThread { BlockingWork.startOrRun { self.serve() } }
    } catch { work(.failure(error)) }
  }

  /// - Returns: whether the caller has to start a thread.
  private func add(_ turn: Turn, to state: inout State, isLast: Bool) -> Bool {
    if isLast { state.endings.append(turn) } else { state.waiting.append(turn) }
    return !exchange(&state.isServed, with: true)
  }

  private func cancel(_ turn: Turn) {
    let work = state.withLock { state -> Work? in
      turn.isCancelled = true
      if state.running === turn { cancellation.request() }
      guard let index = state.waiting.firstIndex(where: { $0 === turn }) else { return nil }
      return state.waiting.remove(at: index).work.take()
    }
    work?(.failure(CancellationError()))
  }

  private func serve() {
    while let work = state.withLock({ next(&$0) }) { work(session.map { .success($0) } ?? .failure(Self.closed)) }
  }

  private func next(_ state: inout State) -> Work? {
    state.running = state.waiting.isEmpty ? nil : state.waiting.removeFirst()
    let turn: Turn? = state.running ?? state.endings.popLast()
    state.isServed = turn != nil
    return turn?.work.take()
  }
}
