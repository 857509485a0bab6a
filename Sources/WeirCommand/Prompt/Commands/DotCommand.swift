import WeirCommandIO

/// A command of the prompt. `all` is the one list that the prompt, `.help`, completion and the manual read.
struct DotCommand: Sendable {
  /// What follows the name, as completion sees it.
  enum Operand: Equatable, Sendable {
    case none
    case text
    case function
    case table
    case file
    case expression
    case oneOf([String])
  }

  let name: String
  /// Shorter names, and those of other prompts.
  var otherNames: [String] = []
  /// What people type without a dot and mean the command by.
  var words: [String] = []
  /// The same, where it is no statement on the time-series database in use.
  var statements: [String] = []
  /// As `.help` shows it, such as `[NAME]`; empty for none.
  let arguments: String
  let operand: Operand
  let summary: String
  let run: @Sendable (Prompt, String) -> Void

  static let all: [DotCommand] = [
    DotCommand(
      name: "help", otherNames: ["h"], words: ["help"], arguments: "[NAME]", operand: .function,
      summary: "what a function, a word of the language or a command does; also ?NAME. Without a name, the commands"
    ) { $0.help($1) },
    DotCommand(
      name: "search", arguments: "WORDS", operand: .text,
      summary: "built-in functions by what they do, also by names from SQL, pandas, numpy and kdb+; and the manual"
    ) { $0.search($1) },
    DotCommand(
      name: "manual", otherNames: ["man"], arguments: "[PAGE[#PART]]", operand: .text,
      summary: "a page or section of the manual. Without a name, the pages"
    ) { $0.showManual($1) },
    DotCommand(
      name: "tables", otherNames: ["dt"], statements: ["show tables"], arguments: "", operand: .none,
      summary: "the tables of the session, and of the time-series database in use"
    ) { prompt, _ in
      prompt.listTables()
    },
    DotCommand(
      name: "schema", otherNames: ["d"], statements: ["describe", "desc"], arguments: "TABLE", operand: .table,
      summary: "the columns of a table and their types"
    ) { $0.schema($1) },
    DotCommand(
      name: "databases", otherNames: ["l"], statements: ["show databases"], arguments: "", operand: .none,
      summary: "the databases and their tables"
    ) { prompt, _ in prompt.listDatabases() },
    DotCommand(
      name: "streams", arguments: "", operand: .none,
      summary: "the stream tables, the stream engines, and the streams of time-series databases"
    ) { prompt, _ in prompt.listStreams() },
    DotCommand(
      name: "subs", arguments: "", operand: .none, summary: "the subscriptions of stream tables, and how they are doing"
    ) { prompt, _ in prompt.listSubscriptions() },
    DotCommand(
      name: "nodes", arguments: "", operand: .none,
      summary: "the nodes of the cluster, and which Raft groups they lead"
    ) { prompt, _ in prompt.listNodes() },
    DotCommand(
      name: "node", arguments: "[NAME]", operand: .text,
      summary: "run what follows on a node of the cluster; with --cluster a new name starts one. Without a name, leave"
    ) { $0.chooseNode($1) },
    DotCommand(
      name: "tail", arguments: "TABLE", operand: .table, summary: "the rows of a table as they come, until Ctrl-C"
    ) { $0.tail($1) },
    DotCommand(name: "vars", arguments: "", operand: .none, summary: "the variables of the session") { prompt, _ in
      prompt.listVariables()
    },
    DotCommand(
      name: "funcs", otherNames: ["df"], arguments: "[PREFIX]", operand: .function,
      summary: "the functions that were defined; with a prefix also the built-in ones"
    ) { $0.listFunctions($1) },
    DotCommand(
      name: "timer", otherNames: ["timing"], arguments: "on|off", operand: .oneOf(["off", "on"]),
      summary: "how long each statement takes"
    ) { $0.setTimer($1) },
    DotCommand(
      name: "mode", arguments: ValueView.Mode.allCases.map(\.rawValue).joined(separator: "|"),
      operand: .oneOf(ValueView.Mode.allCases.map(\.rawValue)),
      summary: "how values are shown; spreadsheet is csv for Excel"
    ) { $0.setMode($1) },
    DotCommand(
      name: "maxrows", arguments: "N|all|screen", operand: .oneOf(["all", "screen"]),
      summary: "how many rows of a value are shown; screen for as many as fit"
    ) { $0.setRows($1) },
    DotCommand(
      name: "last", arguments: "", operand: .none, summary: "the last value once more, with all rows and columns"
    ) { prompt, _ in prompt.showLast() },
    DotCommand(
      name: "once", otherNames: ["o"], arguments: "FILE", operand: .file,
      summary: "write the next value to a file, as its ending says (csv, tsv, json, jsonl, md) or the mode"
    ) { $0.writeNext($1) },
    DotCommand(
      name: "read", otherNames: ["i"], arguments: "FILE", operand: .file, summary: "run a script in this session"
    ) { $0.readScript($1) },
    DotCommand(
      name: "watch", arguments: "SECONDS EXPRESSION", operand: .expression,
      summary: "evaluate again and again until Ctrl-C"
    ) { $0.watch($1) },
    DotCommand(
      name: "plot", arguments: "EXPRESSION", operand: .expression,
      summary: "a chart as plot(EXPRESSION) gives it, drawn anew as rows come, until Ctrl-C"
    ) { $0.plot($1) },
    DotCommand(
      name: "quit", otherNames: ["q", "exit"], words: ["quit", "exit"], arguments: "", operand: .none,
      summary: "leave, as Ctrl-D does"
    ) { prompt, _ in
      prompt.state.hasQuit = true
    },
  ]

