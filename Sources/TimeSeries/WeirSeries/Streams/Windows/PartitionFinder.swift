import WeirTables

/// Says which partition each row belongs to. Partitions have numbers in the order in which their first rows come.
final class PartitionFinder {
  private let encoder: RowEncoder
  /// Nil unless all keys follow from the child table.
  private var source: SeriesSource?
  private(set) var numbers = PartitionNumbers()
  /// Where all keys follow from the child table: the partition of each child, by its ordinal; -1 for none yet.
  private var ofChild: [Int32] = []
  private var tagVersion = 0
  private var family: SuperTable? { source?.superTable }
  /// Set while the streams of a super table take in the same rows: see `SharedRows`.
  var shared: NewChildren?

  init(_ encoder: RowEncoder, _ source: SeriesSource) {
    self.encoder = encoder
    if case .family = source.kind, encoder.keysFollowFromChild, !encoder.keys.isEmpty { self.source = source }
  }

  /// See `StreamSource.redirect`.
  func redirect(to other: SeriesSource) { if source != nil { source = other } }

  func restore(_ numbers: PartitionNumbers) {
    self.numbers = numbers
    ofChild = []
  }

  func partitions(of rows: SeriesSource.Rows, now: Int64) throws -> [Int] {
    try narrowPartitions(of: rows, now: now).map { Int($0) }
  }

  /// `partitions` in half of the memory.
  func narrowPartitions(of rows: SeriesSource.Rows, now: Int64) throws -> [Int32] {
    if encoder.keys.isEmpty {
      numbers.addWhole()
      return [Int32](repeating: 0, count: rows.count)
    }
    guard let family else { return try number(rows.columns, count: rows.count, now: now) }
    if let known = partitions(ofKnown: rows.tables, family) { return known }
    try find(newChildren(among: rows.tables), family)
    guard let all = partitions(ofKnown: rows.tables, family) else { preconditionFailure("a child has no partition") }
    return all
  }

  /// The partitions of some children; nil if one of them has none yet.
  private func partitions(ofKnown children: [Word], _ family: SuperTable) -> [Int32]? {
    if tagVersion != family.tagVersion { (ofChild, tagVersion) = ([], family.tagVersion) }
    if ofChild.count < family.members.count {
      ofChild += repeatElement(-1, count: family.members.count - ofChild.count)
    }
    let ofChild = ofChild
    let found = [Int32](unsafeUninitializedCapacity: children.count) { found, count in
      var row = 0
      while row < children.count, case let partition = ofChild[Int(children[row])], partition >= 0 {
        found.initializeElement(at: row, to: partition)
        row += 1
      }
      count = row
    }
    return found.count == children.count ? found : nil
  }

  /// The children without a partition, in the order of their first rows.
  private func newChildren(among children: [Word]) -> [Int] {
    var new: [Int] = []
    let countMax: Int = children.count > ofChild.count ? ofChild.count { $0 == -1 } : children.count
    for child in children where ofChild[Int(child)] == -1 {
      // This keeps a child from being listed twice.
      ofChild[Int(child)] = -2
      new.append(Int(child))
      if new.count == countMax { break }
    }
    for child in new { ofChild[child] = -1 }
    return new
  }

  /// The partition of each row; -1 where it has no number. Unlike `partitions`, it gives none.
  func knownPartitions(of rows: SeriesSource.Rows, now: Int64) throws -> [Int] {
    if encoder.keys.isEmpty { return [Int](repeating: numbers.keys.isEmpty ? -1 : 0, count: rows.count) }
    var found: [Int] = []
    guard let family else {
      try encoder.forEachKey(rows.batch(now: now)) { _, key in found.append(numbers.knownNumber(of: key) ?? -1) }
      return found
    }
    var children: [Int] = []
    var distinct: PartitionNumbers = PartitionNumbers()
    let places: [Int] = rows.tables.withUnsafeBufferPointer { tables in
      tables.indices.map { row in
        let place: Int = distinct.number(of: UnsafeBufferPointer(rebasing: tables[row...row]))
        if place == children.count { children.append(Int(tables[row])) }
        return place
      }
    }
    let batch = RowBatch(try columns(of: children, family), count: children.count, now: 0)
    try encoder.forEachKey(batch) { _, key in found.append(numbers.knownNumber(of: key) ?? -1) }
    return places.map { found[$0] }
  }

