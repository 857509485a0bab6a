import CKernels
import Synchronization
import WeirHost

/// Sums and counts of columns per group, computed together and cached in a `RowGrouping`.
///
/// Aggregates ask for one column at a time. `prepareSums` computes all of them in one pass over the group ids, two
/// columns at a time: their sums lie side by side, so that a row updates both at once.
package final class GroupedSums: Sendable {
  private let known = Mutex<[Known]>([])

  fileprivate struct Known {
    let column: FixedVector
    let sums: ColumnSums

    /// Headers over the same memory have the same sums.
    func isOf(_ other: FixedVector) -> Bool {
      column.raw == other.raw && column.count == other.count && column.type == other.type
    }
  }

  fileprivate func sums(of column: FixedVector) -> ColumnSums? { known.withLock { $0.first { $0.isOf(column) }?.sums } }

  fileprivate func keep(_ sums: [Known]) { known.withLock { $0 += sums } }
}

/// The sums of one column.
private enum ColumnSums: Sendable {
  case integers([IntegerSum])
  case doubles([DoubleSum])
}

extension RowGrouping {
  /// Whether the groups are few enough that going over the groups again, to take the sums apart, is nothing beside the
  /// rows.
  private var areFew: Bool { groupCount * 8 <= rowCount }

  /// Computes and caches the sums of several columns in one pass. Skips columns of types that have no such sum.
  /// - Throws: `.memory`
  package func prepareSums(_ columns: [Vector]) throws {
    guard areFew else { return }
    var wanted: [FixedVector] = []
    for column in columns {
      guard let column = column as? FixedVector, column.type.isIntegerLike || column.storage == .double,
        sums.sums(of: column) == nil
      else { continue }
      if !wanted.contains(where: { $0.raw == column.raw }) { wanted.append(column) }
    }
    guard !wanted.isEmpty else { return }
    sums.keep(try zip(wanted, makeSums(wanted)).map { GroupedSums.Known(column: $0, sums: $1) })
  }

  /// The number of values in each group, where `prepareSums` has counted them.
  func preparedCounts(_ column: Vector) -> [RowCount]? {
    switch (column as? FixedVector).flatMap(sums.sums) {
    case .integers(let states)?: states.map { RowCount(count: Int32(truncatingIfNeeded: $0.count)) }
    case .doubles(let states)?: states.map { RowCount(count: Int32(truncatingIfNeeded: $0.count)) }
    case nil: nil
    }
  }

  /// - Precondition: a column of integers, one value per row.
  func integerSums(_ column: FixedVector) throws -> [IntegerSum] {
    guard areFew else { return oneByOne(column) }
    guard case .integers(let states) = try sums.sums(of: column) ?? makeSums([column])[0] else {
      preconditionFailure("integers sum to integers")
    }
    return states
  }

  /// - Precondition: a column of doubles, one value per row.
  func doubleSums(_ column: FixedVector) throws -> [DoubleSum] {
    guard areFew else { return oneByOne(column) }
    guard case .doubles(let states) = try sums.sums(of: column) ?? makeSums([column])[0] else {
      preconditionFailure("doubles sum to doubles")
    }
    return states
  }

  private func makeSums(_ columns: [FixedVector]) throws -> [ColumnSums] {
    let pieces = Reduction.pieceCount(rowCount, groupCount)
    return try SumPass(columns, groupCount, pieces).run(ids, threads)
  }
}

/// One pass over the rows that sums several columns.
private struct SumPass {
  /// Two columns of one storage whose sums lie side by side; a column alone has the row count beside its sum.
  private struct Pair {
    let first: Int
    let second: Int?
  }

  private let columns: [FixedVector]
  private let pairs: [Pair]
  private let groups: Int
  /// Pieces of the rows with sums of their own: see `Reduction`.
  private let pieces: Int

  /// The ids of a chunk, and the sums that it touches, stay in the cache from one pair to the next.
  private static let chunkRows = 1024

  init(_ columns: [FixedVector], _ groups: Int, _ pieces: Int) {
    self.columns = columns
    self.groups = groups
    self.pieces = pieces
    var pairs: [Pair] = []
    for storage in [Storage.int8, .int16, .int32, .int64, .double] {
      let kind = columns.indices.filter { columns[$0].storage == storage }
      for index in stride(from: 0, to: kind.count, by: 2) {
        pairs.append(Pair(first: kind[index], second: index + 1 < kind.count ? kind[index + 1] : nil))
      }
    }
    // The last pair counts the rows.
    if let alone = pairs.firstIndex(where: { $0.second == nil }) {
      pairs.append(pairs.remove(at: alone))
    } else if let last = pairs.popLast(), let second = last.second {
      pairs += [Pair(first: last.first, second: nil), Pair(first: second, second: nil)]
    }
    self.pairs = pairs
  }

