import WeirTables

/// The aggregates of a window's first rows, added in their order.
struct WindowPrefix {
  /// The stamps of the first and the last of these rows.
  let first: RowStamp
  var last: RowStamp
  var rowCount = 0
  var states: [AggregateAccumulator]
  /// By aggregate, for variances: the moments of the distances from the first value, which do not cancel.
  var centered: [Int: (origin: Double, state: AggregateAccumulator)] = [:]

  mutating func add(_ row: UnsafePointer<Word>, _ program: PartitionProgram) {
    last = RowStamp(row)
    rowCount += 1
    for index in states.indices {
      let (input, kind) = (program.aggregates[index].input, program.aggregates[index].kind)
      let (word, form) = (row[RowStamp.wordCount + input], program.inputs[input])
      states[index].add(word, of: row, kind, form, program.pool)
      guard case .moments = states[index], word != form.nullWord else { continue }
      let value = form.number(word, program.pool)
      var (origin, state) = centered[index] ?? (value, AggregateAccumulator(kind, of: form))
      state.add(Word(bitPattern: (value - origin).bitPattern), of: row, kind, .real, program.pool)
      centered[index] = (origin, state)
    }
  }

  /// The state that `AggregateAccumulator.computed` gives for the same rows.
  func exactState(of aggregate: Int) -> AggregateAccumulator {
    states[aggregate].hasCancelled ? centered[aggregate]?.state ?? states[aggregate] : states[aggregate]
  }
}

/// A run of rows inside a session, state or event that has left memory.
///
/// The rows with the timestamps before and after the run stay, so the bounds of the window follow from the remaining
/// rows. A fold is valid until a row comes or goes at `endTick` or earlier.
struct WindowFold {
  /// The last row before the run.
  var previous: RowStamp
  /// The time of the first row after the run.
  let endTick: Int64
  /// The rows of the window up to the end of the run.
  let prefix: WindowPrefix
  /// The number of rows in the run, and their tables.
  var rowCount: Int
  var tables: Set<Word>
  /// The entries of the rows that the aggregates of `prefix` have picked.
  let pickedEntries: [Word]

  var ticks: Range<Int64> { previous.time + 1..<endTick }
}

extension PartitionProgram {
  /// Whether windows can grow without a bound, and all aggregates have a fixed size.
  var allowsFolds: Bool {
    switch rule {
    case .session, .state, .event: rule.resumesAtAnchor && aggregates.allSatisfy { $0.kind != .whole }
    case .whole, .interval, .count: false
    }
  }
}
