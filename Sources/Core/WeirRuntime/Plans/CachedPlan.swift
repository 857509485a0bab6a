import Synchronization
import WeirSyntax
import WeirTables

/// The nodes of one statement in a `PlanCache`, with all that they depend on.
///
/// The nodes have the source locations of the text that they were made from, and variables for some of its literals.
/// A run gives the variables the values of its own text, and moves the locations of errors and warnings there.
final class CachedPlan {
  /// A fact about a name that no version number follows. It is looked up again before each run.
  enum Question {
    case isSeriesTable, isSchema, isCatalog, isStoredFunction
  }

  private struct Answer: Equatable {
    let question: Question
    let name: String
    let isTrue: Bool
  }

  private static let answersMax: Int = 32

  /// One of these two is set by the first run.
  var unit: PreparedUnit?
  var code: PreparedCode?
  /// For each `TextLiteral` of the text, whether a variable stands for it.
  private(set) var lifted: [Bool] = []
  /// Whether the statement is of a kind that may be kept.
  private(set) var isAdmitted: Bool = false
  /// The names of the variables for literals.
  private(set) var variables: [String] = []
  /// The text of the present run; nil between runs.
  private(set) var source: SourceText?
  /// The plan of the statement that runs this one.
  private var outer: CachedPlan?

  private let template: SourceText
  /// The lifted literals of `template`, and those of `source`. Before `admit`, `literals` has all of the text.
  private var templateSpans: [SourceSpan] = []
  private var literals: [TextLiteral] = []
  /// Helper threads may bind parts of a query. Nil once the nodes depend on something that cannot be looked up again.
  private let answers: Mutex<[Answer]?> = Mutex([])

  // The state of the session that decides how a text is read. The nodes check tables and privileges when they run.
  private let meanings: NameMeanings
  private let user: String
  private let database: String?
  private let catalog: String
  private let policy: SessionPolicy?
  private let switches: Int
  private let series: (any TimeSeriesStatements)?
  private let databaseChanges: Int?

  init(of source: SourceText, in session: SessionContext) {
    template = source
    user = session.user
    database = session.timeSeriesDatabase
    catalog = session.schemaCatalog
    policy = session.policy
    switches = Self.switches(of: session)
    series = session.timeSeries
    databaseChanges = series?.databaseChanges
    meanings = NameMeanings(TextLiteral.words(in: source), Scope(enclosing: nil, isTopLevel: true), session)
  }

  private static func switches(of session: SessionContext) -> Int {
    (session.prefersTimeSeries ? 1 : 0) | (session.showsHints ? 2 : 0) | (session.failsOnWarnings ? 4 : 0)
      | (session.state.pointee.propagatesNulls ? 8 : 0)
  }

  var isRepeatable: Bool { isAdmitted && answers.withLock { $0 != nil } }

  /// Whether a new parse would read the text in the same way.
  func isCurrent(in session: SessionContext) -> Bool {
    guard meanings.hold(in: session), databaseChanges == series?.databaseChanges, policy === session.policy,
      database == session.timeSeriesDatabase, catalog == session.schemaCatalog, user == session.user,
      switches == Self.switches(of: session), let answers = answers.withLock({ $0 })
    else { return false }
    return answers.isEmpty
      || session.asTask { answers.allSatisfy { session.lookUp($0.question, $0.name) == $0.isTrue } }
  }

  /// Keeps the plan from being run again.
  func discard() { answers.withLock { $0 = nil } }

  fileprivate func note(_ question: Question, _ name: String, isTrue: Bool) {
    let answer: Answer = Answer(question: question, name: name, isTrue: isTrue)
    answers.withLock { answers in
      if answers?.contains(answer) == false { answers?.append(answer) }
      // The session defines a stored function at its first use, and has a version number for it from then on.
      if answers?.count ?? 0 > Self.answersMax || question == .isStoredFunction && isTrue { answers = nil }
    }
  }

