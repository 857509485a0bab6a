import WeirSyntax
import WeirTables

/// Operators between values of which either may be a chain.
enum ChainEvaluation {
  /// - Parameters:
  ///   - forChain: whether the answer may be a chain.
  ///   - span: the location of the note for a vector of integers that wraps around; `.none` for no note.
  static func apply(
    _ operation: BinaryOperation, _ left: consuming Cell, _ right: consuming Cell, _ frame: Frame, _ forChain: Bool,
    at span: SourceSpan = .none
  ) throws -> Cell {
    let scalar = operation.apply(scalars: left.raw, right.raw)
    if scalar.tag != noFastPath { return Cell(owning: scalar) }
    if var chain = try ElementChain.make(operation, left, right) {
      if chain.type.category == .integral, !TrialRun.isUnderWay {
        chain = chain.onOverflow { [session = frame.session] in try session.noteOverflow($0, at: span) }
      }
      return forChain ? .chain(chain) : try chain.value(frame.session.host.threads)
    }
    guard !left.isChain, !right.isChain else {
      let threads = frame.session.host.threads
      return try apply(operation, left.withoutChain(threads), right.withoutChain(threads), frame, false, at: span)
    }
    let overflows: Int = IntegerOverflow.count
    let result: Cell = try frame.combine(operation, left, right)
    if IntegerOverflow.count != overflows, result.isHeap, !left.elementType.isTemporal, !TrialRun.isUnderWay {
      try frame.session.noteOverflow(result.elementType, at: span)
    }
    return result
  }

  /// Calls a built-in that fuses, with arguments that may be chains.
  /// - Parameter forChain: whether the answer may be a chain.
  @inline(never)
  static func call(
    _ function: Function, _ arguments: UnsafeMutablePointer<Cell>, count: Int, _ frame: Frame, _ forChain: Bool
  ) throws -> Cell {
    let (state, threads) = (frame.state, frame.session.host.threads)
    func invoke(_ cells: UnsafeMutablePointer<Cell>, _ count: Int) throws -> Cell {
      try function.invoke(Call(cells, count: count, state: state, function: function))
    }
    // A single step gains only from a second thread.
    let cells = arguments[0].isChain ? 0 : (arguments[0].matrix?.values ?? arguments[0].vector)?.count ?? 0
    let gains = forChain || RowPieces.count(rows: cells, threads) > 1 || (0..<count).contains { arguments[$0].isChain }
    if gains, let chain = try ElementChain.make(calling: invoke, arguments, count: count) {
      return forChain ? .chain(chain) : try chain.value(threads)
    }
    for index in 0..<count where arguments[index].isChain {
      arguments[index] = try arguments[index].copy().withoutChain(threads)
    }
    return try invoke(arguments, count)
  }
}

/// A call with one argument of a built-in that has a fast path for a scalar, or knows chains.
package final class UnaryCallNode: Node {
  private let function: BuiltinFunction
  /// Not optional: one that may be nil is counted with every call.
  let scalar: ScalarFunction
  private let role: ChainRole?
  private let argument: Operand

  /// Nil for a built-in that is like any other.
  init?(_ function: BuiltinFunction, _ argument: Node, span: SourceSpan) {
    role = function.declaration.chain
    // `CallNode` reads a shared object without counting a reference.
    if role == nil, function.declaration.scalar == nil || argument is LateNameNode { return nil }
    // Not by `??`, which wraps the closure into two others.
    if let scalar = function.declaration.scalar { self.scalar = scalar } else { scalar = { _ in Cell.missing.raw } }
    self.function = function
    self.argument = Operand(argument)
    super.init(span: span)
    switch role {
    case .function: argument.feedChain()
    case .aggregate: argument.feedAggregate()
    case nil: if function.declaration.fuses { argument.feedChain() }
    }
  }

  override var isCall: Bool { true }

  /// The function and the argument, for assertions.
  package var parts: (function: Function, arguments: [Node]) { (function, [argument.node]) }

  package override func eval(_ frame: Frame) throws -> Cell {
    let known = argument.words(frame)
    let value = known.isPlain ? Cell(owning: known) : try argument.node.eval(frame)
    let result = scalar(value.raw)
    if !result.isMissing { return Cell(owning: result) }
    return try evaluate(value, frame)
  }

  @inline(never)
  private func evaluate(_ value: consuming Cell, _ frame: Frame) throws -> Cell {
    do {
      switch role {
      case nil: return try call(value, frame)
      case .function(let element):
        guard let chain = try ElementChain.make(element, value) else { return try call(value, frame) }
        return feedsChain ? .chain(chain) : try chain.value(frame.session.host.threads)
      case .aggregate(let aggregate):
        guard value.isChain, let chain = try ElementChain.ofValues(value) else { return try call(value, frame) }
        return try aggregate.whole(chain, frame.session.threads)
      }
    } catch { throw placed(error) }
  }

  private func call(_ value: consuming Cell, _ frame: Frame) throws -> Cell {
    let fuses = value.isHeap && function.declaration.fuses
    let value = fuses ? value : try value.withoutChain(frame.session.host.threads)
    let slab = try frame.state.pointee.push(1)
    slab.initialize(to: value)
    defer {
      slab.deinitialize(count: 1)
      frame.state.pointee.pop(to: slab)
    }
    try frame.session.checkArgumentCount(function, slab, 1)
    frame.state.pointee.callSpan = span
    if fuses { return try ChainEvaluation.call(function, slab, count: 1, frame, feedsChain) }
    return try function.invoke(Call(slab, count: 1, state: frame.state, function: function))
  }

  package override func asOperation(_ frame: Frame) -> NodeOperation? {
    .call(function, [argument.node]) { [self] in
      UnaryCallNode(function, $0[0], span: span) ?? CallNode(function, $0, names: nil, span: span)
    }
  }
}
