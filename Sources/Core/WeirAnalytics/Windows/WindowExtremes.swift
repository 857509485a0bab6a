import WeirTables

/// Maximum and minimum of windows, and their positions.
package enum WindowExtremes {
  package static let maximum = value(FirstGreatest.self)
  package static let minimum = value(FirstLeast.self)

  /// Relative to the first row of the window; of equal values the first.
  package static let maximumIndex = index(FirstGreatest.self)
  package static let minimumIndex = index(FirstLeast.self)
  package static let lastMaximumIndex = index(LastGreatest.self)
  package static let lastMinimumIndex = index(LastLeast.self)

  @inline(__always)
  private static func value<Order: ExtremeOrder>(_ order: Order.Type) -> WindowFunction {
    WindowFunction(whole: { try extreme($0, $1, Order.self) }) { columns, extent in
      let values = columns[columns.count - 1]
      switch StoredNumbers(values) {
      case .integers?:
        return try .windows(
          ExtremeResult<Int64, Order>(), over: StoredIntegers.self, extent, like: columns, type: .long
        ) {
          try StoredNumbers.restored($0, like: values)
        }
      case .decimals?:
        let scale = values.scale
        return try .windows(
          ExtremeResult<Int128, Order>(), over: StoredDecimals.self, extent, like: columns, type: .decimal128
        ) {
          $0.reinterpreted(as: .decimal128, scale: scale)
        }
      case .doubles?:
        return try .windows(
          ExtremeResult<Double, Order>(), over: WindowDoubles.self, extent, like: columns, type: .double
        ) { try $0.cast(to: values.type) }
      case nil: return try .replaying(extent) { try extreme($0[0], $1, Order.self) }
      }
    }
  }

  @inline(__always)
  private static func index<Order: ExtremeOrder>(_ order: Order.Type) -> WindowFunction {
    WindowFunction(whole: { try place($0, $1, Order.self) }) { columns, extent in
      switch StoredNumbers(columns[columns.count - 1]) {
      case .integers?:
        try .windows(ExtremePlaceResult<Int64, Order>(), over: StoredIntegers.self, extent, like: columns, type: .int)
      case .decimals?:
        try .windows(ExtremePlaceResult<Int128, Order>(), over: StoredDecimals.self, extent, like: columns, type: .int)
      case .doubles?:
        try .windows(ExtremePlaceResult<Double, Order>(), over: WindowDoubles.self, extent, like: columns, type: .int)
      case nil: try .replaying(extent) { try place($0[0], $1, Order.self) }
      }
    }
  }

  /// Computed in LONG and DOUBLE: a loop for each element type would make four times the code.
  private static func extreme<Order: ExtremeOrder>(
    _ values: Vector, _ extent: WindowExtent, _ order: Order.Type
  ) throws -> Vector {
    switch StoredNumbers(values) {
    case .integers?:
      let longs = try StoredNumbers.longs(values)
      let result = try FixedVector(.long, count: values.count)
      try fill(longs, Int64.self, extent, order, result)
      return try StoredNumbers.restored(result, like: values)
    case .decimals?:
      let result = try FixedVector(.decimal128, count: values.count)
      try fill(values, Int128.self, extent, order, result)
      return result.reinterpreted(as: .decimal128, scale: values.scale)
    case .doubles?:
      let result = try FixedVector(.double, count: values.count)
      try fill(try values.cast(to: .double), Double.self, extent, order, result)
      return try result.cast(to: values.type)
    case nil: return try extremeRows(values, extent, order)
    }
  }

  private static func fill<Element: VectorElement & Comparable, Order: ExtremeOrder>(
    _ values: Vector, _ element: Element.Type, _ extent: WindowExtent, _ order: Order.Type, _ result: FixedVector
  ) throws {
    try withExtendedLifetime(values) {
      try slide(
        WindowElements<Element>(values: values.pointer()), count: values.count, extent,
        into: result.pointer(Element.self), ExtremeResult<Element, Order>())
    }
  }

  /// Types that are not numeric, such as strings, are compared by their ranks.
  private static func extremeRows<Order: ExtremeOrder>(
    _ values: Vector, _ extent: WindowExtent, _ order: Order.Type
  ) throws -> Vector {
    let ranks = try ValueRanks.of(values)
    let rows = try FixedVector(.long, count: values.count)
    try slide(
      WindowElements<Int64>(values: ranks.pointer()), count: values.count, extent, into: rows.pointer(Int64.self),
      ExtremeRow<Order>())
    return try values.gather((0..<values.count).map { Int(rows.pointer(Int64.self)[$0]) })
  }

  private static func place<Order: ExtremeOrder>(
    _ values: Vector, _ extent: WindowExtent, _ order: Order.Type
  ) throws -> Vector {
    let result = try FixedVector(.int, count: values.count)
    switch StoredNumbers(values) {
    case .integers?: try placeIn(try StoredNumbers.longs(values), Int64.self, extent, order, result)
    case .decimals?: try placeIn(values, Int128.self, extent, order, result)
    case .doubles?: try placeIn(try values.cast(to: .double), Double.self, extent, order, result)
    case nil: try placeIn(try ValueRanks.of(values), Int64.self, extent, order, result)
    }
    return result
  }

  private static func placeIn<Element: VectorElement & Comparable, Order: ExtremeOrder>(
    _ values: Vector, _ element: Element.Type, _ extent: WindowExtent, _ order: Order.Type, _ result: FixedVector
  ) throws {
    try withExtendedLifetime(values) {
      try slide(
        WindowElements<Element>(values: values.pointer()), count: values.count, extent,
        into: result.pointer(Int32.self), ExtremePlaceResult<Element, Order>())
    }
  }
}

