import WeirHost
import WeirRuntime
import WeirSeries
import WeirStreams
import WeirTables

/// An interpreter with its own variables, functions and tables. Use a session from one thread at a time. A process can
/// have any number of sessions, which share nothing unless they are in one `Workspace`.
///
/// ```swift
/// let session = Session()
/// let total = try session.evaluate("sum(1..10)")
/// print(total?.description ?? "")  // 55
/// ```
///
/// A session ends when nobody holds it any more, or with `close()`. A `Workspace` ends with its last session.
public final class Session {
  package let context: SessionContext
  private let collector: LastValueSink
  /// Nil for a closed session. Plans may refer to tables, so they are released before the workspace.
  private(set) var workspace: Workspace? { willSet { context.forgetPlans() } }
  /// How many scripts and calls run, one within the other.
  private var runCount = 0
  /// The subscriptions of `subscribe`, which end with `close`.
  var feeds: [RowFeed] = []

  /// A session that uses the machine's clock, disk and threads.
  /// - Parameter output: called for each `print` of a script, on its thread. The text may have several lines, and no
  ///   newline at its end. What subscription handlers print goes to the `messages` of the workspace.
  public convenience init(output: @escaping (String) -> Void = { print($0) }) {
    self.init(workspace: Workspace(), output: output)
  }

  /// A session that shares tables and jobs with the others of a workspace: they can use what one of them shares by
  /// `share t as name`. Each may run on a thread of its own.
  public convenience init(in workspace: Workspace, output: @escaping (String) -> Void = { print($0) }) {
    self.init(workspace: workspace, output: output)
  }

  /// A session in the workspace of `other`, with its time zone and its policy; beside a closed session it is closed
  /// too. To make it on another thread, hand over a `Workspace`.
  public convenience init(beside other: Session, output: @escaping (String) -> Void = { print($0) }) {
    self.init(workspace: other.workspace ?? Workspace(), output: output)
    context.zone.follow(other.context.zone)
    context.policy = other.context.restriction
    if other.workspace == nil { close() }
  }

  private init(workspace: Workspace, output: @escaping (String) -> Void) {
    self.workspace = workspace
    collector = LastValueSink(output: output)
    context = SessionFactory(catalog: LanguageCatalog.functions, moduleDirectories: workspace.moduleDirectories)
      .makeSession(at: workspace.site, output: collector)
  }

  deinit {
    context.forgetPlans()
    workspace?.didRelease(context)
  }

  /// Runs a script and gives the value of its last expression statement; nil when there is none.
  ///
  /// A script with syntax errors does not run at all. Variables and functions stay defined for later scripts, which do
  /// not change the returned value.
  /// - Parameters:
  ///   - name: the name of the script in error messages.
  ///   - timeLimit: a script that takes longer stops with an error of kind `interrupted`, as by `cancel()`.
  /// - Throws: `WeirError`.
  @discardableResult
  public func evaluate(_ script: String, name: String = "script", timeLimit: Swift.Duration? = nil) throws -> Value? {
    try values(timeLimit: timeLimit) { try context.runRequest(script, name: name) }.last
  }

  /// Runs a script, and gives the value of its last statement; nil when that has none.
  /// - Parameter show: gets the values of the statements before the last, in order with the printed lines.
  package func valueOfLastStatement(_ script: String, name: String, show: ((Value) -> Void)? = nil) throws -> Value? {
    try valueOfLastStatement(show: show) { try context.runRequest(script, name: name) }
  }

  /// Runs a cell of a notebook. All cells of a session count as one file that is read again.
  package func runCell(_ body: () throws -> Value?) rethrows -> Value? {
    try ScriptReading.current.withValue(ScriptReading(path: "cells of session \(context.number)"), body)
  }

  /// Runs `script`, and gives the value of its last statement.
  func valueOfLastStatement(show: ((Value) -> Void)? = nil, _ script: () throws -> Void) throws -> Value? {
    let values = try values(timeLimit: nil, show: show, script)
    return values.statementsSinceLast == 1 ? values.last : nil
  }

