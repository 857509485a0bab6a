import WeirRuntime
import WeirTables

extension RowProgram {
  /// Evaluates a batch that cannot be refused, because it is made of earlier rows too.
  /// - Returns: values that are null for the failed rows, and the other rows unless those are all.
  package func run(
    _ columns: [Vector], _ rows: BatchGroups, _ failures: MetricFailures
  ) throws -> (values: [Vector], kept: [Int]?) {
    let batch: PreparedRows
    do { batch = try prepare(columns, rows) } catch {
      guard failure == nil, FailureClass(of: error) == .rejected else { throw error }
      let single: PreparedRows = PreparedRows(groups: rows, slots: emptySlots(after: columns))
      do {
        return (try session.withFrame { try finish(steps[...], of: single, failures, $0) }, single.withoutFailures(nil))
      } catch {
        if steps.contains(where: \.isStateful) { failure = ScriptError(error, at: .none).text }
        throw error
      }
    }
    return (try run(batch, failures), batch.withoutFailures(nil))
  }

  /// Finishes a batch row by row after a step has failed. A failing row reaches no later step, however the rows are
  /// batched.
  /// - Parameter steps: the failed step and those after it.
  /// - Returns: as `run`, with nulls for the rows that fail.
  func finish(
    _ steps: ArraySlice<Step>, of batch: PreparedRows, _ failures: MetricFailures, _ frame: Frame
  ) throws -> [Vector] {
    let groups: BatchGroups = batch.groups
    var ids: [Int] = Array(repeating: 0, count: groups.rowCount)
    for (index, group) in groups.groups.enumerated() {
      for place in groups.offsets[index]..<groups.offsets[index + 1] { ids[groups.row(place)] = group }
    }
    var computed: [[Vector]] = []
    var places: [Int] = []
    for (row, group) in ids.enumerated() {
      try Interruption.check()
      let slots: ArgumentList = slots(ofRow: row, in: batch)
      if let error = try attempt(steps, slots, BatchGroups(rowCount: 1, group: group), frame) {
        try failures.note(error, item: row)
        batch.failedRows.insert(row)
        places.append(-1)
        continue
      }
      places.append(computed.count)
      computed.append(try results.map { try RowProgram.column($0, slots, rowCount: 1) })
    }
    return try results.indices.map { index in
      try (computed.isEmpty ? samples[index] : Vector.joined(computed.map { $0[index] })).gather(places)
    }
  }

  private func slots(ofRow row: Int, in batch: PreparedRows) -> ArgumentList {
    let slots: ArgumentList = ArgumentList(capacity: slotCount)
    for slot in 0..<slotCount {
      if let column = batch.slots.base[slot].vector, column.count == batch.groups.rowCount {
        slots.push(.vector(column.slice(row, 1)))
      } else {
        slots.push(batch.slots.base[slot].copy())
      }
    }
    return slots
  }

  /// - Returns: the error of a row that fails.
  private func attempt(
    _ steps: ArraySlice<Step>, _ slots: ArgumentList, _ row: BatchGroups, _ frame: Frame
  ) throws -> (any Error)? {
    for step in steps {
      do {
        // A function may have kept the values that it computed to check the whole batch.
        try check(step, slots, row)
        try run(step, slots, row, frame)
      } catch {
        guard step.isAtomic else { throw error }
        return error
      }
    }
    return nil
  }
}

extension RowProgram.Step {
  /// Whether the step changes no state when it fails.
  var isAtomic: Bool {
    if case .running(let function, _) = operation { function.isAtomic } else { true }
  }
}
