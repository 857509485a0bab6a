import CKernels
import Synchronization
import WeirHost

/// The allocator of buffers. Keeps freed large blocks for reuse: the first touch of fresh memory costs several times
/// the arithmetic done on it.
package enum BufferPool {
  /// Below this, `malloc` keeps its own lists and is at least as good.
  private static let pooledBytesMin = 1 << 16
  /// Smaller blocks are never refused for the limit of memory.
  private static let watchedBytesMin = 1 << 12
  /// The maximum of idle bytes kept for reuse; further blocks are returned to the system.
  private static let idleBytesMax = 1 << 30
  /// From here on blocks are mapped as huge pages, and can grow without a copy.
  private static let hugeBytesMin = 4 << 20
  /// Requests above this many bytes fail at once: they come from mistakes such as `1..1e12`.
  package static let allocationBytesMax = 1 << 38

  /// The two words per block are the address and nothing else: the size is the key.
  private struct Idle {
    var blocks: [Int: [UInt]] = [:]
    var bytes = 0
    /// Bytes of blocks in use; `usedBytesMax` is their maximum since the last measurement began.
    var usedBytes = 0
    var usedBytesMax = 0
    /// Grows with each block that is used or freed.
    var turnover = 0
    /// For each capacity, how many of the first blocks have been idle since `removeUnused` was last called.
    var unusedCounts: [Int: Int] = [:]

    /// Takes out the blocks that nobody has used since the last call.
    mutating func removeUnused() -> [Int: [UInt]] {
      var unused: [Int: [UInt]] = [:]
      for (capacity, count) in unusedCounts {
        unused[capacity] = Array(blocks[capacity, default: []].prefix(count))
        blocks[capacity]?.removeFirst(count)
        bytes -= capacity * count
      }
      unusedCounts = blocks.mapValues(\.count)
      return unused
    }

    mutating func use(_ capacity: Int) {
      turnover += 1
      usedBytes += capacity
      ShortageWait.ofTask?.heldBytes.add(capacity, ordering: .relaxed)
      usedBytesMax = max(usedBytesMax, usedBytes)
    }

    /// The least capacity of the blocks that hold `bytes`, and at most twice as many.
    func capacity(for bytes: Int) -> Int? {
      blocks.lazy.filter { $0.key >= bytes && $0.key / 2 <= bytes && !$0.value.isEmpty }.map(\.key).min()
    }
  }

  private static let idle = Mutex(Idle())

  /// Allocates at least `bytes` bytes, and gives the true capacity of the block.
  /// - Parameter grows: whether more is going to be needed: then an idle block that is larger is as good.
  package static func allocate(_ bytes: Int, grows: Bool = false) throws -> (UnsafeMutableRawPointer, Int) {
    if AllocationFault.refusesNext() { throw outOfMemory(bytes) }
    if bytes >= watchedBytesMin, Simulation.lacksMemory, try !obtainRoom(bytes) { throw outOfMemory(bytes) }
    guard bytes >= pooledBytesMin else {
      if bytes >= watchedBytesMin { try MemoryWatch.checkSmallBlock() }
      let capacity = max(bytes, 16)
      guard let base = malloc(capacity) ?? withoutIdle({ malloc(capacity) }) else { throw outOfMemory(bytes) }
      return (base, capacity)
    }
    // A large block is the beginning of a long loop: between the steps of a function is a good place to stop.
    try Interruption.check()
    guard bytes <= allocationBytesMax else { throw outOfMemory(bytes) }
    let capacity = sizeClass(bytes)
    if let idle = takeIdle(capacity, orLarger: grows), let base = UnsafeMutableRawPointer(bitPattern: idle.address) {
      return (base, idle.capacity)
    }
    let base = try fresh(capacity)
    idle.withLock { $0.use(capacity) }
    return (base, capacity)
  }

  package static func release(_ base: UnsafeMutableRawPointer, _ capacity: Int) {
    guard capacity >= pooledBytesMin else {
      free(base)
      return
    }
    ShortageWait.ofTask?.heldBytes.subtract(capacity, ordering: .relaxed)
    let kept = idle.withLock { state -> Bool in
      state.usedBytes -= capacity
      state.turnover += 1
      guard state.bytes + capacity <= idleBytesMax else { return false }
      state.bytes += capacity
      state.blocks[capacity, default: []].append(UInt(bitPattern: base))
      return true
    }
    if !kept { giveBack(base, capacity) }
  }

  private static func giveBack(_ base: UnsafeMutableRawPointer, _ capacity: Int) {
    if capacity >= hugeBytesMin { weir_unmap_pages(base, capacity) } else { free(base) }
  }

  /// Makes a large block larger. Its pages move, so that nothing is copied and only the new ones are touched for the
  /// first time.
  /// - Returns: the new address and capacity. Nil, with nothing done, for a small block, where the system cannot, and
  ///   where a block is idle: to copy into it is faster than to touch new pages.
  static func grow(
    _ base: UnsafeMutableRawPointer, _ capacity: Int, to bytes: Int
  ) throws -> (UnsafeMutableRawPointer, Int)? {
    guard capacity >= hugeBytesMin, bytes > capacity, bytes <= allocationBytesMax, !hasIdle(for: bytes)
    else { return nil }
    try Interruption.check()
    let larger = sizeClass(bytes)
    guard try obtainRoom(larger - capacity), let moved = weir_grow_pages(base, capacity, larger) else { return nil }
    idle.withLock { $0.use(larger - capacity) }
    return (moved, larger)
  }

  /// Counts memory that comes from elsewhere as used, if the limits allow it and `obtain` gets it.
  /// - Throws: `.memory`, `.interrupted`
  static func count(_ bytes: Int, _ obtain: () -> Bool) throws {
    try Interruption.check()
    guard !AllocationFault.refusesNext(), try obtainRoom(bytes), obtain() else { throw outOfMemory(bytes) }
    idle.withLock { $0.use(bytes) }
  }

  static func uncount(_ bytes: Int) {
    ShortageWait.ofTask?.heldBytes.subtract(bytes, ordering: .relaxed)
    idle.withLock { $0.usedBytes -= bytes }
  }

  /// Makes `malloc` keep freed memory, too. Only for the command, not for a program that embeds Weir.
  /// Under a tight limit of the address space it makes `malloc` take little of that instead.
  package static func keepFreedMemory() {
    let gigabytes = AddressSpace.bytesMax >> 30
    if gigabytes < 16 { weir_limit_arenas(Int32(max(gigabytes, 1))) } else { weir_keep_freed_memory(idleBytesMax) }
  }

  /// Makes `malloc` return freed memory every few seconds. A server's requests run on many threads, and the arena of
  /// each would stay as large as the largest request that it ever served. Blocks of the pool that stay idle go, too.
  package static func trimRegularly() {
    isTrimming.store(true, ordering: .relaxed)
    if AddressSpace.bytesMax >> 30 >= 16 { weir_keep_freed_memory(4 << 20) }
  }

  private static let isTrimming = Atomic(false)
  private static let lookCount = Atomic(0)
  private static let looksBetweenTrims = 5

  private static let caches = Mutex<[@Sendable () -> Void]>([])

  /// Registers a cache whose contents can be made again.
  /// - Parameter empty: is called by `giveBackIdle`, on any thread.
  package static func addCache(_ empty: @escaping @Sendable () -> Void) { caches.withLock { $0.append(empty) } }

  /// Empties the caches, and returns idle blocks to the system. Called when memory is short, and after work that needed
  /// far more memory than its result.
  package static func giveBackIdle() {
    for empty in caches.withLock({ $0 }) { empty() }
    let blocks = idle.withLock { state -> [Int: [UInt]] in
      defer { (state.blocks, state.unusedCounts, state.bytes) = ([:], [:], 0) }
      return state.blocks
    }
    giveBack(blocks)
  }

  private static func giveBack(_ blocks: [Int: [UInt]]) {
    for (capacity, addresses) in blocks {
      for case let base? in addresses.map(UnsafeMutableRawPointer.init(bitPattern:)) { giveBack(base, capacity) }
    }
    weir_give_back_freed_memory()
  }

  /// Returns idle blocks to the system when none was used or freed for a while. Called now and then.
  static func giveBackForgotten() {
    if isTrimming.load(ordering: .relaxed) {
      let look = lookCount.add(1, ordering: .relaxed).newValue
      if look % quietLooksMin == 0 {
        giveBack(idle.withLock { $0.removeUnused() })
      } else if look % looksBetweenTrims == 0 {
        weir_give_back_freed_memory()
      }
    }
    let turnover = idle.withLock { state -> (count: Int, bytes: Int) in (state.turnover, state.bytes) }
    let last = lastTurnover.exchange(turnover.count, ordering: .relaxed)
    guard last == turnover.count else { return quietLooks.store(0, ordering: .relaxed) }
    guard quietLooks.add(1, ordering: .relaxed).newValue == quietLooksMin, turnover.bytes > 0 else { return }
    giveBackIdle()
  }

  private static let lastTurnover = Atomic(0)
  private static let quietLooks = Atomic(0)
  private static let quietLooksMin = 10

  /// Bytes of the blocks in use, and of idle blocks kept for reuse.
  package static var memory: (used: Int, idle: Int) { idle.withLock { ($0.usedBytes, $0.bytes) } }

  /// The state of the counters when a measurement began.
  package struct Measure: Sendable {
    fileprivate let usedBytes: Int
    fileprivate let usedBytesMax: Int
  }

  /// Begins to measure the peak of additional memory. Measurements may be nested; memory of other threads is included.
  package static func beginMeasuring() -> Measure {
    idle.withLock { state in
      defer { state.usedBytesMax = state.usedBytes }
      return Measure(usedBytes: state.usedBytes, usedBytesMax: state.usedBytesMax)
    }
  }

  /// - Returns: the peak in bytes. Blocks too small for the pool are not counted.
  package static func endMeasuring(_ begin: Measure) -> Int {
    idle.withLock { state in
      defer { state.usedBytesMax = max(state.usedBytesMax, begin.usedBytesMax) }
      return max(0, state.usedBytesMax - begin.usedBytes)
    }
  }

  private static func hasIdle(for bytes: Int) -> Bool { idle.withLock { $0.capacity(for: bytes) != nil } }

  /// - Parameter orLarger: whether a block that is not much larger is as good.
  /// - Returns: the address and the capacity of a block; nil where none is idle.
  private static func takeIdle(_ capacity: Int, orLarger: Bool) -> (address: UInt, capacity: Int)? {
    idle.withLock { state in
      let capacity = orLarger ? state.capacity(for: capacity) ?? capacity : capacity
      guard let address = state.blocks[capacity]?.popLast() else { return nil }
      if let count = state.unusedCounts[capacity], count > state.blocks[capacity, default: []].count {
        state.unusedCounts[capacity] = count - 1
      }
      state.bytes -= capacity
      state.use(capacity)
      return (address, capacity)
    }
  }

  /// Four classes per power of two: at most a quarter is wasted.
  private static func sizeClass(_ bytes: Int) -> Int {
    let step = 1 << (Int.bitWidth - 1 - (bytes - 1).leadingZeroBitCount - 2)
    return (bytes + step - 1) / step * step
  }

  private static func fresh(_ capacity: Int) throws -> UnsafeMutableRawPointer {
    let make = {
      capacity < hugeBytesMin ? SystemPages.allocate(capacity, alignment: 64) : weir_map_huge_pages(capacity)
    }
    guard try obtainRoom(capacity), let base = make() ?? withoutIdle(make) else { throw outOfMemory(capacity) }
    return base
  }

  /// Gives the idle blocks back and tries again, after the system has refused.
  private static func withoutIdle(_ make: () -> UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
    giveBackIdle()
    return make()
  }

  /// Whether the limits allow so many bytes more. A step of a pipeline waits until they do.
  /// - Throws: `.interrupted`
  private static func obtainRoom(_ bytes: Int) throws -> Bool {
    if Unfailing.isRunning || fitsInMemory(bytes, .none) { return true }
    // Small statements have to work in a full process, such as those that ask what has happened.
    if bytes < watchedBytesMin, fitsInMemory(bytes, .small) { return true }
    return try ShortageWait.ofTask?.awaitMemory(bytes) { fitsInMemory(bytes, $0) } ?? false
  }

  /// Linux promises more memory than it has and kills the process that believes it: ask first, for what is large and
  /// now and then for the rest.
  private static func fitsInMemory(_ bytes: Int, _ margin: MemoryMargin) -> Bool {
    if margin != .large, Simulation.lacksMemory { return false }
    func isWithinLimit() -> Bool { MemoryLimit.holds(bytes, pooled: memory.used, margin) }
    guard isWithinLimit() || bytes < MemoryLimit.bytes && MemoryPressure.relieve(until: isWithinLimit),
      fitsInAddressSpace(bytes)
    else { return false }
    let isLarge = bytes >= askedBytesMin
    guard isLarge || unaskedBytes.add(bytes, ordering: .relaxed).newValue >= askedBytesMin else { return true }
    unaskedBytes.store(0, ordering: .relaxed)
    if isLarge, bytes > SystemPages.physicalBytes || !SystemPages.canMap(bytes) { return false }
    let needed = bytes + margin.spare(spareBytes)
    // What is kept for the next one may be what is missing.
    if SystemMemory.holds(needed) || MemoryPressure.relieve(until: { SystemMemory.holds(needed) }) { return true }
    // The system is asked again for the next block, however small.
    unaskedBytes.store(askedBytesMin, ordering: .relaxed)
    return false
  }

  private static func fitsInAddressSpace(_ bytes: Int) -> Bool {
    if bytes < pooledBytesMin || hasAddresses(bytes, leaving: AddressSpace.spareBytes) { return true }
    return MemoryPressure.relieve { hasAddresses(bytes, leaving: AddressSpace.spareBytes) }
  }

  /// Whether the address space holds a block, and `spare` bytes for small allocations, which can reuse freed memory.
  static func hasAddresses(_ bytes: Int, leaving spare: Int) -> Bool {
    let left = AddressSpace.freeBytes - bytes
    return left >= spare || left >= 0 && left + weir_freed_bytes() >= spare
  }

  /// Checks the limit of the address space before a block is allocated that the pool does not manage. Its pages count
  /// as used memory only when they are written.
  /// - Throws: `.memory`
  package static func checkAddressSpace(bytes: Int) throws {
    guard fitsInAddressSpace(bytes) else { throw outOfMemory(bytes) }
  }

  /// From so many bytes on, of one block or of several small ones together, the system is asked whether it has them.
  private static let askedBytesMin = min(256 << 20, SystemPages.physicalBytes / 32)
  /// Memory that allocations leave free: for other processes, and for blocks allocated since the system was last asked.
  static let spareBytes = 2 * askedBytesMin
  private static let unaskedBytes = Atomic<Int>(0)

  /// Checks that memory for this many cells is available, for arrays that are not allocated by the pool.
  /// - Throws: `.memory` when it is more than the machine has.
  package static func checkRoom(elements: Int) throws { try checkRoom(elements, bytesEach: 16) }

  /// The same for a text of this many bytes.
  package static func checkRoom(bytes: Int) throws {
    guard bytes >= pooledBytesMin else { return }
    try checkRoom(bytes, bytesEach: 1)
  }

  /// The same for this many row numbers.
  package static func checkRoom(rowNumbers: Int) throws {
    try checkRoom(rowNumbers, bytesEach: MemoryLayout<Int>.stride)
  }

  /// The same for a matrix or another result with a value for each row and column.
  package static func checkRoom(rows: Int, columns: Int, bytesEach: Int = 8) throws {
    let (count, overflow) = rows.multipliedReportingOverflow(by: columns)
    guard overflow || count >= pooledBytesMin / bytesEach else { return }
    try checkRoom(overflow ? .max : count, bytesEach: bytesEach)
  }

  private static func checkRoom(_ count: Int, bytesEach: Int) throws {
    let (bytes, overflow) = count.multipliedReportingOverflow(by: bytesEach)
    guard !overflow, bytes <= allocationBytesMax, !AllocationFault.refusesNext(), try obtainRoom(bytes) else {
      throw outOfMemory(overflow ? .max : bytes)
    }
  }

  private static func outOfMemory(_ bytes: Int) -> KernelError {
    bytes < MemoryWatch.roomBytes ? refusal(bytes).caused(by: .shortage(.memory)) : refusal(bytes)
  }

  private static func refusal(_ bytes: Int) -> KernelError {
    let limit = MemoryLimit.bytes
    guard limit == .max else {
      return .memory("out of memory: \(bytes) bytes more, and `maxMemSize` is \(limit >> 20) MB")
    }
    guard AddressSpace.bytesMax == .max else {
      return .memory("out of memory: \(bytes) bytes more, and `ulimit` allows \(AddressSpace.bytesMax >> 20) MB")
    }
    return .memory("out of memory: \(bytes) bytes are more than this machine can give")
  }
}
