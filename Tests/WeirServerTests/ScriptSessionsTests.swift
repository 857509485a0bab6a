import Synchronization
import Testing
import WeirHost
import WeirServer

@Suite struct ScriptSessionsTests {
  private final class ManualClock: Clock {
    let seconds = Atomic<Int64>(0)
    var canBeSet: Bool { false }
    var localZone: TimeZone { .utc }

    func wallNanoseconds() -> Int64 { monotonicNanoseconds() }
    func monotonicNanoseconds() -> Int64 { seconds.load(ordering: .relaxed) * 1_000_000_000 }
    func sleep(nanoseconds: Int64) {}
  }

  private final class Session: KeptSession {
    let id: String
    var owner: String? { nil }
    var hasVariables: Bool { false }

    init(_ id: String) { self.id = id }
  }

  @Test func aSessionExpiresTenMinutesAfterItsLastRequest() throws {
    let clock = ManualClock()
    let sessions = ScriptSessions<Session>(clock: clock)
    sessions.keep(Session("used"), isContinued: false)
    weak var idle: Session?
    do {
      let session = Session("idle")
      idle = session
      sessions.keep(session, isContinued: true)
    }
    clock.seconds.store(599, ordering: .relaxed)
    sessions.keep(try sessions.take("used", of: nil), isContinued: true)
    #expect(idle != nil)

    // No request is needed to free it.
    clock.seconds.store(600, ordering: .relaxed)
    sessions.releaseExpired()
    let deadline = Deadline(milliseconds: 60_000)
    while idle != nil, !deadline.isOver { Host.system.clock.sleep(nanoseconds: 1_000_000) }
    #expect(idle == nil)
    sessions.keep(try sessions.take("used", of: nil), isContinued: true)

    clock.seconds.store(1200, ordering: .relaxed)
    #expect(throws: ServerRefusal.self) { try sessions.take("used", of: nil) }
  }
}
