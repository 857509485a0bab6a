// Aggregates whose states depend on the type of the column.
extension AggregateSlots {
  static let sum: SlotsMaker = { columns in
    guard columns[0].type.isIntegerLike, columns[0] is FixedVector else {
      return ofDoubles(DoubleSum.self) { $0.count == 0 ? .null : $0.sum }(columns)
    }
    return AggregateSlots(IntegerSum.self) { column, _, slots, states in
      addIntegers(column, slots, states)
    } finish: {
      try Aggregate.longs($0)
    }
  }

  static let average: SlotsMaker = { columns in
    guard columns[0].type.isIntegerLike, columns[0] is FixedVector else {
      return ofDoubles(DoubleSum.self) { $0.average }(columns)
    }
    // The sum of many LONGs may need more bits than one.
    guard columns[0].storage == .int64 else {
      return AggregateSlots(IntegerSum.self) { column, _, slots, states in
        addIntegers(column, slots, states)
      } finish: {
        try Aggregate.finished($0) { $0.count == 0 ? .null : Double($0.sum) / Double($0.count) }
      }
    }
    return AggregateSlots(LongAverage.self) { column, _, slots, states in
      addIntegers(column, slots, states)
    } finish: {
      try Aggregate.finished($0) { $0.average }
    }
  }

  // MARK: Numbers of rows

  static let size: SlotsMaker = { _ in
    AggregateSlots(RowCount.self) { column, _, slots, states in
      Reduction.scatter(EveryRow(), slots, 0, column.count, into: states)
    } finish: {
      try Aggregate.ints($0)
    }
  }

  static let count: SlotsMaker = { _ in
    AggregateSlots(RowCount.self) { column, _, slots, states in
      addPresent(column, slots, states)
    } finish: {
      try Aggregate.ints($0)
    }
  }

  private static func addPresent(
    _ column: Vector, _ slots: UnsafePointer<Int32>, _ states: UnsafeMutablePointer<RowCount>
  ) {
    guard column.storage == .double else {
      for row in 0..<column.count where !column.isNull(at: row) { states[Int(slots[row])].add(()) }
      return
    }
    let values = column.pointer(Double.self)
    for row in 0..<column.count where !values[row].isNull { states[Int(slots[row])].add(()) }
  }

  // MARK: Extremes

  static let minimum = extreme(SmallestInteger.self, { $0.value }, SmallestDouble.self, { $0.value })
  static let maximum = extreme(LargestInteger.self, { $0.value }, LargestDouble.self, { $0.value })

  @inline(__always)
  private static func extreme<Integers: AggregateState, Doubles: AggregateState>(
    _ integers: Integers.Type, _ integer: @escaping @Sendable (Integers) -> Int64?, _ doubles: Doubles.Type,
    _ double: @escaping @Sendable (Doubles) -> Double
  ) -> SlotsMaker where Integers.Value == Int64, Doubles.Value == Double {
    { columns in
      let model = columns[0].slice(0, 0)
      if model.storage == .double { return ofDoubles(Doubles.self, double)(columns) }
      guard model.storage.isInteger, model.type != .void else { return nil }
      return AggregateSlots(Integers.self) { column, _, slots, states in
        addIntegers(column, slots, states)
      } finish: { states in
        switch model.storage {
        case .int8: try Aggregate.narrowed(states, model, Int8.self, integer)
        case .int16: try Aggregate.narrowed(states, model, Int16.self, integer)
        case .int32: try Aggregate.narrowed(states, model, Int32.self, integer)
        default: try Aggregate.narrowed(states, model, Int64.self, integer)
        }
      }
    }
  }

  // MARK: Elements

  static let first = element(FirstElement.self, skipsNulls: false)
  static let last = element(LastElement.self, skipsNulls: false)
  static let firstPresent = element(FirstElement.self, skipsNulls: true)
  static let lastPresent = element(LastElement.self, skipsNulls: true)

  @inline(__always)
  private static func element<State: ElementState>(_ state: State.Type, skipsNulls: Bool) -> SlotsMaker {
    { columns in
      let model = columns[0].slice(0, 0)
      guard model.storage.isInteger || model.storage == .double, model.type != .void else { return nil }
      return AggregateSlots(State.self) { column, _, slots, states in
        let count = column.count
        switch column.storage {
        case .int8: add(column.pointer(Int8.self), count, slots, states, skipsNulls)
        case .int16: add(column.pointer(Int16.self), count, slots, states, skipsNulls)
        case .int32: add(column.pointer(Int32.self), count, slots, states, skipsNulls)
        case .int64: add(column.pointer(Int64.self), count, slots, states, skipsNulls)
        default: addDoubles(column, slots, states, skipsNulls)
        }
      } finish: {
        try elements($0.map(\.bits), like: model)
      }
    }
  }

  @inline(__always)
  private static func add<Element: FixedWidthInteger & VectorElement, State: ElementState>(
    _ values: UnsafeMutablePointer<Element>, _ count: Int, _ slots: UnsafePointer<Int32>,
    _ states: UnsafeMutablePointer<State>, _ skipsNulls: Bool
  ) {
    for row in 0..<count where !skipsNulls || !values[row].isNull {
      states[Int(slots[row])].add(Int64(truncatingIfNeeded: values[row]))
    }
  }

  @inline(__always)
  private static func addDoubles<State: ElementState>(
    _ column: Vector, _ slots: UnsafePointer<Int32>, _ states: UnsafeMutablePointer<State>, _ skipsNulls: Bool
  ) {
    let values = column.pointer(Double.self)
    for row in 0..<column.count where !skipsNulls || !values[row].isNull {
      states[Int(slots[row])].add(Int64(bitPattern: values[row].bitPattern))
    }
  }

  /// - Parameter bits: of each element; nil for null.
  private static func elements(_ bits: [Int64?], like model: Vector) throws -> Vector {
    let result = try FixedVector(model.type, count: bits.count, scale: model.scale)
    for (row, bits) in bits.enumerated() {
      switch model.storage {
      case .int8: result.pointer(Int8.self)[row] = bits.map { Int8(truncatingIfNeeded: $0) } ?? .null
      case .int16: result.pointer(Int16.self)[row] = bits.map { Int16(truncatingIfNeeded: $0) } ?? .null
      case .int32: result.pointer(Int32.self)[row] = bits.map { Int32(truncatingIfNeeded: $0) } ?? .null
      case .int64: result.pointer(Int64.self)[row] = bits ?? .null
      default:
        result.pointer(Double.self)[row] = bits.map { Double(bitPattern: UInt64(bitPattern: $0)) } ?? .null
      }
    }
    return result
  }
}

/// Remembers one element by its bits.
private protocol ElementState: AggregateState where Value == Int64 {
  /// Nil when there was no element.
  var bits: Int64? { get }
}

private struct FirstElement: ElementState {
  private(set) var bits: Int64?

  @inline(__always) mutating func add(_ value: Int64) { if bits == nil { bits = value } }
  @inline(__always) mutating func merge(_ later: FirstElement) { if bits == nil { bits = later.bits } }
}

private struct LastElement: ElementState {
  private(set) var bits: Int64?

  @inline(__always) mutating func add(_ value: Int64) { bits = value }
  @inline(__always) mutating func merge(_ later: LastElement) { if later.bits != nil { bits = later.bits } }
}
