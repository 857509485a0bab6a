import Synchronization
import WeirHost

/// Watches the free memory of the machine, for allocations that `BufferPool` does not check: strings, short vectors,
/// dictionaries.
///
/// A thread polls, seldom while much memory is free and every few milliseconds when little is, so that loops and calls
/// need no counters. When memory runs short it raises the stop flags of all sessions. The first statement that sees its
/// flag fails with an error; the others wait until its memory is free. A pipeline fails only if it goes on growing, and
/// waits before its next step instead.
package enum MemoryWatch {
  private struct State {
    /// Addresses of `StopFlag.Flag`s.
    var flags: Set<UInt> = []
    var isRunning = false
    /// Looks until another statement may end, so that the last one has time to let its values go.
    var looksToWait = 0
  }

  private static let state = Mutex(State())
  /// Whether the flags were raised since memory was last found sufficient. They are raised for other reasons too, and
  /// to look at the memory takes as long as a small statement.
  private static let wasShort = Atomic(false)
  /// After a statement has failed above `maxMemSize`, the others run up to this size of the process. They have to ask
  /// for the health of pipelines, and to free memory.
  private static let toleratedBytes = Atomic(0)
  /// The resident memory at the first session, which no work can have.
  private static let startBytes = SystemMemory.usedBytes

  /// The most memory that one piece of work could get if no other held any.
  package static var roomBytes: Int {
    min(MemoryLimit.bytes, AddressSpace.bytesMax, SystemPages.physicalBytes, ControlGroups.bytesMax) - startBytes
  }

  /// No machine fills its memory faster.
  private static let bytesPerMillisecond = 16 << 20
  private static let millisecondsMin = 2
  private static let millisecondsMax = 1000
  private static let looksBetweenEnds = 50

  /// Registers a session.
  /// - Parameter flag: raised when memory runs short, until `remove` is called with it.
  package static func add(_ flag: StopFlag.Flag) { _ = state.withLock { $0.flags.insert(UInt(bitPattern: flag)) } }

  package static func remove(_ flag: StopFlag.Flag) { _ = state.withLock { $0.flags.remove(UInt(bitPattern: flag)) } }

  /// Starts the thread unless it runs. It is a real thread also in a simulation. When the system refuses a thread, the
  /// next session tries again.
  package static func begin() {
    let isNeeded = state.withLock { state in
      defer { state.isRunning = true }
      return !state.isRunning
    }
    guard isNeeded else { return }
    do { _ = try Host.system.threads.start(name: "weir memory", stackBytes: 256 << 10) { watch() } } catch {
      state.withLock { $0.isRunning = false }
    }
  }

  /// Looks for as long as there are sessions.
  private static func watch() {
    let pause = Monitor()
    var waited = 0
    _ = startBytes
    while raiseFlags() {
      if waited >= millisecondsMax {
        MemoryPressure.releaseExpired()
        BufferPool.giveBackForgotten()
        waited = 0
      }
      let free = SystemMemory.freeBytes
      // The distance to each of the two conditions of `isShort`. Memory that the process takes is no longer free.
      let used = SystemMemory.usedBytes
      let left = min(
        max(free - BufferPool.spareBytes, free / 2 - used / 2), MemoryLimit.bytes - used,
        AddressSpace.freeBytes - AddressSpace.spareBytes)
      let milliseconds = min(max(left / bytesPerMillisecond, millisecondsMin), millisecondsMax)
      pause.withLock { pause.wait(milliseconds: milliseconds) }
      waited += milliseconds
    }
  }

  /// Raises the flags when memory is short.
  /// - Returns: false when there are none any more.
  private static func raiseFlags() -> Bool {
    let isShort = isShort()
    if !isShort { toleratedBytes.store(0, ordering: .relaxed) }
    return state.withLock { state in
      if isShort {
        wasShort.store(true, ordering: .sequentiallyConsistent)
        for address in state.flags { StopFlag.Flag(bitPattern: address)?.pointee.store(true, ordering: .relaxed) }
      }
      state.looksToWait = max(0, state.looksToWait - 1)
      state.isRunning = !state.flags.isEmpty
      return state.isRunning
    }
  }

  /// Less is left than has to be spare, and less than this process holds: one that holds little does not fill the
  /// machine, and goes on. Or the process holds more than it may.
  private static func isShort(_ margin: MemoryMargin = .none) -> Bool {
    MemoryLimit.isExceeded(margin) || isMachineShort(margin)
  }

  private static func isMachineShort(_ margin: MemoryMargin = .none) -> Bool {
    if isAddressSpaceShort { return true }
    let free = SystemMemory.freeBytes
    return free < margin.spare(BufferPool.spareBytes) && free < SystemMemory.usedBytes
  }

  private static var isAddressSpaceShort: Bool { !BufferPool.hasAddresses(0, leaving: AddressSpace.spareBytes * 3 / 4) }

  private static var shortage: KernelError { refusal.caused(by: .shortage(.memory)) }

  private static var refusal: KernelError {
    if isAddressSpaceShort {
      return .memory("out of memory: the \(AddressSpace.bytesMax >> 20) MB that `ulimit` allows are in use")
    }
    return MemoryLimit.isExceeded()
      ? .memory("out of memory: more than \(MemoryLimit.bytes >> 20) MB are in use, and `maxMemSize` allows no more")
      : .memory("out of memory: less than \(BufferPool.spareBytes >> 20) MB are left")
  }

  /// Stops a kernel that fills the memory with small blocks, before its statement can see the flag. The margin lets
  /// ordinary work end in a process that is just over its limit.
  /// - Throws: `.memory` when the process holds half as much again as `maxMemSize` allows.
  static func checkSmallBlock() throws {
    guard wasShort.load(ordering: .relaxed), MemoryLimit.isFarExceeded, !Unfailing.isRunning else { return }
    guard MemoryPressure.relieve(until: { !MemoryLimit.isFarExceeded }) else { throw shortage }
  }

  /// Stops a walk whose result grows in blocks that no pool counts. It has the margin of `checkSmallBlock`.
  /// - Throws: `.memory`, also when the machine has hardly any left.
  static func checkGrowth() throws {
    guard wasShort.load(ordering: .relaxed), !Unfailing.isRunning else { return }
    if let wait = ShortageWait.ofTask { return try checkGrowth(of: wait) }
    try checkSmallBlock()
    guard !isMachineShort() || MemoryPressure.relieve(until: { !isMachineShort() }) else { throw shortage }
  }

  /// Other work is refused while memory is short, so further growth is that of the step, and no wait would end it.
  private static func checkGrowth(of step: ShortageWait) throws {
    guard isShort() else { return wasShort.store(false, ordering: .sequentiallyConsistent) }
    let used = SystemMemory.usedBytes
    let (isFirst, first) = step.firstExcessBytes.compareExchange(expected: 0, desired: used, ordering: .relaxed)
    let margin = min(MemoryLimit.bytes / 4, AddressSpace.spareBytes / 4, BufferPool.spareBytes / 2)
    // `awaitMemory` may have granted more than this margin.
    guard isFirst || used - first < margin || !isShort(.large) || MemoryPressure.relieve(until: { !isShort() })
    else { throw shortage }
  }

  /// Holds a step of a pipeline back while memory is short. Small allocations are not checked, so it could not wait
  /// later.
  /// - Throws: `.interrupted`
  package static func awaitRoomForStep() throws {
    guard wasShort.load(ordering: .relaxed), let wait = ShortageWait.ofTask, !wait.holdsUpScripts else { return }
    func hasRoom(_ margin: MemoryMargin) -> Bool { !isShort(margin) || MemoryPressure.relieve { !isShort(margin) } }
    guard hasRoom(.none) else { return _ = try wait.awaitMemory(0, until: hasRoom) }
    wasShort.store(false, ordering: .sequentiallyConsistent)
  }

  /// Called by a session whose flag was raised.
  /// - Throws: `.memory` when hardly any is left; `.interrupted` while waiting for another statement to end.
  package static func checkShortage() throws {
    guard wasShort.load(ordering: .sequentiallyConsistent) else { return }
    if let wait = ShortageWait.ofTask { return try checkGrowth(of: wait) }
    let pause = Monitor()
    while isShort() {
      if SystemMemory.usedBytes <= toleratedBytes.load(ordering: .relaxed), !isMachineShort() { return }
      if MemoryPressure.relieve(until: { !isShort() }) { return }
      let mayEnd = state.withLock { state in
        guard state.looksToWait == 0 else { return false }
        state.looksToWait = looksBetweenEnds
        return true
      }
      if mayEnd, case let limit = MemoryLimit.bytes, limit < .max {
        toleratedBytes.store(min(SystemMemory.usedBytes + limit / 128, limit + limit / 4), ordering: .relaxed)
      }
      if mayEnd { throw shortage }
      pause.withLock { pause.wait(milliseconds: 10) }
      try Interruption.check()
    }
    wasShort.store(false, ordering: .sequentiallyConsistent)
  }
}
