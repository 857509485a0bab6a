import WeirTables

/// A value for some of an engine's groups. It needs no hashing while new groups come in ascending order.
struct GroupValues<Value> {
  /// In the order in which the groups came.
  private(set) var entries: [(group: Int, value: Value)] = []
  /// The index in `entries` of each group; nil while they are ascending.
  private var indices: [Int: Int]?

  subscript(group: Int) -> Value? { index(of: group).map { entries[$0].value } }

  mutating func set(_ value: Value, for group: Int) {
    if let index = index(of: group) { return entries[index].value = value }
    if indices == nil, let last = entries.last?.group, group < last {
      indices = Dictionary(uniqueKeysWithValues: zip(entries.map { $0.group }, entries.indices))
    }
    indices?[group] = entries.count
    entries.append((group, value))
  }

  private func index(of group: Int) -> Int? {
    if let indices { return indices[group] }
    guard let last = entries.last?.group, group <= last else { return nil }
    let index = group == last ? entries.count - 1 : entries.partitionPoint(where: { $0.group < group })
    return entries[index].group == group ? index : nil
  }
}
