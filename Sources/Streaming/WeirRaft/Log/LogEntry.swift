/// The position of an entry in the log, from 1 on.
package typealias LogIndex = Int
/// The number of an election, from 1 on.
package typealias Term = Int

/// An entry of the replicated log. Its index is its position.
package struct LogEntry: Equatable, Sendable {
  package enum Content: Equatable, Sendable {
    /// The first entry of each leader. Its commit also commits the entries of earlier terms.
    case noop
    case membership(RaftMembership)
    /// Opens a client session, whose number is the index of this entry.
    case openSession
    case closeSession(Int)
    /// Bytes for the state machine. In a session, each `sequence` takes effect once; session 0 stands for none.
    case command(session: Int, sequence: Int, [UInt8])
  }

  /// The term of the leader that made the entry.
  package let term: Term
  /// The leader's clock in nanoseconds, never less than in the entry before: the time that replicas agree on.
  package let time: Int64
  package let content: Content

  package init(term: Term, time: Int64, _ content: Content) {
    self.term = term
    self.time = time
    self.content = content
  }

  /// About as many as the entry takes in a message.
  package var byteCount: Int {
    guard case .command(_, _, let bytes) = content else { return 32 }
    return 32 + bytes.count
  }
}
