import Synchronization
import WeirHost
import WeirTables

/// A session that outlives its connection. `getSessionMemoryStat` lists it for as long as this object exists.
///
///     let listed = ListedSession(context, id: 7)
///     listed.beginRequest()
///     defer { listed.endRequest() }
package final class ListedSession: @unchecked Sendable {
  // Unchecked: the variables of `context` are used only under `turn`.
  package struct Usage: Sendable {
    package let id: Int
    package let user: String
    /// Nil while the session runs a request.
    package let bytes: Int?
    /// Local times, in nanoseconds since 1970.
    package let creationTime: Int64?
    package let lastActiveTime: Int64
  }

  private let context: SessionContext
  private let id: Int
  private let list: SessionList
  private let turn = TaskLock()
  private let creationTime: Int64
  private let lastActiveTime: Atomic<Int64>

  package init(_ context: SessionContext, id: Int) {
    self.context = context
    self.id = id
    list = SessionList.of(context.site)
    creationTime = context.site.host.clock.localNanoseconds()
    lastActiveTime = Atomic(creationTime)
    list.entries.withLock { $0[context.number] = SessionList.Entry(session: self) }
  }

  deinit { list.entries.withLock { $0[context.number] = nil } }

  /// Waits until no other session measures the variables.
  package func beginRequest() { turn.take() }

  package func endRequest() {
    lastActiveTime.store(context.site.host.clock.localNanoseconds(), ordering: .relaxed)
    turn.release()
  }

  /// The calling session, followed by the listed ones that its user may see, oldest first.
  package static func usages(for viewer: SessionContext) throws -> [Usage] {
    let entries: [Int: SessionList.Entry] = SessionList.of(viewer.site).entries.withLock { $0 }
    let own: ListedSession? = entries[viewer.number]?.session
    var usages: [Usage] = [
      Usage(
        id: own?.id ?? viewer.number, user: viewer.user, bytes: try variableBytes(of: viewer),
        creationTime: own?.creationTime, lastActiveTime: viewer.host.clock.localNanoseconds())
    ]
    for number in entries.keys.sorted() where number != viewer.number {
      guard let other = entries[number]?.session else { continue }
      if viewer.isAdministrator || viewer.controlsClients(of: other.context.user) { usages.append(try other.usage()) }
    }
    return usages
  }

  private func usage() throws -> Usage {
    let isIdle: Bool = turn.tryTake()
    defer { if isIdle { turn.release() } }
    return Usage(
      id: id, user: context.user, bytes: isIdle ? try Self.variableBytes(of: context) : nil,
      creationTime: creationTime, lastActiveTime: lastActiveTime.load(ordering: .relaxed))
  }

  private static func variableBytes(of session: SessionContext) throws -> Int {
    var bytes: Int = 0
    for name in session.globals.definedNames {
      if let value = session.globals.value(name) { bytes += try MemorySize.bytes(value) }
    }
    return bytes
  }
}

private final class SessionList: SiteService {
  struct Entry { weak var session: ListedSession? }

  /// By `SessionContext.number`.
  let entries = Mutex<[Int: Entry]>([:])

  static func of(_ site: Site) -> SessionList { site.services.service { SessionList() } }

  func checkRemoval(of name: String) {}
  func settle() {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }
}
