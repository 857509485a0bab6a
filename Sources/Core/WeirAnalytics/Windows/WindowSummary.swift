import CKernels
import WeirHost
import WeirTables

/// The summary of a window's rows: a small state that can be extended at both ends, and joined with the summary of
/// later rows.
///
/// Nothing is ever subtracted, so a large value leaves no rounding error in later windows. Sums of powers use
/// differences from an origin, which is always a row of the window itself: then equal values have a variance of exactly
/// zero, and the relative error is at most the length of the window times the rounding unit.
protocol WindowSummary: BitwiseCopyable {
  associatedtype Row: BitwiseCopyable
  /// Of no rows.
  init()
  /// How many rows had a value.
  var count: Int { get }
  /// Adds the row behind the last.
  mutating func append(_ row: Row, at index: Int, origin: Row)
  /// Adds the row before the first.
  mutating func prepend(_ row: Row, at index: Int, origin: Row)
  /// Of the rows of this and of `later`, which come behind them.
  func joined(with later: Self) -> Self
  /// Whether differences can be taken from a row; true for all rows where none are taken.
  static func canBeOrigin(_ row: Row) -> Bool
  /// A row without a value.
  static var noRow: Row { get }
}

extension WindowSummary {
  @inline(__always) mutating func prepend(_ row: Row, at index: Int, origin: Row) {
    append(row, at: index, origin: origin)
  }
  @inline(__always) static func canBeOrigin(_ row: Row) -> Bool { true }
}

extension WindowSummary where Row: VectorElement {
  @inline(__always) static var noRow: Row { .null }
}

extension WindowSummary where Row == DoublePair {
  @inline(__always) static var noRow: Row { DoublePair(x: .null, y: .null) }
}

/// Rows by number: columns of a table, or the last rows of a stream.
protocol WindowRows {
  associatedtype Row
  func row(_ index: Int) -> Row
  /// The address of the rows, where they are consecutive in memory.
  var column: UnsafeRawPointer? { get }
  /// The columns of `weir_slide_moments`, where the rows are consecutive doubles or pairs of them.
  var doubles: (x: UnsafePointer<Double>, y: UnsafePointer<Double>)? { get }
}

extension WindowRows {
  @inline(__always) var column: UnsafeRawPointer? { nil }
  @inline(__always) var doubles: (x: UnsafePointer<Double>, y: UnsafePointer<Double>)? { nil }

  /// The first of some rows that can be an origin for summaries of a kind; the end of the range where none can.
  @inline(__always)
  fileprivate func firstOrigin<Summary: WindowSummary>(in range: Range<Int>, for summary: Summary.Type) -> Int
  where Summary.Row == Row {
    var index = range.lowerBound
    while index < range.upperBound, !Summary.canBeOrigin(row(index)) { index &+= 1 }
    return index
  }

  /// The origin for windows that hold some of the rows from `start` to `end`, and later ones: the last of these rows
  /// that can be one, else the next that can.
  /// - Returns: `limit` where no row before it can.
  @inline(__always)
  fileprivate func originRow<Summary: WindowSummary>(
    _ start: Int, _ end: Int, before limit: Int, for summary: Summary.Type
  ) -> Int where Summary.Row == Row {
    lastOrigin(in: start...end, for: summary) ?? firstOrigin(in: end &+ 1..<limit, for: summary)
  }

  /// The last of some rows that can be an origin; nil where none can.
  @inline(__always)
  fileprivate func lastOrigin<Summary: WindowSummary>(in range: ClosedRange<Int>, for summary: Summary.Type) -> Int?
  where Summary.Row == Row {
    var index = range.upperBound
    while index >= range.lowerBound {
      if Summary.canBeOrigin(row(index)) { return index }
      index &-= 1
    }
    return nil
  }

  /// Puts the summary of the rows from `start + i` to `end` into `tails[i]`.
  /// - Returns: that of all of them, which is slow to read back from `tails` so soon.
  @inline(__always)
  fileprivate func summarize<Summary: WindowSummary>(
    from start: Int, to end: Int, origin: Row, into tails: UnsafeMutablePointer<Summary>
  ) -> Summary
  where Summary.Row == Row {
    var tail = Summary()
    // Counting down to zero is three times as fast here as counting down to `start`.
    var place = end &- start
    while place >= 0 {
      tail.prepend(row(start &+ place), at: start &+ place, origin: origin)
      tails[place] = tail
      place &-= 1
    }
    return tail
  }
}

