import CKernels
import WeirTables

/// A function of windows: which rows they have, and what it makes of their summary.
struct RunningResult<Result: WindowResult> {
  let extent: RunningExtent
  let finish: Result
}

/// The state of a function of windows: the same summaries as those of whole columns, row by row.
///
/// `SlidingWindow` describes how they are made. Here the rows of the window and their summaries lie in one ring. A
/// window of a number of rows fills it exactly: the row that comes takes the place of the one that leaves, and the
/// summary that its window needs is the next one.
struct RunningWindow<Result: WindowResult>: TimedState, ~Copyable {
  typealias Summary = Result.Summary

  private struct Place: BitwiseCopyable {
    var row = Summary.noRow
    /// Of the rows from this one to the last turn.
    var tail = Summary()
  }

  private var start = WindowStart()
  private var placeCount: Int32 = 0
  /// The place of the next row.
  private var next: Int32 = 0
  /// How many more rows may leave before the rows are summed up anew.
  private var leavingMax: Int32 = 0
  private var ring = OwnedElements<Place>(capacity: 0)
  /// Of the rows since the last turn.
  private var head = Summary()
  /// The first of these rows that can be one, or a row that cannot.
  private var origin = Summary.noRow

  init() {}

  @inline(__always) private var places: UnsafeMutablePointer<Place> { ring.base }

  var lastTime: Int64 { start.lastTime }

  @inline(__always)
  mutating func step(_ row: TimedRow<Summary.Row>, _ common: RunningResult<Result>) -> Result.Output {
    guard steadyRows(common.extent) > 0 else { return stepInFull(row, common) }
    places[Int(next)].row = row.value
    next = next &+ 1 == placeCount ? 0 : next &+ 1
    head.append(row.value, at: start.count, origin: origin)
    leavingMax &-= 1
    start.slide(by: 1)
    let summary = places[Int(next)].tail.joined(with: head)
    return summary.count >= common.extent.least ? common.finish.value(summary, origin, start.row) : .null
  }

  @inline(never)
  private mutating func stepInFull(_ row: TimedRow<Summary.Row>, _ common: RunningResult<Result>) -> Result.Output {
    if common.extent.isCumulative { return value(grow(row.value), common) }
    let before = start.length
    let number = start.advance(common.extent.kind, time: row.time, bound: row.bound)
    let length = start.length
    leavingMax &-= before &+ 1 &- length
    if length > placeCount { makeRoom(common.extent) }
    places[Int(next)].row = row.value
    next = next &+ 1 == placeCount ? 0 : next &+ 1
    let first = next >= length ? next &- length : next &- length &+ placeCount
    if RowWindows.beginsMorsel(number) { startAfresh(at: number, first, common.extent) }
    guard leavingMax >= 0 else { return value(summarize(from: first), common) }
    append(row.value, at: number)
    return value(places[Int(first)].tail.joined(with: head), common)
  }

  mutating func step<Rows: WindowRows>(
    _ rows: Rows, _ numbers: GroupRows, _ common: RunningResult<Result>,
    into output: UnsafeMutablePointer<Result.Output>
  ) where Rows.Row == TimedRow<Summary.Row> {
    var place = numbers.places.lowerBound
    while place < numbers.places.upperBound {
      let end = min(place &+ steadyRows(common.extent), numbers.places.upperBound)
      slide(rows, numbers, place..<end, common, into: output)
      guard end < numbers.places.upperBound else { return }
      let row = numbers.row(at: end)
      output[row] = stepInFull(rows.row(row), common)
      place = end &+ 1
    }
  }

  /// How many rows can come that each drive one out of a full window, and need no new sums.
  @inline(__always)
  private func steadyRows(_ extent: RunningExtent) -> Int {
    guard case .rows(let length) = extent.kind, Int(start.length) == length, length == Int(placeCount),
      start.count >= extent.firstRow, Summary.canBeOrigin(origin)
    else {
      return 0
    }
    return min(Int(leavingMax), RowWindows.rowsUpToMorsel(from: start.count))
  }

  /// Takes in rows as `step` does, with everything in the registers of the processor.
  /// - Precondition: `steadyRows` allows so many.
  @inline(__always)
  private mutating func slide<Rows: WindowRows>(
    _ rows: Rows, _ numbers: GroupRows, _ steady: Range<Int>, _ common: RunningResult<Result>,
    into output: UnsafeMutablePointer<Result.Output>
  ) where Rows.Row == TimedRow<Summary.Row> {
    let (places, last, origin, least) = (places, Int(placeCount) &- 1, origin, common.extent.least)
    var (head, next, first) = (head, Int(next), start.row)
    for place in steady {
      let row = numbers.row(at: place)
      let value = rows.row(row).value
      places[next].row = value
      next = next == last ? 0 : next &+ 1
      head.append(value, at: first &+ last &+ 1, origin: origin)
      first &+= 1
      let summary = places[next].tail.joined(with: head)
      output[row] = summary.count >= least ? common.finish.value(summary, origin, first) : .null
    }
    self.head = head
    self.next = Int32(truncatingIfNeeded: next)
    leavingMax &-= Int32(truncatingIfNeeded: steady.count)
    start.slide(by: steady.count)
  }

