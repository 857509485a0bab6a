/// The forms of the command line.
let usageLines =
  [
    "weir [--home DIR] [--module-dir DIR]... [--simulate[=SEED]] [--json | --mode MODE] [FILE | -c SCRIPT | -] [ARGUMENT...]",
    "weir [--json] [--portable] [--strict] --check FILE...",
  ] + Subcommand.all.map(\.usage)

/// What `weir --help` prints.
package let helpText = """
  usage: \(usageLines.joined(separator: "\n       "))

  Runs DolphinDB and TDengine scripts. Without a script, it opens a prompt, or runs standard input if that is not
  a terminal.
  \(Subcommand.all.map { "`weir \($0.word)` \($0.summary)" }.joined(separator: "\n"))

  \(helpLines(
    [("FILE", "run a file"), ("-", "read a script from standard input")] + CommandOption.all.map { ($0.usage, $0.summary) }))

  Exit status: \(ExitCode.documented.map { "\($0.code.rawValue) \($0.meaning)" }.joined(separator: ", ")).

  """

func helpLines(_ items: [(name: String, summary: String)]) -> String {
  let width = items.map(\.name.count).max() ?? 0
  return items.map { "  \($0.name)\(String(repeating: " ", count: width - $0.name.count + 4))\($0.summary)" }.joined(
    separator: "\n")
}
