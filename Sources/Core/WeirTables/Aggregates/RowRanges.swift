import WeirHost

/// Rows in groups, as states run over them.
protocol StateRows {
  /// One state per group.
  func states<Source: AggregateInput, State: AggregateState>(_ source: Source, _ state: State.Type) -> [State]
  where State.Value == Source.Value
  /// The sums of a column of integers.
  func integerSums(_ column: FixedVector) throws -> [IntegerSum]
  /// The sums of a column of doubles.
  func doubleSums(_ column: FixedVector) throws -> [DoubleSum]
}

extension StateRows {
  func integerSums(_ column: FixedVector) throws -> [IntegerSum] { oneByOne(column) }
  func doubleSums(_ column: FixedVector) throws -> [DoubleSum] { oneByOne(column) }

  /// A state per group, to which the rows are added one by one.
  func oneByOne(_ column: FixedVector) -> [IntegerSum] {
    withExtendedLifetime(column) {
      switch column.storage {
      case .int8: states(IntegerRows(values: column.pointer(Int8.self)), IntegerSum.self)
      case .int16: states(IntegerRows(values: column.pointer(Int16.self)), IntegerSum.self)
      case .int32: states(IntegerRows(values: column.pointer(Int32.self)), IntegerSum.self)
      default: states(IntegerRows(values: column.pointer(Int64.self)), IntegerSum.self)
      }
    }
  }

  func oneByOne(_ column: FixedVector) -> [DoubleSum] {
    withExtendedLifetime(column) { states(DoubleRows(values: column.pointer(Double.self)), DoubleSum.self) }
  }
}

extension RowGrouping: StateRows {
  @inline(__always)
  func states<Source: AggregateInput, State: AggregateState>(_ source: Source, _ state: State.Type) -> [State]
  where State.Value == Source.Value {
    Reduction.byGroup(source, self, state)
  }
}

/// Ranges of consecutive rows, which may overlap: the windows of a window function.
package struct RowRanges: StateRows {
  /// Where each group begins, and the place behind its last row.
  let starts: [Int]
  let ends: [Int]
  private let threads: any Threads
  /// Whether each result must have the bits that the aggregate gives for a vector of the range.
  private(set) var areSeparate = false

  /// - Precondition: `starts` and `ends` have equal length, and no start is greater than its end.
  package init(starts: [Int], ends: [Int], threads: any Threads) {
    self.starts = starts
    self.ends = ends
    self.threads = threads
  }

  /// The most rows of a separate range. Longer vectors are reduced in pieces, which rounds otherwise.
  package static var separateRowsMax: Int { Reduction.morselRows }

  /// Consecutive ranges that stand for separate vectors.
  package init(separateAt offsets: [Int]) {
    self.init(starts: offsets.dropLast(), ends: Array(offsets.dropFirst()), threads: SerialThreads())
    areSeparate = true
  }

  func doubleSums(_ column: FixedVector) throws -> [DoubleSum] {
    guard areSeparate else { return oneByOne(column) }
    let values = column.pointer(Double.self)
    return starts.indices.map { Aggregate.eightAtATime(values + starts[$0], ends[$0] - starts[$0]) }
  }

  /// Where the ranges begin when there is one for each row, which ends with it, and none begins before an earlier one;
  /// nil for other ranges.
  package var startsByRow: [Int]? {
    for row in starts.indices where ends[row] != row + 1 || row > 0 && starts[row] < starts[row - 1] { return nil }
    return starts
  }

  @inline(__always)
  func states<Source: AggregateInput, State: AggregateState>(_ source: Source, _ state: State.Type) -> [State]
  where State.Value == Source.Value {
    .build(starts.count) { target in
      guard let base = target.baseAddress else { return }
      starts.withUnsafeBufferPointer { starts in
        ends.withUnsafeBufferPointer { ends in
          let bounds = RangeBounds(starts: starts, ends: ends)
          // From one thread, because the merging of floats must not depend on how many there are.
          guard areSeparate || !bounds.areLongTails else { return bounds.fillBackwards(base, source) }
          guard !bounds.slideFar else { return bounds.fillSliding(base, source) }
          RowPieces.forEach(rows: starts.count, threads) { _, groups in bounds.fill(groups, base, source) }
        }
      }
    }
  }
}

