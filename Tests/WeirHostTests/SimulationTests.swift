import Synchronization
import Testing
import WeirHost

/// One task at a time, and time that jumps.
@Suite struct SimulationTests {
  /// What tasks wrote down, in their order.
  private final class Notes: Sendable {
    private let lines = Mutex<[String]>([])
    func add(_ line: String) { lines.withLock { $0.append(line) } }
    var all: [String] { lines.withLock { $0 } }
  }

  private static func start(
    _ name: String, in world: Simulation, _ body: @escaping @Sendable () -> Void
  ) throws -> any RunningThread {
    try world.start(name: name, stackBytes: 1 << 20, body)
  }

  private static func milliseconds(_ world: Simulation) -> Int { Int(world.monotonicNanoseconds() / 1_000_000) }

  @Test func tasksTakeTurnsByTheClock() throws {
    let world = Simulation(seed: 1)
    let notes = Notes()
    let threads = try [("a", 100), ("b", 150)].map { name, pause in
      try Self.start(name, in: world) {
        for _ in 0..<3 {
          world.sleep(nanoseconds: Int64(pause) * 1_000_000)
          notes.add("\(name) \(Self.milliseconds(world))")
        }
      }
    }
    #expect(notes.all.isEmpty, "nothing happens while nobody waits")
    for thread in threads { thread.join() }
    #expect(notes.all.filter { !$0.hasSuffix("300") } == ["a 100", "b 150", "a 200", "b 450"])
    #expect(Self.milliseconds(world) == 450)
  }

  /// Which of several tasks is first is decided by the seed, and by it alone.
  @Test func theSeedDecidesTies() throws {
    func order(_ seed: UInt64) throws -> [String] {
      let world = Simulation(seed: seed)
      let notes = Notes()
      let threads = try (0..<6).map { number in
        try Self.start("task", in: world) {
          world.sleep(nanoseconds: 1)
          notes.add("\(number)")
        }
      }
      for thread in threads { thread.join() }
      return notes.all
    }
    let orders = try (0..<10 as Range<UInt64>).map(order)
    #expect(Set(orders).count > 5)
    for (seed, expected) in orders.enumerated() { #expect(try order(UInt64(seed)) == expected) }
  }

  @Test func monitorsWakeAndGiveUp() throws {
    let world = Simulation(seed: 3)
    let monitor = Monitor()
    let isReady = Atomic(false)
    let notes = Notes()
    let waiter = try Self.start("waiter", in: world) {
      monitor.withLock {
        monitor.wait(milliseconds: 500)
        notes.add("gave up at \(Self.milliseconds(world))")
        while !isReady.load(ordering: .relaxed) { monitor.wait() }
        notes.add("woke at \(Self.milliseconds(world))")
        // Held while this task waits for something else: the other one waits for the lock, and the world goes on.
        world.sleep(nanoseconds: 1_000_000_000)
      }
    }
    let waker = try Self.start("waker", in: world) {
      world.sleep(nanoseconds: 2_000_000_000)
      monitor.withLock {
        isReady.store(true, ordering: .relaxed)
        monitor.wakeAll()
      }
      world.sleep(nanoseconds: 1)
      monitor.withLock { notes.add("got the lock at \(Self.milliseconds(world))") }
    }
    waiter.join()
    waker.join()
    #expect(notes.all == ["gave up at 500", "woke at 2000", "got the lock at 3000"])
  }

  /// Steps are tasks as others are: they have their times, wake each other, and hold their own locks.
  @Test func stepsRunOnTheThreadsOfOthers() throws {
    let world = Simulation(seed: 4)
    let notes = Notes()
    let threads = Mutex<Set<TaskID>>([])
    let steps = world.startSteps(name: "steps", stackBytes: 1 << 20) {
      notes.add("step at \(Self.milliseconds(world))")
      threads.withLock { _ = $0.insert(.current) }
      return Self.milliseconds(world) < 250 ? Deadline(milliseconds: 100) : nil
    }
    let waker = try Self.start("waker", in: world) {
      threads.withLock { _ = $0.insert(.current) }
      world.sleep(nanoseconds: 130_000_000)
      steps.wake()
      world.sleep(nanoseconds: 1_000_000_000)
      notes.add("over at \(Self.milliseconds(world))")
    }
    waker.join()
    #expect(
      notes.all == ["step at 0", "step at 100", "step at 130", "step at 230", "step at 330", "over at 1130"])
    #expect(threads.withLock { $0.count } == 2)
  }

  @Test func stepsHaveAThreadInReality() throws {
    let monitor = Monitor()
    let count = Atomic(0)
    let steps = try SystemThreads(parallelism: 1).startSteps(name: "steps", stackBytes: 1 << 20) {
      monitor.withLock {
        count.add(1, ordering: .relaxed)
        monitor.wakeAll()
      }
      return count.load(ordering: .relaxed) < 3 ? .never : nil
    }
    monitor.withLock {
      for expected in 1...3 {
        while count.load(ordering: .relaxed) < expected { monitor.wait() }
        steps.wake()
      }
    }
  }

