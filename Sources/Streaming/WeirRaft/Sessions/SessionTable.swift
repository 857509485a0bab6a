import WeirHost
import WeirLog

/// The client sessions of a replicated state machine, so that a command that is sent twice takes effect once (thesis,
/// section 6.3). A part of the state: every replica has the same one at the same index.
package struct SessionTable: Equatable, Sendable {
  private struct Session: Equatable, Sendable {
    let id: Int
    var lastSequence = 0
    /// The result of the last command.
    var lastResult: [UInt8] = []
    var lastUse: Int64
  }

  package enum Admission: Equatable, Sendable {
    case new
    /// The command was applied before, with this result.
    case repeated([UInt8])
    /// The session expects `expected`. An earlier number has no result any more, a later one would leave a gap.
    case outOfOrder(expected: Int)
    /// It was never opened, was closed, or has not been used for too long.
    case expired
  }

  /// Ascending by number.
  private var sessions: [Session] = []

  package init() {}

  package var count: Int { sessions.count }

  /// - Parameters:
  ///   - index: of the entry that opens it; the session's number from now on.
  ///   - time: of that entry.
  package mutating func open(at index: LogIndex, time: Int64) { sessions.append(Session(id: index, lastUse: time)) }

  package mutating func close(_ session: Int) {
    if let place = place(of: session) { sessions.remove(at: place) }
  }

  /// Closes the sessions that were not used since `time`. Decided by the time of entries, so that replicas agree.
  package mutating func expire(unusedSince time: Int64) { sessions.removeAll { $0.lastUse < time } }

  package func admit(_ session: Int, sequence: Int) -> Admission {
    guard let place = place(of: session) else { return .expired }
    let found = sessions[place]
    if sequence == found.lastSequence, sequence > 0 { return .repeated(found.lastResult) }
    return sequence == found.lastSequence + 1 ? .new : .outOfOrder(expected: found.lastSequence + 1)
  }

  /// - Precondition: `admit` has answered `.new`.
  package mutating func record(_ session: Int, sequence: Int, result: [UInt8], time: Int64) {
    guard let place = place(of: session) else { return }
    (sessions[place].lastSequence, sessions[place].lastResult, sessions[place].lastUse) = (sequence, result, time)
  }

  private func place(of session: Int) -> Int? {
    var (low, high) = (0, sessions.count)
    while low < high {
      let middle = (low + high) / 2
      if sessions[middle].id < session { low = middle + 1 } else { high = middle }
    }
    return low < sessions.count && sessions[low].id == session ? low : nil
  }

  // MARK: In snapshots

  package func encode(into encoder: inout ByteEncoder) {
    encoder.add(UInt64(sessions.count))
    for session in sessions {
      encoder.add(UInt64(session.id))
      encoder.add(UInt64(session.lastSequence))
      encoder.add(session.lastUse)
      encoder.add(UInt64(session.lastResult.count))
      encoder.add(session.lastResult)
    }
  }

  /// - Throws: `.io` where the bytes are no sessions.
  package init(from decoder: inout ByteDecoder) throws {
    for _ in 0..<(try decoder.count()) {
      var session = Session(id: try decoder.count(), lastUse: 0)
      session.lastSequence = try decoder.count()
      session.lastUse = try decoder.number()
      session.lastResult = Array(try decoder.run(try decoder.count()))
      sessions.append(session)
    }
  }
}
