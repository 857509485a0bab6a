import TestSamples
import Testing
import WeirHost

/// Wide tables and jobs on a disk that fails, fills up, or loses its power.
@Suite struct WideFaultTests {
  private static let create = "t = createWideTable(`inst, `t, `k, LONG, logHours=24)"
  private static let load = "t = loadWideTable(`inst, `t)"
  private static let writeCount = 40
  private static let day = WideLife.start..<WideLife.start + 86_400_000

  private static func write(_ number: Int) -> String { "updateRow(t, \(number), {a: \(number), b: \"text\"})" }

  private static func disk(withWrites count: Int) throws -> MemoryDisk {
    let disk = MemoryDisk()
    try WideLife(disk, fileBytes: 200).run(([create] + (0..<count).map(write)).joined(separator: "\n"))
    return disk
  }

  /// The keys in the table, after checking that the change log has the same writes, whole.
  private static func keys(_ life: WideLife) throws -> [Int] {
    let rows = try life.run(load + "\nfor (k in exec k from t) print(k)")
    #expect(try life.run("for (k in getWideTableChangelog(t).k) print(k)") == rows)
    let keys = rows.enumerated().filter { $0.offset % 2 == 0 }.compactMap { Int($0.element) }
    #expect(rows == keys.flatMap { ["\($0)", "\($0)"] })
    return keys
  }

