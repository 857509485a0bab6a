import CKernels
import WeirTables

/// Finds the children of a super table by the bytes of their names.
struct ChildIndex {
  /// Ordinals in open addressing, -1 for free slots. Their number is a power of two, and more than half are free.
  private var slots: [Int32] = []
  /// By ordinal.
  private var names: StringVector

  /// - Parameter names: by ordinal; those of children that were dropped are empty.
  init(_ names: StringVector) {
    self.names = names
    fill()
  }

  private mutating func fill() {
    var size = 16
    while size < names.count * 4 { size *= 2 }
    slots = [Int32](repeating: -1, count: size)
    for ordinal in 0..<names.count { put(ordinal) }
  }

  private mutating func put(_ ordinal: Int) {
    let name = names.bytes(at: ordinal)
    if !name.isEmpty { slots[slot(of: name)] = Int32(ordinal) }
  }

  /// - Parameter names: the same with one more.
  mutating func add(_ names: StringVector) {
    self.names = names
    if names.count * 2 > slots.count { fill() } else { put(names.count - 1) }
  }

  /// - Parameter last: the ordinal of the name before: rows often come in the order of their tables.
  /// - Returns: -1 when no child has the name.
  func ordinal(of name: UnsafeBufferPointer<UInt8>, behind last: Int32 = -1) -> Int32 {
    let next = Int(last) + 1
    if next < names.count, ChildIndex.areEqual(names.bytes(at: next), name) { return last + 1 }
    return slots[slot(of: name)]
  }

  /// The slot that has a name, or the free one that it would get.
  private func slot(of name: UnsafeBufferPointer<UInt8>) -> Int {
    var slot = Int(truncatingIfNeeded: ChildIndex.hash(name)) & (slots.count - 1)
    while slots[slot] >= 0, !ChildIndex.areEqual(names.bytes(at: Int(slots[slot])), name) {
      slot = (slot + 1) & (slots.count - 1)
    }
    return slot
  }

  private static func areEqual(_ left: UnsafeBufferPointer<UInt8>, _ right: UnsafeBufferPointer<UInt8>) -> Bool {
    guard left.count == right.count, let first = left.baseAddress, let second = right.baseAddress else { return false }
    return memcmp(first, second, left.count) == 0
  }

  private static func hash(_ bytes: UnsafeBufferPointer<UInt8>) -> UInt64 {
    var hash = UInt64(truncatingIfNeeded: bytes.count)
    var word: UInt64 = 0
    var index = 0
    while index < bytes.count {
      word = word << 8 | UInt64(bytes[index])
      index += 1
      if index & 7 == 0 { (hash, word) = (mix(hash ^ word), 0) }
    }
    return mix(hash ^ word)
  }

  private static func mix(_ value: UInt64) -> UInt64 {
    let product = value &* 0x9E37_79B9_7F4A_7C15
    return product ^ product >> 32
  }
}
