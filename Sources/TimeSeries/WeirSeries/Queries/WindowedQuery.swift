import WeirSyntax
import WeirTables

/// An item of a query over windows.
struct WindowItem {
  let name: String
  let expression: VectorExpression
  /// Whether it has no value of its own where a window has no rows.
  var isFilled: Bool
  /// Whether it reads a tag that is the same for all rows of the partition.
  var readsTag = false
}

/// A query that gives one row for each window of each partition, bound to its source. Queries and streams run the same
/// one.
struct WindowedQuery {
  let source: SeriesSource
  /// The columns of the source that it reads.
  let used: Set<Int>
  /// Those that the keys are computed from.
  let keyColumns: Set<Int>
  let filter: VectorExpression?
  let keys: [WindowScope.Key]
  var program: PartitionProgram
  var encoder: RowEncoder
  let values: [(value: WindowValue, type: DataType)]
  var calls: [Call] = []
  var constants: [Constant] = []
  let items: [WindowItem]
  let fill: GapFill?
  /// Ticks behind the last row of a session that its `_wend` lies in a stream; 0 in a query.
  var sessionTail: Int64 = 0
  /// For a stream: whether another thread may compute its expressions.
  var runsOnAnyThread = false

  /// Whether a count is among the aggregates.
  var countsRows: Bool { program.aggregates.contains { $0.function == .count || $0.function == .countRows } }

  /// Whether a value of a window also depends on the rows beside it.
  var looksBeyondWindows: Bool { program.looksBeyondWindows }

  /// A function of the script language for all rows of a window.
  struct Call {
    let call: ScriptCall
    /// What it reads of each row.
    let inputs: [Int]
  }

  /// An input that must have one value in each window: see `BareColumns`.
  struct Constant {
    let input: Int
    /// Called, on the thread of the statement, if it has several.
    let report: () throws -> Void
  }

  /// A window with rows, or one between others that has none.
  struct Row {
    let partition: Int
    var start: Int64
    var end: Int64
    /// Its index among the windows of the partition; nil without rows.
    let place: Int?
  }

  /// The values of the items for windows of a stream.
  func columns(of rows: [Row], _ book: any WindowBook, now: Int64) throws -> [Vector] {
    let keys = book.keys
    let columns = try values.map { value, type -> Vector in
      let words: [Word]
      switch value {
      case .start: words = rows.map(\.start)
      case .end: words = rows.map(end(of:))
      case .duration: words = rows.map { end(of: $0) - $0.start }
      case .partition(let index) where rows.count > keys.count:
        return try type.form.vector(keys.indices.map { keys[$0, index] }, program.pool)
          .gather(rows.map(\.partition))
      case .partition(let index): words = rows.map { keys[$0.partition, index] }
      case .aggregate(let index): words = try book.values(of: index, in: rows).map { type.form.word($0, program.pool) }
      case .state(let key): return try states(key, as: type.form, in: rows, book)
      case .tag(let input): words = book.words(of: input, pickedBy: nil, in: rows.map { rowWithValues($0, book) })
      case .script(let index): return try results(of: calls[index], for: rows, book, now: now)
      case .column(let input, let aggregate): words = book.words(of: input, pickedBy: aggregate, in: rows)
      }
      return try type.form.vector(words, program.pool)
    }
    let batch = RowBatch(columns, count: rows.count, now: now)
    return try items.map { try $0.expression.values(batch) }
  }

  /// One key of the windows' states.
  private func states(_ key: Int, as form: ValueForm, in rows: [Row], _ book: any WindowBook) throws -> Vector {
    let values = rows.map { row -> Scalar in
      guard case .state(let rule) = program.rule, let place = row.place else { return .null }
      return StateRule.value(rule.keys(of: book.window(place, of: row.partition).state, program)[key], as: form)
    }
    return try Vector.of(values, form)
  }

  /// The window itself if it has rows, else the last window of its partition.
  private func rowWithValues(_ row: Row, _ book: any WindowBook) -> Row {
    guard row.place == nil, row.partition < book.keys.count, book.windowCount(of: row.partition) > 0 else { return row }
    let place = book.windowCount(of: row.partition) - 1
    let window = book.window(place, of: row.partition)
    return Row(partition: row.partition, start: window.start, end: window.end, place: place)
  }

  private func results(of call: Call, for rows: [Row], _ book: any WindowBook, now: Int64) throws -> Vector {
    let result = try call.call.shape.type.form.stored.nulls(count: 0)
    for row in rows {
      guard row.place != nil else {
        try result.append(scalar: .null)
        continue
      }
      let columns = try zip(call.inputs, book.words(of: call.inputs, in: row)).map { input, words in
        try program.inputs[input].vector(words, program.pool)
      }
      try result.append(contentsOf: try call.call.values(ofGroups: [columns], now: now))
    }
    return result
  }

  private func end(of row: Row) -> Int64 { row.end + (row.place == nil ? 0 : sessionTail) }
}