/// The ranges while states are made of them. A state that has seen a part of a range goes on from there: windows that
/// grow, or that shrink towards one end, would otherwise cost the square of their number.
private struct RangeBounds {
  let starts: UnsafeBufferPointer<Int>
  let ends: UnsafeBufferPointer<Int>

  /// Rows of a range from which on looking for its neighbour's state is worth it.
  private static let longRowsMin = 64

  /// Most ranges are long, and end where the next one does.
  var areLongTails: Bool {
    guard starts.count > 1 else { return false }
    var tails = 0
    for group in 0..<starts.count - 1 where isTail(group) && ends[group] - starts[group] >= RangeBounds.longRowsMin {
      tails += 1
    }
    return tails * 2 > starts.count
  }

  /// Most ranges are long, and begin and end a little behind the one before.
  var slideFar: Bool {
    guard starts.count > 1 else { return false }
    var steps = 0
    for group in 1..<starts.count
    where starts[group] > starts[group - 1] && ends[group] > ends[group - 1]
      && ends[group - 1] - starts[group] >= RangeBounds.longRowsMin
    {
      steps += 1
    }
    return steps * 2 > starts.count
  }

  private func isTail(_ group: Int) -> Bool { ends[group] == ends[group + 1] && starts[group] < starts[group + 1] }

  /// A range that begins where the one before does and ends behind it takes over that one's state.
  @inline(__always)
  func fill<Source: AggregateInput, State: AggregateState>(
    _ groups: Range<Int>, _ states: UnsafeMutablePointer<State>, _ source: Source
  ) where State.Value == Source.Value {
    var state = State()
    var (start, end) = (-1, -1)
    for group in groups {
      if starts[group] != start || ends[group] < end {
        state = State()
        (start, end) = (starts[group], starts[group])
      }
      while end < ends[group] {
        if !source.isMissing(end) { state.add(source.value(end)) }
        end &+= 1
      }
      states[group] = state
    }
  }

  /// A range that ends where the next one does is what it has before that one, and that one's state.
  @inline(__always)
  func fillBackwards<Source: AggregateInput, State: AggregateState>(
    _ states: UnsafeMutablePointer<State>, _ source: Source
  )
  where State.Value == Source.Value {
    for group in starts.indices.reversed() {
      guard group + 1 < starts.count, isTail(group) else {
        states[group] = Reduction.run(source, starts[group], ends[group])
        continue
      }
      var state: State = Reduction.run(source, starts[group], starts[group + 1])
      state.merge(states[group + 1])
      states[group] = state
    }
  }

  /// Ranges that slide share a pivot. The rows before it were added from there backwards, so that there is a state for
  /// each place where a range may begin; the rows behind it come as the ranges reach them. The state of a range is one
  /// of these, merged with that of the rows behind the pivot. Where a range does not reach the pivot any more, its end
  /// becomes the next one.
  @inline(__always)
  func fillSliding<Source: AggregateInput, State: AggregateState>(
    _ states: UnsafeMutablePointer<State>, _ source: Source
  ) where State.Value == Source.Value {
    /// The states of the last rows before the pivot, by their number.
    var before = [State()]
    var behind = State()
    var (pivot, end) = (0, 0)
    for group in starts.indices {
      let start = starts[group]
      if start > pivot || start <= pivot - before.count || ends[group] < end {
        (pivot, end) = (ends[group], ends[group])
        behind = State()
        before.removeSubrange(1...)
        for row in (start..<pivot).reversed() {
          var state = State()
          if !source.isMissing(row) { state.add(source.value(row)) }
          state.merge(before[before.count - 1])
          before.append(state)
        }
      }
      while end < ends[group] {
        if !source.isMissing(end) { behind.add(source.value(end)) }
        end &+= 1
      }
      states[group] = before[pivot - start]
      states[group].merge(behind)
    }
  }
}
