import WeirRuntime
import WeirSyntax

/// A command of the shells of psql, SQLite, DuckDB or IPython that the prompt lacks, and its equivalent.
///
///     ForeignCommand(named: "x")?.refusal  // "there is no command `\x`; `.mode vertical` shows one value …"
struct ForeignCommand {
  /// The name with its sign, such as `\x`.
  private let spelling: String
  private let advice: String

  /// Each line has the spellings and their advice.
  private static let table: String = #"""
    \x \gx | `.mode vertical` shows one value on each line, and `.mode console` switches back
    \copy .import | `t = loadText("a.csv")` reads a file, and `saveText(t, "a.csv")` writes one
    .open \c \connect | start `weir --home DIR` for a data directory; in it, `.databases` lists the databases, \#
    `use NAME` selects one, and `loadTable("dfs://db", "t")` opens a table
    .dump .backup .save .clone | `weir backup DIR` copies the data directory, and `saveText(t, "a.csv")` or \#
    `.once FILE` exports a table
    .restore | `weir --home DIR` opens a copy of `weir backup`, and `restoreDB` restores a `dfs://` database
    .headers .header \t | tables are always shown with their header; `saveText(t, "a.csv", header=false)` omits it
    .nullvalue | `nullFill(t, 0)` replaces nulls, and `.mode json` shows them as `null`
    .separator \a \f \H \pset | `.mode` sets the format, as in `.mode tsv`, and `nullFill(t, 0)` replaces nulls
    .width .maxwidth .columns .rows | `.last` shows all rows and columns, and `.mode vertical` suits wide tables
    .excel | `.once a.csv` writes the next value to a file, which `.mode spreadsheet` makes safe for Excel
    .print .echo \echo | write `print("text")`
    \d+ .fullschema .indexes \di | `.schema TABLE` shows the columns, and `schema(t)` shows all details
    \dt+ \dv \dn \l+ | `.tables` and `.databases` list the tables
    \g | end the statement with `;` or an empty line
    \set .parameter | assign a variable, as in `n = 5`
    .load %load_ext | `use NAME` loads a module; plug-ins such as `odbc::` are built in
    .version | write `version()`
    .clear %clear | Ctrl-L clears the screen
    %time %timeit | write `timer` before the statement, or `timer(100)` to repeat it; at the prompt, `.timer on` \#
    times all statements
    %run %load \ir | `.read FILE` at the prompt, or `run("FILE")`, runs a script
    %who %whos | `.vars` at the prompt, or `objs()`, lists the variables
    %reset | `undef(all)` removes the variables
    %pwd %ls %sh %bash | at the prompt, `.cd` shows the working directory, and `.shell COMMAND` runs a command
    %hist | at the prompt, write `.history`
    """#

  /// - Parameter name: has no dot or backslash, but the `%` of a magic.
  init?(named name: String) {
    for line in Self.table.split(separator: "\n") {
      let sides: [Substring] = line.split(separator: " | ")
      let spellings: [Substring] = sides[0].split(separator: " ")
      guard let known = spellings.first(where: { $0.hasPrefix("%") ? $0 == name : $0.dropFirst() == name })
      else { continue }
      spelling = String(known)
      advice = String(sides[1])
      return
    }
    return nil
  }

  var refusal: String { "there is no command `\(spelling)`; \(advice)" }

  /// The hint for an error in a line that begins like a command of another shell; nil for any other error.
  static func hint(for error: ScriptError, in session: SessionContext) -> String? {
    guard let source = session.sources[error.span] else { return nil }
    let start: Int = source.startOfLine(at: error.span.start)
    let line: String = String(decoding: source.bytes[start...].prefix(200).prefix { $0 != 10 }, as: UTF8.self)
    if let program = program(in: line), !session.globals.isDefined(program), error.calls.entries.isEmpty {
      let advice: String = "`!` is the logical not, and `.shell COMMAND` runs a shell command at the prompt"
      return error.hint.map { "\($0); \(advice)" } ?? advice
    }
    guard error.kind == .syntax, error.span.start == start + source.indentation(at: error.span.start) else {
      return nil
    }
    if let command = DotCommand.split(line) { return ForeignCommand(named: command.name)?.advice }
    guard let name = magic(in: line) else { return nil }
    return ForeignCommand(named: "%" + name)?.advice
      ?? DotCommand.named(name).map { "at the prompt, write `\($0.usage)`" }
  }

  /// The name of IPython's `%name` or `%%name` at the start of a line.
  static func magic(in line: String) -> String? {
    let text: Substring = line.drop { $0 == " " }
    let name: Substring = text.drop { $0 == "%" }.prefix { !$0.isWhitespace }
    return text.hasPrefix("%") && name.count > 1 && name.first?.isLetter == true ? String(name) : nil
  }

  /// The first word of IPython's `!ls -l`. `!f(x)` has none.
  static func program(in line: String) -> String? {
    guard line.hasPrefix("!") else { return nil }
    let word: Substring = line.dropFirst().drop { $0 == " " }.prefix { !$0.isWhitespace }
    let isPath: Bool = word.allSatisfy { $0.isLetter || $0.isNumber || "./-_".contains($0) }
    return isPath && word.contains(where: \.isLetter) ? String(word.prefix { $0 != "." }) : nil
  }
}
