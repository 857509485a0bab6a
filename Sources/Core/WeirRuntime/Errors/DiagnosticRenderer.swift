import WeirSyntax
import WeirTables

/// Formats errors for people: location, kind, text, the source line with a caret, and a hint.
package enum DiagnosticRenderer {
  package static func render(
    _ error: ScriptError, in sources: SourceLibrary, severity: String? = nil, style: DiagnosticStyle = .plain
  ) -> String {
    let label = style.label("\(severity ?? "\(error.kind.rawValue) error"):")
    var lines = excerpt(error.span, in: sources, heading: "\(label) \(readable(error.description))", style)
    lines += calls(error, in: sources).map(readable)
    for note in error.notes {
      lines += excerpt(note.span, in: sources, heading: "note: \(readable(note.text))", style)
    }
    return lines.joined(separator: "\n")
  }

  /// The most characters in a line of a message. Longer ones quote a value.
  private static let lineLengthMax = 1000

  /// Escapes control characters, and leaves out the middle of lines that are too long.
  static func readable(_ message: String) -> String {
    let lines = message.split(separator: "\n", omittingEmptySubsequences: false).map { line in
      guard line.count > lineLengthMax else { return String(line) }
      return "\(line.prefix(lineLengthMax / 2)) … \(line.suffix(lineLengthMax / 2))"
    }
    return ControlCharacters.escaped(lines.joined(separator: "\n"))
  }

  /// The callers, one per line: `in outer, called at line 12`.
  private static func calls(_ error: ScriptError, in sources: SourceLibrary) -> [String] {
    var lines = error.calls.entries.map { call in
      let name = call.function.isEmpty ? "a function without a name" : Secrets.masked(call.function)
      guard let source = sources[call.span] else { return "    in \(name)" }
      let line = source.position(of: call.span.start).line
      let isSameText = call.span.file == error.span.file
      return "    in \(name), called at \(isSameText ? "line \(line)" : "\(source.name):\(line)")"
    }
    if error.calls.leftOut > 0 { lines.insert("    ... \(error.calls.leftOut) more calls", at: lines.count - 1) }
    return lines
  }

  private static func excerpt(
    _ span: SourceSpan, in sources: SourceLibrary, heading: String, _ style: DiagnosticStyle
  ) -> [String] {
    guard let source = sources[span], !source.isHiddenFromCaller else { return [heading] }
    let (line, column) = source.position(of: span.start)
    let text = source.maskedLines(line...line)[0]
    let end = source.position(of: max(span.end, span.start))
    let last = end.line == line ? end.column : text.unicodeScalars.count + 1
    let window = Window(text, column: column, end: last, lengthMax: min(160, max(20, style.width - 6)))
    // Tabs are kept, so that the caret stands below its letter however wide a tab is.
    let before = ControlCharacters.escaped(String(String.UnicodeScalarView(window.before))).unicodeScalars
    let indent = before.map { $0 == "\t" ? "\t" : String(repeating: " ", count: TextWidth.of($0)) }.joined()
    let caret = style.caret("^" + String(repeating: "~", count: window.tildes))
    let (name, shown) = (ControlCharacters.escaped(source.name), ControlCharacters.escaped(window.text))
    return ["\(name):\(line):\(column): \(heading)", "    \(shown)", "    \(indent)\(caret)"]
  }

  /// What is shown of a line: all of it, or of a long one the part around the caret.
  private struct Window {
    let text: String
    /// The part of `text` before the caret.
    let before: ArraySlice<Unicode.Scalar>
    /// Below the further letters of the span, up to the end of the line or of what is shown of it.
    let tildes: Int

    init(_ line: String, column: Int, end: Int, lengthMax: Int) {
      let scalars = Array(line.unicodeScalars)
      let place = min(column - 1, scalars.count)
      guard scalars.count > lengthMax else {
        text = line
        before = scalars[..<place]
        tildes = max(0, end - column - 1)
        return
      }
      let start = max(0, min(place - lengthMax * 3 / 8, scalars.count - lengthMax))
      let stop = min(scalars.count, start + lengthMax)
      let dots = Array("…".unicodeScalars)
      let shown = (start > 0 ? dots : []) + scalars[start..<stop] + (stop < scalars.count ? dots : [])
      text = shown.reduce(into: "") { $0.unicodeScalars.append($1) }
      before = shown[..<(place - start + (start > 0 ? 1 : 0))]
      tildes = max(0, min(end, stop + 1) - column - 1)
    }
  }
}

/// How error messages look where they are read.
package struct DiagnosticStyle: Sendable {
  /// The kind in bold red, the caret in red.
  var isColoured: Bool
  /// Columns of the terminal: of a longer line of a script a part is shown.
  var width: Int

  package init(isColoured: Bool, width: Int) { (self.isColoured, self.width) = (isColoured, width) }

  package static let plain = DiagnosticStyle(isColoured: false, width: .max)

  func label(_ text: String) -> String { isColoured ? "\u{1B}[1;31m\(text)\u{1B}[0m" : text }
  func caret(_ text: String) -> String { isColoured ? "\u{1B}[31m\(text)\u{1B}[0m" : text }
}

extension ScriptError {
  /// The error for a log, with the line ends of its text escaped.
  package var onOneLine: ScriptError {
    var error = self
    error.text = ControlCharacters.escapedLine(text)
    return error
  }

  /// The errors as a list: a single one, or all errors of a unit that failed before it ran. Never empty.
  package static func list(_ error: any Error) -> [ScriptError] {
    if let unit = error as? UnitErrors, !unit.errors.isEmpty { return unit.errors }
    return [ScriptError(error, at: .none)]
  }
}
