import WeirRuntime
import WeirSyntax
import WeirTables

extension GroupEvaluation {
  /// Returns the vector of each group from the kernel `Builtin.groupedLists`; nil if there is none for these operands.
  /// - Parameter values: computes an operand.
  @inline(never)
  func listValues(_ operation: GroupOperation, values: (GroupStep) throws -> ValuesByGroup) throws -> ValuesByGroup? {
    guard operation.call?.function.declaration.groupedLists != nil else { return nil }
    var arguments: [Vector] = []
    for operand in operation.operands {
      let elements: [GroupStep]? = try elements(ofTuple: operand)
      let columns: [ValuesByGroup] = try (elements ?? [operand]).map(values)
      guard columns.allSatisfy(\.isRows) else { return nil }
      arguments.append(elements == nil ? columns[0].vector : AnyVector(vectors: columns.map(\.vector)))
    }
    guard let lists = try GroupCalls(operation, query)?.lists(arguments, offsets: offsets) else { return nil }
    return .cells(try AnyVector(packing: lists, isColumnar: false))
  }

  /// Returns the steps of `(a, b)` or `[a, b]`; nil for another expression, or if an element reads no column.
  private func elements(ofTuple step: GroupStep) throws -> [GroupStep]? {
    let count: Int
    switch step.rest.kind {
    case .tuple(let elements): count = elements.count
    case .vector(let elements): count = elements.count
    default: return nil
    }
    guard case .operation(let operation) = try analysis.method(of: step, query) else { return nil }
    return operation.operands.count == count ? operation.operands : nil
  }
}
