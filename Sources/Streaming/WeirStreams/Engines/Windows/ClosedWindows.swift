import WeirTables

/// Windows whose results are due, in the order of the results.
struct ClosedWindows {
  private(set) var groups: [Int] = []
  private(set) var numbers: [Int64] = []
  /// The slots of the steps in which a window has rows stand from `starts` to `ends`.
  private(set) var slots: [Int32] = []
  /// One list for each length of windows: the shorter ones of those that end together have the last of the slots.
  private(set) var starts: [[Int]]
  private(set) var ends: [Int] = []
  /// For each length of windows how many steps it has.
  private let spans: [Int64]
  private let longest: Int64

  init(spans: [Int64]) {
    self.spans = spans
    longest = spans.max() ?? 1
    starts = spans.map { _ in [] }
  }

  var count: Int { groups.count }

  /// Adds a window with the rows of one slot; 0 for a window without rows.
  mutating func add(_ group: Int, _ number: Int64, slot: Int32 = 0) {
    groups.append(group)
    numbers.append(number)
    for length in starts.indices { starts[length].append(slots.count) }
    if slot != 0 { slots.append(slot) }
    ends.append(slots.count)
  }

  /// Adds a window with the rows of those steps of a chain that it reaches.
  mutating func add(_ group: Int, _ number: Int64, from oldest: Int32, _ chains: StepChains) {
    let first = slots.count
    var slot = oldest
    while slot != 0, chains.step(of: slot) <= number {
      if chains.step(of: slot) > number - longest { slots.append(slot) }
      slot = chains.next(after: slot)
    }
    groups.append(group)
    numbers.append(number)
    ends.append(slots.count)
    for (length, span) in spans.enumerated() {
      var start = first
      while span < longest, start < slots.count, chains.step(of: slots[start]) <= number - span { start += 1 }
      starts[length].append(start)
    }
  }

  /// One of the windows alone, or all of them for nil.
  func only(_ index: Int?) -> ClosedWindows {
    guard let index else { return self }
    var one = self
    one.groups = [groups[index]]
    one.numbers = [numbers[index]]
    one.starts = starts.map { [$0[index]] }
    one.ends = [ends[index]]
    return one
  }

  /// The slots of each window of a length.
  func runs(ofLength length: Int = 0) -> SlotRuns {
    var runs = SlotRuns()
    (runs.slots, runs.starts, runs.ends) = (slots, starts[length], ends)
    return runs
  }

  /// Keeps the memory: the next batch closes about as many.
  mutating func removeAll() {
    groups.removeAll(keepingCapacity: true)
    numbers.removeAll(keepingCapacity: true)
    slots.removeAll(keepingCapacity: true)
    ends.removeAll(keepingCapacity: true)
    for length in starts.indices { starts[length].removeAll(keepingCapacity: true) }
  }
}
