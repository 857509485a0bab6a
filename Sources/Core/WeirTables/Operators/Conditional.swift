import CKernels

/// The function `iif`: an elementwise choice.
package enum Conditional {
  /// Takes each element from `chosen` where `condition` is true, from `otherwise` where it is false, and null where it
  /// is null.
  ///
  /// - Returns: the form of `condition`, with the common type of both alternatives; a scalar condition returns one
  ///   alternative unchanged.
  /// - Throws: `.shape` when an alternative is neither a scalar nor of the condition's size, `.type` when the condition
  ///   is not BOOL or numeric.
  package static func select(
    _ condition: borrowing Cell, _ chosen: borrowing Cell, _ otherwise: borrowing Cell
  ) throws -> Cell {
    switch condition.heapKind {
    case nil:
      guard !condition.isNull else { return chosen.isScalar ? .null(chosen.elementType, scale: chosen.scale) : .void }
      return try truth(condition) ? chosen.copy() : otherwise.copy()
    case .vector:
      let vector = condition.unsafeObject(as: Vector.self)
      if let tuple = vector as? AnyVector { return try selectInTuple(tuple, chosen, otherwise) }
      if let array = vector as? ArrayVector { return try selectInArray(array, chosen, otherwise) }
      return .vector(try select(vector, try alternative(chosen), try alternative(otherwise)))
    case .matrix:
      let matrix = condition.unsafeObject(as: MatrixObject.self)
      return .matrix(
        try matrix.withValues(try select(matrix.values, try alternative(chosen), try alternative(otherwise))))
    case .pair:
      return .pair(
        PairObject(
          try select(
            condition.unsafeObject(as: PairObject.self).elements, try alternative(chosen), try alternative(otherwise))))
    case .table: return try selectInTable(condition.unsafeObject(as: Table.self), chosen, otherwise)
    default: throw KernelError.type("iif: `cond` must be a BOOL, a vector or a matrix, got a \(condition.form)")
    }
  }

  private static func truth(_ condition: borrowing Cell) throws -> Bool {
    try LogicalOperators.truth(try Vector.repeating(condition, count: 1)).cell(at: 0).isTrue
  }

  private static func alternative(_ cell: borrowing Cell) throws -> FlatOperand {
    if let matrix = cell.matrix { return FlatOperand(matrix.values, isScalar: false) }
    if let pair = cell.pair { return FlatOperand(pair.elements, isScalar: false) }
    if cell.isScalar || cell.vector != nil { return try FlatOperand(cell) }
    throw KernelError.type("iif: an alternative must be a scalar, a vector or a matrix, got a \(cell.form)")
  }

  private static func selectInTuple(
    _ condition: AnyVector, _ chosen: borrowing Cell, _ otherwise: borrowing Cell
  ) throws -> Cell {
    try ValueWalk.check()
    let result = AnyVector(capacity: condition.count)
    for row in 0..<condition.count {
      try Interruption.check(atRow: row)
      let first = chosen.vector.flatMap { $0.count == condition.count ? $0.cell(at: row) : nil } ?? chosen.copy()
      let second = otherwise.vector.flatMap { $0.count == condition.count ? $0.cell(at: row) : nil } ?? otherwise.copy()
      result.push(try select(condition.cell(at: row), first, second))
    }
    result.isColumnar = condition.isColumnar
    return .vector(result)
  }

  private static func selectInArray(
    _ condition: ArrayVector, _ chosen: borrowing Cell, _ otherwise: borrowing Cell
  ) throws -> Cell {
    let values = try select(condition.values, try flattened(chosen), try flattened(otherwise))
    return .vector(ArrayVector(offsets: condition.offsets, values: values))
  }

  private static func flattened(_ cell: borrowing Cell) throws -> FlatOperand {
    if let array = cell.vector as? ArrayVector { return FlatOperand(array.values, isScalar: false) }
    return try alternative(cell)
  }

  private static func selectInTable(
    _ condition: Table, _ chosen: borrowing Cell, _ otherwise: borrowing Cell
  ) throws -> Cell {
    let values = NonKeyColumns(condition)
    let snapshot = values.snapshot
    let (first, second) = (
      try columns(chosen, count: snapshot.columns.count), try columns(otherwise, count: snapshot.columns.count)
    )
    let results = try values.map { index, own in
      let column = Cell.vector(own)
      guard
        let result = try select(
          column, first.map { .vector($0[index]) } ?? chosen.copy(),
          second.map { .vector($0[index]) } ?? otherwise.copy()
        ).vector
      else {
        preconditionFailure("a choice by a vector gives a vector")
      }
      return result
    }
    return .table(results)
  }

  /// The columns of an alternative that is a table; nil for any other, which goes beside every column.
  private static func columns(_ alternative: borrowing Cell, count: Int) throws -> [Vector]? {
    guard let columns = alternative.table?.snapshot.columns else { return nil }
    guard columns.count == count else {
      throw KernelError.shape("iif: an alternative has \(columns.count) columns where the condition has \(count)")
    }
    return columns
  }

  private static func select(_ condition: Vector, _ chosen: FlatOperand, _ otherwise: FlatOperand) throws -> Vector {
    let truth = try LogicalOperators.truth(condition)
    for side in [chosen, otherwise] where !side.isScalar && side.vector.count != truth.count {
      throw KernelError.shape(
        "iif: an alternative has \(side.vector.count) elements where the condition has \(truth.count)")
    }
    let (first, second) = try CommonType.align(chosen, otherwise)
    guard first.vector.storage.isFixedWidth else { return try selectByGathering(truth, first, second) }
    let result = try FixedVector(first.type, count: truth.count, scale: first.vector.scale)
    let flags = truth.pointer(Int8.self)
    switch result.storage {
    case .int8: try mask(flags, first, second, result, Int8.null)
    case .int16: try mask(flags, first, second, result, Int16.null)
    case .int32: try mask(flags, first, second, result, Int32.null)
    case .int64: try blend(flags, first, second, result, UInt64(bitPattern: Int64.null))
    case .float: try mask(flags, first, second, result, Int32(bitPattern: Float.null.bitPattern))
    case .double: try blend(flags, first, second, result, Double.null.bitPattern)
    default:
      let null = first.type.nullWide
      try run(flags, first, second, result) { (flag, first: Wide, second) in
        flag < 0 ? null : flag > 0 ? first : second
      }
    }
    return result
  }

  /// Chooses by bit masks. The compiler would make a branch of `?:`, which is mispredicted too often.
  @inline(__always)
  private static func mask<Element: FixedWidthInteger & SignedInteger & BitwiseCopyable>(
    _ flags: UnsafeMutablePointer<Int8>, _ chosen: FlatOperand, _ otherwise: FlatOperand, _ result: FixedVector,
    _ null: Element
  ) throws {
    try run(flags, chosen, otherwise, result) { (flag, first: Element, second) in
      let isTrue = Element(truncatingIfNeeded: (0 &- flag) &>> 7)
      let isNull = Element(truncatingIfNeeded: flag &>> 7)
      let picked = second ^ ((first ^ second) & isTrue)
      return picked ^ ((picked ^ null) & isNull)
    }
  }

  @inline(__always)
  private static func run<Element: BitwiseCopyable>(
    _ flags: UnsafeMutablePointer<Int8>, _ chosen: FlatOperand, _ otherwise: FlatOperand, _ result: FixedVector,
    pick: (_ flag: Int8, Element, Element) -> Element
  ) throws {
    let sources = (chosen.vector.pointer(Element.self), otherwise.vector.pointer(Element.self))
    let steps = (chosen.isScalar ? 0 : 1, otherwise.isScalar ? 0 : 1)
    let target = result.pointer(Element.self)
    try Interruption.inChunks(result.count) { start, end in
      var row = start
      while row < end {
        target[row] = pick(flags[row], sources.0[row &* steps.0], sources.1[row &* steps.1])
        row &+= 1
      }
    }
  }

  /// `run` for elements of 64 bits, with vector instructions: a branch on the data is mispredicted too often.
  private static func blend(
    _ flags: UnsafeMutablePointer<Int8>, _ chosen: FlatOperand, _ otherwise: FlatOperand, _ result: FixedVector,
    _ null: UInt64
  ) throws {
    let sources = (chosen.vector.pointer(UInt64.self), otherwise.vector.pointer(UInt64.self))
    let steps = (chosen.isScalar ? 0 : 1, otherwise.isScalar ? 0 : 1)
    let target = result.pointer(UInt64.self)
    try Interruption.inChunks(result.count) { start, end in
      weir_blend(
        flags + start, sources.0 + start * steps.0, steps.0, sources.1 + start * steps.1, steps.1, null, target + start,
        end - start)
    }
  }

  /// Both alternatives behind one another, and from them the rows that are wanted.
  private static func selectByGathering(
    _ truth: Vector, _ chosen: FlatOperand, _ otherwise: FlatOperand
  ) throws -> Vector {
    let both = try chosen.vector.emptyLike(capacity: chosen.vector.count + otherwise.vector.count)
    try both.append(contentsOf: chosen.vector)
    try both.append(contentsOf: otherwise.vector)
    let flags = truth.pointer(Int8.self)
    let rows = try (0..<truth.count).mapRows { row -> Int in
      flags[row].isNull ? -1 : flags[row] == 1 ? chosen.index(row) : chosen.vector.count + otherwise.index(row)
    }
    return try both.gather(rows)
  }
}

