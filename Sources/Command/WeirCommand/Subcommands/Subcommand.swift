import WeirRuntime

/// A word in the place of a script, such as `serve`, with arguments of its own.
///
/// A regular file of that name still runs as a script, unless it begins with `#!/bin/sh`.
struct Subcommand: Sendable {
  let word: String
  /// The form of the command line, for `--help` and the man page.
  let usage: String
  /// One sentence that follows the name in `--help-all`: "runs tests."
  let summary: String
  /// Empty for a subcommand that keeps the syntax of another program, or takes a script's options.
  var options: [SubcommandOption] = []
  /// Whether a script with the name of the subcommand runs instead.
  var yieldsToScript = true
  /// Parses the words after the name, and does the work.
  let run: @Sendable (CommandLineTool, [String]) throws(UsageError) -> ExitCode

  /// The extensions of the command, in the order of `--help-all`. To add one, add it here.
  private static var extensions: [Extension<Subcommand>] {
    [
      documentation, examples, console, testing, serving, backups, [copying], editing, remote, flink, [datax], search,
      [simulation],
    ].map { Extension(subcommands: $0) }
  }

  static let all = extensions.flatMap(\.subcommands)

  static func named(_ word: String) -> Subcommand? { all.first { $0.word == word } }

  /// The words that a shell completes in the place of a script.
  static var words: String { all.map(\.word).joined(separator: " ") }
}

extension Subcommand {
  /// A subcommand whose words are parsed, and whose `--help` is written, from its options.
  /// - Parameter details: the text of the help between the usage and the options.
  init(
    word: String, usage: String, summary: String, details: String, options: [SubcommandOption],
    yieldsToScript: Bool = true,
    work: @escaping @Sendable (CommandLineTool, SubcommandArguments) throws(UsageError) -> ExitCode
  ) {
    self.init(word: word, usage: usage, summary: summary, options: options, yieldsToScript: yieldsToScript) {
      tool, words throws(UsageError) in
      let arguments = try SubcommandArguments(words, of: word, options)
      guard arguments.wantsHelp else { return try work(tool, arguments) }
      tool.streams.output.writeLine((["Usage: " + usage, details] + Self.help(on: options)).joined(separator: "\n\n"))
      return .success
    }
  }

  /// The paragraphs of the help that list the options.
  private static func help(on options: [SubcommandOption]) -> [String] {
    let listed = options.compactMap { option in option.summary.map { (name: option.fullUsage, summary: $0) } }
    let ignored = options.filter { $0.summary == nil }.flatMap { [$0.shortName, $0.name].compactMap { $0 } }
    return (listed.isEmpty ? [] : [helpLines(listed)])
      + (ignored.isEmpty ? [] : ["Accepted, without effect: " + ignored.joined(separator: " ")])
  }

  /// The names of the options of each word that has some, for the completions.
  static var optionNames: [(word: String, names: [String])] {
    all.map { ($0.word, $0.options.filter { $0.summary != nil }.map(\.name)) }.filter { !$0.1.isEmpty }
  }
}
