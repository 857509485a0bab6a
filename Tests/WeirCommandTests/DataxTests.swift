import TestSamples
import Testing
import WeirHost

/// `weir datax` and wide tables with the built executable, also when it is killed.
@Suite struct DataxTests {
  private static func job(_ writer: String) -> String {
    """
    {"job": {"setting": {"speed": {"channel": 2}}, "content": [{ // a remark
      "reader": {"name": "otsstreamreader", "parameter": {"endpoint": "e", "accessId": "i", "accessKey": "secret",
        "instanceName": "inst", "dataTable": "t", "statusTable": "status",
        "startTimestampMillis": "${start}", "endTimestampMillis": "$end"}},
      "writer": \(writer)}]}}
    """
  }

  private static let printing = job(#"{"name": "streamwriter", "parameter": {"fieldDelimiter": ","}}"#)
  private static let create = "t = createWideTable(`inst, `t, `k, LONG, logHours=24, splitPoints=[100])\n"
  private static let command = "weir --simulate-at 1447300000000 datax -p '-Dstart=1447220000000 -Dend=1447290000000'"

  private static func sandbox(job: String = printing) throws -> Sandbox {
    let box = try Sandbox()
    try box.disk.write(Array(job.utf8), to: box.path + "/job.json")
    try box.weir(create + "putRow(t, 1, {c: 2})", options: "--simulate-at 2015.11.11T20:00:00", after: "TZ=CST-8")
    return box
  }

  @Test(arguments: [printing, "\u{FEFF}" + printing.replacing("\n", with: "\r\n")])
  func printsTheLinesAndTheSummary(job: String) throws {
    let output = try Self.sandbox(job: job).run("\(Self.command) -j -Xms1g --jobid=7 job.json --strict 2>/dev/null")
    #expect(
      output == """
        1,null,null,null,DR
        1,c,1447243200000,2,U
        任务启动时刻                    : 2015-11-12 03:46:40
        任务结束时刻                    : 2015-11-12 03:46:40
        任务总计耗时                    :                  0s
        任务平均流量                    :               36B/s
        记录写入速度                    :              2rec/s
        读出记录总数                    :                   2
        读写失败总数                    :                   0

        """)
  }