  /// The words of one group lie side by side, so that a row touches few cache lines.
  private var groupWords: Int { pairs.count * 2 }

  /// The sums of a piece, and for each of its columns and groups the number of rows without a value.
  private typealias Totals = (sums: UnsafeMutablePointer<Int64>, missing: UnsafeMutablePointer<Int32>)

  private var sumsStep: Int { Reduction.pieceStep(Int64.self, groups * groupWords) }
  private var missingStep: Int { Reduction.pieceStep(Int32.self, groups * columns.count) }

  private func totals(of piece: Int, in all: Totals) -> Totals {
    (all.sums + piece * sumsStep, all.missing + piece * missingStep)
  }

  func run(_ ids: FixedVector, _ threads: any Threads) throws -> [ColumnSums] {
    try BufferPool.withScratch(Int64.self, (pieces - 1) * sumsStep + groups * groupWords) { sums in
      try BufferPool.withScratch(Int32.self, (pieces - 1) * missingStep + groups * columns.count) { missing in
        let rows = ids.count
        try withExtendedLifetime((ids, columns)) {
          let numbers = ids.pointer(Int32.self)
          Reduction.perform(pieces, rows, threads) { piece in
            add(RowPieces.range(piece, of: pieces, rows: rows), numbers, totals(of: piece, in: (sums, missing)))
          }
          try Interruption.check()
        }
        var results = [ColumnSums](repeating: .integers([]), count: columns.count)
        results.withUnsafeMutableBufferPointer { results in
          // The pointer, because a buffer that is captured `inout` cannot be written from several threads.
          let target = results.baseAddress
          Reduction.perform(columns.count, pieces * groups, threads) { target?[$0] = finished($0, (sums, missing)) }
        }
        return results
      }
    }
  }

  private func add(_ rows: Range<Int>, _ ids: UnsafePointer<Int32>, _ totals: Totals) {
    totals.sums.initialize(repeating: 0, count: groups * groupWords)
    totals.missing.initialize(repeating: 0, count: groups * columns.count)
    let widths = columns.map(\.storage.width)
    let whole = columns.indices.map { weir_summand(values: columns[$0].raw, missing: totals.missing + $0 * groups) }
    let elements = pairs.map { SumPass.element(columns[$0.first].storage) }
    var start = rows.lowerBound
    func summand(_ column: Int?) -> weir_summand {
      guard let column else { return weir_summand() }
      return weir_summand(values: whole[column].values + start * widths[column], missing: whole[column].missing)
    }
    while start < rows.upperBound, !StopFlag.isRaised {
      let count = min(SumPass.chunkRows, rows.upperBound - start)
      for (place, pair) in pairs.enumerated() {
        weir_sum_by_group(
          elements[place], ids + start, summand(pair.first), summand(pair.second), count, totals.sums + 2 * place,
          groupWords)
      }
      start += count
    }
  }

  private static func element(_ storage: Storage) -> weir_element {
    switch storage {
    case .int8: WEIR_INT8
    case .int16: WEIR_INT16
    case .int32: WEIR_INT32
    case .int64: WEIR_INT64
    default: WEIR_DOUBLE
    }
  }

  // MARK: Results

  private func finished(_ column: Int, _ all: Totals) -> ColumnSums {
    guard columns[column].storage == .double else { return .integers(merged(column, all, IntegerSum.init(sum:count:))) }
    return .doubles(merged(column, all) { DoubleSum(sum: Double(bitPattern: UInt64(bitPattern: $0)), count: $1) })
  }

  /// Merges the pieces in their order: a sum of doubles depends on it.
  /// - Parameter state: makes a state of the bits of a sum and the number of its values.
  @inline(__always)
  private func merged<State: AggregateState>(_ column: Int, _ all: Totals, _ state: (Int64, Int) -> State) -> [State] {
    let (own, words) = (word(of: column), groupWords)
    return .build(groups) { states in
      for group in 0..<groups { states[group] = State() }
      for piece in 0..<pieces {
        let (sums, missing) = totals(of: piece, in: all)
        for group in 0..<groups {
          let count = Int(sums[group &* words &+ words &- 1]) &- Int(missing[column &* groups &+ group])
          states[group].merge(state(sums[group &* words &+ own], count))
        }
      }
    }
  }

  /// The index of a column's sum among the words of a group.
  private func word(of column: Int) -> Int {
    guard let word = pairs.flatMap({ [$0.first, $0.second] }).firstIndex(of: column) else {
      preconditionFailure("a column has neither integers nor doubles")
    }
    return word
  }
}
