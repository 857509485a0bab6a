import WeirTables

/// Calling and indexing as the language has them: any value can stand before the parenthesis or the bracket.
extension FunctionCall {
  /// `value(arguments…)`: calls a function, calls each function of a vector, or indexes any other value.
  /// - Throws: `.arguments`, or what the function throws.
  package static func applyValue(
    _ value: borrowing Cell, _ arguments: UnsafeMutablePointer<Cell>, count: Int, session: SessionContext
  ) throws -> Cell {
    if let function = value.function { return try session.call(function, arguments, count: count) }
    // A table that is shared under the name of a built-in still gives a column for its name.
    if let function = session.function(meantBy: value), count != 1 || !names(arguments[0], columnOf: value) {
      return try session.call(function, arguments, count: count)
    }
    guard value.form != .scalar else {
      let reason = value.isNull ? ": a dictionary gives null for a key that it does not have" : ""
      throw KernelError.type("\(ValueDescription.short(value)) cannot be called\(reason)")
    }
    if let functions = functions(value, session) {
      return try callAll(functions, arguments, count: count, session: session)
    }
    return try Indexing.read(value, indexes: UnsafePointer(arguments), count: count)
  }

  /// `value[indexes…]`: as `Indexing.read`, but calls a function with the indexes. When the index is a function, it
  /// selects the elements for which the function is true.
  package static func subscripted(
    _ value: borrowing Cell, _ indexes: UnsafeMutablePointer<Cell>, count: Int, session: SessionContext
  ) throws -> Cell {
    if count > 1, value.function?.parameters.most == 1 {
      // ``symbol[`a, `b]`` is a call without parentheses, with one vector.
      let elements = AnyVector(capacity: count)
      for index in 0..<count { elements.push(indexes[index].isMissing ? .void : indexes[index].copy()) }
      let slab = ArgumentSlab(count: 1)
      slab[0] = .vector(try ResultAssembly.collapsed(elements))
      return try applyValue(value, slab.cells, count: 1, session: session)
    }
    if value.heapKind == .function { return try applyValue(value, indexes, count: count, session: session) }
    if count > 1, let vector = value.vector { try Indexing.requireOneIndex(vector) }
    for index in 0..<count where indexes[index].code != nil {
      indexes[index] = try CodeIndex.resolved(indexes[index].copy(), of: value, session)
    }
    guard count == 1, let condition = indexes[0].function else {
      return try Indexing.read(value, indexes: UnsafePointer(indexes), count: count)
    }
    return try Indexing.read(value, try mask(value, condition, session))
  }

  private static func names(_ index: borrowing Cell, columnOf table: borrowing Cell) -> Bool {
    guard let name = index.stringValue else { return false }
    return table.table?.memorySnapshot.columnIndex(name) != nil
  }

  /// The functions of a non-empty vector that holds nothing else.
  private static func functions(_ value: borrowing Cell, _ session: SessionContext) -> [Function]? {
    guard let tuple = value.tuple, tuple.count > 0 else { return nil }
    var functions: [Function] = []
    for index in 0..<tuple.count {
      guard let function = tuple.withCell(index, { session.function(meantBy: $0) }) else { return nil }
      functions.append(function)
    }
    return functions
  }

  /// Scalars make a vector; as soon as a result is a vector, all make a table with a column per function.
  private static func callAll(
    _ functions: [Function], _ arguments: UnsafeMutablePointer<Cell>, count: Int, session: SessionContext
  ) throws -> Cell {
    var results = VectorBuilder(capacity: functions.count)
    for function in functions { try results.add(try session.call(function, arguments, count: count)) }
    let values = try results.finish()
    guard let tuple = values as? AnyVector else { return .vector(values) }
    let rowCount = (0..<tuple.count).map { index in tuple.withCell(index) { $0.vector?.count ?? 1 } }.max() ?? 0
    guard (0..<tuple.count).contains(where: { index in tuple.withCell(index) { $0.vector != nil } }) else {
      return .vector(tuple)
    }
    var columns: [Vector] = []
    for index in 0..<tuple.count {
      let cell = tuple.cell(at: index)
      if cell.isHeap, !cell.isScalar, cell.vector == nil { return .vector(tuple) }
      columns.append(try cell.vector ?? Vector.repeating(cell, count: rowCount))
    }
    guard columns.allSatisfy({ $0.count == rowCount }) else { return .vector(tuple) }
    return .table(try Table(names: ColumnNames.unique(functions.map(\.name)), columns: columns))
  }

  /// Where `condition` holds: for the columns of a matrix one by one, else for the value as a whole.
  private static func mask(_ value: borrowing Cell, _ condition: Function, _ session: SessionContext) throws -> Cell {
    if value.heapKind == .matrix {
      let arguments = ArgumentSlab(count: 1)
      arguments[0] = value.copy()
      let flags = try HigherOrder.each(condition, arguments.cells, count: 1, session, .defaultRule)
      guard let vector = flags.vector, vector.storage != .any else {
        throw KernelError.type("a condition on columns must give a BOOL per column")
      }
      return .vector(try vector.cast(to: .bool))
    }
    let arguments = ArgumentSlab(count: 1)
    arguments[0] = value.copy()
    return try session.call(condition, arguments.cells, count: 1)
  }
}
