/// The first words of a row in `TimeOrderedRows` and `IntervalBook`, by which rows are ordered. The inputs of the query
/// follow.
struct RowStamp: Comparable, Hashable, BitwiseCopyable {
  /// In ticks.
  var time: Word
  /// The ordinal of the child table.
  var table: Word
  /// The value of the second column of the key; 0 where the time alone is the key.
  var second: Word = 0
  /// Tells copies of a row from each other where updates are added; else 0.
  var copy: Word = 0

  static let wordCount = 4

  init(time: Word, table: Word = .min, second: Word = .min, copy: Word = .min) {
    (self.time, self.table, self.second, self.copy) = (time, table, second, copy)
  }

  @inline(__always)
  init(_ row: UnsafePointer<Word>) { (time, table, second, copy) = (row[0], row[1], row[2], row[3]) }

  /// Whether only the second column of the key tells it from the row before. Functions over time look at the first of
  /// such rows.
  func repeats(_ before: RowStamp?) -> Bool {
    guard let before else { return false }
    return time == before.time && table == before.table && second != before.second
  }

  @inline(__always)
  static func < (left: RowStamp, right: RowStamp) -> Bool {
    if left.time != right.time { return left.time < right.time }
    if left.table != right.table { return left.table < right.table }
    if left.second != right.second { return left.second < right.second }
    return left.copy < right.copy
  }
}
