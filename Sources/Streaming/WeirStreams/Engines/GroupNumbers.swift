import WeirHost
import WeirTables

/// Groups by the values of their key columns, numbered as they come.
struct GroupNumbers {
  /// For each key column the value of every group.
  private(set) var keys: [Vector]
  private var columns: [NumberedValues]
  /// For each column but the first the numbers of its values together with those of the columns before.
  private var pairs: [NumberedIntegers]

  /// - Parameter keys: the key columns, without rows.
  init(_ keys: [Vector]) throws {
    self.keys = try keys.map { try $0.emptyLike(capacity: 16) }
    columns = try keys.map { try NumberedValues($0) }
    pairs = keys.dropFirst().map { _ in NumberedIntegers() }
  }

  var count: Int { keys.first?.count ?? 1 }

  /// The number of a group that there is; nil for others.
  /// - Precondition: there is one key column, and the key is a scalar of its type.
  @inline(__always)
  func known(_ key: borrowing Cell) -> Int? {
    // The column where it lies: a copy would count its references.
    columns.withUnsafeBufferPointer { $0[0].known(key) }
  }

  /// The number of a row's group; nil for a new one. Changes nothing: `mutating` spares copies of the columns.
  /// - Parameter places: the indices of the key columns, whose values are scalars of their types.
  mutating func known(_ row: UnsafePointer<Cell>, at places: [Int]) -> Int? {
    guard !places.isEmpty else { return 0 }
    guard var number = columns[0].knownInPlace(row[places[0]]) else { return nil }
    for index in pairs.indices {
      guard let other = columns[index + 1].knownInPlace(row[places[index + 1]]),
        let pair = pairs[index].known(Int64(number) << 32 | Int64(other))
      else { return nil }
      number = pair
    }
    return number
  }

  /// The number of a row's group. A new group gets one.
  mutating func number(adding row: UnsafePointer<Cell>, at places: [Int]) throws -> Int {
    guard !places.isEmpty else { return 0 }
    var number = try columns[0].number(adding: row[places[0]])
    for index in pairs.indices {
      let other = try columns[index + 1].number(adding: row[places[index + 1]])
      number = pairs[index].number(of: Int64(number) << 32 | Int64(other))
    }
    if number >= count { for (own, place) in zip(keys, places) { try own.append(row[place]) } }
    return number
  }

  /// The rows of a batch by their groups, which get numbers if they are new.
  mutating func rows(of keys: [Vector], rowCount: Int) throws -> BatchGroups {
    guard !columns.isEmpty else { return BatchGroups(rowCount: rowCount) }
    return BatchGroups(try ids(of: keys, rowCount: rowCount), groupCount: count)
  }

  /// The number of each row's group. New groups get the next numbers.
  mutating func ids(of keys: [Vector], rowCount: Int) throws -> [Int] {
    try withUnsafeTemporaryAllocation(of: Int32.self, capacity: rowCount) { numbers in
      guard let base = numbers.baseAddress, rowCount > 0 else { return [] }
      try write(keys, at: keys.indices, rowCount: rowCount, into: base)
      return numbers.map { Int($0) }
    }
  }

  /// Writes the number of each row's group. New groups get the next numbers.
  /// - Parameter places: the indices of the key columns among those of the rows.
  /// - Throws: `.interrupted`, `.memory`; then no group was added.
  mutating func write(
    _ rows: [Vector], at places: some RandomAccessCollection<Int>, rowCount: Int,
    into numbers: UnsafeMutablePointer<Int32>
  ) throws {
    guard let first = places.first else { return numbers.update(repeating: 0, count: rowCount) }
    do {
      try columns[0].write(rows[first], into: numbers)
      if pairs.isEmpty, columns[0].count == count { return }
      try addGroups(places.map { rows[$0] }, rowCount, numbers)
    } catch {
      try removeIncompleteGroups()
      throw error
    }
  }

  /// Removes the groups that have a number, but no value in some of the `keys`. Later groups would get wrong keys.
  @inline(never)
  private mutating func removeIncompleteGroups() throws {
    let completeCount: Int = keys.map { $0.count }.min() ?? 0
    try keep(Array(0..<completeCount))
  }

  private mutating func addGroups(
    _ keys: [Vector], _ rowCount: Int, _ numbers: UnsafeMutablePointer<Int32>
  ) throws {
    if !pairs.isEmpty { try writePairs(keys, rowCount, into: numbers) }
    let known = count
    var new: [Int] = []
    for row in 0..<rowCount where numbers[row] >= known + new.count { new.append(row) }
    guard !new.isEmpty else { return }
    for (own, column) in zip(self.keys, keys) { try own.append(contentsOf: try column.gather(new)) }
  }

  private mutating func writePairs(
    _ keys: [Vector], _ rowCount: Int, into numbers: UnsafeMutablePointer<Int32>
  ) throws {
    try withUnsafeTemporaryAllocation(of: Int32.self, capacity: rowCount) { others in
      guard let others = others.baseAddress else { return }
      for place in pairs.indices {
        try columns[place + 1].write(keys[place + 1], into: others)
        for row in 0..<rowCount {
          numbers[row] = Int32(pairs[place].number(of: Int64(numbers[row]) << 32 | Int64(others[row])))
        }
      }
    }
  }

  /// Takes the groups of a snapshot, one for each row.
  /// - Throws: `.io` when the columns are not those of different groups.
  mutating func restore(_ keys: [Vector]) throws {
    let count = keys.first?.count ?? 0
    guard keys.allSatisfy({ $0.count == count }) else { throw RunningFunction.damaged }
    self = try GroupNumbers(keys)
    guard try ids(of: keys, rowCount: count) == Array(0..<count) else { throw RunningFunction.damaged }
  }

  /// Forgets all groups but these, which get the numbers from 0 on. It cannot be interrupted.
  /// - Throws: `.memory`; then nothing has changed.
  mutating func keep(_ groups: [Int]) throws {
    let former: [Vector] = keys
    self = try StopFlag.watching(nil) { () throws -> GroupNumbers in
      let kept: [Vector] = try former.map { try $0.gather(groups) }
      var renumbered: GroupNumbers = try GroupNumbers(kept)
      _ = try renumbered.ids(of: kept, rowCount: groups.count)
      return renumbered
    }
  }
}
