import TestSamples
import Testing
import WeirHost
import WeirTables

/// Each allocation and each disk call of a statement fails in turn, and it is stopped at each check. The statement then
/// has happened or not, as it says; later statements work; and the next process has the rows of the model.
@Suite struct FailureInTheMiddleTests {
  enum Fault: CaseIterable, Sendable {
    case allocation, diskChange, diskRead, descriptor, stop

    /// Runs `body`, in which the call with this number fails.
    /// - Returns: whether there were so many calls.
    func strikes(
      call number: Int, _ life: StoredLife, _ disk: MemoryDisk, _ reads: UnreadableDisk, _ body: () -> Void
    ) -> Bool {
      switch self {
      case .stop: return life.stopping(atCheck: number, body)
      case .allocation:
        let fault = AllocationFault(failing: number)
        fault.whileActive(body)
        return fault.hasFailed
      case .diskChange:
        disk.inject(DiskFaults(failingChange: number))
        defer { disk.inject(DiskFaults()) }
        body()
        return disk.changeCount >= number
      case .diskRead, .descriptor:
        reads.fail(call: number, forDescriptor: self == .descriptor)
        body()
        return reads.endFault()
      }
    }
  }

  @Test(arguments: StoredKind.allCases, Fault.allCases) func aStatementFails(kind: StoredKind, fault: Fault) throws {
    for seed in Scale.seed..<Scale.seed + UInt64(Scale.factor) {
      var history = StoredHistory(kind, seed: seed)
      var (disk, rows) = try history.sampleHome()
      let additions = history.additions()
      var count = 0
      // Nil stands for the opening and the first query.
      for step in [nil] + history.steps() {
        let trial = Trial(kind: kind, fault: fault, files: try disk.files(), before: rows, step, additions, seed: seed)
        for call in stride(from: 1, to: .max, by: Scale.faultStride) {
          if Sample.isSmall, call > 2 * Scale.faultStride { break }
          guard try trial.run(failing: call) else { break }
          count += 1
        }
        guard let step else { continue }
        disk = try MemoryDisk.holding(trial.files)
        try kind.life(on: disk).run(kind.opening + ";\n" + step.script)
        step.change(&rows)
      }
      #expect(count * Scale.faultStride > 5, "the faults reach no call")
    }
  }

  private struct Trial {
    let kind: StoredKind
    let fault: Fault
    let files: [String: [UInt8]]
    let before: StoredKind.Rows
    let step: StoredKind.Step?
    let additions: [StoredKind.Step]
    let seed: UInt64

    init(
      kind: StoredKind, fault: Fault, files: [String: [UInt8]], before: StoredKind.Rows, _ step: StoredKind.Step?,
      _ additions: [StoredKind.Step], seed: UInt64
    ) {
      (self.kind, self.fault, self.files, self.before) = (kind, fault, files, before)
      (self.step, self.additions, self.seed) = (step, additions, seed)
    }

    /// - Returns: false when the statement has fewer calls, or after a wrong result.
    func run(failing call: Int) throws -> Bool {
      let disk = try MemoryDisk.holding(files)
      var context = "seed \(seed), call \(call) of `\(step?.script ?? kind.opening)`"
      do {
        guard let (models, isDurable) = try firstLife(on: disk, failing: call, &context) else { return false }
        if isDurable { disk.losePower(seed: UInt64(call)) }
        context += ", in the next process"
        let life = try kind.life(on: disk)
        try life.run(kind.opening)
        try Self.require(try kind.rows(in: life), among: models)
        return true
      } catch {
        Issue.record("\(context): \((error as? Mismatch)?.text ?? StoredLife.message(error))")
        return false
      }
    }

    /// - Returns: the possible rows at its end, and whether all of them have to outlive a power failure.
    private func firstLife(
      on disk: MemoryDisk, failing call: Int, _ context: inout String
    ) throws -> (models: [StoredKind.Rows], isDurable: Bool)? {
      let reads = UnreadableDisk(disk)
      let life = try kind.life(on: reads)
      if step != nil { try life.run(kind.opening) }
      var outcome: Result<StoredKind.Rows?, any Error> = .success(nil)
      let isReached = fault.strikes(call: call, life, disk, reads) {
        outcome = Result {
          try life.run(step?.script ?? kind.opening)
          return try step == nil ? kind.rows(in: life) : nil
        }
      }
      guard isReached else { return nil }
      var after = before
      step?.change(&after)
      var models = [after]
      switch outcome {
      case .success(let found): if let found { try Self.require(found, among: models) }
      case .failure(let error):
        let message = StoredLife.message(error)
        context += " (\(message))"
        // A stop may come when the statement is complete.
        models = fault == .stop || message.contains("the outcome is unknown") ? [before, after] : [before]
        // A search table whose shards lack a message asks for a restart.
        if step == nil || (kind == .search && fault != .stop && models.count > 1) { try life.run(kind.opening) }
      }
      try Self.require(try kind.rows(in: life), among: models)
      // These logs may have lost records when a sync fails, and take no more.
      let mayStop = fault == .diskChange && (kind == .wide || kind == .search)
      for addition in additions {
        do { try life.run(addition.script) } catch {
          let message = StoredLife.message(error)
          guard mayStop, message.contains("cannot sync") || message.contains("earlier write failed") else {
            throw error
          }
          continue
        }
        for index in models.indices { addition.change(&models[index]) }
      }
      try Self.require(try kind.rows(in: life), among: models)
      return (models, !mayStop)
    }

    private struct Mismatch: Error { let text: String }

    private static func require(_ found: StoredKind.Rows, among models: [StoredKind.Rows]) throws {
      guard !models.contains(found) else { return }
      let keys = Set(found.keys).union(models[0].keys).filter { found[$0] != models[0][$0] }.sorted()
      let texts = keys.map { "\($0) is \(found[$0] ?? -1), not \(models[0][$0] ?? -1)" }
      throw Mismatch(text: texts.joined(separator: "; "))
    }
  }
}
