import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

extension SeriesClock {
  /// Reports the time literals and variables that a query cuts to its precision, before their column sees them.
  /// The operands of conditions are not stored.
  func checkConstants(of query: SelectStatement, _ variables: CapturedVariables) throws {
    var cut: [String] = []
    _ = try TreeRewriter(replace: { (part: Expression) -> Expression? in
      switch part.kind {
      case .constant(.temporal(let literal)):
        if ticks(ofText: literal.text) != nil, literal.text.withBytes({ precision.dropsDigits(of: $0) }) {
          cut.append(literal.text)
        }
        return part
      case .name(let name):
        guard let value = variables[name.text], value.cell.isScalar, value.cell.elementType == .nanotimestamp else {
          return part
        }
        if value.cell.text.withBytes({ precision.dropsDigits(of: $0) }) { cut.append(value.cell.text) }
        return part
      case .binary(let operation, _, _): return operation.level <= .comparison ? part : nil
      case .call: return part.isOwn ? nil : part
      case .select, .caseWhen, .conditional, .cast: return nil
      default: return part
      }
    }).rewrite(query)
    guard !cut.isEmpty else { return }
    try Loss(
      .lostTime, count: cut.count, target: "the precision of the query", example: cut[0],
      hint: "remove those digits, or select the time as a string if the target has a finer `precision`"
    ).report()
  }
}

extension TimePrecision {
  /// Whether a written time has a digit other than 0 after those of a tick.
  func dropsDigits(of text: TextBytes) -> Bool {
    // Dates may have points too.
    let fraction: Slice<TextBytes> = text.drop { $0 != UInt8(ascii: ":") }.drop { $0 != UInt8(ascii: ".") }
    let kept: Int = self == .milliseconds ? 3 : self == .microseconds ? 6 : 9
    return fraction.dropFirst().prefix { $0 &- 48 <= 9 }.dropFirst(kept).contains { $0 != 48 }
  }
}
