import CKernels
import WeirTables

/// The state that a running function has for one group.
protocol RunningState: ~Copyable {
  associatedtype Row
  associatedtype Output: VectorElement
  /// What all groups have in common, such as the length of the windows. The states of a batch lie anywhere: the less
  /// each of them holds, the faster they are read.
  associatedtype Common
  /// Takes in the next row of the group.
  mutating func step(_ row: Row, _ common: Common) -> Output
  /// Takes in the next rows of the group, and writes each result to the place of its row.
  mutating func step<Rows: WindowRows>(
    _ rows: Rows, _ numbers: GroupRows, _ common: Common, into output: UnsafeMutablePointer<Output>
  ) where Rows.Row == Row
  /// Asks for the memory outside of the state that the next row will read.
  func prefetch()
  func encode(into encoder: inout StateEncoder)
  /// Takes over an encoded state.
  /// - Precondition: no row was taken in yet.
  mutating func decode(from decoder: inout StateDecoder) throws
  /// Whether a decoded state can continue. An old snapshot may have that of another function or window.
  func fits(_ common: Common) -> Bool
}

extension RunningState where Self: ~Copyable {
  @inline(__always) func prefetch() {}
  func fits(_ common: Common) -> Bool { true }

  @inline(__always)
  mutating func step<Rows: WindowRows>(
    _ rows: Rows, _ numbers: GroupRows, _ common: Common, into output: UnsafeMutablePointer<Output>
  ) where Rows.Row == Row {
    for place in numbers.places {
      let row = numbers.row(at: place)
      output[row] = step(rows.row(row), common)
    }
  }
}

/// The rows of one group in a batch.
struct GroupRows {
  /// Nil for rows that are sorted by group.
  fileprivate let order: UnsafePointer<Int>?
  let places: Range<Int>

  @inline(__always) func row(at place: Int) -> Int { order?[place] ?? place }
}

/// A state that needs nothing beside it.
protocol WholeState: RunningState, ~Copyable where Common == Void {
  associatedtype Row
  associatedtype Output
  mutating func step(_ row: Row) -> Output
}

extension WholeState where Self: ~Copyable {
  @inline(__always) mutating func step(_ row: Row, _ common: Void) -> Output { step(row) }
}

/// A state that is its own bytes.
extension RunningState where Self: BitwiseCopyable {
  func encode(into encoder: inout StateEncoder) { encoder.add(self) }
  mutating func decode(from decoder: inout StateDecoder) throws { self = try decoder.value() }
}

/// Columns as the rows of a state.
protocol ColumnRows: WindowRows {
  /// The columns with the elements that the rows point to.
  /// - Throws: `.type` for columns that have no such elements.
  static func converted(_ columns: [Vector]) throws -> [Vector]
  /// - Parameter columns: converted ones, which live as long as the rows are read.
  init(_ columns: [Vector])
}

/// The states of a running function by group number.
final class GroupStates<State: RunningState & ~Copyable> {
  private let initial: () -> State
  private let common: State.Common
  private(set) var states = GroupStates.memory(0)
  private(set) var count = 0
  private var capacity = 0

  /// - Parameter initial: makes the state that a group begins with.
  init(_ initial: @escaping () -> State, _ common: State.Common) { (self.initial, self.common) = (initial, common) }

  /// Memory in which small states share no line of the processor's cache.
  private static func memory(_ capacity: Int) -> UnsafeMutablePointer<State> {
    UnsafeMutableRawPointer.allocate(
      byteCount: capacity * MemoryLayout<State>.stride, alignment: max(64, MemoryLayout<State>.alignment)
    ).bindMemory(to: State.self, capacity: capacity)
  }

  deinit {
    states.deinitialize(count: count)
    states.deallocate()
  }

