import WeirTables

/// A batch of rows for an `IntervalBook`, as columns of words. Integers and times are shared with the source.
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
    inputs = try encoder.inputs.map { try words(try $0.compact(batch), $0.type.form) }
    floor = intake.ignoresExpired ? intake.limit ?? .min : .min
    self.firstCopy = firstCopy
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
