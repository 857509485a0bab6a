import Synchronization
import WeirHost
import WeirRuntime

/// A session of `/api/execute`. One request at a time has it.
final class ScriptSession: @unchecked Sendable {
  // `@unchecked`: only the request that has taken the session uses `output`.
  /// Random, because a session without a user has no other protection.
  let id = String(Int.random(in: 1...Int.max))
  /// The user of the token that has started it; nil without a token.
  let owner: String?
  let remote: RemoteSession
  let output: NativeOutput

  init(owner: String?, _ server: WorkspaceServer, _ client: ServerClient) {
    self.owner = owner
    output = NativeOutput(notify: server.site.notices.report)
    remote = server.makeSession(for: client, output: output)
  }
}

/// The sessions that wait for a request with the header `sessionID`, on any connection.
final class ScriptSessions: Sendable {
  private struct Entry {
    let session: ScriptSession
    let isContinued: Bool
    let expiryNanoseconds: Int64
  }

  private let clock: any Clock
  /// The least recently used one comes first.
  private let entries = Mutex<[Entry]>([])

  private static let countMax = 128
  private static let idleNanoseconds: Int64 = 600_000_000_000

  init(clock: any Clock) { self.clock = clock }

  /// Removes a session until `keep` returns it.
  func take(_ id: String, of owner: String?) throws(ServerRefusal) -> ScriptSession {
    let now = clock.monotonicNanoseconds()
    let found = entries.withLock { entries in
      entries.firstIndex { $0.session.id == id && $0.session.owner == owner }.map { entries.remove(at: $0) }
    }
    guard let found, now < found.expiryNanoseconds else {
      throw ServerRefusal(400, "the session is unknown, has expired, or is running another request")
    }
    return found.session
  }

  /// - Parameter isContinued: whether a request has named the session. Most clients never do, so others go first.
  func keep(_ session: ScriptSession, isContinued: Bool) {
    let now = clock.monotonicNanoseconds()
    let ended = entries.withLock { entries in
      var ended = Array(entries.prefix { $0.expiryNanoseconds <= now })
      entries.removeFirst(ended.count)
      if entries.count == Self.countMax {
        ended.append(entries.remove(at: entries.firstIndex { !$0.isContinued } ?? 0))
      }
      entries.append(Entry(session: session, isContinued: isContinued, expiryNanoseconds: now + Self.idleNanoseconds))
      return ended
    }
    // Their variables are freed outside of the lock.
    withExtendedLifetime(ended) {}
  }
}
