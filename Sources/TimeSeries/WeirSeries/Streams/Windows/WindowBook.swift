import WeirLog
import WeirTables

/// How rows are taken in.
struct Intake {
  /// Windows whose last tick is before it are closed; nil before the first row.
  var limit: Int64?
  /// Rows for closed windows do not count there.
  var ignoresExpired = false
  /// Tells rows with equal keys apart; nil where a row takes the place of the one with its key.
  var firstCopy: Word?
  /// The tables whose rows may have versions in several partitions. One that is removed is looked for in all of them.
  var spreadTables: Set<Word> = []
  /// The partition of all rows; nil where their keys tell it.
  var partition: Int?
  /// Nil unless the input is taken in parts. A row is then removed only from the partitions for which it is due.
  var progress: InputProgress?
  /// The instant of the statement, in ticks.
  var now: Int64 = 0
}

/// The windows of a stream, partition by partition in the order of their start, with their aggregates. They keep their
/// rows, so that rows can come and go.
protocol WindowBook: WindowGeometry, WindowRetention, WindowFolding {
  var program: PartitionProgram { get }
  /// The words of each partition's key.
  var keys: PartitionNumbers.Keys { get }
  var partitionNumbers: PartitionNumbers { get }
  /// An estimate of the memory of its rows and windows.
  var byteCount: Int { get }

  /// Removes a partition with its rows. The last partition gets its number.
  /// - Precondition: the changes have been taken. If the query has keys, `setPartitionNumbers` has to follow.
  func removePartition(_ partition: Int)
  /// Sets the keys of all partitions, and adds an empty partition for each further key.
  func setPartitionNumbers(_ numbers: PartitionNumbers)

  func hasRow(in partition: Int, of isWanted: (_ table: Word) -> Bool) -> Bool
  /// No row of a partition is earlier; nil without rows.
  func firstTick(in partition: Int) -> Int64?

  /// The words of an entry: those of an encoded row, and what the book adds to them.
  var entryWidth: Int { get }
  /// Adds the entry of an encoded row that counts in all its windows.
  func append(encoded row: UnsafePointer<Word>, to entries: inout [Word])
  /// Visits the entries of a partition before a tick. For intervals that tick is the start of a window.
  func forEachEntry(in partition: Int, before tick: Int64, _ body: (UnsafePointer<Word>) -> Void)

  /// The keys of the rows that a partition has in a range of ticks.
  func rowKeys(in partition: Int, _ ticks: ClosedRange<Int64>) -> [RowLedger.Key]
  func windowCount(of partition: Int) -> Int
  /// - Precondition: `place` is below the number of windows.
  func window(_ place: Int, of partition: Int) -> SeriesWindow

  /// The values of plain columns beside aggregates: an input of the row that an aggregate has picked.
  /// - Parameter aggregate: nil for the only one that picks a row; the first row of the window where there is none.
  func words(of input: Int, pickedBy aggregate: Int?, in rows: [WindowedQuery.Row]) -> [Word]

  /// The index of the first window that starts at a moment or later.
  func place(of start: Int64, in partition: Int) -> Int

  /// Adds rows that the conditions have left.
  /// - Returns: the times of those that came too late to count.
  func add(_ rows: SeriesSource.Rows, _ intake: Intake) throws -> [Int64]
  /// Adds rows that count in all their windows, each to a given partition.
  /// - Parameter now: in ticks.
  func add(_ rows: SeriesSource.Rows, to partitions: [Int32], now: Int64) throws
  /// Adds entries that are earlier than all rows of their partition. `takeChanges` does not give their windows.
  /// - Precondition: the partition is known, and the changes have been taken.
  func prepend(_ entries: [Word], to partition: Int) throws
  /// Removes rows, as far as they are known.
  func remove(_ rows: SeriesSource.Rows, _ intake: Intake) throws
  /// Rows that are removed from now on may be in another partition than the one that their values say.
  func noteMovedRows()
  var hasMovedRows: Bool { get }
  /// Whether `remove` trusts that the book has each row with the given values. A book may always look rows up.
  var knowsAllRows: Bool { get }
  func assumeAllRows(_ hasAll: Bool)
  /// Finds the windows anew that rows since the last call have changed.
  func settle() throws

  /// The windows that are new, have changed, or are no more since the last call.
  func takeChanges() -> [WindowID]
  /// Forgets changes that concern only the windows after a start.
  /// - Precondition: the book is settled.
  func ignoreChanges(after start: (_ partition: Int) -> Int64)

  /// The number of rows in each of some windows that have rows.
  func rowCounts(of rows: [WindowedQuery.Row]) -> [Int]
  /// The values of an aggregate in some windows; those without rows give null.
  func values(of aggregate: Int, in rows: [WindowedQuery.Row]) throws -> [Scalar]
  /// For each of some inputs its values in all rows of a window, in their order.
  func words(of inputs: [Int], in row: WindowedQuery.Row) -> [[Word]]

  /// - Parameter partition: is saved as the only one of a book; nil for all.
  func save(_ encoder: inout ByteEncoder, partition: Int?)
  /// - Parameter partition: gets the rows of a saved book with one partition; nil for a whole book.
  /// - Precondition: that partition or the book is empty.
  func restore(_ decoder: inout ByteDecoder, partition: Int?) throws
}

extension PartitionProgram {
  /// A book without rows.
  func makeBook(_ encoder: RowEncoder, _ source: SeriesSource) -> any WindowBook {
    if case .interval(let rule) = self.rule { return IntervalBook(self, rule, encoder, source) }
    return SequenceBook(self, encoder, source)
  }

  /// Whether a window gets no more rows in time.
  /// - Parameter isLast: whether it is the last window of its partition, or may become that again.
  func isClosed(_ window: SeriesWindow, isLast: Bool, _ limit: Int64) -> Bool {
    guard closingTick(of: window) < limit, !window.isMissing else { return false }
    switch rule {
    case .state: return !isLast
    case .count(let size, _): return window.rowCount >= size
    default: return true
    }
  }

  /// The window is closed when the time of rows, less the watermark, is behind it.
  func closingTick(of window: SeriesWindow) -> Int64 { lastTick(of: window) - (closesWithLastRow ? 1 : 0) }

  /// The last tick at which a row would still belong to the window.
  func lastTick(of window: SeriesWindow) -> Int64 {
    switch rule {
    case .interval: window.end - 1
    case .session(let tolerance): window.end + tolerance
    default: window.end
    }
  }
}
