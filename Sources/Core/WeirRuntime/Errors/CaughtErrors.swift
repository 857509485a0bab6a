import WeirSyntax
import WeirTables

/// The last errors that `try` has caught in a session. A script gets only the code and the text of an error, by which
/// `throw` and `errorTrace` find its stack trace here.
package struct CaughtErrors {
  package static let countMax = 16

  /// The errors as they were thrown, which saves a copy, each with the location of its `try`.
  private var thrown: [(error: any Error, span: SourceSpan)] = []
  /// The start of `thrown`, which is a ring buffer.
  private var oldest = 0

  mutating func add(_ error: any Error, at span: SourceSpan) {
    guard thrown.count == Self.countMax else { return thrown.append((error, span)) }
    thrown[oldest] = (error, span)
    oldest = (oldest + 1) % Self.countMax
  }

  private var latestFirst: [Int] { thrown.indices.reversed().map { ($0 + oldest) % Self.countMax } }

  /// Frees the variables that the error of the innermost `catch` block has kept for the debugger.
  mutating func releaseFrames() {
    var errors = thrown.map { ScriptError($0.error, at: $0.span) }
    guard let index = latestFirst.first(where: { !errors[$0].frames.isEmpty }) else { return }
    errors[index].frames = []
    thrown[index].error = errors[index]
  }

  /// The latest error for which `catch` has given this value.
  package func error(for value: borrowing Cell) -> ScriptError? {
    guard let parts = value.pair?.elements, parts.type.isLiteral else { return nil }
    let (code, text) = (parts.text(at: 0), parts.text(at: 1))
    let errors = latestFirst.lazy.map { ScriptError(thrown[$0].error, at: thrown[$0].span) }
    return errors.first { $0.text == text && $0.code == code }
  }
}

extension ScriptError {
  /// A recursion may throw an error again at each level.
  private static let notesMax = 4

  /// The error of a `throw` that passes `caught` on, with the cause, location and stack trace of `caught`.
  func continuing(_ caught: ScriptError) -> ScriptError {
    var error = self
    error.cause = caught.cause
    guard span != caught.span else { return error }
    error.span = caught.span
    error.hint = text.hasSuffix(caught.text) ? caught.hint : nil
    error.calls = caught.calls
    error.frames = caught.frames
    error.endedSession = caught.endedSession
    error.notes = caught.notes.prefix(Self.notesMax - 1) + [Note(text: "caught, and thrown again here", span: span)]
    return error
  }

  /// An interruption with the location and the stack trace of the error that it has caused.
  package static func interruption(_ text: String, causing error: any Error) -> ScriptError {
    let caused = list(error)[0]
    var interruption = ScriptError(.interrupted, text, at: caused.span)
    interruption.calls = caused.calls
    return interruption
  }
}
