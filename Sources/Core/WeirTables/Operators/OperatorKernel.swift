/// The operators of the language, for values of every form: the entry to all kernels in this folder.
package enum OperatorKernel {
  /// `left operation right`.
  /// - Throws: `.type` when the types or forms do not support the operation, `.shape` when sizes differ, `.overflow`
  ///   for decimals.
  package static func apply(
    _ operation: BinaryOperation, _ left: borrowing Cell, _ right: borrowing Cell
  ) throws -> Cell {
    if !left.isHeap, !right.isHeap, let result = ScalarOperators.apply(operation, left, right) { return result }
    // Texts that grow in a loop: no vector in between, which would copy them twice more.
    if operation == .add, let first = left.stringValue, let second = right.stringValue {
      try BufferPool.checkRoom(bytes: first.utf8.count + second.utf8.count)
      return .string(first + second)
    }
    if let result = try NumericOperators.apply(operation, left, right) { return .vector(result) }
    return try applyByForm(operation, left, right)
  }

  private static func applyByForm(
    _ operation: BinaryOperation, _ left: borrowing Cell, _ right: borrowing Cell
  ) throws -> Cell {
    try ValueWalk.check()
    if operation == .add {
      if right.stringValue != nil, let text = joinable(left) { return try apply(operation, .string(text), right) }
      if left.stringValue != nil, let text = joinable(right) { return try apply(operation, left, .string(text)) }
    }
    try requireData(operation, left)
    try requireData(operation, right)
    if left.isVoid, right.isVoid, [.and, .or, .orSign].contains(operation) { return .null(.bool) }
    switch max(rank(left), rank(right)) {
    case .table:
      try left.table?.requireRightToRead()
      try right.table?.requireRightToRead()
      return try RetainedRowScope.run { try TableOperators.apply(operation, left, right) }
    case .dictionary: return try DictionaryOperators.apply(operation, left, right)
    case .set: return try SetOperators.apply(operation.base, left, right)
    case .tuple: return try TupleOperators.apply(operation, left, right)
    case .matrix: return try MatrixOperators.apply(operation, left, right)
    case .array: return try ArrayOperators.apply(operation, left, right)
    case .pair: return try applyToPairs(operation, left, right)
    case .vector: return .vector(try FlatOperators.apply(operation, try FlatOperand(left), try FlatOperand(right)))
    case .scalar: return try FlatOperators.apply(operation, try FlatOperand(left), try FlatOperand(right)).cell(at: 0)
    }
  }

  /// The form that decides between two: the later one.
  private enum Rank: Int, Comparable {
    case scalar, vector, pair, array, matrix, tuple, set, dictionary, table

    static func < (left: Rank, right: Rank) -> Bool { left.rawValue < right.rawValue }
  }

  private static func rank(_ cell: borrowing Cell) -> Rank {
    switch cell.heapKind {
    case .vector:
      switch cell.unsafeObject(as: Vector.self).storage {
      case .any: .tuple
      case .array: .array
      default: .vector
      }
    case .pair: .pair
    case .matrix: .matrix
    case .set: .set
    case .dictionary: .dictionary
    case .table: .table
    default: .scalar
    }
  }

  /// The name of a function.
  private static func joinable(_ cell: borrowing Cell) -> String? {
    cell.heapKind == .function ? (cell.object as? any HeapObject)?.textToJoin : nil
  }

  @inline(never)
  private static func notData(_ operation: BinaryOperation, _ cell: borrowing Cell) -> KernelError {
    let error = KernelError.operation(
      "`\(operation.spelling)` is not defined for values of type \(cell.elementType.name)")
    guard let name = joinable(cell), !name.isEmpty, !name.contains(where: { " {(".contains($0) }) else { return error }
    return error.hinting(
      "`\(name)` is a function, and not a column or a string: write `\"\(name)\"` for a string, or `\(name)(…)` to call it")
  }

  private static func requireData(_ operation: BinaryOperation, _ cell: borrowing Cell) throws {
    switch cell.heapKind {
    case .function, .code, .instance, .resource:
      throw notData(operation, cell)
    default:
      guard cell.heapKind != nil || ElementType(rawValue: cell.kindByte) != nil else {
        throw KernelError.arguments("`\(operation.spelling)` needs two operands")
      }
    }
  }

  private static func applyToPairs(
    _ operation: BinaryOperation, _ left: borrowing Cell, _ right: borrowing Cell
  ) throws -> Cell {
    do {
      return .pair(PairObject(try FlatOperators.apply(operation, try pairOperand(left), try pairOperand(right))))
    } catch let error as KernelError {
      throw error.hinting(minuteHint(left, beside: right) ?? minuteHint(right, beside: left) ?? error.hint)
    }
  }

  /// Returns the correction for a pair such as `09:31` that stands beside times.
  @inline(never)
  private static func minuteHint(_ value: borrowing Cell, beside other: borrowing Cell) -> String? {
    guard other.elementType.isTemporal, let pair = value.pair?.elements, pair.type == .int else { return nil }
    let (hour, minute) = (pair.cell(at: 0).rawInteger, pair.cell(at: 1).rawInteger)
    guard (0..<24).contains(hour), (0..<60).contains(minute) else { return nil }
    let time: String = "\(hour / 10)\(hour % 10):\(minute / 10)\(minute % 10)"
    return "`\(time)` is a pair of integers; for a time of day, write `\(time)m` or `\(time):00`"
  }

  private static func pairOperand(_ cell: borrowing Cell) throws -> FlatOperand {
    if let pair = cell.pair { return FlatOperand(pair.elements, isScalar: false) }
    return try FlatOperand(cell)
  }
}

