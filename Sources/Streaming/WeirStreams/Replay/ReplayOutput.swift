import WeirTables

/// Where `replay` puts rows.
enum ReplayOutput {
  /// All inputs have the columns of the table.
  case same(any RowTarget)
  /// A table for each input.
  case each([any RowTarget])
  /// The inputs have columns of their own. The table has the time, the key of the input, the row as a BLOB, and columns
  /// that all inputs have.
  case mixed(any RowTarget, TableSnapshot)

  func write(_ rows: [ReplayOrder.Row], of inputs: [ReplayInput]) throws {
    guard !rows.isEmpty else { return }
    switch self {
    case .same(let target): try target.append(try ReplayBatch(rows).columns())
    case .each(let targets):
      for (input, target) in targets.enumerated() {
        let own = rows.filter { $0.input == input }
        if !own.isEmpty { try target.append(try ReplayBatch(own).columns()) }
      }
    case .mixed(let target, let shape):
      try target.append(try ReplayOutput.mixedColumns(ReplayBatch(rows), rows, inputs, shape))
    }
  }

  /// Rows that are read already, as they are.
  func write(_ chunk: ReplayChunk, from row: Int, ofInput input: Int) throws {
    let columns = chunk.rows.columns.map { $0.slice(row, chunk.times.count - row) }
    switch self {
    case .same(let target): try target.append(columns)
    case .each(let targets): try targets[input].append(columns)
    case .mixed: preconditionFailure("rows with a key are written in their order")
    }
  }

  private static func mixedColumns(
    _ batch: ReplayBatch, _ rows: [ReplayOrder.Row], _ inputs: [ReplayInput], _ shape: TableSnapshot
  ) throws -> [Vector] {
    let isTimeOfDay = rows[0].chunk.isTimeOfDay
    let times = try FixedVector.moments(rows.map(\.time), isTimeOfDay ? .nanotime : .nanotimestamp)
    let names = try shape.columns[1].emptyLike(capacity: inputs.count)
    for input in inputs { try names.append(input.key.map { .string($0.cell.text) } ?? .void) }
    let keys = try names.gather(rows.map(\.input))
    let blobs = try batch.column(like: shape.columns[2]) { try RowBytes.encode($1.rows.columns, $2) }
    let common = try zip(shape.names, shape.columns).dropFirst(3).map { name, model in
      try batch.column(like: model) {
        $1.rows.columns[try Table.require(name, in: $1.rows)].slice($2.lowerBound, $2.count)
      }
    }
    return [try times.cast(to: shape.columns[0].type), keys, blobs] + common
  }

  /// - Throws: `.type` for a table that takes no rows of different tables.
  static func takingMixedRows(_ target: any RowTarget) throws -> ReplayOutput {
    let shape = try target.columnShape()
    guard shape.columns.count >= 3, shape.columns[0].type.isTemporal, shape.columns[1].type.isLiteral,
      shape.columns[2].type == .blob
    else {
      throw KernelError.type(
        "replay: where `inputTables` is a dictionary, the output table begins with a time, a SYMBOL or STRING, and a BLOB"
      )
    }
    return .mixed(target, shape)
  }
}
