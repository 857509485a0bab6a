import WeirTables

/// The composition `second(first(…))` as a function.
package final class ComposedFunction: Function, @unchecked Sendable {
  // Unchecked: as `Function`.
  package var first: Function { firstCell.unsafeObject(as: Function.self) }
  package var second: Function { secondCell.unsafeObject(as: Function.self) }
  // Cells, so that a long chain of functions is released without recursion: see `ReleaseQueue`.
  private let firstCell: Cell
  private let secondCell: Cell
  package override var runsScript: Bool { partsRunScript }
  private let partsRunScript: Bool
  package override var changesArguments: Bool { partsChangeArguments }
  private let partsChangeArguments: Bool

  package init(_ first: Function, _ second: Function) {
    firstCell = .function(first)
    secondCell = .function(second)
    partsRunScript = first.runsScript || second.runsScript
    partsChangeArguments = first.changesArguments || second.changesArguments
    super.init(name: "", parameters: first.parameters, isAggregate: second.isAggregate)
  }

  package override var name: String { writtenName }

  override func write(to text: inout NestedText) {
    text.add("compose(")
    text.add(first)
    text.add(", ")
    text.add(second)
    text.add(")")
  }

  package override func invoke(_ call: borrowing Call) throws -> Cell {
    let slab = ArgumentSlab(count: 1)
    slab[0] = try call.session.call(first, call.arguments, count: call.count)
    return try call.session.call(second, slab.cells, count: 1)
  }
}
