import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The steps of a `RowProgram` on one row of scalars. It shares the states of that program, and gives the same values.
/// A step without a form for scalars gets columns of one row.
///
///     if try program.load(values) { try program.run(group: 3) }
///     let first = program.values[program.resultSlots[0]].copy()
package final class ScalarProgram {
  private final class Step {
    enum Kind { case node, function, columns }

    let kind: Kind
    let whole: RowProgram.Step
    let slot: Int
    let node: Node?
    let function: RunningFunction.RowStep
    /// The slots that the function reads from `elements`, or that are made columns.
    let arguments: [Int]

    init(_ step: RowProgram.Step, node: Node? = nil, function: RunningFunction.RowStep? = nil, arguments: [Int] = []) {
      kind = node != nil ? .node : function != nil ? .function : .columns
      whole = step
      slot = step.slots.lowerBound
      self.node = node
      self.function = function ?? { _ in preconditionFailure("the step has no function of scalars") }
      self.arguments = arguments
    }
  }

  private let program: RowProgram
  private let steps: [Step]
  private let hasNodes: Bool
  /// The index of the first step with a state.
  private let firstStateful: Int
  /// The functions that may refuse a row before any state changes.
  private let checked: [Step]
  /// The slots as columns, while a step needs them.
  private let columns: ArgumentList
  /// The value of each slot.
  private let slots: ArgumentList
  /// For each slot a vector of one element: running functions read their arguments there, and it converts values.
  private let elements: [Vector]
  /// For each column the tag of the values that it takes as they are.
  private let tags: [UInt64]
  /// The slots that have the values of the expressions after `run`.
  package let resultSlots: [Int]
  /// Set by a row that has failed after the states had taken it, and left them valid. The caller resets it.
  package var hasDroppedResult = false

  /// - Parameter samples: a vector of the type of each slot.
  /// - Returns: nil where a step or a type has no form for scalars.
  init?(_ program: RowProgram, samples: [Vector]) throws {
    guard !samples.contains(where: { $0.storage.isNested || $0.type == .void }) else { return nil }
    let elements = try samples.map { try $0.nulls(1) }
    var steps: [Step] = []
    for step in program.steps {
      guard !step.slots.contains(where: { samples[$0].type.isDecimal }), step.form != .batch, step.form != .eachRow
      else { return nil }
      switch step.operation {
      case .value(let node, _) where step.form == .scalars && step.slots.count == 1:
        steps.append(Step(step, node: node))
      case .value(_, let operands): steps.append(Step(step, arguments: operands))
      case .running(let function, let arguments):
        let operands: [Vector] = arguments.map { elements[$0] }
        let isDirect: Bool = step.isPlain && operands.allSatisfy { $0.storage.isFixedWidth && $0.storage != .wide }
        steps.append(Step(step, function: isDirect ? try function.rowStep?(operands) : nil, arguments: arguments))
      case .list: return nil
      }
    }
    firstStateful = steps.firstIndex { $0.whole.isStateful } ?? steps.count
    let ready = Set(0..<program.columnCount).union(steps[..<firstStateful].flatMap(\.whole.slots))
    checked = steps[firstStateful...].filter {
      !$0.whole.isPlain && $0.node == nil && ready.isSuperset(of: $0.arguments)
    }
    columns = ArgumentList(capacity: samples.count)
    for _ in samples { columns.push(.missing) }
    self.program = program
    self.steps = steps
    self.elements = elements
    hasNodes = steps.contains { $0.kind != .function }
    resultSlots = program.results
    slots = ArgumentList(capacity: samples.count)
    for element in elements { slots.push(element.cell(at: 0)) }
    tags = (0..<program.columnCount).map { [slots] in slots.base[$0].raw.tag }
    guard try nodesKeepTypes() else { return nil }
  }

  /// Whether each node gives for a row of nulls a scalar of the type of its column.
  private func nodesKeepTypes() throws -> Bool {
    try program.session.withFrame { frame in
      steps.allSatisfy { step in
        guard let node = step.node else { return true }
        guard let value = try? frame.evaluate(node, over: slots.base) else { return false }
        return value.isScalar && value.elementType == slots.base[step.slot].elementType
      }
    }
  }

  /// The value of a column in the loaded row, and after `run` that of any slot. The address never changes.
  package var values: UnsafePointer<Cell> { UnsafePointer(slots.base) }

  /// Takes a row, with a value for each column.
  /// - Returns: false for a value that only a batch takes.
  /// - Throws: `.type` for a value that does not become one of its column.
  package func load(_ row: UnsafePointer<Cell>) throws -> Bool {
    let cells = slots.base
    for column in tags.indices {
      if row[column].raw.tag == tags[column], !row[column].isHeap || row[column].heapKind == .string {
        cells[column] = row[column].copy()
      } else {
        guard row[column].isScalar, elements[column].storage.isFixedWidth else { return false }
        try elements[column].set(0, row[column])
        cells[column] = elements[column].cell(at: 0)
      }
    }
    return true
  }

  /// Computes the loaded row.
  /// - Throws: as `RowProgram.run`.
  package func run(group: Int) throws {
    guard hasNodes || program.failure != nil else { return try runSteps(group, nil) }
    try runInFrame(group)
  }

  @inline(never)
  private func runInFrame(_ group: Int) throws {
    try program.requireStates()
    try program.session.withFrame { try runSteps(group, $0) }
  }

  @inline(__always)
  private func runSteps(_ group: Int, _ frame: Frame?) throws {
    for index in steps.indices {
      if index == firstStateful, !checked.isEmpty { try check(group) }
      let step = steps.withUnsafeBufferPointer { Unmanaged.passUnretained($0[index]) }
      try step._withUnsafeGuaranteedRef { step in
        do { try run(step, group, frame) } catch { throw failure(error, of: step) }
      }
    }
  }

  @inline(__always)
  private func run(_ step: Step, _ group: Int, _ frame: Frame?) throws {
    let cells = slots.base
    if step.kind != .function, let frame {
      guard let node = step.node else { return try runOnColumns(step, group, frame) }
      cells[step.slot] = try frame.evaluate(node, over: cells)
      return
    }
    for index in step.arguments.indices {
      let slot = step.arguments[index]
      try elements.withUnsafeBufferPointer { Unmanaged.passUnretained($0[slot]) }._withUnsafeGuaranteedRef { element in
        guard cells[slot].raw.tag == element.scalarTag else { return try element.set(0, cells[slot]) }
        element.write(cells[slot].raw, at: 0)
      }
    }
    cells[step.slot] = try step.function(group)
  }

  private func withColumns(of step: Step, _ body: () throws -> Void) throws {
    defer { for slot in step.arguments { columns.base[slot] = .missing } }
    for slot in step.arguments {
      let column: Vector = try elements[slot].emptyLike(capacity: 1)
      try column.append(slots.base[slot])
      columns.base[slot] = .vector(column)
    }
    try body()
  }

  @inline(never)
  private func check(_ group: Int) throws {
    for step in checked {
      try withColumns(of: step) { try program.check(step.whole, columns, BatchGroups(rowCount: 1, group: group)) }
    }
  }

  @inline(never)
  private func runOnColumns(_ step: Step, _ group: Int, _ frame: Frame) throws {
    try withColumns(of: step) { try program.run(step.whole, columns, BatchGroups(rowCount: 1, group: group), frame) }
    for slot in step.whole.slots {
      let value: Cell = exchange(&columns.base[slot], with: .missing)
      guard value.vector?.count ?? 1 == 1 else { throw KernelError.shape("a metric has no single value for the row") }
      slots.base[slot] = value.vector?.cell(at: 0) ?? value.copy()
    }
  }

  @inline(never)
  private func failure(_ error: any Error, of step: Step) -> ScriptError {
    let placed = ScriptError(error, at: step.whole.span)
    if step.whole.isStateful, !step.whole.isAtomic || FailureClass(of: placed) != .rejected {
      program.failure = placed.text
    }
    hasDroppedResult = step.whole.isStateful && program.failure == nil
    return placed
  }
}
