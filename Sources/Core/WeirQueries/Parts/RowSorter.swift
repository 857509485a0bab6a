import WeirHost
import WeirRuntime
import WeirTables

/// A stable sort of rows that come in parts.
///
///     let sorter = RowSorter(budget, needed: 10)
///     for part in parts { try sorter.add(part, keys: [SortKey(part[1])]) }
///     try sorter.finish { columns in … }
///
/// Rows that do not fit are written as sorted runs. The merge reads the blocks of all runs in the order of their first
/// rows, and sorts them batch by batch. So it has no buckets that equal keys could overfill.
package final class RowSorter {
  private let rows: SpilledRows
  /// The keys of the first row of each block, run after run.
  private let firstRows: SpilledRows
  /// The number of first rows that can be in the result.
  private let needed: Int
  private var keys: [(column: Int, isDescending: Bool, nullsFirst: Bool?)] = []
  /// The number of columns without those that are only keys; 0 before the first part.
  private var width = 0
  private(set) var bound: SortBound?
  /// The number of rows in all runs when they last gave the bound.
  private var boundedCount = 0

  /// The merge holds a block of each run.
  private static let blocksOfRun = 1 << 10

  package init(_ budget: PartBudget, needed: Int = .max) {
    rows = SpilledRows(budget)
    firstRows = SpilledRows(budget)
    self.needed = needed
  }

  /// The column that is the first key, when later rows can be left out by it.
  var boundColumn: Int? { bound != nil && keys[0].column < width ? keys[0].column : nil }

  /// - Precondition: all parts have the same columns and keys.
  package func add(_ columns: [Vector], keys given: [SortKey]) throws {
    if width == 0 {
      width = columns.count
      var next = width
      for key in given {
        let shown = columns.firstIndex { $0 === key.vector }
        keys.append((shown ?? next, key.descending, key.nullsFirst))
        if shown == nil { next += 1 }
      }
    }
    var all = columns + zip(keys, given).filter { $0.0.column >= width }.map(\.1.vector)
    guard !keys.isEmpty else { return try rows.append(all) }
    if let kept = try bound?.candidates(all[keys[0].column]) { all = try all.map { try $0.gather(kept) } }
    try rows.add(all)
    if rows.heldCount / 2 > needed || !rows.fits { try sortHeld() }
  }

  private func sortKeys(_ columns: [Vector]) -> [SortKey] {
    zip(keys, columns).map { SortKey($1, descending: $0.isDescending, nullsFirst: $0.nullsFirst) }
  }

  private func order(_ columns: [Vector]) throws -> [Int] {
    try SortKernel.firstRows(needed, keys: sortKeys(keys.map { columns[$0.column] }), threads: rows.budget.threads)
  }

  /// Keeps the needed rows if they are few, and else writes a run.
  private func sortHeld(isLast: Bool = false) throws {
    let columns = try rows.takeHeld()
    let order = try order(columns)
    if order.count == needed, let last = order.last { try setBound(columns[keys[0].column], at: last) }
    if !isLast, order.count * 2 <= columns[0].count { return try rows.add(try columns.map { try $0.gather(order) }) }
    let step = (order.count + Self.blocksOfRun - 1) / Self.blocksOfRun
    let starts = Array(stride(from: 0, to: order.count, by: step))
    try firstRows.add(try keys.map { key in try columns[key.column].gather(starts.map { order[$0] }) })
    try rows.write(columns, cuts: starts + [order.count], way: "sorted runs") { try $0.gather(order) }
    if !isLast, order.count < needed, rows.rowCount > max(needed, boundedCount + boundedCount / 8) { try boundByRuns() }
  }

  private func setBound(_ values: Vector, at row: Int) throws {
    bound = try SortBound(values, at: row, isDescending: keys[0].isDescending, keepsTies: keys.count > 1)
  }

  /// Finds the earliest block before whose first row the runs together have the needed rows.
  private func boundByRuns() throws {
    boundedCount = rows.rowCount
    let firsts = try firstRows.takeHeld()
    try firstRows.add(firsts)
    // For each block the rows of the one before it in its run.
    let before = rows.chunks.flatMap { run in [0] + (1..<run.blockCount).map { run.rowCount($0 - 1..<$0) } }
    var count = 0
    for block in try SortKernel.order(keys: sortKeys(firsts)) {
      count += before[block]
      if count >= needed { return try setBound(firsts[0], at: block) }
    }
  }

  /// Hands on the sorted rows in at least one part.
  /// - Parameter shown: gives the rows that are wanted of so many.
  /// - Precondition: a part was added.
  package func finish(shown: (Int) throws -> Range<Int> = { 0..<$0 }, _ take: ([Vector]) throws -> Void) throws {
    if keys.isEmpty {
      let range = try shown(rows.rowCount)
      var passed = 0
      return try rows.forEachPart { columns in
        let own = range.within(passed, count: columns[0].count)
        passed += columns[0].count
        try take(columns.map { $0.slice(own.lowerBound, own.count) })
      }
    }
    guard rows.isSpilled else {
      let columns = try rows.takeHeld()
      let sorted = try order(columns)
      let chosen = Array(sorted[try shown(sorted.count)])
      return try take(try columns.prefix(width).map { try $0.gather(chosen, rows.budget.threads) })
    }
    if rows.heldCount > 0 { try sortHeld(isLast: true) }
    try merge(try shown(rows.rowCount), take)
  }

  private func merge(_ range: Range<Int>, _ take: ([Vector]) throws -> Void) throws {
    let (runs, threads) = (rows.chunks, rows.budget.threads)
    let firsts = try firstRows.takeHeld()
    let runOfBlock = runs.indices.flatMap { repeatElement($0, count: runs[$0].blockCount) }
    var waiting = try SortKernel.order(keys: sortKeys(firsts))[...]
    // For each run the blocks that the next batch reads.
    var batch = runs.map { _ in 0..<0 }
    func addBlock() -> Int {
      let run = runOfBlock[waiting.removeFirst()]
      batch[run] = batch[run].lowerBound..<batch[run].upperBound + 1
      return runs[run].rowCount(batch[run].suffix(1))
    }
    // The blocks before a page are not read, except the last one of each run: only that can reach into the page.
    let blockRowsMax = runs.map { $0.rowCount(0..<1) }.max() ?? 0
    var skipped = 0
    while !waiting.isEmpty, skipped + blockRowsMax <= range.lowerBound { skipped += addBlock() }
    batch = batch.map { $0.suffix(1) }
    var passed = zip(runs, batch).reduce(0) { $0 + $1.0.cuts[$1.1.lowerBound] }
    // The rows that an earlier batch has left, and their runs.
    var rest: (columns: [Vector], runs: [Int])?
    try WorkProgress.counting(to: waiting.count) {
      repeat {
        var count = 0
        while !waiting.isEmpty, count < max(rows.budget.partRowsMin, rest?.runs.count ?? 0) {
          count += addBlock()
          WorkProgress.add(1)
        }
        let columns = try rows.read(Array(zip(runs.indices, batch)), after: rest?.columns)
        var origins =
          (rest?.runs ?? []) + runs.indices.flatMap { repeatElement($0, count: runs[$0].rowCount(batch[$0])) }
        batch = batch.map { $0.suffix(0) }
        var values = keys.map { columns[$0.column].sharingHeader() }
        // The rows that sort before the first row of the next block are final.
        let sentinel = origins.count
        if let next = waiting.first {
          for (column, first) in zip(values, firsts) { try column.append(contentsOf: first.slice(next, 1)) }
          origins.append(runOfBlock[next])
        }
        values.append(try Vector.rowNumbers(0..<runs.count).gather(origins))
        let order = try SortKernel.order(keys: sortKeys(values) + [SortKey(values[keys.count])], threads: threads)
        let end = order.firstIndex(of: sentinel) ?? order.count
        let chosen = Array(order[range.within(passed, count: end)])
        let left = Array(order.dropFirst(end + 1))
        rest = (try columns.map { try $0.gather(left) }, left.map { origins[$0] })
        passed += end
        try take(try columns.prefix(width).map { try $0.gather(chosen, threads) })
      } while !waiting.isEmpty && passed < range.upperBound
    }
  }
}

extension Range<Int> {
  /// The part of this range among `count` rows from `start`, counted from `start`.
  func within(_ start: Int, count: Int) -> Range<Int> {
    (lowerBound - start..<upperBound - start).clamped(to: 0..<count)
  }
}
