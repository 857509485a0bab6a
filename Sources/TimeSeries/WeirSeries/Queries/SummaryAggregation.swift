import WeirHost
import WeirTables

/// Takes the partial aggregates of stretches from their stored summaries, so that a scan need not read their rows.
///
/// A summary stands for the rows of its stretch if the scan reads them all, the conditions hold for them all, and they
/// lie in one partition and one slice of windows. It does not have the row that `first`, `last`, or `max` beside a
/// plain column chooses. The few stretches that may have such a row are therefore left to the scan.
final class SummaryAggregation {
  /// The partial aggregates of some stretches of a segment, and their rows.
  typealias Result = (partial: PartialWindows, rows: [Range<Int>])

  private let binding: QueryBinding
  private let states: AggregateStates
  private let snapshot: SeriesSnapshot
  private let known: TablePartitions?
  /// For each input the column of the source that it is; nil for a computed one.
  private let columns: [Int?]
  /// Whether each partition is one table.
  private let hasSingleTables: Bool

  /// - Parameter known: the partitions of `tableCount` tables, where they follow from the tables.
  /// - Returns: nil for a query that needs every row.
  init?(_ binding: QueryBinding, _ states: AggregateStates, _ known: TablePartitions?, tableCount: Int) {
    guard Shortcut.summaries.isOn, let snapshot = binding.source.snapshot, snapshot.store.mayHaveSummaries,
      binding.rowFilter == nil || binding.stretchTest != nil
    else { return nil }
    self.binding = binding
    self.states = states
    self.snapshot = snapshot
    self.known = known
    columns = states.query.encoder.inputs.map(\.column)
    hasSingleTables = known?.count == tableCount
  }

  private func isTag(_ column: Int?) -> Bool { column.map { $0 >= binding.source.valueCount } ?? false }

  /// Several threads may call it at once.
  /// - Returns: nil where no summary of a segment can be used.
  func summarize(_ scan: StoreScan, origin: Int) throws -> Result? {
    guard let all = Stretches(scan, origin: origin, snapshot), canSummarize(all) else { return nil }
    var stretches: Stretches = all.keeping(all.tables.map { $0 >= 0 })
    if case .interval(let rule) = states.query.program.rule {
      let (slices, lasts) = (rule.slices, try stretches.extremes(of: 0, isLeast: false).words)
      stretches = stretches.keeping(zip(try starts(of: stretches), lasts).map { $1 < slices.end(of: $0) })
    }
    for column in known == nil ? states.query.keyColumns.sorted() : [] {
      stretches = stretches.keeping(try areConstant(stretches, in: column))
    }
    if stretches.count > 0, let test = binding.stretchTest {
      stretches = stretches.keeping(try test.verdicts(on: stretches, now: binding.context.now).map { $0 == .allRows })
    }
    if stretches.count > 0 { stretches = try withoutChosenRows(stretches) }
    guard stretches.count > 0 else { return nil }
    let partial = PartialWindows(
      keys: try keys(of: stretches), starts: try FixedVector(words: try starts(of: stretches)),
      rowCounts: try stretches.rowCounts(), columns: try states.states.map { try columns(of: $0, stretches) })
    return (partial, stretches.rows)
  }

  /// Whether the segment has the fields that the keys and the states need.
  private func canSummarize(_ stretches: Stretches) -> Bool {
    // Equal extremes of floating-point numbers may still hide both zeros.
    for column in known == nil ? states.query.keyColumns : [] where !isTag(column) {
      guard stretches.has(.least, of: column), binding.source.columns[column].type.form != .real else { return false }
    }
    return states.states.allSatisfy { state in
      switch state {
      case .count(let input): columns[input].map { stretches.has(.nullCount, of: $0) } ?? false
      case .integerSum(let input), .realSum(let input), .decimalSum(let input):
        columns[input].map { stretches.has(.low, of: $0) } ?? false
      case .extreme(let input, _): columns[input].map { stretches.has(.least, of: $0) } ?? false
      case .row(.first, _), .row(.last, _): true
      case .row(let choice, let inputs):
        columns[inputs[0]].map { stretches.has(choice.isExtreme ? .least : .nullCount, of: $0) } ?? false
      case .moments: false
      }
    }
  }

  // MARK: Partitions and windows

  /// The start of the slice that has the first row of each stretch.
  private func starts(of stretches: Stretches) throws -> [Int64] {
    guard case .interval(let rule) = states.query.program.rule else {
      return [Int64](repeating: 0, count: stretches.count)
    }
    let slices: IntervalRule = rule.slices
    return try stretches.extremes(of: 0, isLeast: true).words.map { slices.start(before: $0) }
  }

  /// For each stretch whether all its rows have one value in a column, or all are null.
  private func areConstant(_ stretches: Stretches, in column: Int) throws -> [Bool] {
    let least: Vector = try stretches.extremes(of: column, isLeast: true)
    let greatest: Vector = try stretches.extremes(of: column, isLeast: false)
    let counts: Vector = try stretches.counts(of: column)
    return (0..<stretches.count).map { index in
      let count: Int64 = counts.integer(at: index)
      return count == 0 || (count == stretches.rowCount(of: index) && KeyHash.equals(least, index, greatest, index))
    }
  }

  /// The keys of `PartialWindows`.
  /// - Precondition: each stretch lies in one partition.
  private func keys(of stretches: Stretches) throws -> [Vector] {
    if let known { return [try FixedVector(words: stretches.tables.map { known.numbers[$0] })] }
    var values = [Vector](repeating: try Vector.empty(.long), count: snapshot.columns.count)
    for column in states.query.keyColumns { values[column] = try stretches.extremes(of: column, isLeast: true) }
    let batch = RowBatch(values, count: stretches.count, now: binding.context.now)
    return try states.query.keys.map { try $0.expression.values(batch) }
  }

