extension PartitionLine {
  /// Gives a window its states, unless it has them.
  @inline(never)
  mutating func makeStates(ofWindow place: Int, _ program: PartitionProgram) {
    guard windows[place].states.isEmpty else { return }
    windows[place].states = program.aggregates.indices.map { state(of: $0, inWindow: place, program) }
  }

  /// The state of an aggregate. Without `mutating`, the compiler copies the whole line.
  mutating func state(
    of index: Int, inWindow place: Int, _ program: PartitionProgram
  ) -> AggregateAccumulator {
    guard windows[place].states.isEmpty else { return windows[place].states[index] }
    let (input, kind) = (program.aggregates[index].input, program.aggregates[index].kind)
    var remaining: Int = windows[place].rowCount
    if kind == .countRows { return .count(Int64(remaining)) }
    let form: ValueForm = program.inputs[input]
    var state = AggregateAccumulator(kind, of: form)
    rows.forEach(from: rows.position(of: windows[place].first)) { row in
      guard program.counts(row) else { return true }
      state.add(row[RowStamp.wordCount + input], of: row, kind, form, program.pool)
      remaining -= 1
      assert(remaining > 0 || RowStamp(row) == windows[place].last, "a window has miscounted its rows")
      return remaining > 0
    }
    assert(remaining == 0, "a window without states lacks rows")
    return state
  }

  mutating func value(of index: Int, inWindow place: Int, _ program: PartitionProgram) throws -> Scalar {
    let (input, kind) = (program.aggregates[index].input, program.aggregates[index].kind)
    let form: ValueForm = program.inputs[input]
    if kind == .whole, case .whole(let function) = program.aggregates[index].function {
      var rows: [(time: Int64, word: Word)] = []
      forEachRow(of: windows[place], program) { rows.append(($0[0], $0[RowStamp.wordCount + input])) }
      return try function.result(rows.filter { $0.word != form.nullWord }, form, program.pool)
    }
    var state: AggregateAccumulator = state(of: index, inWindow: place, program)
    if state.hasCancelled || (windows[place].isDisordered && state.dependsOnOrder) {
      state = exactState(of: index, in: windows[place], program)
    }
    return state.result(kind, form, program.pool)
  }

  /// The state of an aggregate for the rows of a window in their order.
  func exactState(of index: Int, in window: Window, _ program: PartitionProgram) -> AggregateAccumulator {
    guard let fold = folds(of: window).last else {
      return .computed(program.aggregates[index], program) { add in forEachRow(of: window, program) { add($0, -1) } }
    }
    var prefix = fold.prefix
    forEachRow(of: window, program) { if $0[0] >= fold.endTick { prefix.add($0, program) } }
    return prefix.exactState(of: index)
  }

  /// Visits the rows that are in memory.
  func forEachRow(of window: Window, _ program: PartitionProgram, _ body: (UnsafePointer<Word>) -> Void) {
    rows.forEach(from: rows.position(of: window.first)) { row in
      guard !program.pool.precedes(window.last, RowStamp(row)) else { return false }
      if program.counts(row) { body(row) }
      return true
    }
  }
}
