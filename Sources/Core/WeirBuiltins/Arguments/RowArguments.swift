import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The forms that functions of rows take, as rows; and results in the form of what they came from.
enum RowArguments {
  /// All arguments side by side: vectors and the columns of tables, matrices and tuples; or one array vector or
  /// columnar tuple, whose elements are the rows.
  static func rows(_ call: borrowing Call) throws -> RowValues {
    if call.count == 1 || !call.has(1), let lists = try lists(call[0]) { return lists }
    var columns: [Vector] = []
    var scalars: [Int] = []
    for index in 0..<call.count where call.has(index) {
      if call[index].isScalar { scalars.append(columns.count) }
      columns += try self.columns(call[index], call, index)
    }
    // A scalar stands in each row, also where there is none.
    let rows = columns.indices.filter { !scalars.contains($0) }.map { columns[$0].count }.max() ?? 1
    for index in scalars { columns[index] = try Vector.repeating(columns[index].cell(at: 0), count: rows) }
    return try RowValues(columns: columns)
  }

  /// The rows of one argument.
  static func rows(_ call: borrowing Call, _ index: Int) throws -> RowValues {
    if let lists = try lists(call[index]) { return lists }
    if let matrix = call[index].matrix { return RowValues(matrix) }
    return try RowValues(columns: try columns(call[index], call, index))
  }

  /// The elements of an array vector or of a columnar tuple as rows.
  static func lists(_ cell: borrowing Cell) throws -> RowValues? {
    guard let vector = cell.vector else { return nil }
    if let lists = vector as? ArrayVector { return RowValues(lists: lists) }
    guard let tuple = vector as? AnyVector, tuple.isColumnar else { return nil }
    return try tuple.packedRows.map { RowValues(lists: $0) } ?? RowValues(rows: try elements(tuple))
  }

  private static func elements(_ tuple: AnyVector) throws -> [Vector] {
    try (0..<tuple.count).map { index in
      let cell = tuple.cell(at: index)
      return try cell.vector ?? Vector.repeating(cell, count: 1)
    }
  }

  private static func columns(_ cell: borrowing Cell, _ call: borrowing Call, _ index: Int) throws -> [Vector] {
    if let matrix = cell.matrix { return (0..<matrix.columns).map { matrix.column($0) } }
    if let table = cell.table.map({ NonKeyColumns($0) }) {
      return usedColumns(of: table).map { table.snapshot.columns[$0] }
    }
    if let tuple = cell.tuple { return try elements(tuple) }
    if let pair = cell.pair { return [pair.elements] }
    if let vector = cell.vector { return [vector] }
    guard cell.isScalar else { throw call.expected(index, "a vector, matrix or table") }
    return [try Vector.repeating(cell, count: 1)]
  }

  /// The indices of the columns that make up a row: the value columns without strings, or all of them if there is no
  /// such column.
  private static func usedColumns(of table: NonKeyColumns) -> [Int] {
    let columns = table.snapshot.columns
    let numeric = table.indices.filter { !columns[$0].type.isLiteral && columns[$0].storage != .any }
    return numeric.isEmpty ? table.indices : numeric
  }

  /// A function of a row's values to as many values, in the form of the first argument.
  /// - Parameter allRows: a kernel that gives the results of all rows at once, or nil where `body` has to run.
  static func map(
    _ call: borrowing Call, allRows: (RowValues) throws -> (values: Vector, ends: [Int])? = { _ in nil },
    _ body: (Vector) throws -> Vector
  ) throws -> Cell {
    let rows = try rows(call, 0)
    if let (values, ends) = try allRows(rows) { return try assembled(values, ends: ends, like: call[0]) }
    guard let width = rows.commonWidth else {
      return try assembled((0..<rows.rowCount).mapRows { try body(try rows.row($0)) }, like: call[0])
    }
    let threads = call.session.host.threads
    let values = try rows.values.transposed(rows: rows.rowCount, columns: width, threads)
    switch try LineResults(count: rows.rowCount, of: values, threads, { try body(values.slice($0 * width, width)) }) {
    case .joined(let all, let width): return try columns(ofRows: all, rows.rowCount, width, like: call[0], threads)
    case .separate(let results): return try assembled(results, like: call[0])
    }
  }

  /// The values of all rows, row after row, as the form that the rows came from.
  /// - Parameter ends: the end offset of each row.
  static func assembled(_ values: Vector, ends: [Int], like template: borrowing Cell) throws -> Cell {
    if template.vector is ArrayVector { return .vector(ArrayVector(offsets: [0] + ends, values: values)) }
    guard template.tuple?.isColumnar == true else {
      return try columns(ofRows: values, ends.count, ends.first ?? 0, like: template)
    }
    let rows = try (0..<ends.count).mapRows { row -> Vector in
      let start = row == 0 ? 0 : ends[row - 1]
      return values.slice(start, ends[row] - start)
    }
    return try assembled(rows, like: template)
  }

