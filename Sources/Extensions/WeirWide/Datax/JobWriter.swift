import WeirTables

/// The writer of a job. Its initializer only checks; `begin` is the first step that changes anything.
protocol JobWriter: AnyObject {
  func begin() throws
  /// Called before the lines of each channel.
  func beginChannel() throws
  func add(_ line: ChangeLine) throws
  /// The warnings about the lines that it has got.
  var lineWarnings: [DataxError] { get }
  /// Returns when all lines are durable.
  func finish() throws
  /// Called last, also after an error: removes unfinished output.
  func close()
}

extension JobWriter {
  var lineWarnings: [DataxError] { [] }
  func begin() {}
  func beginChannel() {}
  func close() {}
}

/// The destination of the lines of `streamwriter`.
package struct DataxConsole {
  let blockBytes: Int
  let print: (TextBytes) throws -> Void
  /// Gets notices and warnings; nil for the channel of the site.
  var notify: ((String) -> Void)?

  /// - Parameters:
  ///   - blockBytes: lines are collected up to this size; 0 prints each line by itself.
  ///   - print: gets lines without the last line break.
  package init(blockBytes: Int, print: @escaping (TextBytes) throws -> Void) {
    (self.blockBytes, self.print) = (blockBytes, print)
  }
}

/// `streamwriter`, and the replacement for writers that are not built.
final class ConsoleWriter: JobWriter {
  private let console: DataxConsole
  private let prints: Bool
  private let text: LineText

  init(_ parameters: JobNode, _ console: DataxConsole) throws {
    (self.console, prints) = (console, try parameters["print"].flag() ?? true)
    text = LineText(delimiter: try parameters["fieldDelimiter"].delimiter(default: "\t"))
  }

  func add(_ line: ChangeLine) throws {
    guard prints else { return }
    text.add(line)
    if text.byteCount >= console.blockBytes { try finish() }
  }

  func finish() throws { try text.flush { try console.print(TextBytes(rebasing: $0.dropLast())) } }
}
