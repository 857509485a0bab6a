import WeirRuntime
import WeirStreams
import WeirTables

// Sends the rows of a dead-letter table to their steps again.
extension GraphRun {
  /// Converts all entries before it sends the first. A row that fails again gets a new entry.
  /// - Returns: the first error of a step.
  /// - Throws: `.value` for an entry that has no row for a step of this run.
  func resend(_ entries: TableSnapshot, of graph: String, in session: SessionContext) throws -> (any Error)? {
    let steps: Vector = entries.columns[try Table.require("step", in: entries)]
    let rows: Vector = entries.columns[try Table.require("row", in: entries)]
    let kinds: Vector? = entries.columnIndex("kind").map { entries.columns[$0] }
    let graphs: Vector? = entries.columnIndex("graph").map { entries.columns[$0] }
    var batches: [(receiver: EmbeddedValue, rows: [Vector])] = []
    var texts: [String] = []
    for index in 0..<entries.rowCount {
      guard kinds?.text(at: index) != DeadLetters.Kind.result.rawValue, graphs?.text(at: index) ?? graph == graph else {
        throw KernelError(
          .value, "entry \(index) has no input row of \(graph)",
          hint: "select the entries of the graph with `kind != \"result\"`")
      }
      let step: String = steps.text(at: index)
      texts.append(rows.text(at: index))
      guard index + 1 == entries.rowCount || steps.text(at: index + 1) != step else { continue }
      let receiver: EmbeddedValue = try receiver(named: step, of: graph, in: session)
      batches.append((receiver, try Self.parse(exchange(&texts, with: []), like: try receiver.shape(), in: session)))
    }
    try requireEndedReplay(of: graph, in: session)
    var failure: (any Error)?
    for batch in batches {
      do { _ = try batch.receiver.cell.rowTarget?.append(batch.rows) } catch {
        try session.checkCancellation()
        failure = failure ?? error
      }
    }
    for merger in mergers.reversed() { try merger.awaitRows() }
    for writer in writers { try writer.drain() }
    return failure
  }

  /// A step would take a row that is sent during the replay for one of the replay, and skip it.
  private func requireEndedReplay(of graph: String, in session: SessionContext) throws {
    func holdsRows() -> Bool { engines.contains { deadLetters?.log.holdsRows(of: $0.name) == true } }
    guard holdsRows() else { return }
    _ = try takeCheckpoint(try StreamHub.of(session), session.host.clock)
    guard holdsRows() else { return }
    throw KernelError(
      .value, "\(graph) still replays the rows since its last checkpoint",
      hint: "call `flushStreaming`, and send the entries then")
  }

  private func receiver(named step: String, of graph: String, in session: SessionContext) throws -> EmbeddedValue {
    if let writer = writers.first(where: { $0.name == step }) { return EmbeddedValue(writer.copiedForAssignment()) }
    if let gate = gates.first(where: { $0.name == step }) { return gate.target }
    for engine in engines {
      if engine.isJoin, engine.name + "_right" == step { return try session.apply("getRightStream", [engine.value]) }
      guard engine.name == step else { continue }
      return engine.isJoin ? try session.apply("getLeftStream", [engine.value]) : engine.value
    }
    throw KernelError(
      .name, "\(graph) has no step \(step)", hint: "`getOrcaStreamEngineMeta` lists the present names of its engines")
  }

  private static func parse(
    _ objects: [String], like shape: TableSnapshot, in session: SessionContext
  ) throws -> [Vector] {
    let schema: Table = try Table(
      names: ["name", "type"],
      columns: [try StringVector(shape.names), try StringVector(shape.columns.map(GraphTables.declaredType))])
    let json: EmbeddedValue = .text("[" + objects.joined(separator: ",") + "]")
    let parsed: EmbeddedValue = try session.apply("parseJsonTable", [json, EmbeddedValue(.table(schema))])
    guard let rows = parsed.cell.table?.snapshot, rows.rowCount == objects.count else {
      throw KernelError.value("the column `row` must have one JSON object for each entry")
    }
    return rows.columns
  }
}
