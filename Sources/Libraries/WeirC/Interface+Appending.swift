import CWeir
import Synchronization
import Weir
import WeirArrow
import WeirHost
import WeirRuntime
import WeirTables

// The functions of weir.h that append Arrow streams. The header documents them.

/// A `weir_appender`.
private final class ForeignAppender: ForeignObject, @unchecked Sendable {
  // Unchecked: only the thread of the session uses `append`, and writes `instantColumns` while the caller waits.
  let session: ForeignSession
  private let append: BatchAppend
  /// Nil before the first batch.
  private var instantColumns: Set<String>?
  private let hasFailed = Atomic(false)
  /// The end of the policy's time limit, which holds for all batches together, and the error after it.
  private let limit: (end: Deadline, text: String)?
  /// A larger batch is copied in parts.
  private static let partRows = 1 << 16

  init(_ table: ForeignValue, in session: ForeignSession) throws {
    self.session = session
    append = BatchAppend(to: try table.value(for: session.origin))
    limit = session.policy.withLock { policy in
      guard let policy, let seconds = policy.seconds else { return nil }
      return (Deadline(after: Int64(min(seconds, 1e9) * 1e9)), policy.expiryText)
    }
  }

  /// - Returns: false at the end of the stream.
  func addBatch(of stream: UnsafeMutablePointer<ArrowArrayStream>) throws -> Bool {
    do {
      try checkLimit()
      if instantColumns == nil { try perform { [self] in instantColumns = try append.instantColumns(in: $0) } }
      return try session.importing { given in
        var times: ArrowTimes = given
        var utcColumns: Set<String> = []
        times.takesInstants = { [instantColumns] column in
          guard instantColumns?.contains(column.lowercased()) == true else { return false }
          utcColumns.insert(column.lowercased())
          return true
        }
        return try ArrowReader.readBatch(of: stream, rowsMax: Self.partRows, times: times, on: ForeignWorkspace.host) {
          let part = Value($0.copy())
          try perform { [append, utcColumns] in try append.add(part, utcColumns: utcColumns, in: $0) }
        }
      }
    } catch {
      hasFailed.store(true, ordering: .relaxed)
      throw error
    }
  }

  func startCommit() throws -> ForeignTask {
    try start { [append] in ForeignValue(Value(.long(Int64(try append.commit(in: $0))))) }
  }

  /// Runs `work` on the thread of the session, and waits for it.
  private func perform(_ work: @escaping (Session) throws -> Void) throws {
    let task: ForeignTask = try start { session in
      try work(session)
      return nil
    }
    _ = task.wait(until: .never)
    _ = try task.outcome?.get()
  }

  private func start(_ work: @escaping ForeignTask.Work) throws -> ForeignTask {
    guard !hasFailed.load(ordering: .relaxed) else {
      throw KernelError(.runtime, "an earlier batch has failed, so the appender can only be closed")
    }
    try checkLimit()
    return try session.start(work)
  }

  private func checkLimit() throws { if let limit, limit.end.isOver { throw KernelError(.interrupted, limit.text) } }
}

@c @implementation
package func weir_open_appender(_ session: OpaquePointer?, _ table: OpaquePointer?, _ appender: ForeignResult?) -> Int32
{
  appender?.pointee = nil
  let session = ForeignSession.of(session)
  return ForeignError.status(session) {
    let result = try required(appender, "appender")
    result.pointee = try ForeignAppender(.required(table), in: required(session, "session")).retained()
  }
}

@c @implementation
package func weir_append_batch(
  _ appender: OpaquePointer?, _ stream: UnsafeMutablePointer<ArrowArrayStream>?, _ hasEnded: UnsafeMutablePointer<Bool>?
) -> Int32 {
  let appender = ForeignAppender.of(appender)
  return ForeignError.status(appender?.session) {
    let result = try required(hasEnded, "has_ended")
    result.pointee = try !required(appender, "appender").addBatch(of: required(stream, "stream"))
  }
}

@c @implementation
package func weir_start_commit(_ appender: OpaquePointer?) -> OpaquePointer? {
  let appender = ForeignAppender.of(appender)
  do { return try required(appender, "appender").startCommit().retained() } catch {
    return ForeignTask(failing: error, in: appender?.session).retained()
  }
}

@c @implementation
package func weir_close_appender(_ appender: OpaquePointer?) { ForeignAppender.taking(appender) }

@c @implementation
package func weir_append_stream(
  _ session: OpaquePointer?, _ table: OpaquePointer?, _ stream: UnsafeMutablePointer<ArrowArrayStream>?,
  _ rows: UnsafeMutablePointer<Int64>?
) -> Int32 {
  rows?.pointee = 0
  defer { stream?.pointee.releaseOnce() }
  var appender: OpaquePointer?
  guard weir_open_appender(session, table, &appender) == 0 else { return 1 }
  defer { weir_close_appender(appender) }
  var hasEnded = false
  while !hasEnded { guard weir_append_batch(appender, stream, &hasEnded) == 0 else { return 1 } }
  var count: OpaquePointer?
  guard weir_finish(weir_start_commit(appender), &count) == 0 else { return 1 }
  rows?.pointee = ForeignValue.taking(count)?.value.integer ?? 0
  return 0
}