/// The summaries of windows whose ends only move forward, in constant time per row.
///
/// Rows behind `turn` are summed up as they come. Those up to it were summed up backwards at once, one summary for
/// every possible beginning of the window. When the window leaves its origin behind, its rows become the next such
/// block.
struct SlidingWindow<Summary: WindowSummary>: ~Copyable {
  /// Of the rows from `tailsFrom + index` to `turn`.
  private var tailMemory = OwnedElements<Summary>(capacity: 1)
  private var tailCount = 1
  private var tailsFrom = 0
  /// The last beginning of a window for which there is a summary with an origin of its own.
  private var lastStart = 0
  private var head = Summary()
  /// Nil until a row can be one.
  private(set) var origin: Summary.Row?

  init() { tails.initialize(to: Summary()) }

  @inline(__always) private var tails: UnsafeMutablePointer<Summary> { tailMemory.base }

  /// The summary of the rows from `start` to `row`, whose turn it is.
  @inline(__always)
  mutating func step<Rows: WindowRows>(_ rows: Rows, _ row: Int, from start: Int) -> Summary
  where Rows.Row == Summary.Row {
    guard start <= lastStart else { return summarize(rows, row, start) }
    let value = rows.row(row)
    if origin == nil, Summary.canBeOrigin(value) { origin = value }
    head.append(value, at: row, origin: origin ?? value)
    return tails[start &- tailsFrom].joined(with: head)
  }

  @inline(never)
  private mutating func summarize<Rows: WindowRows>(_ rows: Rows, _ row: Int, _ start: Int) -> Summary
  where Rows.Row == Summary.Row {
    let originRow = rows.lastOrigin(in: start...row, for: Summary.self)
    origin = originRow.map { rows.row($0) }
    tailsFrom = start
    lastStart = originRow ?? row
    head = Summary()
    let length = row &- start &+ 1
    if tailCount < length {
      tailMemory = OwnedElements(capacity: length)
      tails.initialize(repeating: Summary(), count: length)
      tailCount = length
    }
    return rows.summarize(from: start, to: row, origin: origin ?? rows.row(row), into: tails)
  }
}

/// Slides a window over `count` rows and writes what `finish` makes of each summary, given the origin and the first row
/// of the window.
@inline(__always)
func slide<Rows: WindowRows, Result: WindowResult>(
  _ rows: Rows, count: Int, _ extent: WindowExtent, into output: UnsafeMutablePointer<Result.Output>, _ finish: Result
) throws where Rows.Row == Result.Summary.Row {
  guard count > 0 else { return }
  if let kind = Result.kernel, let column = rows.column,
    try WindowKernel(kind, values: column, results: output).slide(count: count, extent)
  {
    return
  }
  switch extent.kind {
  case .rows(let length) where length >= count:
    try slideGrowing(rows, count: count, extent, into: output, finish)
  case .rows(let length):
    try RowWindows.forEachMorsel(count, length, extent.threads) { morsel in
      slideRows(rows, morsel, length: length, extent, into: output, finish)
    }
  case .from(let starts):
    var window = SlidingWindow<Result.Summary>()
    let least = extent.least
    try starts.withUnsafeBufferPointer { starts in
      var row = 0
      while row < count {
        try Interruption.check(atRow: row)
        let start = starts[row]
        let summary = window.step(rows, row, from: start)
        output[row] = summary.count >= least ? finish.value(summary, window.origin ?? rows.row(row), start) : .null
        row &+= 1
      }
    }
  }
}

/// The summaries of windows that no row leaves. Of many rows every morsel is summed up by itself first, so that each
/// can begin with the sum of those before it. With two morsels that gives the same as going through them.
@inline(__always)
private func slideGrowing<Rows: WindowRows, Result: WindowResult>(
  _ rows: Rows, count: Int, _ extent: WindowExtent, into output: UnsafeMutablePointer<Result.Output>, _ finish: Result
) throws where Rows.Row == Result.Summary.Row {
  let origin = rows.row(min(rows.firstOrigin(in: 0..<count, for: Result.Summary.self), count - 1))
  guard RowWindows.morsels(count) > 2, extent.isCumulative else {
    grow(Result.Summary(), rows, 0..<count, extent, origin: origin, into: output, finish)
    return try Interruption.check()
  }
  var heads = [Result.Summary](repeating: Result.Summary(), count: RowWindows.morsels(count))
  try heads.withUnsafeMutableBufferPointer { heads in
    guard let heads = heads.baseAddress else { return }
    try RowWindows.forEachMorsel(count, 0, extent.threads) { morsel in
      var head = Result.Summary()
      for row in morsel { head.append(rows.row(row), at: row, origin: origin) }
      heads[RowWindows.morsels(morsel.lowerBound)] = head
    }
    var before = Result.Summary()
    for morsel in 0..<RowWindows.morsels(count) {
      let next = before.joined(with: heads[morsel])
      heads[morsel] = before
      before = next
    }
    try RowWindows.forEachMorsel(count, 0, extent.threads) { morsel in
      grow(heads[RowWindows.morsels(morsel.lowerBound)], rows, morsel, extent, origin: origin, into: output, finish)
    }
  }
}

