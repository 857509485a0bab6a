import TestSamples
import Testing
import WeirHost

/// The exported lines are enough to rebuild a table, however a chain of jobs cuts the time.
@Suite struct JobChainTests {
  /// The expected table: key, column name, version, value as `string` shows it.
  private struct Model {
    var rows: [String: [String: [Int64: String]]] = [:]
    var lineCount = 0
    let versionsMax: Int

    var cells: [String] {
      rows.flatMap { key, row in row.flatMap { name, versions in versions.map { "\(key) \(name) \($0) \($1)" } } }
    }

    /// Makes a random write in the model, and gives its statement.
    mutating func write(at now: Int64, _ random: inout SeededRandom) -> String {
      let (text, number) = (["", "a", "ab", "m", "z"][Int(random.next(below: 5))], Int(random.next(below: 60)) - 30)
      let (key, literal) = ("\(text) \(number)", "(\"\(text)\", \(number))")
      let kind = random.next(below: 10)
      if kind < 3 {
        rows[key] = nil
        lineCount += 1
      }
      if kind == 0 { return "deleteRow(t, \(literal))" }
      let cells = (0..<random.next(below: 6) + (kind < 3 ? 0 : 1)).map { _ in
        change(key, mayDelete: kind >= 3, now, &random)
      }
      lineCount += cells.count
      return "\(kind < 3 ? "putRow" : "updateRow")(t, \(literal), [\(cells.joined(separator: ", "))])"
    }

    private mutating func change(_ key: String, mayDelete: Bool, _ now: Int64, _ random: inout SeededRandom) -> String {
      let name = "c\(random.next(below: 5))"
      let version = random.next(below: 2) == 0 ? nil : Int64(random.next(below: 4))
      let suffix = version.map { ", \($0)" } ?? ""
      var versions = rows[key]?[name] ?? [:]
      defer { rows[key, default: [:]][name] = versions }
      if mayDelete, random.next(below: 4) == 0 {
        if let version { versions[version] = nil } else { versions = [:] }
        return "(\"\(name)\", NULL\(suffix))"
      }
      let number = random.next(below: 100)
      let values = [
        ("\(number)l", "LONG \(number)"), ("\(number).5", "DOUBLE \(number).5"),
        ("\"s\(number)\"", "STRING s\(number)"),
        ("\"\"", "STRING "), ("blob(\"b\(number)\")", "BLOB b\(number)"), ("true", "BOOL true"),
      ]
      let (literal, shown) = values[Int(random.next(below: 6))]
      versions[version ?? now] = shown
      if versions.count > versionsMax, let oldest = versions.keys.min() { versions[oldest] = nil }
      return "(\"\(name)\", \(literal)\(suffix))"
    }
  }

  private static let prelude = """
    t = loadWideTable("inst", "t")
    def applyLines(lines) {
      copy = loadWideTable("inst", "copy")
      for (i in 0:size(lines)) {
        key = (lines.k[i], lines.n[i])
        if (lines.opType[i] == "DR") deleteRow(copy, key)
        else if (lines.opType[i] == "DA") updateRow(copy, key, [(lines.columnName[i], NULL)])
        else updateRow(copy, key, [(lines.columnName[i], lines.columnValue[i], lines.version[i])])
        print(lines.sequenceInfo[i])
      }
    }
    def printCells(name) {
      rows = select * from loadWideTable("inst", name) where version >= 0
      for (i in 0:size(rows)) {
        value = rows.columnValue[i]
        shown = iif(typestr(value) == "BOOL", "true", string(value))
        print(concat([rows.k[i], string(rows.n[i]), rows.columnName[i], string(rows.version[i]), typestr(value), shown], " "))
      }
    }
    """