  private func values(
    timeLimit: Swift.Duration?, show: ((Value) -> Void)? = nil, _ script: () throws -> Void
  ) throws -> LastValueSink.Values {
    // The output of a script may evaluate another one.
    let outer = collector.values
    collector.values = LastValueSink.Values(show: show)
    // A statement that has failed, or a call, has no end of its own.
    collector.selected.endStatement()
    defer { collector.values = outer }
    return try run(timeLimit) {
      do { try script() } catch {
        collector.passOn()
        throw error
      }
      return collector.values
    }
  }

  /// Runs `body`, in which the session computes. The outermost call returns when its rows are in their files.
  /// - Throws: `WeirError`.
  package func run<Result>(_ timeLimit: Swift.Duration? = nil, _ body: () throws -> Result) throws -> Result {
    guard workspace != nil else { throw WeirError(kind: "runtime", message: "the session is closed") }
    // A request to stop is meant for the outermost script, and for all within it.
    if runCount == 0 { context.cancellation.reset() }
    runCount += 1
    defer {
      runCount -= 1
      if workspace == nil { release() }
    }
    func work() throws -> Result {
      try context.withinLimits {
        try TimeLimit.watching(timeLimit, context.cancellation, on: context.host) {
          guard let caller = SessionContext.ofTask.value, caller !== context else { return try body() }
          return try caller.cancellation.whileFollowed(by: context.cancellation, body)
        }
      }
    }
    do {
      guard runCount == 1 else { return try work() }
      return try context.rowOrigin.writes.acknowledging(syncs: false, on: context.host, work)
    } catch { throw error as? WeirError ?? WeirError(context.explainingExpiry(error), in: context) }
  }

  /// Ends the session: a running script stops, and variables and functions are gone. Later calls throw a `WeirError` of
  /// kind `runtime`. A sequence of `subscribe` ends after the rows that the session has written, also those that wait
  /// for the batch of a handler. If a handler makes no progress with them for `closeWaitSeconds`, the sequence ends
  /// with an error. It keeps the workspace until its loop ends or it is released.
  public func close() {
    finishFeeds()
    if runCount > 0 { context.cancellation.request() }
    workspace?.didRelease(context, isRunning: runCount > 0)
    workspace = nil
    release()
  }

  /// Gives up what the functions of the host program may hold, which may be the session itself.
  private func release() {
    guard runCount == 0 else { return }
    context.forgetDefinitions()
  }

  /// Stops the running script, which throws a `WeirError` of kind `interrupted`. Call it from this session's thread
  /// only; other threads use a `canceller`.
  public func cancel() { context.cancellation.request() }

  /// Stops scripts of this session from other threads.
  public var canceller: Canceller { Canceller(context.cancellation) }
}

/// Stops the running script of a session, from any thread.
///
/// ```swift
/// let canceller = session.canceller
/// Task.detached { canceller.cancel() }
/// ```
public struct Canceller: Sendable {
  private let cancellation: Cancellation

  init(_ cancellation: Cancellation) { self.cancellation = cancellation }

  /// The running script throws a `WeirError` of kind `interrupted` within a tenth of a second, also during a sort or
  /// join of millions of rows. Has no effect on scripts that start later: for a limit of time use that of `evaluate`,
  /// which never stops the next script.
  public func cancel() { cancellation.request() }
}

/// Keeps the last value that a script showed.
private final class LastValueSink: OutputSink, OriginObserver {
  struct Values {
    var last: Value?
    /// The number of statements that have ended since `last` was shown, its own included.
    var statementsSinceLast = 0
    /// Gets `last` as soon as it is known not to be the value of the last statement.
    var show: ((Value) -> Void)?
  }

  let output: (String) -> Void
  var values = Values()
  let takesHandles = true
  var selected = SelectedColumns()

  init(output: @escaping (String) -> Void) { self.output = output }

  func show(_ value: borrowing Cell, in session: SessionContext) throws {
    passOn()
    let isTemporary = value.isHeap && !value.isSharedObject
    let origins = selected.origins(of: value, in: session)
    values.last = Value(try value.copyForHost(isTemporary: isTemporary), from: session, origins: origins)
    values.statementsSinceLast = 0
  }

  func didSelect(_ columns: [(shown: Vector, origin: ColumnOrigin)]) { selected.note(columns) }

  func endStatement() {
    selected.endStatement()
    values.statementsSinceLast += 1
    if values.statementsSinceLast > 1 { passOn() }
  }

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {
    passOn()
    output(text)
  }

  func passOn() { if let show = values.show, let last = values.last.take() { show(last) } }
}
