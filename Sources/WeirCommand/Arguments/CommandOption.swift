import WeirCommandIO

/// An option of the command. `all` is the one list that parsing, `--help`, the manual and the completions of the shells
/// derive from.
package struct CommandOption: Sendable {
  package enum Kind: Sendable {
    case text, json, mode, check, moduleDirectory, home, readOnly, stay, simulate, configuration, noInit, completions,
      manual, cluster,
      version, help, simulateAt, portable, strict, licenses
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
      case .moment: " MOMENT"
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

  package static let all: [CommandOption] = [
    CommandOption(kind: .text, names: ["-c"], operand: .script, summary: "run a text"),
    CommandOption(
      kind: .json, names: ["--json"], operand: .none, summary: "write one JSON record per line, for programs"),
    CommandOption(
      kind: .mode, names: ["--mode"], operand: .oneOf(ValueView.Mode.allCases.map(\.rawValue), name: "MODE"),
      summary: "show values whole, as \(ValueView.Mode.allCases.map(\.rawValue).joined(separator: ", ")); "
        + "spreadsheet is csv for Excel, whose strings cannot run as formulas"),
    CommandOption(
      kind: .check, names: ["--check"], operand: .files,
      summary: "parse only: report the errors and warnings of files and folders; with --json as one record each"),
    CommandOption(
      kind: .portable, names: ["--portable"], operand: .none,
      summary: "refuse what the servers of DolphinDB and TDengine refuse; with --check or lsp, warn of it"),
    CommandOption(
      kind: .strict, names: ["--strict"], operand: .none,
      summary: "with --check: fail on unknown names, wrong calls and the warnings of --portable"),
    CommandOption(
      kind: .moduleDirectory, names: ["--module-dir"], operand: .directory,
      summary: "look for modules in DIR, otherwise in the folder modules beside the script and in the working directory"
    ),
    CommandOption(
      kind: .home, names: ["--home"], operand: .directory,
      summary:
        "keep databases in DIR, otherwise in $WEIR_HOME; without both, time-series databases end with the process, and the others are in weir in $XDG_DATA_HOME or ~/.local/share"
    ),
    CommandOption(
      kind: .readOnly, names: ["--read-only"], operand: .none,
      summary:
        "change no database, so that another process may use the same home"
    ),
    CommandOption(
      kind: .stay, names: ["--stay"], operand: .none,
      summary: "go on until Ctrl-C when the script has ended, for its subscriptions, engines and jobs"),
    CommandOption(
      kind: .simulate, names: ["--simulate"], operand: .number(name: "SEED"),
      summary:
        "run in simulated time, which starts at 2024.01.01T00:00:00: waiting takes no time, and the same SEED, otherwise 1, gives the same run; a script with the first line `// simulate: SEED` runs so without it"
    ),
    CommandOption(
      kind: .simulateAt, names: ["--simulate-at"], operand: .moment,
      summary:
        "as --simulate, but in the local time zone and from MOMENT on: 2015.11.11T08:00:00, or milliseconds since 1970"),
    CommandOption(
      kind: .configuration, names: ["--config"], operand: .file,
      summary: "read lines name=value, such as newValuePartitionPolicy=skip or localSite=HOST:PORT:ALIAS, from FILE"),
    CommandOption(
      kind: .cluster, names: ["--cluster"], operand: .file,
      summary:
        "start the nodes of the Raft groups in FILE, such as streamingRaftGroups=11:NODE1:NODE2:NODE3, within this process and with their data in memory; the line .node NODE1 goes to one"
    ),
    CommandOption(
      kind: .noInit, names: ["--no-init"], operand: .none, summary: "start the prompt without the init file"),
    CommandOption(
      kind: .completions, names: ["--completions"], operand: .oneOf(Shell.allCases.map(\.rawValue), name: "SHELL"),
      summary: "print the completions for bash, zsh or fish"),
    CommandOption(kind: .manual, names: ["--man"], operand: .none, summary: "print the manual, for man -l -"),
    CommandOption(kind: .licenses, names: ["--licenses"], operand: .none, summary: "print the licences of all parts"),
    CommandOption(kind: .version, names: ["--version", "-V"], operand: .none, summary: "print the version"),
    CommandOption(kind: .help, names: ["--help", "-h"], operand: .none, summary: "print this"),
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
