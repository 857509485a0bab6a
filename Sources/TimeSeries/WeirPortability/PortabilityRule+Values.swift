import WeirRuntime
import WeirSeries
import WeirSyntax

// The limits on the values of `insert`, `tags (…)` and `set tag`. A variable of the script counts as a constant.
extension PortabilityRule {
  static let values: [PortabilityRule] = [
    Self(
      "value-expression",
      "a value is a constant, `now` or `today`, perhaps plus or minus one fixed length of time; or a digest or Base64",
      .value { value, _ in
        if value.isCall(among: ["to_base64", "from_base64", "md5", "sha", "sha1", "sha2"]) { return false }
        guard case .binary(let operation, var left, var right) = value.kind else { return !value.isLiteral }
        if operation == .add, left.isDuration { swap(&left, &right) }
        let isFixed = right.isDuration && right.milliseconds != nil
        return !([.add, .subtract].contains(operation) && left.isLiteral && !left.isDuration && isFixed)
      }),
    Self(
      "value-type", "a constant has the type of its column: only a timestamp takes a length of time",
      .value { value, type in type.map { !value.fits($0) } ?? false }),
  ]
}

extension Expression {
  fileprivate var isLiteral: Bool {
    switch kind {
    case .constant, .name, .embedded: true
    case .unary(.negate, let operand): operand.isLiteral
    default: isClock
    }
  }

  private var isClock: Bool { ["now", "today"].contains(call?.name ?? seriesName?.seriesText) }

  fileprivate func fits(_ type: DataType) -> Bool {
    if case .unary(.negate, let operand) = kind { return operand.fits(type) }
    if type != .timestamp, sqlParts.contains(where: \.isDuration) { return false }
    switch (kind, type.kind) {
    case (.constant(.number(let literal)), .timestamp): return literal.bigint != nil || isDuration
    case (.constant(.number(let literal)), .float):
      return Double(literal.text).map { $0 <= Double(Float.greatestFiniteMagnitude) } ?? true
    case (.constant(.number), .varbinary), (.constant(.bool), .varbinary), (.constant(.bool), .timestamp): return false
    case (_, .bool), (_, .varbinary): return !isClock
    case (.call, .varchar), (.call, .nchar): return !isClock
    default: return true
    }
  }
}