  @Test(arguments: [
    ("weir datax job.json", "job.json: job.content[0].reader.parameter.startTimestampMillis: BadParameter: ", 1),
    ("weir datax none.json", "weir: cannot open 'none.json'", 3),
    ("weir datax -Dkey=secret job.json", "weir: unknown option '-D'", 2),
    ("weir datax -p key=secret job.json", "weir: word 1 in the value of '-p'", 2),
    ("weir --simulate-at soon datax job.json", "weir: '--simulate-at' takes a local time", 2),
    ("sed 's/\"secret\"/secret/' job.json >bad.json; weir datax bad.json", "bad.json:2:102: BadJson: ", 1),
    ("weir --read-only datax -p '-Dstart=1 -Dend=2' job.json", "job.json: job.content[0].reader.parameter.statusT", 1),
  ]) func anErrorShowsNoAccessKey(command: String, start: String, status: Int) throws {
    let output = try Self.sandbox().run(command + "; echo $?")
    #expect(output.hasPrefix(start) && output.hasSuffix("\n\(status)\n") && !output.contains("secret"), "\(output)")
    if status != 2 { #expect(output.count { $0 == "\n" } == 2) }
  }

  @Test(arguments: [
    "datax -p'-Dstart=1 -Dend=2'", "datax --params='-Dstart=1 -Dend=2' -j-Xms1g -m standalone",
    "--json datax -p -Dstart=1 --params -Dend=2 --jvm x --mode=local --jobid 7 --loglevel=info --",
  ]) func takesEveryFormOfTheLaunchersOptions(words: String) throws {
    let output = try Self.sandbox().run("weir \(words) job.json; echo $?")
    #expect(output.contains("读出记录总数") && output.hasSuffix("\n0\n"), "\(output)")
  }

  @Test func linesThatCannotBePrintedLeaveNoStatus() throws {
    let box = try Self.sandbox()
    #expect(try box.run("\(Self.command) job.json >/dev/full").contains("WriteFailed: cannot write the output"))
    #expect(try box.weir("size(loadWideTable(`inst, `status))") == "0\n")
  }

  @Test func aFileNamedDataxRunsAsAScript() throws {
    let box = try Sandbox()
    #expect(try box.run("echo 'print(args())' >datax; weir datax job.json") == "[\"job.json\"]\n")
    #expect(try box.run("echo '#!/bin/sh' >datax; weir datax job.json").hasPrefix("weir: cannot open 'job.json'"))
    #expect(try box.run("rm datax; mkdir datax; weir datax job.json").hasPrefix("weir: cannot open 'job.json'"))
  }

  /// Each step writes a row of 20 kB, so that the kills also meet new log files and snapshots.
  @Test func aKilledWriterLosesNoWriteThatReturned() throws {
    let box = try Sandbox()
    try box.weir(Self.create)
    let writing = """
      t = loadWideTable(`inst, `t)
      text = repeat("x", 20000)
      for (i in size(t) / 2 + til(300)) {
        putRow(t, i, {a: i, b: text})
        saveTextFile(string(i + 1) + "\\n", "done", true)
      }
      sleep(60000)
      """
    let looking = """
      t = loadWideTable(`inst, `t)
      n = size(t) / 2
      lines = getWideTableChangelog(t)
      assert eqObj((exec k from t where columnName = "b"), long(til(n))) && size(lines) == 3 * n
      n
      """
    var random = SeededRandom(seed: 32)
    var count = 0
    try box.disk.write(Array(writing.utf8), to: box.path + "/writing.dos")
    for round in 0..<60 where round < Sample.count(10, small: 3) || count < Sample.count(1200, small: 60) {
      // The time of the kill counts from the first write, however slowly the process starts.
      try box.run(
        """
        weir writing.dos & for i in $(seq 3000); do [ -s done ] && break; sleep 0.01; done
        sleep \(Double(random.next(below: 100)) / 1000); kill -9 $!; wait
        """)
      let noted = try box.run("cat done").split(separator: "\n", omittingEmptySubsequences: false).dropLast()
      let done = max(count, noted.last.flatMap { Int($0) } ?? 0)
      try box.run("rm done")
      let output = try box.weir(looking)
      count = try #require(Int(output.dropLast()), "\(output)")
      #expect((done...done + 1).contains(count))
    }
    #expect(count >= 60)
  }

  @Test func aSimulatedClockRemovesNoCheckpoint() throws {
    let box = try Sandbox()
    try box.disk.write(Array(Self.printing.utf8), to: box.path + "/job.json")
    let (future, hour) = (7_000_000_000_000, 3_600_000)
    try box.weir(Self.create, options: "--simulate-at \(future)")
    for start in [future + hour, future + 40 * 24 * hour] {
      try box.run("weir --simulate-at \(start + 2 * hour) datax -p '-Dstart=\(start) -Dend=\(start + hour)' job.json")
    }
    // Each of the two jobs has five cells.
    #expect(try box.weir("exec count(*) from loadWideTable(`inst, `status)") == "10\n")
  }

  @Test func aKilledJobThatRunsAgainMissesNoLine() throws {
    let writer = #"{"name": "txtfilewriter", "parameter": {"path": "out", "fileName": "p", "writeMode": "truncate"}}"#
    let box = try Self.sandbox(job: Self.job(writer))
    try box.weir(
      "t = loadWideTable(`inst, `t)\nfor (i in 2..10000) putRow(t, i, {c: i})", options: "--simulate-at 1447250000000")
    for milliseconds in [5, 10, 15, 20, 30, 50, 80, 130, 210, 340].reversed().sampled(every: 5) {
      try box.run("timeout --foreground -s KILL \(Double(milliseconds) / 1000) \(Self.command) job.json")
      let counts = try box.run(
        "\(Self.command) job.json >/dev/null 2>&1; cat out/* | sort -u | wc -l; ls -A out | wc -l")
      #expect(counts.split(whereSeparator: \.isWhitespace) == ["20000", "2"])
    }
  }
}