  private func makeRoom(for group: Int) {
    guard group >= count else { return }
    if group >= capacity {
      capacity = max(group + 1, capacity * 2)
      let larger = GroupStates.memory(capacity)
      larger.moveInitialize(from: states, count: count)
      states.deallocate()
      states = larger
    }
    while count <= group {
      (states + count).initialize(to: initial())
      count += 1
    }
  }

  func step<Rows: WindowRows>(_ rows: Rows, _ groups: BatchGroups, into output: UnsafeMutablePointer<State.Output>)
  where Rows.Row == State.Row {
    makeRoom(for: groups.groups.last ?? -1)
    let states = states
    let common = common
    if let ids = groups.scatteredIds {
      return ids.withUnsafeBufferPointer { ids in
        var row = 0
        while row < ids.count {
          if row &+ 8 < ids.count { GroupStates.prefetch(states + ids[row &+ 8]) }
          if row &+ 4 < ids.count { states[ids[row &+ 4]].prefetch() }
          output[row] = states[ids[row]].step(rows.row(row), common)
          row &+= 1
        }
      }
    }
    // Pointers, because an array that is read inside of the loop would be retained for every group.
    groups.groups.withUnsafeBufferPointer { ids in
      groups.offsets.withUnsafeBufferPointer { offsets in
        (groups.order ?? []).withUnsafeBufferPointer { order in
          let order = order.isEmpty ? nil : order.baseAddress
          for index in ids.indices {
            if index &+ 2 < ids.count { GroupStates.prefetch(states + ids[index &+ 2]) }
            if index &+ 1 < ids.count { states[ids[index &+ 1]].prefetch() }
            let numbers = GroupRows(order: order, places: offsets[index]..<offsets[index + 1])
            states[ids[index]].step(rows, numbers, common, into: output)
          }
        }
      }
    }
  }

  /// Takes in one row of a group.
  func step(_ row: State.Row, of group: Int) -> State.Output {
    makeRoom(for: group)
    return states[group].step(row, common)
  }

  /// Asks for the memory of a state. The groups of a batch lie anywhere, and have few rows each: without this the
  /// processor waits for most of the time.
  @inline(__always)
  private static func prefetch(_ state: UnsafePointer<State>) {
    var offset = 0
    while offset < MemoryLayout<State>.size {
      weir_prefetch(UnsafeRawPointer(state) + offset)
      offset &+= 64
    }
  }

  func remove(_ group: Int) { if group < count { states[group] = initial() } }

  func encode() throws -> [Vector] {
    var encoder = StateEncoder()
    encoder.add(MemoryLayout<State>.size)
    encoder.add(count)
    for group in 0..<count { states[group].encode(into: &encoder) }
    return [try encoder.vector()]
  }

  func decode(_ columns: [Vector]) throws {
    guard columns.count == 1, columns[0].storage == .int8 else { throw RunningFunction.damaged }
    var decoder = StateDecoder(UnsafeRawBufferPointer(start: columns[0].raw, count: columns[0].count))
    guard try decoder.value(Int.self) == MemoryLayout<State>.size else {
      throw KernelError(.io, "the saved state of a function is that of another metric, or was written by a newer Weir")
    }
    let decodedCount = try decoder.value(Int.self)
    let decoded = GroupStates(initial, common)
    for group in 0..<max(decodedCount, 0) {
      decoded.makeRoom(for: group)
      try decoded.states[group].decode(from: &decoder)
      guard decoded.states[group].fits(common) else { throw RunningFunction.misfit }
    }
    guard decoder.isAtEnd else { throw RunningFunction.misfit }
    withExtendedLifetime(columns) {
      swap(&states, &decoded.states)
      swap(&count, &decoded.count)
      swap(&capacity, &decoded.capacity)
    }
  }
}

