import WeirTables

/// The forms of the command line without a subcommand.
private let scriptUsageLines: [String] = [
  "weir [OPTION...] [FILE | -c SCRIPT | -] [ARGUMENT...]", "weir [--json] [--portable] [--strict] --check FILE...",
]

/// All forms of the command line.
let usageLines: [String] = scriptUsageLines + Subcommand.all.map(\.usage)

/// The output of `weir --help`: the everyday commands and options, for a terminal of 80 columns and 24 lines.
package let helpText: String = """
  usage: weir [OPTION...] [FILE | -c SCRIPT | -] [ARGUMENT...]
  Runs DolphinDB and TDengine scripts.

    weir                 open the prompt, where .search WORDS searches the manual
    weir FILE            run a script; - reads it from standard input
    weir -c SCRIPT       run the script given as an argument
    weir help NAME       explain a function, a clause or a command
    weir example         list the example scripts
    weir ui              start the web console
    weir test PATH...    run tests
    weir fmt PATH...     format scripts
    weir serve [FILE]    start a server for DolphinDB's and TDengine's clients
    weir backup DIR      copy the data directory to DIR

  Options go before the script:
    --home DIR           store databases in the data directory DIR
    --mode MODE          print results as csv, json, markdown or another format
    --check FILE...      report mistakes without running the scripts
    --debug, --profile   run the script in the debugger or the profiler
    --version            print the version

  'weir --help-all' lists all commands and options.
  'weir COMMAND --help' explains one command.

  """

/// The output of `weir --help-all`.
package let fullHelpText: String = """
  usage: \(scriptUsageLines.joined(separator: "\n       "))
         weir COMMAND [ARGUMENT...]

  Runs DolphinDB and TDengine scripts. Without a script, it opens a prompt, or runs standard input if that is not
  a terminal.

  Commands ('weir COMMAND --help' explains one):
  \(helpLines(Subcommand.all.map { ($0.word, $0.summary) }))

  Options:
  \(helpLines(
    [("FILE", "run a file"), ("-", "read a script from standard input")] + CommandOption.all.map { ($0.usage, $0.summary) }))

  Exit status: \(ExitCode.documented.map { "\($0.code.rawValue) \($0.meaning)" }.joined(separator: ", ")).

  """

/// Lists names and their summaries in two columns. A long summary continues in its column.
func helpLines(_ items: [(name: String, summary: String)]) -> String {
  let width: Int = items.map(\.name.count).max() ?? 0
  let indent: String = String(repeating: " ", count: width + 6)
  return items.map { item -> String in
    let lines: [String] = TextWidth.wrapped(item.summary, to: 120 - indent.count)
    return "  \(item.name)\(indent.dropFirst(item.name.count + 2))" + lines.joined(separator: "\n" + indent)
  }.joined(separator: "\n")
}
