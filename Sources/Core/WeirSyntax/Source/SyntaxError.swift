/// A syntax error with its location.
package struct SyntaxError: Error, Sendable, Hashable {
  /// A second location that explains the error, such as the bracket that is still open.
  package struct Note: Sendable, Hashable {
    package var message: String
    package var span: SourceSpan

    package init(message: String, span: SourceSpan) {
      self.message = message
      self.span = span
    }
  }

  package var message: String
  package var span: SourceSpan
  package var notes: [Note]
  /// A suggestion for a correction, as a sentence; nil when there is none.
  package var hint: String?
  /// Whether more text could correct it: the text ended within brackets, a string, a comment or a statement.
  package var isIncomplete: Bool

  /// The hint for comment signs of other languages.
  package static let commentHint = "comments begin with `//`"

  /// The hint for `x[0:9:2]`.
  package static let stepHint =
    "a slice has no step: `reverse(x)` reverses a vector, `x[0 2 4]` takes single elements"

  package init(
    _ message: String, at span: SourceSpan, notes: [Note] = [], hint: String? = nil, isIncomplete: Bool = false
  ) {
    self.message = message
    self.span = span
    self.notes = notes
    self.hint = hint
    self.isIncomplete = isIncomplete
  }
}

extension SyntaxError {
  package static let recursionHint: String =
    "`with recursive` is not supported: repeat a query in a `do { … } while (…)` loop, or write `1..n` for a series"
}
