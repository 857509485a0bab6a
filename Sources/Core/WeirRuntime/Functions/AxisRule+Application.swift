import WeirTables

extension AxisRule {
  /// Calls a built-in written for scalars and vectors with a first argument of any form. Other arguments are passed
  /// unchanged; for an elementwise function their members are taken side by side.
  package func apply(_ builtin: Builtin, _ call: borrowing Call) throws -> Cell {
    guard call.count > 0 else { return try builtin.body(call) }
    switch call[0].heapKind {
    case .matrix: return try applyToMatrix(call[0].unsafeObject(as: MatrixObject.self), builtin, call)
    case .table: return try applyToTable(call[0].unsafeObject(as: Table.self), builtin, call)
    case .dictionary: return try applyToDictionary(call[0].unsafeObject(as: DictionaryObject.self), builtin, call)
    case .pair:
      let elements = call[0].unsafeObject(as: PairObject.self).elements
      let result = try call.withFirst(.vector(elements)) { try builtin.body($0) }
      guard case .elementwise = self, let vector = result.vector, vector.count == 2 else { return result }
      return .pair(PairObject(vector))
    case .vector:
      guard let tuple = call[0].tuple, tupleGoesByElement(tuple) else { return try builtin.body(call) }
      return try applyToTuple(tuple, builtin, call)
    default: return try applyToScalar(builtin, call)
    }
  }

  /// Aggregates and vector functions see a scalar as a vector of one element.
  private func applyToScalar(_ builtin: Builtin, _ call: borrowing Call) throws -> Cell {
    switch self {
    case .whole, .elementwise, .aggregate: return try builtin.body(call)
    case .vector:
      guard call[0].isScalar, !call[0].isVoid, call[0].heapKind != .function else { return try builtin.body(call) }
      let one = try Vector.repeating(call[0], count: 1)
      return try call.withFirst(.vector(one)) { try builtin.body($0) }
    }
  }

  private func tupleGoesByElement(_ tuple: AnyVector) -> Bool {
    if case .whole = self { return false }
    return (0..<tuple.count).contains { index in tuple.withCell(index) { !$0.isScalar } } || isElementwise
  }

  private var isElementwise: Bool {
    if case .elementwise = self { return true }
    return false
  }

  private func applyToTuple(_ tuple: AnyVector, _ builtin: Builtin, _ call: borrowing Call) throws -> Cell {
    if !isElementwise, let rows = try TupleRows(tuple) {
      return try rows.map { row in try call.withFirst(.vector(row)) { try builtin.body($0) } }
    }
    let result = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count {
      try ValueWalk.check()
      result.push(try call.withFirst(tuple.cell(at: index)) { try apply(builtin, $0) })
    }
    result.isColumnar = tuple.isColumnar
    return .vector(builtin.joinsScalars ? try ResultAssembly.collapsed(result) : result)
  }

  private func applyToMatrix(_ matrix: MatrixObject, _ builtin: Builtin, _ call: borrowing Call) throws -> Cell {
    if isElementwise {
      let values = try call.replacing { index, argument in
        if index == 0 { return .vector(matrix.values) }
        guard let other = argument.matrix else { return nil }
        guard other.rows == matrix.rows, other.columns == matrix.columns else {
          throw KernelError.shape("\(call.name): the matrices differ in shape")
        }
        return .vector(other.values)
      } body: {
        try builtin.body($0)
      }
      guard let vector = values.vector, vector.count == matrix.values.count else { return values }
      return .matrix(try matrix.withValues(vector))
    }
    if case .aggregate = self, matrix.columns == 0 {
      throw KernelError(.runtime, "The column number of matrix must be greater than 0.")
    }
    let columns = AnyVector(capacity: matrix.columns)
    for column in 0..<matrix.columns {
      try ValueWalk.check()
      columns.push(try call.withFirst(.vector(matrix.column(column))) { try builtin.body($0) })
    }
    if case .aggregate = self { return .vector(try ResultAssembly.collapsed(columns)) }
    return try ResultAssembly.matrix(ofColumns: columns, like: matrix)
  }

  private func applyToTable(_ table: Table, _ builtin: Builtin, _ call: borrowing Call) throws -> Cell {
    let values = NonKeyColumns(table, passesKeys: self != .aggregate)
    let tables: [TableSnapshot?] = (0..<call.count).map { call[$0].table.map(values.version) }
    let results = try values.map { index, column in
      try ValueWalk.check()
      let result = try call.replacing { place, _ in
        if place == 0 { return .vector(column) }
        guard isElementwise, let others = tables[place]?.columns else { return nil }
        guard others.count == values.snapshot.columns.count else {
          throw KernelError.shape("\(call.name): the tables differ in shape")
        }
        return .vector(others[index])
      } body: {
        try applyToColumn(builtin, $0)
      }
      return try result.vector ?? Vector.repeating(result, count: 1)
    }
    return .table(results)
  }

  /// An aggregate of numbers gives null for a column of a table that holds something else.
  private func applyToColumn(_ builtin: Builtin, _ call: borrowing Call) throws -> Cell {
    guard case .aggregate = self, let column = call[0].vector, !column.isNumericLike, !column.storage.isNested else {
      return try apply(builtin, call)
    }
    do { return try apply(builtin, call) } catch let error as KernelError where error.kind == .type {
      return .null(.double)
    }
  }

  private func applyToDictionary(
    _ dictionary: DictionaryObject, _ builtin: Builtin, _ call: borrowing Call
  ) throws -> Cell {
    let values = try dictionary.values
    let result = try call.withFirst(.vector(values)) { try apply(builtin, $0) }
    guard let vector = result.vector, vector.count == values.count else { return result }
    // One value for each row of the values, and not for each key.
    if case .aggregate = self, let tuple = values as? AnyVector, try TupleRows(tuple) != nil { return result }
    return .dictionary(try DictionaryObject(keys: try dictionary.keys, values: vector, isOrdered: dictionary.isOrdered))
  }
}

extension Call {
  /// Runs `body` on the same call with another first argument. The caller keeps ownership of the other arguments.
  package func withFirst<Result: ~Copyable>(
    _ first: consuming Cell, _ body: (borrowing Call) throws -> Result
  ) rethrows -> Result {
    let cells = UnsafeMutablePointer<Cell>.allocate(capacity: count)
    cells.initialize(to: first)
    for index in 1..<max(count, 1) { (cells + index).initialize(to: arguments[index].copy()) }
    defer {
      cells.deinitialize(count: max(count, 1))
      cells.deallocate()
    }
    return try body(Call(self, arguments: cells))
  }

  /// Runs `body` on the same call with some arguments replaced. The caller keeps ownership of its own ones.
  /// - Parameter replacement: gives the new value of an argument; nil leaves it.
  package func replacing<Result: ~Copyable>(
    _ replacement: (_ index: Int, _ argument: borrowing Cell) throws -> Cell?,
    body: (borrowing Call) throws -> Result
  ) throws -> Result {
    let cells = UnsafeMutablePointer<Cell>.allocate(capacity: count)
    var filled = 0
    defer {
      cells.deinitialize(count: filled)
      cells.deallocate()
    }
    while filled < count {
      let cell = try replacement(filled, arguments[filled]) ?? arguments[filled].copy()
      (cells + filled).initialize(to: cell)
      filled += 1
    }
    return try body(Call(self, arguments: cells))
  }
}