  static func named(_ name: String) -> DotCommand? { all.first { $0.name == name || $0.otherNames.contains(name) } }

  /// As help and manual show it.
  var usage: String { arguments.isEmpty ? ".\(name)" : ".\(name) \(arguments)" }

  /// The name and what follows it when `line` is a command and no statement; `rest` is nil while the name is being
  /// written.
  ///
  /// No statement begins with a dot or a backslash and a letter, or with a question mark. A semicolon may end the line.
  static func split(_ line: String) -> (name: String, rest: String?)? {
    let text = line.drop { $0 == " " }
    if text.hasPrefix("?") || text.hasPrefix("\\?") { return ("help", String(text.drop { $0 == "\\" }.dropFirst())) }
    guard text.hasPrefix(".") || text.hasPrefix("\\"), text.dropFirst().first.map({ $0.isLetter }) ?? (text == ".")
    else { return nil }
    let name = text.dropFirst().prefix { $0 != " " && $0 != ";" }
    // A method of the value above.
    if name.contains("(") { return nil }
    let rest = text.dropFirst(1 + name.count)
    return (String(name), rest.isEmpty ? nil : String(rest.drop { $0 == " " }))
  }

  /// The command that a line without a dot asks for, such as `exit` or `describe trades`, if its first word is no name.
  static func worded(_ line: String, usesTimeSeries: Bool) -> (name: String, rest: String, firstWord: String)? {
    var text = line.drop { $0.isWhitespace }
    while let last = text.last, last.isWhitespace || last == ";" { text.removeLast() }
    if text.hasSuffix("()") { text.removeLast(2) }
    for command in all {
      for words in command.words + (usesTimeSeries ? [] : command.statements) where text.lowercased().hasPrefix(words) {
        let rest = text.dropFirst(words.count)
        guard
          rest.isEmpty
            || command.operand != .none && rest.first == " "
              && rest.allSatisfy({ $0.isLetter || $0.isNumber || " _.!".contains($0) })
        else { continue }
        return (command.name, String(rest.drop { $0 == " " }), String(text.prefix { $0 != " " }))
      }
    }
    return nil
  }

  /// Whether some line of a text begins with a command.
  static func stands(in text: String) -> Bool {
    text.split(separator: "\n").contains { line in
      line.hasPrefix(".") && split(String(line)).flatMap { named($0.name) } != nil
    }
  }
}
