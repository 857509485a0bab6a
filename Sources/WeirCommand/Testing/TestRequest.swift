/// The arguments of `weir test`.
struct TestRequest {
  private(set) var paths: [String] = []
  /// A case runs if its name contains one of these strings. Without any, all cases run.
  private(set) var filters: [String] = []
  private(set) var junitPath: String?
  private(set) var format = OutputFormat.console
  /// The real time that each case may take; nil for no limit.
  private(set) var limitSeconds: Double?
  /// Whether each file gets a temporary home.
  private(set) var isolates = false
  /// `--simulate`, `--home` and `--module-dir`, which may also follow the word `test`.
  private(set) var settings = RunSettings()

  /// The endings of the files that are searched for cases.
  static let endings = [".dos", ".txt"]

  init(parsing words: [String]) throws(UsageError) {
    var (rest, runOptions) = (words[...], [String]())
    while let word = rest.popFirst() {
      guard word.hasPrefix("-"), word != "--" else {
        paths += word == "--" ? rest : [word]
        if word == "--" { break } else { continue }
      }
      let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      func operand() throws(UsageError) -> String {
        guard let value = parts.count > 1 ? parts[1] : rest.popFirst(), !value.isEmpty else {
          throw UsageError(description: "'\(parts[0])' needs a value")
        }
        return value
      }
      switch parts[0] {
      case "--filter": filters.append(try operand())
      case "--junit": junitPath = try operand()
      case "--time-limit":
        let text = try operand()
        guard let seconds = Double(text), seconds > 0, seconds <= 1e9 else {
          throw UsageError(description: "'--time-limit' takes a positive number of seconds, not '\(text)'")
        }
        limitSeconds = seconds
      case "--isolate" where parts.count == 1: isolates = true
      case "--json" where parts.count == 1: format = .json
      case "--simulate": runOptions.append(word)
      case "--home", "--module-dir": runOptions += [parts[0], try operand()]
      default:
        let isKnown = CommandOption.named(parts[0]) != nil
        throw UsageError(description: isKnown ? "'\(word)' cannot follow 'test'" : "unknown option '\(word)'")
      }
    }
    settings = try RunSettings(taking: &runOptions)
    if let junitPath, Self.endings.contains(where: junitPath.hasSuffix) {
      throw UsageError(description: "'--junit' needs the name of the report, and would overwrite '\(junitPath)'")
    }
    if isolates, settings.home != nil {
      throw UsageError(description: "'--isolate' makes a home for each file, so it cannot go with '--home'")
    }
    if paths.isEmpty { throw UsageError(description: "'test' needs a file or folder") }
  }

  func selects(_ name: String?) -> Bool { filters.isEmpty || filters.contains { name?.contains($0) == true } }
}
