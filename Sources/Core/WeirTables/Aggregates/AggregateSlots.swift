import WeirHost

/// Which slots make each value: value `index` is made of `slots[starts[index]..<ends[index]]`.
package struct SlotRuns {
  package var slots: [Int32] = []
  package var starts: [Int] = []
  package var ends: [Int] = []

  package init() {}

  package var count: Int { starts.count }

  package mutating func add(_ start: Int, _ end: Int) {
    starts.append(start)
    ends.append(end)
  }
}

/// The states of one aggregate for groups of rows that come and go: one state in each numbered slot.
///
/// Rows are added batch by batch. A value is made of the states of one slot or of several, as a window is of its steps:
/// these are merged in their order.
package final class AggregateSlots {
  /// What knows the type of the states. Closures, because a generic class is not specialised behind its methods.
  private let clear: (UnsafeMutableRawPointer, _ count: Int) -> Void
  private let scatter: (Vector, Vector, UnsafePointer<Int32>, UnsafeMutableRawPointer) throws -> Void
  private let finish: (SlotRuns, UnsafeMutableRawPointer) throws -> Vector
  private let stride: Int
  private var memory: UnsafeMutableRawPointer
  private var capacity = 0

  /// - Parameters:
  ///   - add: adds each row of one column or two to the state whose number stands beside it.
  ///   - finish: one value for each state.
  @inline(__always)
  init<State: AggregateState>(
    _ state: State.Type,
    add: @escaping (Vector, Vector, UnsafePointer<Int32>, UnsafeMutablePointer<State>) throws -> Void,
    finish: @escaping ([State]) throws -> Vector
  ) {
    stride = MemoryLayout<State>.stride
    memory = .allocate(byteCount: 0, alignment: 16)
    clear = { $0.bindMemory(to: State.self, capacity: $1).initialize(repeating: State(), count: $1) }
    scatter = { try add($0, $1, $2, $3.assumingMemoryBound(to: State.self)) }
    self.finish = { runs, memory in
      let states = memory.assumingMemoryBound(to: State.self)
      return try finish(
        .build(runs.count) { target in
          guard let base = target.baseAddress else { return }
          for index in 0..<runs.count { base[index] = AggregateSlots.merged(runs, index, states) }
        })
    }
  }

  deinit { memory.deallocate() }

  @inline(__always)
  private static func merged<State: AggregateState>(
    _ runs: SlotRuns, _ index: Int, _ states: UnsafeMutablePointer<State>
  ) -> State {
    var state = states[Int(runs.slots[runs.starts[index]])]
    var next = runs.starts[index] + 1
    while next < runs.ends[index] {
      state.merge(states[Int(runs.slots[next])])
      next += 1
    }
    return state
  }

  /// Makes room for `count` slots. New ones have seen no rows.
  package func reserve(_ count: Int) {
    guard count > capacity else { return }
    let next = max(count, capacity * 2, 16)
    let fresh = UnsafeMutableRawPointer.allocate(byteCount: next * stride, alignment: 16)
    fresh.copyMemory(from: memory, byteCount: capacity * stride)
    clear(fresh + capacity * stride, next - capacity)
    memory.deallocate()
    (memory, capacity) = (fresh, next)
  }

  /// Forgets the rows of some slots.
  package func clear(_ slots: [Int32]) { for slot in slots { clear(memory + Int(slot) * stride, 1) } }

  /// Adds rows to the slots whose numbers stand beside them.
  /// - Parameters:
  ///   - first: a column of the type that the states were made for.
  ///   - second: the same for aggregates of two columns; not looked at by the others.
  ///   - slots: one for each row, all of them below the reserved count.
  package func add(_ first: Vector, _ second: Vector, to slots: UnsafePointer<Int32>) throws {
    try scatter(first, second, slots, memory)
  }

  /// The states of the first slots, as the bytes that they are in memory.
  /// - Precondition: there is room for so many.
  package func encode(slotCount: Int) throws -> Vector {
    let column = try FixedVector(.char, count: slotCount * stride)
    column.raw.copyMemory(from: memory, byteCount: slotCount * stride)
    return column
  }

  /// - Throws: `.io` for what is no state of so many slots.
  package func decode(_ column: Vector, slotCount: Int) throws {
    guard column.type == .char, column.count == slotCount * stride else { throw RunningFunction.damaged }
    reserve(slotCount)
    memory.copyMemory(from: column.raw, byteCount: column.count)
  }

  /// - Precondition: no run is empty.
  package func values(_ runs: SlotRuns) throws -> Vector { try finish(runs, memory) }
}

