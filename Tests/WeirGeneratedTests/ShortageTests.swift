import Synchronization
import TestSamples
import Testing
import WeirHost

/// Memory or descriptors run short before each write, sync and rename in turn, while a pipeline works. Afterwards its
/// outputs have the result of each row that the source has taken, and have it once, without a restart.
@Suite struct ShortageTests {
  private static let archive = """
    made = database("dfs://d", VALUE, 0..2).createPartitionedTable(table(1:0, [`v], [LONG]), `rows, `v)

    """

  @Test(arguments: PipelinePowerTests.pipelines, [Shortage.memory, .descriptors])
  func eachRowCountsOnce(_ pipeline: PipelinePowerTests.Pipeline, _ shortage: Shortage) throws {
    var waitCount = 0
    for change in stride(from: Int(Scale.seed) % Scale.faultStride + 1, to: .max, by: Scale.faultStride) {
      let disk = MemoryDisk()
      let calls = Atomic(Int.min)
      let simulation = Mutex<Simulation?>(nil)
      let life = try StoredLife(
        UnreadableDisk(disk) {
          guard calls.add(1, ordering: .relaxed).newValue == change else { return }
          var faults = DiskFaults()
          faults.lacksDescriptors = shortage == .descriptors
          disk.inject(faults)
          if shortage == .memory { simulation.withLock { $0 }?.refuseMemory(forNanoseconds: 3_600_000_000_000) }
        })
      simulation.withLock { [own = life.simulation] in $0 = own }
      try life.run("\(Self.archive)\(pipeline.start)\nbatch = table(take(long(1 1 2), 600) as v)")
      calls.store(0, ordering: .relaxed)
      for _ in 0..<3 { _ = life.failure(of: "add(batch)") }
      try life.run("sleep(20000)")
      let hasStruck = calls.exchange(.min, ordering: .relaxed) >= change
      disk.inject(DiskFaults())
      life.simulation?.refuseMemory(forNanoseconds: 0)
      let found = try life.run(
        """
        add(batch)
        sleep(20000)
        rows = exec v from \(pipeline.source)
        print(eqObj(cumsum(rows), exec v from \(pipeline.totals)))
        print(size(rows) == (exec count(*) from loadTable("dfs://d", `rows)))
        """)
      #expect(found == ["true", "true"], "change \(change): \(found) \(life.notices)")
      if life.notices.contains(where: { $0.contains("Weir tries again") }) { waitCount += 1 }
      if !hasStruck || Sample.isSmall && waitCount > 1 { break }
    }
    #expect(waitCount > 0, "no shortage has met the pipeline")
  }
}
