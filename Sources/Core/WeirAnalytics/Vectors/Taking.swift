import WeirTables

/// The row numbers that `take`, `stretch` and similar functions select.
package enum Taking {
  /// `wanted` rows, cyclically from the first of `count`; when negative, as many that end with the last.
  package static func cyclic(_ wanted: Int, of count: Int) throws -> [Int] {
    let length = Int(min(wanted.magnitude, UInt(Int.max)))
    try BufferPool.checkRoom(rowNumbers: length)
    guard count > 0 else { return Array(repeating: -1, count: length) }
    var next = wanted >= 0 ? 0 : (count - length % count) % count
    return try [Int](unsafeUninitializedCapacity: length) { buffer, initialized in
      var place = 0
      while place < length {
        try Interruption.check(atRow: place)
        buffer[place] = next
        next &+= 1
        if next == count { next = 0 }
        place &+= 1
      }
      initialized = length
    }
  }

  /// Repeats each row `times` times; null and negative numbers count as 0.
  /// - Throws: `.shape` when the numbers of rows and `times` differ.
  package static func repeated(_ times: Vector, of count: Int) throws -> [Int] {
    guard times.count == count else {
      throw KernelError.shape("\(times.count) numbers of repetitions for \(count) elements")
    }
    let times = try times.longs()
    let numbers = (0..<count).map { max(Int(times.pointer(Int64.self)[$0]), 0) }
    let total = numbers.reduce(0) { $0 > Int.max - $1 ? Int.max : $0 + $1 }
    try BufferPool.checkRoom(rowNumbers: total)
    var rows: [Int] = []
    rows.reserveCapacity(total)
    for (row, number) in numbers.enumerated() {
      try Interruption.inChunks(number) { rows += repeatElement(row, count: $1 - $0) }
    }
    return rows
  }

  /// `wanted` rows in which each of `count` rows is repeated equally often; the first ones once more when it does not
  /// divide evenly.
  package static func stretched(_ wanted: Int, of count: Int) throws -> [Int] {
    guard wanted >= 0 else { throw KernelError.range("the length must not be negative, got \(wanted)") }
    try BufferPool.checkRoom(rowNumbers: wanted)
    guard count > 0 else { return Array(repeating: -1, count: wanted) }
    let each = wanted / count
    let more = wanted % count
    var rows: [Int] = []
    rows.reserveCapacity(wanted)
    for row in 0..<count {
      try Interruption.inChunks(each + (row < more ? 1 : 0)) { rows += repeatElement(row, count: $1 - $0) }
    }
    return rows
  }
}
