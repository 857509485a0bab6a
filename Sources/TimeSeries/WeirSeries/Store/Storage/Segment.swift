import Synchronization
import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// Rows of one store and one span of time that were written together and never change: table by table, in the order of
/// their keys.
final class Segment: @unchecked Sendable {
  // Unchecked: only `loaded` changes, and `open` may be called by any thread.
  /// The facts that the journal's image has. They are known without the file.
  struct Summary {
    /// Names the file.
    let number: Int
    let rowCount: Int
    /// As they are stored.
    let times: ClosedRange<Int64>
    let checksum: UInt32
    /// Nil for a segment that has its file to itself.
    var share: Share?
  }

  /// The location of a segment in a file with segments of other tables.
  struct Share {
    let bytes: Range<Int>
    /// The size of all segments in the file.
    let totalBytes: Int
  }

  private struct Loaded {
    let index: SegmentIndex
    let byteCount: Int
    /// Whether the index was read since `unload` last spared it.
    var isUsed = false
  }

  let summary: Summary
  /// No table with a greater ordinal has rows here. Searches note it, so that they can skip the index next time.
  let lastTable = Atomic<Int>(.max)
  private let columnCount: Int
  private let loaded = Mutex<Loaded?>(nil)
  private let open: () throws -> SegmentFile

  init(_ summary: Summary, columnCount: Int, open: @escaping () throws -> SegmentFile) {
    (self.summary, self.columnCount, self.open) = (summary, columnCount, open)
  }

  deinit { _ = unload(sparesUsed: false) }

  /// Reads the index, unless `SegmentIndexCache` has kept it. Queries call it without the lock of the site.
  /// - Throws: `.io` for a file that is missing or damaged.
  func index() throws -> SegmentIndex {
    let known = loaded.withLock { loaded -> SegmentIndex? in
      loaded?.isUsed = true
      return loaded?.index
    }
    if let known { return known }
    let file = try open()
    guard file.checksum == summary.checksum else { throw file.index.place.damaged("it is another segment") }
    let index = try SegmentIndex(file)
    let byteCount = index.byteCount(columnCount: columnCount)
    let isFirst = loaded.withLock { loaded -> Bool in
      guard loaded == nil else { return false }
      loaded = Loaded(index: index, byteCount: byteCount)
      return true
    }
    if isFirst { SegmentIndexCache.add(self, byteCount: byteCount) }
    return index
  }

  /// Lets the index go. Running queries keep theirs.
  /// - Returns: false when it was spared.
  func unload(sparesUsed: Bool) -> Bool {
    loaded.withLock { loaded in
      guard let known = loaded else { return true }
      if sparesUsed, known.isUsed {
        loaded?.isUsed = false
        return false
      }
      SegmentIndexCache.subtract(known.byteCount)
      loaded = nil
      return true
    }
  }
}

/// An open segment: which rows belong to which table, and where a time is among them.
final class SegmentIndex: Sendable {
  /// The rows of one table.
  struct Run {
    let table: Int
    let rows: Range<Int>
    let times: ClosedRange<Int64>
  }

  let file: SegmentFile
  /// By ascending table.
  let runs: [Run]
  /// The time of the first row of each block.
  private let blockTimes: [Int64]

  /// The index of a file.
  /// - Parameters:
  ///   - tables: the ordinal of each table and the number of its rows.
  ///   - time: the time of a row of the file.
  static func encode(_ tables: [(table: Int, count: Int)], time: (Int) -> Int64) -> [UInt8] {
    var (words, first): ([Int64], Int) = ([], 0)
    for (table, count) in tables {
      words += [Int64(table), Int64(count), time(first), time(first + count - 1)]
      first += count
    }
    var encoder = ByteEncoder()
    encoder.add(words: words)
    encoder.add(words: stride(from: 0, to: first, by: SegmentFile.blockRows).map(time))
    return encoder.bytes
  }

