import WeirAnalytics
import WeirRuntime
import WeirTables

/// Applies a function of columns to every form: a vector directly, a matrix column by column, a table to its numeric
/// columns, a tuple to each vector, a dictionary to its values.
///
/// The columns of a large matrix go to several threads, so the function must be a kernel that runs no script code.
enum SeriesForms {
  /// Runs `body` on every column of one argument.
  static func each(
    _ call: borrowing Call, _ index: Int, numericOnly: Bool = false, _ body: (Vector) throws -> Cell
  ) throws -> Cell {
    try named(call.name) {
      do {
        return try eachColumn(call, index, numericOnly: numericOnly, body)
      } catch let error as KernelError where error.kind == .type && call[index].vector?.storage == .array {
        let function = call.count > 1 ? "\(call.name){, …}" : call.name
        throw KernelError(.type, "\(error.text); `byRow(\(function), X)` computes each row", cause: error.cause)
      }
    }
  }

  /// Runs `body`; an error of a kernel, which does not know whom it works for, gets the function's name.
  private static func named(_ name: String, _ body: () throws -> Cell) throws -> Cell {
    do {
      return try body()
    } catch let error as KernelError
      where [.type, .value, .shape].contains(error.kind) && !error.begins(withName: "\(name): ")
    {
      throw KernelError(error.kind, "\(name): \(error.text)", cause: error.cause)
    }
  }

  private static func eachColumn(
    _ call: borrowing Call, _ index: Int, numericOnly: Bool, _ body: (Vector) throws -> Cell
  ) throws -> Cell {
    switch call[index].heapKind {
    case .vector:
      let vector = call[index].unsafeObject(as: Vector.self)
      guard let tuple = vector as? AnyVector else { return try body(vector) }
      return try eachElement(tuple, body)
    case .matrix:
      let matrix = call[index].unsafeObject(as: MatrixObject.self)
      return try columns(like: matrix, call) { try body(matrix.column($0)) }
    case .table: return try eachColumn(of: call[index].unsafeObject(as: Table.self), numericOnly: numericOnly, body)
    case .dictionary: return try eachValue(call[index].unsafeObject(as: DictionaryObject.self), body)
    case .pair: return try body(call[index].unsafeObject(as: PairObject.self).elements)
    default:
      guard call[index].isScalar, !call[index].isMissing, call[index].elementType.category != .other else {
        throw call.expected(index, "a vector, matrix or table")
      }
      let result = try body(try Vector.repeating(call[index], count: 1))
      if let vector = result.vector, vector.count == 1 { return vector.cell(at: 0) }
      return result
    }
  }

  /// A matrix of the result for each column, with the labels of `matrix`.
  private static func columns(
    like matrix: MatrixObject, _ call: borrowing Call, _ column: (Int) throws -> Cell
  ) throws -> Cell {
    let results = try LineResults(count: matrix.columns, of: matrix.values, call.session.host.threads) {
      let result = try column($0)
      return try result.vector ?? Vector.repeating(result, count: 1)
    }
    switch results {
    case .joined(let values, _): return .matrix(try matrix.withValues(values))
    case .separate(let columns): return try ResultAssembly.matrix(ofColumns: AnyVector(vectors: columns), like: matrix)
    }
  }

  private static func eachElement(_ tuple: AnyVector, _ body: (Vector) throws -> Cell) throws -> Cell {
    try ValueWalk.check()
    let collapsed = try ResultAssembly.collapsed(tuple)
    if !(collapsed is AnyVector) { return try body(collapsed) }
    if let rows = try TupleRows(tuple) { return try rows.map(body) }
    let result = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count {
      try Interruption.check(atRow: index)
      let element = tuple.cell(at: index)
      if let inner = element.tuple {
        result.push(try eachElement(inner, body))
      } else {
        result.push(try body(try element.vector ?? Vector.repeating(element, count: 1)))
      }
    }
    result.isColumnar = tuple.isColumnar
    return .vector(result)
  }

  private static func eachColumn(of table: Table, numericOnly: Bool, _ body: (Vector) throws -> Cell) throws -> Cell {
    let results = try NonKeyColumns(table).map { _, column in
      if numericOnly, !column.isNumericLike { return column }
      let result = try body(column)
      return try result.vector ?? Vector.repeating(result, count: 1)
    }
    return .table(results)
  }

  private static func eachValue(_ dictionary: DictionaryObject, _ body: (Vector) throws -> Cell) throws -> Cell {
    let values = try dictionary.values
    let result =
      (values as? AnyVector).map { tuple in Result { try eachElement(tuple, body) } } ?? Result { try body(values) }
    let cell = try result.get()
    guard let vector = cell.vector, vector.count == values.count else { return cell.copy() }
    return .dictionary(try DictionaryObject(keys: try dictionary.keys, values: vector, isOrdered: dictionary.isOrdered))
  }

  /// Runs `body` on the columns of two arguments side by side; a vector goes along with every column of a matrix.
  static func eachPair(
    _ call: borrowing Call, _ first: Int, _ second: Int, _ body: (Vector, Vector) throws -> Cell
  ) throws -> Cell {
    try named(call.name) { try pairs(call, first, second, body) }
  }

