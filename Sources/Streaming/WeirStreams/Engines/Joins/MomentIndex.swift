import WeirTables

/// The latest row for each pair of a group and a time: a hash table that keeps the order of insertion.
///
///     index.insert(MomentIndex.Entry(group: group, time: time, row: row))
///     if let entry = index.find(group: group, time: time) { index[entry].isJoined = true }
struct MomentIndex {
  struct Entry {
    let group: Int
    let time: Int64
    let row: Int
    var isJoined = false
    /// Whether a later entry has the same group and time.
    fileprivate var isReplaced = false

    init(group: Int, time: Int64, row: Int) {
      self.group = group
      self.time = time
      self.row = row
    }
  }

  private var all: [Entry] = []
  /// Indices of `all`, with open addressing and linear probing. At least half are free, which is -1.
  private var slots = [Int](repeating: -1, count: 2)

  /// The entries that no other has replaced, in the order of their insertion.
  var entries: [Entry] { all.filter { !$0.isReplaced } }

  subscript(index: Int) -> Entry {
    get { all[index] }
    set { all[index] = newValue }
  }

  /// - Returns: the index of the entry; nil if there is none.
  func find(group: Int, time: Int64) -> Int? {
    let index = slots[slot(group: group, time: time)]
    return index < 0 ? nil : index
  }

  /// Adds an entry, which replaces the one with its group and time.
  mutating func insert(_ entry: Entry) {
    reserve(1)
    let slot = slot(group: entry.group, time: entry.time)
    if slots[slot] >= 0 { all[slots[slot]].isReplaced = true }
    slots[slot] = all.count
    all.append(entry)
  }

  /// Makes room for some more entries.
  mutating func reserve(_ extra: Int) {
    var size = slots.count
    while size < 2 * (all.count + extra) { size *= 2 }
    guard size > slots.count else { return }
    all.reserveCapacity(size / 2)
    slots = [Int](repeating: -1, count: size)
    for index in all.indices { slots[slot(group: all[index].group, time: all[index].time)] = index }
  }

  /// The slot of an entry, or the free one that it would get.
  private func slot(group: Int, time: Int64) -> Int {
    // Times may differ in their highest bits only, which one round does not spread.
    let hash = KeyHash.mix(KeyHash.mix(KeyHash.mix(UInt64(bitPattern: time)) ^ UInt64(truncatingIfNeeded: group)))
    var slot = Int(truncatingIfNeeded: hash) & (slots.count - 1)
    while slots[slot] >= 0, all[slots[slot]].group != group || all[slots[slot]].time != time {
      slot = (slot + 1) & (slots.count - 1)
    }
    return slot
  }
}
