import WeirTables

/// The hash indexes of the long lists of `in`, while a statement runs in parts. Otherwise each part builds one.
final class MemberIndexes {
  /// A list is known by its address. The header that is kept here prevents changes in place.
  private var known: [(list: Vector, keys: Vector, index: KeyIndex)] = []

  static let listCountMin = 1 << 12
  private static let countMax = 4

  /// Nil for values and lists that `in` has to convert first.
  fileprivate func contains(_ values: Vector, in list: Vector) throws -> Vector? {
    let types = [values.type, list.type]
    guard !values.storage.isNested, !list.storage.isNested else { return nil }
    var common = values.type
    if types.allSatisfy({ $0 == .symbol || $0 == .string }) {
      common = .string
    } else if types.allSatisfy({ $0 == .int || $0 == .long }) {
      common = types.contains(.long) ? .long : .int
    } else if values.type != list.type || values.scale != list.scale {
      return nil
    }
    let (_, keys, index) = try entry(list, as: common)
    let own = try values.type == common ? values : values.cast(to: common)
    let result = try FixedVector(.bool, count: own.count)
    for row in 0..<own.count {
      try Interruption.check(atRow: row)
      result.pointer(Int8.self)[row] = index.find(own.cell(at: row), in: keys) == nil ? 0 : 1
    }
    return result
  }

  private func entry(_ list: Vector, as type: ElementType) throws -> (list: Vector, keys: Vector, index: KeyIndex) {
    let found = known.first { $0.list.raw == list.raw && $0.list.count == list.count && $0.keys.type == type }
    if let found { return found }
    if known.count == Self.countMax { known.removeFirst() }
    let held = list.sharingHeader()
    let keys = try list.type == type ? held : list.cast(to: type)
    // The index has from two to four slots of 4 bytes for each key.
    try BufferPool.checkRoom(bytes: 8 << (Int.bitWidth - (keys.count - 1).leadingZeroBitCount))
    known.append((held, keys, try KeyIndex(over: keys)))
    return known[known.count - 1]
  }
}

extension SessionContext {
  /// The operator `in`.
  package func contains(_ values: borrowing Cell, in list: borrowing Cell) throws -> Cell {
    if let keys = list.vector, keys.count >= MemberIndexes.listCountMin {
      if let column = values.vector, let answers = try memberIndexes?.contains(column, in: keys) {
        return .vector(answers)
      }
      // The operator builds a set of integers outside of checked memory.
      if keys.type.isIntegerLike || keys.type.isTemporal { try BufferPool.checkRoom(bytes: 18 * keys.count) }
    }
    return try InOperator.contains(values, in: list)
  }

  /// Runs a statement whose parts share the indexes of their lists.
  package func sharingMemberIndexes(_ body: () throws -> Void) rethrows {
    let before = memberIndexes
    memberIndexes = before ?? MemberIndexes()
    defer { memberIndexes = before }
    try body()
  }
}
