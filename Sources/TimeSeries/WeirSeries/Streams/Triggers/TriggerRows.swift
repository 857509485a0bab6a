import WeirHost
import WeirTables

/// The rows that a statement has added to the table of a trigger, with the partition of each.
struct TriggerRows {
  private(set) var rows: SeriesSource.Rows
  private(set) var ticks: [Int64]
  private(set) var partitions: [Int32]
  /// By row: whether it passes `pre_filter`. Nil without a filter, and before `applyFilter`.
  private(set) var isCounted: [Bool]?

  init(_ rows: SeriesSource.Rows, partitions: [Int32]) {
    self.rows = rows
    self.partitions = partitions
    ticks = rows.ticks
  }

  /// - Parameter now: in ticks.
  mutating func applyFilter(_ filter: VectorExpression, now: Int64) throws {
    guard rows.count > 0 else { return }
    var flags = [Bool](repeating: false, count: rows.count)
    for row in try filter.trueRows(in: rows.batch(now: now)) { flags[row] = true }
    isCounted = flags
  }

  /// The rows that pass the filter.
  func counted() throws -> TriggerRows {
    guard let isCounted else { return self }
    return try subset(ticks.indices.filter { isCounted[$0] })
  }

  func excluding(_ others: Set<Int>) throws -> TriggerRows {
    others.isEmpty ? self : try subset(ticks.indices.filter { !others.contains(Int(partitions[$0])) })
  }

  private func subset(_ indices: [Int]) throws -> TriggerRows {
    guard indices.count < ticks.count else { return self }
    var kept = self
    try kept.rows.keep(indices)
    kept.ticks = indices.map { ticks[$0] }
    kept.partitions = indices.map { partitions[$0] }
    kept.isCounted = isCounted.map { flags in indices.map { flags[$0] } }
    return kept
  }

  /// The ascending indices of the rows, by partition.
  /// - Parameter wanted: nil for all partitions.
  func indices(of wanted: Set<Int>? = nil) throws -> [Int: ArraySlice<Int>] {
    guard wanted?.isEmpty != true else { return [:] }
    var order = ticks.indices.filter { wanted?.contains(Int(partitions[$0])) != false }
    let numbers = try FixedVector(words: order.map { Word(partitions[$0]) })
    if let sorted = try PartitionOrder.sorting(by: [numbers], SerialThreads()) { order = sorted.map { order[$0] } }
    var (found, first): ([Int: ArraySlice<Int>], Int) = ([:], 0)
    for (index, row) in order.enumerated()
    where index + 1 == order.count || partitions[order[index + 1]] != partitions[row] {
      found[Int(partitions[row])] = order[first...index]
      first = index + 1
    }
    return found
  }
}
