import WeirHost
import WeirTables

/// The states that the aggregates of a query are computed from, and the values that they finally give.
final class AggregateStates {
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
    var shown: Set<Int> = []
    for case (.column(let input, _), _) in query.values { shown.insert(input) }
    for case (.tag(let input), _) in query.values { shown.insert(input) }
    shownInputs = shown.sorted()
    states = [.row(.first, inputs: shownInputs)]
    var indices: [State: Int] = [states[0]: 0]
    for aggregate in query.program.aggregates {
      let needed = states(of: aggregate)
      for state in needed where indices[state] == nil {
        indices[state] = states.count
        states.append(state)
      }
      statesOfAggregates.append(needed.compactMap { indices[$0] })
    }
    // These states come last.
    states += query.constants.map(\.input).flatMap { input -> [State] in
      [.count(input: input), .extreme(input: input, isLeast: true), .extreme(input: input, isLeast: false)]
    }
  }

  /// The indices of those of `WindowedQuery.constants` that have different values in a window.
  func varyingConstants(in windows: PartialWindows) -> [Int] {
    query.constants.indices.filter { number in
      let own = windows.columns.suffix(3 * (query.constants.count - number)).prefix(3).map { $0[0] }
      return (0..<windows.count).contains { row in
        ![0, windows.rowCounts.integer(at: row)].contains(own[0].integer(at: row))
          || Scalar(own[1], at: row) != Scalar(own[2], at: row)
      }
    }
  }

  /// Whether the states of parts of a window can be merged into its values.
  var areMergeable: Bool { query.calls.isEmpty && !query.program.aggregates.contains { $0.kind == .whole } }
  /// Whether a state reads an input. That of `count(*)` is a constant that none reads.
  var readInputs: Bool { states.count > 1 || !shownInputs.isEmpty }

  /// Whether the rows of a partition have to be in the order of their time.
  var needOrder: Bool {
    !query.program.rule.isWhole || !query.calls.isEmpty
      || states.dropFirst().contains { if case .row = $0 { true } else { false } }
      || query.program.aggregates.contains {
        if case .whole(let function) = $0.function { function.needsOrder } else { false }
      }
  }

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
        form == .real ? .realSum(input: input) : form.isWide ? .decimalSum(input: input) : .integerSum(input: input)
      ]
    case .spread: return [.extreme(input: input, isLeast: true), .extreme(input: input, isLeast: false)]
    case .least, .greatest:
      let isLeast = aggregate.kind == .least
      return shownInputs.isEmpty ? [.extreme(input: input, isLeast: isLeast)] : row(isLeast ? .least : .greatest)
    case .deviation, .sampleDeviation, .variance, .sampleVariance: return [.moments(input: input)]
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
    case .spread: return try computed([states[0][0].doubles(), states[1][0].doubles()]) { $0.real(1) - $0.real(0) }
    case .sum, .average: return try sums(aggregate, states[0], form)
    case .deviation, .sampleDeviation, .variance, .sampleVariance:
      let (moments, kind) = (RangeMoments(columns: states[0]), aggregate.kind)
      return try computed([moments.counts, moments.squares]) { row in
        let count = row[0] - (kind == .sampleDeviation || kind == .sampleVariance ? 1 : 0)
        let variance = count > 0 ? row.real(1) / Double(count) : .nan
        return kind == .variance || kind == .sampleVariance ? variance : variance.squareRoot()
      }
    }
  }

  /// Sums or averages, rounded as `AggregateAccumulator` does it for streams.
  private func sums(_ aggregate: PartitionProgram.Aggregate, _ columns: [Vector], _ form: ValueForm) throws -> Vector {
    let (input, isSum) = (query.program.inputs[aggregate.input], aggregate.kind == .sum)
    if input.isWide {
      let pool = TextPool()
      let results = (0..<columns[0].count).map { row in
        let (sum, count) = (PartialWindows.units(columns, at: row), columns[2].integer(at: row))
        let state: AggregateAccumulator =
          input.isDecimal ? .decimals(sum: sum, count: count) : .integers(sum: sum, count: count)
        return state.result(aggregate.kind, input, pool)
      }
      return try Vector.of(results, form)
    }
    if input == .real {
      return try computed(columns) { $0[2] == 0 ? .nan : ($0.real(0) + $0.real(1)) / (isSum ? 1 : Double($0[2])) }
    }
    if isSum {
      let sums = try computed(columns, .long) { $0[2] == 0 ? Int64.null : $0[0] &<< 32 &+ $0[1] }
      // The smallest BIGINT stands for null.
      if sums.hasNull, (0..<sums.count).contains(where: { sums.isNull(at: $0) && columns[2].integer(at: $0) > 0 }) {
        throw KernelError.range("a sum is out of the range of BIGINT")
      }
      return sums
    }
    return try computed(columns) { (Double($0[0]) * 0x1p32 + Double($0[1])) / Double($0[2]) }
  }

  /// A number for each row of some states; null where it is not finite.
  private func computed(_ columns: [Vector], _ body: (RowOperands) -> Double) throws -> Vector {
    try computed(columns, .double) { body($0).orNull }
  }

  private func computed<Element: VectorElement>(
    _ columns: [Vector], _ type: ElementType, _ body: (RowOperands) -> Element
  ) throws -> Vector {
    let operands = columns.indices.map { VectorExpression.column($0, columns[$0].type == .double ? .double : .bigint) }
    return try RowOperands.map(operands, RowBatch(columns, count: columns[0].count, now: 0), to: type, body)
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
