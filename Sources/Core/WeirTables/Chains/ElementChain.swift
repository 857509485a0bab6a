import WeirHost

/// A fused elementwise expression over long numeric vectors or matrices, computed lazily.
///
/// Step by step, each operator would write a vector larger than the caches, which the next one reads again. A chain
/// runs all its operators on one block of rows while the block is in the cache, and pieces of the rows on several
/// threads. Each step uses the kernel for whole vectors, so the values are the same.
package final class ElementChain: @unchecked Sendable {
  // Unchecked: nothing changes after `init`, and the vectors are headers of its own.
  indirect enum Step {
    /// A vector, or a scalar that is repeated for every row.
    case values(FlatOperand)
    case operation(BinaryOperation, ElementChain, ElementChain, onOverflow: OverflowHandler? = nil)
    case function(ElementFunction, ElementChain)
    /// An elementwise function of several arguments, which is called for each block.
    case call(BlockFunction, [ElementChain])
    /// The values where the mask is true, null elsewhere.
    case masked(values: ElementChain, mask: ElementChain)
  }

  package typealias BlockFunction = (_ arguments: UnsafeMutablePointer<Cell>, _ count: Int) throws -> Cell
  /// Runs on the thread of a block in which an integer has overflowed.
  package typealias OverflowHandler = (ElementType) throws -> Void

  let step: Step
  package let type: ElementType
  /// The number of rows; nil for a scalar.
  package let count: Int?
  /// Nil unless the values are the cells of a matrix.
  let shape: Shape?

  struct Shape {
    let rows: Int
    let columns: Int
    var rowLabels: Vector?
    var columnLabels: Vector?
  }

  private init(_ step: Step, _ type: ElementType, count: Int?, _ shape: Shape? = nil) {
    self.shape = shape
    self.step = step
    self.type = type
    self.count = count
  }

  /// Rows of a block: a few blocks of doubles stay in the second-level cache, and the cost of a step is small beside
  /// them.
  static let blockRows = 4096
  /// Rows from which a vector is worth a chain.
  private static var rowsMin: Int { Shortcut.blocks.threshold(4 * blockRows) }
}

extension ElementChain {
  /// The chain of `left operation right`, when at least one side is a chain or a long vector and both are numeric; else
  /// nil.
  package static func make(
    _ operation: BinaryOperation, _ left: borrowing Cell, _ right: borrowing Cell
  ) throws -> ElementChain? {
    guard isLong(left) || isLong(right) else { return nil }
    let areMoments = isTemporal(left) && isTemporal(right)
    guard !areMoments || operation.isComparison && left.elementType == right.elementType else { return nil }
    guard let leftChain = try operand(left, areMoments), let rightChain = try operand(right, areMoments) else {
      return nil
    }
    return make(operation, leftChain, rightChain)
  }

  /// A copy of the chain whose last operator calls `handler` on an overflow.
  package func onOverflow(_ handler: @escaping OverflowHandler) -> ElementChain {
    guard case .operation(let operation, let left, let right, _) = step else { return self }
    return ElementChain(.operation(operation, left, right, onOverflow: handler), type, count: count, shape)
  }

  /// The result type of `left operation right`; nil when chains do not support it.
  package static func resultType(
    _ operation: BinaryOperation, _ left: ElementType, _ right: ElementType
  ) -> ElementType? {
    if left.isTemporal, left == right, operation.isComparison { return .bool }
    return NumericOperators.resultType(operation, left, right)
  }

  /// Whether a column can be the source of a chain.
  package static func begins(with column: Vector) -> Bool {
    column.storage.isFixedWidth && (column.type.isNumeric || column.type.isTemporal) && column.count >= rowsMin
  }

  private static func make(_ operation: BinaryOperation, _ left: ElementChain, _ right: ElementChain) -> ElementChain? {
    if let leftCount = left.count, let rightCount = right.count {
      guard leftCount == rightCount, left.shape?.rows == right.shape?.rows else { return nil }
    }
    guard let type = NumericOperators.resultType(operation, left.type, right.type) else { return nil }
    var shape = left.shape ?? right.shape
    shape?.rowLabels = left.shape?.rowLabels ?? right.shape?.rowLabels
    shape?.columnLabels = left.shape?.columnLabels ?? right.shape?.columnLabels
    return ElementChain(.operation(operation, left, right), type, count: left.count ?? right.count, shape)
  }

  /// The chain of `function` over a chain or a long numeric vector; else nil.
  package static func make(_ function: ElementFunction, _ argument: borrowing Cell) throws -> ElementChain? {
    guard isLong(argument), let operand = try operand(argument) else { return nil }
    return ElementChain(.function(function, operand), .double, count: operand.count, operand.shape)
  }

