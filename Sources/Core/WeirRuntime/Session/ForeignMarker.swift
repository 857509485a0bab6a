import WeirSyntax

/// A parameter in the notation of another library: `:id`, `@id`, `%s`, `$1` or `?1`.
struct ForeignMarker {
  private let span: SourceSpan
  let hint: String

  /// The first one in a text; nil without any.
  init?(in source: SourceText) {
    let tokens = tokenize(source, TimeSeriesNames())
    func text(_ first: Int, _ last: Int) -> String {
      source.text(SourceSpan(start: tokens[first].start, end: tokens[last].end))
    }
    let found = tokens.indices.dropLast().first { index in
      let next = tokens[index + 1]
      let signs = next.kind == .number ? ["$", "?"] : next.kind == .identifier ? [":", "@", "%"] : []
      guard next.start == tokens[index].end, signs.contains(text(index, index)) else { return false }
      return index == 0 || tokens[index].flags.contains(.blankBefore)
        || text(index - 1, index - 1).allSatisfy { "(,=<>!".contains($0) }
    }
    guard let found else { return nil }
    span = SourceSpan(start: tokens[found].start, end: tokens[found + 1].end, file: source.file)
    hint = "`\(text(found, found + 1))` is not a parameter: write `?` for the next value, or `$name` for a named one"
  }

  /// An error of a text, with a hint where it is about such a parameter.
  static func explaining(_ error: any Error, in source: SourceText) -> any Error {
    guard error is ScriptError || error is UnitErrors, let marker = ForeignMarker(in: source) else { return error }
    if let single = error as? ScriptError { return marker.explaining(single) }
    return UnitErrors(ScriptError.list(error).map { marker.explaining($0) })
  }

  private func explaining(_ error: ScriptError) -> ScriptError {
    guard error.span.file == span.file, error.span.start <= span.end, span.start <= error.span.end else { return error }
    var explained = error
    explained.hint = hint
    return explained
  }
}
