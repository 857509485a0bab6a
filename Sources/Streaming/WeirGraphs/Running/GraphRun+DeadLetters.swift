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
    guard let former, let letters = deadLetters, former.hasDeadLetters(in: letters.name, like: definition) else {
      return StepRenames()
    }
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

  /// Restores the ledger from its file and from a checkpoint. Without either, the present entries are unknown.
  func readLedger(
    of record: GraphRecord, after former: GraphRecord?, _ marks: GraphMarks, in session: SessionContext
  ) throws {
    guard let letters = deadLetters, let file = letters.file else { return }
    do { if former?.hasDeadLetters(in: file.table, like: record.definition) == true { try file.load() } } catch
      where ErrorCause.of(error) == .corruption
    {
      session.notify("weir: \(record.name) may not know which rows it owes: \(ScriptError(error, at: .none).text)")
    }
    var ledger: DeadLetterLedger = file.stored ?? DeadLetterLedger(unknownBefore: letters.log.offsets.upperBound)
    if let saved = marks.ledger(of: file.table) { ledger.merge(saved) }
    letters.log.resume(ledger, record.renames)
  }

  /// Writes the ledger with which the run begins.
  func saveFirstLedger() throws {
    if let letters = deadLetters, let file = letters.file {
      // On a full disk, the former version of the file will do.
      do { try file.save(letters.log) } catch  where file.stored != nil && ErrorCause.of(error) == .diskFull {}
    }
    isLedgerOpen = true
  }

  /// Writes the ledger, unless results wait that a crash would lose.
  /// - Precondition: a run with checkpoints has taken one since it has sent entries.
  func saveLedger() throws {
    guard let letters = deadLetters, anchor != nil || blockedPart == nil else { return }
    try letters.file?.save(letters.log) { for gate in gates where anchor == nil { try gate.makeDurable() } }
  }

  /// Saves the ledger of a run without checkpoints. A failure only makes entries open again.
  func saveLastLedger(_ notify: (String) -> Void) {
    do { if anchor == nil, isLedgerOpen { try saveLedger() } } catch {
      notify("weir: entries of \(deadLetters?.name ?? "") may be sent twice: \(ScriptError(error, at: .none).text)")
    }
  }
}

extension GraphRecord {
  /// Whether it has had the dead-letter table of a later definition.
  func hasDeadLetters(in table: String?, like later: GraphDefinition) -> Bool {
    table != nil && definition.declaredDeadLetters == later.declaredDeadLetters
  }
}
