/// The sum of unscaled decimals. It keeps their scale, and takes the next wider type.
struct DecimalSum: AggregateState {
  private var sum: Int128 = 0
  /// The multiples of 2^128 that `sum` has lost. With them, an overflow does not depend on the order of the rows.
  private var carries: Int = 0
  private var isEmpty: Bool = true

  @inline(__always)
  mutating func add(_ value: Int128) {
    let (next, overflow) = sum.addingReportingOverflow(value)
    if overflow { carries &+= value < 0 ? -1 : 1 }
    sum = next
    isEmpty = false
  }

  @inline(__always)
  mutating func merge(_ later: DecimalSum) {
    guard !later.isEmpty else { return }
    add(later.sum)
    carries &+= later.carries
  }

  /// Returns the sum of all rows; nil unless they are decimals.
  /// - Throws: `.overflow` when the sum does not fit.
  static func whole(_ vector: Vector) throws -> Cell? {
    guard vector.rowType.isDecimal else { return nil }
    var state = DecimalSum()
    try Interruption.inChunks(vector.count) { state.merge(Reduction.run(DecimalRows(vector), $0, $1)) }
    return try column([state], of: vector).cell(at: 0)
  }

  /// Returns the sum of each group or range of a column of decimals.
  static func sums(_ vector: Vector, _ rows: some StateRows) throws -> Vector {
    try withExtendedLifetime(vector) { try column(rows.states(DecimalRows(vector), DecimalSum.self), of: vector) }
  }

  private static func column(_ states: [DecimalSum], of vector: Vector) throws -> Vector {
    let type: ElementType = vector.type == .decimal32 ? .decimal64 : .decimal128
    let result = try FixedVector(type, count: states.count, scale: vector.scale)
    for (row, state) in states.enumerated() {
      guard state.carries == 0 else { throw DecimalScale.overflow }
      if state.isEmpty {
        DecimalElements.storeNull(result, row)
      } else {
        try DecimalElements.store(state.sum, result, row)
      }
    }
    return result
  }
}

/// The unscaled values of any of the three decimal types. One loop serves them all, because its branch is predicted.
struct DecimalRows: AggregateInput {
  private let values: UnsafeMutableRawPointer
  private let width: Int

  init(_ vector: Vector) {
    values = vector.raw
    width = vector.storage.width
  }

  @inline(__always)
  func isMissing(_ row: Int) -> Bool {
    if width == 8 { return values.assumingMemoryBound(to: Int64.self)[row].isNull }
    return width == 4 ? values.assumingMemoryBound(to: Int32.self)[row].isNull : value(row).isNull
  }

  @inline(__always)
  func value(_ row: Int) -> Int128 {
    if width == 8 { return Int128(truncatingIfNeeded: values.assumingMemoryBound(to: Int64.self)[row]) }
    if width == 4 { return Int128(truncatingIfNeeded: values.assumingMemoryBound(to: Int32.self)[row]) }
    return values.loadUnaligned(fromByteOffset: row &* 16, as: Int128.self)
  }
}