/// One type for two sides that end up in one vector.
enum CommonType {
  /// Converts both alternatives to their common type: the wider number, STRING for strings and characters, the wider
  /// decimal with the larger scale; a tuple when there is none.
  static func align(_ left: FlatOperand, _ right: FlatOperand) throws -> (FlatOperand, FlatOperand) {
    let (type, scale) = common(left.vector, right.vector)
    return (try left.mapped { try converted($0, type, scale) }, try right.mapped { try converted($0, type, scale) })
  }

  private static func common(_ left: Vector, _ right: Vector) -> (ElementType, Int) {
    let scale = max(left.scale, right.scale)
    if left.storage == .array || right.storage == .array { return (.any, 0) }
    let areTexts = [left.type, right.type].allSatisfy { $0.isLiteral || $0 == .char }
    let type = ElementType.promoted(left.type, right.type) ?? (areTexts ? .string : .any)
    return (type, type.isDecimal ? scale : 0)
  }

  private static func converted(_ vector: Vector, _ type: ElementType, _ scale: Int) throws -> Vector {
    if vector.type == type, vector.scale == scale, vector.storage != .array { return vector }
    guard type == .any else { return try vector.cast(to: type, scale: scale) }
    let tuple = AnyVector(capacity: vector.count)
    try tuple.append(contentsOf: vector)
    return tuple
  }
}
