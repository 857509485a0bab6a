import WeirRuntime
import WeirTables

/// Metrics without incremental states: keeps the rows of all slots in use, and runs a query over them.
final class RowSlots: SlotMetrics {
  let samples: [Vector]
  var plainColumns: [Int]? { Array(columns.indices) }
  let canTakeBack = true
  let formerCollisions: [String]
  private let query: RowQuery
  private let names: [String]
  /// The kept rows. Some of them are spare: their slot was cleared.
  private var columns: [Vector]
  /// The slot of each kept row; 0 for a spare row.
  private var slots: [Int32] = []
  /// For each kept row the previous row of its slot; -1 for the first.
  private var previous: [Int32] = []
  /// The last row of each slot; -1 for an empty slot.
  private var last: [Int32] = []
  private var spareCount = 0
  private let spareRowsMax: Int
  private var batch: TableSnapshot?
  /// How many rows were kept when the batch began.
  private var countBefore = 0

  /// The grouping column of the query. Its name cannot occur in a script.
  private static let groupName = "\u{1}group"

  /// - Parameter spareRowsMax: spare rows are dropped when there are more than this, and more than half of all rows.
  init(
    _ metrics: [CodeObject], over shape: TableSnapshot, spareRowsMax: Int, formerCollisions: [String],
    author: SessionContext
  ) throws {
    self.formerCollisions = formerCollisions
    self.spareRowsMax = spareRowsMax
    names = shape.names + [RowSlots.groupName]
    columns = try shape.columns.map { try $0.emptyLike(capacity: 0) }
    let groups = try Vector.empty(.int)
    let rows = TableSnapshot(differentNames: names, columns: columns + [groups])
    query = try RowQuery(metrics, over: rows, groupedBy: [RowSlots.groupName], author: author)
    samples = Array(try query.samples().dropFirst())
  }

  func reserve(_ count: Int) {
    if count > last.count { last += Array(repeating: -1, count: max(count, last.count * 2) - last.count) }
  }

  // MARK: Rows

  func begin(_ rows: TableSnapshot) throws {
    if spareCount > spareRowsMax, spareCount * 2 > slots.count { try dropSpareRows() }
    batch = rows
    countBefore = slots.count
  }

  func add(_ rows: Range<Int>, to slots: UnsafePointer<Int32>) throws {
    guard let batch else { preconditionFailure("no batch was begun") }
    for (column, values) in zip(columns, batch.columns) {
      try column.append(contentsOf: rows.count == values.count ? values : values.slice(rows.lowerBound, rows.count))
    }
    for index in 0..<rows.count {
      let slot = Int(slots[index])
      self.slots.append(slots[index])
      previous.append(slot == 0 ? -1 : last[slot])
      if slot == 0 { spareCount += 1 } else { last[slot] = Int32(self.slots.count - 1) }
    }
  }

  func takeBack() {
    for row in (countBefore..<slots.count).reversed() where slots[row] != 0 {
      last[Int(slots[row])] = previous[row]
      slots[row] = 0
      spareCount += 1
    }
  }

  func end() {
    batch = nil
    countBefore = slots.count
  }

  func clear(_ cleared: [Int32]) {
    for slot in cleared {
      forEachRow(of: Int(slot)) { row in
        slots[row] = 0
        spareCount += 1
      }
      last[Int(slot)] = -1
    }
  }

  /// From the last to the first.
  private func forEachRow(of slot: Int, _ body: (Int) -> Void) {
    var row = Int(last[slot])
    while row >= 0 {
      body(row)
      row = Int(previous[row])
    }
  }

  private func dropSpareRows() throws {
    let kept = slots.indices.filter { slots[$0] != 0 }
    let columns = try self.columns.map { try $0.gather(kept) }
    self.columns = columns
    slots = kept.map { slots[$0] }
    for slot in last.indices { last[slot] = -1 }
    previous.removeAll(keepingCapacity: true)
    for (row, slot) in slots.enumerated() {
      previous.append(last[Int(slot)])
      last[Int(slot)] = Int32(row)
    }
    spareCount = 0
  }

  func encode(slotCount: Int) throws -> [Vector] {
    try dropSpareRows()
    let slots = try FixedVector(.int, count: slots.count)
    for (row, slot) in self.slots.enumerated() { slots.pointer(Int32.self)[row] = slot }
    return [slots] + columns
  }

  func decode(_ columns: [Vector], slotCount: Int) throws {
    guard let slots = columns.first, slots.type == .int, columns.count == self.columns.count + 1,
      zip(columns.dropFirst(), self.columns).allSatisfy({ $0.type == $1.type && $0.count == slots.count })
    else { throw RunningFunction.damaged }
    self.slots = (0..<slots.count).map { slots.pointer(Int32.self)[$0] }
    guard self.slots.allSatisfy({ (0..<Int32(slotCount)).contains($0) }) else { throw RunningFunction.damaged }
    reserve(slotCount)
    self.columns = Array(columns.dropFirst())
    try dropSpareRows()
    countBefore = self.slots.count
  }

  // MARK: Values

  func values(_ runs: SlotRuns) throws -> [Vector] {
    var rows: [Int] = []
    var places: [Int] = []
    var groupCount = 0
    let groups = try FixedVector(.int, count: 0)
    for index in 0..<runs.count {
      let start = rows.count
      for slot in runs.slots[runs.starts[index]..<runs.ends[index]].reversed() {
        forEachRow(of: Int(slot)) { rows.append($0) }
      }
      rows[start...].reverse()
      try groups.extend(rows.count - start).assumingMemoryBound(to: Int32.self)
        .update(repeating: Int32(index), count: rows.count - start)
      places.append(rows.count > start ? groupCount : -1)
      if rows.count > start { groupCount += 1 }
    }
    guard groupCount > 0 else { return try samples.map { try $0.nulls(runs.count) } }
    let columns = try columns.map { try $0.gather(rows) }
    let result = try query.run(TableSnapshot(differentNames: names, columns: columns + [groups]))
    let values = Array(result.columns.dropFirst())
    return groupCount == runs.count ? values : try values.map { try $0.gather(places) }
  }
}
