import WeirCommandIO

/// Options of the command line that apply to every run.
package struct RunSettings: Equatable, Sendable {
  /// What `--module-dir` gave, in their order.
  package var moduleDirectories: [String] = []
  /// The directory of databases; nil for the default.
  package var home: String?
  package var isReadOnly = false
  /// Whether runs refuse, and checks warn of, what the vendors' servers refuse.
  package var isPortable = false
  /// Whether all shortcuts are off.
  package var isPlain = false
  package var failsOnWarnings = false
  /// Whether `--check` fails on notes, and on the warnings of `--portable`.
  package var isStrict = false
  /// What a script has started goes on until Ctrl-C.
  package var stays = false
  package var configurationPath: String?
  /// The configuration of the cluster that starts with the run.
  package var clusterPath: String?
  /// What decides the run in simulated time; nil for the time of the machine.
  package var simulationSeed: UInt64?
  /// The start of simulated time; nil for the usual one, in UTC.
  package var simulationStart: SimulationStart?
  /// How values are shown; nil for the way of the product.
  package var mode: ValueView.Mode?
  package var hasISOTimes = false
  package var isDebugged = false
  package var isProfiled = false
  /// The file for the profiler's folded stacks.
  package var stacksPath: String?

  package init() {}

  /// The layout of the values of a script.
  var view: ValueView { mode.map { .whole($0, hasISOTimes: hasISOTimes) } ?? .standard }

  /// Takes the options that it reads out of those in front of the script.
  package init(taking words: inout [String]) throws(UsageError) {
    var place = 0
    while place < words.count, words[place].hasPrefix("-"), words[place] != "-", words[place] != "--",
      words[place] != "-c"
    {
      if let parts = CommandOption.split(words[place]) { words.replaceSubrange(place...place, with: parts) }
      guard let option = CommandOption.named(words[place]), Self.kinds.contains(option.kind) else {
        place += 1
        continue
      }
      let word = words.remove(at: place)
      switch option.operand {
      case .none where option.kind == .portable: isPortable = true
      case .none where option.kind == .warningsAsErrors: failsOnWarnings = true
      case .none where option.kind == .plain: isPlain = true
      case .none where option.kind == .isoTimes: hasISOTimes = true
      case .none where option.kind == .strict: isStrict = true
      case .none where option.kind == .debug: isDebugged = true
      case .none where option.kind == .profile: isProfiled = true
      case .none: if option.kind == .stay { stays = true } else { isReadOnly = true }
      case .number: simulationSeed = try Self.number(of: word)
      default:
        guard place < words.count else {
          throw UsageError(description: "'\(option.names[0])' needs a \(Self.noun(option.operand))")
        }
        try take(words.remove(at: place), for: option.kind)
      }
    }
    // The files of `--check` have no arguments that the option could be one of.
    if words[..<place].contains("--check") {
      isPortable = isPortable || words.contains("--portable")
      isStrict = isStrict || words.contains("--strict")
      failsOnWarnings = failsOnWarnings || words.contains("--warnings-as-errors")
      words.removeAll { $0 == "--warnings-as-errors" || $0 == "--portable" || $0 == "--strict" }
    }
  }

  /// The kinds of options that these settings hold.
  static let kinds: Set<CommandOption.Kind> = [
    .moduleDirectory, .home, .readOnly, .stay, .simulate, .simulateAt, .configuration, .mode, .cluster, .portable,
    .strict, .debug, .profile, .profileStacks, .warningsAsErrors, .plain, .isoTimes,
  ]

  static let usualSeed: UInt64 = 1

  /// The value after the `=` of an option.
  private static func number(of word: String) throws(UsageError) -> UInt64 {
    let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count > 1 else { return usualSeed }
    guard let number = UInt64(parts[1]) else {
      throw UsageError(description: "'\(parts[0])' takes a whole number, not '\(parts[1])'")
    }
    return number
  }

  private static func noun(_ operand: CommandOption.Operand) -> String {
    switch operand {
    case .file: "file"
    case .moment: "moment"
    case .oneOf(_, let name): name.lowercased()
    default: "directory"
    }
  }

  private mutating func take(_ word: String, for kind: CommandOption.Kind) throws(UsageError) {
    switch kind {
    case .home: home = word
    case .simulateAt: simulationStart = try SimulationStart(parsing: word)
    case .configuration: configurationPath = word
    case .cluster: clusterPath = word
    case .profileStacks:
      stacksPath = word
      isProfiled = true
    case .mode:
      guard let known = ValueView.Mode(rawValue: word) else {
        throw UsageError(
          description:
            "there is no mode '\(word)', only \(ValueView.Mode.allCases.map(\.rawValue).joined(separator: ", "))")
      }
      mode = known
    default: moduleDirectories.append(word)
    }
  }
}
