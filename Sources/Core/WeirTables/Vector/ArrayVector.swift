import WeirHost

/// An array vector: each element is a list of values of one type. `offsets[i]..<offsets[i + 1]` are the values of row
/// `i`.
package final class ArrayVector: Vector, @unchecked Sendable {
  /// `count + 1` ascending offsets, the first 0.
  package private(set) var offsets: [Int]
  package private(set) var values: Vector

  package init(offsets: [Int], values: Vector) {
    self.offsets = offsets
    self.values = values
    super.init(type: values.type, storage: .array, scale: values.scale, count: offsets.count - 1, raw: values.raw)
  }

  package convenience init(_ type: ElementType, scale: Int = 0) throws {
    self.init(offsets: [0], values: try Vector.empty(type, scale: scale))
  }

  /// The values of one row; shares memory.
  package func row(_ index: Int) -> Vector { values.slice(offsets[index], offsets[index + 1] - offsets[index]) }

  package override func sharingHeader() -> Vector { ArrayVector(offsets: offsets, values: values.sharingHeader()) }
  package override func cell(at index: Int) -> Cell { .vector(row(index)) }

  package override func isNull(at index: Int) -> Bool {
    let length = offsets[index + 1] - offsets[index]
    return length == 0 || length == 1 && values.isNull(at: offsets[index])
  }

  package override func gather(_ indices: UnsafeBufferPointer<Int>, _ threads: any Threads) throws -> Vector {
    let offsets: [Int] = offsets
    let bound = UInt(count)
    var starts = [Int](repeating: 0, count: indices.count)
    let ends: [Int] = try Self.offsets(count: indices.count) { row in
      guard UInt(bitPattern: indices[row]) < bound else { return 0 }
      starts[row] = offsets[indices[row]]
      return offsets[indices[row] &+ 1] &- offsets[indices[row]]
    }
    return try copyingRanges(from: starts, to: ends, threads)
  }

  package override func slice(_ start: Int, _ count: Int) -> Vector {
    let first = offsets[start]
    let ends = offsets[start...(start + count)].map { $0 - first }
    return ArrayVector(offsets: ends, values: values.slice(first, offsets[start + count] - first))
  }

  package override func emptyLike(capacity: Int) throws -> ArrayVector {
    ArrayVector(offsets: [0], values: try values.emptyLike(capacity: capacity))
  }

  package override func reserve(_ extra: Int) throws {
    try checkGrowth(by: extra)
    offsets.reserveCapacity(offsets.count + extra)
  }

  /// Checks that `offsets`, which doubles, has room for more rows.
  private func checkGrowth(by rows: Int) throws {
    guard offsets.count + rows > offsets.capacity else { return }
    try BufferPool.checkAddressSpace(bytes: max(offsets.count + rows, 2 * offsets.capacity) * MemoryLayout<Int>.stride)
  }

  package override func removeAll() throws {
    offsets = [0]
    values = try values.emptyLike(capacity: 0)
    count = 0
    raw = values.raw
  }

  package override func become(_ other: Vector) {
    guard let other = other as? ArrayVector else { preconditionFailure("elements of another kind") }
    offsets = other.offsets
    values = other.values
    count = other.count
    raw = other.raw
  }

  package override var keepsStringsOfSource: Bool { values.keepsStringsOfSource }

  package override func freeUnusedStrings() {
    guard !values.storage.isFixedWidth else { return }
    values = values.sharingHeader()
    values.freeUnusedStrings()
    raw = values.raw
  }

  /// Appends one row: a vector of values, or a scalar as a row of one value.
  package override func append(_ value: borrowing Cell) throws {
    try checkGrowth(by: 1)
    if let row = value.vector {
      try values.append(contentsOf: row)
    } else {
      try values.append(value)
    }
    finishRow()
  }

  private func finishRow() {
    offsets.append(values.count)
    count += 1
    raw = values.raw
  }

  /// Appends each element of `other` as a row. An empty vector of a tuple becomes a row with one null, as documented.
  package override func append(contentsOf other: Vector) throws {
    // Converted first: when a row does not fit, the vector stays unchanged.
    let rows: ArrayVector = try converted(rows: other)
    try checkGrowth(by: rows.count)
    try values.append(contentsOf: rows.values)
    append(lengthsOf: rows, values: values)
  }

  /// - Parameter longer: its own values, followed by those of `rows`.
  func append(lengthsOf rows: ArrayVector, values longer: Vector) {
    let (before, added) = (longer.count - rows.offsets[rows.count], rows.offsets)
    offsets.append(contentsOf: added.dropFirst().lazy.map { $0 &+ before })
    count += added.count - 1
    values = longer
    raw = longer.raw
  }

  private func converted(rows other: Vector) throws -> ArrayVector {
    if let lists = other as? ArrayVector {
      let isWhole: Bool = lists.values.count == lists.offsets[lists.count]
      if isWhole, lists !== self, lists.scalarTag == scalarTag { return lists }
      let own: Vector = lists.values.slice(0, lists.offsets[lists.count])
      return ArrayVector(offsets: lists.offsets, values: try own.converted(to: type, scale: scale))
    }
    let rows = try emptyLike(capacity: other.count)
    for index in 0..<other.count {
      try Interruption.check(atRow: index)
      let row = other.cell(at: index)
      try rows.append(other.storage == .any && row.vector?.count == 0 ? .void : row)
    }
    return rows
  }

  package override func set(_ index: Int, _ value: borrowing Cell) throws {
    try checkIndex(index)
    let rebuilt = try emptyLike(capacity: values.count)
    try rebuilt.append(contentsOf: slice(0, index))
    try rebuilt.append(value)
    try rebuilt.append(contentsOf: slice(index + 1, count - index - 1))
    become(rebuilt)
  }
}