/// Makes the states of an aggregate for columns of these types; nil for types whose rows it needs all at once.
package typealias SlotsMaker = @Sendable (_ columns: [Vector]) -> AggregateSlots?

extension AggregateSlots {
  /// States over one column of numbers that give a DOUBLE.
  @inline(__always)
  static func ofDoubles<State: AggregateState>(
    _ state: State.Type, _ finish: @escaping @Sendable (State) -> Double
  ) -> SlotsMaker where State.Value == Double {
    { columns in
      guard Numbers.canRead(columns[0]), !columns[0].type.isDecimal, columns[0].storage != .any else { return nil }
      return AggregateSlots(State.self) { column, _, slots, states in
        try addDoubles(column, slots, states)
      } finish: {
        try Aggregate.finished($0, finish)
      }
    }
  }

  @inline(__always)
  static func addDoubles<State: AggregateState>(
    _ column: Vector, _ slots: UnsafePointer<Int32>, _ states: UnsafeMutablePointer<State>
  ) throws where State.Value == Double {
    let values = column.storage == .double ? column : try Numbers.doubles(column)
    withExtendedLifetime(values) {
      Reduction.scatter(DoubleRows(values: values.pointer(Double.self)), slots, 0, values.count, into: states)
    }
  }

  /// States over two columns of numbers that give a DOUBLE. A row counts when both have a value.
  @inline(__always)
  static func ofPairs<State: AggregateState>(
    _ state: State.Type, _ finish: @escaping @Sendable (State) -> Double
  ) -> SlotsMaker where State.Value == (x: Double, y: Double) {
    { columns in
      guard columns.allSatisfy({ Numbers.canRead($0) && !$0.type.isDecimal && $0.storage != .any }) else { return nil }
      return AggregateSlots(State.self) { first, second, slots, states in
        let (x, y) = (try Numbers.doubles(first), try Numbers.doubles(second))
        withExtendedLifetime((x, y)) {
          Reduction.scatter(
            PairRows(x: x.pointer(Double.self), y: y.pointer(Double.self)), slots, 0, x.count, into: states)
        }
      } finish: {
        try Aggregate.finished($0, finish)
      }
    }
  }

  @inline(__always)
  static func addIntegers<State: AggregateState>(
    _ column: Vector, _ slots: UnsafePointer<Int32>, _ states: UnsafeMutablePointer<State>
  ) where State.Value == Int64 {
    withExtendedLifetime(column) {
      switch column.storage {
      case .int8: scatter(column.pointer(Int8.self), column.count, slots, states)
      case .int16: scatter(column.pointer(Int16.self), column.count, slots, states)
      case .int32: scatter(column.pointer(Int32.self), column.count, slots, states)
      default: scatter(column.pointer(Int64.self), column.count, slots, states)
      }
    }
  }

  @inline(__always)
  private static func scatter<Element: FixedWidthInteger & VectorElement, State: AggregateState>(
    _ values: UnsafeMutablePointer<Element>, _ count: Int, _ slots: UnsafePointer<Int32>,
    _ states: UnsafeMutablePointer<State>
  ) where State.Value == Int64 {
    Reduction.scatter(IntegerRows(values: values), slots, 0, count, into: states)
  }
}
