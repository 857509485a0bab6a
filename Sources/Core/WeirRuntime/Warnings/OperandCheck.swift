import WeirSyntax
import WeirTables

/// Finds the mistakes that show in the values of an operator: a SHORT as a length of time, an overflow, a ratio of
/// integers, and a position outside of a vector.
enum OperandCheck {
  static let divisionText: String = "`/` of two integers drops the fraction"
  static let divisionHint: String = "write `\\` for the exact quotient, or `floor(x / y)`"
  static let hoursHint: String = "hours are written with a capital, as in `24H`"

  static func hoursText(_ length: String) -> String {
    "`\(length)` is a plain number and not hours, because the suffix `h` means SHORT"
  }

  /// The rows of a product that are checked without `warningsAsErrors`.
  private static let sampleRows: Int = 256

  /// Checks operands for which an operator has no fast path.
  @inline(__always)
  static func check(
    _ operation: BinaryOperation, _ left: borrowing Cell, _ leftNode: Node, _ right: borrowing Cell, _ rightNode: Node,
    at span: SourceSpan, _ frame: Frame
  ) throws {
    switch operation {
    case .add, .subtract:
      if !right.isHeap, right.elementType == .short { try checkHours(left, rightNode, frame) }
      if frame.state.pointee.failsOnWarnings { try checkOverflow(operation, left, right, at: span, frame) }
    case .multiply: try checkOverflow(operation, left, right, at: span, frame)
    case .divide: return
    default: try DateComparison.check(operation, left, leftNode, right, rightNode, frame)
    }
  }

  /// Finds a SHORT in a parameter, or in a variable of an earlier entry.
  @inline(never)
  private static func checkHours(_ time: borrowing Cell, _ length: Node, _ frame: Frame) throws {
    guard !time.isChain, [.datetime, .timestamp, .nanotimestamp].contains(time.elementType),
      length is LocalNode || length is GlobalNode, frame.state.isCheckDue(at: length.span)
    else { return }
    try frame.session.reportHabit(
      .timeUnit, at: length.span, hoursText(frame.session.text(of: length.span)), hint: hoursHint)
  }

  @inline(never)
  static func checkDivision(_ left: borrowing Cell, _ right: borrowing Cell, at span: SourceSpan, _ frame: Frame) throws
  {
    guard left.raw.isInteger, right.raw.isInteger, !left.isNull, right.rawInteger > 0,
      left.rawInteger % right.rawInteger != 0, frame.state.isCheckDue(at: span),
      frame.session.isWanted(.integerDivision, at: span)
    else { return }
    guard !frame.session.meansWholeQuotient(at: span) else {
      _ = frame.session.givenWarnings.settle(GivenWarnings.Key(warning: .integerDivision, span: span))
      return
    }
    try frame.session.reportHabit(.integerDivision, at: span, divisionText, hint: divisionHint)
  }

  // MARK: Overflow

  @inline(never)
  static func checkOverflow(
    _ operation: BinaryOperation, _ left: borrowing Cell, _ right: borrowing Cell, at span: SourceSpan, _ frame: Frame
  ) throws {
    let checksAll: Bool = frame.state.pointee.failsOnWarnings
    guard let first = try shape(left), let second = try shape(right), checksAll || frame.state.isCheckDue(at: span)
    else { return }
    let type: ElementType = try OperatorKernel.apply(operation, .integer(1, first.type), .integer(1, second.type))
      .elementType
    guard let rows = [first.rows, second.rows].compactMap(\.self).min() else {
      guard overflows(operation, try left.asInt64(), try right.asInt64(), type) else { return }
      return try warnOfOverflow(type, at: span, frame)
    }
    let count: Int = checksAll ? rows : min(rows, sampleRows)
    for start in stride(from: 0, to: count, by: 4096) {
      try Interruption.check()
      let block: Range<Int> = start..<min(start + 4096, count)
      let sides: (Vector, Vector) = (try longs(left, block), try longs(right, block))
      defer { withExtendedLifetime(sides) {} }
      let (lefts, rights) = (sides.0.pointer(Int64.self), sides.1.pointer(Int64.self))
      for row in 0..<block.count where overflows(operation, lefts[row], rights[row], type) {
        return try warnOfOverflow(type, at: span, frame)
      }
    }
  }

