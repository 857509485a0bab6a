import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The frames of a window: by counting rows, or by the values of the sort key. Threads may share it.
final class WindowFrames {
  private struct Edge {
    enum Kind { case unbounded, currentRow, rows, values }

    let kind: Kind
    /// Rows from the current one, negative before it.
    var rows = 0
    /// For each place the value that bounds its frame.
    var limits: [Int64] = []
  }

  private let countsRows: Bool
  private let isDescending: Bool
  private let rows: WindowPartitions
  private let peers: Peers
  private let start: Edge
  private let end: Edge
  /// The sort key in the order of the places, when frames go by its values.
  private let values: [Int64]

  /// - Parameter written: nil for frames up to the rows that are equal in order, which without an order are all.
  init(_ written: OverNode.FrameClause?, _ rows: WindowPartitions, _ frame: Frame) throws {
    let clause = written ?? OverNode.FrameClause(unit: .range, start: .unbounded, end: .currentRow)
    countsRows = clause.unit == .rows
    isDescending = rows.sortKey?.descending == true
    self.rows = rows
    var column: Vector?
    if clause.unit == .range, WindowFrames.hasNumber(clause) {
      guard let key = rows.sortKey, key.vector.rowType.category == .temporal || key.vector.rowType.category == .integral
      else {
        throw KernelError.type("`range` with a number needs one integer or temporal column in `order by`")
      }
      column = try rows.arranged(key.vector)
    }
    values = try column.map(WindowFrames.integers) ?? []
    peers = countsRows ? Peers() : try rows.peers()
    start = try WindowFrames.edge(clause.start, column, rows, frame)
    end = try WindowFrames.edge(clause.end, column, rows, frame)
  }

  private static func hasNumber(_ clause: OverNode.FrameClause) -> Bool {
    [clause.start, clause.end].contains { bound in
      switch bound {
      case .preceding, .following: true
      default: false
      }
    }
  }

  private static func integers(_ vector: Vector) throws -> [Int64] {
    let longs = try vector.cast(to: .long)
    return Array(UnsafeBufferPointer(start: longs.pointer(Int64.self), count: longs.count))
  }

  private static func edge(
    _ bound: OverNode.Bound, _ column: Vector?, _ rows: WindowPartitions, _ frame: Frame
  ) throws -> Edge {
    switch bound {
    case .unbounded: Edge(kind: .unbounded)
    case .currentRow: Edge(kind: .currentRow)
    case .preceding(let node): try edge(node, isPreceding: true, column, rows, frame)
    case .following(let node): try edge(node, isPreceding: false, column, rows, frame)
    }
  }

  private static func edge(
    _ node: Node, isPreceding: Bool, _ column: Vector?, _ rows: WindowPartitions, _ frame: Frame
  ) throws -> Edge {
    let distance: Cell = try node.eval(frame)
    guard let column else {
      guard distance.isScalar, distance.elementType.isIntegerLike, !distance.isNull else {
        throw KernelError.type("a frame of rows needs whole numbers")
      }
      let count = try Int(distance.asInt64())
      guard count >= 0, count < Int(Int32.max) else { throw KernelError.value("a frame must not have a negative size") }
      return Edge(kind: .rows, rows: isPreceding ? -count : count)
    }
    // Before in a descending order is larger.
    let isSmaller = isPreceding != (rows.sortKey?.descending ?? false)
    if let duration = distance.durationValue {
      return Edge(
        kind: .values, limits: try integers(try TimeSpan.moved(column, by: duration, sign: isSmaller ? -1 : 1)))
    }
    guard distance.isScalar, distance.elementType.isIntegerLike, !distance.isNull else {
      throw KernelError.type("a frame of a range needs an integer or a DURATION")
    }
    try NanosecondSpan(distance, of: column.type)?
      .report("a bound of `range`", column, at: node.span, in: frame.session)
    let step = try distance.asInt64()
    return Edge(kind: .values, limits: try integers(try TimeSpan.moved(column, by: isSmaller ? -step : step)))
  }

  /// The frames of the rows of some partitions, counted from the first of these rows.
  func ranges(ofPartitions partitions: Range<Int>, _ threads: any Threads) -> RowRanges {
    let offsets = rows.offsets
    let first = offsets[partitions.lowerBound]
    let count = offsets[partitions.upperBound] - first
    var ends: [Int] = []
    let starts = [Int].build(count) { starts in
      ends = .build(count) { ends in
        for index in partitions {
          let partition = offsets[index]..<offsets[index + 1]
          for place in partition {
            let range = range(place, in: partition)
            starts[place &- first] = range.lowerBound &- first
            ends[place &- first] = range.upperBound &- first
          }
        }
      }
    }
    return RowRanges(starts: starts, ends: ends, threads: threads)
  }

  @inline(__always)
  func range(_ place: Int, in partition: Range<Int>) -> Range<Int> {
    let first =
      switch start.kind {
      case .unbounded: partition.lowerBound
      case .currentRow: countsRows ? place : peers.start(place)
      case .rows: min(max(place + start.rows, partition.lowerBound), partition.upperBound)
      case .values: firstByValue(place, in: partition)
      }
    let last =
      switch end.kind {
      case .unbounded: partition.upperBound
      case .currentRow: countsRows ? place + 1 : peers.end(place)
      case .rows: min(max(place + end.rows + 1, partition.lowerBound), partition.upperBound)
      case .values: endByValue(place, in: partition)
      }
    return first..<max(first, last)
  }

  private func firstByValue(_ place: Int, in partition: Range<Int>) -> Int {
    guard !values[place].isNull else { return peers.start(place) }
    let limit = start.limits[place]
    return search(present(partition)) { isBefore(values[$0], limit) }
  }

  private func endByValue(_ place: Int, in partition: Range<Int>) -> Int {
    guard !values[place].isNull else { return peers.end(place) }
    let limit = end.limits[place]
    return search(present(partition)) { !isBefore(limit, values[$0]) }
  }

  private func isBefore(_ left: Int64, _ right: Int64) -> Bool { isDescending ? left > right : left < right }

  /// The places of a partition that have a key. Those without one are equal in order, and come first or last.
  private func present(_ partition: Range<Int>) -> Range<Int> {
    let (first, last) = (partition.lowerBound, partition.upperBound)
    if values[first].isNull { return peers.end(first)..<last }
    return values[last - 1].isNull ? first..<peers.start(last - 1) : partition
  }

  /// The first place of a range where `holds` does not hold.
  private func search(_ places: Range<Int>, _ holds: (Int) -> Bool) -> Int {
    var low = places.lowerBound
    var high = places.upperBound
    while low < high {
      let middle = (low + high) / 2
      if holds(middle) { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
