import WeirHost
import WeirStorage
import WeirSyntax
import WeirTables

/// Settings of a site: directories, access to the disk, configuration.
package struct SiteSettings: Sendable {
  /// The home directory, or `HomeDirectory.memory`. It is nil for a site that only serves a tool, such as an editor.
  /// Such a site has no stored time-series databases, and finds all other data in the default directory.
  package var home: String? { didSet { chooseScratch() } }
  /// The directory that stands in for `HomeDirectory.memory`. The copies of these settings share it.
  private var scratch: ScratchDirectory?
  /// Whether `writeLog` writes to `notify` if there is no `logFile`.
  package var showsLog: Bool = false
  /// Whether `home` is removed at the end, so that no user expects it to keep a table.
  package var isHomeTemporary: Bool = false
  /// Whether all changes on disk are refused.
  package var isReadOnly: Bool
  package var configuration: Configuration
  /// The disk of `dfs://` databases, which the nodes of a cluster share; nil for that of the host.
  package var databaseDisk: (any Disk)?
  /// The catalog of `dfs://` databases that a served node shares with other sites; nil for that of its own home.
  package var commonDatabases: DatabaseCatalog?
  /// Gives the controller, on a served node, whose files lie in the controller's home.
  package var controller: (@Sendable () -> Site?)?
  /// The accounts of the controller, on a served node; nil for accounts of its own.
  package var commonLogins: RemoteLogins?
  /// Prints notices. In the settings of a `Site` it also sends them to the client that the calling task works for.
  package var notify: @Sendable (String) -> Void = { print($0) }
  package var remote = RemoteSettings()
  /// Opens the connections of `xdb` and `notify`; nil in a program that does not link the socket library.
  package var connector: ServerLink.Connector?
  /// The probes of the debugger, the profiler or coverage; nil without such a tool.
  package var probes: ScriptProbes?

  package init(home: String? = nil, isReadOnly: Bool = false, configuration: Configuration = Configuration()) {
    (self.home, self.isReadOnly, self.configuration) = (home, isReadOnly, configuration)
    chooseScratch()
  }

  private mutating func chooseScratch() {
    scratch = home ?? HomeDirectory.path == HomeDirectory.memory ? scratch ?? ScratchDirectory() : nil
  }

  /// The home directory, with the default resolved.
  package var directory: String { scratch?.path ?? FilePath.normalized(home ?? HomeDirectory.path) }

  /// Whether time-series databases and the nodes of a served cluster are in memory.
  package var isInMemory: Bool { home == nil || scratch != nil }

  /// Makes the home directory independent of the working directory.
  package mutating func anchorHome(at start: String) { if !isInMemory { home = home.map { FilePath.join(start, $0) } } }

  /// The directory of persisted stream tables: `persistenceDir`, else `persistence` in the home directory; nil where
  /// the configuration leaves it empty.
  package var persistenceDirectory: String? {
    let name = configuration.values["persistenceDir"] ?? "persistence"
    return name.isEmpty ? nil : FilePath.join(directory, name)
  }

  /// The directory of the offsets of subscriptions: `persistenceOffsetDir`, else `persistenceDir`, else `streamlog` in
  /// the home directory.
  package var offsetDirectory: String {
    let own = ["persistenceOffsetDir", "persistenceDir"].compactMap { configuration.values[$0] }.first { $0 != "" }
    return FilePath.join(directory, own ?? "streamlog")
  }

  /// The configuration as scripts see it, with the directories that are in use.
  package var effectiveValues: [String: String] {
    var values = configuration.values
    (values["home"], values["persistenceOffsetDir"]) = (directory, offsetDirectory)
    values["persistenceDir"] = persistenceDirectory ?? ""
    return values
  }

  package func databases(on disk: any Disk, for host: Host? = nil) -> DatabaseCatalog {
    // The catalog may outlive a simulation.
    let threads: any Threads = host.flatMap { $0.isSimulated ? nil : $0.threads } ?? SerialThreads()
    return .shared(
      DatabaseHome(
        directory, on: databaseDisk ?? disk, isReadOnly: isReadOnly, newValues: configuration.newValues,
        allowsMissingPartitions: configuration.allowsMissingPartitions,
        threads: threads, entropy: host?.entropy ?? SystemEntropy(), reserve: commonDatabases?.home.reserve,
        call: PartitionCalls.values))
  }
}

