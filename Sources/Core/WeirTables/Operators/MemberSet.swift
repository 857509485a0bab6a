import WeirHost

/// The list of `in`, prepared for many rows of integers or strings. Several threads may use it at once.
///
///     let members = try MemberSet(list, for: clients.type)
///     let answers = try members?.contains(clients)
package struct MemberSet {
  private enum Index {
    /// The hash set decides the rows that a filter admits, unless the filter is exact.
    case integers(KeyFilter, IntegerMembers?)
    case fewStrings(StringTails)
    case strings(TextIndex)
  }

  private let type: ElementType
  private let index: Index

  /// Nil for other types, and for lists that `InOperator` has to convert, or searches as quickly.
  package init?(_ list: borrowing Cell, for type: ElementType) throws {
    guard let keys = list.vector ?? list.set?.elements else { return nil }
    guard let tuple = keys as? AnyVector else {
      try self.init(keys: keys, for: type)
      return
    }
    guard let lists = try InOperator.typedLists(tuple), lists.count == 1 else { return nil }
    try self.init(keys: lists[0], for: type)
  }

  init?(keys: Vector, for type: ElementType) throws {
    self.type = type
    guard !keys.storage.isNested, keys.count > 0 else { return nil }
    if type == .string, keys.type == .string || keys.type == .symbol {
      guard let strings = try keys.cast(to: .string) as? StringVector else { return nil }
      index =
        keys.count <= StringTails.countMax
        ? .fewStrings(StringTails(strings)) : .strings(try TextIndex(strings, SerialThreads()))
      return
    }
    guard type.category == .integral && keys.type.category == .integral || type.isTemporal && type == keys.type,
      keys.count > InOperator.comparedKeysMax, let filter = try KeyFilter(keys)
    else { return nil }
    guard !filter.isExact else {
      index = .integers(filter, nil)
      return
    }
    try BufferPool.checkRoom(bytes: 36 * keys.count)
    let longs = try keys.longs()
    let source = longs.pointer(Int64.self)
    index = .integers(filter, withExtendedLifetime(longs) { IntegerMembers(keys.count) { source[$0] } })
  }

  /// BOOL: whether each value is in the list; nil for values of another type.
  package func contains(_ values: Vector) throws -> Vector? {
    guard values.rowType == type else { return nil }
    switch index {
    case .integers(let filter, let members):
      guard let result = try filter.admits(values, SerialThreads()) else { return nil }
      guard let members else { return result }
      let longs = try values.longs()
      let (source, flags) = (longs.pointer(Int64.self), result.pointer(Int8.self))
      try Interruption.inChunks(values.count) { start, end in
        for row in start..<end where flags[row] != 0 { flags[row] = members.contains(source[row]) ? 1 : 0 }
      }
      return withExtendedLifetime(longs) { result }
    case .fewStrings(let tails): return try (values as? StringVector).map(tails.contains)
    case .strings(let index): return try index.contains(values)
    }
  }
}

/// A hash set of a few strings. It hashes only the length and the last eight bytes, so that most other strings are
/// rejected after one load.
private struct StringTails {
  static let countMax = 32
  private static var slotBits: Int { 10 }

  private let keys: StringVector
  /// The index of a key, or -1. Linear probing.
  private var slots = [Int8](repeating: -1, count: 1 << slotBits)

  init(_ keys: StringVector) {
    self.keys = keys
    for index in 0..<keys.count {
      var slot = StringTails.slot(of: keys.bytes(at: index))
      while slots[slot] >= 0 { slot = (slot + 1) % slots.count }
      slots[slot] = Int8(index)
    }
  }

  @inline(__always)
  private static func slot(of text: TextBytes) -> Int {
    let hash = (ByteOrder.lastWord(text) &+ UInt64(truncatingIfNeeded: text.count)) &* 0x9E37_79B9_7F4A_7C15
    return Int(truncatingIfNeeded: hash >> UInt64(64 - slotBits))
  }

  /// Writes the number of the key in each string's first slot, from 1 on, or 0. Without the call that compares
  /// strings, the loop keeps its values in registers.
  @inline(never)
  private static func findCandidates(
    _ references: UnsafePointer<UInt64>, in arena: StringArena, _ slots: UnsafeBufferPointer<Int8>,
    _ target: UnsafeMutablePointer<Int8>, count: Int
  ) {
    for row in 0..<count { target[row] = slots[slot(of: arena.bytes(StringReference(bits: references[row])))] &+ 1 }
  }

  func contains(_ values: StringVector) throws -> Vector {
    let result = try FixedVector(.bool, count: values.count)
    let (target, references, arena) = (result.pointer(Int8.self), values.pointer(UInt64.self), values.arena)
    try slots.withUnsafeBufferPointer { slots in
      try (0..<keys.count).map(keys.bytes).withUnsafeBufferPointer { keys in
        try Interruption.inChunks(values.count) { start, end in
          StringTails.findCandidates(references + start, in: arena, slots, target + start, count: end - start)
          for row in start..<end where target[row] != 0 {
            let text = arena.bytes(StringReference(bits: references[row]))
            if ByteOrder.equal(keys[Int(target[row] &- 1)], text) {
              target[row] = 1
              continue
            }
            var slot = StringTails.slot(of: text)
            while slots[slot] >= 0, !ByteOrder.equal(keys[Int(slots[slot])], text) {
              slot = (slot &+ 1) & (1 << StringTails.slotBits - 1)
            }
            target[row] = slots[slot] >= 0 ? 1 : 0
          }
        }
      }
    }
    return withExtendedLifetime((values, keys)) { result }
  }
}
