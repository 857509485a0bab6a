/// The window join `wj`: for each left row, the right rows of the same key whose times lie in a window around the left
/// row's time.
package struct WindowJoin {
  /// Right rows, sorted by key and time.
  package let rows: [Int]
  /// For each left row the start of its window in `rows`; `ends` has the end.
  package private(set) var starts: [Int] = []
  package private(set) var ends: [Int] = []

  /// The window of a left row.
  package enum Window {
    /// From the time of the previous left row with the same key, inclusive, to its own time, exclusive.
    case sincePrevious
    /// A fixed span around the left row's time, both ends inclusive.
    case span(from: Edge, to: Edge)
  }

  /// One end of a window, relative to the left row's time.
  package enum Edge {
    case units(Int64)
    case duration(Duration)

    /// The edge at each moment.
    fileprivate func moved(_ moments: Vector) throws -> FixedVector {
      switch self {
      case .duration(let duration): try TimeSpan.moved(moments, by: duration)
      case .units(let units): try TimeSpan.moved(moments, by: units)
      }
    }
  }

  /// - Parameters:
  ///   - left: the last key column: integers or temporal values.
  ///   - right: likewise.
  ///   - isPrevailing: a window begins with the last row that is not later than its start.
  /// - Throws: `.type` for other column types, `.value` for a duration that the type does not support.
  package init(_ keys: JoinKeys, left: Vector, right: Vector, window: Window, isPrevailing: Bool) throws {
    for vector in [left, right] where vector.type.category != .temporal && vector.type.category != .integral {
      throw KernelError.type(
        "the last key of a window join must be an integer or temporal column, got \(vector.type.name)")
    }
    let moments = try JoinKeys.stacked(left, right)
    let leftMoments = moments.slice(0, left.count)
    let later = try moments.slice(left.count, right.count).longs()
    var buckets = try KeyBuckets(keys.right, count: keys.rightCount, keyCount: keys.keyCount)
    let arranged = try withExtendedLifetime(later) { try buckets.sort(by: later.pointer(Int64.self)) }
    rows = buckets.rows
    try arranged.withUnsafeBufferPointer { arranged in
      switch window {
      case .sincePrevious: findSincePrevious(keys, buckets, arranged, try leftMoments.longs())
      case .span(let from, let to):
        try find(keys, buckets, arranged, try from.moved(leftMoments), try to.moved(leftMoments), isPrevailing)
      }
    }
  }

  private mutating func find(
    _ keys: JoinKeys, _ buckets: KeyBuckets, _ moments: UnsafeBufferPointer<Int64>, _ from: FixedVector,
    _ to: FixedVector, _ isPrevailing: Bool
  ) throws {
    var begins = MomentCursors(moments, buckets.offsets)
    var finishes = MomentCursors(moments, buckets.offsets)
    let (first, last) = (from.pointer(Int64.self), to.pointer(Int64.self))
    starts.reserveCapacity(keys.leftCount)
    ends.reserveCapacity(keys.leftCount)
    for row in 0..<keys.leftCount {
      try Interruption.check(atRow: row)
      let key = Int(keys.left[row])
      let start =
        isPrevailing
        ? max(buckets.offsets[key], begins.end(of: key, through: first[row]) - 1)
        : begins.start(of: key, from: first[row])
      starts.append(start)
      ends.append(max(start, finishes.end(of: key, through: last[row])))
    }
  }

  private mutating func findSincePrevious(
    _ keys: JoinKeys, _ buckets: KeyBuckets, _ moments: UnsafeBufferPointer<Int64>, _ left: FixedVector
  ) {
    var cursors = MomentCursors(moments, buckets.offsets)
    let own = left.pointer(Int64.self)
    var starts = [Int](repeating: 0, count: keys.leftCount)
    var ends = starts
    var previousEnds = Array(buckets.offsets.dropLast())
    for row in 0..<keys.leftCount {
      let key = Int(keys.left[row])
      let end = cursors.start(of: key, from: own[row])
      starts[row] = min(previousEnds[key], end)
      ends[row] = end
      previousEnds[key] = end
    }
    self.starts = starts
    self.ends = ends
  }
}
