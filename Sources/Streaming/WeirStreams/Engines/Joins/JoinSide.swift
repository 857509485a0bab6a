import WeirTables

/// The rows of one input that a join still needs, in queues: one for each group, or one for all.
struct JoinSide {
  /// A row in a queue.
  struct Entry {
    /// Its index in `columns`.
    fileprivate(set) var row: Int
    let group: Int
    let time: Int64
  }

  /// Rows in the order in which they came.
  struct Queue {
    /// Their times ascend, unless the join does not look at them.
    fileprivate(set) var entries: [Entry] = []
    /// The index of the first row that is still needed.
    fileprivate(set) var first = 0

    var count: Int { entries.count }
    var isEmpty: Bool { first == count }
    /// Of the last row that came; nil where none came yet.
    var lastTime: Int64? { entries.last?.time }
    var indices: Range<Int> { first..<count }

    /// The index behind the last row that is not later than `time`.
    func end(through time: Int64) -> Int { partition { entries[$0].time <= time } }
    /// The index of the first row that is not earlier than `time`.
    func start(from time: Int64) -> Int { partition { entries[$0].time < time } }

    /// The time of the last row that is still needed and earlier than `time`; `Int64.min` for none.
    func lastTime(before time: Int64) -> Int64 {
      let end: Int = start(from: time)
      return end > first ? entries[end - 1].time : .min
    }

    private func partition(_ isBefore: (Int) -> Bool) -> Int {
      var (low, high) = (first, count)
      while low < high {
        let middle = (low + high) / 2
        if isBefore(middle) { low = middle + 1 } else { high = middle }
      }
      return low
    }
  }

  private var kept: KeptRows
  private(set) var queues: [Queue] = []
  private(set) var neededCount = 0
  /// Rows that are no longer needed may stay up to this number.
  private let garbageSize: Int

  init(like shape: TableSnapshot, garbageSize: Int) throws {
    kept = try KeptRows(like: shape)
    self.garbageSize = garbageSize
  }

  var columns: [Vector] { kept.columns }

  /// Makes queues for new groups.
  mutating func makeQueues(_ count: Int) {
    while queues.count < count { queues.append(Queue()) }
  }

  /// Some indices of queues, each once and ascending.
  func distinct(_ places: [Int]) -> [Int] {
    guard places.count > queues.count / 32 + 1 else { return places.count > 1 ? Set(places).sorted() : places }
    var isNamed = [Bool](repeating: false, count: queues.count)
    for place in places { isNamed[place] = true }
    return isNamed.indices.filter { isNamed[$0] }
  }

  /// - Parameters:
  ///   - places: the queue of each row.
  ///   - groups: the group of each row.
  ///   - times: as long as `groups`.
  mutating func append(_ rows: TableSnapshot, to places: [Int], groups: [Int], times: [Int64]) throws {
    let first = try keep(rows)
    for (row, place) in places.enumerated() { add(first + row, of: groups[row], at: times[row], to: place) }
  }

  /// Keeps the values of rows that `add` may put into queues.
  /// - Returns: the number of the first of them.
  mutating func keep(_ rows: TableSnapshot) throws -> Int { try kept.append(rows) }

  mutating func add(_ row: Int, of group: Int, at time: Int64, to place: Int) {
    queues[place].entries.append(Entry(row: row, group: group, time: time))
    neededCount += 1
  }

  /// The time of the last row that has come to a queue; `Int64.min` for none. It is `mutating` to spare a copy.
  mutating func lastTime(in place: Int) -> Int64 { queues[place].entries.last?.time ?? .min }

  /// Takes the rows of the last `append` back.
  mutating func takeBack(_ places: [Int]) {
    for place in places { queues[place].entries.removeLast() }
    neededCount -= places.count
  }

  /// The rows of a queue before `index` are no longer needed.
  mutating func drop(before index: Int, in place: Int) {
    guard index > queues[place].first else { return }
    _ = moveFirst(to: index, in: place)
    shrink(place)
  }

  /// Sets the first row of a queue that is still needed, and returns the former one. The indices stay valid.
  mutating func moveFirst(to index: Int, in place: Int) -> Int {
    let former = queues[place].first
    neededCount -= index - former
    queues[place].first = index
    return former
  }

  /// Removes the entries that are no longer needed, if they are many.
  mutating func shrink(_ place: Int) {
    let index = queues[place].first
    guard index >= 8, index * 2 >= queues[place].count else { return }
    // The last row stays: `lastTime` is asked for later.
    let removed = min(index, queues[place].count - 1)
    queues[place].entries.removeFirst(removed)
    queues[place].first = index - removed
  }

  // MARK: Snapshots

  func encode(into writer: inout StateWriter) throws {
    try kept.encode(into: &writer)
    try writer.add([neededCount])
    try writer.add(queues.map(\.first))
    try writer.add(queues.map(\.count))
    let entries = queues.flatMap(\.entries)
    try writer.add(entries.map(\.row))
    try writer.add(entries.map(\.group))
    try writer.add(entries.map(\.time))
  }

  mutating func decode(_ reader: inout StateReader) throws {
    try kept.decode(&reader)
    neededCount = try reader.integers(1)[0]
    let firsts = try reader.integers()
    let counts = try reader.integers(firsts.count)
    let total = counts.reduce(0, +)
    let (rows, groups, times) = (try reader.integers(total), try reader.integers(total), try reader.numbers(total))
    guard zip(firsts, counts).allSatisfy({ (0...$1).contains($0) }) else { throw RunningFunction.damaged }
    var next = 0
    queues = zip(firsts, counts).map { first, count in
      defer { next += count }
      let entries = (next..<next + count).map { Entry(row: rows[$0], group: groups[$0], time: times[$0]) }
      return Queue(entries: entries, first: first)
    }
    // Entries before `first` are not read again, and `collectGarbage` does not renumber them.
    let rowCount = kept.count
    guard queues.allSatisfy({ $0.entries[$0.first...].allSatisfy { $0.row < rowCount } }) else {
      throw RunningFunction.damaged
    }
  }

  /// Frees the memory of rows that are no longer needed, when there are many.
  mutating func collectGarbage() throws {
    // It visits all queues, also the empty ones of keys that are gone.
    guard kept.count - neededCount > max(garbageSize, neededCount, queues.count / 2) else { return }
    var isNeeded = [Bool](repeating: false, count: kept.count)
    for queue in queues { for index in queue.indices { isNeeded[queue.entries[index].row] = true } }
    let rows = isNeeded.indices.filter { isNeeded[$0] }
    var numbers = [Int](repeating: 0, count: kept.count)
    for (number, row) in rows.enumerated() { numbers[row] = number }
    try kept.keep(rows)
    for place in queues.indices {
      for index in queues[place].indices {
        queues[place].entries[index].row = numbers[queues[place].entries[index].row]
      }
    }
  }
}
