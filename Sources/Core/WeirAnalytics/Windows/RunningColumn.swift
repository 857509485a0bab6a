import WeirTables

/// One column of doubles through one state.
enum RunningColumn {
  /// The values of a whole column.
  @inline(__always)
  static func values<State: WholeState & ~Copyable>(_ values: Vector, _ initial: consuming State) throws -> Vector
  where State.Row == Double, State.Output == Double {
    let numbers = try values.doubles()
    let input = numbers.pointer(Double.self)
    let result = try FixedVector(.double, count: numbers.count)
    let output = result.pointer(Double.self)
    var state = initial
    // A step may read its whole window.
    try Interruption.inChunks(numbers.count, of: 256) { start, end in
      var row = start
      while row < end {
        output[row] = state.step(input[row])
        row &+= 1
      }
    }
    return withExtendedLifetime(numbers) { result }
  }
}

extension RunningFunction {
  /// The values of one column of doubles.
  @inline(__always)
  static func column<State: WholeState & ~Copyable>(
    _ initial: @autoclosure @escaping () -> State, like columns: [Vector],
    finish: ((FixedVector) throws -> Vector)? = nil
  ) throws -> RunningFunction where State.Row == Double, State.Output == Double {
    try states(
      of: initial(), common: (), like: columns, type: .double, convert: { try WindowDoubles.converted($0) },
      rows: { WindowDoubles($0) }, finish: finish)
  }
}
