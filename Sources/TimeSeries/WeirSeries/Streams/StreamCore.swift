import WeirLog
import WeirTables

/// The part of a change that a stream reads, as row numbers of the store.
struct StreamChange {
  /// In the order in which they came.
  var inserted = RowNumbers()
  /// Rows whose key came again; they may be among `inserted`.
  var replaced: [Int] = []
  var deleted: [Int] = []
  var omissions: [SeriesChange.Omission] = []

  var isNothing: Bool { inserted.isEmpty && replaced.isEmpty && deleted.isEmpty }

  func without(_ rows: Set<Int>) -> StreamChange {
    if rows.isEmpty { return self }
    return StreamChange(
      inserted: RowNumbers(inserted.map { $0 }.filter { !rows.contains($0) }),
      replaced: replaced.filter { !rows.contains($0) }, deleted: deleted, omissions: omissions)
  }

  /// The inserted rows before a row, and the change without them.
  func divided(at row: Int) -> (earlier: RowNumbers, rest: StreamChange) {
    var earlier: RowNumbers = RowNumbers()
    var rest: StreamChange = self
    rest.inserted = RowNumbers()
    for index in 0..<inserted.count {
      if inserted[index] < row { earlier.add(inserted[index]) } else { rest.inserted.add(inserted[index]) }
    }
    return (earlier, rest)
  }
}

/// What happened to the source of a stream: one statement, or several where that makes no difference.
struct StreamInput {
  var deleted: SeriesSource.Rows?
  var replaced: SeriesSource.Rows?
  /// All rows that came, in the order in which they came. With `SeriesStream.takesWrittenValues` it equals `stored`.
  var inserted: SeriesSource.Rows
  /// Of several rows with one key the last one.
  var stored: SeriesSource.Rows
  /// Whether these are the rows of a table that come back under other tags, after they were deleted under the old.
  var isMove = false
  /// The first tick that has not expired. The stream sets it for each step.
  var expiry = Int64.min

  var allRows: [SeriesSource.Rows] { [deleted, replaced, inserted].compactMap { $0 } }
  var onlyAddsRows: Bool { deleted == nil && replaced == nil && stored.count == inserted.count }
  var hasRows: Bool { allRows.contains { $0.count > 0 } }

  /// `Int64.max` without rows.
  var earliestTick: Int64 { allRows.map(\.earliestTick).min() ?? .max }

  /// The input with a part of each kind of rows.
  func selecting(_ part: (SeriesSource.Rows) throws -> SeriesSource.Rows) rethrows -> StreamInput {
    var input = self
    input.deleted = try deleted.map(part).flatMap { $0.count > 0 ? $0 : nil }
    input.replaced = try replaced.map(part).flatMap { $0.count > 0 ? $0 : nil }
    input.inserted = try part(inserted)
    input.stored = stored.count == inserted.count ? input.inserted : try part(stored)
    return input
  }
}

extension StreamInput {
  init(deleting rows: SeriesSource.Rows) throws {
    var none = rows
    try none.keep([])
    self.init(deleted: rows, replaced: nil, inserted: none, stored: none)
  }
}

/// Rows that a stream writes: output columns, and which of their rows belong to which partition.
struct StreamOutput {
  var parts: [StreamTarget.Part] = []
  var columns: [Vector] = []

  /// A step of output ends with the partition that brings it to so many rows.
  static let stepRowsMax = 1 << 16
  /// An estimate of the memory that a row takes while it is computed.
  static let draftRowBytes = 192
}

/// The computation of a stream.
protocol StreamCore: AnyObject {
  /// Whether the result depends on which rows came in one statement, or on when they came. Otherwise the rows of
  /// several statements are handed on together.
  var dependsOnStatements: Bool { get }

  /// Whether it neither waits for the clock nor queries tables of other databases.
  var needsOnlyRows: Bool { get }

  /// - Parameter now: nanoseconds since 1970.
  func take(_ input: StreamInput, now: Int64) throws

  /// Takes in the rows that were stored before the stream was made.
  func takeHistory(_ rows: SeriesSource.Rows, now: Int64) throws

  /// Rows of the source were not handed on, so that later deletes may name rows that are not known.
  func noteMissingRows()

  /// A child table has got other tags: rows that it had before may be known under the old ones.
  func noteOtherTags()

  /// A table has got other tags, and the core is not given its rows again.
  func retag(_ table: TableState, to tags: [Scalar], now: Int64) throws

  /// Whether rows can be taken out and counted again, with the same result as if they had come only then.
  var countsRowsAgain: Bool { get }

  /// Whether it looks up a column of the source by itself.
  /// - Parameter column: an index in the columns of the source.
  func reads(_ column: Int) -> Bool

  /// Lets the windows that overlap a range of ticks be written again.
  /// - Throws: `.unsupported` for a stream without windows.
  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws

  /// What has to be written because of everything taken in since the last call, in this order. Large output comes in
  /// several steps: see `hasMoreOutput`.
  func output(now: Int64) throws -> [StreamOutput]

  /// Whether the last call of `output` has left partitions for the next one.
  var hasMoreOutput: Bool { get }

  /// A core of the same stream without rows, which counts all rows that it is given.
  func emptied(now: Int64) -> any StreamCore

  /// An estimate of the memory of its state.
  var byteCount: Int { get }

  /// Whether the output for a range of time can be computed again from the rows of the table.
  var followsTable: Bool { get }

