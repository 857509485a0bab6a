import WeirStreams
import WeirTables

extension GraphPlan {
  /// The columns by which the rows for a consumer are merged: those that a later engine names as its `timeColumn`, or
  /// else the first one with times.
  /// - Returns: nil if no later engine has a time column, or the rows have no times.
  func timeColumns(in shape: TableSnapshot, for consumer: GraphDefinition.Consumer) throws -> [Int]? {
    // The steps after a sink are consumers of their own.
    guard definition.steps[consumer.index].method.role != .sink else { return nil }
    var candidates: [[Int]] = []
    var pending: [GraphDefinition.Consumer] = [consumer]
    var seen: Set<Int> = []
    while let next = pending.popLast() {
      guard seen.insert(next.index).inserted else { continue }
      pending += definition.consumers(of: next.index)
      let step: GraphStep = definition.steps[next.index]
      var names: [String] = step.method.isBuiltinEngine ? try values[next.index].strings("timeColumn") : []
      if step.inputs.count == 2, names.count == 2 { names = [names[next.side]] }
      if !names.isEmpty { candidates.append(names.compactMap { shape.columnIndex($0) }) }
    }
    guard !candidates.isEmpty else { return nil }
    for column in shape.columns.indices { candidates.append([column]) }
    return candidates.first { CopyMerger.areTimes($0, of: shape) }
  }
}
