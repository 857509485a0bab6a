import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

// Sorting and ranking.
extension StandardCatalog {
  static let ordering: [Builtin] = [
    Builtin("sort(X, [ascending=true])") { call in
      try Ordering.sorted(call)
    }.onRows(.sorting),
    Builtin("sort!(mutable X, [ascending=true])") { call in
      try NullFilling.inPlace(call) { try Ordering.sorted($0) }
    }.onRows(.sorting),
    Builtin("isort(X, [ascending=true])") { call in
      .vector(try SortKernel.orderVector(keys: try Ordering.keys(call, 0, 1), threads: call.session.host.threads))
    }.onRows(.sorting).using(by: .measuring),
    Builtin("isort!(X, [ascending=true], mutable indices)") { call in
      let order = try Ordering.order(call, 0, 1)
      let indices = try call.vector(2)
      guard indices.count == order.count else {
        throw KernelError.shape("isort!: `indices` has \(indices.count) elements for \(order.count)")
      }
      try indices.keep(order)
      return call[2].copy()
    }.onRows(.sorting),
    Builtin("isortTop(X, top, [ascending=true])") { call in
      let order = try Ordering.order(call, 0, 2)
      let top = try call.int(1)
      guard top > 0, top <= order.count else {
        throw call.invalid(1, "must be from 1 to the number of elements (\(order.count))")
      }
      return .vector(try Ordering.vector(Array(order.prefix(top))))
    },
    Builtin(
      "rank(X, [ascending=true], [groupNum], [ignoreNA=true], [tiesMethod='min'], [percent=false], [precision])",
      isConcurrent: true
    ) { call in
      var ranking = Ranking()
      ranking.isAscending = try call.bool(1, default: true)
      ranking.groupCount = call.has(2) && !call[2].isNull ? try call.int(2) : nil
      if let groups = ranking.groupCount, groups < 1 { throw call.invalid(2, "must be greater than 0") }
      ranking.ignoresNull = try call.bool(3, default: true)
      guard let ties = Ranking.Ties(rawValue: try call.string(4, default: "min")) else {
        throw call.invalid(4, "must be 'min', 'max', 'average' or 'first'")
      }
      ranking.ties = ties
      ranking.isPercent = try call.bool(5, default: false)
      ranking.precision = call.has(6) && !call[6].isNull ? try call.int(6) : nil
      if ranking.precision != nil, ties == .first {
        throw call.invalid(4, "must not be 'first' where a precision is given")
      }
      return try Ordering.ranked(call) { try ranking.ranks($0, threads: $1) }
    }.onRows(.combining).using(by: .measuring),
    Builtin("denseRank(X, [ascending=true], [ignoreNA=true], [percent=false])", isConcurrent: true) { call in
      var ranking = Ranking()
      ranking.isAscending = try call.bool(1, default: true)
      ranking.ignoresNull = try call.bool(2, default: true)
      ranking.isPercent = try call.bool(3, default: false)
      return try Ordering.ranked(call) { try ranking.denseRanks($0, threads: $1) }
    }.onRows(.combining).using(by: .measuring),
    Builtin("sortBy!(mutable table, sortColumns, [sortDirections=true])") { call in
      if let table = call[0].partitionedTable {
        try table.updateTogether(Array(table.parts.indices), .sort) { snapshot, _ in try Ordering.sort(&snapshot, call)
        }
      } else {
        try call[0].segmentedTable?.check(.sort)
        try call.table(0).update(.sort) { try Ordering.sort(&$0, call) }
      }
      return call[0].copy()
    }.onRows(.sorting),
    Builtin("distinct(X)") { call in
      let values = try call[0].matrix?.values ?? (call[0].vector as? ArrayVector)?.values ?? call.vectorOrScalar(0)
      guard values.storage != .any else { throw call.expected(0, "a vector of one type") }
      let threads = call.session.host.threads
      return .vector(try values.gather(try RowGrouping.make(keys: [values], threads: threads).firstRows, threads))
    }.onRows(.combining).listingGroups { ArrayVector(offsets: $1, values: $0) },
  ]
}

