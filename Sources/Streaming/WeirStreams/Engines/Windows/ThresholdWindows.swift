import WeirTables

/// Windows that end with the row at which the sum of a column reaches another multiple of a threshold.
final class ThresholdWindows: GroupWindows {
  /// What results show of a window.
  struct End {
    /// The time of its last row.
    let time: Int64
    /// The multiple of the threshold at which it ends.
    let bound: Double
    /// The sum of the column over all rows of the group so far.
    let total: Double
  }

  private let threshold: Double
  private let totals = PlainMemory<Double>()
  /// The sums before the changes of this batch.
  private var formerTotals: [(id: Int, total: Double)] = []
  /// One for each of the windows in `closed`.
  private(set) var ends: [End] = []

  init(threshold: Double, canTakeBack: Bool) {
    self.threshold = threshold
    super.init(updates: nil, canTakeBack: canTakeBack)
  }

  /// How many multiples of the threshold the sum of a group has reached.
  private func reached(_ id: Int) -> Double { (totals[id] / threshold).rounded(.down) }

  private func setTotal(of id: Int, _ total: Double) {
    formerTotals.append((id, totals[id]))
    totals[id] = total
  }

  // MARK: Rows

  func begin(groupCount: Int) {
    extend(toGroup: groupCount)
    totals.extend(to: groupCount, with: 0)
    formerTotals.removeAll(keepingCapacity: true)
    ends.removeAll(keepingCapacity: true)
  }

  /// - Parameter value: of the column; null adds nothing.
  /// - Returns: the slot of the row.
  func slot(for time: Int64, value: Double, of id: Int) -> Int32 {
    note(id)
    if groups[id].newest == 0 { _ = addSlot(0, id, after: 0, before: 0) }
    let slot = groups[id].newest
    groups[id].lastTime = time
    // After minus infinity, the sum would never reach a threshold again.
    guard value.hasValue, value > -.infinity else { return slot }
    let before = reached(id)
    setTotal(of: id, totals[id] + value)
    if reached(id) > before { close(id, bound: reached(id)) }
    return slot
  }

  /// - Parameter bound: in multiples of the threshold.
  private func close(_ id: Int, bound: Double) {
    ends.append(End(time: groups[id].lastTime, bound: bound * threshold, total: totals[id]))
    closed.add(id, 0, slot: groups[id].newest)
    retireOldest(of: id)
  }

  /// Closes the windows whose last row is not later than `time`.
  override func closeDue(at time: Int64) {
    for id in 0..<groups.count where groups[id].newest != 0 && groups[id].lastTime <= time {
      note(id)
      close(id, bound: reached(id) + 1)
    }
  }

  override func closeAll() { closeDue(at: .max) }

  /// Closes all windows; every sum begins anew.
  func restart() {
    forgetGroups()
    for id in 0..<totals.count { setTotal(of: id, 0) }
  }

  // MARK: States

  func takeBackTotals() {
    for former in formerTotals.reversed() { totals[former.id] = former.total }
  }

  /// Forgets all groups but these, which get the numbers from 0 on.
  func keepGroups(_ ids: [Int]) {
    keep(ids)
    totals.keep(ids)
  }

  func encodeTotals(into writer: inout StateWriter) throws { try writer.add(totals) }
  func decodeTotals(_ reader: inout StateReader) throws { totals.exchange(with: try reader.plain(0.0)) }
}
