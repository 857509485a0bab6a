/// A word in the place of a script, such as `serve`, with arguments of its own.
///
/// A regular file of that name still runs as a script, unless it begins with `#!/bin/sh`.
struct Subcommand: Sendable {
  let word: String
  /// The form of the command line, for `--help` and the man page.
  let usage: String
  /// One sentence that follows the name in `--help`: "runs tests."
  let summary: String
  /// Parses the words after the name, and does the work.
  let run: @Sendable (CommandLineTool, [String]) throws(UsageError) -> ExitCode

  static let all: [Subcommand] = testing + editing + console + serving + backups + remote + flink + search + examples

  static func named(_ word: String) -> Subcommand? { all.first { $0.word == word } }

  /// The words that a shell completes in the place of a script.
  static var words: String { ([GroupSimulation.word, DataxRequest.word] + all.map(\.word)).joined(separator: " ") }
}
