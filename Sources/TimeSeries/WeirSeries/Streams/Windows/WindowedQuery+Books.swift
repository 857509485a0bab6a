import WeirRuntime
import WeirTables

extension WindowedQuery {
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