  /// The chain of an elementwise function whose result has the form and the labels of its first argument.
  /// - Parameter function: may run on several threads; the type of its result depends only on those of the arguments.
  /// - Returns: nil unless the first argument is long, and the others are scalars or like it; also when the function
  ///   refuses them.
  package static func make(
    calling function: @escaping BlockFunction, _ arguments: UnsafeMutablePointer<Cell>, count: Int
  ) throws -> ElementChain? {
    guard isLong(arguments[0]) else { return nil }
    let operands = try (0..<count).compactMap { try operand(arguments[$0]) }
    guard operands.count == count, operands.allSatisfy({ $0.count == nil || $0.isLike(operands[0]) }) else {
      return nil
    }
    let trial = ElementChain(.call(function, operands), .void, count: operands[0].count)
    do {
      let type = try trial.values(.range(start: 0, count: 2)).type
      return type.isNumeric ? ElementChain(trial.step, type, count: trial.count, operands[0].shape) : nil
    } catch let error as KernelError where error.kind != .interrupted && error.kind != .memory {
      // The call with whole arguments gives the error.
      return nil
    }
  }

  /// Whether both have one size and form, and `other` has labels wherever this chain has some.
  private func isLike(_ other: ElementChain) -> Bool {
    count == other.count && shape?.rows == other.shape?.rows
      && (shape?.rowLabels == nil || other.shape?.rowLabels != nil)
      && (shape?.columnLabels == nil || other.shape?.columnLabels != nil)
  }

  /// The elements of a long numeric vector where a mask of equal length is true, null elsewhere: for aggregates that
  /// skip nulls. Nil for other values.
  package static func masked(_ values: borrowing Cell, by mask: borrowing Cell) throws -> ElementChain? {
    guard isLong(values), let values = try operand(values), let mask = try operand(mask), mask.type == .bool,
      mask.count == values.count, values.shape == nil, mask.shape == nil
    else { return nil }
    return ElementChain(.masked(values: values, mask: mask), values.type, count: values.count)
  }

  /// The chain of a long numeric vector, computed or not; nil for other values.
  package static func ofValues(_ value: borrowing Cell) throws -> ElementChain? {
    guard isLong(value), let chain = try operand(value), chain.shape == nil else { return nil }
    return chain
  }

  private static func isLong(_ value: borrowing Cell) -> Bool {
    if value.isChain { return true }
    if value.heapKind == .matrix { return value.unsafeObject(as: MatrixObject.self).values.count >= rowsMin }
    return value.heapKind == .vector && value.unsafeObject(as: Vector.self).count >= rowsMin
  }

  /// - Parameter takesMoments: temporal values as the numbers that they are stored as.
  private static func operand(_ value: borrowing Cell, _ takesMoments: Bool = false) throws -> ElementChain? {
    if value.isChain { return value.unsafeObject(as: ElementChain.self) }
    if value.heapKind == .vector {
      let vector = value.unsafeObject(as: Vector.self)
      guard vector.storage.isFixedWidth else { return nil }
      // A header of its own: what is written to the vector before the chain is done makes a copy.
      if vector.type.isNumeric { return column(vector.sharingHeader()) }
      return takesMoments && vector.type.isTemporal ? column(TemporalOperators.raw(vector)) : nil
    }
    // Indexed matrices are aligned by their labels first.
    if let matrix = value.matrix, !matrix.isIndexed, let cells = try operand(.vector(matrix.values), takesMoments) {
      let shape = Shape(
        rows: matrix.rows, columns: matrix.columns, rowLabels: matrix.rowLabels, columnLabels: matrix.columnLabels)
      return ElementChain(cells.step, cells.type, count: cells.count, shape)
    }
    guard !value.isHeap, value.elementType.isNumeric || takesMoments && value.elementType.isTemporal else { return nil }
    let scalar = try FlatOperand(value)
    let numbers = scalar.type.isTemporal ? scalar.mapped(TemporalOperators.raw) : scalar
    return ElementChain(.values(numbers), numbers.type, count: nil)
  }

  private static func column(_ vector: Vector) -> ElementChain {
    ElementChain(.values(FlatOperand(vector, isScalar: false)), vector.type, count: vector.count)
  }

  private static func isTemporal(_ value: borrowing Cell) -> Bool { !value.isChain && value.elementType.isTemporal }
}

extension Cell {
  /// The kind byte of a cell that holds a chain. It is no `HeapKind`: such a cell goes from one node of an expression
  /// to the next and nowhere else.
  private static var chainTag: UInt64 { 127 }

  package var isChain: Bool { tag == Cell.chainTag }

  package static func chain(_ chain: ElementChain) -> Cell {
    Cell(tag: chainTag, bits: UInt64(UInt(bitPattern: Unmanaged.passRetained(chain).toOpaque())))
  }

  /// Computes the value of a chain; other values are returned unchanged.
  package consuming func withoutChain(_ threads: any Threads) throws -> Cell {
    guard isChain else { return self }
    return try unsafeObject(as: ElementChain.self).value(threads)
  }
}
