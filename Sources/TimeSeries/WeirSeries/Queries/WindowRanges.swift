import WeirHost
import WeirTables

/// Windows as ranges of rows that are ordered by partition and time.
struct WindowRanges {
  private(set) var rows: [Range<Int>] = []
  private(set) var starts: [Int64] = []
  private(set) var ends: [Int64] = []
  /// The first window of each partition, and the number of windows at the end.
  private(set) var offsets = [0]
  /// For state windows, the keys of each one's state.
  private(set) var states: [[Scalar]] = []

  private mutating func add(_ range: Range<Int>, _ start: Int64, _ end: Int64) {
    rows.append(range)
    starts.append(start)
    ends.append(end)
  }

  /// For each window a value of its partition.
  func spread<Value>(_ value: (Int) -> Value) -> [Value] {
    (0..<offsets.count - 1).flatMap { repeatElement(value($0), count: offsets[$0 + 1] - offsets[$0]) }
  }

  /// The windows that the query shows. Where intervals overlap, these are their slices: see `init(over:)`.
  init(_ program: PartitionProgram, _ sorted: PartialWindows.Rows, partitions: [Range<Int>]) throws {
    let column = sorted.times
    let times = column.pointer(Int64.self)
    for partition in partitions {
      func addShown(_ range: Range<Int>) {
        let window = SeriesWindow(
          start: times[range.lowerBound], end: times[range.upperBound - 1], rowCount: range.count)
        if program.shows(window) { add(range, window.start, window.end) }
      }
      switch program.rule {
      case .whole: add(partition, 0, 0)
      case .interval(let rule): addSlices(rule.slices, times, partition)
      case .session(let tolerance):
        var first = partition.lowerBound
        for row in partition where row + 1 == partition.upperBound || times[row + 1] - times[row] > tolerance {
          addShown(first..<row + 1)
          first = row + 1
        }
      case .count(let size, let step):
        for first in stride(from: partition.lowerBound, to: partition.upperBound, by: step) {
          addShown(first..<min(first + size, partition.upperBound))
        }
      case .state(let rule): try addFollowing(program, reading: [rule.input], sorted, partition)
      case .event(let rule): try addFollowing(program, reading: [rule.start, rule.end], sorted, partition)
      }
      offsets.append(rows.count)
    }
    withExtendedLifetime(column) {}
  }

  private mutating func addSlices(_ rule: IntervalRule, _ times: UnsafePointer<Int64>, _ partition: Range<Int>) {
    var (first, last) = (partition.lowerBound, partition.upperBound)
    while first < last {
      let start = rule.start(before: times[first])
      let end = rule.end(of: start)
      var next = first + 1
      while next + 32 < last, times[next + 32] < end { next += 32 }
      while next < last, times[next] < end { next += 1 }
      add(first..<next, start, end)
      first = next
    }
  }

  /// Finds the windows of states and events with the window store of streams, which has their rules.
  private mutating func addFollowing(
    _ query: PartitionProgram, reading inputs: [Int], _ sorted: PartialWindows.Rows, _ partition: Range<Int>
  ) throws {
    var program = PartitionProgram(rule: query.rule, inputs: query.inputs, aggregates: [], pool: TextPool())
    program.minimum = query.minimum
    let words = inputs.map { input in
      program.inputs[input].words(of: sorted.inputs[input].slice(partition.lowerBound, partition.count), program.pool)
    }
    var (line, row) = (PartitionLine(program), [Word](repeating: 0, count: RowStamp.wordCount + program.inputs.count))
    for number in decidingRows(words, program.rule, partition) {
      try Interruption.check(atRow: line.rows.count)
      // The copy number of the stamp finds the row again.
      (row[0], row[3]) = (sorted.times.integer(at: number), Word(number))
      for index in inputs.indices {
        row[RowStamp.wordCount + inputs[index]] = words[index][number - partition.lowerBound]
      }
      var effect = PartitionLine.Effect(isIgnored: true)
      line.add(row, program, &effect)
    }
    for var window in line.windows {
      let range = Int(window.first.copy)..<Int(window.last.copy) + 1
      window.rowCount = range.count
      guard program.shows(window.span) else { continue }
      add(range, window.start, window.end)
      if case .state(let rule) = program.rule { states.append(rule.keys(of: window.state, program)) }
    }
  }

  /// The rows that decide about windows. A row with the inputs of both its neighbours does not, unless events count
  /// streaks, or it starts and ends one.
  private func decidingRows(_ inputs: [[Word]], _ rule: WindowRule, _ partition: Range<Int>) -> [Int] {
    if case .event(let rule) = rule, rule.hasStreaks { return Array(partition) }
    let (firsts, seconds, isEvent) = (inputs[0], inputs[inputs.count - 1], !rule.isState)
    var (rows, start) = ([Int](), 0)
    while start < firsts.count {
      var end = start + 1
      if !isEvent || firsts[start] != 1 || seconds[start] != 1 {
        while end < firsts.count, firsts[end] == firsts[start], seconds[end] == seconds[start] { end &+= 1 }
      }
      rows.append(partition.lowerBound + start)
      if end - start > 1 { rows.append(partition.lowerBound + end - 1) }
      start = end
    }
    return rows
  }

  /// The intervals that overlap, as ranges of their slices.
  /// - Parameter offsets: the first slice of each partition, and the number of slices at the end.
  init(over sliceStarts: [Int64], offsets: [Int], _ rule: IntervalRule) throws {
    for (first, last) in zip(offsets, offsets.dropFirst()) {
      var (known, end): (Int64?, Int) = (nil, first)
      for slice in first..<last {
        try Interruption.check(atRow: slice)
        // A window that is new here begins with this slice.
        let new = rule.starts(over: sliceStarts[slice], after: known ?? .min)
        try BufferPool.checkRoom(elements: new.count * 4)
        for start in new.reversed() {
          while end < last, sliceStarts[end] < rule.end(of: start) { end += 1 }
          add(slice..<end, start, rule.end(of: start))
          known = start
        }
      }
      self.offsets.append(rows.count)
    }
  }

  /// Leaves out the intervals that `true_for` hides.
  /// - Returns: the indices of the others.
  mutating func keepShown(_ program: PartitionProgram) -> [Int] {
    let all = self
    let kept = rows.indices.filter { index in
      program.shows(SeriesWindow(start: all.starts[index], end: all.ends[index], rowCount: all.rows[index].count))
    }
    (rows, starts, ends) = (kept.map { all.rows[$0] }, kept.map { all.starts[$0] }, kept.map { all.ends[$0] })
    offsets = all.offsets.map { offset in kept.partitionPoint(where: { $0 < offset }) }
    return kept
  }

  /// Turns ranges of slices into ranges of their rows.
  mutating func expand(_ slices: WindowRanges) {
    rows = rows.map { slices.rows[$0.lowerBound].lowerBound..<slices.rows[$0.upperBound - 1].upperBound }
  }
}
