import WeirTables

/// The windows that a `ScanAggregation` has found, with the final states of their aggregates.
final class AggregatedWindows: WindowSet {
  private let windows: PartialWindows
  /// The first window of each partition, and their number at the end.
  private let offsets: [Int]
  private let program: PartitionProgram
  private let statesOfAggregates: [[Int]]
  private let shownInputs: [Int]
  let keys: [[Word]]

  init(
    _ windows: PartialWindows, offsets: [Int], keys: [Vector], _ aggregation: ScanAggregation, _ query: WindowedQuery
  ) {
    (self.windows, self.offsets, program) = (windows, offsets, query.program)
    (statesOfAggregates, shownInputs) = (aggregation.statesOfAggregates, aggregation.shownInputs)
    let columns = zip(query.keys, keys).map { $0.expression.type.form.words(of: $1, query.program.pool) }
    self.keys = (0..<offsets.count - 1).map { partition in columns.map { $0[partition] } }
  }

  func firstRow(of partition: Int) -> RowStamp? {
    let (stamp, row) = (windows.columns[0], offsets[partition])
    let second = stamp[2].isEmpty ? 0 : Scalar(stamp[2], at: row).tick
    return RowStamp(time: stamp[0].integer(at: row), table: stamp[1].integer(at: row), second: second)
  }

  func windowCount(of partition: Int) -> Int { offsets[partition + 1] - offsets[partition] }

  func window(_ place: Int, of partition: Int) -> SeriesWindow {
    let row = offsets[partition] + place
    let start = windows.starts.pointer(Int64.self)[row]
    let end = if case .interval(let rule) = program.rule { rule.end(of: start) } else { start }
    return SeriesWindow(start: start, end: end, rowCount: Int(windows.rowCounts.pointer(Int64.self)[row]))
  }

  private func words(_ all: [Word], in rows: [WindowedQuery.Row], null: Word) -> [Word] {
    rows.map { row in row.place.map { all[offsets[row.partition] + $0] } ?? null }
  }

  func words(ofAggregate index: Int, as form: ValueForm, in rows: [WindowedQuery.Row], _ pool: TextPool) -> [Word] {
    let (aggregate, states) = (program.aggregates[index], statesOfAggregates[index].map { windows.columns[$0] })
    let all: [Word]
    switch aggregate.kind {
    case .countRows: all = form.words(of: windows.rowCounts, pool)
    case .count, .least, .greatest, .first, .last, .lastRow:
      all = form.words(of: states[0][states[0].count == 1 ? 0 : PartialWindows.stampColumnCount], pool)
    default:
      let input = program.inputs[aggregate.input]
      all = (0..<windows.count).map { row in
        form.word(accumulator(aggregate.kind, states, at: row).result(aggregate.kind, input, pool), pool)
      }
    }
    return words(all, in: rows, null: form.nullWord)
  }

  /// The state that a stream would have, so that both round alike.
  private func accumulator(_ kind: AggregateKind, _ states: [[Vector]], at row: Int) -> AggregateAccumulator {
    if kind == .spread {
      let ends = states.compactMap { Scalar($0[0], at: row).number }
      return .range(low: ends.first ?? 0, high: ends.last ?? 0, count: Int64(ends.count))
    }
    func real(_ sums: [Vector]) -> RealSum {
      RealSum(high: sums[0].real(at: row), low: sums[1].real(at: row))
    }
    let (sums, count) = (states[0], states[0][2].integer(at: row))
    guard sums[0].storage == .int64 else {
      return states.count == 1
        ? .reals(real(sums), count: count) : .moments(real(sums), squares: real(states[1]), count: count)
    }
    let sum = Int128(sums[0].integer(at: row)) << 32 + Int128(sums[1].integer(at: row))
    return .integers(sum: sum, count: count)
  }

  func words(of input: Int, pickedBy aggregate: Int?, in rows: [WindowedQuery.Row]) -> [Word] {
    let (form, shown) = (
      program.inputs[input], PartialWindows.stampColumnCount + (shownInputs.firstIndex(of: input) ?? 0)
    )
    var all = form.words(of: windows.columns[0][shown], program.pool)
    if let picking = aggregate ?? program.selecting {
      let state = windows.columns[statesOfAggregates[picking][0]]
      let picked = form.words(of: state[shown + 1], program.pool)
      for row in all.indices where !state[0].isNull(at: row) { all[row] = picked[row] }
    }
    return words(all, in: rows, null: form.nullWord)
  }
}

extension ValueForm {
  fileprivate func words(of values: Vector, _ pool: TextPool) -> [Word] {
    .build(values.count) { words in
      if let start = words.baseAddress { write(values, to: start, stride: 1, pool) }
    }
  }
}

extension Vector {
  fileprivate func integer(at row: Int) -> Int64 { pointer(Int64.self)[row] }
  fileprivate func real(at row: Int) -> Double { pointer(Double.self)[row] }
}
