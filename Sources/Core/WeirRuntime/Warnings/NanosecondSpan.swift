import WeirSyntax
import WeirTables

/// An integer that is a span of nanosecond times, and that was probably meant in seconds or milliseconds. Data frames
/// and Parquet files bring such times without a word in the script.
///
///     try NanosecondSpan(call[2], of: times.type)?.report("`window` of `tmsum`", at: call.span, in: call.session)
package struct NanosecondSpan {
  /// One number, or the two bounds of a pair.
  private let counts: [Int64]
  private let length: UInt64
  private let type: ElementType

  /// Nil for other times, for a duration, and for a number that is plausible as nanoseconds.
  /// - Parameter span: a number, a pair of bounds, or a vector whose first element stands for all.
  @inline(never)
  package init?(_ span: borrowing Cell, of type: ElementType) {
    guard type.nanosecondsPerUnit == 1 else { return nil }
    var counts: [Int64] = []
    let elements: Vector? = span.pair?.elements ?? span.vector
    for index in 0..<min(elements?.count ?? 1, span.pair == nil ? 1 : 2) {
      let number: Cell = elements?.cell(at: index) ?? span.copy()
      guard number.isScalar, number.elementType.isNumeric, !number.isNull, let count = try? number.asInt64() else {
        return nil
      }
      counts.append(count)
    }
    length = max(counts.first?.magnitude ?? 0, counts.last?.magnitude ?? 0)
    guard Self.isImplausible(length) else { return nil }
    self.counts = counts
    self.type = type
  }

  /// Whether a length is less than a millisecond, or looks like an hour or a day in milliseconds, as 3600000 does.
  package static func isImplausible(_ length: UInt64) -> Bool {
    guard length >= 1_000_000 else { return length > 0 }
    return length < 1_000_000_000 && length % 600_000 == 0 && length % 1_000_000 != 0
  }

  /// Gives the warning. The threads that help with a query may call it.
  /// - Parameters:
  ///   - subject: the argument, such as "`window` of `wj`".
  ///   - takesDuration: whether the argument may be a duration.
  /// - Throws: `.value` when warnings are errors.
  @inline(never)
  package func report(
    _ subject: String, takesDuration: Bool = true, at span: SourceSpan, in session: SessionContext
  )
    throws
  {
    guard session.isWanted(GivenWarnings.Key(warning: .nanosecondSpan, span: span, subject: subject)) else { return }
    func written(_ unit: String) -> String { "`" + counts.map { "\($0)\(unit)" }.joined(separator: ":") + "`" }
    let hint: String =
      takesDuration
      ? "write a duration, such as \(written("s")), \(written("ms")) or \(written("ns"))"
      : "a second is 1000000000, or convert the times with `timestamp` to count milliseconds"
    try session.warn(
      .nanosecondSpan, at: span,
      "the times are \(type.name), so \(written("")) as \(subject) means \(length) nanoseconds", hint: hint,
      subject: subject)
  }
}

extension Call {
  /// Warns if an argument is a `NanosecondSpan`.
  /// - Parameter times: the type of the times along which it measures.
  /// - Throws: `.value` when warnings are errors.
  @inline(never)
  package func checkSpan(_ index: Int, of times: ElementType, takesDuration: Bool = true) throws {
    guard has(index), let found = NanosecondSpan(self[index], of: times) else { return }
    try found.report("`\(parameterName(index))` of `\(name)`", takesDuration: takesDuration, at: span, in: session)
  }
}
