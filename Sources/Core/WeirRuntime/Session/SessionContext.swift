import Synchronization
import WeirHost
import WeirSyntax
import WeirTables

/// The state of a session: variables, functions, output and cancellation. Used by one thread at a time; only
/// `cancellation` is thread-safe.
package final class SessionContext: TableReader {
  /// The rules for files, hosts, logins and the process; nil for a local session.
  package var policy: SessionPolicy? { didSet { principal.identity.isRemote = policy != nil } }
  /// Whether `policy` holds only while a function of another session runs.
  var hasFunctionPolicy = false
  /// The connection that the session serves, or that started it; nil for a local session.
  package internal(set) var peer: RemotePeer?
  /// The first texts of a client's running request. Busy sessions beside it would push them out of `sources`.
  package var requestSources: [SourceText] = []
  package let catalog: FunctionCatalog
  package let output: any OutputSink
  /// The channel of the person whom the session works for.
  package internal(set) var notices = NoticeChannel()
  package let cancellation: Cancellation
  package let globals = GlobalVariables()
  /// The loaded modules and their search directories.
  package let modules = ModuleLibrary()
  /// The methods that some class has.
  var runsPartitionFunction: Bool = false
  package internal(set) var methodNames: Set<String> = []
  /// Functions and classes that scripts defined, by name.
  package var functions: [String: Function] = [:] {
    didSet { (functionChanges, functionSpellings) = (functionChanges &+ 1, nil) }
  }
  /// The names of `functions` by their small letters; nil until a query asks.
  var functionSpellings: [String: String]?
  private var functionChanges = 0
  /// Grows when a word may have come to mean another function.
  var definitionChanges: Int { functionChanges &+ modules.importChanges &+ methodNames.count }
  /// What annotations such as `@testing: case="x"` gave, as `testing_case`.
  var annotations: [String: EmbeddedValue] = [:]
  /// The test case that the last annotation named, until an assertion of it fails.
  var testCase: String?
  /// While unit tests run, the result of the present case so far; else nil, and a failed assertion ends the script.
  var runningCase: TestCaseResult?
  /// Seeded from the host; `setRandomSeed` seeds it again.
  package var random: SeededRandom
  /// Whether the script has called `setRandomSeed`. Otherwise each round of a pipeline seeds the session.
  package var hasChosenSeed = false
  /// The source texts of all sessions of the process.
  package var sources: SourceLibrary { site.sources }
  /// The name of the first text that ran in this session: the script given to the command.
  package internal(set) var scriptName: String?
  /// The time-series database that `use` has named.
  package var timeSeriesDatabase: String?
  /// Whether statements are read as with a time-series database in use, also without one: for TDengine's clients.
  package var prefersTimeSeries = false
  /// The former meanings of the stored code that the session binds or runs.
  package var legacy = LegacyRules.current
  /// Set in a session that runs stored code or Weir's own scripts, to which the setting `portable` does not apply.
  package var ignoresPortability = false
  /// Whether statements are refused that the vendor's server would refuse.
  package var isPortable: Bool { site.settings.configuration.isPortable && !ignoresPortability }
  /// The zone of the times that are made of instants. The helpers of a statement share it.
  package var zone: SessionZone
  /// Counts the lowered time-series statements that take the `ExactForm` of a parameter.
  package let exactStatementCount: Atomic<Int> = Atomic(0)
  /// On a worker of Dask: the zone of the client's process, which replaces that of this process.
  var clientZone: TimeZone?
  /// The catalog whose databases are found by their schemas alone; empty for none.
  package var schemaCatalog = ""
  /// The user whose rights apply to the work of this session.
  package let principal: Principal
  /// The `EngineNamespace` of the monitor that runs in this session; nil in all other sessions.
  package var engineScope: AnyObject?
  /// Identifies the session within its site.
  package let number: Int
  /// The command-line arguments of the script: `args`.
  package var scriptArguments: [String] = []
  /// How the last query accessed its rows; set only while `explainAccess` asks for it.
  package var access: AccessReport?
  /// The profile of the running queries; nil when none was requested.
  package var profile: QueryProfile?
  /// The number of rows that the last statement added, removed or matched.
  package var matchedRowCount = 0
  /// The probes of the site's debugger, profiler or coverage; nil without such a tool.
  package let probes: ScriptProbes?
  /// The topic and the rows that a handler is working on in this session; nil while no debugger is on.
  package var batch: (topic: String, rows: EmbeddedValue)?
  /// What calls and loops look at.
  package let state: UnsafeMutablePointer<ExecutionState>
  /// The shared objects of the site.
  package var shared: SharedObjects { site.shared }
  /// The pinned shared objects of this session.
  package private(set) lazy var leases = SharedLeases(site.shared)
  /// The `changeCount` of the leases at the last `checkHeldTables`; -1 after a change of the user.
  var checkedShareCount = -1
  /// Readers for built-ins that look up a column by key, one row per call.
  package let pointReaders = PointReaders()
  /// The site: state that several sessions share.
  package let site: Site
  /// Those that functions beside this session change, or beside the one that it works for.
  private(set) var exchangedVectors: ExchangedVectors
  private var ownsVectors = true
  /// The job that runs in this session, or for which the session works.
  package internal(set) var job: Job?
  /// Owns the rows that statements of this session append to streams.
  package let rowOrigin = RowOrigin()
  /// Whether `withoutUserFunctions` has refused a call.
  var hasRefusedCall = false
  let givenWarnings = GivenWarnings()
  /// By the definitions of received functions: the built-ins that they call, and that a later function has hidden.
  var keptBuiltins: [SourceSpan: [String]] = [:]
  let lossReceiver: LossReceiver
  /// The outermost running text: a script, an entry at the prompt, or a request.
  var entry: SourceText?
  let plans: PlanCache = PlanCache()
  /// The innermost plan of `plans` that is running or being made.
  var runningPlan: CachedPlan?
  /// Whether the session gives hints about the texts that it runs, as the prompt does.
  package var showsHints: Bool = false
  /// See `tolerateWarnings`.
  var isTolerant: Bool = false
  /// See `OverflowReview.condition`.
  var undecidedRows: [Bool] = []
  /// Whether the host program removes the home, although it has named it.
  package var hasTemporaryHome: Bool = false
  /// Whether `create table t (…)` stores its table. See `storeTables`.
  package internal(set) var storesTables: Bool = false
  /// Whether the running statement reads rows that its user may only have the right to change.
  package var changesRows = false
  /// An option of the command among `scriptArguments`, until the script is seen to read them.
  package var unreadOption: String?
  package internal(set) var caughtErrors = CaughtErrors()
  /// Functions sent along with a function from another session, and not named by any script here yet.
  var received: [String: FunctionDefinition] = [:]
  /// The same for classes.
  var receivedClasses: [String: ClassDefinition] = [:]
  /// The locations of received functions and classes that were named since.
  var arrivals: [String: SourceSpan] = [:]

  /// Sessions for the threads of `peach` and `ploop`, from the first such call on.
  var workers: [ParallelWorker] = []
  /// Whether calls may be shared out to several threads: not in a session that is one of those.
  var canSpread = true
  /// Whether a function that came from another session could not be lowered here.
  var hasFailedDefinitions = false
  /// The innermost query that runs in memory and may still go in parts.
  package var queryAttempt: AnyObject?
  /// The innermost running statement that opens several tables.
  package internal(set) var statement: StatementScope?
  /// The innermost running read that a pipeline records.
  var read: RecordedRead?
  /// The URL of the innermost `holdingFile`, with the rules under which it was opened.
  var heldFile: (name: String, isRemote: Bool, file: DataFile)?
  /// Whether `loadText` reads for a query or for the console, where invalid bytes are an error.
  package var refusesInvalidBytes: Bool = false
  /// The columns of files that the running query reads with wider types.
  package let widenedColumns: WidenedColumns = WidenedColumns()
  /// Nil unless a statement runs in parts.
  var memberIndexes: MemberIndexes?
  /// The local time that `now` and `today` return, in nanoseconds; nil for that of the clock.
  package var fixedTime: Int64?

  /// A session on a new site.
  package convenience init(host: Host, catalog: FunctionCatalog, output: any OutputSink) {
    self.init(at: Site(on: host), catalog: catalog, output: output)
  }

  /// For `SessionFactory`, which all sessions come from.
  package init(
    at site: Site, catalog: FunctionCatalog, output: any OutputSink, cancellation: Cancellation = Cancellation()
  ) {
    self.catalog = catalog
    self.output = output
    self.cancellation = cancellation
    self.site = site
    zone = site.makeZone(SessionZone.State())
    probes = site.settings.probes
    principal = Principal(Identity(), judgedBy: site.users)
    number = site.makeSessionNumber()
    random = site.host.entropy.makeRandom(for: "session")
    exchangedVectors = ExchangedVectors(cancellation)
    MemoryWatch.begin()
    state = .allocate(capacity: 1)
    lossReceiver = LossReceiver { [state] in
      try state.pointee.session.takeUnretainedValue().report($0, at: state.pointee.callSpan)
    }
    state.initialize(to: ExecutionState(session: self, cancellation: cancellation))
    lossReceiver.showsValues = { [state] in state.pointee.session.takeUnretainedValue().showsValuesInWarnings }
    state.pointee.propagatesNulls = !site.settings.configuration.isNullLowest
    state.pointee.failsOnWarnings = site.settings.configuration.failsOnWarnings
    state.pointee.blockRows = site.settings.configuration.blockRows
  }

  /// Makes a new session a part of the job of `parent`.
  func work(for parent: SessionContext) {
    job = parent.job
    (exchangedVectors, ownsVectors) = (parent.exchangedVectors, false)
  }

  /// Takes over what functions beside this session have made of its vectors.
  package func synchronizeVectors() { exchangedVectors.synchronize(isOwner: ownsVectors) }

  /// Removes the variables, the functions and the helper sessions, which may refer back to this session.
  package func forgetDefinitions() {
    forgetPlans()
    functions = [:]
    globals.forgetAll()
    annotations = [:]
    workers = []
  }

  /// Empties the cache of plans, whose nodes may refer to the objects of the site.
  package func forgetPlans() { plans.removeAll() }

  deinit {
    state.pointee.deallocate()
    state.deallocate()
  }

  /// Finds a function by name: a function of a module in use or of the script, else a built-in. `a::b::f` is a function
  /// of the module `a::b`.
  package func function(named name: String) -> Function? {
    // See `Name.key`.
    if name.hasPrefix("::") { return function(named: String(name.dropFirst(2))) }
    for module in modules.imported { if let function = module.functions[name] { return function } }
    return functions[name] ?? moduleFunction(name) ?? receivedFunction(named: name) ?? builtinOrOlderView(named: name)
      ?? storedFunction(named: name) ?? catalog.unbuilt.function(name)
  }

  /// A value where only a function can stand: a shared object then means the built-in that its name hides.
  func function(meantBy value: borrowing Cell) -> Function? {
    if let function = value.function { return function }
    return shared.name(of: value).flatMap { catalog.function($0) }
  }

  /// The names of functions that can be called without a module's name.
  package var functionNames: [String] {
    modules.imported.flatMap { $0.functions.keys } + functions.keys + catalog.names
  }

  /// The functions of scripts and modules, the latter with the names of their modules.
  package var definedFunctionNames: [String] {
    modules.all.flatMap { module in module.functions.keys.map(module.qualified) } + functions.keys + catalog.names
  }

  private func moduleFunction(_ name: String) -> Function? {
    guard name.utf8.contains(UInt8(ascii: ":")) else { return nil }
    let words = name.split(separator: ":", omittingEmptySubsequences: true)
    guard words.count > 1, let plain = words.last else { return nil }
    return knownModule(words.dropLast().joined(separator: "::"))?.functions[String(plain)]
  }

  /// Calls `function` with arguments in the order of its parameters; for built-ins such as `each`.
  /// - Throws: `.arguments` for too few or too many arguments.
  package func call(_ function: Function, _ arguments: UnsafeMutablePointer<Cell>, count: Int) throws -> Cell {
    try checkArgumentCount(function, arguments, count)
    try state.pointee.check()
    return try function.invoke(Call(arguments, count: count, state: state, function: function))
  }

  /// - Throws: `.arguments` for too many arguments, or when a required one is omitted.
  @inline(__always)
  package func checkArgumentCount(_ function: Function, _ arguments: UnsafeMutablePointer<Cell>, _ count: Int) throws {
    guard function.parameters.accept(arguments, count) else { throw argumentError(function, arguments, count) }
  }

  /// The error for arguments that `accept` refuses. Its hint names a required parameter that the call skips.
  @inline(never)
  func argumentError(_ function: Function, _ arguments: UnsafeMutablePointer<Cell>, _ count: Int) -> KernelError {
    let error: KernelError = argumentCountError(function, count)
    for (index, parameter) in function.parameters.list.prefix(count).enumerated()
    where !parameter.isOptional && !parameter.isVariadic && arguments[index].isMissing {
      var hint: String = "`\(parameter.name)` is missing: pass it as `\(parameter.name)=…`"
      if let first = function.parameters.list.first, first.isOptional, !arguments[0].isMissing {
        hint += ", since the first argument is `\(first.name)`"
      }
      return error.hinting(hint + (error.hint.map { "; " + $0 } ?? ""))
    }
    return error
  }

  /// The same when no argument is omitted.
  package func checkArgumentCount(_ function: Function, _ count: Int) throws {
    let parameters = function.parameters
    if count < parameters.required || parameters.most.map({ count > $0 }) == true {
      throw argumentCountError(function, count)
    }
  }

  package func argumentCountError(_ function: Function, _ count: Int) -> KernelError {
    let parameters = function.parameters.withoutImplicit
    let count = count - function.parameters.implicit
    if let name = parameters.missingLater(count) {
      return .arguments("The function \(function.name) needs `\(name)`, which is missing")
    }
    let expected =
      switch parameters.most {
      case nil: "at least \(parameters.required)"
      case parameters.required: "\(parameters.required)"
      case let most?: "\(parameters.required) to \(most)"
      }
    let hint = parameters.most.map { count > $0 } == true ? catalog.foreignHint(function.name) : nil
    return KernelError(
      .arguments, "The function \(function.name) expects \(expected) argument(s), got \(count)",
      hint: hint ?? ParameterHints.usage(of: function))
  }

  /// The kernel operation that a script's operator means under the setting `nullAsMinValueForComparison`.
  package func configured(_ operation: BinaryOperation) -> BinaryOperation {
    state.pointee.propagatesNulls ? operation.propagatingNulls : operation
  }

  /// Finds out how far the stack of this thread reaches; called before anything runs on it.
  package func measureStack() {
    state.pointee.stackLimit = NestingLimit.stackLimit
    if let probes { attach(probes) }
  }

  /// The object shared under `name`.
  /// - Throws: `.name` when there is none.
  /// - Parameter place: that of the statement that asks.
  func lookUpShared(_ name: String, _ place: inout LeasePlace, at span: SourceSpan) throws -> Cell {
    var value: Cell?
    place.lease(of: name, in: self)._withUnsafeGuaranteedRef { value = $0.value() }
    if let value {
      if AccessGate.isActive { do { try value.requireUsable() } catch { throw ScriptError(error, at: span) } }
      return value
    }
    if let function = catalog.unbuilt.function(name) { return .function(function) }
    let known = globals.definedNames + shared.names + functions.keys + catalog.names
    throw ScriptError.unknownName(name, at: span, hint: hint(for: name, among: known))
  }

  /// What may be meant by a name that nothing has.
  /// - Parameters:
  ///   - known: the names that it could be a slip of.
  ///   - standsAlone: it may be that of a column.
  package func hint(for name: String, among known: [String], standsAlone: Bool = false) -> String? {
    let guess =
      site.network?.hint(forUnknownName: name) ?? catalog.foreignHint(name, standsAlone: standsAlone)
      ?? Suggestion.nearest(to: name, among: known).map { "did you mean `\($0)`?" }
    return unreadableNamesHint.map { $0 + (guess.map { "; " + $0 } ?? "") } ?? guess
  }

  /// What may be meant by `x.name` where `x` has no such member.
  /// - Parameter span: that of `x`.
  func hint(for name: String, asMemberOf value: borrowing Cell, at span: SourceSpan) -> String? {
    if let column = Suggestion.nearest(to: name, among: value.table?.memorySnapshot.names ?? []) {
      return "did you mean `\(column)`?"
    }
    let isFunction: Bool = functions[name] != nil || catalog.function(name) != nil
    let call: String? =
      isFunction ? "`\(name)` is a function: write `\(name)(\(text(of: span)))`" : catalog.foreignHint(name)
    guard let columns = value.table?.memorySnapshot.columnsHint else { return call }
    return columns + (call.map { "; if no column is meant, " + $0 } ?? "")
  }

  /// - Throws: `.value` when a shared object is in use.
  func checkRemoval(of name: String) throws {
    try shared.require(.drop, to: name)
    try checkReplication(of: name)
    try site.services.checkRemoval(of: name)
  }

  /// - Throws: `.value` for a table that other nodes have, too.
  func checkReplication(of name: String) throws {
    guard shared.value(name)?.table?.isReplicated != true else {
      throw KernelError.value("Only dropStreamTable removes the HA stream table \(name), on all nodes.")
    }
  }

  /// Removes a shared object for all sessions.
  /// - Returns: whether it existed.
  /// - Throws: `.value` when it is in use.
  @discardableResult
  package func removeShared(_ name: String) throws -> Bool {
    try checkRemoval(of: name)
    defer { leases.end() }
    guard shared.remove(name) else { return false }
    site.users.endProtection(ofSharedTable: name)
    site.services.didRemove(name)
    return true
  }

  /// - Throws: `.interrupted` when the statement was asked to stop, `.memory` when hardly any memory is left.
  @inline(__always)
  package func checkCancellation() throws { try state.pointee.checkCancellation() }

  /// - Throws: only `.interrupted`, so that it may follow a commit.
  package func checkStopRequest() throws { try state.pointee.checkStopRequest() }
}