/// Two scalars that are numbers or times of one type, without a vector in between. The results are those of
/// `NumericOperators`.
enum ScalarOperators {
  /// nil when this is not a case for it.
  @inline(__always)
  static func apply(_ operation: BinaryOperation, _ left: borrowing Cell, _ right: borrowing Cell) -> Cell? {
    let types = (left.kindByte, right.kindByte)
    let int = ElementType.int.rawValue
    let long = ElementType.long.rawValue
    let double = ElementType.double.rawValue
    if types.0 == double, types.1 == double { return doubles(operation, left.rawDouble, right.rawDouble) }
    if types.0 == int, types.1 == int { return integers(operation, left.rawInteger, right.rawInteger, .int) }
    if types.0 == long || types.0 == int, types.1 == long || types.1 == int {
      return integers(operation, widened(left), widened(right), .long)
    }
    if types.0 == double, types.1 == int || types.1 == long {
      return doubles(operation, left.rawDouble, doubled(right))
    }
    if types.1 == double, types.0 == int || types.0 == long {
      return doubles(operation, doubled(left), right.rawDouble)
    }
    guard types.0 == types.1, operation == .subtract || operation.isComparison,
      let type = ElementType(rawValue: types.0), type.isTemporal
    else { return nil }
    return integers(operation, left.rawInteger, right.rawInteger, type.storage == .int32 ? .int : .long)
  }

  private static func widened(_ cell: borrowing Cell) -> Int64 { cell.isNull ? .null : cell.rawInteger }
  private static func doubled(_ cell: borrowing Cell) -> Double { cell.isNull ? .null : Double(cell.rawInteger) }

  private static func integers(
    _ operation: BinaryOperation, _ left: Int64, _ right: Int64, _ type: ElementType
  ) -> Cell? {
    let null = Cell.nullBits(type)
    switch operation {
    case .less: return .bool(left < right)
    case .lessOrEqual: return .bool(left <= right)
    case .equal: return .bool(left == right)
    case .greater: return .bool(left > right)
    case .greaterOrEqual: return .bool(left >= right)
    case .notEqual: return .bool(left != right)
    case .add, .subtract, .multiply: break
    default: return nil
    }
    if left == null || right == null { return .null(type) }
    let result = operation == .add ? left &+ right : operation == .subtract ? left &- right : left &* right
    return .integer(Cell.wrapped(result, to: type.storage), type)
  }

  private static func doubles(_ operation: BinaryOperation, _ left: Double, _ right: Double) -> Cell? {
    switch operation {
    case .less: return .bool(left.comparable < right.comparable)
    case .lessOrEqual: return .bool(left.comparable <= right.comparable)
    case .equal: return .bool(left.comparable == right.comparable)
    case .greater: return .bool(left.comparable > right.comparable)
    case .greaterOrEqual: return .bool(left.comparable >= right.comparable)
    case .notEqual: return .bool(left.comparable != right.comparable)
    default: break
    }
    if left == .null || right == .null {
      switch operation {
      case .add, .subtract, .multiply, .divide, .ratio: return .null(.double)
      default: return nil
      }
    }
    switch operation {
    case .add: return .double(left + right)
    case .subtract: return .double(left - right)
    case .multiply: return .double(left * right)
    case .divide, .ratio: return right == 0 ? .null(.double) : .double(left / right)
    default: return nil
    }
  }
}
