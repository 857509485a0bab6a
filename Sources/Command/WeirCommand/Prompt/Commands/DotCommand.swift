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
    /// A command of the shell.
    case shell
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
  /// Whether it works only when it is typed at a terminal, and never in a file or in piped input.
  var needsTerminal = false
  let run: @Sendable (Prompt, String) -> Void

  static let all: [DotCommand] = [
    DotCommand(
      name: "help", otherNames: ["h"], words: ["help"], arguments: "[NAME]", operand: .function,
      summary: "describe a function, keyword or command; ?NAME does the same. Without a name, list the commands"
    ) { $0.help($1) },
    DotCommand(
      name: "source", otherNames: ["sf"], arguments: "NAME", operand: .function,
      summary: "show the source code of a function; NAME?? does the same"
    ) { $0.showSource($1) },
    DotCommand(
      name: "search", arguments: "WORDS", operand: .text,
      summary: "search the functions and the manual. Names from SQL, pandas, numpy and kdb+ are understood"
    ) { $0.search($1) },
    DotCommand(
      name: "manual", otherNames: ["man"], arguments: "[PAGE[#PART]]", operand: .text,
      summary: "show a page or section of the manual. Without a name, list the pages"
    ) { $0.showManual($1) },
    DotCommand(
      name: "tables", otherNames: ["dt"], statements: ["show tables"], arguments: "", operand: .none,
      summary: "list the tables of the session and of the current time-series database"
    ) { prompt, _ in
      prompt.listTables()
    },
    DotCommand(
      name: "schema", otherNames: ["d"], statements: ["describe", "desc"], arguments: "TABLE", operand: .table,
      summary: "show the columns of a table and their types"
    ) { $0.schema($1) },
    DotCommand(
      name: "databases", otherNames: ["l"], statements: ["show databases"], arguments: "", operand: .none,
      summary: "list the databases and their tables"
    ) { prompt, _ in prompt.listDatabases() },
    DotCommand(
      name: "streams", arguments: "", operand: .none,
      summary: "list stream tables, stream engines, and the streams of time-series databases"
    ) { prompt, _ in prompt.listStreams() },
    DotCommand(
      name: "subs", arguments: "", operand: .none, summary: "list the subscriptions and their status"
    ) { prompt, _ in prompt.listSubscriptions() },
    DotCommand(
      name: "nodes", arguments: "", operand: .none,
      summary: "list the nodes of the cluster and the Raft groups that they lead"
    ) { prompt, _ in prompt.listNodes() },
    DotCommand(
      name: "node", arguments: "[NAME]", operand: .text,
      summary: "switch to a node of the cluster, or back without a name. With --cluster, a new name starts a node"
    ) { $0.chooseNode($1) },
    DotCommand(
      name: "tail", arguments: "TABLE", operand: .table,
      summary: "print the new rows of a table as they arrive, until Ctrl-C"
    ) { $0.tail($1) },
    DotCommand(name: "vars", arguments: "", operand: .none, summary: "list the session's variables") { prompt, _ in
      prompt.listVariables()
    },
    DotCommand(
      name: "funcs", otherNames: ["df"], arguments: "[PREFIX]", operand: .function,
      summary: "list your functions. With a prefix, list the matching built-in functions too"
    ) { $0.listFunctions($1) },
    DotCommand(
      name: "timer", otherNames: ["timing"], arguments: "on|off", operand: .oneOf(["off", "on"]),
      summary: "show how long each statement takes"
    ) { $0.setTimer($1) },
    DotCommand(
      name: "mode", arguments: ValueView.Mode.allCases.map(\.rawValue).joined(separator: "|"),
      operand: .oneOf(ValueView.Mode.allCases.map(\.rawValue)),
      summary: "set the output format; spreadsheet is CSV that is safe to open in Excel"
    ) { $0.setMode($1) },
    DotCommand(
      name: "maxrows", arguments: "N|all|screen", operand: .oneOf(["all", "screen"]),
      summary: "set how many rows of a value are shown; screen shows as many as fit"
    ) { $0.setRows($1) },
    DotCommand(
      name: "last", arguments: "", operand: .none, summary: "show the last value again, with all its rows and columns"
    ) { prompt, _ in prompt.showLast() },
    DotCommand(
      name: "once", otherNames: ["o"], arguments: "FILE", operand: .file,
      summary: "write the next value to FILE. Its extension (csv, tsv, json, jsonl, md) or .mode sets the format"
    ) { $0.writeNext($1) },
    DotCommand(
      name: "output", arguments: "[FILE]", operand: .file,
      summary: "write all further output to FILE. Without a file, return to the screen"
    ) { $0.redirectOutput($1) },
    DotCommand(
      name: "read", otherNames: ["i"], arguments: "FILE", operand: .file, summary: "run a script in this session"
    ) { $0.readScript($1) },
    DotCommand(
      name: "debug", arguments: "[STATEMENT]", operand: .expression,
      summary: "open the frames of the last error in the debugger, or step through STATEMENT"
    ) { $0.debug($1) },
    DotCommand(
      name: "break", arguments: "[WHERE]", operand: .function,
      summary: "stop at a function or at FILE:LINE; `if CONDITION` may follow. Without WHERE, list the breakpoints"
    ) { $0.setBreakpoint($1) },
    DotCommand(
      name: "unbreak", arguments: "[NUMBER]", operand: .text, summary: "remove one breakpoint, or all"
    ) { $0.clearBreakpoints($1) },
    DotCommand(
      name: "edit", otherNames: ["e"], arguments: "[FILE]", operand: .file,
      summary: "open the last entry or FILE in $EDITOR, and run it if you save it", needsTerminal: true
    ) { $0.edit($1) },
    DotCommand(
      name: "reload", arguments: "", operand: .none, summary: "load the modules again whose files have been edited"
    ) { prompt, _ in prompt.reloadModules() },
    DotCommand(
      name: "history", otherNames: ["s"], arguments: "[N|all]", operand: .oneOf(["all"]),
      summary: "list the last N entries; the default is 20"
    ) { $0.listHistory($1) },
    DotCommand(
      name: "shell", otherNames: ["system"], arguments: "[COMMAND]", operand: .shell,
      summary: "run a shell command. Without a command, start a shell", needsTerminal: true
    ) { $0.runShell($1) },
    DotCommand(
      name: "cd", arguments: "[DIRECTORY]", operand: .file,
      summary: "change the working directory. Without a directory, show it", needsTerminal: true
    ) { $0.changeDirectory($1) },
    DotCommand(
      name: "watch", arguments: "SECONDS EXPRESSION", operand: .expression,
      summary: "evaluate EXPRESSION every SECONDS seconds, until Ctrl-C"
    ) { $0.watch($1) },
    DotCommand(
      name: "plot", arguments: "EXPRESSION", operand: .expression,
      summary: "draw plot(EXPRESSION), and redraw it as rows arrive, until Ctrl-C"
    ) { $0.plot($1) },
    DotCommand(
      name: "quit", otherNames: ["q", "exit"], words: ["quit", "exit"], arguments: "", operand: .none,
      summary: "exit; Ctrl-D does the same"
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
    if text.hasPrefix("??") { return ("source", String(text.dropFirst(2))) }
    if text.hasPrefix("\\!") { return ("shell", String(text.dropFirst(2))) }
    if text.hasPrefix("?") || text.hasPrefix("\\?") { return ("help", String(text.drop { $0 == "\\" }.dropFirst())) }
    guard text.hasPrefix(".") || text.hasPrefix("\\"), text.dropFirst().first.map({ $0.isLetter }) ?? (text == ".")
    else { return nil }
    let name = text.dropFirst().prefix { $0 != " " && $0 != ";" }
    // A method of the value above.
    if name.contains("(") { return nil }
    let rest = text.dropFirst(1 + name.count)
    return (String(name), rest.isEmpty ? nil : String(rest.drop { $0 == " " }))
  }

  /// The command for an entry that is only a name with question marks: `mavg?` is `.help`, and `f??` is `.source`.
  static func question(_ entry: String) -> (name: String, rest: String)? {
    let text = entry.drop { $0 == " " }
    let name = text.prefix { $0.isLetter || $0.isNumber || "_:!".contains($0) }
    let marks = text.dropFirst(name.count).filter { $0 != " " }
    guard name.first?.isLetter == true, marks == "?" || marks == "??" else { return nil }
    return (marks == "?" ? "help" : "source", String(name))
  }

  /// Whether a typed line begins with a command.
  static func begins(_ line: String) -> Bool {
    question(line) != nil || split(line).flatMap { named($0.name) } != nil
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