  @Test(arguments: ([nil, 1, 2, 3] as [UInt64?]).sampled(every: 2)) func powerFailsAtEveryStepOfTheWrites(
    survival: UInt64?
  ) throws {
    for step in stride(from: 1, to: .max, by: Sample.count(1, small: 7)) {
      let disk = try Self.disk(withWrites: 0)
      disk.inject(DiskFaults(lastChange: step))
      var (returned, synced) = (0, 0)
      do {
        let life = WideLife(disk, fileBytes: 200)
        try life.run(Self.load)
        while returned < Self.writeCount, life.failure(of: Self.write(returned)).isEmpty {
          returned += 1
          guard returned % 7 == 0 else { continue }
          try life.run("sleep(1500)")
          if disk.changeCount < step { synced = returned }
        }
      }
      let isComplete = disk.changeCount < step
      disk.losePower(seed: survival.map { $0 &* 1000 &+ UInt64(step) })
      let life = WideLife(disk, at: WideLife.start + 60_000, fileBytes: 200)
      let keys = try Self.keys(life)
      try #require(keys == Array(0..<keys.count), "step \(step)")
      try #require(((isComplete ? returned : synced)...returned + 1).contains(keys.count), "step \(step)")
      try life.run(Self.write(keys.count))
      #expect(try Self.keys(life) == Array(0...keys.count))
      guard !isComplete else { return #expect(try disk.files(under: "/home").contains { $0.hasSuffix(".rows") }) }
    }
  }

  @Test func aFullDiskRefusesWritesUntilItHasRoom() throws {
    for room in stride(from: 0, to: 4000, by: 97).sampled(every: 6) {
      let disk = try Self.disk(withWrites: 3)
      var accepted = [0, 1, 2]
      do {
        let life = WideLife(disk, fileBytes: 200)
        try life.run(Self.load)
        disk.inject(DiskFaults(capacityBytes: disk.usedBytes + room))
        for number in 3..<100 {
          let failure = life.failure(of: Self.write(number))
          if failure.isEmpty { accepted.append(number) } else { try #require(failure.contains("No space")) }
        }
        try #require(accepted.count < 100)
        try #require(try Self.keys(life) == accepted, "room \(room)")
        disk.inject(DiskFaults())
        try life.run(Self.write(100))
      }
      disk.losePower()
      #expect(try Self.keys(WideLife(disk)) == accepted + [100], "room \(room)")
    }
  }

  @Test(arguments: ["txtfilewriter", "odpswriter"]) func aJobThatFailsAtAnyStepRunsAgain(writer: String) throws {
    let options =
      "path: `out, fileName: `part, writeMode: `truncate, project: `p, table: `t, column: [\"*\"], truncate: true"
    let job = WideLife.job(Self.day, channels: 2, writer: writer, options.replacing("`out", with: "\"/out\""))
    func lineCount(_ life: WideLife, _ disk: MemoryDisk) throws -> Int {
      guard writer == "odpswriter" else {
        return try disk.files(under: "/out").reduce(0) { try $0 + disk.contents(of: $1).count { $0 == 10 } }
      }
      return try life.run("for (k in exec k from loadTable(\"dfs://p/t\", `t)) print(k)").count
    }
    for step in stride(from: 1, to: .max, by: Sample.count(1, small: 7)) {
      let disk = try Self.disk(withWrites: 10)
      disk.inject(DiskFaults(lastChange: step))
      let failure = WideLife(disk).failure(of: job)
      let isComplete = disk.changeCount < step
      disk.losePower(seed: UInt64(step))
      let life = WideLife(disk)
      let hasStatus = life.failure(of: "assert size(loadWideTable(`inst, `status)) == 5").isEmpty
      try #require(hasStatus || !failure.isEmpty, "step \(step): the job has returned, and its status is lost")
      if hasStatus { try #require(try lineCount(life, disk) == 20, "step \(step): a status without its lines") }
      try life.run(job)
      try #require(try lineCount(life, disk) == 20, "step \(step)")
      if isComplete { return #expect(step > 10 && failure.isEmpty) }
    }
  }

  @Test func aJobOnAFullDiskStoresNoStatusAndLeavesNoFile() throws {
    let disk = try Self.disk(withWrites: 100)
    disk.inject(DiskFaults(capacityBytes: disk.usedBytes + 1000))
    let life = WideLife(disk)
    let failure = life.failure(
      of: WideLife.job(Self.day, writer: "txtfilewriter", "path: \"/out\", fileName: `part, writeMode: `append"))
    #expect(failure.contains("writer.parameter: WriteFailed: ") && failure.contains("No space"))
    #expect(try disk.list("/out") == [])
    #expect(try life.run("print(size(loadWideTable(`inst, `status)))") == ["0"])
  }

  // MARK: Retries

  private static func life(failingReads count: Int, isOpen: Bool) throws -> WideLife {
    let disk = try disk(withWrites: 1)
    let life = WideLife(disk)
    if isOpen { try life.run(load + "\nsize(t)") }
    var faults = DiskFaults()
    faults.failingReads = (suffix: ".log", count: count)
    disk.inject(faults)
    return life
  }

  @Test(arguments: [false, true]) func failedReadsAreRepeatedAfterPausesThatDouble(isOpen: Bool) throws {
    let life = try Self.life(failingReads: 9, isOpen: isOpen)
    let printed = try life.run("print(\(WideLife.job(Self.day)).sent)")
    #expect(printed == ["0\ta\t\(WideLife.start)\t0\tU", "0\tb\t\(WideLife.start)\ttext\tU", "1"])
    #expect(life.clock.sleptMilliseconds == [100, 200, 400, 800, 1600, 3200, 6400, 10000, 10000])
  }

  @Test(arguments: [false, true]) func theThirdFailureEndsAJobWithTwoRetries(isOpen: Bool) throws {
    let life = try Self.life(failingReads: 3, isOpen: isOpen)
    #expect(life.failure(of: WideLife.job(Self.day, reader: ", maxRetries: 2")).contains("dataTable: ReadFailed: "))
    #expect(life.clock.sleptMilliseconds == [100, 200])
    #expect(try life.run("print(\(WideLife.job(Self.day.upperBound..<Int64.max)).resumed)") == ["false"])
  }

  // MARK: Damage

  @Test func aTornOrDamagedFileIsNeverReadAsOtherRows() throws {
    let original = try Self.disk(withWrites: 30)
    let paths = try original.files(under: "/home/wide")
    let lastLog = try #require(paths.last { $0.hasSuffix(".log") })
    for path in paths {
      let bytes = try original.contents(of: path)
      for offset in stride(from: 1, to: bytes.count, by: Sample.count(23, small: 211)) {
        var flipped = bytes
        flipped[offset] ^= 0x10
        for damaged in [flipped, Array(bytes[..<offset])] {
          try original.write(damaged, to: path)
          let life = WideLife(original, isReadOnly: true)
          let failure = life.failure(of: Self.load + "\nsize(t)\ngetWideTableChangelog(t)")
          guard failure.isEmpty else {
            #expect(failure.contains(path), "\(failure)")
            continue
          }
          // Only the last log file may lose records at its end: that is a write which was cut short.
          let keys = try Self.keys(life)
          #expect(keys == Array(0..<(path == lastLog && damaged != flipped ? keys.count : 30)), "\(path) \(offset)")
        }
      }
      try original.write(bytes, to: path)
    }
  }

  @Test func aMissingLogFileEndsAJobAtOnce() throws {
    let disk = try Self.disk(withWrites: 30)
    try disk.remove(try disk.files(under: "/home/wide")[1])
    let life = WideLife(disk)
    #expect(life.failure(of: WideLife.job(Self.day)).contains("ReadFailed"))
    #expect(life.clock.sleptMilliseconds.isEmpty)
  }

  @Test func aReadOnlyProcessFollowsTheWriter() throws {
    let disk = MemoryDisk()
    let (writer, reader) = (WideLife(disk, fileBytes: 200), WideLife(disk, isReadOnly: true))
    try writer.run(Self.create)
    try reader.run(Self.load)
    for round in 1...3 {
      try writer.run((round * 30 - 30..<round * 30).map(Self.write).joined(separator: "\n"))
      try writer.run("setChangelogHours(t, 0)\nsetChangelogHours(t, 1)")
      #expect(try reader.run("print(size(t))") == ["\(round * 60)"])
    }
    #expect(reader.failure(of: Self.write(0)).contains("--read-only"))
    #expect(reader.failure(of: WideLife.job(Self.day)).contains("ReadOnly"))
    try writer.run("dropWideTable(`inst, `t)")
    #expect(reader.failure(of: "size(t)").contains("was dropped"))
  }
}
