extension Vector {
  /// A BOOL for each element: whether it is null, or with `inverted` whether it is not.
  package final func nullFlags(inverted: Bool = false) throws -> FixedVector {
    let result = try FixedVector(.bool, count: count)
    let (flags, flip, count) = (result.pointer(Int8.self), Int8(inverted ? 1 : 0), count)
    @inline(__always) func write<Element>(_ values: UnsafeMutablePointer<Element>, isNull: (Element) -> Bool) {
      for row in 0..<count { flags[row] = (isNull(values[row]) ? 1 : 0) ^ flip }
    }
    switch storage {
    case .int8 where type != .void: write(pointer(Int8.self)) { $0.isNull }
    case .int32: write(pointer(Int32.self)) { $0.isNull }
    case .int64: write(pointer(Int64.self)) { $0.isNull }
    case .double: write(pointer(Double.self)) { $0.isNull }
    default: for row in 0..<count { flags[row] = (isNull(at: row) ? 1 : 0) ^ flip }
    }
    return withExtendedLifetime(self) { result }
  }

  /// The indices of the nulls.
  package final func nullRows() throws -> [Int] {
    guard hasNull else { return [] }
    let flags = try nullFlags()
    let isNull = flags.pointer(Int8.self)
    return try withExtendedLifetime(flags) { try (0..<count).filterRows { isNull[$0] == 1 } }
  }
}