  /// Decides whether a new plan may be kept.
  /// - Returns: the statements to lower, in which `variables` stand for literals.
  func admit(_ statements: [Statement], _ scope: Scope, in session: SessionContext) -> [Statement] {
    guard statements.count == 1, statements[0].span.file == template.file else { return statements }
    var lifting: LiteralLifting = LiteralLifting(literals, scope, in: session)
    guard let statement = lifting.repeatable(statements[0]) else { return statements }
    isAdmitted = true
    lifted = lifting.lifted
    variables = lifted.indices.filter { lifted[$0] }.map(LiteralLifting.variable)
    keepLiftedLiterals()
    templateSpans = literals.map(\.span)
    return [statement]
  }

  // MARK: Running

  /// - Parameter literals: all of the text; may be empty if the plan has no variables.
  func begin(_ source: SourceText, _ literals: [TextLiteral], in session: SessionContext) {
    self.source = source
    self.literals = literals
    if isAdmitted { keepLiftedLiterals() }
    outer = exchange(&session.runningPlan, with: self)
  }

  func end(in session: SessionContext) {
    session.runningPlan = outer.take()
    source = nil
    literals = []
  }

  private func keepLiftedLiterals() {
    if variables.count < literals.count { literals = literals.indices.filter { lifted[$0] }.map { literals[$0] } }
  }

  /// Gives the values of the present text to the empty slots of `variables`.
  func bindLiterals(to slots: UnsafeMutablePointer<Cell>) throws {
    for index in variables.indices { slots[index] = try Lowerer.cell(literals[index].constant) }
  }

  /// The location in the text of a present run, for one in the nodes of this plan or of a plan that runs it.
  func relocated(_ span: SourceSpan) -> SourceSpan {
    guard span.file == template.file, span != .none, let source, span.file != SourceLibrary.noFile else {
      return outer?.relocated(span) ?? span
    }
    func moved(_ offset: UInt32) -> UInt32 {
      guard let index = templateSpans.lastIndex(where: { $0.end <= offset }) else { return offset }
      return offset - templateSpans[index].end + literals[index].span.end
    }
    return SourceSpan(start: moved(span.start), end: moved(span.end), file: source.file)
  }

  func relocated(_ error: any Error) -> any Error {
    func moved(_ error: ScriptError) -> ScriptError {
      var error: ScriptError = error
      error.span = relocated(error.span)
      for index in error.notes.indices { error.notes[index].span = relocated(error.notes[index].span) }
      error.calls.relocate(by: self)
      return error
    }
    if let unit = error as? UnitErrors { return UnitErrors(unit.errors.map(moved)) }
    return ScriptError(exactly: error).map(moved) ?? error
  }
}

extension SessionContext {
  /// Answers a question of the parser or the lowerer, and notes it for the plan that is being made.
  func answer(_ question: CachedPlan.Question, _ name: String) -> Bool {
    let isTrue: Bool = lookUp(question, name)
    runningPlan?.note(question, name, isTrue: isTrue)
    return isTrue
  }

  fileprivate func lookUp(_ question: CachedPlan.Question, _ name: String) -> Bool {
    switch question {
    case .isSeriesTable: return timeSeries?.hasTable(name, in: self) == true
    case .isSchema: do { return try databases.schemas.hasSchema(name) } catch { return false }
    // When the catalogs cannot be read, the statement fails with the reason.
    case .isCatalog: do { return try databases.schemas.exists(name) } catch { return true }
    case .isStoredFunction: return hasStoredFunction(named: name)
    }
  }

  /// Keeps the running statement out of the `PlanCache`, because its nodes depend on the columns of a table.
  package func discardPlan() { runningPlan?.discard() }

  /// The location that a user knows, for one in the nodes of a running statement.
  func relocated(_ span: SourceSpan) -> SourceSpan { runningPlan?.relocated(span) ?? span }
}
