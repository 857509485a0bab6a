import WeirTables

/// The extent of the windows of an incremental function.
package struct RunningExtent: Sendable {
  enum Kind {
    /// The last `length` rows, the current one included; `.max` for all.
    case rows(length: Int)
    /// The rows later than the current time less a length.
    case time(TimeLength)
  }

  let kind: Kind
  /// The rows of a group before this one have no result.
  let firstRow: Int
  /// Windows with fewer values have no result.
  let least: Int

  /// - Precondition: `extent` has windows of a fixed number of rows.
  package init(_ extent: WindowExtent) {
    guard case .rows(let length) = extent.kind else {
      preconditionFailure("windows with given starts know their rows beforehand")
    }
    self.init(.rows(length: length), firstRow: extent.firstRow, least: extent.least)
  }

  package init(_ length: TimeLength) { self.init(.time(length), firstRow: 0, least: 1) }

  private init(_ kind: Kind, firstRow: Int, least: Int) {
    self.kind = kind
    self.firstRow = firstRow
    self.least = least
  }

  /// Whether no row ever leaves the window.
  var isCumulative: Bool {
    if case .rows(.max) = kind { return true }
    return false
  }

  /// The same windows, with a result for every row.
  var fromFirstRow: RunningExtent { RunningExtent(kind, firstRow: 0, least: 0) }
}

/// The window of each row. It holds as little as it can, because it is a part of many states.
struct WindowStart: ~Copyable {
  /// The times of the rows in the window; nil for windows of a number of rows.
  private var times: UnsafeMutablePointer<RecentRows<Int64>>?
  /// How many rows there were.
  private(set) var count = 0
  /// How many rows the last window had; `.max` where no row ever leaves it.
  private(set) var length: Int32 = 0

  /// The first row of the last window.
  @inline(__always)
  var row: Int { length == .max ? 0 : count &- Int(length) }

  /// The time of the last row; null before the first.
  var lastTime: Int64 { times?.pointee.last ?? .null }

  init() {}

  deinit {
    times?.deinitialize(count: 1)
    times?.deallocate()
  }

  /// Goes on to the next row.
  /// - Parameters: `time` and `bound` as `TimedRow` has them.
  /// - Returns: its number.
  @inline(__always)
  mutating func advance(_ kind: RunningExtent.Kind, time: Int64, bound: Int64) -> Int {
    switch kind {
    case .rows(let most): if Int(length) < most, length < .max { length &+= 1 }
    case .time: advance(to: time, bound: bound)
    }
    count &+= 1
    return count &- 1
  }

  /// Goes on to the next row where no row leaves the window.
  @inline(__always)
  mutating func grow() {
    length = .max
    count &+= 1
  }

  /// Goes on by some rows, each of which drives one out of the window.
  @inline(__always)
  mutating func slide(by rowCount: Int) { count &+= rowCount }

  @inline(never)
  private mutating func advance(to time: Int64, bound: Int64) {
    let times = timesOfWindow()
    times.pointee.append(time)
    var row = self.row
    while times.pointee[row] <= bound { row &+= 1 }
    times.pointee.forget(before: row)
    length = Int32(count &- row &+ 1)
  }

  private mutating func timesOfWindow() -> UnsafeMutablePointer<RecentRows<Int64>> {
    if let times { return times }
    let made = UnsafeMutablePointer<RecentRows<Int64>>.allocate(capacity: 1)
    made.initialize(to: RecentRows())
    times = made
    return made
  }

  /// Whether windows of this extent can follow.
  func fits(_ extent: RunningExtent) -> Bool {
    guard count > 0 else { return true }
    guard case .rows(let most) = extent.kind else { return times != nil }
    return times == nil && (extent.isCumulative ? row == 0 : length <= most && length != .max)
  }

  func encode(into encoder: inout StateEncoder) {
    encoder.add(count)
    encoder.add(length)
    encoder.add(times != nil)
    times?.pointee.encode(into: &encoder)
  }

  init(from decoder: inout StateDecoder) throws {
    count = try decoder.value()
    length = try decoder.value()
    guard length >= 0, length == .max || length <= count else { throw RunningFunction.damaged }
    if try decoder.value(Bool.self) { timesOfWindow().pointee = try RecentRows(from: &decoder) }
  }
}

/// The last rows of a group by their number: a ring buffer, which grows to the most rows that are needed at once.
struct RecentRows<Row: BitwiseCopyable>: ~Copyable {
  /// Nil before the first row.
  private var ring: UnsafeMutablePointer<Row>?
  /// The length of the ring less one; the length is a power of two. -1 for an empty ring.
  private var mask = -1
  /// The rows from `first` to before `end` are there.
  private var first = 0
  private var end = 0

  init() {}

  deinit { ring?.deallocate() }

  @inline(__always)
  mutating func append(_ row: Row) {
    if end &- first > mask { grow() }
    ring.unsafelyUnwrapped[end & mask] = row
    end &+= 1
  }

  /// Doubles the length of the ring.
  @inline(never)
  private mutating func grow() {
    let length = max(4, (mask + 1) * 2)
    let longer = UnsafeMutablePointer<Row>.allocate(capacity: length)
    for number in first..<end { (longer + (number & (length - 1))).initialize(to: self[number]) }
    ring?.deallocate()
    (ring, mask) = (longer, length - 1)
  }

  @inline(__always)
  subscript(number: Int) -> Row { ring.unsafelyUnwrapped[number & mask] }

  var numbers: Range<Int> { first..<end }
  var all: [Row] { (first..<end).map { self[$0] } }
  var last: Row? { end > first ? self[end - 1] : nil }

  /// Lets later rows take the memory of the rows before `number`.
  @inline(__always)
  mutating func forget(before number: Int) { first = number }

  /// The rows, valid until the next one is appended.
  /// - Precondition: there is a row.
  @inline(__always)
  var numbered: NumberedRows<Row> { NumberedRows(ring: ring.unsafelyUnwrapped, mask: mask) }

  func encode(into encoder: inout StateEncoder) {
    encoder.add(first)
    encoder.add(contentsOf: all)
  }

  init(from decoder: inout StateDecoder) throws {
    self.init()
    first = try decoder.value()
    end = first
    guard first >= 0 else { throw RunningFunction.damaged }
    for row in try decoder.elements(Row.self) { append(row) }
  }
}

struct NumberedRows<Row>: WindowRows {
  fileprivate let ring: UnsafePointer<Row>
  fileprivate let mask: Int

  @inline(__always) func row(_ index: Int) -> Row { ring[index & mask] }
}
