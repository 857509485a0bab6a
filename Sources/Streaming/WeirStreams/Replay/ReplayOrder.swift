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
  private var waiting: ArraySlice<Row> = []

  init(_ inputs: [ReplayInput], sortColumns: [String]) { (self.inputs, self.sortColumns) = (inputs, sortColumns) }

  /// The time of the next row; nil at the end.
  mutating func nextTime() throws -> Int64? {
    if waiting.isEmpty { waiting = try nextRows() }
    return waiting.first?.time
  }

  /// - Parameters:
  ///   - countMax: at least 1.
  ///   - time: rows after it are left for later.
  mutating func rows(_ countMax: Int, through time: Int64 = .max) throws -> [Row] {
    var rows: [Row] = []
    while rows.count < countMax, let next = try nextTime(), next <= time {
      let taken = waiting.prefix(countMax - rows.count)
      rows += taken
      waiting = waiting.dropFirst(taken.count)
    }
    return rows
  }

  /// All rows of the next time that has some.
  private func nextRows() throws -> ArraySlice<Row> {
    let heads = try inputs.map { input in try input.chunk().map { (chunk: $0, time: $0.times[input.next]) } }
    guard let time = heads.compactMap({ $0?.time }).min() else { return [] }
    var rows: [Row] = []
    for (place, head) in heads.enumerated() {
      guard let head, head.time <= time else { continue }
      let input = inputs[place]
      var end = input.next + 1
      while end < head.chunk.times.count, head.chunk.times[end] <= time { end += 1 }
      rows += (input.next..<end).map { Row(input: place, chunk: head.chunk, index: $0) }
      input.advance(by: end - input.next)
    }
    return rows.count > 1 && !sortColumns.isEmpty ? try sorted(rows)[...] : rows[...]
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
