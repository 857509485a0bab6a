import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The ways in which a `Value` differs from the Swift values that it was made of. A session warns of their effects.
struct Caveats {
  /// The scale of decimals that have none of their own, such as Foundation's; nil without such decimals.
  var guessedScale: Int?
  /// Whether `Int.min` has become null.
  var hasNullInteger: Bool = false

  /// The caveats of a value with parts. The scale is that of the product of their decimals.
  mutating func add(_ part: Caveats) {
    if let scale = part.guessedScale { guessedScale = (guessedScale ?? 0) + scale }
    hasNullInteger = hasNullInteger || part.hasNullInteger
  }
}

extension Caveats {
  init(of parts: [Value]) { for part in parts { add(part.caveats) } }

  /// The caveats of values of a Swift type that have become decimals of a scale.
  init(decimalsOf type: Any.Type, scale: Int) {
    let hasScale: Bool = type == FixedDecimal.self || type == FixedDecimal?.self || type == [FixedDecimal].self
    guessedScale = hasScale ? nil : scale
  }
}

extension SessionContext {
  /// Takes note of a value that enters the session.
  /// - Throws: `.value` when all warnings are errors.
  func admit(_ caveats: Caveats, at span: SourceSpan = .none) throws {
    if let scale = caveats.guessedScale { guessedScale = max(guessedScale ?? 0, scale) }
    guard caveats.hasNullInteger else { return }
    try warn(
      .nullInteger, at: span, "`Int.min` has become null, because LONG has no such value",
      hint: "pass nil for a null, or a `FixedDecimal` for the number")
  }
}
