import WeirRuntime
import WeirTables

/// A line of the editor that is a dot command of the prompt. The console answers those that look something up.
struct ConsoleCommand {
  private let name: String
  private let operand: String

  private static let help = """
    .help NAME      a function, or a word of the language
    .search WORDS   functions by what they do, and the manual
    .manual PAGE    a page or section of the manual, such as `console`
    .tables         the tables of the session and of all databases
    .schema TABLE   the columns of a table

    The button "Keys" lists the keys, and "Examples" has scripts to start with.
    """

  /// Nil for any other text.
  init?(_ text: String) {
    guard text.utf8.count < 1000 else { return nil }
    let lines = text.split(whereSeparator: \.isNewline).filter { !$0.allSatisfy(\.isWhitespace) }
    guard lines.count == 1, let (word, rest) = DotCommand.split(String(lines[0])), let command = DotCommand.named(word)
    else { return nil }
    name = command.name
    operand = (rest ?? "").split { $0.isWhitespace || $0 == ";" }.joined(separator: " ")
  }

  /// - Throws: `.unsupported` for a command that needs a terminal.
  func answer(in session: SessionContext) throws -> String {
    switch name {
    case "help", "search", "manual": return FunctionSearch.text(for: operand, in: session) ?? Self.help
    case "tables", "databases", "schema":
      return ConsoleCatalog(session).text { operand.isEmpty || $0.table.name == operand || $0.source == operand }
    default: throw KernelError.unsupported("`.\(name)` works only at the prompt; `.help` lists the console's commands")
    }
  }
}
