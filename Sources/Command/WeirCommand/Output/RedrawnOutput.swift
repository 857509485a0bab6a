import WeirCommandIO
import WeirHost
import WeirTables

/// Shows one value that changes: on a terminal each new text takes the place of the one before, elsewhere it follows.
package final class RedrawnOutput: UnitOutput, @unchecked Sendable {
  // Unchecked: used by the thread of the prompt.
  package let format = OutputFormat.console
  package let view: ValueView
  private let output: ByteStream
  private var shown: String?

  package init(_ output: ByteStream, view: ValueView) {
    self.output = output
    self.view = view
  }

  package func show(_ text: String) {
    guard text != shown else { return }
    if let shown, output.isTerminal {
      // Up to the first line of the old text, then erase to the end of the screen.
      output.write("\u{1B}[\(shown.utf8.count { $0 == 0x0A } + 1)A\r\u{1B}[J")
    }
    shown = text
    output.writeLine(text)
  }

  /// Keeps the printed text: the next one begins below it.
  package func print(_ text: String, jsonValue: @autoclosure () -> String) {
    shown = nil
    output.writeLine(text)
  }
}
