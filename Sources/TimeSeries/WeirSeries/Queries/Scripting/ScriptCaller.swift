import WeirRuntime
import WeirSyntax
import WeirTables

/// Calls functions of the script language for a statement, or for a stream that outlives it.
final class ScriptCaller {
  /// What a call gives.
  struct Shape: Equatable {
    var type: DataType
    /// One value for all rows, as an aggregate gives.
    var isSingle: Bool
  }

  /// The session that the functions run in.
  private enum Home {
    /// That of the statement.
    case statement(SessionContext)
    /// One of a stream or view.
    case stream(StreamSession)
  }

  private let home: Home
  /// The session of the running statement; nil in a stream or view.
  var statementSession: SessionContext? { if case .statement(let session) = home { session } else { nil } }
  /// Whether the rows are those of a stream, whose columns have their types from the beginning, and whose rows come in
  /// batches of any size.
  let isLasting: Bool
  /// What calls give, by a trial without rows or by what they gave.
  private var shapes: [String: Shape] = [:]
  /// Why a trial had to end: it is not tried again.
  private var failures: [String: any Error] = [:]
  private var learned: Set<String> = []
  private var hasLearned = false
  /// Whether script code has run, or a call of it has been bound.
  var isUsed: Bool { hasRun || hasCalls }
  private var hasRun = false
  /// Nil except for a stream.
  private var bindings: BindingResults?
  /// Nil except for a query that a stream runs for an event.
  var event: EventScope?
  /// The results of the stream that the statement belongs to, also for its query of one event.
  private var streamResults: BindingResults?
  private(set) lazy var callNames = bindings?.names ?? CallNames()

  init(_ session: SessionContext) { (home, isLasting) = (.statement(session), false) }

  /// For a stream, with the functions that `author` has now.
  init(streamOf author: SessionContext, _ bindings: BindingResults?) {
    (home, isLasting, self.bindings) = (.stream(StreamSession(author)), true, bindings)
    streamResults = bindings
  }

  /// For a query that a stream runs: each run is a statement of its own.
  init(queryOf stream: ScriptCaller) {
    (home, isLasting) = (stream.home, false)
    streamResults = stream.streamResults
  }

  /// For one run of a view's query, in a session of its own: several sessions may read the view at once.
  init(viewOf view: ScriptCaller) {
    isLasting = false
    if case .stream(let session) = view.home { home = .stream(StreamSession(like: session)) } else { home = view.home }
  }

  /// Whether an expression with a function of the script language has been bound.
  var hasCalls: Bool { !shapes.isEmpty }
  /// Whether a bound call is not known to be immutable and row-wise.
  var needsWholeColumns = false

  var session: SessionContext {
    get throws {
      switch home {
      case .statement(let session): session
      case .stream(let session): try session.opened()
      }
    }
  }

  func call(_ function: Function, _ arguments: ArgumentList) throws -> Cell {
    try run { session in try session.call(function, arguments.base, count: arguments.count) }
  }

  /// Runs something of the script.
  func run(_ body: (SessionContext) throws -> Cell) throws -> Cell {
    hasRun = true
    switch home {
    case .statement(let session): return try session.principal.acting { try body(session) }
    case .stream(let stream): return try stream.run { session in try session.principal.acting { try body(session) } }
    }
  }

  /// The name by which the type and the value of a call are remembered.
  func name(of call: Expression) -> String { callNames.name(of: call) }

  /// Records that the release which stored the stream took an expression for another one.
  func noteCollision(of expression: Expression) {
    guard let streamResults, streamResults.collision == nil else { return }
    streamResults.collision = TreePrinter.metacode.text(expression)
  }

  /// Runs script code whose value becomes a part of the plan. A stream stores that value.
  func trial(_ key: @autoclosure () -> String, _ body: () throws -> Cell?) throws -> Cell? {
    guard let bindings, bindings.isBinding else { return try body() }
    return try bindings.value(of: key(), body)
  }

  /// `trial` for code that has a value or throws.
  func constant(_ key: @autoclosure () -> String, _ body: () throws -> Cell) throws -> Cell {
    guard let value = try trial(key(), { try body() }) else { return try body() }
    return value
  }

  func shape(of call: String, trial: () throws -> Shape) throws -> Shape {
    if let known = shapes[call] { return known }
    if let failure = failures[call] { throw failure }
    do {
      let shape = try trial()
      shapes[call] = shape
      return shape
    } catch {
      failures[call] = error
      throw error
    }
  }

  /// Takes note of what a call has given other than its trial.
  /// - Throws: an error that `whileLearning` catches, once for each call.
  func learn(_ shape: Shape, of call: String, _ text: String) throws {
    guard !isLasting, learned.insert(call).inserted else { return }
    shapes[call] = shape
    hasLearned = true
    throw KernelError.type("`\(text)` gives \(shape.type.name)")
  }

  /// Runs a query, and again where a call has given another type than was thought.
  func whileLearning<Value>(_ body: () throws -> Value) throws -> Value {
    while true {
      do { return try body() } catch {
        guard hasLearned else { throw error }
        hasLearned = false
      }
    }
  }
}

/// The session in which a stream or view calls functions, on the thread of the statement that lets it run.
private final class StreamSession {
  private let definitions: Definitions
  private let database: String?
  private let make: () -> SessionContext
  private var session: SessionContext?
  private unowned let site: any QuerySite

  init(_ author: SessionContext) {
    (definitions, database) = (Definitions(of: author), author.timeSeriesDatabase)
    site = author.querySite
    let (factory, output) = (SessionFactory(forCodeStoredBy: author), author.output)
    let zone = site.zone(of: author)
    let legacy = author.legacy.ofSubqueries
    make = { [unowned site = author.site] in
      let session = factory.makeSession(at: site, output: output)
      session.zone.set(zone)
      session.legacy = legacy
      session.ignoresPortability = true
      session.tolerateWarnings()
      return session
    }
  }

  init(like other: StreamSession) {
    (definitions, database, make, site) = (other.definitions, other.database, other.make, other.site)
  }

  /// Runs something that ends with the statement which lets the stream run.
  func run(_ body: (SessionContext) throws -> Cell) throws -> Cell {
    let session = try opened()
    func call() throws -> Cell {
      try SessionZone.ofTask.withValue(session.zone) { try site.whileCalling { try body(session) } }
    }
    guard let running = SessionContext.ofTask.value, running !== session else { return try call() }
    return try running.cancellation.whileFollowed(by: session.cancellation) {
      defer { session.cancellation.reset() }
      return try call()
    }
  }

  /// Made when the first function is called.
  /// - Throws: `ScriptError` when a module of the author cannot be taken along.
  func opened() throws -> SessionContext {
    if let session {
      session.measureStack()
      return session
    }
    let session = make()
    session.measureStack()
    session.timeSeriesDatabase = database
    try session.receive(definitions)
    self.session = session
    return session
  }
}
