import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// A query for one shape of its source: what its names mean, and how each clause is run.
///
/// Holds nothing of a run, neither rows nor values of variables, so that a query that calls itself shares it. A clause
/// is planned by the first run that comes to it: errors of names come in the order of the clauses.
package final class QueryPlan {
  package let statement: SelectStatement
  /// Of the function that the query stands in.
  let scope: Scope
  let columns: QueryColumns
  /// Conditions that choose partitions, and say nothing about single rows.
  let partitionChoices: [Expression]
  /// The clause that decides how the items are computed; nil when they are computed over all rows at once.
  package let grouping: GroupingClause?
  private(set) lazy var conditions = statement.conditions.map { PlannedExpression($0) }
  private(set) lazy var having = statement.having.map { PlannedExpression($0) }
  private(set) lazy var top = statement.top.map { PlannedExpression($0.count) }
  private(set) lazy var limit = statement.limit.map {
    (count: $0.count.map { PlannedExpression($0) }, offset: $0.offset.map { PlannedExpression($0) })
  }
  /// The items as they are written: for `update`, the values of its columns.
  private(set) lazy var writtenItems = statement.items.map { PlannedExpression($0.expression) }
  var items: [PlannedItem]?
  /// Nil for a query that a statement makes for its own work, as `update` does.
  fileprivate(set) var use: ResultUse?
  /// The keys of the grouping clauses.
  var keys: [GroupingKind: [PlannedKey]] = [:]
  /// The arguments of `interval`, which one of the keys may be.
  var interval: IntervalCall?
  /// Nil when the first item is no `roll`.
  var roll: RollCall??
  var groups: GroupPlan?
  var context: ContextPlan?
  var merging: MergePlan??
  var mergingOfParts: MergePlan??
  var sorting: SortPlan?
  var properties: ExpressionProperties?
  var independence: RowIndependence?
  var groupOrder: GroupOrder??
  /// Nil when the reader needs the rows of all ranks.
  private(set) var rankLimit: RankLimit?
  private var limited: QueryPlan?
  /// The conjuncts of the conditions, for the planner.
  package private(set) lazy var terms = ConditionTerms(statement.conditions, scope, columns)
  /// The terms of a decorrelated subquery, where the columns of the query around follow the own ones.
  private(set) lazy var termsJoiningOuter = ConditionTerms(statement.conditions, scope, columns.joiningOuter)
  /// The only condition, in the plan of a `JoinFilter`.
  var joinTerm: BoundTerm?
  var aggregateUse: AggregateUse??
  var resultColumns: ResultColumns??
  /// The plans for the clauses that the planner leaves, by their first condition and their items.
  fileprivate var remainders: [[Int]: QueryPlan] = [:]
  private var resultNames: (written: [String], unique: [String])?

  private var comparisons: ColumnConditions??
  private var knownKeyValues: KeyValues??

  /// For a row of the whole key of a table; see `KeyLookup`.
  var lookup: KeyLookup??
  /// For one partition after the other, where these share no group: what remains is done with all results.
  private(set) lazy var ofPartitions = QueryPlan(self) { statement in
    statement.order = []
    statement.isDistinct = false
    if statement.grouping.first?.kind == .group { (statement.top, statement.limit) = (nil, nil) }
  }
  /// For rows that the conditions have left already.
  private(set) lazy var ofFilteredRows: QueryPlan = {
    let plan = QueryPlan(self) { $0.conditions = [] }
    plan.appliedConditions = appliedConditions + statement.conditions
    return plan
  }()
  /// The conditions that the rows have passed before this plan runs. They still bound the windows of `interval`.
  private(set) var appliedConditions: [Expression] = []

  private let types: [ElementType]
  private let hidden: Set<Int>
  private let key: TableKey?
  private let isPartitioned: Bool
  /// Nil for a plan that runs once.
  private let meanings: NameMeanings?

  /// - Parameters:
  ///   - isPartitioned: the source is read by partition.
  ///   - meanings: of the words, for a plan that is kept.
  /// - Throws: `.syntax` for clauses that exclude each other, and for a column that is read as a function.
  init(
    _ statement: SelectStatement, for source: SourceRows, _ scope: Scope, isPartitioned: Bool = false,
    meanings: NameMeanings? = nil
  ) throws {
    var own = try statement.withFinerParameters(for: source, scope)
    var choices: [Expression] = []
    if isPartitioned { (choices, own.conditions) = PartitionCondition.split(own.conditions) }
    self.statement = own
    partitionChoices = choices
    self.scope = scope
    columns = source.queryColumns
    columns.results = statement.items.flatMap { $0.aliases.map(\.text) }
    columns.renamedTables = statement.source?.renamedTables ?? [:]
    types = source.columns.map(\.type)
    hidden = source.hidden
    key = source.key
    self.isPartitioned = isPartitioned
    self.meanings = meanings
    grouping = try QueryPlan.grouping(statement)
    try columns.refuseMinuses(in: statement)
  }

  /// The same for a part of the clauses.
  fileprivate init(_ whole: QueryPlan, _ change: (inout SelectStatement) -> Void) {
    var part = whole.statement
    change(&part)
    statement = part
    (partitionChoices, scope, columns, grouping) = (whole.partitionChoices, whole.scope, whole.columns, whole.grouping)
    (types, hidden, key, isPartitioned, meanings) = (
      whole.types, whole.hidden, whole.key, whole.isPartitioned, whole.meanings
    )
    items = whole.items
    use = whole.use
    rankLimit = whole.rankLimit
  }

  /// The plan for a reader that needs no rows of a greater rank.
  func limited(to limit: RankLimit?) -> QueryPlan {
    guard limit != rankLimit else { return self }
    if let limited, limited.rankLimit == limit { return limited }
    let made = QueryPlan(self) { _ in }
    made.rankLimit = limit
    limited = made
    return made
  }

  private static func grouping(_ statement: SelectStatement) throws -> GroupingClause? {
    for kind in [GroupingKind.pivot, .cumulativeGroup] {
      if let clause = statement.grouping.first(where: { $0.kind == kind }) { return clause }
    }
    guard statement.grouping.count <= 1 else {
      throw ScriptError(
        .syntax, "`group by` and `context by` cannot be combined in one query", at: statement.grouping[1].span)
    }
    return statement.grouping.first
  }

  /// Whether the source has the columns that this plan is for.
  func fits(_ source: SourceRows, isPartitioned: Bool) -> Bool {
    guard self.isPartitioned == isPartitioned, columns.names == source.names, key == source.key,
      types.count == source.columns.count,
      hidden == source.hidden, columns.qualifiers == source.qualifiers
    else { return false }
    for (index, column) in source.columns.enumerated() {
      guard types[index] == column.type, column.isFolderKey == columns.folderKeys.contains(index),
        column.keyLabel === columns.keyLabels[index]
      else { return false }
    }
    return true
  }

  /// The same for a table of which names and key are known, where types do not matter.
  func fits(_ names: [String], _ key: TableKey?) -> Bool { !isPartitioned && columns.names == names && self.key == key }

  /// Whether the words of the query mean what they meant when it was planned.
  func isCurrent(in session: SessionContext) -> Bool { meanings?.hold(in: session) ?? false }

  /// Nil when the conditions cannot be taken apart.
  func columnConditions(_ binder: @autoclosure () -> QueryBinder) -> ColumnConditions? {
    if let comparisons { return comparisons }
    let made = ColumnConditions(conditions, binder())
    comparisons = .some(made)
    return made
  }

  /// What the first columns of the table's key are compared with, when the conditions are `=` for each of these and
  /// nothing else; nil for other conditions.
  func keyValues(_ binder: @autoclosure () -> QueryBinder) -> KeyValues? {
    if let knownKeyValues { return knownKeyValues }
    let places = (key?.columns ?? []).compactMap(columns.index)
    let made = places.isEmpty ? nil : columnConditions(binder())?.values(ofKey: places).map { KeyValues($0) }
    knownKeyValues = .some(made)
    return made
  }

  /// Those values, when they are known and last while words change their meaning.
  var lastingKeyValues: [Node]? {
    if case .some(.some(let values)) = knownKeyValues, values.findNames { values.nodes } else { nil }
  }

  /// The names of the result's columns, each different from the others.
  func uniqueNames(_ written: [String]) -> [String] {
    if let resultNames, resultNames.written == written { return resultNames.unique }
    let unique = ColumnNames.unique(written)
    resultNames = (written, unique)
    return unique
  }
}

