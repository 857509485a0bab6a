import WeirTables

/// The groups of an engine whose states lie in numbered slots. A group that is removed leaves its slot to a new one.
struct StateGroups {
  private var names: GroupNumbers
  /// The slot of each group.
  private var slots: [Int] = []
  private var free: [Int] = []
  private var slotCount = 0
  private let hasKeys: Bool

  /// - Parameter keys: the key columns, without rows.
  init(_ keys: [Vector]) throws {
    names = try GroupNumbers(keys)
    hasKeys = !keys.isEmpty
  }

  /// Groups with a state.
  var count: Int { slots.count }

  /// The rows of a batch by slots. New groups get slots.
  /// - Parameter places: the indices of the key columns.
  mutating func rows(_ columns: [Vector], at places: [Int], rowCount: Int) throws -> BatchGroups {
    guard hasKeys else {
      if slots.isEmpty { takeSlots(1) }
      return BatchGroups(rowCount: rowCount)
    }
    guard rowCount != 1 else {
      var id: Int32 = 0
      try names.write(columns, at: places, rowCount: 1, into: &id)
      takeSlots(names.count)
      return BatchGroups(rowCount: 1, group: slots[Int(id)])
    }
    var ids = try names.ids(of: places.map { columns[$0] }, rowCount: rowCount)
    takeSlots(names.count)
    // As long as no group was removed, groups have the slots of their numbers.
    if slotCount > slots.count || !free.isEmpty || hasMoved { for row in ids.indices { ids[row] = slots[ids[row]] } }
    return BatchGroups(ids, groupCount: slotCount)
  }

  /// The slot of a row's group. A new group gets one.
  mutating func slot(of row: UnsafePointer<Cell>, at places: [Int]) throws -> Int {
    if let number = names.known(row, at: places), number < slots.count { return slots[number] }
    let number = try names.number(adding: row, at: places)
    takeSlots(names.count)
    return slots[number]
  }

  private var hasMoved = false

  private mutating func takeSlots(_ count: Int) {
    while slots.count < count {
      if let slot = free.popLast() {
        slots.append(slot)
      } else {
        slots.append(slotCount)
        slotCount += 1
      }
    }
  }

  /// Forgets the groups in these slots.
  mutating func remove(_ removed: Set<Int>) throws {
    let kept = slots.indices.filter { !removed.contains(slots[$0]) }
    free += slots.filter { removed.contains($0) }
    try names.keep(kept)
    slots = kept.map { slots[$0] }
    hasMoved = true
  }

  /// The slots that have a group.
  var takenSlots: Set<Int> { Set(slots) }

  // MARK: Snapshots

  /// The slot of each group, then its keys.
  func encode() throws -> [Vector] {
    let encoded = try FixedVector(.long, count: slots.count)
    for (group, slot) in slots.enumerated() { encoded.pointer(Int64.self)[group] = Int64(slot) }
    return [encoded] + names.keys
  }

  mutating func decode(_ columns: [Vector]) throws {
    guard let encoded = columns.first, encoded.type == .long, columns.count == names.keys.count + 1,
      zip(columns.dropFirst(), names.keys).allSatisfy({ $0.type == $1.type && $0.count == encoded.count })
    else { throw RunningFunction.damaged }
    slots = (0..<encoded.count).map { Int(encoded.pointer(Int64.self)[$0]) }
    guard slots.allSatisfy({ $0 >= 0 }), takenSlots.count == slots.count else { throw RunningFunction.damaged }
    names = try GroupNumbers(names.keys)
    _ = try names.ids(of: Array(columns.dropFirst()), rowCount: hasKeys ? slots.count : 0)
    slotCount = (slots.max() ?? -1) + 1
    free = Array(Set(0..<slotCount).subtracting(slots)).sorted()
    hasMoved = true
  }
}
