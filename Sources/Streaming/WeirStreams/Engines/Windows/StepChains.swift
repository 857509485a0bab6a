import WeirTables

/// For each group the steps in which it has rows and that windows still need. Each step has a slot, and those of a
/// group hang together, the oldest first.
final class StepChains {
  private struct Link: BitwiseCopyable {
    var step: Int64 = 0
    /// The slot of the next step; 0 behind the last.
    var next: Int32 = 0
  }

  private let links = PlainMemory<Link>()
  private var free: [Int32] = []

  /// Slot 0 is nobody's.
  init() { links.extend(to: 1, with: Link()) }

  var slotCount: Int { links.count }

  @inline(__always) func step(of slot: Int32) -> Int64 { links[Int(slot)].step }
  @inline(__always) func next(after slot: Int32) -> Int32 { links[Int(slot)].next }

  /// - Parameter previous: the slot that the new one follows; 0 for none.
  func add(_ step: Int64, after previous: Int32, before next: Int32) -> Int32 {
    var slot = Int32(links.count)
    if let known = free.popLast() { slot = known } else { links.extend(to: links.count + 1, with: Link()) }
    links[Int(slot)] = Link(step: step, next: next)
    if previous != 0 { links[Int(previous)].next = slot }
    return slot
  }

  /// Takes a slot out of its chain again.
  func remove(_ slot: Int32, after previous: Int32) {
    if previous != 0 { links[Int(previous)].next = links[Int(slot)].next }
    free.append(slot)
  }

  // MARK: Snapshots

  func encode(into writer: inout StateWriter) throws {
    try writer.add(links)
    try writer.add(free.map { Int64($0) })
  }

  func decode(_ reader: inout StateReader) throws {
    links.exchange(with: try reader.plain(Link()))
    free = try reader.numbers().map { Int32($0) }
    guard links.count > 0, free.allSatisfy({ (1..<Int32(links.count)).contains($0) }) else {
      throw RunningFunction.damaged
    }
  }

  /// Gives back a slot that no chain has any more.
  func release(_ slot: Int32) { free.append(slot) }
}
