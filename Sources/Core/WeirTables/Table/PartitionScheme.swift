/// Assigns rows to partitions by the values of one column.
package final class PartitionScheme: Sendable {
  package enum Kind: Int, Sendable {
    case value = 1
    case range = 2
    case list = 3
    case hash = 5

    package var name: String {
      switch self {
      case .value: "VALUE"
      case .range: "RANGE"
      case .list: "LIST"
      case .hash: "HASH"
      }
    }
  }

  package let kind: Kind
  /// The scheme as the script gave it: borders, values, lists, or the type and number of HASH partitions.
  package let given: Vector
  package let count: Int
  /// The type of the partitioning values.
  package let type: ElementType
  /// The hash function of a HASH scheme.
  package let hash: BucketHash
  private let keys: PartitionKeys
  /// Of a scheme that knows the values of a function of the column, and not the column's own.
  private let function: (@Sendable (Vector) throws -> [Int])?

  /// - Parameter hash: differs from the current one for databases that were created with it.
  /// - Throws: `.type` and `.value` for an invalid scheme of this kind.
  package init(_ kind: Kind, _ given: Vector, hash: BucketHash = .current) throws {
    self.kind = kind
    self.hash = hash
    self.given = given
    function = nil
    switch kind {
    case .range:
      guard given.count >= 2 else { throw KernelError.value("a RANGE scheme needs at least two borders") }
      keys = try PartitionKeys(given)
      for border in 1..<given.count where !keys.isLess(border - 1, border) {
        throw KernelError.value("the borders of a RANGE scheme must ascend")
      }
      (count, type) = (given.count - 1, given.type)
    case .value:
      keys = try PartitionKeys(given)
      guard given.count > 0 else { throw KernelError.value("a VALUE scheme needs at least one value") }
      guard keys.areDistinct else { throw KernelError.value("the values of a VALUE scheme must differ") }
      (count, type) = (given.count, given.type)
    case .list:
      let lists = try PartitionScheme.lists(given)
      guard let first = lists.first else { throw KernelError.value("a LIST scheme needs at least one list") }
      let values = try first.emptyLike(capacity: 0)
      var owners: [Int] = []
      for (place, list) in lists.enumerated() {
        try values.append(contentsOf: list)
        owners += Array(repeating: place, count: list.count)
      }
      keys = try PartitionKeys(values, owners: owners)
      guard keys.areDistinct else { throw KernelError.value("the values of a LIST scheme must differ") }
      (count, type) = (lists.count, values.type)
    case .hash:
      guard given.count == 2, (0..<2).allSatisfy({ given.cell(at: $0).elementType.category == .integral }),
        let type = ElementType(rawValue: UInt8(truncatingIfNeeded: try given.cell(at: 0).asInt64() & 63))
      else {
        throw KernelError.value("a HASH scheme needs the type of the column and the number of partitions, as in [INT, 4]")
      }
      let buckets = try given.cell(at: 1).asInt64()
      guard buckets > 0, buckets <= PartitionScheme.countMax else {
        throw KernelError.value("a HASH scheme has 1 to \(PartitionScheme.countMax) partitions, got \(buckets)")
      }
      guard type.storage != .any, type != .complex, type != .point else {
        throw KernelError.type("a partition cannot be told by values of \(type.name)")
      }
      keys = PartitionKeys()
      (count, self.type) = (Int(buckets), type)
    }
    try checkCount()
  }

  /// A scheme for columns of which a function makes the values that `scheme` knows. Only single values of such a column
  /// tell a partition, as with HASH: nothing is known of their order.
  /// - Parameter type: of the columns.
  package init(
    _ scheme: PartitionScheme, of type: ElementType, through function: @escaping @Sendable (Vector) throws -> Vector
  ) {
    (kind, hash, given, count, keys) = (.hash, scheme.hash, scheme.given, scheme.count, PartitionKeys())
    self.type = type
    self.function = { try scheme.partitions(of: try function($0)) }
  }

  /// A VALUE scheme with more values, which get the next places. Only the new ones are converted and hashed.
  /// - Throws: `.value` for a value that it has, and for too many.
  package init(_ scheme: PartitionScheme, addingValues values: Vector) throws {
    precondition(scheme.kind == .value, "only a VALUE scheme gets values")
    let all = try scheme.given.emptyLike(capacity: scheme.count + values.count)
    try all.append(contentsOf: scheme.given)
    try all.append(contentsOf: values)
    (kind, hash, given, count, type, function) = (.value, scheme.hash, all, all.count, all.type, nil)
    keys = PartitionKeys(scheme.keys, followedBy: try PartitionKeys(all.slice(scheme.count, values.count)))
    guard keys.areDistinct else { throw KernelError.value("the values of a VALUE scheme must differ") }
    try checkCount()
  }

  private static let countMax = 1 << 20

  private func checkCount() throws {
    guard count <= PartitionScheme.countMax else {
      throw KernelError.value("a scheme has at most \(PartitionScheme.countMax) partitions, got \(count)")
    }
  }

  private static func lists(_ given: Vector) throws -> [Vector] {
    guard given.storage == .any || given.storage == .array else {
      return try (0..<given.count).map { try Vector.repeating(given.cell(at: $0), count: 1) }
    }
    return try (0..<given.count).map { place in
      let member = given.cell(at: place)
      return try member.vector ?? Vector.repeating(member, count: 1)
    }
  }

  /// The values as the scheme compares them: a timestamp as its date under a scheme of dates.
  package func comparable(_ values: Vector) throws -> Vector {
    // Stored rows lie in the partition of the DOUBLE that is nearest to their decimal.
    if values.type.isDecimal, type.category == .integral { return try values.cast(to: .double).cast(to: type) }
    return type.isLiteral && values.type.isLiteral ? values : try values.cast(to: type == .symbol ? .string : type)
  }

  /// The partition index of each value, converted to the scheme's type; -1 when no partition takes it. Null belongs to
  /// a partition only when the scheme names it.
  /// - Throws: `.type` when the values cannot be converted.
  package func partitions(of values: Vector) throws -> [Int] {
    let converted = try comparable(values)
    if let function { return try function(converted) }
    if kind == .hash {
      return (0..<converted.count).map {
        converted.isNull(at: $0) ? -1 : hash.bucket(of: $0, in: converted, among: count)
      }
    }
    let keys = try PartitionKeys(converted)
    return (0..<converted.count).map { row in
      kind == .range ? self.keys.range(of: keys.key(row)) : self.keys.owner(of: keys.key(row))
    }
  }

  /// The partition index of one value of a column of type `columnType`; -1 when no partition takes it, nil when the
  /// types differ in kind.
  package func partition(of value: PointKey, in columnType: ElementType) -> Int? {
    let isComparable =
      type == columnType || type.isLiteral && columnType.isLiteral
      || type.category == .integral && columnType.category == .integral
    guard function == nil, isComparable, type.storage.width >= columnType.storage.width || type.isLiteral else {
      return nil
    }
    switch value {
    case .integer(let number):
      return kind == .hash ? hash.bucket(of: number, type.storage, among: count) : place(of: .number(number))
    case .text(let text): return kind == .hash ? hash.bucket(of: text, among: count) : place(of: .text(text))
    case .absent: return -1
    }
  }

  /// - Precondition: this is no HASH scheme.
  private func place(of key: PartitionKey) -> Int { kind == .range ? keys.range(of: key) : keys.owner(of: key) }

  /// Whether the scheme can partition by a column of this type.
  package func fits(_ column: Vector) -> Bool {
    guard column.storage != .array, column.storage != .any, column.type.isLiteral == type.isLiteral else {
      return false
    }
    return column.type.isLiteral || column.type == type
      || column.type.isTemporal == type.isTemporal && column.type.category != .floating
  }

  package func misfit(_ column: ElementType, named name: String) -> KernelError {
    .type("the partitioning column `\(name)` is \(column.name), but the partition scheme needs \(type.name) values")
  }

  /// The partitions that may hold values in a range; all when the scheme has no order.
  /// - Parameters:
  ///   - low: nil for no lower bound.
  ///   - high: nil for no upper bound.
  ///   - isOpen: excludes the bounds themselves.
  package func partitions(from low: Vector?, to high: Vector?, isOpen: Bool) throws -> [Int] {
    guard kind != .hash else { return Array(0..<count) }
    let lowKey = try low.map { try PartitionKeys(try comparable($0)).key(0) }
    let highKey = try high.map { try PartitionKeys(try comparable($0)).key(0) }
    return keys.owners(from: lowKey, to: highKey, isOpen: isOpen, isRange: kind == .range)
  }
}

