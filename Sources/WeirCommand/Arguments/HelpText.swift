/// The forms of the command line.
let usageLines =
  [
    "weir [--home DIR] [--module-dir DIR]... [--simulate[=SEED]] [--json | --mode MODE] [FILE | -c SCRIPT | -] [ARGUMENT...]",
    "weir [--json] [--portable] [--strict] --check FILE...",
  ] + Subcommand.all.map(\.usage)

/// What `weir --help` prints.
package let helpText = """
  usage: \(usageLines.joined(separator: "\n       "))

  Runs scripts of tables and streams. Without a script it opens a prompt; where standard input is no terminal,
  it runs standard input.
  \(Subcommand.all.map { "`weir \($0.word)` \($0.summary)" }.joined(separator: "\n"))

  \(helpLines(
    [("FILE", "run a file"), ("-", "run standard input, as one unit like a file")] + CommandOption.all.map { ($0.usage, $0.summary) }))

  Exit status: \(ExitCode.documented.map { "\($0.code.rawValue) \($0.meaning)" }.joined(separator: ", ")).

  """

func helpLines(_ items: [(name: String, summary: String)]) -> String {
  let width = items.map(\.name.count).max() ?? 0
  return items.map { "  \($0.name)\(String(repeating: " ", count: width - $0.name.count + 4))\($0.summary)" }.joined(
    separator: "\n")
}
