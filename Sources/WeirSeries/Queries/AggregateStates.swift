import WeirHost
import WeirTables

/// The states that the aggregates of a query are computed from, and the values that they finally give.
struct AggregateStates {
  private typealias State = PartialWindows.State

  let query: WindowedQuery
  /// The first state is the first row of the window.
  private(set) var states: [PartialWindows.State]
  /// For each aggregate the indices of its states; none for a function that needs all rows.
  private var statesOfAggregates: [[Int]] = []
  /// The inputs that items show of a chosen row.
  private let shownInputs: [Int]

  init(_ query: WindowedQuery) {
    self.query = query
    shownInputs = Set(query.values.compactMap(\.value.shownInput)).sorted()
    states = [.row(.first, inputs: shownInputs)]
    for aggregate in query.program.aggregates {
      let needed = states(of: aggregate)
      for state in needed where !states.contains(state) { states.append(state) }
      statesOfAggregates.append(needed.compactMap(states.firstIndex(of:)))
    }
  }

  /// Whether the states of parts of a window can be merged into its values.
  var areMergeable: Bool { query.calls.isEmpty && !query.program.aggregates.contains { $0.kind == .whole } }
  /// Whether a state reads an input. That of `count(*)` is a constant that none reads.
  var readInputs: Bool { states.count > 1 || !shownInputs.isEmpty }

  private func states(of aggregate: PartitionProgram.Aggregate) -> [State] {
    let (input, form) = (aggregate.input, query.program.inputs[aggregate.input])
    func row(_ choice: PartialWindows.RowChoice) -> [State] { [.row(choice, inputs: [input] + shownInputs)] }
    switch aggregate.kind {
    case .countRows, .whole: return []
    case .count: return [.count(input: input)]
    case .first: return row(.firstValue)
    case .last: return row(.lastValue)
    case .lastRow: return row(.last)
    case .sum, .average:
      return [
        form == .real ? .realSum(input: input) : form.isDecimal ? .decimalSum(input: input) : .integerSum(input: input)
      ]
    case .spread: return [.extreme(input: input, isLeast: true), .extreme(input: input, isLeast: false)]
    case .least, .greatest:
      let isLeast = aggregate.kind == .least
      return shownInputs.isEmpty ? [.extreme(input: input, isLeast: isLeast)] : row(isLeast ? .least : .greatest)
    case .deviation, .sampleDeviation, .variance, .sampleVariance:
      return [.realSum(input: input), .squareSum(input: input)]
    }
  }

  /// The states of some ranges of rows.
  /// - Parameter tables: the table of each range.
  func partial(
    _ rows: PartialWindows.Rows, _ ranges: [Range<Int>], tables: [Word], starts: [Int64]
  ) throws -> PartialWindows {
    PartialWindows(
      keys: [], starts: try FixedVector(words: starts),
      rowCounts: try FixedVector(words: ranges.map { Word($0.count) }),
      columns: try states.map { try PartialWindows.columns(of: $0, rows, ranges, tables: tables) })
  }

  // MARK: Final values

  /// A value of each window; nil for one that the states do not give.
  func column(_ value: WindowValue, _ type: DataType, of windows: PartialWindows) throws -> Vector? {
    switch value {
    case .aggregate(let index): try column(ofAggregate: index, type.form, windows)
    case .column(let input, let aggregate): try column(input, pickedBy: aggregate ?? query.program.selecting, windows)
    case .tag(let input): try column(input, pickedBy: nil, windows)
    case .start, .end, .duration, .partition, .script, .state: nil
    }
  }

  private func column(ofAggregate index: Int, _ form: ValueForm, _ windows: PartialWindows) throws -> Vector? {
    let (aggregate, states) = (query.program.aggregates[index], statesOfAggregates[index].map { windows.columns[$0] })
    switch aggregate.kind {
    case .whole: return nil
    case .countRows: return windows.rowCounts
    case .count, .least, .greatest, .first, .last, .lastRow:
      return states[0][states[0].count == 1 ? 0 : PartialWindows.stampColumnCount]
    default:
      let (input, pool) = (query.program.inputs[aggregate.input], TextPool())
      let words = (0..<windows.count).map { row in
        form.word(accumulator(aggregate.kind, input, states, at: row).result(aggregate.kind, input, pool), pool)
      }
      return try form.vector(words, pool)
    }
  }

  /// The state that a stream would have, so that both round alike.
  private func accumulator(
    _ kind: AggregateKind, _ input: ValueForm, _ states: [[Vector]], at row: Int
  ) -> AggregateAccumulator {
    if kind == .spread {
      let ends = states.compactMap { Scalar($0[0], at: row).number }
      return .range(low: ends.first ?? 0, high: ends.last ?? 0, count: Int64(ends.count))
    }
    func real(_ sums: [Vector]) -> RealSum { RealSum(high: sums[0].real(at: row), low: sums[1].real(at: row)) }
    let (sums, count) = (states[0], states[0][2].integer(at: row))
    if states.count > 1 { return .moments(real(sums), squares: real(states[1]), count: count) }
    if input == .real { return .reals(real(sums), count: count) }
    if input.isDecimal { return .decimals(sum: PartialWindows.units(sums, at: row), count: count) }
    return .integers(sum: Int128(sums[0].integer(at: row)) << 32 + Int128(sums[1].integer(at: row)), count: count)
  }

  /// An input of the row that an aggregate has picked, else of the first row; nil for `top` and `bottom`.
  private func column(_ input: Int, pickedBy aggregate: Int?, _ windows: PartialWindows) throws -> Vector? {
    let shown = PartialWindows.stampColumnCount + (shownInputs.firstIndex(of: input) ?? 0)
    let ofFirstRows = windows.columns[0][shown]
    guard let aggregate else { return ofFirstRows }
    guard let state = statesOfAggregates[aggregate].first.map({ windows.columns[$0] }) else { return nil }
    guard state[0].hasNull else { return state[shown + 1] }
    let rows = (0..<windows.count).map { state[0].isNull(at: $0) ? $0 : windows.count + $0 }
    return try Vector.concatenated([ofFirstRows, state[shown + 1]]).gather(rows)
  }
}

extension WindowValue {
  /// The input whose value in a chosen row this is.
  fileprivate var shownInput: Int? {
    switch self {
    case .column(let input, _), .tag(let input): input
    default: nil
    }
  }
}

extension Vector {
  func integer(at row: Int) -> Int64 { pointer(Int64.self)[row] }
  fileprivate func real(at row: Int) -> Double { pointer(Double.self)[row] }
}
