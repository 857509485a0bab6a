import CKernels
import WeirHost
import WeirTables

/// Sums, means and extremes over the windows of a whole column of doubles, with vector instructions.
///
/// Morsels and the order of additions are those of `slide` and `RunningWindow`, so all three give the same bits.
struct WindowKernel {
  private let kind: weir_window_kind
  private let values: UnsafePointer<Double>
  private let results: UnsafeMutablePointer<Double>

  /// Rows below which the kernel saves less than its preparation costs.
  private static var rowsMin: Int { Shortcut.largeKernels.threshold(256) }
  /// The morsels that `weir_add_four_runs` takes at once.
  private static let lanes = 4

  init(_ kind: weir_window_kind, values: UnsafeRawPointer, results: UnsafeMutableRawPointer) {
    self.kind = kind
    self.values = values.assumingMemoryBound(to: Double.self)
    self.results = results.assumingMemoryBound(to: Double.self)
  }

  /// Writes the results of `count` rows.
  /// - Returns: false, with nothing written, for windows that have no kernel.
  func slide(count: Int, _ extent: WindowExtent) throws -> Bool {
    guard case .rows(let length) = extent.kind, count >= Self.rowsMin, extent.least >= 1 else { return false }
    if length < count, length <= RowWindows.lengthMax {
      try RowWindows.forEachMorsel(count, length, extent.threads) { morsel in
        let room = UnsafeMutablePointer<Double>.allocate(capacity: weir_window_room(length))
        defer { room.deallocate() }
        weir_slide_window(
          kind, values, morsel.lowerBound, morsel.upperBound, length, Double(extent.least), results, room)
      }
      results.update(repeating: .null, count: min(extent.firstRow, count))
      return true
    }
    guard extent.isCumulative, extent.least == 1, extent.firstRow == 0, RowWindows.morsels(count) > 2 * Self.lanes,
      kind == WEIR_WINDOW_SUM || kind == WEIR_WINDOW_MEAN
    else { return false }
    try accumulate(count: count, extent.threads)
    return true
  }

  /// Sums up each morsel by itself, and then again from the sum of those before it.
  private func accumulate(count: Int, _ threads: any Threads) throws {
    let morsels = RowWindows.morsels(count)
    let heads = UnsafeMutablePointer<weir_window_sum>.allocate(capacity: morsels)
    defer { heads.deallocate() }
    heads.initialize(repeating: weir_window_sum(), count: morsels)
    try add(to: heads, count: count, writes: false, threads)
    var before = weir_window_sum()
    for morsel in 0..<morsels {
      let next = weir_window_sum(count: before.count + heads[morsel].count, sum: before.sum + heads[morsel].sum)
      (heads[morsel], before) = (before, next)
    }
    try add(to: heads, count: count, writes: true, threads)
  }

  /// Adds the rows of each morsel to its head.
  private func add(
    to heads: UnsafeMutablePointer<weir_window_sum>, count: Int, writes: Bool, _ threads: any Threads
  ) throws {
    let (length, isMean) = (RowWindows.morselRows, kind == WEIR_WINDOW_MEAN)
    let groups = count / (Self.lanes * length)
    // The morsels that fill no group follow one by one.
    try threads.forEachParallel(RowWindows.morsels(count) - groups * (Self.lanes - 1)) { task in
      try Interruption.check()
      let morsel = task + min(task, groups) * (Self.lanes - 1)
      let first = morsel * length
      guard task >= groups else {
        return weir_add_four_runs(values + first, length, heads + morsel, isMean, writes ? results + first : nil)
      }
      var head = WindowSum(count: Int(heads[morsel].count), sum: heads[morsel].sum)
      for row in first..<min(first + length, count) {
        head.append(values[row], at: row, origin: 0)
        guard writes else { continue }
        results[row] = head.count == 0 ? .null : (isMean ? head.sum / Double(head.count) : head.sum).nullIfNaN
      }
      heads[morsel] = weir_window_sum(count: Int64(head.count), sum: head.sum)
    }
  }
}