  // MARK: States

  private func columns(of state: PartialWindows.State, _ stretches: Stretches) throws -> [Vector] {
    switch state {
    case .count(let input): return [try stretches.counts(of: column(input))]
    case .integerSum(let input), .realSum(let input), .decimalSum(let input):
      return try stretches.sums(of: column(input), states.query.program.inputs[input])
        + [try stretches.counts(of: column(input))]
    case .extreme(let input, let isLeast): return [try stretches.extremes(of: column(input), isLeast: isLeast)]
    case .row(let choice, let inputs): return try row(choice, inputs, stretches)
    case .moments: preconditionFailure("summaries have no moments")
    }
  }

  private func column(_ input: Int) -> Int {
    guard let column = columns[input] else { preconditionFailure("only columns have summaries") }
    return column
  }

  /// Whether a summary has all that shows of a chosen row. The time of an extreme only decides between tables.
  private func knowsRow(_ choice: PartialWindows.RowChoice, _ inputs: [Int]) -> Bool {
    guard choice == .first || (choice.isExtreme && hasSingleTables) else { return false }
    return inputs.dropFirst(choice.isExtreme ? 1 : 0).allSatisfy { isTag(columns[$0]) }
  }

  /// The columns of `State.row`. They have no row unless `knowsRow`, because the scan then reads a better one.
  private func row(_ choice: PartialWindows.RowChoice, _ inputs: [Int], _ stretches: Stretches) throws -> [Vector] {
    let (source, count, isKnown) = (binding.source, stretches.count, knowsRow(choice, inputs))
    var values: [Vector] = []
    for input in inputs {
      values.append(
        isKnown
          ? try stretches.extremes(of: column(input), isLeast: choice == .least)
          : try states.query.program.inputs[input].stored.nulls(count: count))
    }
    var times = [Int64](repeating: .null, count: count)
    if isKnown { times = try stretches.extremes(of: 0, isLeast: true).words }
    if choice.isExtreme {
      for index in 0..<count where values[0].isNull(at: index) { times[index] = .null }
    }
    // The second key only decides between rows of one table, which have the same tags.
    let seconds: Vector =
      source.hasSecondKey ? try source.columns[1].type.form.stored.nulls(count: count) : try Vector.empty(.long)
    return [try FixedVector(words: times), try FixedVector(words: stretches.tables.map { Word($0) }), seconds] + values
  }

  // MARK: Chosen rows

  /// The stretches that cannot have a row which a state chooses and their summary lacks.
  private func withoutChosenRows(_ stretches: Stretches) throws -> Stretches {
    var isKept = [Bool](repeating: true, count: stretches.count)
    var windows: [Int] = []
    for case .row(let choice, let inputs) in states.states where !knowsRow(choice, inputs) {
      if windows.isEmpty {
        let keys: [Vector] = try keys(of: stretches) + [try FixedVector(words: try starts(of: stretches))]
        windows = try RowGrouping.make(seriesKeys: keys).groups
      }
      let deciding: Int = choice == .first || choice == .last ? 0 : column(inputs[0])
      for index in try candidates(for: choice, by: deciding, stretches, windows) { isKept[index] = false }
    }
    return stretches.keeping(isKept)
  }

  /// The stretches that no other one of their window is certain to beat.
  /// - Parameter windows: a number below the count of stretches for the partition and slice of each.
  private func candidates(
    for choice: PartialWindows.RowChoice, by column: Int, _ stretches: Stretches, _ windows: [Int]
  ) throws -> [Int] {
    let isLast: Bool = choice == .last || choice == .lastValue
    let counts: [Int64] = try stretches.counts(of: column).words
    let values: Vector? = choice.isExtreme ? try stretches.extremes(of: column, isLeast: choice == .least) : nil
    let nearTimes: [Int64] = try stretches.extremes(of: 0, isLeast: !isLast).words
    let farTimes: [Int64] = try stretches.extremes(of: 0, isLeast: isLast).words
    /// The best or the worst rank that the chosen row of a stretch can have. Among equal values the least rank wins.
    func rank(_ index: Int, isWorst: Bool) -> Int128 {
      let isAtEnd: Bool = values == nil && counts[index] == stretches.rowCount(of: index)
      let time: Int64 = isWorst && !isAtEnd ? farTimes[index] : nearTimes[index]
      let rank: Int128 = Int128(time) << 32 + Int128(stretches.tables[index])
      return isLast ? -rank : rank
    }
    func hasBetterValue(_ index: Int, than other: Int) -> Bool {
      guard let values else { return false }
      let (smaller, greater) = choice == .least ? (index, other) : (other, index)
      return ScalarOrder.precedes(Scalar(values, at: smaller), Scalar(values, at: greater))
    }
    var leaders = [Int](repeating: -1, count: stretches.count)
    for index in counts.indices where counts[index] > 0 {
      let leader: Int = leaders[windows[index]]
      if leader >= 0, !hasBetterValue(index, than: leader) {
        if rank(index, isWorst: true) >= rank(leader, isWorst: true) || hasBetterValue(leader, than: index) { continue }
      }
      leaders[windows[index]] = index
    }
    return counts.indices.filter { index in
      let leader: Int = leaders[windows[index]]
      return counts[index] > 0 && rank(index, isWorst: false) <= rank(leader, isWorst: true)
        && !hasBetterValue(leader, than: index)
    }
  }
}
