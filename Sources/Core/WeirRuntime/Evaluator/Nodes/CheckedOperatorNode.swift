import WeirSyntax
import WeirTables

/// `+`, `-` or `*` in the text of a query, a change or a metric. An integer that overflows is an error, unless a branch
/// or a condition discards its row.
///
/// Blocks and chains do not know which rows are used, so they fail at any overflow. `Frame.evaluate` then computes the
/// expression again, on whole columns, and the operator asks its `Reach`.
final class CheckedOperatorNode: Node {
  private let operation: BinaryOperation
  private let left: Node
  private let right: Node
  let reach: Reach = Reach()

  init(_ operation: BinaryOperation, left: Node, right: Node, span: SourceSpan) {
    self.operation = operation
    self.left = left
    self.right = right
    super.init(span: span)
    left.feedChain()
    right.feedChain()
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let first: Cell = try left.eval(frame)
    let second: Cell = try right.eval(frame)
    let scalar: RawCell = operation.apply(scalars: first.raw, second.raw)
    guard scalar.tag != noFastPath else { return try applyKernel(first, second, frame) }
    if scalar.isInteger, !isExact(scalar, first, second) { try judge(first, second, Cell(owning: scalar), frame) }
    return Cell(owning: scalar)
  }

  @inline(__always)
  private func isExact(_ result: RawCell, _ first: borrowing Cell, _ second: borrowing Cell) -> Bool {
    let (x, y) = (Int128(first.rawInteger), Int128(second.rawInteger))
    let exact: Int128 = operation == .add ? x &+ y : operation == .subtract ? x &- y : x &* y
    return exact == Int128(result.widened) && result.widened != .min || first.isNull || second.isNull
  }

  @inline(never)
  private func applyKernel(_ first: consuming Cell, _ second: consuming Cell, _ frame: Frame) throws -> Cell {
    try OperandCheck.check(operation, first, left, second, right, at: span, frame)
    let threads = frame.session.host.threads
    do {
      if var chain = try ElementChain.make(operation, first, second),
        chain.type.isFloating || frame.state.pointee.overflowReview == .none && frame.columns != nil
      {
        chain = chain.onOverflow { [span] in throw ScriptError(IntegerOverflow.error($0), at: span) }
        return feedsChain ? .chain(chain) : try chain.value(threads)
      }
      let x: Cell = try first.withoutChain(threads)
      let y: Cell = try second.withoutChain(threads)
      let overflows: Int = IntegerOverflow.count
      let result: Cell = try frame.combine(operation, x, y)
      if IntegerOverflow.count != overflows { try judge(x, y, result, frame) }
      return result
    } catch { throw placed(error) }
  }

  /// Throws unless all rows that have overflowed are discarded.
  @inline(never)
  private func judge(_ x: borrowing Cell, _ y: borrowing Cell, _ result: borrowing Cell, _ frame: Frame) throws {
    guard !x.elementType.isTemporal, !y.elementType.isTemporal else { return }
    let review: OverflowReview = frame.state.pointee.overflowReview
    if review != .none || frame.columns == nil, let rows = try overflowingRows(x, y, result) {
      if review == .condition { return frame.session.undecidedRows = Reach.either(rows, frame.session.undecidedRows) }
      if try !reach.usesAny(of: rows, frame) { return }
    }
    throw placed(IntegerOverflow.error(result.elementType))
  }

  /// A flag for each row, or one for a scalar; nil for other forms.
  private func overflowingRows(_ x: borrowing Cell, _ y: borrowing Cell, _ result: borrowing Cell) throws -> [Bool]? {
    guard let values = result.vector else { return result.isScalar ? [true] : nil }
    guard !values.storage.isNested,
      let wide = try OperatorKernel.apply(operation, OperatorKernel.apply(.multiply, x, .double(1)), y).vector
    else { return nil }
    // A wrapped result differs by a multiple of the type's range, which is far more than a DOUBLE rounds.
    let halfRange: Double = Double(UInt64(1) << UInt64(8 * values.storage.width - 1))
    return (0..<values.count).map { row in
      guard !wide.isNull(at: row) else { return false }
      let wrapped: Double = Double(values.cell(at: row).rawInteger)
      return values.isNull(at: row) || abs(wide.cell(at: row).rawDouble - wrapped) > halfRange
    }
  }

  override func asOperation(_ frame: Frame) -> NodeOperation? {
    NodeOperation(kind: .binary(operation), operands: [left, right]) { [self] in
      CheckedOperatorNode(operation, left: $0[0], right: $0[1], span: span)
    }
  }
}

extension SessionContext {
  /// Gives the note for a vector that has wrapped around. The threads that help with a query may call it.
  func noteOverflow(_ type: ElementType, at span: SourceSpan) throws {
    guard isWanted(.overflow, at: span) else { return }
    try warn(
      .overflow, at: span, "a result is too large for \(type.name), and wraps around",
      hint: IntegerOverflow.remedy(type))
  }
}