  /// Nil unless the value is an integer or a vector of them.
  private static func shape(_ value: borrowing Cell) throws -> (type: ElementType, rows: Int?)? {
    if value.isChain {
      guard let chain = try ElementChain.ofValues(value), chain.type.category == .integral else { return nil }
      return chain.count.map { (chain.type, $0) }
    }
    guard value.elementType.category == .integral else { return nil }
    guard value.isHeap else { return (value.elementType, nil) }
    return value.vector.flatMap { $0.storage.isNested ? nil : ($0.type, $0.count) }
  }

  private static func longs(_ value: borrowing Cell, _ rows: Range<Int>) throws -> Vector {
    if value.isChain, let chain = try ElementChain.ofValues(value) { return try chain.block(rows).longs() }
    if let vector = value.vector { return try vector.slice(rows.lowerBound, rows.count).longs() }
    return try Vector.repeating(value, count: rows.count).longs()
  }

  private static func overflows(
    _ operation: BinaryOperation, _ left: Int64, _ right: Int64, _ type: ElementType
  ) -> Bool {
    guard !left.isNull, !right.isNull else { return false }
    let (first, second) = (Int128(left), Int128(right))
    let exact: Int128 = operation == .add ? first + second : operation == .subtract ? first - second : first &* second
    return exact.magnitude >> (8 * type.storage.width - 1) != 0
  }

  private static func warnOfOverflow(_ type: ElementType, at span: SourceSpan, _ frame: Frame) throws {
    try frame.session.reportHabit(
      .overflow, at: span, "a result is too large for \(type.name), and wraps around",
      hint: "convert an operand with `\(type == .long ? "double" : "long")` first")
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
      frame.state.isCheckDue(at: span), frame.columns == nil || position < 0
    else { return }
    if position < 0 {
      let isParameter: Bool = index is LocalNode && "?$".contains(frame.session.text(of: index.span).first ?? " ")
      guard index is ConstantNode || isParameter else { return }
      return try frame.session.reportHabit(
        isParameter ? .parameterHabit : .indexRange, at: span,
        "a negative index does not count from the end, so the result is null",
        hint: "write `last(x)` or `x[size(x) - \(-position)]`")
    }
    guard position == vector.count, !(index is BinaryNode), !(index is KernelOperatorNode) else { return }
    try frame.session.reportHabit(
      .indexRange, at: span, "the index is one after the last element, so the result is null",
      hint: "indexes start at 0, and `0..n` includes `n` while `0:n` does not")
  }
}

/// The right operand of `x + y` or `x += y` under `warningsAsErrors`. The operator keeps its own node, which extends a
/// string in place.
final class CheckedOperandNode: Node {
  private let operation: BinaryOperation
  private let variable: Node
  private let operand: Node
  private let whole: SourceSpan

  init(_ operation: BinaryOperation, variable: Node, operand: Node, in whole: SourceSpan) {
    self.operation = operation
    self.variable = variable
    self.operand = operand
    self.whole = whole
    super.init(span: operand.span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value: Cell = try operand.eval(frame)
    try OperandCheck.checkOverflow(operation, try variable.eval(frame), value, at: whole, frame)
    return value
  }
}

extension Lowerer {
  /// The kernel of an operator whose results have to be checked for overflow; nil for all others.
  func checkedArithmetic(_ operation: BinaryOperator) -> BinaryOperation? {
    guard session.failsOnWarnings, [.add, .subtract, .multiply].contains(operation),
      !session.site.settings.configuration.disabledWarnings.contains(.overflow)
    else { return nil }
    return OperatorFunctions.kernel(operation)
  }
}