extension QueryExecution {
  /// The plan for rows that the first conditions have left.
  /// - Parameter items: the items to compute, by their index; nil for all.
  package func plan(conditionsFrom first: Int, items kept: [Int]?) throws -> QueryPlan {
    if first == 0, kept == nil { return plan }
    let key = [first] + (kept ?? [-1])
    if let known = plan.remainders[key] { return known }
    let made = QueryPlan(plan) { $0.conditions.removeFirst(first) }
    if let kept {
      let all = try items()
      made.items = kept.map { all[$0] }
    }
    plan.remainders[key] = made
    return made
  }
}

/// The plans of one statement, for the shapes that its source had last.
package final class QueryPlans {
  let statement: SelectStatement
  private let scope: Scope
  /// All words of the statement.
  private let names: Set<String>
  /// For a correlated subquery the row of the query around it.
  let outer: OuterRow?
  let subqueryResults = SubqueryResults()
  private var known: [QueryPlan] = []
  private var dayMatches: DayMatches = DayMatches()
  /// Checks each new plan of an `update` or `delete`; nil for a query.
  var changeGuard: ChangeGuard?
  /// Whether the items are results that the statement may name: those of `select` and `exec`.
  var namesResults = false
  var use: ResultUse = .script
  /// Nil unless the statement reads time-series tables through `with`.
  var operators: SeriesOperators?
  /// Whether the result is a table of such a statement, and gets an `InstantColumn` for each of its timestamps.
  var keepsInstants = false

  /// A function that is called with tables of several shapes in turn keeps a plan for each.
  private static let countMax = 4
  private lazy var needsRewrite: Bool = ConditionRewrite.isNeeded(for: statement)

  init(_ statement: SelectStatement, _ scope: Scope, names: Set<String>, outer: OuterRow? = nil) {
    self.statement = statement
    self.scope = scope
    self.names = names
    self.outer = outer
  }

  /// A hash of the local variables that the statement names, for a `RecordedRead`.
  func digestOfVariables(_ frame: Frame) -> UInt64 {
    names.reduce(0) { sum, name in
      guard let slot = scope.slot(of: name) else { return sum }
      return sum &+ RecordedRead.digest(frame.locals[slot]) &* (WriteMark.key(name) | 1)
    }
  }

  /// Finds the `DayMatches` of this run. It comes before `plan`.
  /// - Parameter columns: the timestamps that are partitioned by their dates.
  func findDayMatches(_ columns: [Int], of layout: SourceRows, _ frame: Frame) throws {
    let found: DayMatches = try DayMatches(
      statement.conditions, columns, of: layout, scope, frame, isChange: changeGuard != nil)
    guard changeGuard == nil else { return try found.refuse(in: frame.session) }
    if found.places != dayMatches.places { (dayMatches, known) = (found, []) }
  }

  /// Clears the matches of whole days, for a table without partitions.
  func forgetDayMatches() { if !dayMatches.places.isEmpty { (dayMatches, known) = (DayMatches(), []) } }

  /// The plans of a statement that is made from this one, and has no other words.
  func changed(_ change: (inout SelectStatement) -> Void) -> QueryPlans {
    var other = statement
    change(&other)
    let plans = QueryPlans(other, scope, names: names, outer: outer)
    plans.namesResults = namesResults
    plans.operators = operators
    return plans
  }

  /// - Parameter isPartitioned: the source is read by partition.
  package func plan(
    for source: SourceRows, _ session: SessionContext, isPartitioned: Bool = false
  ) throws -> QueryPlan {
    if let place = known.firstIndex(where: { $0.fits(source, isPartitioned: isPartitioned) }) {
      if known[place].isCurrent(in: session) { return known[place] }
      known.remove(at: place)
    }
    let meanings = NameMeanings(names, scope, session)
    var statement = statement
    statement.conditions = try dayMatches.applied(to: statement.conditions)
    if namesResults {
      let binder = QueryBinder(session: session, scope: scope, columns: source.queryColumns)
      statement = try ResultNames(binder, outer: outer).resolve(statement)
    }
    // An update would read `C0` and write a new column `col0`.
    if changeGuard == nil, names.contains(where: { $0.hasPrefix("col") && UInt($0.dropFirst(3)) != nil }) {
      let binder = QueryBinder(session: session, scope: scope, columns: source.queryColumns)
      statement = try ResultNames(binder, outer: outer).resolveMatrixColumns(statement)
    }
    if needsRewrite {
      let binder = QueryBinder(session: session, scope: scope, columns: source.queryColumns)
      binder.columns.outer = outer
      binder.columns.results = statement.items.flatMap { $0.aliases.map(\.text) }
      statement = try ConditionRewrite.apply(
        to: statement, binder, keepsNames: namesResults, propagatesNulls: operators != nil)
    }
    if let operators {
      let binder = QueryBinder(session: session, scope: scope, columns: source.queryColumns)
      if !source.instants.isEmpty {
        let mayAddColumns = namesResults && statement.setOperations.isEmpty && (keepsInstants || use == .script)
        statement = try InstantRewrite(operators: operators, binder: binder, source: source)
          .apply(to: statement, mayAddColumns: mayAddColumns, passesOn: keepsInstants)
      }
      statement = try SeriesOperatorRewrite.apply(
        operators, to: statement.withFinerParameters(for: source, scope), binder, isCorrelated: outer != nil)
    }
    let plan = try QueryPlan(statement, for: source, scope, isPartitioned: isPartitioned, meanings: meanings)
    try changeGuard?.checkNames(plan.columns, scope, session)
    let lowerer = Lowerer(session: session, module: scope.module)
    try lowerer.checkMistakes(in: statement, scope, plan.columns)
    let isVariable = { [scope] (name: String) in lowerer.isVariable(name, scope) }
    if changeGuard == nil, names.contains(where: { plan.columns.index(of: $0) != nil && isVariable($0) }) {
      try HiddenVariables(column: { plan.columns.index(of: $0) }, isVariable: isVariable)
        .refuse(in: statement.conditions, session)
    }
    plan.columns.outer = outer
    plan.columns.subqueryResults = subqueryResults
    if namesResults { plan.use = use }
    if outer != nil {
      try QueryBinder(session: session, scope: scope, columns: plan.columns).checkOuterAggregates(in: statement)
    }
    guard Shortcut.cachedPlans.isOn else { return plan }
    if known.count == QueryPlans.countMax { known.removeFirst() }
    known.append(plan)
    return plan
  }

  /// The plan for rows that an `update` or `delete` is about to change.
  func plan(changing source: SourceRows, _ frame: Frame, isPartitioned: Bool = false) throws -> QueryPlan {
    let plan = try plan(for: source, frame.session, isPartitioned: isPartitioned)
    try changeGuard?.checkNumbers(plan, source, frame)
    return plan
  }

  /// The partitions that the conditions leave.
  func partitions(of view: any PartitionView, name: String?, _ frame: Frame) throws -> [Int] {
    try PartitionPruning.partitions(view, try query(overShapeOf: view, name: name, frame))
  }

  /// The view without the blocks that the conditions exclude.
  func narrowed(_ view: any PartitionView, name: String?, _ frame: Frame) throws -> any PartitionView {
    let query: QueryExecution = try query(overShapeOf: view, name: name, frame)
    return try view.narrowed(by: try PartitionPruning.conjuncts(view, query).compactMap(\.test))
  }

  private func query(overShapeOf view: any PartitionView, name: String?, _ frame: Frame) throws -> QueryExecution {
    let source = SourceRows(view.shape, name: name)
    return QueryExecution(try plan(for: source, frame.session, isPartitioned: true), source, frame)
  }

  /// The partitions that the conditions would leave if the table had only the columns of this view. Conditions that
  /// name other columns are ignored.
  func guessPartitions(of view: any PartitionView, name: String?, _ frame: Frame) throws -> [Int] {
    let query: QueryExecution = try QueryExecution(statement, SourceRows(view.shape, name: name), frame, scope)
    let tests: [PartitionPruning.Test] = statement.conditions.flatMap(\.conjuncts)
      .flatMap { ColumnTests([$0], query.binder, frame)?.conjuncts ?? [] }.compactMap(\.test)
    let left: [Int] = try PartitionPruning.partitions(view, tests, frame.session)
    guard outer == nil, let pruning = KeyPruning(view, query) else { return left }
    return try pruning.narrow(left)
  }

  /// Whether the statement names only accepted columns of a table, apart from aliases and variables outside its items.
  func namesOnly(_ isAccepted: (_ column: Int) -> Bool, of shape: TableSnapshot, _ session: SessionContext) -> Bool {
    var all: NameCollector = NameCollector()
    all.visit(statement)
    var items: NameCollector = NameCollector()
    for item in statement.items { items.visit(item.expression) }
    let lowerer: Lowerer = Lowerer(session: session, module: scope.module)
    let aliases: [String] = statement.items.flatMap { $0.aliases.map(\.text) }
    return all.operandNames.union(all.members.map(\.column)).allSatisfy { name in
      shape.columnIndex(name).map(isAccepted)
        ?? (!items.names.contains(name) && (aliases.contains(name) || lowerer.isVariable(name, scope)))
    }
  }

  // MARK: Rows by key

  /// The look-up that gave the last answer.
  private var recent: KeyLookup?
  private var recentPlan: QueryPlan?

  /// The answer by the look-up that gave the last one; nil when that does not fit.
  /// - Parameter source: the value behind `from`.
  @inline(__always)
  func recentAnswer(in source: borrowing Cell, _ frame: Frame) throws -> Cell? {
    guard let recent, recent.findsNames || recentPlan?.isCurrent(in: frame.session) == true else { return nil }
    return try recent.element(of: source, frame)
  }

  /// The answer to a query for rows by key; nil when it has to be run in the general way.
  /// - Parameters:
  ///   - source: the value behind `from`.
  ///   - name: the name that may stand before its columns.
  func lookUp(in source: borrowing Cell, name: String?, _ frame: Frame) throws -> Cell? {
    guard let table = source.table ?? source.partitionedTable?.parts[0], table.kind.overwrites, let key = table.key
    else { return nil }
    let plan = try plan(for: table, key, name: name, frame)
    if plan.lookup == nil {
      let shape = try table.columnShape()
      plan.lookup = .some(try KeyLookup(QueryExecution(plan, SourceRows(shape, name: name), frame), shape))
    }
    guard let lookup = plan.lookup ?? nil else { return nil }
    recent = lookup
    recentPlan = plan
    return try lookup.element(of: source, frame) ?? lookup.rows(of: source, frame)
  }

  /// Calls `body` with the values of a whole key, in the order of its columns, when the conditions ask for one row by
  /// them.
  /// - Returns: nil when they do not, or a profile is to show how the row is found.
  func withKey<Result>(
    of table: Table, name: String?, _ frame: Frame, _ body: (UnsafePointer<Cell>, Int) throws -> Result?
  ) throws -> Result? {
    guard frame.session.profile == nil, !statement.conditions.isEmpty, Shortcut.keyLookups.isOn, let key = table.key
    else { return nil }
    guard let values = try keyValues(of: table, key, name: name, frame), values.count == key.columns.count else {
      return nil
    }
    let slab = try frame.state.pointee.push(values.count)
    var ready = 0
    defer {
      emptyCells(slab, count: ready)
      frame.state.pointee.pop(to: slab)
    }
    while ready < values.count {
      (slab + ready).initialize(to: try values[ready].eval(frame))
      ready += 1
    }
    return try body(slab, ready)
  }

  private func keyValues(of table: Table, _ key: TableKey, name: String?, _ frame: Frame) throws -> [Node]? {
    let names = table.columnNames
    if let lasting = known.first(where: { $0.fits(names, key) })?.lastingKeyValues { return lasting }
    let plan = try plan(for: table, key, name: name, frame)
    return plan.keyValues(QueryBinder(session: frame.session, scope: scope, columns: plan.columns))?.nodes
  }

  /// The plan for a table of which only the columns matter: after deletes by key, taking its rows takes time in
  /// proportion to them.
  private func plan(for table: Table, _ key: TableKey, name: String?, _ frame: Frame) throws -> QueryPlan {
    let names = table.columnNames
    if let plan = known.first(where: { $0.fits(names, key) }), plan.isCurrent(in: frame.session) { return plan }
    return try plan(for: SourceRows(try table.columnShape(), name: name), frame.session)
  }
}
