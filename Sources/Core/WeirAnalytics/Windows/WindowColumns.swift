import WeirTables

/// One column of doubles as rows.
struct WindowDoubles: ColumnRows {
  let values: UnsafePointer<Double>
  init(values: UnsafePointer<Double>) { self.values = values }
  init(_ columns: [Vector]) {
    let column = columns[0]
    values = UnsafePointer(column.pointer(Double.self))
  }
  static func converted(_ columns: [Vector]) throws -> [Vector] { [try columns[0].doubles()] }
  @inline(__always) func row(_ index: Int) -> Double { values[index] }
  @inline(__always) var doubles: (x: UnsafePointer<Double>, y: UnsafePointer<Double>)? { (values, values) }
  @inline(__always) var column: UnsafeRawPointer? { UnsafeRawPointer(values) }
}

/// One column of integers as rows; null is `Int64.min`.
struct WindowIntegers: ColumnRows {
  let values: UnsafePointer<Int64>
  init(values: UnsafePointer<Int64>) { self.values = values }
  init(_ columns: [Vector]) {
    let column = columns[0]
    values = UnsafePointer(column.pointer(Int64.self))
  }
  static func converted(_ columns: [Vector]) throws -> [Vector] { [try columns[0].longs()] }
  @inline(__always) func row(_ index: Int) -> Int64 { values[index] }
}

/// Elements as they are stored.
struct WindowElements<Element: VectorElement>: WindowRows {
  let values: UnsafePointer<Element>
  @inline(__always) func row(_ index: Int) -> Element { values[index] }
  @inline(__always) var column: UnsafeRawPointer? { UnsafeRawPointer(values) }
}

/// Whether the elements of a column are there, as 1 and null.
struct WindowPresence: ColumnRows {
  let values: UnsafePointer<Int8>
  init(_ columns: [Vector]) {
    let column = columns[0]
    values = UnsafePointer(column.pointer(Int8.self))
  }
  @inline(__always) func row(_ index: Int) -> Int8 { values[index] }

  static func converted(_ columns: [Vector]) throws -> [Vector] {
    let result = try FixedVector(.char, count: columns[0].count)
    for row in 0..<columns[0].count { result.pointer(Int8.self)[row] = columns[0].isNull(at: row) ? .null : 1 }
    return [result]
  }
}

/// Two columns side by side.
struct DoublePair: BitwiseCopyable {
  var x: Double
  var y: Double
}

struct WindowDoublePairs: ColumnRows {
  let x: UnsafePointer<Double>
  let y: UnsafePointer<Double>
  init(x: UnsafePointer<Double>, y: UnsafePointer<Double>) { (self.x, self.y) = (x, y) }
  @inline(__always) var doubles: (x: UnsafePointer<Double>, y: UnsafePointer<Double>)? { (x, y) }
  init(_ columns: [Vector]) {
    let (x, y) = (columns[0], columns[1])
    self.init(x: UnsafePointer(x.pointer(Double.self)), y: UnsafePointer(y.pointer(Double.self)))
  }
  static func converted(_ columns: [Vector]) throws -> [Vector] {
    [try columns[0].doubles(), try columns[1].doubles()]
  }
  @inline(__always) func row(_ index: Int) -> DoublePair { DoublePair(x: x[index], y: y[index]) }
}

/// The second column before the first.
struct SwappedDoublePairs: ColumnRows {
  let pairs: WindowDoublePairs
  init(_ columns: [Vector]) { pairs = WindowDoublePairs([columns[1], columns[0]]) }
  static func converted(_ columns: [Vector]) throws -> [Vector] { try WindowDoublePairs.converted(columns) }
  @inline(__always) func row(_ index: Int) -> DoublePair { pairs.row(index) }
}
