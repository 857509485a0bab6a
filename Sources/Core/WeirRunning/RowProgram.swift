import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Compiled expressions that are evaluated on one batch of rows after another. Functions that depend on earlier rows
/// keep their states between batches.
///
/// Every value has a slot. The first slots hold the columns of the batch; each step fills the next ones.
package final class RowProgram {
  enum Operation {
    case value(Node, operands: [Int])
    /// A constant vector, which is the value of each row.
    case list(Vector)
    case running(RunningFunction, arguments: [Int])
  }

  /// How a node computes a single row.
  enum Form {
    case scalars
    /// From columns of one row, with a type that follows from theirs.
    case columns
    /// Only in a batch, because it calls a script.
    case batch
    /// As `batch`, but it gets each row of a batch alone, because the script might mix them.
    case eachRow
  }

  final class Step {
    /// Several for a function with several values per row.
    let slots: Range<Int>
    let operation: Operation
    /// Whether the value depends on states.
    let isStateful: Bool
    /// As `RunningFunction.isPlain`.
    let isPlain: Bool
    let form: Form
    let span: SourceSpan

    init(slots: Range<Int>, operation: Operation, isStateful: Bool, isPlain: Bool, form: Form, span: SourceSpan) {
      self.form = form
      (self.slots, self.operation, self.span) = (slots, operation, span)
      (self.isStateful, self.isPlain) = (isStateful, isPlain)
    }
  }

  let columnCount: Int
  let slotCount: Int
  /// In an order in which each step finds its arguments.
  let steps: [Step]
  /// Steps with states that need no results of each other, and may run at once.
  private let independent: [Step]
  /// The others with states.
  private let dependent: [Step]
  let results: [Int]
  let session: SessionContext
  /// The error that left the states half updated; nil while they are valid.
  var failure: String?

  init(
    columnCount: Int, steps: [Step], results: [Int], samples: [Vector], _ layout: StateLayout, _ session: SessionContext
  ) {
    self.samples = samples
    self.layout = layout
    self.columnCount = columnCount
    slotCount = steps.reduce(columnCount) { $0 + $1.slots.count }
    let stateless = steps.filter { !$0.isStateful }
    let ready = Set(0..<columnCount).union(stateless.flatMap(\.slots))
    let isIndependent = { (step: Step) in
      guard case .running(_, let arguments) = step.operation else { return false }
      return step.isPlain && ready.isSuperset(of: arguments)
    }
    independent = steps.filter { $0.isStateful && isIndependent($0) }
    dependent = steps.filter { $0.isStateful && !isIndependent($0) }
    self.steps = stateless + independent + dependent
    functions = (stateless + steps.filter(\.isStateful)).compactMap {
      if case .running(let function, _) = $0.operation { function } else { nil }
    }
    self.results = results
    self.session = session
  }

  /// Evaluates the expressions on a batch. Not thread-safe.
  /// - Returns: for each expression one value per row.
  /// - Throws: the error of an expression or function; the states are then unchanged. After an error during the update
  ///   of the states, such as an interruption, every later call throws.
  package func run(_ columns: [Vector], _ rows: BatchGroups) throws -> [Vector] {
    try run(try prepare(columns, rows))
  }

  /// First half of `run`: computes the values that need no state, and lets the functions check the rows.
  package func prepare(_ columns: [Vector], _ rows: BatchGroups) throws -> PreparedRows {
    try requireStates()
    let slots = emptySlots(after: columns)
    try session.withFrame { frame in
      for step in steps where !step.isStateful { try run(step, slots, rows, frame) }
      for step in steps { try check(step, slots, rows) }
    }
    return PreparedRows(groups: rows, slots: slots)
  }

  func emptySlots(after columns: [Vector]) -> ArgumentList {
    let slots = ArgumentList(capacity: slotCount)
    for column in columns { slots.push(.vector(column)) }
    for _ in columns.count..<slotCount { slots.push(.missing) }
    return slots
  }

  /// Prepares the calling thread for the steps.
  /// - Throws: `.value` after an error that has left the states half updated.
  func requireStates() throws {
    session.measureStack()
    if let failure { throw KernelError.value("the states were lost by an error: \(failure)") }
  }

  /// Second half of `run`: updates the states.
  /// - Parameter failures: gets the errors of single rows. Their results are null, and the states stay valid.
  /// - Returns: as `run`.
  package func run(_ rows: PreparedRows, _ failures: MetricFailures? = nil) throws -> [Vector] {
    try session.withFrame { frame in
      do {
        try runIndependent(rows.slots, rows.groups)
        for (index, step) in dependent.enumerated() {
          do { try run(step, rows.slots, rows.groups, frame) } catch {
            guard let failures, step.isAtomic, FailureClass(of: error) == .rejected else { throw error }
            return try finish(dependent[index...], of: rows, failures, frame)
          }
        }
      } catch {
        failure = ScriptError(error, at: .none).text
        throw error
      }
      return try results.map { try RowProgram.column($0, rows.slots, rowCount: rows.groups.rowCount) }
    }
  }

  /// The states of all functions.
  package func encode() throws -> [Vector] {
    try layout.marking(try RunningFunction.joined(try functions.map { try $0.encode() }))
  }

  /// Restores states that `encode` gave for an equal program.
  /// - Throws: `.io` when the columns are not such states, `.value` for the states of another program.
  package func decode(_ columns: [Vector]) throws {
    let columns = try layout.states(in: columns)
    for (function, columns) in zip(functions, try RunningFunction.split(columns, into: functions.count)) {
      try function.decode(columns)
    }
    failure = nil
  }

  /// In the order in which saved states have them.
  private let functions: [RunningFunction]
  private let layout: StateLayout
  /// An empty vector for each result.
  let samples: [Vector]

  /// Removes the states of a group.
  package func remove(_ group: Int) {
    for function in functions { function.remove(group) }
  }

  func run(_ step: Step, _ slots: ArgumentList, _ rows: BatchGroups, _ frame: Frame) throws {
    switch step.operation {
    case .value(_, let operands) where step.form == .eachRow && rows.rowCount > 1:
      try run(step, onEachOf: rows.rowCount, operands, slots, frame)
    case .value(let node, _):
      let value = try frame.evaluate(node, over: slots.base)
      guard step.slots.count > 1 else { return slots.base[step.slots.lowerBound] = value }
      guard let tuple = value.tuple, tuple.count == step.slots.count else {
        throw ScriptError(.shape, "\(step.slots.count) values are expected for each row", at: step.span)
      }
      for (index, slot) in step.slots.enumerated() { slots.base[slot] = tuple.cell(at: index) }
    case .list(let list):
      let places = (0..<rows.rowCount * list.count).map { $0 % list.count }
      slots.base[step.slots.lowerBound] = .vector(
        ArrayVector(offsets: (0...rows.rowCount).map { $0 * list.count }, values: try list.gather(places)))
    case .running(let function, let arguments): try run(step, function, arguments, slots, rows)
    }
  }

  private func run(
    _ step: Step, onEachOf rowCount: Int, _ operands: [Int], _ slots: ArgumentList, _ frame: Frame
  ) throws {
    let (single, group) = (emptySlots(after: []), BatchGroups(rowCount: 1))
    var results: [[Vector]] = step.slots.map { _ in [] }
    for row in 0..<rowCount {
      try Interruption.check(atRow: row)
      for slot in operands {
        single.base[slot] = slots.base[slot].vector.map { .vector($0.slice(row, 1)) } ?? slots.base[slot].copy()
      }
      try run(step, single, group, frame)
      for (index, slot) in step.slots.enumerated() {
        let value = try RowProgram.column(slot, single, rowCount: 1)
        guard value.count == 1 else { throw ScriptError(.shape, "one value is expected for each row", at: step.span) }
        results[index].append(value)
      }
    }
    for (slot, parts) in zip(step.slots, results) {
      slots.base[slot] = .vector(try parts[0].storage.isNested ? Vector.concatenated(parts) : Vector.joined(parts))
    }
  }

  private func run(
    _ step: Step, _ function: RunningFunction, _ arguments: [Int], _ slots: ArgumentList, _ rows: BatchGroups
  ) throws {
    do {
      let values = try function.step(
        try arguments.map { try RowProgram.column($0, slots, rowCount: rows.rowCount) }, rows)
      guard let count = function.partCount else { return slots.base[step.slots.lowerBound] = .vector(values) }
      for (slot, part) in zip(step.slots, RowProgram.parts(of: values, count: count)) {
        slots.base[slot] = .vector(part)
      }
    } catch { throw ScriptError(error, at: step.span) }
  }

  /// So many values are worth waking another thread.
  private static var parallelValuesMin: Int { Shortcut.largeKernels.threshold(20_000) }

  private func runIndependent(_ slots: ArgumentList, _ rows: BatchGroups) throws {
    func run(_ step: Step) throws {
      guard case .running(let function, let arguments) = step.operation else { return }
      try self.run(step, function, arguments, slots, rows)
    }
    guard rows.rowCount * independent.count >= RowProgram.parallelValuesMin else { return try independent.forEach(run) }
    try session.host.threads.forEachParallel(independent.count) { try run(independent[$0]) }
  }

  /// Lets a function check the batch, if its arguments are computed already.
  func check(_ step: Step, _ slots: ArgumentList, _ rows: BatchGroups) throws {
    guard case .running(let function, let arguments) = step.operation,
      arguments.allSatisfy({ !slots.base[$0].isMissing })
    else { return }
    do {
      try function.check(try arguments.map { try RowProgram.column($0, slots, rowCount: rows.rowCount) }, rows)
    } catch { throw ScriptError(error, at: step.span) }
  }

  /// The columns of a tuple that a function gives.
  static func parts(of values: Vector, count: Int) -> [Vector] {
    let parts = (0..<count).compactMap { values.cell(at: $0).vector }
    precondition(parts.count == count, "a function gives fewer columns than it says")
    return parts
  }

  static func column(_ slot: Int, _ slots: ArgumentList, rowCount: Int) throws -> Vector {
    try slots.base[slot].vector ?? Vector.repeating(slots.base[slot], count: rowCount)
  }
}

/// A batch for which `RowProgram.prepare` has computed the values that need no state.
package final class PreparedRows {
  package let groups: BatchGroups
  let slots: ArgumentList
  /// The rows whose metrics have failed in `RowProgram.run`.
  package internal(set) var failedRows: Set<Int> = []

  /// Removes the failed rows from a selection, in which nil stands for all rows.
  package func withoutFailures(_ rows: [Int]?) -> [Int]? {
    failedRows.isEmpty ? rows : (rows ?? Array(0..<groups.rowCount)).filter { !failedRows.contains($0) }
  }

  init(groups: BatchGroups, slots: ArgumentList) { (self.groups, self.slots) = (groups, slots) }
}
