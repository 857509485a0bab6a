import WeirTables

/// Rows of one or several inputs on their way into an output.
struct ReplayBatch {
  /// Consecutive rows of one input.
  private struct Piece {
    let input: Int
    let chunk: ReplayChunk
    var rows: Range<Int>
  }

  private var pieces: [Piece] = []
  /// For each row of the batch its place among the rows of all pieces.
  private var order: [Int] = []

  init(_ rows: [ReplayOrder.Row]) {
    var known: [ObjectIdentifier: Int] = [:]
    for row in rows {
      if let place = known[ObjectIdentifier(row.chunk)] {
        let range = pieces[place].rows
        pieces[place].rows = min(range.lowerBound, row.index)..<max(range.upperBound, row.index + 1)
      } else {
        known[ObjectIdentifier(row.chunk)] = pieces.count
        pieces.append(Piece(input: row.input, chunk: row.chunk, rows: row.index..<row.index + 1))
      }
    }
    let starts = pieces.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.rows.count) }
    order = rows.map { row in
      let place = known[ObjectIdentifier(row.chunk)] ?? 0
      return starts[place] + row.index - pieces[place].rows.lowerBound
    }
  }

  /// A column of the batch from a column of each input.
  /// - Parameter column: of rows of an input.
  func column(
    like model: Vector, _ column: (_ input: Int, _ chunk: ReplayChunk, Range<Int>) throws -> Vector
  ) throws
    -> Vector
  {
    if pieces.count == 1, order.elementsEqual(0..<order.count) {
      return try column(pieces[0].input, pieces[0].chunk, pieces[0].rows)
    }
    let all = try model.emptyLike(capacity: order.count)
    for piece in pieces { try all.append(contentsOf: try column(piece.input, piece.chunk, piece.rows)) }
    return try all.gather(order)
  }

  /// The columns of inputs that have the same ones.
  func columns() throws -> [Vector] {
    guard let first = pieces.first else { return [] }
    for piece in pieces where piece.chunk.rows.columns.count != first.chunk.rows.columns.count {
      throw KernelError.shape("replay: the input tables must have the same columns, or be the values of a dictionary")
    }
    return try first.chunk.rows.columns.enumerated().map { index, model in
      try column(like: model) { $1.rows.columns[index].slice($2.lowerBound, $2.count) }
    }
  }
}