/// Which numbers the elements of a vector are stored as; nil for elements that are no single number.
private enum StoredNumbers {
  case integers, doubles
  /// DECIMAL128, compared as integers of 128 bits.
  case decimals

  init?(_ values: Vector) {
    switch values.storage {
    case .int8, .int16, .int32, .int64: self = .integers
    case .float, .double: self = .doubles
    case .wide where values.type == .decimal128: self = .decimals
    default: return nil
    }
  }

  /// The type of integers that is stored in the same way.
  private static func integerType(_ storage: Storage) -> ElementType {
    switch storage {
    case .int8: .char
    case .int16: .short
    case .int32: .int
    default: .long
    }
  }

  static func longs(_ values: Vector) throws -> Vector {
    guard let fixed = values as? FixedVector else { preconditionFailure("numbers in another kind of vector") }
    return try fixed.reinterpreted(as: integerType(values.storage)).cast(to: .long)
  }

  /// The elements of `model` that the integers stand for.
  static func restored(_ integers: Vector, like model: Vector) throws -> Vector {
    guard let fixed = try integers.cast(to: integerType(model.storage)) as? FixedVector else {
      preconditionFailure("integers in another kind of vector")
    }
    return fixed.reinterpreted(as: model.type, scale: model.scale)
  }
}

/// A column of elements that are stored as integers.
private struct StoredIntegers: ColumnRows {
  let integers: WindowIntegers
  init(_ columns: [Vector]) { integers = WindowIntegers(columns) }
  static func converted(_ columns: [Vector]) throws -> [Vector] { [try StoredNumbers.longs(columns[0])] }
  @inline(__always) func row(_ index: Int) -> Int64 { integers.row(index) }
}

/// A column of DECIMAL128.
private struct StoredDecimals: ColumnRows {
  let values: UnsafePointer<Int128>
  init(_ columns: [Vector]) {
    let column = columns[0]
    values = UnsafePointer(column.pointer(Int128.self))
  }
  static func converted(_ columns: [Vector]) throws -> [Vector] { columns }
  @inline(__always) func row(_ index: Int) -> Int128 { values[index] }
}

/// Numbers that compare as the elements of a vector do.
enum ValueRanks {
  /// One LONG per element, null for null.
  static func of(_ values: Vector) throws -> FixedVector {
    try RankKernel.denseRank(values, ascending: true, ignoreNull: true, asPercent: false).longs()
  }
}
