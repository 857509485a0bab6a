import WeirRuntime
import WeirStreams
import WeirTables

// The checks for rows that retention has removed before a subscription could read them.
extension GraphLayout.Route {
  /// Warns if it is to read all rows of its table, and the first ones are gone.
  /// - Parameter isNew: whether it does not go on from an earlier run.
  /// - Throws: `.value` if the row at the offset is gone.
  func checkStart(
    at offset: Int, in rows: Table, of graph: GraphDefinition, isNew: Bool, _ origin: WarningOrigin
  ) throws {
    let available: Int = try StreamHub.firstAvailableOffset(of: rows)
    if offset == MessageBlock.earliest, available > 0 {
      try origin.warn(
        .sourceGap,
        "\(graph.name), \(graph.steps[consumer.index].title), misses the first \(available) rows of \(table.name)",
        hint: "retention has removed them, so its results count only the later rows")
    }
    guard isNew else { return try requireResuming(at: offset, in: rows, of: graph) }
    if !isInner { try table.explaining(of: graph.name) { try StreamHub.requireOffset(offset, in: rows) } }
  }

  /// - Throws: `.value`, with the remedy, if the row at which it has stopped is gone.
  func requireResuming(at offset: Int, in rows: Table, of graph: GraphDefinition) throws {
    try table.explaining(of: graph.name) {
      do { try StreamHub.requireOffset(min(offset, rows.endOffset), in: rows) } catch {
        let option: String = GraphSettings.gapKey.name
        throw KernelError(
          .value, ScriptError(error, at: .none).text,
          hint: "to skip the removed rows and keep the states, submit the graph with `\"\(option)\": true`")
      }
    }
  }
}
