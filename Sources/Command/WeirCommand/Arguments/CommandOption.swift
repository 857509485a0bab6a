import WeirCommandIO

/// An option of the command. `all` is the one list that parsing, `--help-all`, the manual and the completions of the
/// shells derive from.
package struct CommandOption: Sendable {
  package enum Kind: Sendable {
    case text, json, mode, check, moduleDirectory, home, readOnly, stay, simulate, configuration, noInit, completions,
      manual, cluster,
      version, help, simulateAt, portable, strict, licenses
    case debug, profile, profileStacks, plain, fullHelp, isoTimes, warningsAsErrors
  }

  /// What follows an option on the command line.
  package enum Operand: Equatable, Sendable {
    case none
    case script
    case files
    case directory
    case file
    case moment
    /// One of the words, which the usage line calls by a name.
    case oneOf([String], name: String)
    /// A number behind a `=`; it may be missing.
    case number(name: String)

    /// As the usage line shows it, with a blank in front.
    var usage: String {
      switch self {
      case .none: ""
      case .script: " SCRIPT"
      case .files: " FILE..."
      case .directory: " DIR"
      case .file: " FILE"
      case .moment: " TIME"
      case .oneOf(_, let name): " \(name)"
      case .number(let name): "[=\(name)]"
      }
    }
  }

  package let kind: Kind
  /// The first is the one that is shown.
  package let names: [String]
  package let operand: Operand
  package let summary: String

  private static var modes: String { ValueView.Mode.allCases.map(\.rawValue).joined(separator: ", ") }

  package static let all: [CommandOption] = [
    CommandOption(kind: .text, names: ["-c"], operand: .script, summary: "run the text SCRIPT"),
    CommandOption(
      kind: .json, names: ["--json"], operand: .none,
      summary: "print results and errors as JSON, one record per line"),
    CommandOption(
      kind: .mode, names: ["--mode"], operand: .oneOf(ValueView.Mode.allCases.map(\.rawValue), name: "MODE"),
      summary: "print all rows of each value in the format MODE, which is one of \(modes). The spreadsheet format "
        + "is CSV whose strings Excel cannot run as formulas"),
    CommandOption(
      kind: .isoTimes, names: ["--iso-times"], operand: .none,
      summary: "write dates and times as ISO 8601, such as 2024-03-15T09:30:00, in the modes for CSV and JSON"),
    CommandOption(
      kind: .check, names: ["--check"], operand: .files,
      summary: "report the errors and warnings of files and folders without running them. With --json, each is one "
        + "record"),
    CommandOption(
      kind: .portable, names: ["--portable"], operand: .none,
      summary: "reject statements that a DolphinDB or TDengine server would reject. With --check or lsp, report "
        + "them as warnings"),
    CommandOption(
      kind: .strict, names: ["--strict"], operand: .none,
      summary: "make --check fail on unknown names, missing functions, wrong calls and the warnings of --portable"),
    CommandOption(
      kind: .warningsAsErrors, names: ["--warnings-as-errors"], operand: .none,
      summary: "make errors of hints, and of notes about changed values"),
    CommandOption(
      kind: .plain, names: ["--plain"], operand: .none,
      summary: "turn off all shortcuts of the engine, to check a suspicious result. Scripts run much slower"),
    CommandOption(
      kind: .moduleDirectory, names: ["--module-dir"], operand: .directory,
      summary: "look for modules in DIR. The default is a folder named modules, beside the script or in the working "
        + "directory"),
    CommandOption(
      kind: .home, names: ["--home"], operand: .directory,
      summary: "use DIR as the data directory, or store nothing if DIR is :memory:. The default is $WEIR_HOME, "
        + "or else $XDG_DATA_HOME/weir or ~/.local/share/weir"),
    CommandOption(
      kind: .readOnly, names: ["--read-only"], operand: .none,
      summary: "refuse every write to the data directory"),
    CommandOption(
      kind: .stay, names: ["--stay"], operand: .none,
      summary: "keep subscriptions, engines and jobs running after the script has ended, until Ctrl-C"),
    CommandOption(
      kind: .simulate, names: ["--simulate"], operand: .number(name: "SEED"),
      summary: "use a simulated clock, which starts at 2024.01.01T00:00:00 and skips all waiting. The same SEED "
        + "gives the same run; the default is 1. A first line `// simulate: SEED` in the script has the same "
        + "effect"),
    CommandOption(
      kind: .simulateAt, names: ["--simulate-at"], operand: .moment,
      summary: "use a simulated clock that starts at TIME in the local time zone. Write 2015.11.11T08:00:00, or "
        + "milliseconds since 1970"),
    CommandOption(
      kind: .debug, names: ["--debug"], operand: .none,
      summary: "run the script in the debugger, which reads its commands from standard input"),
    CommandOption(
      kind: .profile, names: ["--profile"], operand: .none,
      summary: "report the time of functions and lines on standard error, with those of jobs and handlers"),
    CommandOption(
      kind: .profileStacks, names: ["--profile-stacks"], operand: .file,
      summary: "profile, and also write folded stacks for a flame graph to FILE"),
    CommandOption(
      kind: .configuration, names: ["--config"], operand: .file,
      summary: "read settings from FILE, one name=value per line, such as newValuePartitionPolicy=skip"),
    CommandOption(
      kind: .cluster, names: ["--cluster"], operand: .file,
      summary: "start an in-memory cluster with the Raft groups in FILE, such as "
        + "streamingRaftGroups=11:NODE1:NODE2:NODE3. A line .node NODE1 switches to that node"),
    CommandOption(
      kind: .noInit, names: ["--no-init"], operand: .none,
      summary: "start the prompt without running the init file"),
    CommandOption(
      kind: .completions, names: ["--completions"], operand: .oneOf(Shell.allCases.map(\.rawValue), name: "SHELL"),
      summary: "print the completion script for bash, zsh or fish"),
    CommandOption(
      kind: .manual, names: ["--man"], operand: .none,
      summary: "print the man page; read it with weir --man | man -l -"),
    CommandOption(
      kind: .licenses, names: ["--licenses"], operand: .none,
      summary: "print the licences of Weir and of the libraries that it includes"),
    CommandOption(kind: .version, names: ["--version", "-V"], operand: .none, summary: "print the version"),
    CommandOption(kind: .help, names: ["--help", "-h"], operand: .none, summary: "list the everyday commands"),
    CommandOption(kind: .fullHelp, names: ["--help-all"], operand: .none, summary: "list all commands and options"),
  ]

  /// `--home` and `DIR` for `--home=DIR`; nil for any other word.
  static func split(_ word: String) -> [String]? {
    let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 2, word.hasPrefix("--"), let option = named(parts[0]) else { return nil }
    switch option.operand {
    case .none, .number: return nil
    default: return parts
    }
  }

  /// The option that a word of the command line means.
  static func named(_ word: String) -> CommandOption? {
    all.first { option in
      if case .number = option.operand, let name = word.split(separator: "=", omittingEmptySubsequences: false).first {
        return option.names.contains(String(name))
      }
      return option.names.contains(word)
    }
  }

  /// The option with its operand, as help and manual show it.
  var usage: String { names[0] + operand.usage }
}

/// A shell that completes the words of a command line.
package enum Shell: String, CaseIterable, Sendable { case bash, zsh, fish }
