import CKernels

/// Element-by-element operations on two sides of numbers: the loops are compiled in `CKernels`, for each operation and
/// each type.
enum PairLoop {
  /// Rows that are widened at a time: two blocks of doubles stay in the first-level cache.
  private static let blockRows = 1024

  /// `result[row] = left[row] operation right[row]`, with both sides converted to numbers of `storage`.
  /// - Precondition: the operation is defined for `storage`, and `result` has `count` rows: of BOOL for comparisons,
  ///   else of `storage`.
  /// - Throws: when it is interrupted.
  static func run(
    _ operation: BinaryOperation, _ left: NumericSide, _ right: NumericSide, _ count: Int, as storage: Storage,
    _ result: Vector
  ) throws {
    switch storage {
    case .int8: try run(operation, left, right, count, Int8.self, result)
    case .int16: try run(operation, left, right, count, Int16.self, result)
    case .int32: try run(operation, left, right, count, Int32.self, result)
    case .int64: try run(operation, left, right, count, Int64.self, result)
    case .float: try run(operation, left, right, count, Float.self, result)
    default: try run(operation, left, right, count, Double.self, result)
    }
  }

  private static func run<Element: NumericElement>(
    _ operation: BinaryOperation, _ left: NumericSide, _ right: NumericSide, _ count: Int, _: Element.Type,
    _ result: Vector
  ) throws {
    guard let loop = weir_pairs_for(operation.loopOperation, Element.loopElement) else {
      preconditionFailure("no loop for `\(operation.spelling)` on \(Element.self)")
    }
    let resultStride = operation.isComparison ? 1 : MemoryLayout<Element>.stride
    // Sides that are stored as `Element` need no room to be widened in, and no blocks: most calls are on short vectors.
    let isPlain = left.isStored(as: Element.self) && right.isStored(as: Element.self)
    let step = min(max(count, 1), isPlain ? Interruption.chunkRows : blockRows)
    try withUnsafeTemporaryAllocation(of: Element.self, capacity: isPlain ? 2 : 2 * step) { scratch in
      guard let scratch = scratch.baseAddress else { return }
      if left.isScalar { scratch.initialize(to: left.scalar()) }
      let rightScratch = scratch + (isPlain ? 1 : step)
      if right.isScalar { rightScratch.initialize(to: right.scalar()) }
      var start = 0
      while start < count {
        if start > 0 { try Interruption.check(atRow: isPlain ? 0 : start >> 5) }
        let rowCount = min(step, count - start)
        loop(
          left.isScalar ? UnsafePointer(scratch) : left.block(start, rowCount, scratch), left.isScalar,
          right.isScalar ? UnsafePointer(rightScratch) : right.block(start, rowCount, rightScratch), right.isScalar,
          result.raw + start * resultStride, rowCount)
        start += rowCount
      }
    }
  }
}

extension BinaryOperation {
  var loopOperation: weir_operation {
    switch self {
    case .add: WEIR_ADD
    case .subtract: WEIR_SUBTRACT
    case .multiply: WEIR_MULTIPLY
    // Of doubles only.
    case .divide, .ratio: WEIR_DIVIDE
    case .modulo: WEIR_MODULO
    case .less: WEIR_LESS
    case .lessOrEqual: WEIR_LESS_OR_EQUAL
    case .equal: WEIR_EQUAL
    case .greater: WEIR_GREATER
    case .greaterOrEqual: WEIR_GREATER_OR_EQUAL
    case .notEqual: WEIR_NOT_EQUAL
    // Of 0, 1 and null. Null is the smallest value, so the greater of two is the other one.
    case .or, .orSign, .maximum: WEIR_MAXIMUM
    case .minimum: WEIR_MINIMUM
    case .and, .bitAnd: WEIR_AND
    case .bitOr: WEIR_OR
    case .xor, .bitXor: WEIR_XOR
    case .shiftLeft: WEIR_SHIFT_LEFT
    case .shiftRight: WEIR_SHIFT_RIGHT
    case .power: WEIR_POWER
    // `NullPropagation` writes the nulls afterwards.
    case .lessOrNull, .lessOrEqualOrNull, .greaterOrNull, .greaterOrEqualOrNull, .minimumOrNull, .maximumOrNull:
      base.loopOperation
    }
  }
}
