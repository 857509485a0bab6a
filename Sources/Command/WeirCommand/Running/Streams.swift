import WeirHost
import WeirTables

/// The three streams of a process.
package struct Streams: Sendable {
  package let input: StandardInput
  package let output: ByteStream
  package let errors: ByteStream

  package init(input: StandardInput, output: ByteStream, errors: ByteStream) {
    self.input = input
    self.output = output
    self.errors = errors
  }

  package static func process() -> Streams {
    Streams(
      input: StandardInput(descriptor: 0), output: ByteStream(descriptor: 1), errors: ByteStream(descriptor: 2))
  }

  /// Writes a line for people, behind all that has been shown before.
  func report(_ text: String) { write(ControlCharacters.escaped(text)) }

  /// Writes an error, whose rendered text is escaped already and may have colours.
  func report(_ failure: ScriptFailure) { write(failure.rendered) }

  private func write(_ text: String) {
    output.flush()
    errors.writeLine(errors.screen.map { Self.fitted(text, to: $0.columns) } ?? text)
    errors.flush()
  }

  /// Breaks lines between words, but for those with an indent: lines of scripts, with a mark below.
  private static func fitted(_ text: String, to width: Int) -> String {
    text.split(separator: "\n", omittingEmptySubsequences: false).map { line in
      line.hasPrefix(" ") ? String(line) : TextWidth.wrapped(String(line), to: width).joined(separator: "\n")
    }.joined(separator: "\n")
  }
}