extension RunningFunction {
  /// A function whose state begins with `initial` in every group.
  /// - Parameters:
  ///   - columns: vectors of the types that are to come.
  ///   - common: what the states have in common.
  ///   - type: of the elements that the states give.
  ///   - convert: gives the columns the elements that `rows` points to.
  ///   - finish: what becomes of the values of a batch.
  /// - Throws: what `convert` throws for columns of other types.
  static func states<State: RunningState & ~Copyable, Rows: WindowRows>(
    of initial: @autoclosure @escaping () -> State, common: State.Common, like columns: [Vector], type: ElementType,
    convert: @escaping ([Vector]) throws -> [Vector],
    rows: @escaping ([Vector]) -> Rows,
    check: ((GroupStates<State>, [Vector], BatchGroups) throws -> Void)? = nil,
    finish: ((FixedVector) throws -> Vector)? = nil
  ) throws -> RunningFunction where Rows.Row == State.Row {
    _ = try convert(columns)
    let states = GroupStates(initial, common)
    return RunningFunction(
      step: { columns, groups in
        try check?(states, columns, groups)
        let converted = try convert(columns)
        let result = try FixedVector(type, count: groups.rowCount)
        withExtendedLifetime(converted) {
          states.step(rows(converted), groups, into: result.pointer(State.Output.self))
        }
        return try finish?(result) ?? result
      },
      rowStep: check != nil
        ? nil
        : { columns in
          let result = try FixedVector(type, count: 1)
          let converted = try convert(columns)
          // Columns that need no conversion are read where they lie.
          let direct = converted.map(\.raw) == columns.map(\.raw) ? rows(converted) : nil
          if let direct, finish == nil {
            return { group in
              result.pointer(State.Output.self).pointee = withExtendedLifetime(columns) {
                states.step(direct.row(0), of: group)
              }
              return result.cell(at: 0)
            }
          }
          return { group in
            let own = direct == nil ? try convert(columns) : nil
            let value = withExtendedLifetime(own) { states.step((direct ?? rows(own ?? columns)).row(0), of: group) }
            result.pointer(State.Output.self).pointee = value
            return try (finish?(result) ?? result).cell(at: 0)
          }
        },
      check: { try check?(states, $0, $1) }, isPlain: check == nil && !columns.contains(where: \.type.isDecimal),
      remove: { states.remove($0) }, encode: { try states.encode() }, decode: { try states.decode($0) })
  }
}

/// States as bytes, for the machine that wrote them.
struct StateEncoder {
  private var bytes: [UInt8] = []

  mutating func add<Value: BitwiseCopyable>(_ value: Value) {
    withUnsafeBytes(of: value) { bytes.append(contentsOf: $0) }
  }

  mutating func add<Element: BitwiseCopyable>(contentsOf elements: [Element]) {
    add(elements.count)
    elements.withUnsafeBytes { bytes.append(contentsOf: $0) }
  }

  func vector() throws -> Vector {
    let result = try FixedVector(.char, count: bytes.count)
    bytes.withUnsafeBytes { source in
      if let start = source.baseAddress { result.raw.copyMemory(from: start, byteCount: source.count) }
    }
    return result
  }
}

struct StateDecoder {
  private let bytes: UnsafeRawBufferPointer
  private var offset = 0

  init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

  var isAtEnd: Bool { offset == bytes.count }

  mutating func value<Value: BitwiseCopyable>(_ type: Value.Type = Value.self) throws -> Value {
    guard bytes.count - offset >= MemoryLayout<Value>.size else { throw RunningFunction.damaged }
    defer { offset += MemoryLayout<Value>.size }
    return bytes.loadUnaligned(fromByteOffset: offset, as: Value.self)
  }

  mutating func elements<Element: BitwiseCopyable>(_ type: Element.Type = Element.self) throws -> [Element] {
    let count = try value(Int.self)
    let stride = MemoryLayout<Element>.stride
    guard count >= 0, count <= (bytes.count - offset) / stride else { throw RunningFunction.damaged }
    defer { offset += count * stride }
    return (0..<count).map { bytes.loadUnaligned(fromByteOffset: offset + $0 * stride, as: Element.self) }
  }
}
