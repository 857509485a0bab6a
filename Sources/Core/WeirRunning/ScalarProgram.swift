import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The steps of a `RowProgram` on one row of scalars. It shares the states of that program, gives the same values, and
/// makes no vector.
///
///     if try program.load(values) { try program.run(group: 3) }
///     let first = program.values[program.resultSlots[0]].copy()
package final class ScalarProgram {
  private final class Step {
    let slot: Int
    /// Nil for a running function.
    let node: Node?
    /// Not called where there is a node.
    let function: RunningFunction.RowStep
    /// The slots that the function reads from `elements`.
    let arguments: [Int]
    let isStateful: Bool
    let span: SourceSpan

    init(_ step: RowProgram.Step, node: Node? = nil, function: RunningFunction.RowStep? = nil, arguments: [Int] = []) {
      slot = step.slots.lowerBound
      self.node = node
      self.function = function ?? { _ in preconditionFailure("a node is evaluated without a frame") }
      self.arguments = arguments
      isStateful = step.isStateful
      span = step.span
    }
  }

  private let program: RowProgram
  private let steps: [Step]
  private let hasNodes: Bool
  /// The value of each slot.
  private let slots: ArgumentList
  /// For each slot a vector of one element: running functions read their arguments there, and it converts values.
  private let elements: [Vector]
  /// For each column the tag of the values that it takes as they are.
  private let tags: [UInt64]
  /// The slots that have the values of the expressions after `run`.
  package let resultSlots: [Int]

  /// - Parameter samples: a vector of the type of each slot.
  /// - Returns: nil where a step or a type has no form for scalars.
  init?(_ program: RowProgram, samples: [Vector]) throws {
    guard !samples.contains(where: { $0.storage.isNested || $0.type == .void }) else { return nil }
    let elements = try samples.map { try $0.nulls(1) }
    var steps: [Step] = []
    for step in program.steps {
      guard step.slots.count == 1, !samples[step.slots.lowerBound].type.isDecimal else { return nil }
      switch step.operation {
      case .value(let node) where step.takesScalars: steps.append(Step(step, node: node))
      case .running(let function, let arguments)
      where step.isPlain && arguments.allSatisfy { elements[$0].storage.isFixedWidth && elements[$0].storage != .wide }:
        guard let prepare = function.rowStep else { return nil }
        steps.append(Step(step, function: try prepare(arguments.map { elements[$0] }), arguments: arguments))
      default: return nil
      }
    }
    self.program = program
    self.steps = steps
    self.elements = elements
    hasNodes = steps.contains { $0.node != nil }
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
      let step = steps.withUnsafeBufferPointer { Unmanaged.passUnretained($0[index]) }
      try step._withUnsafeGuaranteedRef { step in
        do { try run(step, group, frame) } catch { throw failure(error, of: step) }
      }
    }
  }

  @inline(__always)
  private func run(_ step: Step, _ group: Int, _ frame: Frame?) throws {
    let cells = slots.base
    if let frame, let node = step.node {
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

  @inline(never)
  private func failure(_ error: any Error, of step: Step) -> ScriptError {
    let placed = ScriptError(error, at: step.span)
    if step.isStateful, step.node == nil || !MetricFailures.isOfValues(placed) { program.failure = placed.text }
    return placed
  }
}