  @inline(__always)
  func prefetch() {
    weir_prefetch(places + Int(next))
    // The next row needs the summary behind its place, or all places.
    let (first, count) = leavingMax > 0 ? (next &+ 1 == placeCount ? 0 : next &+ 1, 1) : (0, min(placeCount, 16))
    let (start, size) = (UnsafeRawPointer(places + Int(first)), Int(count) &* MemoryLayout<Place>.stride)
    for offset in stride(from: 0, to: size, by: 64) { weir_prefetch(start + offset) }
    weir_prefetch(start + (size &- 1))
  }

  @inline(__always)
  private mutating func append(_ value: Summary.Row, at number: Int) {
    if !Summary.canBeOrigin(origin) { origin = value }
    head.append(value, at: number, origin: origin)
  }

  @inline(__always)
  private func value(_ summary: Summary, _ common: RunningResult<Result>) -> Result.Output {
    summary.count >= common.extent.least && start.count > common.extent.firstRow
      ? common.finish.value(summary, origin, start.row) : .null
  }

  /// The place behind another one.
  @inline(__always)
  private func place(_ distance: Int, behind first: Int32) -> UnsafeMutablePointer<Place> {
    let place = Int(first) &+ distance
    return places + (place < Int(placeCount) ? place : place &- Int(placeCount))
  }

  /// Sums up the rows of the window backwards, with the last one that can be an origin.
  /// - Returns: the summary of all of them.
  @inline(never)
  private mutating func summarize(from first: Int32) -> Summary {
    let last = Int(start.length) - 1
    var originPlace = last
    while originPlace > 0, !Summary.canBeOrigin(place(originPlace, behind: first).pointee.row) { originPlace &-= 1 }
    if !Summary.canBeOrigin(place(originPlace, behind: first).pointee.row) { originPlace = last }
    origin = place(originPlace, behind: first).pointee.row
    leavingMax = Int32(truncatingIfNeeded: originPlace)
    head = Summary()
    var tail = Summary()
    var distance = last
    while distance >= 0 {
      let place = place(distance, behind: first)
      tail.prepend(place.pointee.row, at: start.row &+ distance, origin: origin)
      place.pointee.tail = tail
      distance &-= 1
    }
    return tail
  }

  /// Begins anew where whole columns do, before the row `number` is summed up.
  private mutating func startAfresh(at number: Int, _ first: Int32, _ extent: RunningExtent) {
    guard case .rows(let length) = extent.kind, RowWindows.startsAfresh(at: number, length) else { return }
    leavingMax = 0
    head = Summary()
    origin = Summary.noRow
    places[Int(first)].tail = Summary()
    for distance in 0..<Int(start.length) - 1 {
      append(place(distance, behind: first).pointee.row, at: start.row + distance)
    }
  }

  /// The summary of all rows up to `row`, whose turn it is. Every morsel is summed up by itself too, as threads do it
  /// that share the rows of a whole column: the first place has the summary of the morsels before this one, the second
  /// that of this one alone.
  @inline(__always)
  private mutating func grow(_ row: Summary.Row) -> Summary {
    let number = start.count
    start.grow()
    if RowWindows.beginsMorsel(number) {
      if placeCount == 0 { resize(to: 2) }
      places[0].tail = places[0].tail.joined(with: places[1].tail)
      places[1].tail = Summary()
      head = places[0].tail
    }
    append(row, at: number)
    places[1].tail.append(row, at: number, origin: origin)
    return head
  }

  /// Makes room for another row. Windows of a number of rows never need more places than rows.
  @inline(never)
  private mutating func makeRoom(_ extent: RunningExtent) {
    let doubled = max(4, Int(placeCount) * 2)
    if case .rows(let length) = extent.kind { resize(to: min(doubled, length)) } else { resize(to: doubled) }
  }

  /// Gives the ring more places. The rows of the window come to stand from the first one on.
  private mutating func resize(to count: Int) {
    let longer = OwnedElements<Place>(capacity: count)
    longer.base.initialize(repeating: Place(), count: count)
    // All places are taken, or there is none yet.
    for distance in 0..<Int(placeCount) { longer.base[distance] = place(distance, behind: next).pointee }
    ring = longer
    next = placeCount
    placeCount = Int32(count)
  }

  func fits(_ common: RunningResult<Result>) -> Bool {
    start.fits(common.extent) && (start.count == 0 || common.extent.isCumulative == (start.length == .max))
  }

