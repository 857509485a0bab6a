import WeirTables

/// Integers numbered in the order in which they first come: a hash table with open addressing and linear probing.
struct NumberedIntegers {
  private struct Entry: BitwiseCopyable {
    var key: Int64 = 0
    /// Plus one; 0 for an empty entry.
    var number: Int32 = 0
  }

  private var entries = [Entry](repeating: Entry(), count: 16)
  private(set) var count = 0

  /// Writes the number of each value.
  mutating func write<Element: FixedWidthInteger>(
    _ values: UnsafePointer<Element>, count rowCount: Int, into numbers: UnsafeMutablePointer<Int32>
  ) {
    var row = 0
    while row < rowCount {
      // Stops at a value that is new, because the table may have to grow for it.
      row = entries.withUnsafeBufferPointer { entries in
        var row = row
        while row < rowCount {
          let entry = entries[NumberedIntegers.place(of: Int64(truncatingIfNeeded: values[row]), in: entries)]
          guard entry.number > 0 else { break }
          numbers[row] = entry.number &- 1
          row &+= 1
        }
        return row
      }
      guard row < rowCount else { return }
      numbers[row] = Int32(add(Int64(truncatingIfNeeded: values[row])))
      row += 1
    }
  }

  /// Nil for a key that has not come yet.
  @inline(__always)
  func known(_ key: Int64) -> Int? {
    let entry = entries.withUnsafeBufferPointer { $0[NumberedIntegers.place(of: key, in: $0)] }
    return entry.number > 0 ? Int(entry.number) - 1 : nil
  }

  mutating func number(of key: Int64) -> Int {
    known(key) ?? add(key)
  }

  /// Where a key is, or the empty entry where it would be.
  @inline(__always)
  private static func place(of key: Int64, in entries: UnsafeBufferPointer<Entry>) -> Int {
    let mask = entries.count &- 1
    // Multiplied by 2^64 divided by the golden ratio, keys that lie close together go far apart (Knuth, volume 3, 6.4).
    let hash = UInt64(bitPattern: key) &* 0x9E37_79B9_7F4A_7C15
    var place = Int(truncatingIfNeeded: hash >> 32) & mask
    while entries[place].number != 0, entries[place].key != key { place = (place &+ 1) & mask }
    return place
  }

  /// - Precondition: the key is new.
  private mutating func add(_ key: Int64) -> Int {
    if (count + 1) * 2 > entries.count {
      let old = entries
      entries = Array(repeating: Entry(), count: old.count * 2)
      for entry in old where entry.number > 0 { put(entry) }
    }
    count += 1
    put(Entry(key: key, number: Int32(count)))
    return count - 1
  }

  private mutating func put(_ entry: Entry) {
    let place = entries.withUnsafeBufferPointer { NumberedIntegers.place(of: entry.key, in: $0) }
    entries[place] = entry
  }
}
