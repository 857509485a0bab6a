import WeirHost

/// The state of an aggregate: plain data, so that an array can have one for each group.
protocol AggregateState: BitwiseCopyable, SendableMetatype {
  associatedtype Value

  /// No value yet.
  init()
  /// - Precondition: `value` is not null.
  mutating func add(_ value: Value)
  /// Merges the state of later rows.
  mutating func merge(_ later: Self)
}

/// Where an aggregate's values come from, row by row.
protocol AggregateInput {
  associatedtype Value
  func isMissing(_ row: Int) -> Bool
  func value(_ row: Int) -> Value
}

struct DoubleRows: AggregateInput {
  let values: UnsafeMutablePointer<Double>

  @inline(__always) func isMissing(_ row: Int) -> Bool { values[row].isNull }
  @inline(__always) func value(_ row: Int) -> Double { values[row] }
}

struct IntegerRows<Element: FixedWidthInteger & VectorElement>: AggregateInput {
  let values: UnsafeMutablePointer<Element>

  @inline(__always) func isMissing(_ row: Int) -> Bool { values[row].isNull }
  @inline(__always) func value(_ row: Int) -> Int64 { Int64(truncatingIfNeeded: values[row]) }
}

/// Two columns side by side; a row counts when both have a value.
struct PairRows: AggregateInput {
  let x: UnsafeMutablePointer<Double>
  let y: UnsafeMutablePointer<Double>

  @inline(__always) func isMissing(_ row: Int) -> Bool { x[row].isNull || y[row].isNull }
  @inline(__always) func value(_ row: Int) -> (x: Double, y: Double) { (x[row], y[row]) }
}

/// Runs aggregate states over rows.
///
/// After an interruption a state has seen only some of its rows; the evaluator then throws before a script can see the
/// result.
enum Reduction {
  /// Rows that one thread takes at a time. States of such morsels are merged in their order whatever the number of
  /// threads, so that a sum of floats does not depend on it.
  static let morselRows = 65_536

  /// One state over all rows.
  @inline(__always)
  static func whole<Source: AggregateInput, State: AggregateState>(
    _ source: Source, count: Int, threads: any Threads, _ state: State.Type
  ) -> State where State.Value == Source.Value {
    let morsels = (count + morselRows - 1) / morselRows
    guard morsels > 1 else { return run(source, 0, count) }
    let states = UnsafeMutablePointer<State>.allocate(capacity: morsels)
    defer { states.deallocate() }
    perform(morsels, count, threads) { morsel in
      states[morsel] =
        StopFlag.isRaised ? State() : run(source, morsel * morselRows, min(count, (morsel + 1) * morselRows))
    }
    var result = states[0]
    for morsel in 1..<morsels { result.merge(states[morsel]) }
    return result
  }

  /// Calls `body` for each index, on several threads when there are rows enough.
  static func perform(_ pieces: Int, _ rows: Int, _ threads: any Threads, _ body: (Int) -> Void) {
    if rows >= RowPieces.parallelRowsMin { return threads.perform(count: pieces, body) }
    for piece in 0..<pieces { body(piece) }
  }

  @inline(__always)
  static func run<Source: AggregateInput, State: AggregateState>(_ source: Source, _ start: Int, _ end: Int) -> State
  where State.Value == Source.Value {
    var state = State()
    var row = start
    while row < end {
      if !source.isMissing(row) { state.add(source.value(row)) }
      row &+= 1
    }
    return state
  }

  /// Adds the rows of a block to a state.
  @inline(__always)
  static func add<Source: AggregateInput, State: AggregateState>(_ source: Source, _ count: Int, _ state: inout State)
  where State.Value == Source.Value {
    var own = state
    var row = 0
    while row < count {
      if !source.isMissing(row) { own.add(source.value(row)) }
      row &+= 1
    }
    state = own
  }

  /// One state per group.
  @inline(__always)
  static func byGroup<Source: AggregateInput, State: AggregateState>(
    _ source: Source, _ grouping: RowGrouping, _ state: State.Type
  ) -> [State] where State.Value == Source.Value {
    let groups = grouping.groupCount
    let rows = grouping.rowCount
    let pieces = pieceCount(rows, groups)
    let ids = grouping.ids.pointer(Int32.self)
    let step = pieceStep(State.self, groups)
    var states = [State](repeating: State(), count: groups + step * (pieces - 1))
    states.withUnsafeMutableBufferPointer { states in
      guard let base = states.baseAddress else { return }
      perform(pieces, rows, grouping.threads) { piece in
        var start = piece * rows / pieces
        let end = (piece + 1) * rows / pieces
        while start < end, !StopFlag.isRaised {
          let next = min(end, start + morselRows)
          scatter(source, ids, start, next, into: base + piece * step)
          start = next
        }
      }
      for piece in 1..<max(pieces, 1) { for group in 0..<groups { base[group].merge(base[piece * step + group]) } }
    }
    states.removeLast(step * (pieces - 1))
    return states
  }

  /// Pieces of the rows with states of their own. Depends on the data alone: see `morselRows`. With many groups the
  /// states would cost more than the rows.
  static func pieceCount(_ rows: Int, _ groups: Int) -> Int {
    guard rows >= RowPieces.parallelRowsMin else { return 1 }
    return max(1, min(8, rows / (ExecutionMode.size(4, eager: 1) * max(groups, 1))))
  }

  /// The number of elements from the states of one piece to those of the next. A page lies between them, because a
  /// processor prefetches neighbouring cache lines, and would take them from the thread that writes them.
  static func pieceStep<Element>(_ element: Element.Type, _ count: Int) -> Int {
    count + 4096 / MemoryLayout<Element>.stride
  }

  /// - Precondition: every id is an index of `states`.
  @inline(__always)
  static func scatter<Source: AggregateInput, State: AggregateState>(
    _ source: Source, _ ids: UnsafePointer<Int32>, _ start: Int, _ end: Int,
    into states: UnsafeMutablePointer<State>
  ) where State.Value == Source.Value {
    var row = start
    while row < end {
      if !source.isMissing(row) { states[Int(ids[row])].add(source.value(row)) }
      row &+= 1
    }
  }
}
