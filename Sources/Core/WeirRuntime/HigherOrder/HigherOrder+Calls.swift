import WeirTables

extension HigherOrder {
  /// Whether the function is true for all elements (`all`), or for at least one (`!all`). Stops as soon as the result
  /// is known.
  package static func quantified(
    _ function: Function, _ arguments: UnsafeMutablePointer<Cell>, count: Int, all isForAll: Bool,
    _ session: SessionContext
  ) throws -> Cell {
    var sources: [Elements] = []
    for index in 0..<count { sources.append(try Elements(arguments[index])) }
    let slab = ArgumentSlab(count: count)
    for place in 0..<(try Elements.commonCount(sources, isForAll ? "all" : "any") ?? 1) {
      for index in 0..<count { slab[index] = try sources[index].cell(at: place) }
      let result = try session.call(function, slab.cells, count: count)
      if try truth(result, all: isForAll) != isForAll { return .bool(!isForAll) }
    }
    return .bool(isForAll)
  }

  /// A scalar's truth, or that of all (or any) of the elements of a vector. Null is false.
  /// - Throws: `.type` for a result that is no number.
  private static func truth(_ value: borrowing Cell, all isForAll: Bool) throws -> Bool {
    guard let vector = value.vector else { return try !value.isNull && value.asDouble() != 0 }
    for index in 0..<vector.count where try truth(vector.cell(at: index), all: isForAll) != isForAll {
      return !isForAll
    }
    return isForAll
  }

  /// Calls the function with the first rows in the order of `sorting`.
  /// - Parameter top: the number of rows, or their share.
  package static func aggrTopN(
    _ function: Function, _ arguments: borrowing Cell, _ sorting: Vector, _ top: borrowing Cell, isAscending: Bool,
    _ session: SessionContext
  ) throws -> Cell {
    let source = try ArgumentRows(arguments, "aggrTopN")
    guard source.rowCount == sorting.count else {
      throw KernelError.shape("aggrTopN: \(source.rowCount) rows and \(sorting.count) values to sort by")
    }
    let wanted: Int
    if top.elementType.isFloating {
      let share = try top.asDouble()
      guard share > 0, share < 1 else { throw KernelError.value("aggrTopN: a share must lie between 0 and 1") }
      wanted = max(1, Int(share * Double(sorting.count)))
    } else {
      let number = try top.asInt64()
      guard number > 0 else { throw KernelError.value("aggrTopN: `top` must be greater than 0") }
      wanted = Int(number)
    }
    let order = try SortKernel.order(keys: [SortKey(sorting, descending: !isAscending)])
    let chosen = try source.arranged(Array(order.prefix(wanted)))
    let slab = ArgumentSlab(count: chosen.argumentCount)
    try chosen.fill(slab, from: 0, count: chosen.rowCount)
    return try session.call(function, slab.cells, count: slab.count)
  }

  /// Skips leading rows where an argument is null, and calls the function with the rest. The skipped rows are null in
  /// the result, as is an incomplete window of a moving function.
  package static func talib(
    _ function: Function, _ arguments: UnsafeMutablePointer<Cell>, count: Int, _ session: SessionContext
  ) throws -> Cell {
    var skipped = 0
    for index in 0..<count {
      guard let vector = arguments[index].vector else { continue }
      skipped = max(skipped, (0..<vector.count).first { !vector.isNull(at: $0) } ?? vector.count)
    }
    let waiting = rowsBeforeFullWindow(function, arguments, count: count)
    guard skipped > 0 || waiting > 0 else { return try session.call(function, arguments, count: count) }
    let slab = ArgumentSlab(count: count)
    for index in 0..<count {
      if let vector = arguments[index].vector, vector.count >= skipped {
        slab[index] = .vector(vector.slice(skipped, vector.count - skipped))
      } else {
        slab[index] = arguments[index].copy()
      }
    }
    return try padded(try session.call(function, slab.cells, count: count), skipped, replacing: waiting)
  }

  /// For a function with the parameters `window` and `minPeriods`, of which the second is not given.
  private static func rowsBeforeFullWindow(
    _ function: Function, _ arguments: UnsafeMutablePointer<Cell>, count: Int
  ) -> Int {
    guard function is BuiltinFunction, let window = function.parameters.index(of: "window"),
      let least = function.parameters.index(of: "minPeriods"),
      least >= count || arguments[least].isMissing || arguments[least].isVoid,
      window < count, arguments[window].isScalar, arguments[window].elementType.category == .integral
    else { return 0 }
    return max(0, Int(clamping: arguments[window].rawInteger) - 1)
  }

