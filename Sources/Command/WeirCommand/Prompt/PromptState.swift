import WeirCommandIO

/// The settings that commands of the prompt change.
package final class PromptState {
  package var mode: ValueView.Mode
  /// Nil for as many rows as the screen has.
  package var rows: ValueView.Rows?
  /// The file that the next value goes to instead of the screen.
  package var file: String?
  /// The file that all output goes to, after `.output`.
  var outputFile: String?
  /// The entries of the history, oldest first.
  var entries: [String] = []
  /// The text that `.edit` opens: the last entry that was not a command.
  var lastScript = ""
  /// Whether the running command was typed at the terminal, as opposed to read from a file or a pipe.
  var isTyped = false
  var hasExplainedWaiting = false
  /// The files that the process had open before its first statement.
  var inheritedFiles: Set<String> = []
  package var isTimed = false
  package var hasQuit = false
  /// How the process ends when the user leaves; a script may choose.
  var exitCode = ExitCode.success
  /// How the command with a dot ended that ran last.
  var commandStatus = ExitCode.success

  package init(mode: ValueView.Mode = .console) { self.mode = mode }
}
