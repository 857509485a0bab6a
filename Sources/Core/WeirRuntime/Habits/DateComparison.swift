import WeirSyntax
import WeirTables

/// Refuses a date or month that is compared with a number: `month(sold) = 2`, `sold > 2024-01-05`.
///
/// The language compares the stored count of days or months. Scripts use that on purpose, as in `time > 1700000000000`
/// or `day > 0`. So a number is refused only when it is no plausible count.
package enum DateComparison {
  /// The years 1980 to 2399, in days since 1970.
  private static let plausibleDays = 3652.0..<157_054.0
  package static let timestamps: [ElementType] = [.datetime, .timestamp, .nanotimestamp]

  /// Checks the operands of a binary operator.
  @inline(__always)
  static func check(
    _ operation: BinaryOperation, _ left: borrowing Cell, _ leftNode: Node, _ right: borrowing Cell, _ rightNode: Node,
    _ frame: Frame
  ) throws {
    guard operation.isComparison else { return }
    if left.isHeap, right.isHeap { return try checkVectors(left, leftNode, right, rightNode, frame) }
    guard left.tag != right.tag else { return }
    let isEquality: Bool = operation == .equal || operation == .notEqual
    if !right.isHeap { try check(left, at: leftNode.span, against: right, at: rightNode.span, isEquality, frame) }
    if !left.isHeap { try check(right, at: rightNode.span, against: left, at: leftNode.span, isEquality, frame) }
  }

  @inline(never)
  private static func checkVectors(
    _ left: borrowing Cell, _ leftNode: Node, _ right: borrowing Cell, _ rightNode: Node, _ frame: Frame
  ) throws {
    guard let first = left.vector?.type, let second = right.vector?.type else { return }
    if first.isTemporal, second.isNumeric {
      try check(left, at: leftNode.span, against: right, at: rightNode.span, false, frame)
    } else if first.isNumeric, second.isTemporal {
      try check(right, at: rightNode.span, against: left, at: leftNode.span, false, frame)
    }
  }

  /// Whether a timestamp of a vector lies after midnight.
  package static func hasTimeOfDay(_ times: borrowing Cell) -> Bool {
    guard let vector = times.vector, !vector.storage.isNested, timestamps.contains(vector.type) else { return false }
    let unitsPerDay: Int64 = TemporalConversion.nanosecondsPerDay / times.elementType.nanosecondsPerUnit
    guard vector.storage == .int64 else { return contains(times) { !$0.isNull && $0.rawInteger % unitsPerDay != 0 } }
    // Dates that are stored as timestamps repeat, which saves most divisions.
    let counts: UnsafeMutablePointer<Int64> = vector.pointer(Int64.self)
    return withExtendedLifetime(vector) {
      (0..<vector.count).contains { row in
        (row == 0 || counts[row] != counts[row &- 1]) && !counts[row].isNull && counts[row] % unitsPerDay != 0
      }
    }
  }

  /// Reports timestamps that are tested for equality with dates.
  package static func warnOfMidnight(_ times: String, at span: SourceSpan, in session: SessionContext) throws {
    try session.warn(.midnightMatch, at: span, midnightText(times), hint: midnightHint(times))
  }

  package static func warnOfMidnight(_ times: String, from origin: WarningOrigin) throws {
    try origin.warn(.midnightMatch, midnightText(times), hint: midnightHint(times))
  }

  private static func midnightText(_ times: String) -> String {
    "`\(times)` has a time of day, so it equals a DATE only at midnight"
  }

  private static func midnightHint(_ times: String) -> String { "for the whole day, compare `date(\(times))`" }

  /// - Parameter numbers: a scalar, or the list or pair of `in` and `between`.
  @inline(never)
  static func check(
    _ dates: borrowing Cell, at span: SourceSpan, against numbers: borrowing Cell, at numberSpan: SourceSpan,
    _ isEquality: Bool, _ frame: Frame
  ) throws {
    guard !dates.isChain, !numbers.isChain else { return }
    if isEquality, numbers.elementType == .date, timestamps.contains(dates.elementType), frame.givesNotes,
      frame.session.isWanted(.midnightMatch, at: span), hasTimeOfDay(dates)
    {
      return try warnOfMidnight(frame.session.text(of: span), at: span, in: frame.session)
    }
    let type = dates.elementType
    guard type.isTemporal, !type.isTimeOfDay, !numbers.elementType.isTemporal,
      contains(numbers, where: { isImplausible($0, as: type) }),
      // Examples count their times from 1970, as in `timestamp(1..10)`, and compare them with such counts.
      contains(dates, where: { !$0.isNull && !isNearEpoch($0.rawInteger, type) })
    else { return }
    let session = frame.session
    try session.refuse(
      .dateNumber, at: span, message(type, dates: session.text(of: span)),
      spelling: hint(type, number: session.text(of: numberSpan)) + "; `long(x)` gives the stored count")
  }

  private static func message(_ type: ElementType, dates: String) -> String {
    let subject = dates.isEmpty ? "a \(type.name)" : "`\(dates)` is a \(type.name), and"
    return "\(subject) is compared with a number"
  }

  private static func hint(_ type: ElementType, number: String) -> String {
    if type == .month { return "months are written like `2024.02M`, and `monthOfYear(x)` gives 1 to 12" }
    return Lowerer.dateLiteral(meantBy: number).map { "write `\($0)`" } ?? "dates are written like `2024.01.05`"
  }

  /// Whether a scalar, or an element of a list, passes a test.
  private static func contains(_ value: borrowing Cell, where test: (borrowing Cell) -> Bool) -> Bool {
    guard let elements = value.vector ?? value.pair?.elements else { return test(value) }
    if let lists = elements as? ArrayVector { return contains(.vector(lists.values), where: test) }
    return (0..<elements.count).contains { test(elements.cell(at: $0)) }
  }

  /// Zero, negative numbers and the largest integers stand for "no limit", and are plausible.
  private static func isImplausible(_ number: borrowing Cell, as type: ElementType) -> Bool {
    guard !number.isHeap, number.elementType.isNumeric, !number.isNull else { return false }
    let count = number.elementType.isFloating ? number.rawDouble : Double(number.rawInteger)
    guard count > 0, count != Double(Int32.max), count < Double(Int64.max) else { return false }
    return !plausibleDays.contains(days(count, type))
  }

  /// Whether a stored count lies in the first ten years that its type counts from.
  private static func isNearEpoch(_ count: Int64, _ type: ElementType) -> Bool {
    (0..<plausibleDays.lowerBound).contains(type == .month ? Double(count) : days(Double(count), type))
  }

  /// The days since 1970 of a stored count. Months are counted from the year 0.
  private static func days(_ count: Double, _ type: ElementType) -> Double {
    if type == .month { return (count / 12 - 1970) * 365.25 }
    return count * Double(type.nanosecondsPerUnit) / Double(TemporalConversion.nanosecondsPerDay)
  }
}
