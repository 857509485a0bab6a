import WeirHost

extension Subcommand {
  static let debugAdapter = Subcommand(
    word: "dap", usage: "weir [--home DIR] [--module-dir DIR]... [--simulate[=SEED]] dap",
    summary: "is the debugger for editors, on standard input and output.",
    details: "Debugs the script that an editor launches, by the Debug Adapter Protocol on standard input and output.",
    options: [.ignored("--stdio")]
  ) { tool, arguments throws(UsageError) in
    if let word = arguments.operands.first { throw UsageError(description: "'dap' does not take '\(word)'") }
    if tool.streams.input.isTerminal { tool.streams.report("weir: waiting for the messages of an editor; Ctrl-D ends") }
    let adapter = DebugAdapter(tool)
    return tool.interrupts.whileCalling({ adapter.endBySignal() }) {
      do throws(HostError) { return try adapter.serve() } catch {
        tool.streams.report("weir: \(error)")
        return .inputOutput
      }
    }
  }
}
