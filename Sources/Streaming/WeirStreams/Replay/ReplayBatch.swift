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
    // For each input its last piece: an input ends a chunk before it begins the next one.
    var latest = [Int](repeating: -1, count: rows.reduce(0) { max($0, $1.input + 1) })
    var pieces: [Piece] = []
    let places: [Int] = rows.map { row in
      let place = latest[row.input]
      guard place >= 0, pieces[place].chunk === row.chunk else {
        latest[row.input] = pieces.count
        pieces.append(Piece(input: row.input, chunk: row.chunk, rows: row.index..<row.index + 1))
        return pieces.count - 1
      }
      let range = pieces[place].rows
      pieces[place].rows = min(range.lowerBound, row.index)..<max(range.upperBound, row.index + 1)
      return place
    }
    let starts = pieces.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.rows.count) }
    order = zip(rows, places).map { starts[$1] + $0.index - pieces[$1].rows.lowerBound }
    self.pieces = pieces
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