extension PartitionScheme {
  /// The first and last time that each partition can hold, as `type`; nil unless the scheme is ordered by comparable
  /// temporal values.
  package func bounds(as type: ElementType) throws -> (low: Vector, high: Vector)? {
    guard kind == .value || kind == .range, let line = self.type.temporalLine, line == type.temporalLine, !given.hasNull
    else { return nil }
    let (lows, highs) = (try Vector.empty(type, capacity: count), try Vector.empty(type, capacity: count))
    for place in 0..<count {
      let first = given.cell(at: place).rawInteger
      let next = kind == .range ? given.cell(at: place + 1).rawInteger : first + 1
      let low = try moment(first, as: type)
      // In a finer type the moment before the next partition, in a coarser one that of the last.
      let high = max(try moment(next - 1, as: type), try moment(next, as: type) - 1)
      try lows.append(.integer(low, type))
      try highs.append(.integer(high, type))
    }
    return (lows, highs)
  }

  /// The first or last moment of `type` for one that it cannot hold, such as 9999.12.31 in nanoseconds.
  private func moment(_ value: Int64, as type: ElementType) throws -> Int64 {
    let moment = try Cell.integer(value, self.type).castScalar(to: type)
    guard moment.isNull else { return moment.rawInteger }
    let last = type.storage == .int32 ? Int64(Int32.max) : .max
    return value < 0 ? -last : last
  }
}

