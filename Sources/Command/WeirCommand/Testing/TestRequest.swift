/// The arguments of `weir test`.
struct TestRequest {
  private(set) var paths: [String] = []
  /// A case runs if its name contains one of these strings. Without any, all cases run.
  private(set) var filters: [String] = []
  private(set) var junitPath: String?
  /// The file for LCOV; nil without `--coverage`.
  private(set) var coveragePath: String?
  private(set) var format = OutputFormat.console
  /// The real time that each case may take; nil for no limit.
  private(set) var limitSeconds: Double?
  /// Whether each file gets a temporary home.
  private(set) var isolates = false
  /// `--simulate`, `--portable`, `--home` and `--module-dir`, which may also follow the word `test`.
  private(set) var settings = RunSettings()

  /// The endings of the files that are searched for cases.
  static let endings = [".dos", ".txt"]

  init(_ arguments: SubcommandArguments) throws(UsageError) {
    paths = arguments.operands
    var runOptions: [String] = []
    for option in arguments.options {
      switch option.name {
      case "--filter": filters.append(try option.nonemptyValue())
      case "--junit": junitPath = try option.nonemptyValue()
      case "--coverage": coveragePath = option.value.isEmpty ? "lcov.info" : option.value
      case "--time-limit":
        guard let seconds = Double(option.value), seconds > 0, seconds <= 1e9 else {
          throw UsageError(description: "'--time-limit' takes a positive number of seconds, not '\(option.value)'")
        }
        limitSeconds = seconds
      case "--isolate": isolates = true
      case "--portable": runOptions.append(option.name)
      case "--json": format = .json
      case "--simulate": runOptions.append(option.value.isEmpty ? option.name : "--simulate=" + option.value)
      default: runOptions += [option.name, try option.nonemptyValue()]
      }
    }
    settings = try RunSettings(taking: &runOptions)
    for case (let option, let path?) in [("--junit", junitPath), ("--coverage", coveragePath)]
    where Self.endings.contains(where: path.hasSuffix) {
      throw UsageError(description: "'\(option)' needs the name of the report, and would overwrite '\(path)'")
    }
    if isolates, settings.home != nil {
      throw UsageError(description: "'--isolate' makes a home for each file, so it cannot be combined with '--home'")
    }
    if paths.isEmpty { throw UsageError(description: "'test' needs a file or folder") }
  }

  func selects(_ name: String?) -> Bool { filters.isEmpty || filters.contains { name?.contains($0) == true } }
}
