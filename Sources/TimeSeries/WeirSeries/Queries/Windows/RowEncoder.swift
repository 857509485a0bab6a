import WeirTables

/// Turns rows of a source into the words that partitions keep of them.
struct RowEncoder {
  /// What a row belongs to the same partition by.
  var keys: [VectorExpression]
  /// Whether the keys are the same for all rows of a child table.
  var keysFollowFromChild = false
  let inputs: [VectorExpression]
  let timeColumn: Int
  let secondColumn: Int?
  let pool: TextPool
  /// Whether the rows that a child table has in one batch have the same keys.
  var keysAreTags = false
  /// Whether the inputs give the same when they are computed for a part of the rows at a time.
  var isRowWise: Bool = false

  struct Rows {
    /// `width` words for each row, stamp first.
    var words: [Word]
    let width: Int
    /// `keyCount` words for each row.
    var keys: [Word]
    let keyCount: Int
    var count: Int { words.count / width }

    /// Goes through the rows in the order of their stamps.
    func forEach(_ body: (_ row: UnsafePointer<Word>, _ key: UnsafeBufferPointer<Word>) throws -> Void) rethrows {
      try words.withUnsafeBufferPointer { words in
        try keys.withUnsafeBufferPointer { keys in
          guard let start = words.baseAddress else { return }
          let isOrdered = (1..<max(1, count)).allSatisfy { row in
            RowStamp(start + (row - 1) * width) < RowStamp(start + row * width)
          }
          let order =
            isOrdered
            ? [] : (0..<count).sortedInline { RowStamp(start + $0 * width) < RowStamp(start + $1 * width) }
          for place in 0..<count {
            let row = isOrdered ? place : order[place]
            let key = UnsafeBufferPointer(rebasing: keys[row * keyCount..<(row + 1) * keyCount])
            try body(start + row * width, key)
          }
        }
      }
    }
  }

  /// Visits the key of each row.
  func forEachKey(_ batch: RowBatch, _ body: (_ row: Int, UnsafeBufferPointer<Word>) -> Void) throws {
    try keyWords(batch).withUnsafeBufferPointer { words in
      for row in 0..<batch.count {
        body(row, UnsafeBufferPointer(rebasing: words[row * keys.count..<(row + 1) * keys.count]))
      }
    }
  }

  private func keyWords(_ batch: RowBatch) throws -> [Word] {
    var words = [Word](repeating: 0, count: batch.count * keys.count)
    try words.withUnsafeMutableBufferPointer { buffer in
      guard let start = buffer.baseAddress else { return }
      for (index, key) in keys.enumerated() {
        key.type.form.write(try key.values(batch), to: start + index, stride: keys.count, pool)
      }
    }
    return words
  }

  /// - Parameters:
  ///   - tables: for each row the ordinal of its child table.
  ///   - firstCopy: tells rows with equal keys from each other; nil where the later one takes the place of the earlier.
  func encode(_ batch: RowBatch, tables: [Word], firstCopy: Word? = nil) throws -> Rows {
    let width = RowStamp.wordCount + inputs.count
    var rows = Rows(
      words: [Word](repeating: 0, count: batch.count * width), width: width,
      keys: [], keyCount: keys.count)
    guard batch.count > 0 else { return rows }
    let columns = try inputs.map { try $0.values(batch) }
    rows.words.withUnsafeMutableBufferPointer { buffer in
      guard let words = buffer.baseAddress else { return }
      ValueForm.time.write(batch.columns[timeColumn], to: words, stride: width, pool)
      if let secondColumn {
        let column = batch.columns[secondColumn]
        ValueForm(ofKey: column).write(column, to: words + 2, stride: width, pool)
      }
      for row in 0..<batch.count {
        words[row * width + 1] = tables[row]
        words[row * width + 3] = firstCopy.map { $0 + Word(row) } ?? 0
      }
      for (index, column) in columns.enumerated() {
        inputs[index].type.form.write(column, to: words + RowStamp.wordCount + index, stride: width, pool)
      }
    }
    rows.keys = try keyWords(batch)
    return rows
  }
}
