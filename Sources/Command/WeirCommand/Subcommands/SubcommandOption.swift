/// An option of a subcommand. Parsing, the subcommand's help and the completions of the shells derive from these.
struct SubcommandOption: Sendable {
  let name: String
  /// The form in the help: `--plan`, `--home DIR`, or `--simulate[=SEED]` for a value that may be missing.
  let usage: String
  /// A name of one letter, such as `-p`. Its value may be attached: `-pVALUE`.
  let shortName: String?
  /// Nil for an option without effect, which other programs or earlier command lines pass.
  let summary: String?

  init(_ usage: String, short shortName: String? = nil, _ summary: String?) {
    name = String(usage.prefix { $0 != " " && $0 != "[" })
    self.usage = usage
    self.shortName = shortName
    self.summary = summary
  }

  static func ignored(_ usage: String, short shortName: String? = nil) -> SubcommandOption {
    SubcommandOption(usage, short: shortName, nil)
  }

  /// The form in the help, with both names.
  var fullUsage: String { (shortName.map { $0 + ", " } ?? "") + usage }
  var needsValue: Bool { usage.contains(" ") }
  fileprivate var isFlag: Bool { usage == name }

  static let home = SubcommandOption("--home DIR", "use DIR as the data directory")
  static let moduleDirectory = SubcommandOption("--module-dir DIR", "look for modules in DIR; may be repeated")
  static let portable = SubcommandOption("--portable", "reject what a DolphinDB or TDengine server would reject")

  /// The options that a subcommand shares with a script, beside its home.
  static let ofScripts = [
    SubcommandOption("--read-only", "open the data directory read-only"), moduleDirectory,
    SubcommandOption("--config FILE", "read settings from FILE, one name=value per line"), portable,
  ]
}

/// The words after the name of a subcommand, as options and operands.
struct SubcommandArguments {
  struct Option {
    let name: String
    /// Empty for a flag.
    let value: String
    /// The number of operands before it.
    let place: Int
  }

  /// The name of the subcommand, for errors.
  let command: String
  private(set) var options: [Option] = []
  private(set) var operands: [String] = []
  private(set) var wantsHelp = false

  /// A value follows its option after a blank or a `=`. All words after `--` are operands, and so is `-`.
  init(_ words: [String], of command: String, _ known: [SubcommandOption]) throws(UsageError) {
    self.command = command
    let hasShortNames = known.contains { $0.shortName != nil }
    var rest = words[...]
    while let word = rest.popFirst() {
      if word == "--" {
        operands += rest
        return
      } else if word == "--help" || word == "-h" {
        wantsHelp = true
      } else if word == "-" || !word.hasPrefix("-") {
        operands.append(word)
      } else {
        let parts = Self.nameAndValue(word, isShort: hasShortNames && !word.hasPrefix("--"))
        // An error shows no value, which may be a secret.
        guard let option = known.first(where: { $0.name == parts[0] || $0.shortName == parts[0] }) else {
          let hint: String = UsageError.suggestion(for: parts[0], among: known.map(\.name))
          throw UsageError(description: "unknown option '\(parts[0])' for '\(command)'" + hint)
        }
        guard parts.count == 1 || !option.isFlag else { throw UsageError(description: "'\(parts[0])' takes no value") }
        guard let value = parts.count == 2 ? parts[1] : option.needsValue ? rest.popFirst() : "" else {
          throw UsageError(description: "'\(word)' needs a value")
        }
        options.append(Option(name: option.name, value: value, place: operands.count))
      }
    }
  }

  /// The name in a word, and the value if one is attached.
  private static func nameAndValue(_ word: String, isShort: Bool) -> [String] {
    if isShort { return [word.prefix(2), word.dropFirst(2)].filter { !$0.isEmpty }.map(String.init) }
    return word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
  }

  /// Adds an option, as if it were the last word.
  mutating func append(_ name: String, _ value: String) {
    options.append(Option(name: name, value: value, place: operands.count))
  }

  /// The value of the last option with this name.
  subscript(name: String) -> String? { options.last { $0.name == name }?.value }
}

extension SubcommandArguments.Option {
  func nonemptyValue() throws(UsageError) -> String {
    guard !value.isEmpty else { throw UsageError(description: "'\(name)' needs a value") }
    return value
  }
}

extension RunSettings {
  /// Takes an option that a subcommand shares with a script.
  /// - Returns: false for any other option.
  mutating func take(_ option: SubcommandArguments.Option) -> Bool {
    switch option.name {
    case "--home": home = option.value
    case "--read-only": isReadOnly = true
    case "--portable": isPortable = true
    case "--module-dir": moduleDirectories.append(option.value)
    case "--config": configurationPath = option.value
    case "--cluster": clusterPath = option.value
    default: return false
    }
    return true
  }
}
