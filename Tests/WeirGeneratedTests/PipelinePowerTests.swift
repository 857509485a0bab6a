import Synchronization
import TestSamples
import Testing
import WeirHost

/// The power fails before each write, sync and rename in turn, while a pipeline without keys or options works. After
/// the next start, its outputs have the result of each row that the source has kept, and have it once.
@Suite struct PipelinePowerTests {
  struct Pipeline: CustomTestStringConvertible, Sendable {
    let testDescription: String
    let start: String
    let source: String
    let totals: String
    var checkpoint: String = ""
  }

  private static let archive = """
    if (not existsDatabase("dfs://d")) {
      made = database("dfs://d", VALUE, 0..2).createPartitionedTable(table(1:0, [`v], [LONG]), `rows, `v)
    }

    """

  static let pipelines: [Pipeline] = [
    Pipeline(
      testDescription: "chained graphs",
      start: """
        g = createStreamGraph("first")
        ticks = g.source(`ticks, [`v], [LONG])
        out = ticks.sink("dfs://d/rows")
        out = ticks.buffer(`between).map(t -> t).sink(`copies)
        g.submit()
        g = createStreamGraph("second")
        out = g.sourceByName(`copies).reactiveStateEngine(<cumsum(v) as v>).sink(`totals)
        g.submit()
        def add(rows) { appendOrcaStreamTable(`ticks, rows) }
        """, source: "orca_table.ticks", totals: "orca_table.totals", checkpoint: "takeOrcaCheckpoint('first')"),
    Pipeline(
      testDescription: "a handler that reads its target",
      start: """
        enableTableShareAndPersistence(streamTable(1:0, [`v], [LONG]), `ticks)
        enableTableShareAndPersistence(streamTable(1:0, [`v], [LONG]), `totals)
        go
        def keep(rows) {
          before = nullFill(exec last(v) from objByName(`totals), 0)
          objByName(`totals).append!(select before + cumsum(v) as v from rows)
          loadTable("dfs://d", `rows).append!(rows)
        }
        subscribeTable(, `ticks, `keep, -2, keep, true, persistOffset=true)
        def add(rows) { objByName(`ticks).append!(rows) }
        """, source: "ticks", totals: "totals"),
  ]

  @Test(arguments: pipelines) func eachRowCountsOnce(_ pipeline: Pipeline) throws {
    let feed = "for (i in 0:4) { add(table(long(1 1 2) as v)); flushStreaming() }"
    let first = MemoryDisk()
    try StoredLife(first).run("\(Self.archive)\(pipeline.start)\n\(feed)")
    let files = try first.files()
    var counts: Set<String> = []
    for change in stride(from: Int(Scale.seed) % Scale.faultStride + 1, to: .max, by: Scale.faultStride) {
      let disk = try MemoryDisk.holding(files)
      let calls = Atomic(Int.min)
      let cut = UnreadableDisk(disk, holdsLocks: false) {
        if calls.add(1, ordering: .relaxed).newValue == change {
          disk.beginPowerLoss(seed: Scale.seed + UInt64(change))
        }
      }
      try {
        let life = try StoredLife(cut)
        try life.run(pipeline.start)
        calls.store(0, ordering: .relaxed)
        try life.run("\(feed); \(pipeline.checkpoint); \(feed)")
      }()
      guard calls.load(ordering: .relaxed) >= change else { break }
      disk.endPowerLoss(injecting: DiskFaults())
      let life = try StoredLife(disk, start: Simulation.usualStart + 3_600_000_000_000)
      try life.run("\(pipeline.start)\n\(feed)")
      let found = try life.run(
        """
        rows = exec v from \(pipeline.source)
        print(size(rows))
        print(concat(string(cumsum(rows)), " "))
        print(concat(string(exec v from \(pipeline.totals)), " "))
        print(exec count(*) from loadTable("dfs://d", `rows))
        """)
      #expect(found[1] == found[2] && found[0] == found[3], "change \(change): \(found)")
      counts.insert(found[0])
    }
    #expect(counts.count > 1, "the cuts have all kept \(counts) rows")
  }
}
