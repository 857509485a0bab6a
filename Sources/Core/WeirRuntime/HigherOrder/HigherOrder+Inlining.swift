import WeirTables

// The calls of higher-order functions as `InlinedCalls`. Each gives nil when the interpreter has to make the calls.
extension HigherOrder {
  /// The calls with the elements at equal positions.
  static func inlined(
    _ function: Function, _ inputs: @autoclosure () -> [InlinedCalls.Input?], count: Int, _ session: SessionContext
  ) throws -> BatchResults? {
    guard function.runsScript, InlinedCalls.pay(count: count, session), case let inputs = inputs(),
      inputs.allSatisfy({ $0 != nil })
    else { return nil }
    return try InlinedCalls(inputs, count: count).results(of: function, session)
  }

  /// The calls with ranges of the rows.
  static func inlined(
    _ function: Function, _ source: ArgumentRows, _ ranges: @autoclosure () -> [Range<Int>], _ session: SessionContext
  ) throws -> BatchResults? {
    guard function.runsScript, let columns = source.columns, case let ranges = ranges(),
      InlinedCalls.pay(count: ranges.count, rows: ranges.reduce(0) { $0 + $1.count }, session)
    else { return nil }
    return try InlinedCalls(columns.map { .lists($0) }, ranges: ranges).results(of: function, session)
  }

  /// A value for each window, and null for a row without one.
  static func inlined(
    _ function: Function, _ source: ArgumentRows, windows: [Range<Int>?], _ session: SessionContext
  ) throws -> Vector? {
    guard function.runsScript,
      InlinedCalls.pay(windowCount: windows.count, rows: windows.reduce(0) { $0 + ($1?.count ?? 0) }, session),
      let results = try inlined(function, source, windows.compactMap { $0 }, session)
    else { return nil }
    if let column = try results.scalars(widens: true) {
      var call = -1
      return try column.gather(
        windows.map { window in
          guard window != nil else { return -1 }
          call += 1
          return call
        })
    }
    var all = VectorBuilder(capacity: windows.count)
    try results.visit { _, result in
      while windows[all.count] == nil { try all.add(.void) }
      try all.add(result)
    }
    while all.count < windows.count { try all.add(.void) }
    return try all.finish()
  }

  /// The calls with the rows of matrices or array vectors.
  static func inlined(
    _ function: Function, rowsOf x: borrowing Cell, _ y: borrowing Cell, _ session: SessionContext
  ) throws -> Vector? {
    func rows(_ value: borrowing Cell) throws -> ArrayVector? {
      guard let matrix = value.matrix else { return value.vector as? ArrayVector }
      let values = try matrix.values.transposed(rows: matrix.rows, columns: matrix.columns, session.host.threads)
      return ArrayVector(offsets: (0...matrix.rows).map { $0 * matrix.columns }, values: values)
    }
    guard function.runsScript, Shortcut.inlining.isOn, let first = try rows(x) else { return nil }
    var columns = [first.values]
    if !y.isMissing {
      guard let second = try rows(y), second.offsets == first.offsets else { return nil }
      columns.append(second.values)
    }
    return try inlined(function, ArgumentRows(columns), InlinedCalls.ranges(at: first.offsets), session)?.built()
  }
}
