import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// A connection of a client library, with at most one open result. Its calls block, and never overlap.
protocol DatabaseLink: AnyObject, Sendable {
  func open() throws
  /// Runs a statement, and returns the columns of its result; none for a statement without one.
  /// - Parameters:
  ///   - needsTypes: false when the caller will choose the types, so that a column may be declared as STRING.
  ///   - wantsInstants: whether the caller converts times with a zone, so that they may come in any known zone.
  func start(_ sql: String, needsTypes: Bool, wantsInstants: Bool) throws -> [ForeignColumn]
  /// Runs a statement of Weir's own, and returns its few rows.
  func strings(of sql: String) throws -> [[String]]
  /// Adds rows until the batch has no room or the result ends. Then the statement runs to its end, and may still fail.
  func fetch(into batch: ForeignBatch) throws
  /// Discards the rest of the result.
  func finish()
  /// Asks the database to stop the running statement. It is the only call that may overlap with another one.
  /// - Returns: whether a repeated request may help, because this one may have come before the statement.
  /// - Precondition: `open` has succeeded, and `close` has not begun.
  func cancel() throws -> Bool
  /// Frees all handles, also after `open` has failed.
  func close()
}

/// The value of `odbc::connect` and `mysql::connect`. Its last reference closes it.
///
/// The calls of the libraries block, so they run on a thread of the connection. A task that is stopped cancels its
/// statement in the database, and closes the connection.
///
///     try connection.exclusively { try connection.run { try link.execute("delete from sales") } }
final class ForeignConnection: SessionlessObject, TextRepresentable, @unchecked Sendable {
  // Unchecked: only the holder of `lock` uses the variables.
  typealias Pending = AbandonableCall.Outcome<Result<[ForeignColumn], any Error>>

  let link: any DatabaseLink
  let displayText: String
  private let lock: TaskLock = TaskLock()
  /// Nil once the connection is closed.
  private var thread: LibraryThread?
  private var running: Pending?
  private var hasOpened: Bool = false
  /// The end of a sentence that says why the connection is closed; nil while it is open.
  private var closing: String?

  /// The connections of the process, with those whose abandoned call still runs.
  private static let count: Atomic<Int> = Atomic(0)
  private static let countMax: Int = 256

  init(_ link: any DatabaseLink, module: String) throws {
    thread = try LibraryThread()
    self.link = link
    displayText = "<\(module) connection>"
    guard Self.count.add(1, ordering: .relaxed).newValue <= Self.countMax else {
      throw KernelError(
        .io, "\(Self.countMax) connections to databases are open already", hint: "close some with `\(module)::close`")
    }
    try run { try link.open() }
    hasOpened = true
  }

  deinit {
    close()
    (link as? ODBCLink)?.uncommitted.reportRelease()
  }

  var isOpen: Bool { closing == nil }

  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  /// Runs `body` while other tasks wait for the connection.
  @inline(__always)
  func exclusively<Value: ~Copyable>(_ body: () throws -> Value) throws -> Value {
    try take()
    defer { lock.release() }
    return try body()
  }

  @inline(never)
  private func take() throws {
    guard !lock.isHeldByThisTask else {
      throw KernelError(
        .value, "the connection is still reading a result", hint: "give `transform` a second connection")
    }
    _ = try Interruption.explaining { () throws(WaitFailure) in try lock.take(for: displayText, until: .never) }
    guard let closing else { return }
    lock.release()
    throw KernelError(.io, "the connection \(closing)", hint: "connect again")
  }

  /// Starts a call of the link, whose result `wait` returns.
  @inline(never)
  func begin(_ work: @escaping @Sendable () throws -> [ForeignColumn]) {
    precondition(running == nil && closing == nil, "the calls of a link must not overlap")
    running = AbandonableCall.start(on: thread) { Result(catching: work) }
  }

  @discardableResult
  func wait() throws -> [ForeignColumn] {
    guard let result = running?.wait() else {
      close(because: "was closed when a statement was interrupted")
      throw Interruption.error
    }
    running = nil
    return try result.get()
  }

  func perform(_ work: @escaping @Sendable () throws -> [ForeignColumn]) throws -> [ForeignColumn] {
    begin(work)
    return try wait()
  }

  func run(_ work: @escaping @Sendable () throws -> Void) throws {
    _ = try perform {
      try work()
      return []
    }
  }

  /// Discards the open result, and the rows that are being fetched.
  func finishResult() {
    guard closing == nil else { return }
    if !StopFlag.isRaised {
      running = AbandonableCall.start(on: thread) { [link] in
        link.finish()
        return .success([])
      }
      if running?.wait() != nil { return running = nil }
    }
    close(because: "was closed when a statement was interrupted")
  }

  func close(because reason: String = "is closed") {
    guard closing == nil else { return }
    closing = reason
    let cancellation: StatementCancellation? = running != nil && hasOpened ? StatementCancellation(link) : nil
    let outcome: AbandonableCall.Outcome<Void> = AbandonableCall.start(on: thread.take()) { [link] in
      cancellation?.noteEndOfCall()
      link.close()
      Self.count.subtract(1, ordering: .relaxed)
    }
    if running == nil { outcome.wait() }
    if let notice = cancellation?.waitForEndOfCall() { SessionContext.ofTask.value?.notify(notice) }
  }
}

extension Call {
  var foreignConnection: ForeignConnection? {
    self[0].heapKind == .resource ? self[0].object as? ForeignConnection : nil
  }

  /// A string that goes to a C library, which would end it at a zero byte.
  func libraryString(_ index: Int, mayBeEmpty: Bool = false) throws -> String {
    let text: String = try string(index)
    guard mayBeEmpty || !text.isEmpty else { throw invalid(index, "must not be empty") }
    guard !text.utf8.contains(0) else { throw invalid(index, "must not contain a zero byte") }
    return text
  }
}
