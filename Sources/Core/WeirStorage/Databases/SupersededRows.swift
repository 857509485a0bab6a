import WeirTables

/// The stored rows of a partition that a delta has replaced or deleted.
///
/// A position counts the stored rows of all segments, from the first segment on.
struct SupersededRows: Sendable {
  private let segments: [DatabaseSegment]
  /// Ascending.
  private let superseded: Vector
  /// The position of the first row of each segment.
  private let starts: [Int]

  /// - Returns: nil for a partition without deltas.
  /// - Throws: `.io` for a missing or damaged file of slots.
  init?(_ partition: DatabasePartition) throws {
    guard partition.hasDeltas else { return nil }
    let segments = partition.segments
    let starts = segments.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.rowCount) }
    self.segments = segments
    self.starts = starts
    superseded = try partition.derived.column([DatabaseSegment.slotsColumn]) { try Self.find(in: segments, starts) }
  }

  /// Each slot of a delta supersedes one row: the previous version in that slot.
  private static func find(in segments: [DatabaseSegment], _ starts: [Int]) throws -> Vector {
    let slots = try Vector.concatenated(try segments.map { try $0.allSlots() })
    defer { withExtendedLifetime(slots) {} }
    // No later delta names a deleted slot, so the positions that stand for those are never read.
    let positions: [Int] = segments.indices.flatMap { (number: Int) -> Range<Int> in
      let count: Int = segments[number].replacingCount + segments[number].deletedCount
      return starts[number]..<starts[number] + count
    }
    let ends = segments.reduce(into: [Int]()) { $0.append(($0.last ?? 0) + $1.addedCount) }
    var found: [Int] = []
    var previous: Int?
    for index in try SortKernel.order(keys: [SortKey(slots)]) {
      let slot = slots.positions[index]
      let segment = ends.partitionPoint(where: { $0 <= slot })
      guard slot >= 0, segment < segments.count else {
        throw KernelError(.io, "a delta does not belong to its table: there is no row \(slot)")
      }
      if let previous, slots.positions[previous] == slot {
        found.append(positions[previous])
      } else {
        found.append(starts[segment + 1] - (ends[segment] - slot))
      }
      previous = index
    }
    return try SortKernel.sorted(try Vector.positions(found))
  }

  /// The number of superseded rows among some rows of a segment.
  func count(in rows: Range<Int>, of segment: Int) -> Int {
    superseded.rank(of: starts[segment] + rows.upperBound)
      - superseded.rank(of: starts[segment] + rows.lowerBound)
  }

  /// Returns the current rows among the chosen ones, in the order of their slots, as indices into the chosen rows.
  /// - Parameter chosen: for each segment the rows that are read.
  func currentRows(among chosen: [[Range<Int>]]) throws -> [Int] {
    var replacing: [Int] = []
    var slots: [Int] = []
    let own = try segments.map { try $0.slots() }
    try forEachRun(in: chosen) { segment, rows, first in
      for row in rows.clamped(to: 0..<segments[segment].replacingCount) {
        replacing.append(first + row - rows.lowerBound)
        slots.append(own[segment].positions[row])
      }
    }
    withExtendedLifetime(own) {}
    var pending = try SortKernel.order(keys: [SortKey(try Vector.positions(slots))])[...]
    let firstSlots = segments.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.addedCount) }
    let chosenCount = chosen.joined().reduce(0) { $0 + $1.count }
    try BufferPool.checkRoom(rowNumbers: chosenCount)
    var current: [Int] = []
    current.reserveCapacity(chosenCount)
    // The slots of added rows ascend. A replacing row has the slot of a superseded one, which is in no run.
    try forEachRun(in: chosen) { segment, rows, first in
      let added = rows.clamped(to: segments[segment].replacingCount..<segments[segment].rowCount)
      guard !added.isEmpty else { return }
      let slot = firstSlots[segment] + added.lowerBound - segments[segment].replacingCount
      while let next = pending.first, slots[next] < slot { current.append(replacing[pending.removeFirst()]) }
      current += first + added.lowerBound - rows.lowerBound..<first + added.upperBound - rows.lowerBound
    }
    current += pending.map { replacing[$0] }
    return current
  }

  /// Whether the current rows are in the order of their slots, because no delta replaces a row.
  var keepsOrder: Bool { segments.allSatisfy { $0.replacingCount == 0 } }

  /// The superseded rows among the chosen ones, as indices into the chosen rows.
  func rows(among chosen: [[Range<Int>]]) -> DeletedRows {
    defer { withExtendedLifetime(superseded) {} }
    var rows: [Int] = []
    var count: Int = 0
    for (segment, ranges) in chosen.enumerated() {
      for range in ranges {
        let first: Int = starts[segment] + range.lowerBound
        let own: Range<Int> = superseded.rank(of: first)..<superseded.rank(of: first + range.count)
        for position in superseded.positions[own] { rows.append(position - first + count) }
        count += range.count
      }
    }
    return DeletedRows(rows)
  }

  /// Calls `body` for each run of chosen rows that are not superseded, with the index of its first row among them.
  @inline(never)
  private func forEachRun(
    in chosen: [[Range<Int>]], _ body: (_ segment: Int, _ rows: Range<Int>, _ first: Int) -> Void
  ) throws {
    defer { withExtendedLifetime(superseded) {} }
    var count = 0
    for (segment, ranges) in chosen.enumerated() {
      for range in ranges {
        try Interruption.check()
        let start = starts[segment]
        let gaps = superseded.rank(of: start + range.lowerBound)..<superseded.rank(of: start + range.upperBound)
        var next = range.lowerBound
        for gap in superseded.positions[gaps] {
          body(segment, next..<gap - start, count + next - range.lowerBound)
          next = gap - start + 1
        }
        body(segment, next..<range.upperBound, count + next - range.lowerBound)
        count += range.count
      }
    }
  }
}
