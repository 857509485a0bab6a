import WeirCommandIO
import WeirHost
import WeirTables

/// Shows values to people.
package final class ConsoleOutput: UnitOutput {
  package let format = OutputFormat.console
  package let view: ValueView
  private let output: ByteStream
  private let separator = ValueSeparator()
  private let notify: @Sendable (String) -> Void

  /// - Parameter notify: gets the size of each table whose rows are not all shown.
  package init(
    _ output: ByteStream, view: ValueView = .standard, notify: @escaping @Sendable (String) -> Void = { _ in }
  ) {
    self.notify = notify
    self.output = output
    self.view = view
  }

  package func show(_ text: String) {
    guard let text = separator.separated(text, view.mode) else { return }
    output.writeLine(ForeignBytes.bytes(of: text))
  }

  package func print(_ text: String, jsonValue: @autoclosure () -> String) {
    output.writeLine(ForeignBytes.bytes(of: text))
  }
  package func noteOmittedRows(_ size: String) { notify("weir: \(size); `--mode console` shows all") }
  package func endStatement() { output.flush() }
}
