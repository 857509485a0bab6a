import WeirTables

/// Takes the rows of several inputs in the order of their times. Rows of one time come by the columns to sort by, then
/// in the order of the inputs.
struct ReplayOrder {
  struct Row {
    let input: Int
    let chunk: ReplayChunk
    let index: Int

    var time: Int64 { chunk.times[index] }
  }

  let inputs: [ReplayInput]
  let sortColumns: [String]
  /// Rows of one time of which some did not fit into the last batch.
  private var waiting: [Row] = []
  /// The index of the first of them that was not taken.
  private var first = 0

  init(_ inputs: [ReplayInput], sortColumns: [String]) { (self.inputs, self.sortColumns) = (inputs, sortColumns) }

  /// The time of the next row; nil at the end.
  mutating func nextTime() throws -> Int64? {
    if first == waiting.count { try readNextRows() }
    return first < waiting.count ? waiting[first].time : nil
  }

  /// - Parameters:
  ///   - countMax: at least 1.
  ///   - time: rows after it are left for later.
  mutating func rows(_ countMax: Int, through time: Int64 = .max) throws -> [Row] {
    var rows: [Row] = []
    while rows.count < countMax, let next = try nextTime(), next <= time {
      rows.append(waiting[first])
      first += 1
    }
    return rows
  }

  /// Replaces `waiting` by all rows of the next time that has some.
  private mutating func readNextRows() throws {
    waiting.removeAll(keepingCapacity: true)
    first = 0
    var time = Int64.max
    for input in inputs { if let chunk = try input.chunk() { time = min(time, chunk.times[input.next]) } }
    for (place, input) in inputs.enumerated() {
      while let chunk = try input.chunk() {
        while input.next < chunk.times.count, chunk.times[input.next] <= time {
          waiting.append(Row(input: place, chunk: chunk, index: input.next))
          input.advance(by: 1)
        }
        // The rows of a single input keep their order anyway, and may all have the same time.
        guard input.next == chunk.times.count, input.hasFurtherPart, inputs.count > 1 || !sortColumns.isEmpty else {
          break
        }
      }
    }
    if waiting.count > 1, !sortColumns.isEmpty { waiting = try sorted(waiting) }
  }

  /// Inputs without a column to sort by come first.
  private func sorted(_ rows: [Row]) throws -> [Row] {
    let keys = try sortColumns.map { name in
      let columns = rows.map { $0.chunk.rows.columnIndex(name) }
      guard
        let model = zip(rows, columns).lazy.compactMap({ row, column in column.map { row.chunk.rows.columns[$0] } })
          .first
      else { throw KernelError(.name, "replay: no input has the column `\(name)` to sort by") }
      let values = try model.emptyLike(capacity: rows.count)
      for (row, column) in zip(rows, columns) {
        try values.append(
          column.map { row.chunk.rows.columns[$0].cell(at: row.index) } ?? .null(model.type, scale: model.scale))
      }
      return SortKey(values)
    }
    return try SortKernel.order(keys: keys).map { rows[$0] }
  }
}
