import WeirSyntax
import WeirTables

/// Finds the mistakes that show in the values of an operator: a SHORT as a length of time, a date beside a number, and
/// a position outside of a vector.
enum OperandCheck {
  /// Checks operands for which an operator has no fast path.
  @inline(__always)
  static func check(
    _ operation: BinaryOperation, _ left: borrowing Cell, _ leftNode: Node, _ right: borrowing Cell, _ rightNode: Node,
    at span: SourceSpan, _ frame: Frame
  ) throws {
    switch operation {
    case .add, .subtract:
      if !right.isHeap, right.elementType == .short { try checkHours(left, rightNode, frame) }
    case .divide: return
    default: try DateComparison.check(operation, left, leftNode, right, rightNode, frame)
    }
  }

  /// Finds a SHORT in a parameter, or in a variable of an earlier entry.
  @inline(never)
  private static func checkHours(_ time: borrowing Cell, _ length: Node, _ frame: Frame) throws {
    guard !time.isChain, [.datetime, .timestamp, .nanotimestamp].contains(time.elementType),
      length is LocalNode || length is GlobalNode, frame.session.isWanted(.timeUnit, at: length.span)
    else { return }
    try frame.session.warn(Mistake(hoursAt: length.span, frame.session))
  }

  // MARK: Positions

  /// Scripts read `x[i - 1]`, `x[find(…)]` and the first element of an empty vector to get a null. So a position has
  /// to be a negative constant, or lie after the end without any arithmetic.
  @inline(never)
  static func checkPosition(
    _ position: Int64, _ index: Node, in container: borrowing Cell, at span: SourceSpan, _ frame: Frame
  ) throws {
    guard let vector = container.vector, vector.count > 0, position < 0 || position >= vector.count,
      vector.storage != .array, container.tuple?.isColumnar != true, position > Int32.min,
      frame.columns == nil || position < 0, frame.givesNotes
    else { return }
    if position < 0 {
      guard index is ConstantNode || (index as? LocalNode).map({ ScriptParameters.isVariableName($0.name) }) == true,
        frame.session.isWanted(.indexRange, at: span)
      else { return }
      return try frame.session.warn(
        .indexRange, at: span, "a negative index does not count from the end, so the result is null",
        hint: "write `last(x)` or `x[size(x) - \(-position)]`")
    }
    guard position == vector.count, !(index is BinaryNode), !(index is KernelOperatorNode),
      frame.session.isWanted(.indexRange, at: span)
    else { return }
    try frame.session.warn(
      .indexRange, at: span, "the index is one after the last element, so the result is null",
      hint: "indexes start at 0, and `0..n` includes `n` while `0:n` does not")
  }
}

extension Frame {
  /// False on the threads that help with a query, and for made-up rows.
  var givesNotes: Bool { !state.pointee.isHelper && !state.pointee.refusesUserFunctions && !TrialRun.isUnderWay }
}
