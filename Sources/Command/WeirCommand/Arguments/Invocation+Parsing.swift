import WeirSyntax

/// A command line that was not understood; the text says why.
package struct UsageError: Error, Equatable, CustomStringConvertible {
  package var description: String

  /// The end of the message for a misspelt option; empty if no option is similar.
  static func suggestion(for word: String, among options: [String]) -> String {
    let names: [String] = options.filter { $0.hasPrefix("--") }.map { String($0.dropFirst(2)) }
    let name = String(word.drop { $0 == "-" })
    let meant: String? = names.contains(name) ? name : Suggestion.nearest(to: name, among: names)
    return meant.map { "; did you mean '--\($0)'?" } ?? ""
  }
}

extension Invocation {
  /// Options end at the script: what follows `FILE`, `-` or `-c SCRIPT` belongs to the script, however it looks.
  ///
  /// By hand, because swift-argument-parser doubles the start-up (2.5 to 4.8 ms), the static executable (6 to 14.5 MB)
  /// and brings FoundationEssentials, for a handful of options.
  ///
  /// - Parameter words: the command line without the program's name.
  /// - Parameter isScript: whether the word of a subcommand is also the name of a script, which then runs.
  package init(parsing words: [String], isScript: (String) -> Bool = { _ in false }) throws(UsageError) {
    var reader = WordReader(words)
    var format = OutputFormat.console
    var readsInit = true
    while let word = reader.takeOption() {
      guard let option = CommandOption.named(word) else {
        throw UsageError(description: "unknown option '\(word)'" + Self.hint(forOption: word))
      }
      switch option.kind {
      case .json: format = .json
      case .noInit: readsInit = false
      // These are taken out before.
      case .moduleDirectory, .home, .readOnly, .stay, .simulate, .simulateAt, .configuration, .mode, .cluster,
        .portable, .strict, .debug, .profile, .profileStacks, .warningsAsErrors, .plain, .isoTimes:
        throw UsageError(description: "'\(word)' must come before the other options")
      case .text: self = try Self.runText(&reader, format); return
      case .check: self = try Self.checkFiles(&reader, format); return
      case .completions: self = .completions(try Self.shell(&reader)); return
      case .manual: self = .manual; return
      case .licenses: self = .licenses; return
      case .version: self = .version; return
      case .help: self = .help; return
      case .fullHelp: self = .fullHelp; return
      }
    }
    guard let script = reader.take() else {
      self = format == .json ? .run(.standardInput, arguments: [], format: .json) : .interactive(readsInit: readsInit)
      return
    }
    if let subcommand = Subcommand.named(script), !(subcommand.yieldsToScript && isScript(script)) {
      self = .subcommand(script, arguments: (format == .json ? ["--json"] : []) + reader.takeRest())
    } else {
      self = .run(Self.source(script), arguments: reader.takeRest(), format: format)
    }
  }

  /// - Throws: for `--strict` beside a script that would run unchecked.
  func requireChecking() throws(UsageError) {
    switch self {
    case .check, .help, .fullHelp: return
    default: throw UsageError(description: "'--strict' needs '--check'")
    }
  }

  /// The end of the message for an option of another program.
  private static func hint(forOption word: String) -> String {
    switch word.drop(while: { $0 == "-" }).prefix(while: { $0 != "=" }) {
    case "s": "; use -c for the statements of 'taos -s'"
    case "f": "; run a file with 'weir FILE'"
    case "e", "eval", "execute", "command", "query": "; use -c SCRIPT"
    case "format", "csv", "tsv", "markdown": "; use --mode, as in '--mode csv'"
    case "o", "output": "; redirect the output, as in 'weir --mode csv FILE >result.csv'"
    case "db", "database", "data-dir": "; use --home DIR for the data directory"
    case "threads", "memory", "memory-limit": "; put settings in a file, and use --config FILE"
    default:
      Subcommand.named("serve")?.options.contains { $0.name == word } == true
        ? "; it must follow a command, as in 'weir serve \(word)'"
        : UsageError.suggestion(for: word, among: CommandOption.all.flatMap(\.names))
    }
  }

  /// Advice for a script that could not be opened, if its name looks like a command or like a script's text.
  static func advice(forMissingScript word: String) -> String? {
    if word.contains(where: { " (".contains($0) }), !word.hasSuffix(".dos"), !word.hasSuffix(".sql") {
      return "To run the text of a script, put -c before it."
    }
    guard word.allSatisfy(\.isLetter) else { return nil }
    let meant: String? =
      CommandOption.named("--" + word) != nil
      ? "--" + word : Suggestion.nearest(to: word, among: Subcommand.all.map(\.word))
    return "'\(word)' is not a command either. "
      + (meant.map { "Did you mean 'weir \($0)'?" } ?? "Run a script with 'weir FILE', or try 'weir --help'.")
  }

  private static func shell(_ reader: inout WordReader) throws(UsageError) -> Shell {
    let known = Shell.allCases.map(\.rawValue).joined(separator: ", ")
    guard let word = reader.take() else { throw UsageError(description: "'--completions' needs a shell: \(known)") }
    guard let shell = Shell(rawValue: word) else {
      throw UsageError(description: "no completions for '\(word)', only for \(known)")
    }
    return shell
  }

  private static func runText(_ reader: inout WordReader, _ format: OutputFormat) throws(UsageError) -> Invocation {
    guard let text = reader.take() else { throw UsageError(description: "'-c' needs a script") }
    return .run(.text(text), arguments: reader.takeRest(), format: format)
  }

  private static func checkFiles(_ reader: inout WordReader, _ format: OutputFormat) throws(UsageError) -> Invocation {
    let words = reader.takeRest()
    let format = words.first == "--json" ? .json : format
    let files = words.filter { $0 != "--" && $0 != "--json" }
    if files.isEmpty { throw UsageError(description: "'--check' needs a file") }
    return .check(files.map(source), format: format)
  }

  private static func source(_ word: String) -> ScriptSource { word == "-" ? .standardInput : .file(word) }
}

/// Takes words off the front of the command line.
private struct WordReader {
  private var rest: ArraySlice<String>

  init(_ words: [String]) { rest = words[...] }

  mutating func take() -> String? { rest.popFirst() }
  mutating func takeRest() -> [String] {
    defer { rest = [] }
    return Array(rest)
  }

  /// The next word when it is an option; nil at the script's name and behind `--`.
  mutating func takeOption() -> String? {
    guard let word = rest.first, word.hasPrefix("-"), word != "-" else { return nil }
    rest.removeFirst()
    return word == "--" ? nil : word
  }
}
