import WeirHost
import WeirRaft

/// The events of a cluster in the order of their times, one after the other.
///
/// They are handled on a thread of their own. In simulated time that thread has its turn when all scripts wait. A
/// script acts between two events.
final class EventLoop: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  private let monitor = Monitor()
  let host: Host
  private var queue = EventQueue<() -> Void>()
  /// When the cluster was made, on the monotonic clock of the host.
  private let start: Int64
  /// Nanoseconds since then.
  private(set) var time: Int64 = 0
  private(set) var eventCount = 0
  /// The event before which the loop waits for a script; nil for none.
  private var stop: Int?
  /// Stands for all that has happened so far.
  private(set) var digest: UInt64 = 0
  private let trace = SimulationTrace()
  let timeline = ClusterTimeline()
  private var thread: (any RunningThread)?
  private var isClosed = false
  /// Whether the last event may be one that a script waits for.
  private var hasNews = false

  init(on host: Host) {
    self.host = host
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
      monitor.wakeAll()
    }
    thread?.join()
    thread = nil
    queue = EventQueue()
  }

  private func run() { Self.held.withValue(self, handleEvents) }

  private func handleEvents() {
    monitor.withLock {
      while !isClosed {
        if let next = queue.nextTime, eventCount != stop {
          if next <= now { handleNext() } else { monitor.wait(until: Deadline(after: next - now)) }
        } else {
          monitor.wait()
        }
      }
    }
  }

  private func handleNext() {
    guard let event = queue.next() else { return }
    time = event.time
    eventCount += 1
    event.kind()
    if hasNews || eventCount == stop { monitor.wakeAll() }
    hasNews = false
  }

  // MARK: Called by events, and within `perform`

  func add(at moment: Int64, _ event: @escaping () -> Void) { queue.add(event, at: moment) }

  /// An event beyond the range of the clock never takes place.
  func add(after nanoseconds: Int64, _ event: @escaping () -> Void) { add(at: time.clampedSum(nanoseconds), event) }

  /// Lets scripts look whether what they wait for has happened.
  func announce() { hasNews = true }

  func note(_ text: String) {
    digest = Digest.of(Array(text.utf8), behind: Digest.mix(digest, UInt64(bitPattern: time)))
    trace.add("\(SimulatedTime(time)) \(text)")
  }

  // MARK: Called by scripts

  /// The loop whose monitor the task holds.
  private static let held = TaskLocal<EventLoop>()

  /// Runs `body` between two events, or within the event that calls it. A request to stop the script does not reach
  /// into it.
  func perform<Value>(_ body: () throws -> Value) rethrows -> Value {
    if Self.held.value === self { return try body() }
    return try locked {
      time = max(time, now)
      defer { monitor.wakeAll() }
      return try Self.held.withValue(self) { try StopFlag.watching(nil, body) }
    }
  }

  /// Waits until `body` gives a value, which it is asked for after each announcement and from time to time.
  /// - Parameter nanoseconds: how long, at most.
  /// - Returns: nil when the time is over.
  /// - Throws: `.interrupted`, and what `body` throws.
  func wait<Value>(for purpose: String, atMost nanoseconds: Int64, _ body: () throws -> Value?) throws -> Value? {
    assert(Self.held.value !== self, "a task that holds the event loop waits for \(purpose)")
    let deadline = Deadline(after: nanoseconds)
    return try locked {
      while true {
        if let value = try body() { return value }
        if deadline.isOver { return nil }
        try Interruption.explaining { () throws(WaitFailure) in
          try monitor.waitInterruptibly(for: purpose, until: min(deadline, Deadline(after: Self.lookInterval)))
        }
      }
    }
  }

  private static let lookInterval: Int64 = 10_000_000

  /// Lets exactly `count` events happen, or all that are planned when these are fewer.
  /// - Throws: `.interrupted`
  func step(_ count: Int) throws {
    let end = locked {
      let end = eventCount + count
      stop = end
      monitor.wakeAll()
      return end
    }
    defer {
      locked {
        stop = nil
        monitor.wakeAll()
      }
    }
    _ = try wait(for: "the next event", atMost: .max) {
      eventCount == end || (queue.nextTime ?? .max) == .max ? true : nil
    }
  }

  /// The last lines of the trace.
  func lastLines(_ count: Int) -> [String] { locked { Array(trace.lines.suffix(count)) } }
}