  /// One vector per row as the form that the rows came from.
  static func assembled(_ rows: [Vector], like template: borrowing Cell) throws -> Cell {
    if let tuple = template.tuple, tuple.isColumnar {
      let result = AnyVector(vectors: rows)
      result.isColumnar = true
      return .vector(result)
    }
    if let lists = template.vector as? ArrayVector {
      let result = ArrayVector(
        offsets: [0], values: try (rows.first ?? lists.values).emptyLike(capacity: lists.values.count))
      for row in rows { try result.append(.vector(row)) }
      return .vector(result)
    }
    return try columns(ofRows: try RowValues(rows: rows).values, rows.count, rows.first?.count ?? 0, like: template)
  }

  /// Rows of one length, turned into columns.
  /// - Parameter all: the rows one after the other.
  private static func columns(
    ofRows all: Vector, _ count: Int, _ width: Int, like template: borrowing Cell,
    _ threads: any Threads = SerialThreads()
  ) throws -> Cell {
    // Rows of other lengths are cut, or filled with nulls.
    let fitting = all.count == count * width ? all : try all.gather(Array(0..<count * width))
    let values = try fitting.transposed(rows: width, columns: count, threads)
    let columns = (0..<width).map { values.slice($0 * count, count) }
    if let table = template.table.map({ NonKeyColumns($0) }) {
      let used = usedColumns(of: table)
      if width <= used.count { return .table(try table.table(of: columns, at: Array(used.prefix(width)))) }
      return .table(try Table(names: Array(table.snapshot.names.prefix(width)), columns: columns))
    }
    if template.tuple != nil { return .vector(AnyVector(vectors: columns)) }
    if template.vector != nil, let only = columns.first { return .vector(only) }
    let result = try MatrixObject(values: values, rows: count, columns: width)
    if let matrix = template.matrix, matrix.columns == width {
      result.rowLabels = matrix.rowLabels
      result.columnLabels = matrix.columnLabels
      result.isIndexed = matrix.isIndexed
    }
    return .matrix(result)
  }
}

// MARK: Two sides

extension RowArguments {
  /// The rows of the first two arguments. A vector beside a matrix, array vector or columnar tuple stands beside each
  /// of its rows.
  static func pairs(_ call: borrowing Call) throws -> PairedRows {
    let (left, right) = (isFlat(call[0]), isFlat(call[1]))
    if left, !right { return PairedRows(try call.vectorOrScalar(0), besideRowsOf: try rows(call, 1)) }
    if right, !left { return PairedRows(rowsOf: try rows(call, 0), beside: try call.vectorOrScalar(1)) }
    if left, call[0].isScalar != call[1].isScalar {
      // A scalar stands in each row.
      let count = call[0].vector?.count ?? call[1].vector?.count ?? 1
      func side(_ cell: borrowing Cell) throws -> RowValues {
        try RowValues(columns: [cell.vector ?? Vector.repeating(cell, count: count)])
      }
      return try PairedRows(side(call[0]), side(call[1]))
    }
    if let x = call[0].matrix, let y = call[1].matrix, x.isIndexed, y.isIndexed, x.columns > 1 {
      let (left, right) = try aligned(x, y)
      return try PairedRows(RowValues(left), RowValues(right))
    }
    return try PairedRows(try rows(call, 0), try rows(call, 1))
  }

  private static func isFlat(_ cell: borrowing Cell) -> Bool {
    guard let vector = cell.vector else { return cell.isScalar }
    return vector.storage != .array && vector.storage != .any
  }

  /// Both matrices over the labels that either has, with nulls for the rows they lack.
  private static func aligned(_ left: MatrixObject, _ right: MatrixObject) throws -> (MatrixObject, MatrixObject) {
    guard let leftLabels = left.rowLabels, let rightLabels = right.rowLabels, leftLabels.type == rightLabels.type else {
      return (left, right)
    }
    let labels = try leftLabels.emptyLike(capacity: left.rows + right.rows)
    try labels.append(contentsOf: leftLabels)
    let known = try KeyIndex(over: leftLabels)
    for row in 0..<right.rows where known.find(rightLabels.cell(at: row), in: leftLabels) == nil {
      try labels.append(rightLabels.cell(at: row))
    }
    let sorted = try SortKernel.sorted(labels)
    return (try reindexed(left, leftLabels, sorted), try reindexed(right, rightLabels, sorted))
  }

  private static func reindexed(_ matrix: MatrixObject, _ labels: Vector, _ wanted: Vector) throws -> MatrixObject {
    let index = try KeyIndex(over: labels)
    let rows = try (0..<wanted.count).mapRows { index.find(wanted.cell(at: $0), in: labels) }
    let places = (0..<matrix.columns).flatMap { column in
      rows.map { row in row.map { $0 + column * matrix.rows } ?? -1 }
    }
    return try MatrixObject(values: try matrix.values.gather(places), rows: rows.count, columns: matrix.columns)
  }
}
