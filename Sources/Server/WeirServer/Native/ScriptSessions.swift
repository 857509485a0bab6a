import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// What `ScriptSessions` knows of a session, which ends with its last reference.
package protocol KeptSession: AnyObject, Sendable {
  var id: String { get }
  var owner: String? { get }
  var hasVariables: Bool { get }
}

/// A session of `/api/execute`. One request at a time has it.
final class ScriptSession: KeptSession, @unchecked Sendable {
  // `@unchecked`: only the request that has taken the session uses `output`.
  /// Random, because a session without a user has no other protection.
  let id: String
  /// The user of the token that has started it; nil without a token.
  let owner: String?
  let remote: RemoteSession
  let output: NativeOutput
  let listing: ListedSession

  init(owner: String?, _ server: WorkspaceServer, _ client: ServerClient) {
    self.owner = owner
    output = NativeOutput(notify: server.site.notices.report)
    remote = server.makeSession(for: client, output: output)
    let number = Int.random(in: 1...Int.max)
    id = String(number)
    listing = ListedSession(remote.context, id: owner == nil ? remote.context.number : number)
  }

  var hasVariables: Bool { !remote.context.globals.definedNames.isEmpty }
}

/// The sessions that wait for a request with the header `sessionID`, on any connection.
package final class ScriptSessions<Session: KeptSession>: ReclaimableMemory {
  private struct Entry {
    let session: Session
    let isContinued: Bool
    let hasVariables: Bool
    let expiryNanoseconds: Int64
  }

  private let clock: any Clock
  /// The least recently used one comes first.
  private let entries = Mutex<[Entry]>([])
  /// The number of calls of `release` whose memory is not free yet.
  private let releasingCount = Atomic<Int>(0)

  private static var countMax: Int { 128 }
  private static var idleNanoseconds: Int64 { 600_000_000_000 }
  /// An allocation waits so long for the end of a session, which may need a lock that the allocating task holds.
  private static var releaseMillisecondsMax: Int { 5_000 }

  package init(clock: any Clock) {
    self.clock = clock
    MemoryPressure.register(self)
  }

  /// Removes a session until `keep` returns it.
  package func take(_ id: String, of owner: String?) throws(ServerRefusal) -> Session {
    let now = clock.monotonicNanoseconds()
    let found = entries.withLock { entries in
      entries.firstIndex { $0.session.id == id && $0.session.owner == owner }.map { entries.remove(at: $0) }
    }
    guard let found, now < found.expiryNanoseconds else {
      throw ServerRefusal(
        400, "the session is unknown, has expired, was dropped to make room, or is running another request")
    }
    return found.session
  }

  /// - Parameter isContinued: whether a request has named the session. Most clients never do, so others go first.
  package func keep(_ session: Session, isContinued: Bool) {
    let entry = Entry(
      session: session, isContinued: isContinued, hasVariables: session.hasVariables,
      expiryNanoseconds: clock.monotonicNanoseconds() + Self.idleNanoseconds)
    let ended: Entry? = entries.withLock { entries in
      defer { entries.append(entry) }
      return entries.count < Self.countMax ? nil : entries.remove(at: entries.firstIndex { !$0.isContinued } ?? 0)
    }
    // Its variables are freed outside of the lock.
    withExtendedLifetime(ended) {}
  }

  // MARK: Freeing memory

  package func releaseExpired() {
    let now: Int64 = clock.monotonicNanoseconds()
    _ = release(atMost: Self.countMax) { $0.expiryNanoseconds <= now }
  }

  /// Ends the oldest session that no request has named, or waits for one that is ending.
  package func giveWay() -> Bool {
    guard isReleasing || release(atMost: 1, where: { !$0.isContinued && $0.hasVariables }) || isReleasing else {
      return false
    }
    let deadline = Deadline(milliseconds: Self.releaseMillisecondsMax)
    while isReleasing {
      guard !deadline.isOver else { return false }
      StopFlag.watching(nil) { Host.system.clock.sleep(nanoseconds: 200_000) }
    }
    return true
  }

  private var isReleasing: Bool { releasingCount.load(ordering: .acquiring) > 0 }

  /// Ends sessions on a thread of their own, because their variables may close connections and engines.
  /// - Returns: false when there is no such session, or the system refuses the thread. All sessions stay then.
  private func release(atMost count: Int, where isChosen: @escaping @Sendable (Entry) -> Bool) -> Bool {
    guard entries.withLock({ $0.contains(where: isChosen) }) else { return false }
    releasingCount.add(1, ordering: .releasing)
    do {
      // The trees of a session's functions are freed recursively.
      _ = try Host.system.threads.start(name: "weir release", stackBytes: sessionStackBytes) { [self] in
        for _ in 0..<count { endFirst(where: isChosen) }
        releasingCount.subtract(1, ordering: .releasing)
      }
      return true
    } catch {
      releasingCount.subtract(1, ordering: .releasing)
      return false
    }
  }

  @inline(never)
  private func endFirst(where isChosen: (Entry) -> Bool) {
    let ended: Entry? = entries.withLock { entries in entries.firstIndex(where: isChosen).map { entries.remove(at: $0) }
    }
    withExtendedLifetime(ended) {}
  }
}