  /// The windows of the stream or of its trigger; nil for nested windows.
  var windows: WindowStreamCore? { get }

  /// The source from which it reads windows back; nil if it reads none.
  var rereadSource: StreamSource? { get }

  /// Lets closed windows leave memory, where the table can give them again.
  /// - Precondition: the output has been written.
  func evictClosedWindows()

  /// Whether it relies on the table for rows that it has counted.
  var hasEvictedRows: Bool { get }

  /// A virtual table no longer shows the rows that were counted. The core takes the evicted ones into its state.
  func relink(_ table: TableState, from rows: SeriesSource.Rows, now: Int64) throws

  /// Makes the next `evictClosedWindows` forget all strings that the state no longer needs.
  func eraseUnusedValues()

  /// Removes the keys of partitions that it needs no more.
  /// - Parameter erases: whether it removes all such keys, even if it has to read the table for that.
  /// - Returns: whether the other partitions may have new numbers.
  /// - Precondition: the output has been written.
  func removeUnusedPartitions(erases: Bool) throws -> Bool

  /// Gives up the windows that are final because the rows before a tick leave the table.
  /// - Parameter retained: gets the earlier rows that the core still needs.
  /// - Precondition: the output has been written.
  func expireRows(before tick: Int64, retaining retained: inout RetainedTimes, now: Int64) throws

  /// Forgets the rows that a flush would remove now, in the partitions that a table is about to leave.
  /// - Parameter done: the partitions that need it no more. It gets those of the table.
  func releaseFinalRows(around table: TableState, besides done: inout Set<Int>, now: Int64) throws
  /// Removes the rows of dropped tables from its state. That causes no output.
  func forget(_ tables: [TableState], now: Int64) throws

  /// The ticks by which a window reaches beyond one of its rows, as far as the rule of the windows bounds them.
  var reach: Int64 { get }

  /// The first tick of a gap that is too long to be filled; nil where all gaps are.
  var unfilledGap: Int64? { get }

  /// When something is owed by the clock, in nanoseconds since 1970; `Int64.max` for never.
  var wakeTime: Int64 { get }

  /// Notes what is owed by the clock, for the next output.
  func wake(now: Int64) throws

  /// Whether it has output that depends on the tables as they were at its last step. Such output is written at once.
  var hasComputedOutput: Bool { get }

  /// During replay a core must not run queries over the tables. It runs them at its next output, unless that is
  /// replayed, too.
  func postponeQueries(_ isReplaying: Bool)

  /// While its output is discarded, a core need not fill gaps.
  func skipGaps(_ skips: Bool)

  func save(_ encoder: inout ByteEncoder)
  /// - Precondition: it has taken in nothing yet.
  func restore(_ decoder: inout ByteDecoder) throws

  /// Saves the state that format 6 has added, except the ledger of `rereadSource`.
  func saveHistory(_ encoder: inout ByteEncoder)
  /// - Precondition: the rest of its state has been restored.
  func restoreHistory(_ decoder: inout ByteDecoder) throws
  /// Derives that state after `restore` of an earlier format.
  func assumeHistory()
}

extension StreamCore {
  func takeHistory(_ rows: SeriesSource.Rows, now: Int64) throws {
    try take(StreamInput(deleted: nil, replaced: nil, inserted: rows, stored: rows), now: now)
  }

  /// The output of all steps.
  func wholeOutput(now: Int64) throws -> [StreamOutput] {
    var outputs: [StreamOutput] = []
    repeat { outputs += try output(now: now) } while hasMoreOutput
    return outputs
  }

  func discardOutput(now: Int64) throws { repeat { _ = try output(now: now) } while hasMoreOutput }

  var hasMoreOutput: Bool { false }
  var byteCount: Int { 0 }
  var followsTable: Bool { false }
  var windows: WindowStreamCore? { nil }
  var rereadSource: StreamSource? { nil }
  func evictClosedWindows() {}
  var hasEvictedRows: Bool { windows?.hasEvictedRows == true }
  func relink(_ table: TableState, from rows: SeriesSource.Rows, now: Int64) {}
  func eraseUnusedValues() {}
  func removeUnusedPartitions(erases: Bool) -> Bool { false }
  func expireRows(before tick: Int64, retaining retained: inout RetainedTimes, now: Int64) {}
  func releaseFinalRows(around table: TableState, besides done: inout Set<Int>, now: Int64) {}
  var reach: Int64 { 0 }
  func saveHistory(_ encoder: inout ByteEncoder) {}
  func restoreHistory(_ decoder: inout ByteDecoder) {}
  func assumeHistory() {}

  func retag(_ table: TableState, to tags: [Scalar], now: Int64) {
    noteOtherTags()
    rereadSource?.ledger.add(RowLedger.FormerTags(lastTick: table.lastTick, values: table.tags), of: table.ordinal)
  }

  var hasComputedOutput: Bool { false }
  func postponeQueries(_ isReplaying: Bool) {}
  func skipGaps(_ skips: Bool) {}
  var needsOnlyRows: Bool { true }
  var countsRowsAgain: Bool { false }
  func noteMissingRows() {}
  func noteOtherTags() { noteMissingRows() }
  func reads(_ column: Int) -> Bool { false }
  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws {
    throw KernelError.unsupported("only the windows of a stream can be computed again")
  }
  var unfilledGap: Int64? { nil }
  var wakeTime: Int64 { .max }
  func wake(now: Int64) {}
}
