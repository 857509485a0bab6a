import WeirSyntax
import WeirTables

/// A partial application: `f{1}`, `f{, 2}`, `f{x=3}`.
///
/// Fixed arguments are kept between calls: when the function changes one, the next call sees the change.
package final class PartialFunction: Function, @unchecked Sendable {
  // Unchecked: as `Function`.
  package var target: Function { targetCell.unsafeObject(as: Function.self) }
  /// A cell, so that a long chain of functions is released without recursion: see `ReleaseQueue`.
  private let targetCell: Cell
  package override var runsScript: Bool { targetRunsScript }
  private let targetRunsScript: Bool
  package override var changesArguments: Bool { targetChangesArguments }
  private let targetChangesArguments: Bool
  override var returnsChangedArgument: Bool { targetReturnsChangedArgument }
  private let targetReturnsChangedArgument: Bool
  /// In the order of the parameters of `target`; `Cell.missing` is a hole that a call fills, `Cell.useDefault` a
  /// parameter kept at its default.
  private let bound: ArgumentSlab
  /// Fixed vectors that another session has, too.
  private var exchanged: [ExchangedArgument] = []

  /// - Parameter arguments: copied by reference; open positions are `Cell.missing`. There may be fewer than `target`
  ///   has parameters.
  /// - Throws: `.arguments` when there are more than `target` takes.
  package init(_ target: Function, _ arguments: UnsafePointer<Cell>, count: Int) throws {
    if let most = target.parameters.most, count > most {
      throw KernelError.arguments("The function \(target.name) takes \(most) argument(s), \(count) cannot be fixed")
    }
    bound = ArgumentSlab(count: count)
    for index in 0..<count {
      arguments[index].freeStringsOfSource()
      bound[index] = arguments[index].copy()
    }
    targetCell = .function(target)
    targetRunsScript = target.runsScript
    targetChangesArguments = target.changesArguments
    targetReturnsChangedArgument = target.returnsChangedArgument
    let parameters = PartialFunction.remaining(target.parameters, bound)
    super.init(name: "", parameters: parameters, isAggregate: target.isAggregate)
  }

  package override var name: String { writtenName }

  override func write(to text: inout NestedText) {
    text.add(target: target)
    text.add("{")
    let parameters = target.parameters.list
    for index in 0..<bound.count {
      if index > 0 { text.add(", ") }
      text.add(bound[index], for: index < parameters.count ? parameters[index] : nil)
    }
    text.add("}")
  }

  func hasSameArguments(as other: PartialFunction) throws -> Bool {
    guard bound.count == other.bound.count else { return false }
    return try (0..<bound.count).allSatisfy { index in
      let (own, others) = (bound[index].raw, other.bound[index].raw)
      if own.tag == others.tag, own.bits == others.bits { return true }
      return try ObjectEquality.equals(bound[index], other.bound[index], tolerance: 0)
    }
  }

  /// The fixed arguments and the holes, in the order of the parameters of `target`.
  package func boundValues() -> [EmbeddedValue] { (0..<bound.count).map { EmbeddedValue(bound[$0].copy()) } }

  /// Whether the function is one like `append!{t}`, and nothing else refers to `t`, so that nobody can read the rows.
  package var writesToUnreachableTable: Bool {
    target is BuiltinFunction && bound.count > 0 && mayChange(0) && bound[0].isUnreachableTable
  }

  /// Whether several threads may call the target at once with these fixed arguments.
  var isTargetConcurrent: Bool {
    guard exchanged.isEmpty else { return false }
    guard (target as? BuiltinFunction)?.declaration.inheritsConcurrency == true else { return target.isConcurrent }
    return bound.count > 0 && (bound[0].function as? BuiltinFunction)?.isConcurrent == true
  }

  /// Whether the function may change one of the fixed arguments.
  func mayChange(_ index: Int) -> Bool {
    index < target.parameters.list.count && target.parameters.list[index].isMutable
  }

  /// From now on the session whose vector a fixed argument is sees what calls make of it.
  func exchange(_ exchange: VectorExchange, at index: Int) {
    if let vector = bound[index].vector { exchanged.append(ExchangedArgument(exchange, vector, at: index)) }
  }

  private func fetchExchanged() {
    for place in exchanged.indices {
      let index = exchanged[place].index
      exchanged[place].fetch(into: bound[index])
    }
  }

  private func publishExchanged() {
    for place in exchanged.indices {
      let index = exchanged[place].index
      exchanged[place].publish(bound[index])
    }
  }

  /// The parameters that a call still gives.
  private static func remaining(_ parameters: FunctionParameters, _ bound: borrowing ArgumentSlab) -> FunctionParameters
  {
    var list: [FunctionParameter] = []
    for (index, parameter) in parameters.list.enumerated() {
      if index < bound.count, !bound[index].isMissing, !parameter.isVariadic { continue }
      list.append(parameter)
    }
    // Arguments fixed beyond the last parameter belong to it, and so do the holes between them.
    if let last = parameters.list.last, last.isVariadic, bound.count > parameters.list.count {
      for index in parameters.list.count..<bound.count where bound[index].isMissing {
        list.insert(FunctionParameter(name: last.name, isMutable: last.isMutable), at: list.count - 1)
      }
    }
    return FunctionParameters(list)
  }

  package override func invoke(_ call: borrowing Call) throws -> Cell {
    if !exchanged.isEmpty { fetchExchanged() }
    defer { if !exchanged.isEmpty { publishExchanged() } }
    let total = totalCount(call.count)
    return try withUnsafeTemporaryAllocation(
      byteCount: max(total, 1) * MemoryLayout<Cell>.stride, alignment: MemoryLayout<Cell>.alignment
    ) { memory in
      guard let base = memory.baseAddress else { return .void }
      let cells = base.bindMemory(to: Cell.self, capacity: total)
      fill(cells, total, call)
      defer { cells.deinitialize(count: total) }
      let result = try target.invoke(Call(cells, count: total, state: call.state, function: target))
      takeBackMutable(cells, total, call)
      return result
    }
  }

  /// The arguments that the target gets for those of a call; nil when another session may change a fixed one.
  func arguments(with given: [Node]) -> [Node]? {
    guard exchanged.isEmpty else { return nil }
    var rest = given[...]
    let fixed = (0..<bound.count).map { index -> Node in
      if bound[index].isMissing, let next = rest.popFirst() { return next }
      return ConstantNode(bound[index].isUseDefault ? .missing : bound[index].copy(), span: .none)
    }
    return fixed + rest
  }

  /// How many arguments the target gets when a call gives `given`.
  private func totalCount(_ given: Int) -> Int {
    var holes = 0
    for index in 0..<bound.count where bound[index].isMissing { holes += 1 }
    return bound.count + max(0, given - holes)
  }

  private func fill(_ cells: UnsafeMutablePointer<Cell>, _ total: Int, _ call: borrowing Call) {
    var next = 0
    for index in 0..<total {
      if index < bound.count, !bound[index].isMissing {
        (cells + index).initialize(to: bound[index].isUseDefault ? .missing : bound[index].copy())
      } else if next < call.count {
        (cells + index).initialize(to: call.arguments[next].copy())
        next += 1
      } else {
        (cells + index).initialize(to: .missing)
      }
    }
  }

  /// Takes back mutable arguments, which the call may have replaced: the next call, or the caller, sees the new value.
  private func takeBackMutable(_ cells: UnsafeMutablePointer<Cell>, _ total: Int, _ call: borrowing Call) {
    var next = 0
    let parameters = target.parameters.list
    for index in 0..<total {
      let isBound = index < bound.count && !bound[index].isMissing
      defer { if !isBound { next += 1 } }
      guard index < parameters.count, parameters[index].isMutable else { continue }
      if isBound {
        bound[index] = cells[index].copy()
      } else if next < call.count {
        call.arguments[next] = cells[index].copy()
      }
    }
  }
}

extension Function {
  /// The function name without fixed arguments, templates and module, for column names.
  package var plainName: String {
    var function = self
    while true {
      if let partial = function as? PartialFunction {
        function = partial.target
      } else if let template = function as? TemplateFunction {
        function = template.base
      } else {
        return (function as? ScriptFunction)?.definition.name?.text ?? function.name
      }
    }
  }
}

extension Cell {
  /// Whether the cell has the only reference to a table whose rows are only in memory.
  package var isUnreachableTable: Bool {
    guard heapKind == .table, !isSharedObject, let table else { return false }
    return table.sink == nil && table.replicator == nil
  }
}
