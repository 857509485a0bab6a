extension ElementType {
  /// The common type of two types: the wider number, DECIMAL before integers, STRING for string types, the finer
  /// time, the other type for VOID; nil when there is none.
  package static func promoted(_ left: ElementType, _ right: ElementType) -> ElementType? {
    if left == right || right == .void { return left }
    if left == .void { return right }
    if left.isNumeric, right.isNumeric { return left.rawValue > right.rawValue ? left : right }
    if left.isLiteral, right.isLiteral { return .string }
    if left.isDecimal, right.isDecimal { return left.rawValue > right.rawValue ? left : right }
    if left.isDecimal, right.isNumeric { return right.isFloating ? .double : left }
    if right.isDecimal, left.isNumeric { return left.isFloating ? .double : right }
    return left.isTemporal && right.isTemporal ? TemporalOperators.commonType(left, right) : nil
  }
}