/// Common code of the sorting functions.
enum Ordering {
  /// The rows of a table by its columns, `sortBy!`.
  static func sort(_ snapshot: inout TableSnapshot, _ call: borrowing Call) throws {
    let columns: [Vector]
    if MetacodeChange.isMetacode(call[1]) {
      columns = try MetacodeChange.columns(call[1], of: snapshot, call.session)
    } else {
      columns = try call.strings(1).map { name in
        guard let column = snapshot.existingColumnIndex(name) else {
          throw KernelError(.name, "\(call.name): the table has no column `\(name)`", hint: snapshot.columnsHint)
        }
        return snapshot.columns[column]
      }
    }
    let directions = try directions(call, 2, count: columns.count)
    let keys = zip(columns, directions).map { SortKey($0, descending: !$1) }
    try snapshot.keep(try SortKernel.order(keys: keys, threads: call.session.host.threads))
  }

  static func sorted(_ call: borrowing Call) throws -> Cell {
    guard call[0].table == nil else {
      throw call.expected(0, "a vector", hint: "`sortBy!(t, column)` sorts a table")
    }
    let descending = !(try call.bool(1, default: true))
    let threads = call.session.host.threads
    if let matrix = call[0].matrix {
      return .matrix(
        try matrix.withValues(try SortKernel.sorted(matrix.values, descending: descending, threads: threads)))
    }
    if let pair = call[0].pair {
      return .pair(PairObject(try SortKernel.sorted(pair.elements, descending: descending)))
    }
    let values = try call[0].tuple.map { try ResultAssembly.collapsed($0) } ?? call.vector(0)
    return .vector(try SortKernel.sorted(values, descending: descending, threads: threads))
  }

  /// The rows in the order of one vector or of several.
  static func order(_ call: borrowing Call, _ data: Int, _ ascending: Int) throws -> [Int] {
    try SortKernel.order(keys: try keys(call, data, ascending), threads: call.session.host.threads)
  }

  /// One vector or several to sort by.
  static func keys(_ call: borrowing Call, _ data: Int, _ ascending: Int) throws -> [SortKey] {
    guard let tuple = call[data].tuple, tuple.count > 0, tuple.cell(at: 0).vector != nil else {
      let values =
        try call[data].tuple.map { try ResultAssembly.collapsed($0) } ?? call[data].matrix?.values ?? call.vector(data)
      return [SortKey(values, descending: !(try directions(call, ascending, count: 1)[0]))]
    }
    let directions = try directions(call, ascending, count: tuple.count)
    var keys: [SortKey] = []
    for index in 0..<tuple.count {
      try Interruption.check(atRow: index)
      guard let vector = tuple.cell(at: index).vector else {
        throw call.expected(data, "a vector or a tuple of vectors")
      }
      keys.append(SortKey(vector, descending: !directions[index]))
    }
    return keys
  }

  /// One direction for each of `count` keys: true for up.
  static func directions(_ call: borrowing Call, _ index: Int, count: Int) throws -> [Bool] {
    guard call.has(index), !call[index].isVoid else { return Array(repeating: true, count: count) }
    guard call[index].vector != nil else { return Array(repeating: try call.bool(index, default: true), count: count) }
    let flags = try call.vector(index).longs()
    guard flags.count == count else { throw call.invalid(index, "must have one element for each of the \(count) keys") }
    return (0..<count).map { flags.pointer(Int64.self)[$0] != 0 }
  }

  static func vector(_ rows: [Int]) throws -> Vector {
    let result = try FixedVector(.int, count: rows.count)
    for (place, row) in rows.enumerated() { result.pointer(Int32.self)[place] = Int32(truncatingIfNeeded: row) }
    return result
  }

  /// Ranks of a vector, of each column, or of the values of a dictionary.
  static func ranked(_ call: borrowing Call, _ body: (Vector, any Threads) throws -> Vector) throws -> Cell {
    let threads = call.session.host.threads
    if let dictionary = call[0].dictionary { return .vector(try body(try dictionary.values, threads)) }
    return try SeriesForms.each(call, 0) { .vector(try body($0, threads)) }
  }
}
