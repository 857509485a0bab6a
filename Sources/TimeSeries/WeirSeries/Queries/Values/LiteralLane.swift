import WeirAnalytics
import WeirTables

/// Appends the literals that an `insert` has for one column to its vector, without a `Scalar` for each.
///
/// It takes only literals that the column holds without a warning or an error. `SeriesColumn.fittingChecked` defines
/// the result, and gets all other values.
///
///     let count = try lane.append(from: first, width: 4, count: 100, of: values, to: vector, clock)
struct LiteralLane {
  private enum Kind { case none, boolean, integer, time, real, text }

  private let kind: Kind
  private let isKey: Bool
  /// The integers, ticks or lengths of strings that the column holds.
  private let range: ClosedRange<Int64>

  /// - Parameter isKey: whether it is the first column of its table.
  init(_ type: DataType, isKey: Bool, _ precision: TimePrecision) {
    self.isKey = isKey
    var range: ClosedRange<Int64> = 0...Int64(type.length)
    switch type.kind {
    case .bool: kind = .boolean
    case .float, .double: kind = .real
    case .varchar, .nchar: kind = .text
    case .timestamp:
      kind = .time
      range = 0...precision.ticksMax
    case .integer:
      kind = .integer
      if let own = type.integers { range = Int64(clamping: own.lowerBound)...Int64(clamping: own.upperBound) }
    case .decimal, .json, .varbinary, .geometry, .session: kind = .none
    }
    self.range = range
  }

  /// Appends values up to the first one that it does not take.
  /// - Parameters:
  ///   - first: the index of the first value.
  ///   - width: the distance to the value of the next row.
  ///   - vector: shares its elements with no other vector.
  /// - Returns: the number of appended values.
  func append(
    from first: Int, width: Int, count: Int, of written: InsertValues, to vector: Vector, _ clock: SeriesClock
  ) throws -> Int {
    guard kind != .none, count > 0 else { return 0 }
    precondition(first + (count - 1) * width < written.literals.count, "the rows have too few values")
    return try written.literals.withUnsafeBufferPointer { all in
      try written.bytes.withUnsafeBufferPointer { bytes in
        guard let start = all.baseAddress else { return 0 }
        let column: Column = Column(first: start + first, width: width, count: count, bytes: bytes)
        if kind == .text, let texts = vector as? StringVector { return try append(column, toTexts: texts) }
        guard vector.storage.width <= 8, let fixed = vector as? FixedVector else { return 0 }
        try fixed.reserve(count)
        let target: UnsafeMutableRawPointer = fixed.raw + fixed.count * fixed.storage.width
        let taken: Int =
          kind == .real
          ? write(reals: column, to: target, fixed.storage) : write(integers: column, to: target, fixed.storage, clock)
        let added: UnsafeMutableRawPointer = try fixed.extend(taken)
        precondition(added == target, "the vector shares its elements")
        return taken
      }
    }
  }

  /// The values of one column in consecutive rows.
  private struct Column {
    let first: UnsafePointer<InsertValues.Literal>
    let width: Int
    let count: Int
    let bytes: TextBytes

    subscript(row: Int) -> InsertValues.Literal { first[row &* width] }
  }

  private func append(_ column: Column, toTexts texts: StringVector) throws -> Int {
    for row in 0..<column.count {
      let literal: InsertValues.Literal = column[row]
      if literal.kind == .null {
        try texts.appendText("")
      } else if literal.kind != .text || literal.bits > range.upperBound {
        // A longer string may still have few enough letters.
        return row
      } else if literal.bits == 0 {
        try texts.appendEmptyText()
      } else {
        try texts.appendBytes(literal.text(in: column.bytes))
      }
    }
    return column.count
  }

  private func write(reals column: Column, to target: UnsafeMutableRawPointer, _ storage: Storage) -> Int {
    let isFloat: Bool = storage == .float
    // The smallest number of each type stands for null.
    let limit: Double = isFloat ? 1e38 : 1e308
    let null: Double = isFloat ? Double(Float.null) : Double.null
    for row in 0..<column.count {
      let literal: InsertValues.Literal = column[row]
      let number: Double
      switch literal.kind {
      case .real where literal.real.magnitude < limit: number = literal.real
      case .integer: number = Double(literal.bits)
      case .null: number = null
      default: return row
      }
      if isFloat {
        target.storeBytes(of: Float(number), toByteOffset: row &* 4, as: Float.self)
      } else {
        target.storeBytes(of: number, toByteOffset: row &* 8, as: Double.self)
      }
    }
    return column.count
  }

  private func write(
    integers column: Column, to target: UnsafeMutableRawPointer, _ storage: Storage, _ clock: SeriesClock
  ) -> Int {
    let width: Int = storage.width
    // A greater magnitude needs a wider vector, whose smallest integer stands for null.
    let limit: Int64 = Int64.max >> Int64(64 - 8 * width)
    let least: Int64 = max(range.lowerBound, -limit)
    let greatest: Int64 = kind == .boolean ? 1 : min(range.upperBound, limit)
    let factor: Int64 = kind == .time ? clock.precision.unitsPerTick : 1
    for row in 0..<column.count {
      let literal: InsertValues.Literal = column[row]
      var number: Int64 = literal.bits
      if literal.kind == .null, !isKey {
        number = -limit &- 1
      } else {
        if literal.kind != .integer {
          guard literal.kind == .text, kind == .time,
            let ticks = clock.exactTicks(ofDate: literal.text(in: column.bytes))
          else { return row }
          number = ticks
        }
        guard number >= least, number <= greatest else { return row }
        number &*= factor
      }
      switch width {
      case 8: target.storeBytes(of: number, toByteOffset: row &* 8, as: Int64.self)
      case 4: target.storeBytes(of: Int32(truncatingIfNeeded: number), toByteOffset: row &* 4, as: Int32.self)
      case 2: target.storeBytes(of: Int16(truncatingIfNeeded: number), toByteOffset: row &* 2, as: Int16.self)
      default: target.storeBytes(of: Int8(truncatingIfNeeded: number), toByteOffset: row, as: Int8.self)
      }
    }
    return column.count
  }
}
