import WeirSyntax
import WeirTables

/// An integer that is a span of nanosecond times, and that was probably meant in seconds or milliseconds. Data frames
/// and Parquet files bring such times without a word in the script.
///
///     try NanosecondSpan(call[2], of: times.type)?.report("`window`", times, at: call.span, in: call.session)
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
  static func isImplausible(_ length: UInt64) -> Bool {
    guard length >= 1_000_000 else { return length > 0 }
    return length < 1_000_000_000 && length % 600_000 == 0 && length % 1_000_000 != 0
  }

  /// Refuses less than a millisecond on times that are whole milliseconds, and gives a note otherwise. The threads that
  /// help with a query may call it.
  /// - Parameters:
  ///   - subject: the argument, such as "`window` of `wj`".
  ///   - times: nil for an engine, which has no rows yet.
  ///   - takesDuration: whether the argument may be a duration.
  @inline(never)
  package func report(
    _ subject: String, _ times: Vector? = nil, takesDuration: Bool = true, at span: SourceSpan,
    in session: SessionContext
  ) throws {
    let isRefused: Bool = (2..<1_000_000).contains(length) && times.map(Self.areMilliseconds) == true
    guard isRefused || session.isWanted(.init(warning: .nanosecondSpan, span: span, subject: subject)) else { return }
    func written(_ unit: String) -> String { "`" + counts.map { "\($0)\(unit)" }.joined(separator: ":") + "`" }
    let text: String = "the times are \(type.name), so \(written("")) as \(subject) means \(length) nanoseconds"
    let hint: String =
      takesDuration
      ? "write a duration, such as \(written("s")), \(written("ms")) or \(written("ns"))"
      : "a second is 1000000000, or convert the times with `timestamp` to count milliseconds"
    if isRefused { return try session.refuse(.nanosecondSpan, at: span, text, spelling: hint) }
    try session.warn(.nanosecondSpan, at: span, text, hint: hint, subject: subject)
  }

  /// Whether there are several different times, and all are whole milliseconds.
  private static func areMilliseconds(_ times: Vector) -> Bool {
    guard !times.storage.isNested else { return false }
    let counts = (0..<times.count).lazy.filter { !times.isNull(at: $0) }.map { times.cell(at: $0).rawInteger }
    guard let first = counts.first else { return false }
    return counts.allSatisfy { $0 % 1_000_000 == 0 } && counts.contains { $0 != first }
  }
}

extension Call {
  /// Reports an argument that is a `NanosecondSpan`.
  /// - Parameter times: the times along which it measures.
  @inline(never)
  package func checkSpan(_ index: Int, of times: borrowing Cell, takesDuration: Bool = true) throws {
    guard has(index), let found = NanosecondSpan(self[index], of: times.elementType) else { return }
    try found.report(
      "`\(parameterName(index))` of `\(name)`", times.vector, takesDuration: takesDuration, at: span, in: session)
  }
}
