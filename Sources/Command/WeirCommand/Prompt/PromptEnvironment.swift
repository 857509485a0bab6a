import WeirHost

/// The environment variables that the command reads. The manual lists them.
package enum PromptEnvironment: String, CaseIterable, Sendable {
  case pager = "PAGER"
  case visual = "VISUAL"
  case editor = "EDITOR"
  case noColor = "NO_COLOR"
  case threads = "WEIR_THREADS"
  case executionMode = "WEIR_EXECUTION_MODE"
  case databases = "WEIR_HOME"
  case data = "XDG_DATA_HOME"
  case configuration = "XDG_CONFIG_HOME"
  case home = "HOME"

  var meaning: String {
    switch self {
    case .pager:
      "shows results at the prompt that are taller than the screen; less by default, and none if it is empty"
    case .visual: "the editor of .edit"
    case .editor: "the editor of .edit if VISUAL is not set; the default is vi"
    case .noColor: "no colours, when it is set and not empty"
    case .threads: "how many threads a statement may use; the default is the number of cores"
    case .executionMode: "the default of the setting executionMode: normal, plain or eager"
    case .databases: "the data directory, unless --home is given"
    case .data: "without --home and WEIR_HOME, databases are kept in weir in it, or in ~/.local/share/weir"
    case .configuration: "where the init file is looked for; the default is ~/.config"
    case .home: "where the history is kept"
    }
  }

  /// Nil where it is not set.
  var value: String? { SystemProcess.environment(rawValue) }

  /// The values of these variables for the prompt.
  package struct Values: Sendable {
    /// Nil for no pager.
    package var pagerCommand: String?

    package init(pagerCommand: String? = nil) { self.pagerCommand = pagerCommand }
  }

  /// `less` keeps colours, cuts long lines, which the arrow keys move through, and does not clear when it ends, unless
  /// `LESS` says otherwise.
  static func current() -> Values {
    switch pager.value {
    case ""?: Values(pagerCommand: nil)
    case let command?: Values(pagerCommand: command)
    case nil:
      Values(pagerCommand: "command -v less >/dev/null || exit 127; LESS=\"${LESS-RSX}\"; export LESS; exec less")
    }
  }

  /// Whether errors and input are shown in colours on a terminal.
  static var wantsColours: Bool { (noColor.value ?? "").isEmpty && unknownTerminal != nil }

  /// The terminal, for one that should be able to edit lines.
  static var unknownTerminal: String? { SystemProcess.environment("TERM").flatMap { $0 == "dumb" ? nil : $0 } }

  /// The shell command of `.edit`, without the file.
  static var editorCommand: String { [visual, editor].compactMap(\.value).first { !$0.isEmpty } ?? "vi" }

  static var historyPath: String? { homePath(".weir_history") }

  /// The init files that may be, the first that is there is read.
  static var initPaths: [String] {
    let directory = configuration.value.flatMap { $0.isEmpty ? nil : $0 } ?? homePath(".config")
    return [directory.map { FilePath.join($0, "weir/init.dos") }, homePath(".weirrc")].compactMap { $0 }
  }

  private static func homePath(_ name: String) -> String? {
    home.value.flatMap { $0.isEmpty ? nil : FilePath.join($0, name) }
  }
}
