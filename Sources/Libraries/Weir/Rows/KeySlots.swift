/// Numbers the keys of records in the order of their first use.
///
/// Each record uses its keys in the same order. So a key is nearly always the next one, and is found without a hash.
struct KeySlots {
  private var keys: [String] = []
  /// Empty while there are few keys.
  private var slots: [String: Int] = [:]
  private var next = 0

  private static let fewKeys = 16

  /// A new key gets the next number.
  @inline(__always)
  mutating func slot(of key: String) -> Int {
    let slot = next < keys.count && keys[next] == key ? next : find(key)
    next = slot + 1 == keys.count ? 0 : slot + 1
    return slot
  }

  private mutating func find(_ key: String) -> Int {
    if let slot = keys.count <= Self.fewKeys ? keys.firstIndex(of: key) : slots[key] { return slot }
    if keys.isEmpty { keys.reserveCapacity(Self.fewKeys) }
    keys.append(key)
    if keys.count > Self.fewKeys { for slot in slots.count..<keys.count { slots[keys[slot]] = slot } }
    return keys.count - 1
  }
}
