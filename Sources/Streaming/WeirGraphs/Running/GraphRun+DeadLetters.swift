import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// The ledger of a run's dead-letter table, from its start to its stop.
extension GraphRun {
  /// The renames for the record of this run.
  /// - Parameter former: the record of the run that this one continues.
  func renames(
    from former: GraphRecord?, to definition: GraphDefinition, isSubmitted: Bool, in session: SessionContext
  ) throws -> StepRenames {
    guard let former, let letters = deadLetters, former.hasDeadLetters(in: letters.name) else { return StepRenames() }
    var renames: StepRenames = former.renames
    guard isSubmitted, !letters.log.offsets.isEmpty else { return renames }
    let old: GraphLayout = try GraphLayout(former.definition, in: session)
    renames.add(Self.newNames(from: old, to: try GraphLayout(definition, in: session)), for: letters.log.offsets)
    return renames
  }

  /// The new name of each engine that has another one, or an empty name if no engine takes its rows.
  private static func newNames(from old: GraphLayout, to new: GraphLayout) -> [String: String] {
    func dispatchers(in layout: GraphLayout) -> [Int] {
      layout.steps.indices.filter { layout.steps[$0].method.role == .parallelize }
    }
    var steps: [Int: Int] = [:]
    for (step, former) in StepMatching(from: old, to: new, fits: { _, _ in true }).formerSteps
    where new.division(of: step) == old.division(of: former) {
      steps[former] = step
    }
    for (former, step) in zip(dispatchers(in: old), dispatchers(in: new)) { steps[former] = step }
    var names: [String: String] = [:]
    for former in old.steps.indices where !old.steps[former].inputs.isEmpty && old.steps[former].table == nil {
      let isDispatcher: Bool = old.steps[former].method.role == .parallelize
      func engines(of step: Int, in layout: GraphLayout) -> [String] {
        guard isDispatcher else { return layout.engineNames(of: step) }
        return [GraphWiring.name(of: layout.steps[step], in: layout.definition, copy: nil)]
      }
      let present: [String] = steps[former].map { engines(of: $0, in: new) } ?? []
      let suffixes: [String] = isDispatcher ? ["_keys"] : old.steps[former].inputs.count > 1 ? ["", "_right"] : [""]
      for (copy, name) in engines(of: former, in: old).enumerated() where copy >= present.count || present[copy] != name
      {
        for suffix in suffixes { names[name + suffix] = copy < present.count ? present[copy] + suffix : "" }
      }
    }
    return names
  }

  /// Restores the ledger from its file and from the checkpoint. Without either, the present entries are unknown.
  func openLedger(of record: GraphRecord, after former: GraphRecord?, in session: SessionContext) throws {
    guard let letters = deadLetters else { return }
    let file: LedgerFile = LedgerFile(of: record.name, table: letters.name, at: session.site)
    do { if former?.hasDeadLetters(in: letters.name) == true { try file.load() } } catch
      where ErrorCause.of(error) == .corruption
    {
      session.notify("weir: \(record.name) may not know which rows it owes: \(ScriptError(error, at: .none).text)")
    }
    var ledger: DeadLetterLedger = file.stored ?? DeadLetterLedger(unknownBefore: letters.log.offsets.upperBound)
    if let saved = replay.savedLedger(of: letters.name) { ledger.merge(saved) }
    letters.log.resume(ledger, record.renames)
    // On a full disk, the former version of the file will do.
    do { try file.save(letters.log) } catch  where file.stored != nil && ErrorCause.of(error) == .diskFull {}
    ledgerFile = file
  }

  /// Writes the ledger, unless results wait that a crash would lose.
  /// - Precondition: a run with checkpoints has taken one since it has sent entries.
  func saveLedger() throws {
    guard let letters = deadLetters?.log, anchor != nil || blockedPart == nil else { return }
    try ledgerFile?.save(letters) { for gate in gates where anchor == nil { try gate.makeDurable() } }
  }

  /// Saves the ledger of a run without checkpoints. A failure only makes entries open again.
  func saveLastLedger(_ notify: (String) -> Void) {
    do { if anchor == nil { try saveLedger() } } catch {
      notify("weir: entries of \(deadLetters?.name ?? "") may be sent twice: \(ScriptError(error, at: .none).text)")
    }
  }

  /// Ends the replay of the dead-letter table if the subscriptions have caught up.
  func advanceReplay(_ hub: StreamHub, _ clock: any Clock) throws {
    guard try takeCheckpoint(hub, clock) == nil, let owner else { return }
    if try replay.advance(awaiting: { try hub.awaitLanes(of: owner) }) { try saveLedger() }
  }
}

extension GraphRecord {
  func hasDeadLetters(in table: String) -> Bool {
    definition.steps.contains { $0.method.role == .deadLetters && $0.name == table }
  }
}