  private static func pairs(
    _ call: borrowing Call, _ first: Int, _ second: Int, _ body: (Vector, Vector) throws -> Cell
  ) throws -> Cell {
    try ValueWalk.check()
    if let left = call[first].matrix, let right = call[second].matrix,
      let aligned = try LabelledWindow.aligned(right, to: left)
    {
      return try columns(like: left, call) { try body(left.column($0), aligned.column(aligned.columns == 1 ? 0 : $0)) }
    }
    if let left = call[first].matrix {
      return try columns(like: left, call) {
        try body(left.column($0), try counterpart(call, second, $0, of: left.columns, left.rows))
      }
    }
    if let right = call[second].matrix {
      return try columns(like: right, call) {
        try body(try counterpart(call, first, $0, of: right.columns, right.rows), right.column($0))
      }
    }
    if let table = call[first].table ?? call[second].table {
      let values = NonKeyColumns(table)
      return try call.replacing { _, argument in
        guard let table = argument.table, table.waitsForWriters else { return nil }
        return .table(Table(values.version(of: table)))
      } body: {
        try tables($0, first, second, like: values, body)
      }
    }
    if call[first].dictionary != nil || call[second].dictionary != nil {
      return try dictionaries(call, first, second, body)
    }
    if let left = call[first].tuple, !(try ResultAssembly.collapsed(left) is FixedVector) {
      return try tuples(call, left, first, second, body)
    }
    if call[first].isScalar, call[second].isScalar {
      let result = try body(try call.vectorOrScalar(first), try call.vectorOrScalar(second))
      return result.vector.map { $0.cell(at: 0) } ?? result.copy()
    }
    let rows = max(RowSelection.count(call[first]), RowSelection.count(call[second]))
    return try body(try vector(call, first, rows), try vector(call, second, rows))
  }

  /// Columns that are not numeric stay unchanged.
  private static func tables(
    _ call: borrowing Call, _ first: Int, _ second: Int, like values: NonKeyColumns,
    _ body: (Vector, Vector) throws -> Cell
  ) throws -> Cell {
    let shape = values.snapshot
    let results = try values.map { index, column in
      guard column.isNumericLike else { return column }
      let result = try body(
        try counterpart(call, first, index, of: shape.columns.count, shape.rowCount),
        try counterpart(call, second, index, of: shape.columns.count, shape.rowCount))
      return try result.vector ?? Vector.repeating(result, count: 1)
    }
    return .table(results)
  }

  /// Two tuples of vectors of one length go row by row, as a single one does; others element by element.
  private static func tuples(
    _ call: borrowing Call, _ left: AnyVector, _ first: Int, _ second: Int, _ body: (Vector, Vector) throws -> Cell
  ) throws -> Cell {
    if let right = call[second].tuple, right.count == left.count, let lefts = try TupleRows(left),
      let rights = try TupleRows(right), lefts.count == rights.count
    {
      return try lefts.map(with: rights, body)
    }
    let result = AnyVector(capacity: left.count)
    for index in 0..<left.count {
      try Interruption.check(atRow: index)
      guard let vector = left.cell(at: index).vector else { throw call.expected(first, "vectors") }
      result.push(try body(vector, try counterpart(call, second, index, of: left.count, vector.count)))
    }
    return .vector(result)
  }

  /// The values of dictionaries as those of tuples; of two, each key goes with the same key of the other.
  private static func dictionaries(
    _ call: borrowing Call, _ first: Int, _ second: Int, _ body: (Vector, Vector) throws -> Cell
  ) throws -> Cell {
    try ValueWalk.check()
    guard let shape = call[first].dictionary ?? call[second].dictionary else {
      throw call.expected(first, "a dictionary")
    }
    let keys = try shape.keys
    let result = try call.replacing { index, argument in
      guard index == first || index == second, let dictionary = argument.dictionary else { return nil }
      let values = AnyVector(capacity: keys.count)
      for row in 0..<keys.count {
        guard let value = try dictionary.value(keys.cell(at: row)) else {
          throw KernelError.value("the dictionaries have different keys")
        }
        values.push(value)
      }
      return .vector(try ResultAssembly.collapsed(values))
    } body: {
      try pairs($0, first, second, body)
    }
    guard let vector = result.vector, vector.count == keys.count else { return result }
    return .dictionary(try DictionaryObject(keys: keys, values: vector, isOrdered: shape.isOrdered))
  }

  /// The counterpart of column `index` in the other argument.
  private static func counterpart(
    _ call: borrowing Call, _ argument: Int, _ index: Int, of count: Int, _ rows: Int
  ) throws -> Vector {
    if let matrix = call[argument].matrix {
      guard matrix.columns == count || matrix.columns == 1 else {
        throw KernelError.shape("\(call.name): the matrices differ in shape")
      }
      return matrix.column(matrix.columns == 1 ? 0 : index)
    }
    if let table = call[argument].table {
      let columns = table.snapshot.columns
      guard columns.count == count else { throw KernelError.shape("\(call.name): the tables differ in shape") }
      return columns[index]
    }
    if let tuple = call[argument].tuple, tuple.count == count, let vector = tuple.cell(at: index).vector {
      return vector
    }
    return try vector(call, argument, rows)
  }

  /// The vector itself; a scalar is repeated.
  static func vector(_ call: borrowing Call, _ index: Int, _ rows: Int) throws -> Vector {
    if let tuple = call[index].tuple { return try ResultAssembly.collapsed(tuple) }
    if let vector = call[index].vector { return vector }
    if let matrix = call[index].matrix, matrix.columns == 1 { return matrix.values }
    guard call[index].isScalar else { throw call.expected(index, "a vector, matrix or table") }
    return try Vector.repeating(call[index], count: rows)
  }

  /// `result` as a scalar when the first argument is one.
  static func likeArgument(_ call: borrowing Call, _ result: Vector) throws -> Cell {
    call[0].isScalar && result.count == 1 ? result.cell(at: 0) : .vector(result)
  }
}
