/// The rows of a column of strings, for `min` and `max`.
struct StringRows: AggregateInput {
  let strings: StringVector
  let isLargest: Bool

  @inline(__always) func isMissing(_ row: Int) -> Bool { strings.pointer(UInt64.self)[row] == 0 }

  @inline(__always)
  func value(_ row: Int) -> ExtremeString.Value {
    strings.prefetch(after: row)
    return (strings.bytes(at: row), row, isLargest)
  }

  /// The least or greatest string of each group; null for a group without one.
  @inline(__always)
  func extremes(_ groups: some StateRows) throws -> Vector {
    // Copies, because a gathered string would keep all bytes of the column in memory.
    let result = try StringVector(strings.type, count: 0)
    for state in groups.states(self, ExtremeString.self) { try result.appendBytes(state.bytes) }
    return withExtendedLifetime(strings) { result }
  }
}

/// The least or greatest string so far. Its bytes belong to the column.
struct ExtremeString: AggregateState {
  typealias Value = (bytes: TextBytes, row: Int, isLargest: Bool)

  private var best: Value = (TextBytes(start: nil, count: 0), -1, false)

  /// -1 when there was no value.
  var row: Int { best.row }
  var bytes: TextBytes { best.bytes }

  @inline(__always)
  mutating func add(_ value: Value) {
    let (lower, higher) = value.isLargest ? (best.bytes, value.bytes) : (value.bytes, best.bytes)
    if best.row < 0 || ByteOrder.precedes(lower, higher) { best = value }
  }

  @inline(__always) mutating func merge(_ later: ExtremeString) { if later.row >= 0 { add(later.best) } }
}
