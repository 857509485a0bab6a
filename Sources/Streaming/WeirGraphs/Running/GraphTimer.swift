import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// A task that repeats an action after a pause: the function of `timerEngine`, or a checkpoint.
final class GraphTimer: HeapObject, TextRepresentable, @unchecked Sendable {
  // Unchecked: the monitor guards the variables, and only the task calls `action`.

  let name: String
  private let action: () throws -> Void
  private let cancellation: Cancellation
  /// The graph that has created the timer.
  private let owner: PipelineOwner? = PipelineOwner.ofTask
  private let monitor: Monitor = Monitor()
  private var pauseMilliseconds: Int
  /// Nil while the timer is stopped.
  private var deadline: Deadline?
  private var isEnding: Bool = false
  private var task: (any RunningThread)?
  private var failure: String?

  /// - Parameter cancellation: stops the action.
  init(_ name: String, every pauseMilliseconds: Int, cancellation: Cancellation, _ action: @escaping () throws -> Void)
  {
    self.name = name
    self.pauseMilliseconds = pauseMilliseconds
    self.cancellation = cancellation
    self.action = action
  }

  var displayText: String { "<TimerEngine \(name)>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  /// The error of the last run; nil if it has succeeded.
  var lastError: String? { monitor.withLock { failure } }

  func start(at site: Site) throws {
    resume()
    let notify: @Sendable (String) -> Void = site.settings.notify
    do {
      let started: any RunningThread = try site.host.threads.start(name: "weir graph", stackBytes: sessionStackBytes) {
        while self.awaitTurn() { self.run(notify) }
      }
      monitor.withLock { task = started }
    } catch { throw KernelError(.io, "a thread for \(name) cannot be started: \(error)") }
  }

  func resume(every milliseconds: Int? = nil) {
    monitor.withLock {
      pauseMilliseconds = milliseconds ?? pauseMilliseconds
      deadline = Deadline(milliseconds: pauseMilliseconds)
      monitor.wakeAll()
    }
  }

  /// Sets the pause after the running action.
  func delay(to milliseconds: Int) { monitor.withLock { pauseMilliseconds = milliseconds } }

  func pause() { monitor.withLock { deadline = nil } }

  /// Stops an action that is under way, and waits for the task if `waits` is true.
  func end(waits: Bool = true) {
    let running: (any RunningThread)? = monitor.withLock {
      isEnding = true
      monitor.wakeAll()
      return task.take()
    }
    cancellation.request()
    if waits { running?.join() }
  }

  private func awaitTurn() -> Bool {
    monitor.withLock {
      while !isEnding, deadline?.isOver != true { monitor.wait(until: deadline ?? .never) }
      return !isEnding
    }
  }

  private func run(_ notify: (String) -> Void) {
    var text: String?
    do { if let owner { try owner.acting(action) } else { try action() } } catch {
      text = ScriptError(error, at: .none).text
    }
    let isFirst: Bool = monitor.withLock {
      if deadline != nil { deadline = Deadline(milliseconds: pauseMilliseconds) }
      return !isEnding && exchange(&failure, with: text) == nil
    }
    if let text, isFirst { notify("weir: the timer \(name) failed: \(text)") }
  }
}