/// A configuration file with lines `name=value` and comments after `#`. Unknown names are ignored, so that the
/// configuration of a DolphinDB server can be used; one that nearly is a known name gives a warning, and so
/// does a `FixedSetting` with another value.
package struct Configuration: Sendable {
  package private(set) var values: [String: String] = [:]
  /// The policy for values that a VALUE scheme does not have: `newValuePartitionPolicy`.
  package private(set) var newValues = NewValuePolicy.add
  /// The setting `allowMissingPartitions`; nil if it is not set.
  package private(set) var allowsMissingPartitions: Bool?
  /// The address and alias of this process: `localSite=host:port:alias`.
  package private(set) var localSite: (host: String, port: Int, alias: String)?
  /// The minimum level of log lines: `logLevel`.
  package private(set) var logLevel = ProcessLog.Level.info

  /// Whether null is the lowest value in `<` and its kin, rather than making them null: `nullAsMinValueForComparison`.
  package private(set) var isNullLowest = true
  /// Whether null keys match each other in joins: `enableNullSafeJoin`.
  package private(set) var nullsJoin = false
  /// Whether a day after the last year of a trading calendar is an error: `strictTradingCalendars`.
  package private(set) var hasStrictCalendars = false
  /// The setting `defaultEncoding`; nil for UTF-8.
  package var defaultEncoding: String? { values["defaultEncoding"] }
  /// The setting `verifyParquetChecksums`.
  package private(set) var verifiesParquetChecksums: Bool = true
  /// Whether statements are refused that the vendor's server would refuse: `portable`, or the option `--portable`.
  package var isPortable = false
  /// The setting `warningsAsErrors`, or the option `--warnings-as-errors`.
  package var failsOnWarnings = false
  /// The setting `allWarningsAsErrors`, which implies `failsOnWarnings`.
  package var failsOnAllWarnings: Bool { values["allWarningsAsErrors"].flatMap(Configuration.flag) ?? false }
  /// The setting `disabledWarnings`.
  package private(set) var disabledWarnings: [Warning] = []
  /// The time that the end of a workspace waits for a job or handler: `closeWaitSeconds`.
  package private(set) var closeWaitMilliseconds = 10_000
  /// Whether the rules of the planner rewrite queries: `enableQueryPlanner`.
  package private(set) var plansQueries = true
  /// The setting `enableRetention` of earlier releases, which only `RetentionUpgrade` reads; nil if it is not set.
  private(set) var enabledRetention: Bool?
  /// Whether `shell` runs commands: `enableShellFunction`.
  package private(set) var enablesShell = false
  /// The most memory that the process may hold, in GB: `maxMemSize`.
  package private(set) var memoryMax: Double?
  /// `spillThreshold` in bytes.
  package private(set) var spillThreshold: Int?
  /// `queryBlockRows`.
  private(set) var blockRows = RowBlocks.defaultBlockRows
  package private(set) var outboundHosts = OutboundHosts()
  /// The ODBC data sources that the sessions under `outboundHosts` may use.
  package private(set) var odbcSources: [String] = []
  /// The functions for `Callers.operators` that all users may call.
  private(set) var openFunctions: [String] = []
  /// Whether conversions to DECIMAL cut surplus digits: `decimalRoundingMode`; nil when it is not set.
  private var truncatesDecimals: Bool?
  /// The setting `executionMode`, or the option `--plain`; nil leaves the mode of the process as it is.
  package var executionMode: ExecutionMode?
  /// The setting `disabledShortcuts`.
  private var disabledShortcuts: [Shortcut] = []
  /// Names that may be misspelt, and settings that are not followed.
  package private(set) var warnings: [String] = []

  /// The names that Weir reads.
  private static let knownNames = SettingDeclaration.all.map(\.name)

  package init() {}

  /// Applies the settings that hold for the whole process.
  /// - Throws: `.value` when the process exceeds `maxMemSize` already.
  package func applyToProcess() throws {
    if let memoryMax { try MemoryLimit.set(gigabytes: memoryMax) }
    if let truncatesDecimals { DecimalScale.truncates = truncatesDecimals }
    if executionMode != nil || !disabledShortcuts.isEmpty {
      (executionMode ?? .current).apply(without: disabledShortcuts)
    }
  }

  /// - Throws: `.value` for an invalid line or value, with the line number.
  package init(_ text: String, path: String) throws {
    for (number, line) in DecodedText.lines(of: text).enumerated() {
      let content = Configuration.trimmed(line.prefix { $0 != "#" })
      guard !content.isEmpty else { continue }
      let place = "\(path):\(number + 1): "
      guard let sign = content.firstIndex(of: "=") else {
        throw KernelError.value(place + "`name=value` is expected, got `\(content)`")
      }
      let name = String(Configuration.trimmed(content[..<sign]))
      let value = String(Configuration.trimmed(content[content.index(after: sign)...]))
      values[name] = value
      func flag() throws -> Bool {
        if let isOn = Configuration.flag(value) { return isOn }
        throw KernelError.value(place + "\(name) is true or false, got `\(value)`")
      }
      if let warning = FixedSetting.warning(name, value) { warnings.append(place + warning) }
      switch name {
      case "newValuePartitionPolicy":
        guard let policy = NewValuePolicy(rawValue: value) else {
          throw KernelError.value(
            place
              + "newValuePartitionPolicy is \(NewValuePolicy.allCases.map(\.rawValue).joined(separator: ", ")), got `\(value)`"
          )
        }
        newValues = policy
      case "allowMissingPartitions": allowsMissingPartitions = try flag()
      case "localSite":
        let words = value.split(separator: ":", omittingEmptySubsequences: false)
        guard words.count == 3, !words.contains(""), let port = UInt16(words[1]), port > 0 else {
          throw KernelError.value(place + "localSite is `host:port:alias`, got `\(value)`")
        }
        localSite = (String(words[0]), Int(port), String(words[2]))
      case "nullAsMinValueForComparison": isNullLowest = try flag()
      case "portable": isPortable = try flag()
      case "warningsAsErrors": failsOnWarnings = try flag() || failsOnAllWarnings
      case "allWarningsAsErrors": failsOnWarnings = try flag() || failsOnWarnings
      case "disabledWarnings":
        let names: [String] = value.split(separator: ",").map { String(Configuration.trimmed($0)) }
        disabledWarnings = names.compactMap(Warning.init)
        for name in names where Warning(rawValue: name) == nil {
          warnings.append("\(place)there is no warning `\(name)`, so disabledWarnings ignores it")
        }
      case "enableNullSafeJoin": nullsJoin = try flag()
      case "strictTradingCalendars": hasStrictCalendars = try flag()
      case "verifyParquetChecksums": verifiesParquetChecksums = try flag()
      case "defaultEncoding":
        guard !value.isEmpty, !value.contains("/"), CharacterConverter(from: value, to: "UTF-8") != nil else {
          throw KernelError.value(place + "defaultEncoding is a name that `iconv -l` lists, got `\(value)`")
        }
      case "decimalRoundingMode":
        guard value == "round" || value == "trunc" else {
          throw KernelError.value(place + "decimalRoundingMode is round or trunc, got `\(value)`")
        }
        truncatesDecimals = value == "trunc"
      case "closeWaitSeconds":
        guard let seconds = Double(value), (0...1e9).contains(seconds) else {
          throw KernelError.value(place + "closeWaitSeconds is a number from 0 to 1e9, got `\(value)`")
        }
        closeWaitMilliseconds = Int(seconds * 1000)
      case "outboundHosts":
        guard let hosts = OutboundHosts(value) else {
          throw KernelError.value(place + "outboundHosts lists `host` or `host:port`, separated by commas")
        }
        outboundHosts = hosts
      case "odbcSources": odbcSources = value.split(separator: ",").map { String(Configuration.trimmed($0)) }
      case "openFunctions": openFunctions = value.split(separator: ",").map { String(Configuration.trimmed($0)) }
      case "ttlChangeOnWrite": _ = try flag()
      case "ttlUnit":
        guard Int(value) ?? 0 > 0 else {
          throw KernelError.value(place + "ttlUnit is a positive number of seconds, got `\(value)`")
        }
      case "queryBlockRows":
        guard let rows = Int32(value), rows > 0 else {
          throw KernelError.value(place + "queryBlockRows is a positive number of rows, got `\(value)`")
        }
        blockRows = Int(rows)
      case "executionMode":
        guard let mode = ExecutionMode(rawValue: value) else {
          throw KernelError.value(place + "executionMode is normal, plain or eager, got `\(value)`")
        }
        executionMode = mode
      case "disabledShortcuts":
        disabledShortcuts = try value.split(separator: ",").map(Configuration.trimmed).map { word in
          if let shortcut = Shortcut.allCases.first(where: { $0.name == word }) { return shortcut }
          let names = Shortcut.allCases.map(\.name).joined(separator: ", ")
          throw KernelError.value(place + "there is no shortcut `\(word)`; disabledShortcuts lists some of \(names)")
        }
      case "machineCode":
        guard MachineCodeScope(rawValue: value) != nil else {
          throw KernelError.value(place + "machineCode is off, local or all, got `\(value)`")
        }
      case "enableQueryPlanner": plansQueries = try flag()
      case "enableShellFunction": enablesShell = try flag()
      case "enableRetention": enabledRetention = try flag()
      case "logLevel":
        guard let level = ProcessLog.Level.allCases.first(where: { $0.name == value }) else {
          throw KernelError.value(
            place + "logLevel is \(ProcessLog.Level.allCases.map(\.name).joined(separator: ", ")), got `\(value)`")
        }
        logLevel = level
      case "maxMemSize", "maxSpillSize", "spillThreshold":
        guard let size = Double(value), size > 0 else {
          throw KernelError.value(place + "\(name) is a number of GB, got `\(value)`")
        }
        if name == "maxMemSize" { memoryMax = size }
        if name == "spillThreshold" { spillThreshold = bytes(of: name) }
      case _ where Configuration.knownNames.contains(name): continue
      default:
        guard let nearest = Suggestion.nearest(to: name, among: Configuration.knownNames) else { continue }
        warnings.append("\(place)`\(name)` is not known and has no effect; did you mean `\(nearest)`?")
      }
    }
  }

  /// Reads `true` and `false` in any case, `1` and `0`; nil for other text.
  package static func flag(_ text: String) -> Bool? { Bool(text.lowercased()) ?? ["1": true, "0": false][text] }

  private static func trimmed(_ text: Substring) -> Substring {
    let isBlank = { (character: Character) in character == " " || character == "\t" || character == "\r" }
    var text = text.drop(while: isBlank)
    while let last = text.last, isBlank(last) { text.removeLast() }
    return text
  }
}

extension Configuration {
  /// The bytes of a setting in GB; nil when it is not set.
  package func bytes(of name: String) -> Int? {
    values[name].flatMap { Double($0) }.map { Int(min($0, 1e9) * 1_073_741_824) }
  }

  /// - Throws: `.value` for what is no such number.
  package func number(_ name: String, default usual: Int, least: Int = 1) throws -> Int {
    guard let text = values[name] else { return usual }
    guard let number = Int(text), number >= least else {
      throw KernelError.value(
        "the configuration's \(name) must be a \(least > 0 ? "positive " : "")number, got `\(text)`")
    }
    return number
  }
}
