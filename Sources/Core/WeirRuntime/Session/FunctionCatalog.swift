import Synchronization
import WeirHost
import WeirStorage
import WeirSyntax
import WeirTables

/// The built-in functions by name. The creator of a session passes it in; the evaluator itself knows no built-in.
///
/// A function is created when a script first names it: parsing all signatures would take most of the time of a one-line
/// script.
package final class FunctionCatalog: Sendable {
  /// All declarations, in the order of the families.
  package let declarations: [Builtin]
  /// Documented functions without a declaration.
  package let unbuilt: UnbuiltNames
  let queries: @Sendable (Lowerer) -> any QueryLowering
  // The hooks of the extensions, each nil where none has it: see `ExtensionHook`.
  package let timeSeries: (@Sendable (SessionContext) -> any TimeSeriesStatements)?
  package let wideFeed: (@Sendable (String, SessionContext) throws -> Table?)?
  package let wideChanges: (@Sendable (String, SessionContext) throws -> (any NumberedChanges)?)?
  package let refusals: (@Sendable (Statement, SessionContext, _ readsTables: Bool) -> [ScriptError])?
  let copyCheck: (@Sendable (HomeCheck) throws -> Void)?
  let serverRules: (any ServerRules)?
  package let graphs: GraphHooks?
  let urls: (@Sendable (String, SessionContext) throws -> DataFile)?
  let files: (@Sendable (String, SessionContext) throws -> Cell)?
  /// Returns the text of `help` for a declaration; nil where the catalog has no texts.
  package let helpText: (@Sendable (Builtin) -> String)?
  /// What other languages call the functions; asked for by errors and `.search` only.
  private let foreign: @Sendable () -> [ForeignName]
  /// Whether DolphinDB's manual lacks a built-in; asked only when a script defines a function of its name.
  private let isUnlisted: @Sendable (String) -> Bool
  /// Whether DolphinDB's server lacks a built-in; asked only under the setting `portable`.
  package let isWeirOnly: @Sendable (String) -> Bool
  /// Where the declaration of a name or alias stands.
  private let positions: BuiltinIndex
  /// The functions made so far, by the position of their declaration.
  private let made: Mutex<[BuiltinFunction?]>
  /// The names by their small letters; empty until a query asks.
  private let spellings = Mutex<[String: String]>([:])
  /// The plug-ins of all extensions.
  package let plugIns: [PlugIn]

  package init(
    _ declarations: [Builtin], queries: @escaping @Sendable (Lowerer) -> any QueryLowering,
    unbuilt: UnbuiltNames = UnbuiltNames(),
    foreignNames: @escaping @Sendable () -> [ForeignName] = { [] },
    isUnlisted: @escaping @Sendable (String) -> Bool = { _ in false },
    isWeirOnly: @escaping @Sendable (String) -> Bool = { _ in false },
    hooks: [ExtensionHook] = [],
    helpText: (@Sendable (Builtin) -> String)? = nil
  ) {
    self.declarations = declarations
    self.queries = queries
    self.unbuilt = unbuilt
    urls = hooks.compactMap { if case .urls(let locate) = $0 { locate } else { nil } }.first
    files = hooks.compactMap { if case .files(let open) = $0 { open } else { nil } }.first
    timeSeries = hooks.compactMap { if case .timeSeries(let site) = $0 { site } else { nil } }.first
    wideChanges = hooks.compactMap { if case .wideChanges(let open) = $0 { open } else { nil } }.first
    wideFeed = hooks.compactMap { if case .wideFeed(let find) = $0 { find } else { nil } }.first
    refusals = hooks.compactMap { if case .refusals(let check) = $0 { check } else { nil } }.first
    copyCheck = hooks.compactMap { if case .copyCheck(let make) = $0 { make } else { nil } }.first
    serverRules = hooks.compactMap { if case .serverRules(let rules) = $0 { rules } else { nil } }.first
    graphs = hooks.compactMap { if case .graphs(let graphs) = $0 { graphs } else { nil } }.first
    plugIns = hooks.flatMap { if case .plugIns(let plugIns) = $0 { plugIns } else { [PlugIn]() } }
    Secrets.declare(plugIns)
    self.helpText = helpText
    self.isUnlisted = isUnlisted
    self.isWeirOnly = isWeirOnly
    foreign = foreignNames
    positions = BuiltinIndex(declarations)
    made = Mutex(Array(repeating: nil, count: declarations.count))
  }

  package func function(_ name: String) -> BuiltinFunction? {
    guard let position = positions[name] else { return nil }
    return made.withLock { made in
      if let known = made[position] { return known }
      let function = BuiltinFunction(declarations[position])
      made[position] = function
      return function
    }
  }

  /// The defined name of a function, ignoring case; nil when there is no such function.
  func name(inAnyCase name: String) -> String? {
    spellings.withLock { known in
      if known.isEmpty { known = Dictionary(names.map { ($0.lowercased(), $0) }, uniquingKeysWith: min) }
      return known[name.lowercased()]
    }
  }

  /// Whether the name is that of a built-in of DolphinDB's manual. No class can have it, and a function of a
  /// script gets a hint.
  func reserves(_ name: String) -> Bool { positions[name] != nil && !isUnlisted(name) }

  /// Whether the documentation has a function of this name.
  func documents(_ name: String) -> Bool { positions[name] != nil || unbuilt.contains(name) }

  package var names: [String] { positions.names }

  package var foreignNames: [ForeignName] { foreign() }

  /// A hint for a name from another language: the equivalent function here. `readCsv` counts as `read_csv`.
  /// - Parameter standsAlone: the name may be that of a column.
  package func foreignHint(_ name: String, standsAlone: Bool = false) -> String? {
    let lowered = name.lowercased()
    let names = foreignNames
    let known =
      names.first { $0.names.contains(lowered) }
      ?? names.first { $0.names.contains { $0.filter { $0 != "_" } == lowered } }
    guard let known, known.standsAlone || !standsAlone else { return nil }
    return "in Weir, write " + known.calls.map { "`\($0)`" }.joined(separator: " or ")
  }
}
