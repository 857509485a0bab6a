import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// A query as steps over partitions, for `weir.dask`. The client and each worker make the same plan from the same text.
/// The client gives Dask the graph of the steps, and the workers call them.
///
///     plan = planner(zones)("select sum(qty) from t group by sym", {t: emptyRows}, keys, isOrdered, limit, now)
///     steps, run, knowsColumns = plan
///     rows, offsets = run(step, partition, targetCount, inputs)
package final class DistributedPlan: @unchecked Sendable {
  // Unchecked: only the session that made a plan calls it.
  /// The result of a query.
  struct Planned {
    let step: DistributedStep
    let names: [String]
    /// See `QueryResult.comparedColumns`.
    var comparedColumns: Range<Int>?
  }

  /// A table that no worker has as a whole.
  enum Large {
    /// A Dask frame, by its columns.
    case frame(TableSnapshot)
    /// Files, whose path is the variable of this name.
    case files
    case query(Planned)
  }

  /// Whether the names and types of the result are known without rows.
  var knowsColumns = true
  /// Whether a query was planned over the guessed types of a subquery.
  var guessesTypes = false
  /// Whether a subquery of an expression is being planned, which may name the columns of a query around it.
  var isLifting = false
  /// The most bytes that go to one worker for a step that needs all its rows.
  let gatherLimit: Int
  private var steps: [DistributedStep] = []
  private var names: [String] = []
  private var variableCount = 0
  /// Keeps the text for the locations of errors.
  private let source: SourceText

  /// The function that gives a session the time zone of the client, and returns the function that makes plans.
  package static func planner() -> Cell {
    function("weir_client(zones)") { call in
      try call.session.useClientZone(try strings(call.vector(0)))
      return planMaker()
    }
  }

  /// The function that makes plans. With keys, the result is shuffled by these columns.
  private static func planMaker() -> Cell {
    function("weir_plan(query, names, tables, keys, isOrdered, gatherLimit, now)") { call in
      var tables: [String: Large] = [:]
      let values = try call.vector(2)
      for (index, name) in try strings(call.vector(1)).enumerated() {
        tables[name] = values.cell(at: index).table.map { .frame($0.snapshot) } ?? .files
      }
      let (keys, isOrdered) = (try strings(call.vector(3)), try call.bool(4, default: true))
      let plan = DistributedPlan(call.session.addSource(try call.string(0), name: "query"), try call.int(5))
      // All workers see the time of the client.
      call.session.fixedTime = try call[6].asInt64()
      return try call.session.withFrame { frame in
        try plan.make(tables, keys: keys, isOrdered: isOrdered, frame)
        return try plan.description()
      }
    }
  }

  private init(_ source: SourceText, _ gatherLimit: Int) {
    self.source = source
    self.gatherLimit = gatherLimit
  }

  private func make(_ tables: [String: Large], keys: [String], isOrdered: Bool, _ frame: Frame) throws {
    let read = UnitReader(frame.session).readSound(source)
    if let error = read.errors.first { throw error }
    let lowerer = Lowerer(session: frame.session)
    let statements = read.statements.map { lowerer.resolved($0, Scope(enclosing: nil, isTopLevel: true)) }
    if let error = lowerer.errors.first { throw error }
    guard statements.count == 1, case .select(let query)? = statements[0].expression?.kind, !query.isExec else {
      throw ScriptError(
        .syntax, "the query has to be one `select`", at: statements.first?.span ?? .none,
        hint: "functions and variables go into `script`")
    }
    let planned: Planned
    do { planned = try DistributedQuery.plan(query, tables, self, frame) } catch {
      var error = ScriptError(error, at: query.span)
      if guessesTypes, error.kind != .name, error.kind != .unsupported {
        error.hint = "the plan guesses the types of a subquery with your functions; run it first, and pass its frame"
      }
      throw error
    }
    guard keys.isEmpty || !planned.names.isEmpty else {
      throw ScriptError(.unsupported, "a function cannot get the rows of `pivot by`", at: query.span)
    }
    var last = planned.step
    names = planned.names
    if !keys.isEmpty {
      let columns = try keys.map { key in
        guard let column = QueryColumns(names: names).index(of: key) else {
          throw KernelError(.name, "the rows have no column `\(key)`")
        }
        return column
      }
      last = try last.dealt(by: keys.joined(separator: ", "), isNumbered: false, frame) { rows, _ in
        columns.map { rows.columns[$0] }
      }
    } else if isOrdered || !query.order.isEmpty {
      last = try last.ordered(frame)
    }
    if try last.shape.columns.contains(where: { try GuessedColumn.isOne($0) || $0.type == .any || $0.type == .void }) {
      knowsColumns = false
    }
    list(try last.kind == .map ? last : DistributedStep(.map, "", [last], frame) { $0.inputs[0] })
  }

  private func list(_ step: DistributedStep) {
    guard !steps.contains(where: { $0 === step }) else { return }
    step.inputs.forEach(list)
    steps.append(step)
  }

  /// A name for the result of a subquery, which no script can write.
  func newVariable() -> String {
    variableCount += 1
    return "subquery \(variableCount)"
  }

  // MARK: Calls

  private func description() throws -> Cell {
    let rows = AnyVector(capacity: steps.count)
    for step in steps {
      let inputs = step.inputs.compactMap { input in steps.firstIndex { $0 === input } }
      let row = AnyVector(capacity: 4)
      row.push(.string(step.kind.rawValue))
      row.push(.string(step.text))
      row.push(.vector(try Self.numbers(inputs)))
      row.push(.vector(try StringVector(step.details)))
      rows.push(.vector(row))
    }
    let result = AnyVector(capacity: 4)
    result.push(.vector(rows))
    result.push(Self.function("weir_step(step, partition, targetCount, inputs)") { try self.run($0) })
    result.push(.bool(knowsColumns))
    result.push(.table(Table(try shown(steps[steps.count - 1].shape))))
    return .vector(result)
  }

  /// The result under its names.
  private func shown(_ rows: PartitionTable) throws -> TableSnapshot {
    let columns = try PartitionTable(columns: rows.columns).encoded().columns
    return try TableSnapshot(names: rows.names ?? names, columns: columns)
  }

  private func run(_ call: borrowing Call) throws -> Cell {
    let (index, partition, targetCount) = (try call.int(0), try call.int(1), try call.int(2))
    guard steps.indices.contains(index) else { throw call.invalid(0, "there is no such step") }
    let (step, inputs) = (steps[index], try call.vector(3))
    guard inputs.count == (step.kind == .frame ? 1 : step.inputs.count) else { throw call.invalid(3, "wrong count") }
    let pieces = try (0..<inputs.count).map { input in
      guard let tables = inputs.cell(at: input).vector else { throw KernelError.type("an input has no tables") }
      return try (0..<tables.count).map { piece in
        let table = try QuerySource.snapshot(tables.cell(at: piece), at: .none)
        return try step.kind == .frame ? PartitionTable(columns: table.columns) : PartitionTable(decoding: table)
      }
    }
    let rows = try call.session.withFrame { try step.run(pieces, partition: partition, targetCount: targetCount, $0) }
    let result = AnyVector(capacity: 2)
    result.push(.table(Table(try index == steps.count - 1 ? shown(rows) : rows.encoded())))
    result.push(.vector(try Self.numbers(rows.offsets)))
    return .vector(result)
  }

  private static func function(_ signature: String, _ body: @escaping Builtin.Body) -> Cell {
    .function(BuiltinFunction(Builtin(signature, body: body)))
  }

  private static func strings(_ values: Vector) -> [String] { (0..<values.count).map { values.text(at: $0) } }

  private static func numbers(_ values: [Int]) throws -> Vector {
    try FixedVector.ofIntegers(.long, count: values.count) { Int64(values[$0]) }
  }
}
