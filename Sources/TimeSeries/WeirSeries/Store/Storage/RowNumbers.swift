import WeirHost
import WeirTables

/// Rows of a `RowStore` in some order, by their numbers.
struct RowNumbers {
  /// The rows, as long as they are consecutive; then `list` has them.
  private var run = 0..<0
  private var list: [Int] = []

  init() {}

  init(_ run: Range<Int>) { self.run = run }

  init(_ list: [Int]) { self.list = list }

  var count: Int { list.isEmpty ? run.count : list.count }
  var isEmpty: Bool { count == 0 }

  subscript(index: Int) -> Int { list.isEmpty ? run.lowerBound + index : list[index] }

  mutating func add(_ rows: Range<Int>) {
    if list.isEmpty {
      if run.isEmpty || run.upperBound == rows.lowerBound {
        run = (run.isEmpty ? rows.lowerBound : run.lowerBound)..<rows.upperBound
        return
      }
      list = Array(run)
    }
    list.append(contentsOf: rows)
  }

  mutating func add(_ row: Int) {
    if list.isEmpty { add(row..<row + 1) } else { list.append(row) }
  }

  mutating func add(_ rows: UnsafeBufferPointer<Int32>) {
    var taken: Int = 0
    while list.isEmpty, taken < rows.count {
      add(Int(rows[taken]))
      taken += 1
    }
    let offset: Int = list.count - taken
    list += repeatElement(0, count: rows.count - taken)
    for index in taken..<rows.count { list[offset + index] = Int(rows[index]) }
  }

  /// The elements of a column in these rows. Consecutive ones are not copied.
  func elements(of column: Vector) throws -> Vector {
    list.isEmpty ? column.slice(run.lowerBound, run.count) : try column.gather(list)
  }

  /// The elements of a column in some of these rows.
  func elements(of column: Vector, at indices: Range<Int>) throws -> Vector {
    guard !list.isEmpty else { return column.slice(run.lowerBound + indices.lowerBound, indices.count) }
    return try list.withUnsafeBufferPointer {
      try column.gather(UnsafeBufferPointer(rebasing: $0[indices]), SerialThreads())
    }
  }

  /// The ordinals of the rows' tables.
  func owners(_ owners: [Int32]) -> [Word] {
    list.isEmpty ? owners[run].map { Word($0) } : list.map { Word(owners[$0]) }
  }

  var all: [Int] { list.isEmpty ? Array(run) : list }

  func map<Value>(_ body: (Int) throws -> Value) rethrows -> [Value] { try (0..<count).map { try body(self[$0]) } }
}
