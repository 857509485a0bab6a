import WeirHost
import WeirLog

/// A deterministic state machine: the same commands in the same order give the same state on every server. It uses no
/// clock and no random numbers.
package protocol StateMachine {
  /// - Parameter time: the leader's clock when it took the command, in nanoseconds; never goes back.
  /// - Returns: the result for the client; kept until the next command of its session.
  mutating func apply(_ command: [UInt8], at index: LogIndex, time: Int64) -> [UInt8]

  /// - Throws: `.memory`
  func encode(into encoder: inout ByteEncoder) throws
  /// - Throws: `.io` for bytes that `encode` has not written.
  mutating func restore(from decoder: inout ByteDecoder) throws
}

/// A state machine with its client sessions, and the last entry that it has applied.
package struct ReplicatedState<Machine: StateMachine> {
  package enum Outcome: Equatable, Sendable {
    /// Of a new command or of one that was applied before.
    case result([UInt8])
    case sessionOpened(Int)
    case sessionExpired(Int)
    case outOfOrder(expected: Int)
    /// An entry that no client waits for.
    case none
  }

  package private(set) var machine: Machine
  package private(set) var sessions = SessionTable()
  package private(set) var appliedIndex: LogIndex = 0
  /// Nanoseconds of log time after which an unused session is closed.
  package let sessionTimeout: Int64
  private let mutant: RaftMutant?

  package init(_ machine: Machine, sessionTimeout: Int64, mutant: RaftMutant? = nil) {
    self.machine = machine
    self.sessionTimeout = sessionTimeout
    self.mutant = mutant
  }

  /// - Precondition: `index` is `appliedIndex + 1`.
  package mutating func apply(_ entry: LogEntry, at index: LogIndex) -> Outcome {
    precondition(index == appliedIndex + 1, "entry \(index) does not follow \(appliedIndex)")
    appliedIndex = index
    switch entry.content {
    case .noop, .membership: return .none
    case .openSession:
      sessions.expire(unusedSince: entry.time - sessionTimeout)
      sessions.open(at: index, time: entry.time)
      return .sessionOpened(index)
    case .closeSession(let session):
      sessions.close(session)
      return .none
    case .command(0, _, let command): return .result(machine.apply(command, at: index, time: entry.time))
    case .command(let session, let sequence, let command):
      return apply(command, session, sequence, at: index, time: entry.time)
    }
  }

  private mutating func apply(
    _ command: [UInt8], _ session: Int, _ sequence: Int, at index: LogIndex, time: Int64
  ) -> Outcome {
    switch sessions.admit(session, sequence: sequence) {
    case .repeated(let result) where mutant != .noSequenceCheck: return .result(result)
    case .new, .repeated:
      let result = machine.apply(command, at: index, time: time)
      sessions.record(session, sequence: sequence, result: result, time: time)
      return .result(result)
    case .outOfOrder(let expected): return .outOfOrder(expected: expected)
    case .expired: return .sessionExpired(session)
    }
  }

  // MARK: Snapshots

  /// The state for `RaftEvent.compact`.
  /// - Throws: the errors of the machine.
  package func encoded() throws -> [UInt8] {
    var encoder = ByteEncoder()
    (mutant == .snapshotWithoutSessions ? SessionTable() : sessions).encode(into: &encoder)
    try machine.encode(into: &encoder)
    return encoder.bytes
  }

  /// - Throws: `.io` where the snapshot is damaged.
  package mutating func install(_ snapshot: Snapshot) throws {
    try snapshot.state.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: FilePlace("snapshot \(snapshot.lastIndex)"))
      sessions = try SessionTable(from: &decoder)
      try machine.restore(from: &decoder)
    }
    appliedIndex = snapshot.lastIndex
  }
}
