import WeirRuntime
import WeirTables

/// Undoes the reordering of stored rows by a function. A live batch usually has one time, and a stored one has many.
///
///     let repair = OrderRepair(inputTimes: [0], resultTimes: [0], splitsRuns: true)
///     let columns: [Vector] = try repair.results(for: rows) { try function.call($0) }
///
/// The function gets each run of ascending times by itself, and its results are sorted by time, stably. A row that is
/// late in its source begins a run, and so stays late.
package final class OrderRepair {
  let order: InputOrder = InputOrder()
  private let inputTimes: [Int]?
  private let resultTimes: [Int]
  private let splitsRuns: Bool

  /// A batch with more runs than this, and than one for so many rows, is not in the order of time, and passes whole.
  private static let runsMax: Int = 1024
  private static let rowsPerRunMin: Int = 64

  /// - Parameters:
  ///   - inputTimes: the columns that show late rows; nil if no row counts as late.
  ///   - splitsRuns: false for a function that sorts by time, and so needs whole batches.
  package init(inputTimes: [Int]?, resultTimes: [Int], splitsRuns: Bool) {
    self.inputTimes = inputTimes
    self.resultTimes = resultTimes
    self.splitsRuns = splitsRuns
  }

  package func results(for rows: TableSnapshot, _ call: (TableSnapshot) throws -> [Vector]) throws -> [Vector] {
    guard rows.rowCount > 1, !order.behind.isEmpty else { return try call(rows) }
    let times: [Int64] = inputTimes.flatMap { Self.times(at: $0, of: rows.columns) } ?? []
    let starts: [Int] = [0] + times.indices.dropFirst().filter { times[$0] < times[$0 - 1] }
    guard splitsRuns, starts.count > 1 else { return try sorted(try call(rows)) }
    guard starts.count <= max(Self.runsMax, rows.rowCount / Self.rowsPerRunMin) else {
      return try call(rows)
    }
    let results: EngineResults = EngineResults()
    for (start, end) in zip(starts, starts.dropFirst() + [rows.rowCount]) {
      let part: [Vector] = try sorted(try call(rows.naming(rows.columns.map { $0.slice(start, end - start) })))
      guard results.columns.isEmpty || part.isEmpty || part.count == results.columns.count else {
        throw KernelError.shape("the function returns \(results.columns.count) columns, and then \(part.count)")
      }
      try results.add(part)
    }
    return results.columns
  }

  private func sorted(_ columns: [Vector]) throws -> [Vector] {
    guard let times = Self.times(at: resultTimes, of: columns), let positions = InputOrder.positions(of: times) else {
      return columns
    }
    return try columns.map { try $0.gather(positions) }
  }

  /// Nil for results without such columns of times, which the next step converts or rejects.
  private static func times(at places: [Int], of columns: [Vector]) -> [Int64]? {
    guard places.allSatisfy(columns.indices.contains) else { return nil }
    let rows: TableSnapshot = TableSnapshot(
      differentNames: places.map { "c\($0)" }, columns: places.map { columns[$0] })
    guard let reader = try? WindowTimes(ordering: Array(places.indices), of: rows) else { return nil }
    var times: [Int64] = Array(repeating: 0, count: rows.rowCount)
    reader.read(rows, into: &times)
    return times
  }
}
