import Testing
import WeirHost
import WeirTables

/// Seeded tests of the kernels for keys against dictionaries and comparison sorts.
struct KeyKernelTests {
  /// The strings of a column. The largest shapes reach the parallel paths; many distinct strings overflow the tables.
  struct Shape: Sendable {
    let rows: Int
    let distinct: Int
    let prefixBytes: Int
  }

  static let shapes = Scale.cases(
    [
      Shape(rows: 0, distinct: 1, prefixBytes: 0), Shape(rows: 7, distinct: 5, prefixBytes: 3),
      Shape(rows: 3000, distinct: 900, prefixBytes: 0), Shape(rows: 3000, distinct: 900, prefixBytes: 40),
    ],
    large: [
      Shape(rows: 201_000, distinct: 5000, prefixBytes: 6), Shape(rows: 230_000, distinct: 1 << 20, prefixBytes: 9),
    ])

  private let threads = SystemThreads(parallelism: 3)

  /// Strings of many lengths, with nulls, zero bytes, letters of two bytes, and prefixes of other strings.
  private static func strings(_ shape: Shape, seed: UInt64) -> [String] {
    var random = SeededRandom(seed: seed)
    let prefix = String(repeating: "p", count: shape.prefixBytes)
    let endings = ["", "\0", "é", "\0\0\0\0", "abcdefg", "abcdefgh", "abcdefghijklmnopqrstuvwxyz"]
    return (0..<shape.rows).map { _ in
      let key = Int(random.next(below: UInt64(shape.distinct)))
      return key % 101 == 0 ? "" : prefix + String(key / endings.count) + endings[key % endings.count]
    }
  }

  private static func column(_ strings: [String], _ type: ElementType) throws -> Vector {
    try StringVector(strings).cast(to: type)
  }

  private static func column<Element: BitwiseCopyable>(_ values: [Element], _ type: ElementType) throws -> Vector {
    let vector = try FixedVector(type, count: values.count)
    vector.pointer(Element.self).update(from: values, count: values.count)
    return vector
  }

  private static func values<Element: BitwiseCopyable>(_ vector: Vector, _ element: Element.Type) -> [Element] {
    withExtendedLifetime(vector) { Array(UnsafeBufferPointer(start: vector.pointer(element), count: vector.count)) }
  }

  private func expectGroups(of keys: [Vector], _ model: [some Hashable]) throws {
    let grouping = try RowGrouping.make(keys: keys, threads: threads)
    let firstRows = Dictionary(zip(model, model.indices)) { first, _ in first }
    let isOrdered = grouping.firstRows == firstRows.values.sorted()
    let areRight = zip(Self.values(grouping.ids, Int32.self), model).allSatisfy {
      grouping.firstRows[Int($0)] == firstRows[$1]
    }
    #expect(isOrdered && areRight)
  }

  @Test(arguments: shapes)
  func groupsStrings(shape: Shape) throws {
    let strings = Self.strings(shape, seed: 1)
    try expectGroups(of: [try StringVector(strings)], strings)
  }

  @Test(arguments: shapes.prefix(4))
  func convertsStringsToSymbols(shape: Shape) throws {
    let strings = Self.strings(shape, seed: 2)
    #expect(try Self.column(strings, .symbol).literals() == strings)
  }

  /// A value whose lower half is the first constant of the hash function has the hash 0.
  @Test(arguments: [2000, 210_000])
  func separatesKeysWithEqualHashes(rows: Int) throws {
    let keys = (0..<UInt64(rows)).map { row in
      row % 500 == 0 ? Wide(low: 0xA076_1D64_78BD_642F, high: row % 7000) : Wide(low: row, high: 1)
    }
    try expectGroups(of: [try Self.column(keys, .int128)], keys)
  }

  @Test(arguments: [(Int64.min + 1, 50), (-3, 100_000), (1 << 40, 1 << 50), (Int64.max - 9, 10)] as [(Int64, UInt64)])
  func groupsIntegersWithNulls(lowest: Int64, range: UInt64) throws {
    var random = SeededRandom(seed: 3)
    let keys = (0..<201_000).map { $0 % 9 == 4 ? Int64.min : lowest + Int64(random.next(below: range)) }
    let column = try Self.column(keys, .long)
    try expectGroups(of: [column], keys)
    try expectGroups(of: [column.slice(0, 999), column.slice(1, 999)], (0..<999).map { [keys[$0], keys[$0 + 1]] })
  }

