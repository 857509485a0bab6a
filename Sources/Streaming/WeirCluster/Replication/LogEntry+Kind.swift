import WeirHost
import WeirLog
import WeirRaft
import WeirTables

/// Entries of a log as `getRaftLog` shows them.
extension LogEntry.Content {
  /// Nil for an entry that is none.
  /// - Throws: `.io`
  func command() throws -> GroupCommand? {
    guard case .command(_, _, let bytes) = self else { return nil }
    return try GroupCommand(bytes, at: FilePlace("log"))
  }

  func kind() throws -> String {
    switch self {
    case .noop: "noop"
    case .membership: "config"
    case .openSession: "openSession"
    case .closeSession: "closeSession"
    case .command: try command()?.name ?? ""
    }
  }

  /// Nil outside of sessions.
  var session: Int? {
    switch self {
    case .closeSession(let session): session
    case .command(let session, _, _) where session > 0: session
    default: nil
    }
  }

  var sequence: Int? {
    if case .command(let session, let sequence, _) = self, session > 0 { sequence } else { nil }
  }
}