  init(_ file: SegmentFile) throws {
    self.file = file
    (runs, blockTimes) = try file.index.bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: file.index.place)
      var first = 0
      let words = try decoder.words()
      let runs = stride(from: 0, to: words.count, by: 4).map { word in
        defer { first += Int(words[word + 1]) }
        return Run(
          table: Int(words[word]), rows: first..<first + Int(words[word + 1]), times: words[word + 2]...words[word + 3])
      }
      return (runs, try decoder.words())
    }
  }

  /// About the memory of the index and of the file's footer, which has an offset and bounds for each block.
  func byteCount(columnCount: Int) -> Int {
    let footerBytes: Int = file.index.bytes.count + file.dictionaryBytes + (file.summaries?.byteCount ?? 0)
    return 512 + footerBytes + runs.count * MemoryLayout<Run>.stride + columnCount * (128 + blockTimes.count * 32)
  }

  func run(of table: Int) -> Run? {
    let index = runs.partitionPoint(where: { $0.table < table })
    return index < runs.count && runs[index].table == table ? runs[index] : nil
  }

  /// Bounds of the times in some whole blocks, which are known without reading them.
  func times(around rows: Range<Int>) -> [Int64] {
    runs.filter { $0.rows.overlaps(rows) }.flatMap { run in
      [
        run.rows.lowerBound < rows.lowerBound
          ? blockTimes[rows.lowerBound / SegmentFile.blockRows] : run.times.lowerBound,
        run.rows.upperBound > rows.upperBound
          ? blockTimes[rows.upperBound / SegmentFile.blockRows] : run.times.upperBound,
      ]
    }
  }

  /// Finds rows by their time. It keeps the last block that it has decoded.
  struct Cursor {
    private let index: SegmentIndex
    private var block = -1
    private var times: Vector?

    init(_ index: SegmentIndex) { self.index = index }

    mutating func time(of row: Int) throws -> Int64 {
      let times = try times(ofBlock: row / SegmentFile.blockRows)
      return times.pointer(Int64.self)[row % SegmentFile.blockRows]
    }

    private mutating func times(ofBlock number: Int) throws -> Vector {
      if block == number, let times { return times }
      let first = number * SegmentFile.blockRows
      let read = try index.file.read(column: 0, rows: [first..<min(first + SegmentFile.blockRows, index.file.rowCount)])
      (block, times) = (number, read)
      return read
    }

    /// The rows of a run in a range of stored times.
    mutating func rows(of run: Run, in times: ClosedRange<Int64>) throws -> Range<Int> {
      guard times.overlaps(run.times) else { return 0..<0 }
      let first =
        times.lowerBound <= run.times.lowerBound ? run.rows.lowerBound : try firstRow(of: run, from: times.lowerBound)
      let end =
        times.upperBound >= run.times.upperBound
        ? run.rows.upperBound : try firstRow(of: run, from: times.upperBound + 1)
      return first..<end
    }

    /// The first row of a run at a time or later.
    private mutating func firstRow(of run: Run, from time: Int64) throws -> Int {
      let size = SegmentFile.blockRows
      // Only the blocks that begin inside of the run have first times of this table.
      var (low, high) = (run.rows.lowerBound / size, (run.rows.upperBound - 1) / size)
      while low < high {
        let middle = (low + high + 1) / 2
        if index.blockTimes[middle] < time { low = middle } else { high = middle - 1 }
      }
      let block = try times(ofBlock: low)
      let times = block.pointer(Int64.self)
      var (first, end) = (max(run.rows.lowerBound, low * size), min(run.rows.upperBound, (low + 1) * size))
      while first < end {
        let middle = (first + end) / 2
        if times[middle - low * size] < time { first = middle + 1 } else { end = middle }
      }
      return withExtendedLifetime(block) { first }
    }
  }
}

/// A segment as its store has it now.
///
/// A key lives in one place: a row that is replaced or deleted is marked dead here, so readers never compare versions.
struct SegmentView {
  let segment: Segment
  /// For each column of the store its column in the file; nil for one that was added later.
  var fileColumns: [Int?]
  /// Ascending and disjoint.
  private(set) var deadRows: [Range<Int>] = []
  private(set) var liveCount: Int

  init(_ segment: Segment, fileColumns: [Int?], deadRows: [Range<Int>] = []) {
    (self.segment, self.fileColumns, self.deadRows) = (segment, fileColumns, deadRows)
    liveCount = segment.summary.rowCount - deadRows.reduce(0) { $0 + $1.count }
  }

  var times: ClosedRange<Int64> { segment.summary.times }

  /// The parts of a range that are not dead.
  func liveRows(in rows: Range<Int>) -> [Range<Int>] {
    var (live, start): ([Range<Int>], Int) = ([], rows.lowerBound)
    for dead in deadRows[deadRows.partitionPoint(where: { $0.upperBound <= start })...] {
      guard dead.lowerBound < rows.upperBound else { break }
      if start < dead.lowerBound { live.append(start..<dead.lowerBound) }
      start = dead.upperBound
    }
    return start < rows.upperBound ? live + [start..<rows.upperBound] : live
  }

  /// - Parameter ranges: ascending, of live rows.
  mutating func markDead(_ ranges: [Range<Int>]) {
    guard let first = ranges.first, let last = ranges.last else { return }
    let low = deadRows.partitionPoint(where: { $0.upperBound < first.lowerBound })
    let high = deadRows.partitionPoint(where: { $0.lowerBound <= last.upperBound })
    var joined: [Range<Int>] = []
    for range in (deadRows[low..<high] + ranges).sorted(by: { $0.lowerBound < $1.lowerBound }) {
      let start = joined.last?.upperBound == range.lowerBound ? joined.removeLast().lowerBound : range.lowerBound
      joined.append(start..<range.upperBound)
    }
    deadRows.replaceSubrange(low..<high, with: joined)
    liveCount -= ranges.reduce(0) { $0 + $1.count }
  }
}
