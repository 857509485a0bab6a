import WeirTables

/// Finds the blocks of a segment that may have rows within some bounds, by the least and greatest values of the blocks.
///
/// Null is the least value, here as in conditions. A bound of another type than its column says nothing.
struct BlockFilter: @unchecked Sendable {
  // Unchecked: nothing changes.
  private enum Test {
    /// Ascending.
    case within([ClosedRange<Int64>])
    case symbols([String])
    /// Both ends are included.
    case symbolRange(low: String, high: String)
  }

  /// Longer lists of symbols take longer to look up than blocks to read.
  private static let symbolsMax = 1024

  /// By the numbers of the columns.
  private let tests: [(column: Int, test: Test)]

  /// - Returns: nil where no bound can leave a block out.
  init?(_ bounds: [ColumnBound], _ columns: [DatabaseColumn]) throws {
    tests = try bounds.compactMap { bound in
      try BlockFilter.test(bound.values, columns[bound.column]).map { (columns[bound.column].number, $0) }
    }
    guard !tests.isEmpty else { return nil }
  }

  private static func test(_ values: ColumnBound.Values, _ column: DatabaseColumn) throws -> Test? {
    func integers(_ values: Vector) throws -> [Int64]? {
      if column.type == .double { return try keys(ofNumbers: values) }
      let isAlike =
        column.type.isTemporal
        ? values.rowType == column.type : column.type.category == .integral && values.rowType.category == .integral
      guard isAlike else { return nil }
      let longs = try values.longs()
      return withExtendedLifetime(longs) {
        Array(UnsafeBufferPointer(start: longs.pointer(Int64.self), count: longs.count))
      }
    }
    guard !column.isList else { return nil }
    switch values {
    case .among(let values) where column.type == .symbol:
      return values.rowType.isLiteral && values.count <= symbolsMax ? try values.literals().map { .symbols($0) } : nil
    case .among(let values): return try integers(values).map { .within($0.sorted().map { $0...$0 }) }
    case .between(let low?, let high?) where column.type == .symbol:
      guard low.rowType.isLiteral, high.rowType.isLiteral, !low.hasNull, !high.hasNull else { return nil }
      return .symbolRange(low: low.text(at: 0), high: high.text(at: 0))
    case .between(let low, let high):
      // A limit that is null holds for rows in a way that a setting decides.
      let (least, greatest) = (try low.flatMap(integers)?.first, try high.flatMap(integers)?.first)
      guard least != nil || greatest != nil, least != .null, greatest != .null else { return nil }
      return .within(least ?? .min <= greatest ?? .max ? [(least ?? .min)...(greatest ?? .max)] : [])
    }
  }

  /// The keys of numbers that are compared with a DOUBLE column; nil unless all are finite.
  private static func keys(ofNumbers values: Vector) throws -> [Int64]? {
    guard values.rowType.isNumeric, values.storage.isFixedWidth else { return nil }
    let doubles = try values.doubles()
    let numbers = (0..<doubles.count).map { doubles.cell(at: $0).rawDouble }
    return numbers.allSatisfy(\.isFinite) ? numbers.map { OrderKey.of($0) } : nil
  }

  /// The rows of the blocks that may have such rows.
  /// - Returns: nil for more than half of the rows: whole columns stay in memory for later queries.
  func rows(of segment: DatabaseSegment) throws -> [Range<Int>]? {
    let size = PackedColumn.blockRows
    guard segment.rowCount >= 2 * size else { return nil }
    var blocks = Array(0..<(segment.rowCount + size - 1) / size)
    for (column, test) in tests {
      guard let file = segment.files[column], let packed = try file.packed(), packed.count == segment.rowCount else {
        continue
      }
      let wanted: [ClosedRange<Int64>]
      switch test {
      case .within(let ranges): wanted = ranges
      case .symbols(let texts):
        guard let dictionary = try file.dictionary(of: packed) else { continue }
        wanted = texts.compactMap(dictionary.code(of:)).sorted().map { Int64($0)...Int64($0) }
      case .symbolRange(let low, let high):
        guard let dictionary = try file.dictionary(of: packed), dictionary.count <= segment.rowCount / 8 else {
          continue
        }
        wanted = dictionary.strings.enumerated()
          .filter { !$0.element.bytesPrecede(low) && !high.bytesPrecede($0.element) }
          .map { Int64($0.offset)...Int64($0.offset) }
      }
      let statistics = packed.blocks
      blocks.removeAll { block in
        let range = statistics[block].range
        let next = wanted.partitionPoint(where: { $0.upperBound < range.lowerBound })
        return next == wanted.count || wanted[next].lowerBound > range.upperBound
      }
    }
    guard blocks.count * size * 2 <= segment.rowCount else { return nil }
    return blocks.reduce(into: []) { ranges, block in
      let start = ranges.last?.upperBound == block * size ? ranges.removeLast().lowerBound : block * size
      ranges.append(start..<min((block + 1) * size, segment.rowCount))
    }
  }
}
