/// As transcripts and traces show it: `1 -> 2 term 3: append 4/2 +1, commit 3`, where `4/2` is index 4 of term 2.
extension RaftMessage: CustomStringConvertible {
  package var description: String { "\(from) -> \(to) term \(term): \(body)" }
}

extension RaftMessage {
  package static let kinds = [
    "preVote", "vote", "preVoteReply", "voteReply", "append", "heartbeat", "appendReply", "snapshot", "snapshotReply",
    "timeoutNow", "read", "readReply",
  ]

  /// One of `kinds`.
  package var kind: String {
    switch body {
    case .requestVote(let request): request.isPreVote ? "preVote" : "vote"
    case .preVoteReply: "preVoteReply"
    case .voteReply: "voteReply"
    case .appendEntries(let request): request.entries.isEmpty ? "heartbeat" : "append"
    case .appendReply: "appendReply"
    case .installSnapshot: "snapshot"
    case .snapshotReply: "snapshotReply"
    case .timeoutNow: "timeoutNow"
    case .readRequest: "read"
    case .readReply: "readReply"
    }
  }
}

extension RaftMessage.Body: CustomStringConvertible {
  package var description: String {
    switch self {
    case .requestVote(let request): request.description
    case .voteReply(let isGranted): "vote \(isGranted ? "granted" : "refused")"
    case .preVoteReply(let isGranted, _): "pre-vote \(isGranted ? "granted" : "refused")"
    case .appendEntries(let request): request.description
    case .appendReply(let reply): reply.outcome.description
    case .installSnapshot(let request):
      "snapshot \(request.lastIndex)/\(request.lastTerm), bytes \(request.offset)+\(request.bytes.count)\(request.isLast ? ", last" : "")"
    case .snapshotReply(let index, let bytes, _): "snapshot \(index) has \(bytes) bytes"
    case .timeoutNow: "stand for election now"
    case .readRequest(let ticket, _): "read \(ticket)?"
    case .readReply(let ticket, let index): "read \(ticket) at \(index)"
    }
  }
}

extension RequestVote: CustomStringConvertible {
  package var description: String {
    "\(isPreVote ? "pre-vote?" : "vote?") log ends at \(lastIndex)/\(lastTerm)\(isTransfer ? ", transfer" : "")"
  }
}

extension AppendEntries: CustomStringConvertible {
  package var description: String {
    let kind = entries.isEmpty ? "heartbeat behind" : "append behind"
    return
      "\(kind) \(previousIndex)/\(previousTerm)\(entries.isEmpty ? "" : " +\(entries.count)"), commit \(leaderCommit)"
  }
}

extension AppendReply.Outcome: CustomStringConvertible {
  package var description: String {
    switch self {
    case .accepted(let index): return "matches up to \(index)"
    case .rejected(let conflict):
      guard let term = conflict.term else { return "rejected: log ends before \(conflict.firstIndex)" }
      return "rejected: \(conflict.previousIndex) has term \(term), which begins at \(conflict.firstIndex)"
    }
  }
}

extension LogEntry.Content: CustomStringConvertible {
  package var description: String {
    switch self {
    case .noop: "no-op"
    case .membership(let membership): "members \(membership)"
    case .openSession: "open session"
    case .closeSession(let session): "close session \(session)"
    case .command(0, _, let bytes): String(decoding: bytes, as: UTF8.self)
    case .command(let session, let sequence, let bytes):
      "\(String(decoding: bytes, as: UTF8.self)) (session \(session), \(sequence))"
    }
  }
}

extension RaftMembership: CustomStringConvertible {
  package var description: String { learners.isEmpty ? "\(voters)" : "\(voters) learning \(learners)" }
}

extension NodeSet: CustomStringConvertible {
  package var description: String { "{\(map(String.init).joined(separator: " "))}" }
}
