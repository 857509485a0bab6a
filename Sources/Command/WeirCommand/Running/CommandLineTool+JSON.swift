import WeirCommandIO
import WeirHost
import WeirTables

extension CommandLineTool {
  /// Runs a script piece by piece and writes one record per line. An error ends its piece only; Ctrl-C ends the run.
  func runJSON(_ source: ScriptSource, arguments: [String]) -> ExitCode {
    do throws(ScriptReadError) {
      let unit = source == .standardInput ? nil : try reader.read(source)
      let tool = unit.map(inTime) ?? self
      let run = JSONRun(
        tool: tool, engine: tool.engine(of: source, arguments: arguments, text: unit?.text),
        output: JSONOutput(streams.output), name: source.name)
      if let failure = startCluster(on: run.engine) { return failure }
      let status: ExitCode
      if let unit { status = run.runWhole(unit.text) } else { status = try run.runInput() }
      return finish(run.engine, after: status) { run.output.fail($0) }
    } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
  }
}

private struct JSONRun {
  let tool: CommandLineTool
  let engine: any Engine
  let output: JSONOutput
  let name: String

  /// Runs standard input as it arrives.
  func runInput() throws(ScriptReadError) -> ExitCode {
    var chunk = try read { () throws(HostError) in try tool.streams.input.nextChunk() }
    if DecodedText.hidesLineFeeds(chunk) {
      chunk += try read { () throws(HostError) in try tool.streams.input.all() }
      return runWhole(try ScriptReader.text(chunk, name: name))
    }
    var splitter = CellSplitter()
    var status = ExitCode.success
    var start = chunk.starts(with: DecodedText.byteOrderMark) ? DecodedText.byteOrderMark.count : 0
    while !chunk.isEmpty {
      run(splitter.add(chunk[start...]), &status)
      if status == .interrupted { break }
      (chunk, start) = (try read { () throws(HostError) in try tool.streams.input.nextChunk() }, 0)
    }
    if status != .interrupted { run(splitter.finish(), &status) }
    return status
  }

  private func read(_ body: () throws(HostError) -> [UInt8]) throws(ScriptReadError) -> [UInt8] {
    do throws(HostError) { return try body() } catch { throw .refused(error) }
  }

  func runWhole(_ text: String) -> ExitCode {
    var splitter = CellSplitter()
    var status = ExitCode.success
    run(splitter.add(text.utf8) + splitter.finish(), &status)
    return status
  }

  private func run(_ pieces: [CellSplitter.Piece], _ status: inout ExitCode) {
    for piece in pieces where status != .interrupted {
      let outcome = run(piece)
      // A unit that does not parse has several errors and yields one record, like every other.
      if let failure = outcome.failures.first { output.fail(failure) }
      if outcome.exitCode != .success { status = outcome.exitCode }
    }
  }

  private func run(_ piece: CellSplitter.Piece) -> Outcome {
    switch piece {
    case .statement(let text, let linesBefore, let columnsBefore):
      // Blanks stand for the start of the line. The limit keeps a line of very many statements from quadratic time.
      let padded = String(repeating: " ", count: min(columnsBefore, 4096)) + text
      return tool.run(SourceUnit(text: padded, name: name, linesBefore: linesBefore), on: engine, into: output)
    case .cell(let cell, let text):
      output.beginCell(cell)
      return tool.run(SourceUnit(text: text, name: cell), on: engine, into: output)
    }
  }
}