/// The summaries of `head` and the rows of a morsel up to each.
@inline(__always)
private func grow<Rows: WindowRows, Result: WindowResult>(
  _ head: Result.Summary, _ rows: Rows, _ morsel: Range<Int>, _ extent: WindowExtent, origin: Rows.Row,
  into output: UnsafeMutablePointer<Result.Output>, _ finish: Result
) where Rows.Row == Result.Summary.Row {
  let least = extent.least
  let firstRow = extent.firstRow
  var head = head
  var row = morsel.lowerBound
  while row < morsel.upperBound {
    head.append(rows.row(row), at: row, origin: origin)
    output[row] = head.count >= least && row >= firstRow ? finish.value(head, origin, 0) : .null
    row &+= 1
  }
}

/// The summaries of windows of `length` rows for the rows of one morsel. The same as `SlidingWindow`, without a
/// question per row: the rows that share an origin are known before.
@inline(__always)
private func slideRows<Rows: WindowRows, Result: WindowResult>(
  _ rows: Rows, _ morsel: Range<Int>, length: Int, _ extent: WindowExtent,
  into output: UnsafeMutablePointer<Result.Output>, _ finish: Result
) where Rows.Row == Result.Summary.Row {
  let tails = UnsafeMutablePointer<Result.Summary>.allocate(capacity: length)
  defer { tails.deallocate() }
  tails.initialize(repeating: Result.Summary(), count: length)
  let least = extent.least
  let firstRow = extent.firstRow
  // The first window reaches back into the morsel before.
  let first = max(0, morsel.lowerBound - (length - 1))
  var originRow = rows.firstOrigin(in: first..<morsel.upperBound, for: Result.Summary.self)
  var origin = rows.row(min(originRow, morsel.upperBound - 1))
  var turn = first
  var head = Result.Summary()
  var row = first
  while row < morsel.lowerBound {
    head.append(rows.row(row), at: row, origin: origin)
    row &+= 1
  }
  while row < morsel.upperBound {
    let end = min(min(originRow, turn) + length, morsel.upperBound)
    while row < end {
      head.append(rows.row(row), at: row, origin: origin)
      let summary = tails[row &- turn].joined(with: head)
      output[row] =
        summary.count >= least && row >= firstRow ? finish.value(summary, origin, max(0, row &- length &+ 1)) : .null
      row &+= 1
    }
    if let kind = Result.momentKernel, let (x, y) = rows.doubles, row >= firstRow {
      let results = UnsafeMutableRawPointer(output).assumingMemoryBound(to: Double.self)
      row = weir_slide_moments(kind, x, y, row, morsel.upperBound, length, Double(least), results)
    }
    guard row < morsel.upperBound else { return }
    let start = row &- length &+ 1
    let limit = min(row + length, morsel.upperBound)
    originRow = rows.originRow(start, row, before: limit, for: Result.Summary.self)
    if originRow < limit { origin = rows.row(originRow) }
    let summary = rows.summarize(from: start, to: row, origin: origin, into: tails)
    output[row] = summary.count >= least && row >= firstRow ? finish.value(summary, origin, start) : .null
    turn = row
    head = Result.Summary()
    row &+= 1
  }
}

/// Windows of a number of rows.
enum RowWindows {
  /// Rows that one thread takes at a time. What is summed up depends on where a morsel begins, and so never on the
  /// number of threads.
  static let morselRows = 65_536
  /// The longest window that pays for starting afresh in every morsel.
  static let lengthMax = 8192

  /// How many morsels `count` rows are; for the first row of a morsel, how many come before it.
  @inline(__always)
  static func morsels(_ count: Int) -> Int { (count + morselRows - 1) / morselRows }

  @inline(__always)
  static func beginsMorsel(_ row: Int) -> Bool { row & (morselRows - 1) == 0 }

  /// How many rows come before the next morsel begins; 0 for the first row of one.
  @inline(__always)
  static func rowsUpToMorsel(from row: Int) -> Int { -row & (morselRows - 1) }

  /// Whether windows of `length` rows start afresh at `row`.
  @inline(__always)
  static func startsAfresh(at row: Int, _ length: Int) -> Bool { beginsMorsel(row) && row > 0 && length <= lengthMax }

  @inline(__always)
  static func forEachMorsel(_ count: Int, _ length: Int, _ threads: any Threads, _ body: (Range<Int>) -> Void) throws {
    guard count > morselRows, length <= lengthMax else {
      if count > 0 { body(0..<count) }
      return
    }
    let threads = count >= RowPieces.parallelRowsMin ? threads : SerialThreads()
    threads.perform(count: morsels(count)) { morsel in
      if !StopFlag.isRaised { body(morsel * morselRows..<min(count, (morsel + 1) * morselRows)) }
    }
    try Interruption.check()
  }
}