  @Test(arguments: 1...Sample.count(12, small: 2) as ClosedRange<UInt64>) func theLinesRebuildTheTable(
    seed: UInt64
  ) throws {
    var random = SeededRandom(seed: seed)
    var model = Model(versionsMax: Int(random.next(below: 3)) + 1)
    let (disk, fileBytes) = (MemoryDisk(), [300, 2000, 1 << 20][Int(seed % 3)])
    let definition = "`k`n, [STRING, LONG], maxVersions=\(model.versionsMax)"
    try WideLife(disk).run(
      """
      createWideTable("inst", "t", \(definition), logHours=168\(seed % 4 == 0 ? "" : ", splitPoints=[\"a\", \"m\"]"))
      createWideTable("inst", "copy", \(definition))
      """)
    var (now, start) = (WideLife.start, WideLife.start)
    var exported: [String] = []
    for round in 0..<8 {
      let life = WideLife(disk, at: now, fileBytes: fileBytes)
      var script = [Self.prelude]
      for _ in 0..<random.next(below: 150) {
        script.append(model.write(at: now, &random))
        let pause = Int64(random.next(below: 3) == 0 ? random.next(below: 50) : 0)
        if pause > 0 { script.append("sleep(\(pause))") }
        now += pause
      }
      try life.run(script.joined(separator: "\n"))
      // The ends lie in the past and in the future, and the last one after all writes.
      for isLast in [false, round == 7] where isLast || random.next(below: 3) > 0 {
        let end = max(start + 1, isLast ? now + 10_000 : now + 300 - Int64(random.next(below: 1200)))
        let job = WideLife.job(
          start..<end, channels: Int(random.next(below: 4)) + 1, reader: ", isExportSequenceInfo: true", "print: false")
        exported += try life.run("applyLines(\(job).lines)")
        start = end
      }
      // The clock of the next process may be behind, but not before the chain's start.
      now = max(WideLife.start, now + Int64(random.next(below: 200)) - (round < 6 ? 100 : 0))
    }
    #expect(exported.count == model.lineCount && Set(exported).count == model.lineCount)
    let life = WideLife(disk, at: now)
    let (original, copy) = (try life.run(Self.prelude + "\nprintCells(`t)"), try life.run("printCells(`copy)"))
    #expect(original.sorted() == model.cells.sorted())
    #expect(copy == original && original.count > 100)
  }

  @Test func aResumedJobReadsNothingBeforeItsPosition() throws {
    let (disk, start) = (MemoryDisk(), WideLife.start)
    try WideLife(disk).run(
      """
      t = createWideTable("inst", "t", "k", LONG, logHours=24)
      for (i in 0:300) putRow(t, i, {c: i})
      sleep(1000)
      putRow(t, -1, {})
      \(WideLife.job(start..<start + 1000))
      """)
    let older = try disk.files(under: "/home/wide/inst/t/shard_00000001").dropLast(3)
    #expect(older.count > 20)
    for path in older { try disk.write(Array("unreadable".utf8), to: path) }
    #expect(try WideLife(disk).run(WideLife.job(start + 1000..<start + 2000)) == ["-1\tnull\tnull\tnull\tDR"])
  }

  @Test func expiredFilesAreRemovedAndReported() throws {
    let (disk, start) = (MemoryDisk(), WideLife.start)
    let life = WideLife(disk)
    try life.run("t = createWideTable(`inst, `t, `k, LONG, logHours=1)\n" + WideLife.job(start - 1..<start))
    try life.run("for (i in 0:2000) { putRow(t, i % 5, {c: i}); sleep(60000) }")
    #expect(try disk.files(under: "/home/wide/inst/t").count < 20)
    let printed = try life.run(
      "result = \(WideLife.job(start..<start + 2000 * 60_000, "print: false"))\nprint(result.sent, concat(result.warnings))"
    )
    #expect(printed[0] == "60" && printed[1].contains("ChangesExpired"))
    #expect(try life.run("print(exec sum(long(columnValue)) from t)") == ["\((1995..<2000).reduce(0, +))"])
  }
}
