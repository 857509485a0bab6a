import WeirTables

/// A partition level: its scheme, and the names of the partition directories.
package final class DatabaseLevel: Sendable {
  package let scheme: PartitionScheme
  /// The directory name of each partition: `20180801`, `0_50`, `List0`, `Key0`.
  package let labels: [String]
  private let places: [String: Int]
  /// Shared with the levels that this one was made from by adding values or ranges.
  private let lineage: Lineage

  private final class Lineage: Sendable {}

  package init(_ scheme: PartitionScheme) {
    self.scheme = scheme
    labels = DatabaseLevel.labels(scheme)
    places = Dictionary(zip(labels, 0...), uniquingKeysWith: { first, _ in first })
    lineage = Lineage()
  }

  /// A level with further partitions; only these are given labels.
  /// - Parameter scheme: that of `level`, with more values or ranges after its own.
  init(_ level: DatabaseLevel, extendedTo scheme: PartitionScheme) {
    var (labels, places) = (level.labels, level.places)
    for place in labels.count..<scheme.count {
      let word = DatabaseLevel.word(place, of: scheme)
      var (label, count) = (word, 0)
      // Numbered as in `distinguished`.
      while scheme.kind == .value, scheme.given.type.isLiteral, places[label] != nil {
        count += 1
        label = "\(word)%%\(count)"
      }
      labels.append(label)
      if places[label] == nil { places[label] = place }
    }
    (self.scheme, self.labels, self.places, lineage) = (scheme, labels, places, level.lineage)
  }

  /// Whether the partitions of an earlier state of this level have the same places here.
  func keepsPlaces(of earlier: DatabaseLevel) -> Bool { lineage === earlier.lineage }

  /// Nil when there is no such partition any more.
  func place(of label: String) -> Int? { places[label] }

  fileprivate static func labels(_ scheme: PartitionScheme) -> [String] {
    let words = (0..<scheme.count).map { word($0, of: scheme) }
    return scheme.kind == .value && scheme.given.type.isLiteral ? distinguished(words) : words
  }

  private static func word(_ place: Int, of scheme: PartitionScheme) -> String {
    let given = { (index: Int) in PathWord.encoded(text(scheme.given.cell(at: index))) }
    return switch scheme.kind {
    case .value: given(place)
    case .range: given(place) + "_" + given(place + 1)
    case .list: "List\(place)"
    case .hash: "Key\(place)"
    }
  }

  /// Adds a number to each label that is canonically equivalent to an earlier one: `String` does not tell them apart.
  private static func distinguished(_ labels: [String]) -> [String] {
    var counts: [String: Int] = [:]
    return labels.map { label in
      let count = counts[label, default: 0]
      counts[label] = count + 1
      return count == 0 ? label : "\(label)%%\(count)"
    }
  }

  /// A time without the signs between its digits.
  private static func text(_ value: borrowing Cell) -> String {
    let text = value.text
    return value.elementType.isTemporal ? text.filter { $0 != "." && $0 != ":" } : text
  }
}

extension PartitionScheme {
  /// The same with more ranges behind the last one.
  /// - Parameter borders: the first is the last that there is.
  /// - Throws: `.value` when it is no RANGE scheme, or the borders do not go on from its end.
  func adding(borders: Vector) throws -> PartitionScheme {
    guard kind == .range else { throw KernelError.value("only a RANGE scheme gets new ranges, this is \(kind.name)") }
    let last = try given.slice(given.count - 1, 1).converted(
      to: given.type == .symbol ? .string : given.type, scale: given.scale)
    guard borders.count >= 2, try partitionKeysEqual(last, borders.slice(0, 1)) else {
      throw KernelError.value(
        "new ranges begin with the last border of the scheme, \(given.cell(at: given.count - 1).text), and have at least one border more"
      )
    }
    return try PartitionScheme(.range, try joined(borders.slice(1, borders.count - 1)))
  }

  /// The same without the values at some places.
  func removing(_ places: Set<Int>) throws -> PartitionScheme {
    let kept = (0..<given.count).filter { !places.contains($0) }
    let scheme = try PartitionScheme(kind, try given.gather(kept))
    let labels = DatabaseLevel.labels(self)
    guard kind != .value || DatabaseLevel.labels(scheme) == kept.map({ labels[$0] }) else {
      throw KernelError.value("a value cannot leave the scheme before a later one that is another Unicode spelling of it")
    }
    return scheme
  }

  private func joined(_ more: Vector) throws -> Vector {
    let all = try given.emptyLike(capacity: given.count + more.count)
    try all.append(contentsOf: given)
    try all.append(contentsOf: more)
    return all
  }

  private func partitionKeysEqual(_ left: Vector, _ right: Vector) throws -> Bool {
    let right = try right.converted(to: left.type, scale: left.scale)
    return try PartitionKeys(left).key(0) == PartitionKeys(right).key(0)
  }
}
