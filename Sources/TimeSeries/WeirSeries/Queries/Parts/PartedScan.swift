import WeirHost
import WeirQueries
import WeirRuntime
import WeirTables

/// Reads the rows that the conditions of a query leave in parts, in the order of `QueryBinding.filteredRows`.
///
///     let scan = PartedScan(binding, binding.used)
///     try HashBuckets.forEach([try scan.dealt(by: keys, budget)]) { sides in try run(scan.rows(of: sides[0])) }
struct PartedScan {
  let binding: QueryBinding
  /// Indices of the source's columns.
  let used: Set<Int>

  init(_ binding: QueryBinding, _ used: Set<Int>) {
    self.binding = binding
    self.used = used.union(binding.source.orderingColumns)
  }

  /// Hands on at least one part, with the `numbers` of its rows.
  func forEachPart(_ budget: PartBudget, _ take: (SeriesSource.Rows) throws -> Void) throws {
    var count = 0
    func hand(_ reader: SourceReader) throws {
      var rows = try reader.rows(threads: binding.threads(forRows: reader.parts.rowCount))
      WorkProgress.add(reader.parts.rowCount)
      guard rows.count > 0 else { return }
      rows.numbers = try Vector.rowNumbers(count..<count + rows.count)
      count += rows.count
      try take(rows)
    }
    // Segments overlap, so the rows of several are cut by table and then by time.
    func scan(_ all: SourceReader, _ tables: ArraySlice<Int>, _ ticks: ClosedRange<Int64>) throws {
      guard (all.parts as? TableScan)?.store.isOrdered == false else {
        return try all.parts.slices(rowsMax: budget.partRowsMin).forEach { slice in
          var reader = all
          reader.parts = slice
          try hand(reader)
        }
      }
      let times = ticks.clamped(to: 0...binding.source.precision.ticksMax)
      guard all.parts.rowCount > budget.partRowsMin, tables.count > 1 || times.lowerBound < times.upperBound else {
        return try hand(all)
      }
      let middle = times.lowerBound + (times.upperBound - times.lowerBound) / 2
      let halves =
        tables.count > 1
        ? [(tables.prefix(tables.count / 2), ticks), (tables.dropFirst(tables.count / 2), ticks)]
        : [(tables, ticks.lowerBound...middle), (tables, middle + 1...ticks.upperBound)]
      for (tables, ticks) in halves {
        try scan(try binding.reader(used, tables: Array(tables), ticks: ticks), tables, ticks)
      }
    }
    let tables = try binding.tables()
    let all = try binding.reader(used, tables: tables)
    try WorkProgress.counting(to: all.parts.rowCount) { try scan(all, tables[...], binding.bounds.range) }
    if count == 0 { try take(try binding.source.noRows()) }
  }

  func dealt(by keys: [VectorExpression], _ budget: PartBudget) throws -> HashBuckets {
    let buckets = HashBuckets(keys: keys.indices.map { used.count + 2 + $0 }, budget)
    try forEachPart(budget) { rows in
      guard let numbers = rows.numbers else { preconditionFailure("the rows of a part have numbers") }
      let values = try keys.map { try $0.values(rows.batch(now: binding.context.now)) }
      try buckets.add(used.sorted().map { rows.columns[$0] } + [try FixedVector(words: rows.tables), numbers] + values)
    }
    return buckets
  }

  /// The rows of a bucket that `dealt` has made.
  func rows(of bucket: [Vector]) throws -> SeriesSource.Rows {
    var columns = [Vector](repeating: try Vector.empty(.long), count: binding.source.columns.count)
    for (index, column) in zip(used.sorted(), bucket) { columns[index] = column }
    return SeriesSource.Rows(columns: columns, tables: bucket[used.count].words, numbers: bucket[used.count + 1])
  }
}

extension SeriesSource {
  func noRows() throws -> Rows {
    Rows(columns: try columns.map { try $0.type.form.stored.empty() }, tables: [], numbers: try Vector.empty(.long))
  }
}

/// Consecutive parts of a source.
private struct SourceSlice: RowSource {
  let all: any RowSource
  var range: Range<Int>

  var count: Int { range.count }
  func rowCount(of part: Int) -> Int { all.rowCount(of: range.lowerBound + part) }
  func open(_ part: Int) throws -> any PartitionRows { try all.open(range.lowerBound + part) }
}

extension RowSource {
  /// The parts, of which consecutive ones go together up to so many rows.
  fileprivate func slices(rowsMax: Int) -> [SourceSlice] {
    var slices: [SourceSlice] = []
    var rows = 0
    for part in 0..<count {
      rows += rowCount(of: part)
      if let last = slices.last, rows <= rowsMax {
        slices[slices.count - 1].range = last.range.lowerBound..<part + 1
      } else {
        slices.append(SourceSlice(all: self, range: part..<part + 1))
        rows = rowCount(of: part)
      }
    }
    return slices
  }
}
