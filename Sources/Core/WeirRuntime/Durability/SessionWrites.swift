import WeirHost

/// The logs to which the statements of a session or job have written. An acknowledgement waits for them.
///
/// A call of a library waits for the writes. A commit, the end of a job and an answer to a client also wait for the
/// syncs. The rows that handlers write are results, and belong to no session here.
package final class SessionWrites: Sendable {
  private let unwritten: FlushSet = FlushSet()
  private let unsynced: FlushSet = FlushSet()

  /// Nil in a task that handles the rows of others, or works for no session.
  package static var current: SessionWrites? { RowOrigin.scope?.writes }

  /// Notes rows that wait in the memory of the process.
  package func note(write: LogFlush) { unwritten.insert(write) }

  /// Notes rows that a power failure could still take.
  package func note(sync: LogFlush) { unsynced.insert(sync) }

  /// Runs `body`, and then waits for the writes so far, also if it throws: its earlier statements keep their effects.
  /// - Throws: what `body` throws; as `flush`.
  @inline(__always)
  package func acknowledging<Value: ~Copyable>(
    syncs: Bool, on host: Host, _ body: () throws -> Value
  ) throws -> Value {
    let value: Value
    do { value = try body() } catch { throw flushing(after: error, syncs: syncs, on: host) }
    try flush(syncs: syncs, on: host)
    return value
  }

  /// - Returns: the error of a script, which also says so if the disk refuses the writes before it.
  private func flushing(after failure: any Error, syncs: Bool, on host: Host) -> any Error {
    do { try flush(syncs: syncs, on: host) } catch {
      guard failure is ScriptError || failure is KernelError, ErrorCause.of(failure) != .uncertainOutcome else {
        return failure
      }
      var both: ScriptError = ScriptError(failure, at: .none)
      both.text += "; an earlier write has failed, too: \(error)"
      return both
    }
    return failure
  }

  /// Returns when the rows are in their files, and with `syncs` on the disk. A request to stop does not end the wait.
  /// - Precondition: the task holds no lock.
  /// - Throws: `.io` with an unknown outcome: the tables show the rows, but a crash may lose them.
  package func flush(syncs: Bool, on host: Host) throws {
    guard !unwritten.isEmpty || syncs && !unsynced.isEmpty else { return }
    let errors: [any Error] = host.threads.asTask {
      StopFlag.watching(nil) { unwritten.run() + (syncs ? unsynced.run() : []) }
    }
    if let error = errors.first { throw KernelError.unknownOutcome(of: error) }
  }
}
