import WeirHost
import WeirRaft

/// The events of a cluster in the order of their times, one after the other.
///
/// They are handled on a thread of their own. In simulated time that thread has its turn when all scripts wait. A
/// script acts between two events. There, a script that waits for a commit handles the light events itself, in the same
/// order, because a switch of threads takes longer than such an event.
final class EventLoop: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  private struct Event: MinHeapElement {
    let time: Int64
    let order: Int
    /// Whether it ends no node, and so may run on the thread of a script.
    let isLight: Bool
    let action: () -> Void

    func precedes(_ other: Event) -> Bool { time < other.time || time == other.time && order < other.order }
  }

  private let monitor = Monitor()
  let host: Host
  private var queue = MinHeap<Event>()
  private var addedCount = 0
  /// Nil in real time.
  private let standIn: StandIn?
  /// Whether a script that waits for a commit handles the present event.
  private(set) var isRunByWriter = false
  /// When the cluster was made, on the monotonic clock of the host.
  private let start: Int64
  /// Nanoseconds since then.
  private(set) var time: Int64 = 0
  private(set) var eventCount = 0
  /// The event before which the loop waits for a script; nil for none.
  private var stop: Int?
  /// Stands for all that has happened so far.
  private(set) var digest: UInt64 = 0
  /// The last lines, whose texts are made when they are asked for.
  private var trace: [(time: Int64, text: () -> String)] = []
  let timeline = ClusterTimeline()
  private var thread: (any RunningThread)?
  private var isClosed = false
  /// Whether the last event may be one that a script waits for.
  private var hasNews = false

  init(on host: Host) {
    self.host = host
    standIn = host.isSimulated ? StandIn() : nil
    start = host.clock.monotonicNanoseconds()
  }

  private var now: Int64 { host.clock.monotonicNanoseconds() - start }

  /// Takes the monitor for a script. An event keeps it while it waits, for a subscriber's table for example.
  private func locked<Value>(_ body: () throws -> Value) rethrows -> Value {
    try monitor.withLock(amongTasksOf: host.threads, body)
  }

  /// - Throws: `.io` when the system refuses the thread.
  func begin() throws {
    do {
      thread = try host.threads.start(name: "weir cluster", stackBytes: Self.stackBytes) { [self] in run() }
    } catch { throw KernelError(.io, "a cluster cannot be started: \(error)") }
  }

  private static let stackBytes = 1 << 20

  /// Ends the thread. Later events do not take place.
  func close() {
    locked {
      isClosed = true
      wakeAll()
    }
    thread?.join()
    thread = nil
    queue = MinHeap()
  }

  private func run() { Self.held.withValue(self, handleEvents) }

  private func handleEvents() {
    monitor.withLock {
      while !isClosed {
        let next = dueTime
        if next <= now {
          handleNext()
        } else if let standIn {
          standIn.sleep(in: monitor, until: start.clampedSum(next))
        } else if next < .max {
          monitor.wait(until: Deadline(after: next - now))
        } else {
          monitor.wait()
        }
      }
    }
  }

  /// The time of the next event that may take place; `Int64.max` for none.
  private var dueTime: Int64 { eventCount == stop ? .max : queue.first?.time ?? .max }

  private func handleNext() {
    guard let event = queue.popFirst() else { return }
    time = event.time
    eventCount += 1
    event.action()
    if hasNews || eventCount == stop { monitor.wakeAll() }
    hasNews = false
  }

  /// Wakes the scripts, and the thread when its next event is due.
  private func wakeAll() {
    monitor.wakeAll()
    setAlarm()
  }

  private func setAlarm() { standIn?.move(to: isClosed ? 0 : start.clampedSum(dueTime)) }

  /// The time of the next event, if a script may handle it.
  private var lightTime: Int64? { standIn != nil && !isClosed && queue.first?.isLight == true ? dueTime : nil }

  /// Handles the next event on the task of a script.
  /// - Returns: false if another task is due before it.
  private func handleNextHere(at moment: Int64) -> Bool {
    guard let standIn, standIn.skip(to: start.clampedSum(moment)) else { return false }
    isRunByWriter = true
    standIn.acting {
      Self.held.value = self
      handleNext()
      Self.held.value = nil
    }
    isRunByWriter = false
    return true
  }

  // MARK: Called by events, and within `perform`

  func add(at moment: Int64, isLight: Bool = false, _ event: @escaping () -> Void) {
    addedCount += 1
    queue.insert(Event(time: moment, order: addedCount, isLight: isLight, action: event))
  }

  /// An event beyond the range of the clock never takes place.
  func add(after nanoseconds: Int64, _ event: @escaping () -> Void) { add(at: time.clampedSum(nanoseconds), event) }

  /// Lets scripts look whether what they wait for has happened.
  func announce() { hasNews = true }

  func note(_ text: String) { note(Digest.of(Array(text.utf8), behind: 0)) { text } }

  /// - Parameter summary: stands for the line in the digest.
  func note(_ summary: UInt64, _ text: @escaping () -> String) {
    digest = Digest.mix(Digest.mix(digest, UInt64(bitPattern: time)), summary)
    if trace.count == Self.linesMax { trace.removeFirst(Self.linesMax / 2) }
    trace.append((time, text))
  }

  private static let linesMax = 10_000

  // MARK: Called by scripts

  /// The loop whose monitor the task holds.
  private static let held = TaskLocal<EventLoop>()

  /// Runs `body` between two events, or within the event that calls it. A request to stop the script does not reach
  /// into it.
  func perform<Value>(_ body: () throws -> Value) rethrows -> Value {
    if Self.held.value === self { return try body() }
    return try locked {
      time = max(time, now)
      defer { wakeAll() }
      return try Self.held.withValue(self) { try StopFlag.watching(nil, body) }
    }
  }

  /// Waits until `body` gives a value, which it is asked for after each announcement and from time to time.
  /// - Parameters:
  ///   - nanoseconds: how long, at most.
  ///   - handlesEvents: whether the task holds no lock that an event needs, and so may handle the light ones.
  /// - Returns: nil when the time is over.
  /// - Throws: `.interrupted`, and what `body` throws.
  func wait<Value>(
    for purpose: @autoclosure () -> String, atMost nanoseconds: Int64, handlesEvents: Bool = false,
    _ body: () throws -> Value?
  ) throws -> Value? {
    assert(Self.held.value !== self, "a task that holds the event loop waits for \(purpose())")
    let end = now.clampedSum(nanoseconds)
    return try locked {
      defer { setAlarm() }
      while true {
        if let value = try body() { return value }
        if now >= end { return nil }
        try awaitEvent(for: purpose, before: end, handlesEvents: handlesEvents)
      }
    }
  }

  private func awaitEvent(for purpose: () -> String, before end: Int64, handlesEvents: Bool) throws {
    var pause = min(end - now, Self.lookInterval)
    if handlesEvents, let next = lightTime, next < end {
      if handleNextHere(at: next) { return }
      // It wakes just before the thread would. Two tasks that did not pause would wait for each other for ever.
      if next - 1 > now { pause = min(pause, next - 1 - now) }
    }
    setAlarm()
    try Interruption.explaining { () throws(WaitFailure) in
      try monitor.waitInterruptibly(for: purpose(), until: Deadline(after: pause))
    }
  }

  private static let lookInterval: Int64 = 10_000_000

  /// Lets exactly `count` events happen, or all that are planned when these are fewer.
  /// - Throws: `.interrupted`
  func step(_ count: Int) throws {
    let end = locked {
      let end = eventCount + count
      stop = end
      wakeAll()
      return end
    }
    defer {
      locked {
        stop = nil
        wakeAll()
      }
    }
    _ = try wait(for: "the next event", atMost: .max) {
      eventCount == end || dueTime == .max ? true : nil
    }
  }

  /// The last lines of the trace.
  func lastLines(_ count: Int) -> [String] {
    locked { trace.suffix(count).map { "\(SimulatedTime($0.time)) \($0.text())" } }
  }
}
