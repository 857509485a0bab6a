import WeirTables

/// Writes states as columns, one behind the other. A `StateReader` reads them in the same order.
struct StateWriter {
  /// Raised whenever states are written in another way, or a plain value changes its fields. An engine refuses the
  /// snapshots of another layout.
  static let layout = 3

  private(set) var columns: [Vector] = []

  mutating func add(_ column: Vector) { columns.append(column) }

  /// Columns that may be any number, such as the states of another object.
  mutating func add(_ group: [Vector]) throws {
    try add([Int64(group.count)])
    columns += group
  }

  mutating func add(_ numbers: some Collection<Int64>) throws {
    let column = try FixedVector(.long, count: numbers.count)
    for (index, number) in numbers.enumerated() { column.pointer(Int64.self)[index] = number }
    columns.append(column)
  }

  mutating func add(_ numbers: some Collection<Int>) throws { try add(numbers.map { Int64($0) }) }

  mutating func add(_ flags: [Bool]) throws { try add(flags.map { $0 ? Int64(1) : 0 }) }

  /// Plain values as the bytes that they are in memory.
  mutating func add<Element: BitwiseCopyable>(_ elements: PlainMemory<Element>) throws {
    let size = MemoryLayout<Element>.stride * elements.count
    let column = try FixedVector(.char, count: size)
    column.raw.copyMemory(from: elements.base, byteCount: size)
    columns.append(column)
  }
}

/// Reads what a `StateWriter` wrote. All functions throw `.io` for columns that are something else.
struct StateReader {
  private var rest: ArraySlice<Vector>

  init(_ columns: [Vector]) { rest = columns[...] }

  mutating func column() throws -> Vector {
    guard let column = rest.popFirst() else { throw RunningFunction.damaged }
    return column
  }

  mutating func column(like model: Vector) throws -> Vector {
    let column = try column()
    guard column.type == model.type, column.storage == model.storage, column.scale == model.scale else {
      throw RunningFunction.damaged
    }
    return column
  }

  /// Reads results of metrics. A VOID model stands for any type.
  mutating func results(like model: Vector) throws -> Vector {
    try model.type == .void ? column() : column(like: model)
  }

  mutating func columns(like models: [Vector]) throws -> [Vector] { try models.map { try column(like: $0) } }

  mutating func group() throws -> [Vector] {
    let count = try numbers()
    guard count.count == 1, count[0] >= 0, count[0] <= rest.count else { throw RunningFunction.damaged }
    defer { rest.removeFirst(Int(count[0])) }
    return Array(rest.prefix(Int(count[0])))
  }

  /// - Parameter count: how many there must be; nil for any.
  mutating func numbers(_ count: Int? = nil) throws -> [Int64] {
    let column = try column()
    guard column.type == .long, column.count == count ?? column.count else { throw RunningFunction.damaged }
    return (0..<column.count).map { column.pointer(Int64.self)[$0] }
  }

  mutating func integers(_ count: Int? = nil) throws -> [Int] { try numbers(count).map { Int($0) } }

  mutating func flags() throws -> [Bool] { try numbers().map { $0 != 0 } }

  mutating func plain<Element: BitwiseCopyable>(_ model: Element) throws -> PlainMemory<Element> {
    let column = try column()
    let stride = MemoryLayout<Element>.stride
    guard column.type == .char, column.count % stride == 0 else { throw RunningFunction.damaged }
    let elements = PlainMemory<Element>()
    elements.extend(to: column.count / stride, with: model)
    UnsafeMutableRawPointer(elements.base).copyMemory(from: column.raw, byteCount: column.count)
    return elements
  }
}