  /// Puts `nulls` nulls before the result, and replaces its own first elements by null.
  private static func padded(_ result: borrowing Cell, _ nulls: Int, replacing replaced: Int) throws -> Cell {
    try ValueWalk.check()
    if let tuple = result.tuple {
      let parts = AnyVector(capacity: tuple.count)
      for index in 0..<tuple.count { parts.push(try padded(tuple.cell(at: index), nulls, replacing: replaced)) }
      return .vector(parts)
    }
    guard let vector = result.vector else { return result.copy() }
    let replaced = min(replaced, vector.count)
    let whole = try Vector.nulls(vector.type, count: nulls + replaced, scale: vector.scale)
    try whole.append(contentsOf: vector.slice(replaced, vector.count - replaced))
    return .vector(whole)
  }

  /// `function(x, y)` where a null on one side is replaced by `fill`; null where both sides are null.
  package static func withNullFill(
    _ function: Function, _ x: borrowing Cell, _ y: borrowing Cell, fill: borrowing Cell, _ session: SessionContext
  ) throws -> Cell {
    let shape = x.matrix ?? y.matrix
    let left = try flat(x, shape)
    let right = try flat(y, shape)
    guard let count = Vector.pairedCount(left, right) else {
      throw KernelError.shape("withNullFill: \(left.count) and \(right.count) elements do not go together")
    }
    let slab = ArgumentSlab(count: 2)
    slab[0] = .vector(try filled(left, right, count, fill))
    slab[1] = .vector(try filled(right, left, count, fill))
    let result = try session.call(function, slab.cells, count: 2)
    if x.isScalar, y.isScalar, let vector = result.vector, vector.count == 1 { return vector.cell(at: 0) }
    guard let shape, let values = result.vector else { return result }
    return .matrix(try shape.withValues(values))
  }

  /// The values of a matrix; a vector repeated for every column of `shape`.
  private static func flat(_ value: borrowing Cell, _ shape: MatrixObject?) throws -> Vector {
    if let matrix = value.matrix { return matrix.values }
    guard let vector = value.vector else { return try Vector.repeating(value, count: 1) }
    guard let shape else { return vector }
    guard vector.count == shape.rows else {
      throw KernelError.shape("withNullFill: \(vector.count) elements for \(shape.rows) rows")
    }
    return try vector.gather((0..<shape.rows * shape.columns).map { $0 % shape.rows })
  }

  private static func filled(_ vector: Vector, _ other: Vector, _ count: Int, _ fill: borrowing Cell) throws -> Vector {
    let result = try vector.emptyLike(capacity: count)
    for row in 0..<count {
      let own = vector.count == 1 ? 0 : row
      let isAlone = vector.isNull(at: own) && !other.isNull(at: other.count == 1 ? 0 : row)
      try result.append(isAlone ? fill.copy() : vector.cell(at: own))
    }
    return result
  }

  /// A comparison that gives null where an operand is null.
  package static func nullCompare(
    _ function: Function, _ x: borrowing Cell, _ y: borrowing Cell, _ session: SessionContext
  ) throws -> Cell {
    let slab = ArgumentSlab(count: 2)
    slab[0] = x.copy()
    slab[1] = y.copy()
    let result = try session.call(function, slab.cells, count: 2)
    if result.isScalar { return isNull(x, 0, 1) || isNull(y, 0, 1) ? .null(.bool) : result }
    guard let values = (result.matrix?.values ?? result.vector)?.sharingHeader() else { return result }
    try setNulls(of: x, in: values)
    try setNulls(of: y, in: values)
    if let matrix = result.matrix { return .matrix(try matrix.withValues(values)) }
    return .vector(values)
  }

  private static func setNulls(of operand: borrowing Cell, in result: Vector) throws {
    guard let values = operand.matrix?.values ?? operand.vector else {
      guard isNull(operand, 0, 1) else { return }
      for row in 0..<result.count { try result.set(row, .null(.bool)) }
      return
    }
    guard values.count == result.count else { return }
    for row in try values.nullRows() { try result.set(row, .null(.bool)) }
  }

  /// Whether an operand is null at a row of the result. A pair is a range for all rows, which a null end leaves open.
  private static func isNull(_ operand: borrowing Cell, _ row: Int, _ count: Int) -> Bool {
    if operand.isScalar { return operand.isNull }
    if let range = operand.pair { return range.elements.isNull(at: 0) || range.elements.isNull(at: 1) }
    guard let values = operand.matrix?.values ?? operand.vector, values.count == count else { return false }
    return values.isNull(at: row)
  }
}
