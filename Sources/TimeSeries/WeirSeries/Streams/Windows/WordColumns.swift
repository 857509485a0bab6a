import WeirTables

/// A batch of rows for a `WindowBook`, as columns of words. Integers and times are shared with the source.
struct WordColumns {
  let times: Vector
  /// A constant has one element for all rows.
  private let inputs: [Vector]
  private let tables: [Word]
  private let seconds: Vector?
  /// Windows that ended before it do not count these rows.
  let floor: Word
  private let firstCopy: Word?

  /// - Parameter firstCopy: as in `Intake`.
  init(_ rows: SeriesSource.Rows, _ encoder: RowEncoder, _ intake: Intake, firstCopy: Word?) throws {
    func words(_ values: Vector, _ form: ValueForm) throws -> Vector {
      if form == .boolean || form == .integer || form == .time { return values.sharingHeader() }
      let words = try FixedVector(.long, count: values.count)
      form.write(values, to: words.pointer(Word.self), stride: 1, encoder.pool)
      return words
    }
    let batch = rows.batch(now: intake.now)
    times = try words(rows.columns[encoder.timeColumn], .time)
    tables = rows.tables
    seconds = try encoder.secondColumn.map { try words(rows.columns[$0], ValueForm(ofKey: rows.columns[$0])) }
    inputs = try encoder.inputs.map { input in
      guard encoder.isRowWise, input.column == nil, !input.isConstant,
        Shortcut.blocks.pays(batch.count, from: 4 * Self.blockRows)
      else { return try words(try input.compact(batch), input.type.form) }
      return try Self.wordsInBlocks(of: input, batch, encoder.pool)
    }
    floor = intake.ignoresExpired ? intake.limit ?? .min : .min
    self.firstCopy = firstCopy
  }

  /// The intermediate results for so many rows stay in the processor's cache.
  private static var blockRows: Int { ExecutionMode.size(4096, eager: 3) }

  private static func wordsInBlocks(of input: VectorExpression, _ batch: RowBatch, _ pool: TextPool) throws -> Vector {
    let (words, size) = (try FixedVector(.long, count: batch.count), blockRows)
    for first in stride(from: 0, to: batch.count, by: size) {
      try Interruption.check(atRow: first)
      let values: Vector = try input.values(batch.slice(first..<min(first + size, batch.count)))
      input.type.form.write(values, to: words.pointer(Word.self) + first, stride: 1, pool)
    }
    return words
  }

  /// The words of an input, and the distance from one row to the next.
  func input(_ index: Int) -> (words: UnsafeMutablePointer<Word>, stride: Int) {
    let input = inputs[index]
    return (input.pointer(Word.self), input.count == 1 ? 0 : 1)
  }

  @inline(__always)
  func writeStamp(of row: Int, to words: UnsafeMutablePointer<Word>) {
    words[0] = times.pointer(Word.self)[row]
    words[1] = tables[row]
    words[2] = seconds?.pointer(Word.self)[row] ?? 0
    words[3] = firstCopy.map { $0 + Word(row) } ?? 0
  }

  /// Writes the stamps and inputs of some rows, one row after the other.
  func gather(_ rows: UnsafeBufferPointer<Int32>, to entries: UnsafeMutablePointer<Word>) {
    let width: Int = RowStamp.wordCount + inputs.count
    for index in rows.indices { writeStamp(of: Int(rows[index]), to: entries + index &* width) }
    for column in inputs.indices {
      let ((words, stride), target) = (input(column), entries + RowStamp.wordCount + column)
      for index in rows.indices { target[index &* width] = words[Int(rows[index]) &* stride] }
    }
  }

  /// An order in which the rows of each partition have ascending stamps. Where partitions have several rows, these
  /// follow each other.
  /// - Parameter partitions: one for each row, below `partitionCount`.
  func order(in partitions: [Int32], of partitionCount: Int) -> [Int32] {
    let (ticks, keys) = (times.pointer(Word.self), seconds?.pointer(Word.self))
    @inline(__always) func isEarlier(_ left: Int, _ right: Int) -> Bool {
      guard ticks[left] == ticks[right] else { return ticks[left] < ticks[right] }
      return RowStamp(time: 0, table: tables[left], second: keys?[left] ?? 0, copy: Word(left))
        < RowStamp(time: 0, table: tables[right], second: keys?[right] ?? 0, copy: Word(right))
    }
    func precedes(_ left: Int, _ right: Int) -> Bool {
      partitions[left] == partitions[right] ? isEarlier(left, right) : partitions[left] < partitions[right]
    }
    var order: [Int32] = Array(0..<Int32(partitions.count))
    let later: Range<Int> = partitions.indices.dropFirst()
    if later.allSatisfy({ precedes($0 - 1, $0) }) { return order }
    if partitions.count > partitionCount {
      // A counting sort keeps the order within each partition.
      var next = [Int](repeating: 0, count: partitionCount + 1)
      for partition in partitions { next[Int(partition) + 1] += 1 }
      for partition in 0..<partitionCount { next[partition + 1] += next[partition] }
      for (row, partition) in partitions.enumerated() {
        order[next[Int(partition)]] = Int32(truncatingIfNeeded: row)
        next[Int(partition)] += 1
      }
    }
    if later.allSatisfy({ isEarlier($0 - 1, $0) }) { return order }
    if later.allSatisfy({ precedes(Int(order[$0 - 1]), Int(order[$0])) }) { return order }
    return order.sortedInline { precedes(Int($0), Int($1)) }
  }

  /// Writes consecutive entries of a book, except for their links.
  func write(_ rows: Range<Int>, to entries: UnsafeMutablePointer<Word>, width: Int) {
    for (index, row) in rows.enumerated() {
      writeStamp(of: row, to: entries + index * width)
      entries[(index + 1) * width - 1] = floor
    }
    for column in inputs.indices {
      let ((words, stride), target) = (input(column), entries + RowStamp.wordCount + column)
      for (index, row) in rows.enumerated() { target[index * width] = words[row * stride] }
    }
  }
}