/// A partitioning value.
package enum PartitionKey: Hashable, Comparable {
  case number(Int64)
  case real(Double)
  case text(String)

  /// Strings are equal when their bytes are. Their order stays that of `String`, by which RANGE tables are stored.
  package static func == (left: PartitionKey, right: PartitionKey) -> Bool {
    switch (left, right) {
    case (.number(let left), .number(let right)): left == right
    case (.real(let left), .real(let right)): left == right
    case (.text(let left), .text(let right)): left.hasSameBytes(as: right)
    default: false
    }
  }

  /// The order of the comparison operators.
  fileprivate func precedes(_ other: PartitionKey) -> Bool {
    guard case .text(let left) = self, case .text(let right) = other else { return self < other }
    return left.bytesPrecede(right)
  }

  package static func < (left: PartitionKey, right: PartitionKey) -> Bool {
    switch (left, right) {
    case (.number(let left), .number(let right)): left < right
    case (.real(let left), .real(let right)): left < right
    case (.text(let left), .text(let right)): left < right
    default: false
    }
  }
}

/// Maps partitioning values to their partitions.
package struct PartitionKeys: Sendable {
  private let keys: [PartitionKey]
  /// The keys where all are integers, else none.
  private let numbers: [Int64]
  private let owners: [PartitionKey: Int]
  let areDistinct: Bool

  /// Without values.
  package init() { (keys, numbers, owners, areDistinct) = ([], [], [:], true) }

  /// - Throws: `.type` for values without an order.
  package init(_ values: Vector, owners: [Int]? = nil) throws {
    switch values.storage {
    case .int8, .int16, .int32, .int64: numbers = (0..<values.count).map { values.cell(at: $0).rawInteger }
    default: numbers = []
    }
    switch values.storage {
    case .int8, .int16, .int32, .int64: keys = numbers.map { .number($0) }
    case .float, .double: keys = (0..<values.count).map { .real(values.cell(at: $0).rawDouble) }
    case .string, .symbol: keys = (0..<values.count).map { .text(values.text(at: $0)) }
    default: throw KernelError.type("a partition cannot be told by values of \(values.type.name)")
    }
    var known: [PartitionKey: Int] = [:]
    for (place, key) in keys.enumerated() where known[key] == nil { known[key] = owners?[place] ?? place }
    areDistinct = known.count == keys.count
    self.owners = known
  }

  /// The keys of both; each key is its own partition.
  fileprivate init(_ first: PartitionKeys, followedBy second: PartitionKeys) {
    (keys, numbers) = (first.keys + second.keys, first.numbers + second.numbers)
    var known = first.owners
    for (offset, key) in second.keys.enumerated() { known[key] = first.keys.count + offset }
    (owners, areDistinct) = (known, known.count == keys.count)
  }

  package func key(_ row: Int) -> PartitionKey { keys[row] }
  func isLess(_ left: Int, _ right: Int) -> Bool { keys[left] < keys[right] }
  func owner(of key: PartitionKey) -> Int { owners[key] ?? -1 }

  /// The place of the last border that is not above `key`; -1 below the first and from the last on.
  func range(of key: PartitionKey) -> Int {
    if case .number(let number) = key, !numbers.isEmpty { return PartitionKeys.range(of: number, in: numbers) }
    return PartitionKeys.range(of: key, in: keys)
  }

  @inline(__always)
  private static func range<Key: Comparable>(of key: Key, in borders: [Key]) -> Int {
    var (low, high) = (0, borders.count)
    while low < high {
      let middle = (low + high) / 2
      if key < borders[middle] { high = middle } else { low = middle + 1 }
    }
    return low == borders.count ? -1 : low - 1
  }

  /// The partitions with values in a range; of a RANGE scheme those that overlap it.
  func owners(from low: PartitionKey?, to high: PartitionKey?, isOpen: Bool, isRange: Bool) -> [Int] {
    let less = { (left: PartitionKey, right: PartitionKey) in isRange ? left < right : left.precedes(right) }
    // Whether a key that a partition begins with, or is, can be above `low` or below `high`.
    let isAbove = { (key: PartitionKey) in low.map { isOpen ? less($0, key) : !less(key, $0) } ?? true }
    let isBelow = { (key: PartitionKey) in high.map { isOpen ? less(key, $0) : !less($0, key) } ?? true }
    guard isRange else { return Set(owners.filter { isAbove($0.key) && isBelow($0.key) }.values).sorted() }
    return (0..<(keys.count - 1)).filter { place in
      low.map { reaches(place, above: $0, isOpen: isOpen) } ?? true && isBelow(keys[place])
    }
  }

  /// Whether a range holds a key above `low`; of whole numbers its last one is known.
  private func reaches(_ place: Int, above low: PartitionKey, isOpen: Bool) -> Bool {
    guard isOpen, case .number(let low) = low, case .number(let border) = keys[place + 1], border > Int64.min else {
      return low < keys[place + 1]
    }
    return low < border - 1
  }
}