  /// The system can hold up a thread for any time while it has a lock.
  @Test func aLockOfAThreadFromOutsideCostsNoTime() throws {
    let world = Simulation(seed: 1)
    let (monitor, notes) = (Monitor(), Notes())
    let outsider = try Host.system.threads.start(name: "outside", stackBytes: 1 << 20) {
      monitor.withLock {
        notes.add("held")
        while notes.all.count < 2 { Host.system.clock.sleep(nanoseconds: 1_000_000) }
        Host.system.clock.sleep(nanoseconds: 50_000_000)
      }
    }
    while notes.all.isEmpty { Host.system.clock.sleep(nanoseconds: 1_000_000) }
    let task = try Self.start("task", in: world) {
      notes.add("wanted")
      monitor.withLock { notes.add("taken at \(Self.milliseconds(world))") }
    }
    world.sleep(nanoseconds: 100_000_000)
    #expect(notes.all == ["held", "wanted", "taken at 0"])
    task.join()
    outsider.join()
  }

  @Test func aThreadFromOutsideGetsTheLockOfATaskThatWaits() throws {
    let world = Simulation(seed: 1)
    let monitor = Monitor()
    let task = try Self.start("task", in: world) { monitor.withLock { world.sleep(nanoseconds: 30_000_000) } }
    world.sleep(nanoseconds: 10_000_000)
    #expect(monitor.withLock(amongTasksOf: world) { Self.milliseconds(world) } == 30)
    task.join()
  }

  /// Where all tasks wait for each other, the last one hears it, and what the others wait for.
  @Test func aDeadlockIsAnError() throws {
    let world = Simulation(seed: 1)
    let (left, right) = (Held(), Held())
    let notes = Notes()
    @Sendable func take(_ first: Held, _ second: Held, _ pause: Int64) {
      do throws(WaitFailure) {
        _ = try first.lock.take(for: "the first lock", until: .never)
        world.sleep(nanoseconds: pause)
        defer { first.lock.release() }
        _ = try second.lock.take(for: "the second lock", until: .never)
        second.lock.release()
        notes.add("done")
      } catch { notes.add("\(error)") }
    }
    let threads = [
      try Self.start("one", in: world) { take(left, right, 10) },
      try Self.start("two", in: world) { take(right, left, 20) },
    ]
    for thread in threads { thread.join() }
    #expect(
      notes.all == [
        "deadlock(\"nothing can happen any more: `one` waits for the second lock, `two` waits for the second lock, `script` waits\")",
        "done",
      ])
  }

  private final class Held: Sendable { let lock = TaskLock() }

  /// A task that never gives its turn away does not keep a thread that is asked to stop.
  @Test func whoIsAskedToStopGoesOn() throws {
    let world = Simulation(seed: 1)
    let isOver = Atomic(false)
    let spinner = try Self.start("spinner", in: world) { while !isOver.load(ordering: .relaxed) {} }
    let flag = StopFlag.Flag.allocate(capacity: 1)
    flag.initialize(to: Atomic(false))
    defer { flag.deallocate() }
    nonisolated(unsafe) let raised = flag
    let presser = try Host.system.threads.start(name: "presser", stackBytes: 1 << 20) {
      SystemClock().sleep(nanoseconds: 10_000_000)
      raised.pointee.store(true, ordering: .relaxed)
    }
    StopFlag.watching(flag) { world.sleep(nanoseconds: 1_000_000_000) }
    isOver.store(true, ordering: .relaxed)
    spinner.join()
    presser.join()
  }
}

/// Locks that know their task, on threads of the machine.
@Suite struct TaskLockTests {
  private final class Counter: @unchecked Sendable {
    let lock = TaskLock()
    var count = 0
  }

  @Test func oneTaskAtATime() throws {
    let counter = Counter()
    let threads = try (0..<4).map { _ in
      try Host.system.threads.start(name: "counter", stackBytes: 1 << 20) {
        for _ in 0..<20_000 {
          counter.lock.take()
          counter.count += 1
          counter.lock.release()
        }
      }
    }
    for thread in threads { thread.join() }
    #expect(counter.count == 80_000)
    let isFree = counter.lock.owner == nil
    #expect(isFree)
  }

  @Test func aWaitEndsWithItsTime() throws {
    let counter = Counter()
    counter.lock.take()
    let other = try Host.system.threads.start(name: "other", stackBytes: 1 << 20) {
      do { counter.count = try counter.lock.take(for: "it", until: Deadline(milliseconds: 5)) ? 1 : 2 } catch {
        counter.count = 3
      }
    }
    other.join()
    #expect(counter.count == 2)
    let isMine = counter.lock.isHeldByThisTask
    #expect(isMine)
    counter.lock.release()
  }
}
