import Synchronization
import Testing
import WeirHost

@Suite struct TimerTests {
  private final class Log: Sendable {
    private let entries: Mutex<[(number: Int, task: TaskID)]> = Mutex([])

    var numbers: [Int] { entries.withLock { $0.map(\.number) } }
    var tasks: Set<TaskID> { entries.withLock { Set($0.map(\.task)) } }

    func add(_ number: Int) { entries.withLock { $0.append((number, .current)) } }
  }

  private static let hour: Int64 = 3_600_000_000_000

  @Test func timersShareOneThreadAndCancelledOnesNeverFire() throws {
    let host = Host.system
    let log = Log()
    let late = try host.startTimer(after: Self.hour) { log.add(-1) }
    let cancelled = try (0..<50).map { _ in try host.startTimer(after: Self.hour / 2) { log.add(-1) } }
    let timers = try (0..<50).map { number in try host.startTimer(after: Int64(number) * 1000) { log.add(number) } }
    for timer in cancelled { #expect(!timer.cancel()) }
    let deadline = Deadline(milliseconds: 120_000)
    while log.numbers.count < 50, !deadline.isOver { host.clock.sleep(nanoseconds: 1_000_000) }
    #expect(log.numbers == Array(0..<50))
    #expect(log.tasks.count == 1)
    for timer in timers { #expect(timer.cancel()) }
    #expect(!late.cancel())
  }

  @Test func aSimulatedTimerFollowsTheVirtualClock() throws {
    let host = Host.simulated(seed: 1)
    let log = Log()
    try host.threads.asTask {
      let early = try host.startTimer(after: Self.hour) { log.add(1) }
      let late = try host.startTimer(after: 3 * Self.hour) { log.add(3) }
      host.clock.sleep(nanoseconds: 2 * Self.hour)
      #expect(early.cancel())
      #expect(!late.cancel())
      host.clock.sleep(nanoseconds: 2 * Self.hour)
    }
    #expect(log.numbers == [1])
  }
}
