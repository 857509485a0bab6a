import WeirAnalytics
import WeirCommandIO
import WeirHost
import WeirTables

/// Shows values to a person at the prompt: laid out as the person has said, through a pager when they are taller than
/// the screen, with a line that tells how long a statement has been running.
package final class PromptOutput: UnitOutput, @unchecked Sendable {
  // Unchecked: used by the thread of the prompt; the progress line, which another thread draws, guards itself.
  package let format = OutputFormat.console
  package let keepsLast = true
  private let tool: CommandLineTool
  private let state: PromptState
  private let pager: Pager?
  private let progress: ProgressLine?
  private let separator = ValueSeparator()
  /// Nanoseconds of the statement that went by in a pager.
  private var pagedNanoseconds: Int64 = 0
  /// Why the last value is not in its file.
  private var failure: ExitCode?
  /// Values are shown with all of their rows, and columns where a pager can move to them.
  private var showsAll = false

  init(tool: CommandLineTool, state: PromptState, pagerCommand: String?) {
    self.tool = tool
    self.state = state
    pager = pagerCommand.flatMap { tool.streams.output.isTerminal ? Pager(command: $0) : nil }
    progress = tool.streams.errors.isTerminal ? ProgressLine(tool.streams.errors) : nil
  }

  /// Below a table of which something is left out.
  private static let sizeNote = "; .last shows all"
  /// The entry above a result and the prompt below it.
  private static let linesAroundResult = 2

  package var view: ValueView {
    var view: ValueView = layout
    view.hasISOTimes = tool.settings.hasISOTimes
    return view
  }

  private var layout: ValueView {
    if let file = state.file ?? state.outputFile {
      let named = ValueView.Mode(fileName: file) ?? state.mode
      return .whole(named == .csv && state.mode == .spreadsheet ? .spreadsheet : named)
    }
    guard let screen = tool.streams.output.screen else {
      var view = state.mode == .console ? ValueView.standard : .whole(state.mode)
      view.rows = showsAll ? .all : state.rows ?? view.rows
      return view
    }
    let width = showsAll && pager != nil ? .max : screen.columns
    let rows = showsAll ? .all : state.rows ?? .lines(screen.rows - Self.linesAroundResult)
    var view = ValueView(mode: state.mode, rows: rows, width: width, sizeNote: Self.sizeNote)
    view.showsSeriesCells = true
    view.showsTypes = true
    return view
  }

  /// Runs `body`, which shows a value, with nothing left out.
  func showingAll<Value>(_ body: () throws -> Value) rethrows -> Value {
    showsAll = true
    defer { showsAll = false }
    return try body()
  }

  func begin() {
    pagedNanoseconds = 0
    if tool.streams.output.isTerminal, state.outputFile == nil { separator.reset() }
    progress?.begin()
  }

  /// - Returns: the status for a value that could not be written; nil where there is none. It is given once.
  func takeFailure() -> ExitCode? {
    defer { failure = nil }
    return failure
  }

  /// - Returns: nanoseconds that went by in a pager.
  func end() -> Int64 {
    progress?.end()
    return pagedNanoseconds
  }

  package func show(_ text: String) {
    let mode = view.mode
    guard let file = state.file else {
      if let text = separator.separated(text, mode) { write(text) }
      return
    }
    state.file = nil
    do {
      let bytes = ValueSeparator().separated(text, mode).map { ForeignBytes.bytes(of: $0 + "\n") } ?? []
      try TextDestination(file, on: tool.host.disk).replace(head: bytes)
    } catch { fail(error) }
  }

  private func fail(_ error: any Error) {
    tool.streams.report("weir: \((error as? KernelError)?.text ?? "\(error)")")
    failure = .inputOutput
  }

  /// Empties a file, and sends all further output there.
  /// - Parameter path: nil for the screen.
  func redirect(to path: String?) throws {
    separator.reset()
    guard let path else {
      state.outputFile = nil
      return
    }
    guard !path.lowercased().hasSuffix(".gz") else {
      throw KernelError.unsupported("`.output` cannot compress; `.once \(path)` can")
    }
    try TextDestination(path, on: tool.host.disk).replace(head: [])
    // The working directory may change.
    state.outputFile = FilePath.join(try tool.host.disk.canonical("."), path)
  }

  /// Writes a text to the file of `.output`, or else shows it. After a failure, output returns to the screen.
  func write(_ text: String) {
    guard let file = state.outputFile else { return page(text) }
    do {
      let bytes = ForeignBytes.bytes(of: text + "\n")
      try UserFile(file, on: tool.host.disk).append(head: []) { try bytes.withUnsafeBytes($0) }
    } catch {
      state.outputFile = nil
      fail(error)
      page(text)
    }
  }

  package func print(_ text: String, jsonValue: @autoclosure () -> String) {
    if state.outputFile != nil { return write(text) }
    progress?.erase()
    tool.streams.output.writeLine(text)
  }

  package func noteOmittedRows(_ size: String) { tool.streams.report("weir: \(size); `.maxrows all` shows all") }

  package func noteChangedRows(_ count: String) {
    guard tool.streams.output.isTerminal else { return }
    progress?.erase()
    tool.streams.output.writeLine(count)
  }

  /// Shows a text, in a pager when it is larger than the screen.
  private func page(_ text: String) {
    progress?.erase()
    guard let pager, let screen = tool.streams.output.screen, isLarger(text, than: screen) else {
      return tool.streams.output.writeLine(text)
    }
    let start = tool.host.clock.monotonicNanoseconds()
    progress?.pause()
    tool.streams.output.flush()
    // A Ctrl-C in the pager is the pager's.
    let isShown = tool.interrupts.whileCalling({}) { pager.show(text + "\n", on: tool.streams.output.descriptor) }
    if !isShown { tool.streams.output.writeLine(text) }
    pagedNanoseconds += tool.host.clock.monotonicNanoseconds() - start
  }

  /// Whether the text needs the pager. Lines wider than the screen count only if all columns are shown.
  private func isLarger(_ text: String, than screen: (columns: Int, rows: Int)) -> Bool {
    let lines = text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false)
    return lines.count >= screen.rows
      || showsAll && lines.contains { $0.count(where: { $0 & 0xC0 != 0x80 }) > screen.columns }
  }
}
