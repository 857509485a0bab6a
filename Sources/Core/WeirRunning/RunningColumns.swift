import WeirRuntime
import WeirTables

extension RunningFunction {
  /// `byColumn(func, X)`, where `X` has a list for each row: `func` goes along the first elements, along the second
  /// ones, and so on. What a shorter row lacks is null.
  package static func byColumn(_ call: borrowing Call) throws -> RunningFunction {
    let (function, session) = (try call.function(0), call.session)
    guard let lists = call[1].vector as? ArrayVector, !call.has(2) else {
      throw KernelError.unsupported("byColumn goes along rows as they come for one column of lists only")
    }
    let model = lists.values.slice(0, 0)
    let columns = ColumnFunctions { try function.running(over: [model], in: session) }
    return RunningFunction(
      isAtomic: false,
      step: { try columns.step($0[0], $1) }, remove: columns.remove, encode: columns.encode, decode: columns.decode)
  }
}

/// A running function for each column of lists.
private final class ColumnFunctions {
  private let make: () throws -> RunningFunction
  private var functions: [RunningFunction] = []
  /// How many rows each group had.
  private var rowCounts: [Int] = []

  init(_ make: @escaping () throws -> RunningFunction) { self.make = make }

  func step(_ column: Vector, _ rows: BatchGroups) throws -> Vector {
    guard let lists = column as? ArrayVector else { throw KernelError.type("byColumn: a column of lists is expected") }
    func length(_ row: Int) -> Int { lists.offsets[row + 1] - lists.offsets[row] }
    let width: Int = (0..<lists.count).map(length).max() ?? 0
    while functions.count < max(width, 1) { functions.append(try begun(like: lists.values)) }
    let results = try functions.enumerated().map { index, function in
      try function.step([try lists.column(index)], rows)
    }
    countRows(rows)
    let all = try results[0].emptyLike(capacity: lists.count * results.count)
    for result in results { try all.append(contentsOf: result) }
    let places: [Int] = (0..<lists.count).flatMap { (row: Int) -> [Int] in
      (0..<length(row)).map { (index: Int) -> Int in index * lists.count + row }
    }
    let first = lists.offsets[0]
    return ArrayVector(offsets: lists.offsets.map { $0 - first }, values: try all.gather(places))
  }

  /// A function that has seen a null in each earlier row.
  private func begun(like values: Vector) throws -> RunningFunction {
    let function = try make()
    guard function.partCount == nil else {
      throw KernelError.unsupported("byColumn: the function must give one value for each row")
    }
    let groups = rowCounts.indices.flatMap { [Int](repeating: $0, count: rowCounts[$0]) }
    if !groups.isEmpty {
      let nulls = try values.gather([Int](repeating: -1, count: groups.count))
      _ = try function.step([nulls], BatchGroups(groups, groupCount: rowCounts.count))
    }
    return function
  }

  private func countRows(_ rows: BatchGroups) {
    for (index, group) in rows.groups.enumerated() {
      while rowCounts.count <= group { rowCounts.append(0) }
      rowCounts[group] += rows.offsets[index + 1] - rows.offsets[index]
    }
  }

  func remove(_ group: Int) {
    if group < rowCounts.count { rowCounts[group] = 0 }
    for function in functions { function.remove(group) }
  }

  func encode() throws -> [Vector] {
    let counts = try FixedVector(.long, count: rowCounts.count)
    for (group, count) in rowCounts.enumerated() { counts.pointer(Int64.self)[group] = Int64(count) }
    return try RunningFunction.joined([[counts]] + functions.map { try $0.encode() })
  }

  func decode(_ columns: [Vector]) throws {
    let parts = try RunningFunction.split(columns, into: columns.first?.count ?? 0)
    guard let counts = parts.first?.first, counts.type == .long else { throw RunningFunction.damaged }
    functions = try parts.dropFirst().map { states in
      let function = try make()
      try function.decode(states)
      return function
    }
    rowCounts = (0..<counts.count).map { Int(counts.pointer(Int64.self)[$0]) }
  }
}

extension ArrayVector {
  /// The element at `index` of each row; null where the row is shorter.
  fileprivate func column(_ index: Int) throws -> Vector {
    try values.gather((0..<count).map { offsets[$0] + index < offsets[$0 + 1] ? offsets[$0] + index : -1 })
  }
}