  @Test(arguments: shapes, [ElementType.string, .symbol])
  func sortsStrings(shape: Shape, type: ElementType) throws {
    let strings = Self.strings(shape, seed: 4)
    let order = try SortKernel.order(keys: [SortKey(try Self.column(strings, type))], threads: threads)
    let isSorted = zip(order, order.dropFirst()).allSatisfy {
      strings[$0] == strings[$1] ? $0 < $1 : strings[$0].utf8.lexicographicallyPrecedes(strings[$1].utf8)
    }
    #expect(isSorted && order.count == shape.rows)
  }

  /// Random shifts give many ties in the highest digits, and parts of very different sizes.
  @Test(arguments: Scale.cases([1500, 40_000], large: [260_000]), [1, 60] as [UInt64])
  func sortsIntegers(rows: Int, shifts: UInt64) throws {
    var random = SeededRandom(seed: 5)
    let keys = (0..<rows).map { _ in Int64(random.next() >> (1 + random.next(below: shifts))) }
    let column = try Self.column(keys, .long)
    let order = try SortKernel.order(keys: [SortKey(column)], threads: threads)
    let isStable = zip(order, order.dropFirst()).allSatisfy { (keys[$0], $0) < (keys[$1], $1) }
    let areSorted = Self.values(try SortKernel.sorted(column, threads: threads), Int64.self) == order.map { keys[$0] }
    #expect(isStable && areSorted && order.count == rows)
  }

  @Test(
    arguments: shapes.prefix(5), [(ElementType.string, ElementType.string), (.string, .symbol), (.symbol, .symbol)])
  func joinsStrings(shape: Shape, types: (ElementType, ElementType)) throws {
    let many = Self.strings(shape, seed: 6)
    let few = Self.strings(Shape(rows: 400, distinct: 2 * shape.distinct, prefixBytes: shape.prefixBytes), seed: 7)
    let unique = Set(few).sorted()
    for (left, right) in shape.rows > 3000 ? [(many, unique)] : [(many, unique), (many, few), (few, many)] {
      let (first, second) = (try Self.column(left, types.0), try Self.column(right, types.1))
      var keys = try JoinKeys(
        left: [first], right: [second], leftCount: left.count, rightCount: right.count, threads: threads)
      keys.separateNulls(left: [first], right: [second])
      let pairs = try EquiJoin.pairs(keys, keep: .matched)
      let rowsOfKey = Dictionary(grouping: right.indices.filter { !right[$0].isEmpty }) { right[$0] }
      let expected = left.indices.flatMap { row in rowsOfKey[left[row], default: []].map { [row, $0] } }
      let areEqual = zip(pairs.left ?? Array(left.indices), pairs.right).map { [$0, $1] } == expected
      #expect(areEqual)
    }
  }

  @Test(arguments: Scale.cases([(300, 7 as UInt64)], large: [(201_000, 3000)]), [1, 2, 5, 8])
  func sumsColumnsTogether(size: (rows: Int, groups: UInt64), columnCount: Int) throws {
    var random = SeededRandom(seed: 8)
    let keys = (0..<size.rows).map { _ in Int64(random.next(below: size.groups)) }
    let grouping = try RowGrouping.make(keys: [try Self.column(keys, .long)], threads: threads)
    let ids = Self.values(grouping.ids, Int32.self)
    let types = [ElementType.double, .double, .int, .int, .long, .short, .char, .long].prefix(columnCount)
    let numbers = types.map { _ in keys.map { _ in Int64(random.next(below: 11)) - 5 }.map { $0 == 0 ? .min : $0 } }
    let columns = try zip(numbers, types).map { try Self.column($0, .long).cast(to: $1) }
    try grouping.prepareSums(columns)
    for (column, numbers) in zip(columns, numbers) {
      var totals = [(sum: Double, count: Double)](repeating: (0, 0), count: grouping.groupCount)
      for (id, number) in zip(ids, numbers) where number != .min {
        totals[Int(id)].sum += Double(number)
        totals[Int(id)].count += 1
      }
      let averages = try #require(try Aggregate.average.byGroup([column], grouping))
      let areEqual = Self.values(averages, Double.self) == totals.map { $0.sum / $0.count }
      #expect(areEqual)
    }
  }
}