  /// The ordinals of the children by the number of their partition, as far as it has one.
  /// - Returns: nil where a child can have rows in several partitions, or all are in one.
  func tablesOfPartitions() throws -> [Int: [Int]]? {
    guard let source else { return nil }
    let tables = source.ordinals
    let batch = try SeriesSnapshot(source, tables: []).childRows(tables, now: 0)
    var found: [Int: [Int]] = [:]
    try encoder.forEachKey(batch) { row, key in
      if let number = numbers.knownNumber(of: key) { found[number, default: []].append(tables[row]) }
    }
    return found
  }

  /// Computes the keys of some children from their names and tags.
  private func find(_ children: [Int], _ family: SuperTable) throws {
    let numbers = try adoptShared(children) ?? number(try columns(of: children, family), count: children.count, now: 0)
    for (child, number) in zip(children, numbers) { ofChild[child] = number }
  }

  /// One row for each of some children, with its name and tags. The other columns are empty.
  private func columns(of children: [Int], _ family: SuperTable) throws -> [Vector] {
    let tags = try family.childColumns().map { try $0.gather(children) }
    return try (source?.columns ?? []).map { column in
      if column.name == SeriesSource.tableName { return tags[0] }
      return try family.tags.index(of: column.name).map { tags[$0 + 1] } ?? Vector.empty(.long)
    }
  }

  private func number(_ columns: [Vector], count: Int, now: Int64) throws -> [Int32] {
    var found: [Int32] = []
    found.reserveCapacity(count)
    try encoder.forEachKey(RowBatch(columns, count: count, now: now)) { _, key in
      found.append(Int32(numbers.number(of: key)))
    }
    return found
  }
}

// MARK: Streams with equal keys

extension PartitionFinder {
  /// Keys that are names and tags of children, without any computation.
  struct PlainKeys: Hashable {
    fileprivate let family: ObjectIdentifier
    fileprivate let columns: [SeriesColumn]
  }

  /// The partitions that new children get, for all finders with the same `plainKeys` and the same numbers so far.
  ///
  /// It never changes, so several threads may read it.
  struct NewChildren {
    fileprivate let children: [Int]
    fileprivate let partitions: [Int32]
    fileprivate let before: (pool: TextPool, keys: PartitionNumbers.Keys)
    fileprivate let after: (pool: TextPool, numbers: PartitionNumbers)
  }

  /// Sharing compares and copies all known keys, which only a large part of new ones is worth.
  private static let knownPerNewKeyMax = 16

  /// Nil unless all keys are plain.
  var plainKeys: PlainKeys? {
    guard let source, let family else { return nil }
    let columns = encoder.keys.compactMap { key in
      key.column.map { SeriesColumn(name: source.columns[$0].name, type: key.type) }
    }
    return columns.count == encoder.keys.count ? PlainKeys(family: ObjectIdentifier(family), columns: columns) : nil
  }

  /// Numbers the new ones among some children in a copy of this finder.
  /// - Returns: nil if they are too few to be shared.
  func numberInCopy(_ tables: [Word]) throws -> NewChildren? {
    guard let source, let family, partitions(ofKnown: tables, family) == nil else { return nil }
    let children = newChildren(among: tables)
    guard children.count * Self.knownPerNewKeyMax > max(encoder.pool.count, numbers.keys.count) else { return nil }
    let (before, after) = (TextPool(), TextPool())
    before.setTexts(of: encoder.pool)
    after.setTexts(of: encoder.pool)
    let copy = PartitionFinder(
      RowEncoder(keys: encoder.keys, inputs: [], timeColumn: 0, secondColumn: nil, pool: after), source)
    copy.restore(numbers)
    let partitions = try copy.number(try columns(of: children, family), count: children.count, now: 0)
    return NewChildren(
      children: children, partitions: partitions, before: (before, numbers.keys), after: (after, copy.numbers))
  }

  /// Takes the numbers of `shared`, if this finder would give the same.
  /// - Returns: the partitions of the children; nil if it would not.
  private func adoptShared(_ children: [Int]) -> [Int32]? {
    guard let shared, shared.children == children, shared.before.keys == numbers.keys,
      shared.before.pool.hasSameNumbers(as: encoder.pool)
    else { return nil }
    encoder.pool.setTexts(of: shared.after.pool)
    numbers = shared.after.numbers
    return shared.partitions
  }
}
