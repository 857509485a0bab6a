import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

/// The function of `map`, `udfEngine` or `sink`, in a session of its own.
final class ScriptStep: BatchFunction {
  private let session: SessionContext
  private let function: Function
  private let variables: GraphVariables
  /// The keys of the engine's own variables, which the function gets before the rows.
  private let ownKeys: [String]
  /// The round of the last call. Further calls in that round go on with its random numbers.
  private var seededRound: Int?
  /// Whether a later step needs the result.
  var isResultUsed: Bool = true
  /// The names of the columns that later steps expect. A result that has them in another order is rearranged.
  var resultNames: [String] = []
  /// Nil in a graph without variables.
  var undo: VariableUndo?
  var orderRepair: OrderRepair?
  /// One for each receiver that converts the results.
  var checks: [ResultCheck] = []
  private var rowwise: RowwiseFunction?

  init(_ engine: String, _ values: StepValues, _ variables: GraphVariables, in author: SessionContext) throws {
    guard let given = (values["func"] ?? values["name"])?.cell.function else {
      throw KernelError.type("`func` must be a function")
    }
    session = SessionFactory.helper(of: author, output: author.output)
    function = try PortableCall(sharing: given, of: author).makeFunction(in: session)
    self.variables = variables
    ownKeys = try values.strings("variableNames").map { Self.key(of: $0, in: engine) }
    let first: Vector? = values["initialValues"]?.cell.vector
    guard ownKeys.count == first?.count ?? 0 else {
      throw KernelError.value("`initialValues` must have one value for each of `variableNames`")
    }
    try author.checkArgumentCount(function, ownKeys.count + 1)
    for (index, key) in ownKeys.enumerated() {
      if let first { try variables.declare(key, EmbeddedValue(first.cell(at: index)), in: author) }
    }
  }

  static func key(of variable: String, in engine: String) -> String { engine + "." + variable }

  /// Finds out whether the function may get single rows together.
  func prepareJoining(of rows: TableSnapshot) {
    if ownKeys.isEmpty { rowwise = session.enterFromOutside { RowwiseFunction(function, over: rows, in: session) } }
  }

  var isRowwise: Bool { rowwise != nil }

  func sourceRows(of resultCount: Int, in rows: TableSnapshot) throws -> [Int] {
    try rowwise?.sourceRows(of: resultCount, in: rows, session) ?? []
  }

  /// - Returns: nil if the function returns nothing.
  func call(_ rows: TableSnapshot) throws -> TableSnapshot? {
    let slab: ArgumentSlab = ArgumentSlab(count: ownKeys.count + 1)
    for (index, key) in ownKeys.enumerated() {
      try VariableUndo.willUse(key, of: variables, isShared: false)
      slab[index] = try variables.value(key).cell.copy()
    }
    slab[ownKeys.count] = .table(try Table(names: rows.names, columns: rows.columns.map { $0.sharingHeader() }))
    let round: Int? = WriteRound.ofTask?.number
    if round != seededRound { session.seedForRound() }
    seededRound = round
    let result: Cell = try GraphVariables.current.withValue(variables) {
      try session.placingWrites(of: function, over: rows.columns) {
        try session.callFromOutside(function, slab.cells, count: ownKeys.count + 1)
      }
    }
    for (index, key) in ownKeys.enumerated() { variables.set(key, EmbeddedValue(slab[index].copy())) }
    guard isResultUsed, !result.isVoid, !result.isMissing else { return nil }
    if let table = result.table { return try table.snapshotForQuery() }
    guard let dictionary = result.dictionary, let names = try dictionary.keys.literals() else {
      throw KernelError.type("`func` must return a table or a dictionary, got \(ValueDescription.short(result))")
    }
    let members: Vector = try dictionary.values
    let columns: [Vector] = try names.indices.map { index in
      let member: Cell = members.cell(at: index)
      if let vector = member.vector { return vector }
      return try Vector.repeating(member, count: 1)
    }
    return try Table(names: names, columns: columns).snapshot
  }

  func results(for rows: TableSnapshot) throws -> [Vector] {
    guard let undo else { return try orderedResults(for: rows) }
    var columns: [Vector] = []
    try undo.attempt { columns = try orderedResults(for: rows) }
    return columns
  }

  private func orderedResults(for rows: TableSnapshot) throws -> [Vector] {
    try orderRepair?.results(for: rows, checkedResults) ?? checkedResults(for: rows)
  }

  private func checkedResults(for rows: TableSnapshot) throws -> [Vector] {
    guard let result = try call(rows) else { return [] }
    var columns: [Vector] = result.columns
    if result.names != resultNames, result.names.count == resultNames.count {
      let order: [Int] = resultNames.compactMap { result.columnIndex($0) }
      if order.count == resultNames.count {
        columns = order.map { result.columns[$0] }
      } else {
        for check in checks { try check.checkNames(result.names) }
      }
    }
    for check in checks { try check.checkValues(columns) }
    return columns
  }
}

/// The receiver of the results of an engine that no step follows.
final class UnusedResults: BatchFunction {
  func results(for rows: TableSnapshot) -> [Vector] { [] }
}

/// The member of a graph's pipeline that saves the shared variables, and its `GraphMarks`. It gets no rows.
final class SavedVariables: BatchFunction {
  private let variables: GraphVariables
  private let marks: GraphMarks
  private let letters: DeadLetterTable?
  private let rounds: GraphRounds?
  private let session: SessionContext

  init(of run: GraphRun, _ author: SessionContext) {
    marks = run.marks
    letters = run.deadLetters
    rounds = run.owner?.rounds
    variables = run.variables
    session = SessionFactory.helper(of: author, output: author.output)
  }

  func results(for rows: TableSnapshot) -> [Vector] { [] }
  func encode() throws -> [Vector] {
    try session.enterFromOutside { try variables.encode(in: session) } + GraphMarks.encode(rounds?.journal, letters)
  }
  func decode(_ columns: [Vector]) throws {
    try session.enterFromOutside { try variables.decode(columns, in: session) }
    try marks.decode(Array(columns.dropFirst(1 + (columns.first?.count ?? 0))))
  }
}

/// Shows what the functions of a graph print, after the name of the graph.
final class GraphOutput: OutputSink {
  private let name: String

  init(_ name: String) { self.name = name }

  func show(_ value: borrowing Cell, in session: SessionContext) {}

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {
    guard !TrialRun.isUnderWay else { return }
    session.printInBackground(name + (text.utf8.contains(UInt8(ascii: "\n")) ? ":\n" : ": ") + text)
  }
}
