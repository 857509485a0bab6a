import WeirHost
import WeirTables

/// The expired rows of a store that streams still need, as ranges of stored times. Queries do not see them.
struct RetainedTimes {
  private var ofAllTables: [ClosedRange<Int64>] = []
  private var byTable: [Int: [ClosedRange<Int64>]] = [:]

  var isEmpty: Bool { ofAllTables.isEmpty && byTable.isEmpty }

  /// - Parameter tables: ordinals; nil for all tables.
  mutating func add(_ ticks: ClosedRange<Int64>, of tables: [Int]?, _ precision: TimePrecision) {
    guard ticks.upperBound >= 0, ticks.lowerBound <= precision.ticksMax else { return }
    let last = ticks.upperBound >= precision.ticksMax ? .max : precision.stored(ticks.upperBound + 1) - 1
    let times = precision.stored(max(0, ticks.lowerBound))...last
    guard let tables else { return Self.insert(times, into: &ofAllTables) }
    for table in tables { Self.insert(times, into: &byTable[table, default: []]) }
  }

  /// The retained times of a table, ascending and disjoint.
  func ranges(of table: Int) -> [ClosedRange<Int64>] {
    var ranges = ofAllTables
    for times in byTable[table] ?? [] { Self.insert(times, into: &ranges) }
    return ranges
  }

  /// The times of a table before `end` that are not retained, ascending and disjoint.
  func gaps(of table: Int, before end: Int64) -> [ClosedRange<Int64>] {
    var gaps: [ClosedRange<Int64>] = []
    var first = Int64.min
    for times in ranges(of: table) where times.lowerBound < end {
      if first < times.lowerBound { gaps.append(first...times.lowerBound - 1) }
      first = min(times.upperBound, end - 1) + 1
    }
    return first < end ? gaps + [first...end - 1] : gaps
  }

  func overlaps(_ times: ClosedRange<Int64>) -> Bool {
    ofAllTables.contains { $0.overlaps(times) } || byTable.values.joined().contains { $0.overlaps(times) }
  }

  private static func insert(_ times: ClosedRange<Int64>, into ranges: inout [ClosedRange<Int64>]) {
    let first = ranges.partitionPoint(where: { $0.upperBound < times.lowerBound })
    let end = ranges.partitionPoint(where: { $0.lowerBound <= times.upperBound })
    guard first < end else { return ranges.insert(times, at: first) }
    let low = min(times.lowerBound, ranges[first].lowerBound)
    let high = max(times.upperBound, ranges[end - 1].upperBound)
    ranges.replaceSubrange(first..<end, with: [low...high])
  }
}

/// The keys of the expired rows of one table that queries see.
struct ShownKeys {
  var times = SortedTimes()
  /// Empty where the time alone is the key.
  var compositeKeys: Set<RowKey> = []

  func contains(_ key: RowKey) -> Bool {
    compositeKeys.isEmpty ? times.contains(key.time) : compositeKeys.contains(key)
  }
}

// Queries leave out expired rows at once, and a flush removes them. All times are stored ones.
extension RowStore {
  /// Whether a segment or the head may have a row before a time.
  func hasRows(before time: Int64) -> Bool {
    guard time > .min else { return false }
    return segments.contains { $0.times.lowerBound < time } || hasHeadRows(before: time)
  }

  func hasHeadRows(before time: Int64) -> Bool {
    let column = columns[0]
    return withExtendedLifetime(column) {
      UnsafeBufferPointer(start: column.pointer(Int64.self), count: count).contains { $0 < time }
    }
  }

  /// Lets queries see some rows of the head although they have expired.
  /// - Returns: whether one of the rows is before `end`. Only those are noted.
  func showExpired(_ rows: Range<Int>, before end: Int64) -> Bool {
    let column = columns[0]
    let times = column.pointer(Int64.self)
    var found: [Int: [Int64]] = [:]
    for row in rows where times[row] < end {
      let table = isFamily ? Int(owners[row]) : 0
      found[table, default: []].append(times[row])
      if hasSecondKey { shownExpiredRows[table, default: ShownKeys()].compositeKeys.insert(key(of: row)) }
    }
    for (table, own) in found { shownExpiredRows[table, default: ShownKeys()].times.formUnion(own) }
    return withExtendedLifetime(column) { !found.isEmpty }
  }

  /// Removes the segments that end before a time. One with retained rows stays, and loses its other rows.
  func removeExpiredSegments(before end: Int64, keeping retained: RetainedTimes) throws {
    segments.removeAll { $0.times.upperBound < end && !retained.overlaps($0.times) }
    try markExpiredRows(before: end, keeping: retained) { $0.times.upperBound < end }
  }

  /// Marks the rows of some segments as dead that lie before a time and are not retained.
  func markExpiredRows(before end: Int64, keeping retained: RetainedTimes, in isChosen: (SegmentView) -> Bool) throws {
    for place in segments.indices where segments[place].times.lowerBound < end && isChosen(segments[place]) {
      do {
        try segments[place].markDead { retained.gaps(of: $0, before: end) }
      } catch let error as KernelError where error.isOfUnreadableFile {
        // A damaged segment must not keep new rows from being written. The stream that needs it reports it.
        continue
      }
    }
    segments.removeAll { $0.liveCount == 0 }
  }

  /// Adds the rows of the head that a table keeps at a flush to a selection, in the order of their keys.
  func selectKept(_ table: Int, from first: Int64, _ retained: RetainedTimes, into selection: inout RowNumbers) {
    for times in retained.ranges(of: table) where times.lowerBound < first {
      select(table, times.lowerBound...min(times.upperBound, first - 1), into: &selection)
    }
    select(table, first ... .max, into: &selection)
  }
}

extension SegmentView {
  /// Marks the rows as dead that lie in some ranges of stored times.
  /// - Parameter times: gives the ranges of a table, ascending and disjoint.
  mutating func markDead(at times: (_ table: Int) -> [ClosedRange<Int64>]) throws {
    let index = try segment.index()
    var cursor = SegmentIndex.Cursor(index)
    var dead: [Range<Int>] = []
    for run in index.runs {
      for range in times(run.table) where range.overlaps(run.times) {
        dead += liveRows(in: try cursor.rows(of: run, in: range))
      }
    }
    markDead(dead)
  }
}
