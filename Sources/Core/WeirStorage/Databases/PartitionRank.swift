import WeirTables

/// The sort key of a partition, which decides the order in which queries read a table.
///
/// A VALUE level is ordered by its values, so the order of loading has no effect. Other levels keep the order of their
/// schemes.
struct PartitionRank {
  /// The index in the scheme at each of the three levels that a database can have; `Int.max` for none.
  private(set) var places = SIMD4<Int>.zero
  /// The value at a VALUE level of integers or times, and the index in the scheme at other levels.
  private var numbers = SIMD4<Int>.zero
  /// The value at a VALUE level of strings, and an empty string at the levels before it.
  private var strings: [String] = []

  init(_ labels: [String], _ levels: [DatabaseLevel]) {
    for (index, (label, level)) in zip(places.indices, zip(labels, levels)) {
      let place = level.place(of: label)
      places[index] = place ?? .max
      numbers[index] = place ?? .max
      guard level.scheme.kind == .value else { continue }
      if level.scheme.type.isLiteral {
        strings += Array(repeating: "", count: index - strings.count)
        strings.append(place.map { level.scheme.given.text(at: $0) } ?? label)
      } else if let place {
        numbers[index] = Int(level.scheme.given.cell(at: place).rawInteger)
      }
    }
  }

  /// Whether a level lacks the label of the partition.
  var isUnplaced: Bool { places.max() == .max }

  /// Returns nil for equal strings. Inlined into the loop of `precedes`, it crashes the optimiser of Swift 6.3.
  @inline(never) private static func order(_ first: String, _ second: String) -> Bool? {
    first.hasSameBytes(as: second) ? nil : first.bytesPrecede(second)
  }

  /// - Parameter paths: the paths of both partitions, which order those of a database without levels.
  func precedes(_ other: PartitionRank, paths: @autoclosure () -> (String, String)) -> Bool {
    for level in numbers.indices {
      if level < min(strings.count, other.strings.count),
        let precedes = Self.order(strings[level], other.strings[level])
      {
        return precedes
      }
      if numbers[level] != other.numbers[level] { return numbers[level] < other.numbers[level] }
    }
    // In a SEQ database `Part2` comes before `Part10`.
    let (first, second) = paths()
    return (first.utf8.count, first) < (second.utf8.count, second)
  }
}

extension PartitionScheme {
  /// The indices of the partitions in the order in which a table on disk reads them.
  package func placesInReadingOrder() throws -> [Int] {
    kind == .value ? try SortKernel.order(keys: [SortKey(given)]) : Array(0..<count)
  }

  /// Returns a VALUE scheme with its values in ascending order, and any other scheme unchanged.
  package func inReadingOrder() throws -> PartitionScheme {
    kind == .value ? try PartitionScheme(.value, try given.gather(try placesInReadingOrder())) : self
  }
}
