import WeirRuntime
import WeirSyntax
import WeirTables

/// How long a database keeps its rows, and which span of time a segment has: `keep` and `duration`.
package struct Retention: Equatable {
  /// Nil keeps all rows.
  var keepMilliseconds: Int64?
  package var spanMilliseconds: Int64 = 10 * dayMilliseconds

  private static let dayMilliseconds: Int64 = 86_400_000
  private static let daysMax: Int64 = 365_000

  /// Takes `keep` and `duration` from the options of a database. Of several values for `keep` the last one counts.
  /// - Throws: `.value` for a length that is neither a number of days nor a positive length such as `12h`.
  mutating func read(_ options: [Argument]) throws {
    for option in options {
      guard let word = option.keyword, ["keep", "duration"].contains(word.text.lowercased()) else { continue }
      var value = option.value
      if case .constants(let values) = value?.kind { value = values.last.map { Expression(.constant($0)) } }
      let days = value?.wholeNumber.map { Int64(min($0, Int(Self.daysMax) + 1)) * Self.dayMilliseconds }
      let length = try days ?? value.map { try TickSpan($0, .milliseconds).ticks } ?? 0
      guard length > 0, length <= Self.daysMax * Self.dayMilliseconds else {
        throw ScriptError(
          .value, "`\(word.text)` is a number of days up to \(Self.daysMax), or a length such as 12h", at: word.span,
          cause: .violated(.databaseOption))
      }
      if word.text.lowercased() == "keep" { keepMilliseconds = length } else { spanMilliseconds = length }
    }
  }

  /// The options of `create database` that give this retention, each after a blank; empty for the default.
  var options: String {
    guard self != Retention() else { return "" }
    return " DURATION \(Self.text(spanMilliseconds))" + (keepMilliseconds.map { " KEEP \(Self.text($0))" } ?? "")
  }

  /// A length in the largest unit that divides it, such as `10d`.
  static func text(_ milliseconds: Int64) -> String {
    let units = [(dayMilliseconds, "d"), (3_600_000, "h"), (60_000, "m"), (1000, "s")]
    let (size, name) = units.first { milliseconds % $0.0 == 0 } ?? (1, "a")
    return "\(milliseconds / size)\(name)"
  }
}

extension SeriesDatabase {
  /// The first tick that has not expired; `.min` without `keep`.
  /// - Parameter now: nanoseconds since 1970.
  func firstTick(now: Int64) -> Int64 {
    guard let keep = retention.keepMilliseconds, keep < now / 1_000_000 else { return .min }
    return precision.ticks(ofNanoseconds: now - keep * 1_000_000)
  }

  /// The first tick that has not expired, as it is stored.
  func firstTime(now: Int64) -> Int64 { precision.stored(firstTick(now: now)) }

  /// The span of a segment in stored units.
  var segmentSpan: Int64 {
    precision == .milliseconds ? retention.spanMilliseconds : min(retention.spanMilliseconds, 1 << 40) * 1_000_000
  }

  var stores: [RowStore] { superTables.map(\.store) + normalTables.map(\.store) }
}

extension Expression {
  /// A number as it is written, without a point.
  package var wholeNumber: Int? {
    guard case .constant(.number(let literal)) = kind else { return nil }
    return literal.bigint.flatMap { Int(exactly: $0) }
  }
}