  func encode(into encoder: inout StateEncoder) {
    start.encode(into: &encoder)
    encoder.add(next)
    encoder.add(leavingMax)
    encoder.add(head)
    encoder.add(origin)
    encoder.add(contentsOf: Array(UnsafeBufferPointer(start: places, count: Int(placeCount))))
  }

  mutating func decode(from decoder: inout StateDecoder) throws {
    start = try WindowStart(from: &decoder)
    let next: Int32 = try decoder.value()
    leavingMax = try decoder.value()
    head = try decoder.value()
    origin = try decoder.value()
    let decoded = try decoder.elements(Place.self)
    let least = start.length == .max ? 2 : Int(start.length)
    let known = 0..<max(1, decoded.count)
    guard decoded.count >= least, known.contains(Int(next)), known.contains(Int(leavingMax)) else {
      throw RunningFunction.damaged
    }
    resize(to: decoded.count)
    self.next = next
    for (index, place) in decoded.enumerated() { places[index] = place }
  }
}

/// A row with its time, and the time up to which earlier rows have left its window; both 0 for windows of a number of
/// rows.
struct TimedRow<Value> {
  let value: Value
  var time: Int64 = 0
  var bound: Int64 = 0
}

struct TimedRows<Rows: ColumnRows>: WindowRows {
  private let rows: Rows
  private let times: UnsafePointer<Int64>?
  private let bounds: UnsafePointer<Int64>?

  /// - Parameter columns: converted ones; with `isTimed` the times and the bounds stand before them.
  init(_ columns: [Vector], isTimed: Bool) {
    rows = Rows(isTimed ? Array(columns[2...]) : columns)
    guard isTimed else {
      (times, bounds) = (nil, nil)
      return
    }
    let (first, second) = (columns[0], columns[1])
    times = UnsafePointer(first.pointer(Int64.self))
    bounds = UnsafePointer(second.pointer(Int64.self))
  }

  @inline(__always)
  func row(_ index: Int) -> TimedRow<Rows.Row> {
    guard let times, let bounds else { return TimedRow(value: rows.row(index)) }
    return TimedRow(value: rows.row(index), time: times[index], bound: bounds[index])
  }
}

/// A state that knows the time of its last row.
protocol TimedState: RunningState, ~Copyable {
  var lastTime: Int64 { get }
}

extension GroupStates where State: TimedState & ~Copyable {
  /// The time of a group's last row; null before the first.
  func lastTime(_ group: Int) -> Int64 { group < count ? states[group].lastTime : .null }
}

extension RunningFunction {
  /// A function of windows.
  /// - Parameters:
  ///   - columns: vectors of the types that are to come; the first has the times of windows of time.
  ///   - type: of the elements that `result` gives.
  static func windows<Rows: ColumnRows, Result: WindowResult>(
    _ result: Result, over rows: Rows.Type, _ extent: RunningExtent, like columns: [Vector], type: ElementType,
    finish: ((FixedVector) throws -> Vector)? = nil
  ) throws -> RunningFunction where Rows.Row == Result.Summary.Row {
    try timed(
      RunningWindow(), common: RunningResult(extent: extent, finish: result), over: rows, extent, like: columns,
      type: type, finish: finish)
  }

  /// A function whose states take rows with their times.
  static func timed<State: TimedState & ~Copyable, Rows: ColumnRows>(
    _ initial: @autoclosure @escaping () -> State, common: State.Common, over rows: Rows.Type, _ extent: RunningExtent,
    like columns: [Vector], type: ElementType,
    finish: ((FixedVector) throws -> Vector)? = nil
  ) throws -> RunningFunction where State.Row == TimedRow<Rows.Row> {
    // One call for windows of rows and of time: two would double the code of each function.
    let length: TimeLength? = if case .time(let length) = extent.kind { length } else { nil }
    return try states(
      of: initial(), common: common, like: columns, type: type,
      convert: { columns in
        guard let length else { return try Rows.converted(columns) }
        return [try columns[0].longs(), try TimeSpan.bounds(columns[0], length)]
          + (try Rows.converted(Array(columns.dropFirst())))
      },
      rows: { TimedRows<Rows>($0, isTimed: length != nil) },
      check: length == nil ? nil : { states, columns, groups in
        try checkTimes(columns[0], groups) { states.lastTime($0) }
      },
      finish: finish)
  }

  /// - Parameter last: the time of a group's last row, null before the first.
  /// - Throws: `.value` when the times of a group do not ascend, or one is null.
  static func checkTimes(_ times: Vector, _ groups: BatchGroups, last: (_ group: Int) throws -> Int64) throws {
    let own = try times.longs()
    for (index, group) in groups.groups.enumerated() {
      var before = try last(group)
      for place in groups.offsets[index]..<groups.offsets[index + 1] {
        let time = own.pointer(Int64.self)[groups.order?[place] ?? place]
        try TimeSpan.requireOrder(time, after: before)
        before = time
      }
    }
  }
}
