import Glibc
import TestSamples
import Testing

/// The built executable among links, signals, limits and settings of the operating system.
@Suite struct SystemTests {
  private let sandbox: Sandbox

  init() throws { sandbox = try Sandbox() }

  // MARK: Files

  @Test(arguments: ["work", "link", "link/"]) func rmdirFollowsNoLink(directory: String) throws {
    try sandbox.run("mkdir work keep; touch keep/a; ln -s keep link; cd work; ln -s ../keep l; ln -s no d; ln -s o o")
    #expect(try sandbox.weir("rmdir(\"\(directory)\", true)\nexists(\"\(directory)\")") == "false\n")
    #expect(try sandbox.run("ls keep") == "a\n")
  }

  @Test func openingADatabaseRemovesNothingThroughALink() throws {
    let making = "t = table(1 2 as id, 3 4 as v)\nx = database(\"a\", VALUE, 1 2).createPartitionedTable(t, `t, `id)"
    try sandbox.weir(making + ".append!(t)\ny = database(\"b\", VALUE, 1 2)")
    try sandbox.weir("database(\"b\")", after: "ln -s ../a/1 b/other;")
    #expect(try sandbox.weir("exec v from loadTable(\"a\", `t)") == "[3,4]\n")
  }

  @Test func namesNeedNotBeUTF8() throws {
    let script = """
      t = files("work")
      t.fileSize
      file("work/" + t.filename[0]).readLine()
      rmdir("work", true)
      exists("work")
      """
    let making = #"mkdir work; echo abc >"work/$(printf 'a\377')"; echo >"work/$(printf 'b\364\217\272\200')";"#
    #expect(try sandbox.weir(script, after: making) == "[4,1]\nabc\nfalse\n")
  }

  @Test func closedStandardDescriptorsDamageNoTable() throws {
    let script = "t = mvccTable(1:0, [`s], [SYMBOL], \"m\", `t)\ninsert into t values(`a)\nprint(\"text\")"
    #expect(try sandbox.weir(script, options: "<&- >&-").contains("cannot write the output"))
    try sandbox.weir(script, options: "<&- >&- 2>&-", after: "rm -r m;")
    #expect(try sandbox.weir("exec s from loadMvccTable(\"m\", `t)") == "[\"a\"]\n")
  }

  @Test func standardInputMayBeNonBlocking() throws {
    let unblock = "dd iflag=nonblock count=0 status=none"
    #expect(try sandbox.run("(sleep 0.5; echo 1+2) | (\(unblock); weir)") == "3\n")
  }

  @Test func theHistoryIsPrivate() throws {
    try sandbox.run("touch .weir_history; chmod 644 .weir_history")
    let terminal = try Executable.prompt(home: sandbox.path)
    terminal.type("40 + 2\n")
    try terminal.expect("42\r\nweir> ")
    #expect(try sandbox.run("stat -c %a .weir_history") == "600\n")
  }

  // MARK: Output and signals

  /// Starts a script, waits for its line `ready`, and sends a signal twice, as `timeout` does.
  private func signal(_ name: String, to script: String, options: String = "") throws -> String {
    try sandbox.disk.write(Array(script.utf8), to: sandbox.path + "/script.dos")
    return try sandbox.run(
      """
      weir \(options) script.dos >out 2>errors &
      for i in $(seq 600); do grep -qs ready out && break; sleep 0.05; done
      tail -n 1 out; kill -\(name) $!; kill -\(name) $! 2>/dev/null; wait $!; echo $?
      """)
  }

  @Test(arguments: [("TERM", 143), ("HUP", 129)]) func aSignalEndsAScriptInOrder(name: String, status: Int) throws {
    let enabling = "enableTableShareAndPersistence(streamTable(1:0, [`id], [INT]), `orders)\ngo\n"
    let script = """
      def f() { for (i in 1..1000) { insert into orders values(i); print(i) }; print("ready"); sleep(100000) }
      f()
      """
    #expect(try signal(name, to: enabling + script) == "ready\n\(status)\n")
    #expect(try sandbox.run("cat errors").contains("interrupted"))
    #expect(try sandbox.weir(enabling + "size(orders)").hasSuffix("\n1000\n"))
  }

  @Test func aSignalEndsThePrompt() throws {
    let terminal = try Executable.prompt()
    kill(try #require(terminal.child), SIGTERM)
    #expect(try terminal.waitForExit() == 143)
  }

  @Test func aClosedPipeEndsAScriptThatPrintsSlowly() throws {
    let script = "def f() { do { print(1); sleep(1) } while (true) }; f()"
    #expect(try sandbox.run("(timeout 60 weir -c '\(script)'; echo $? >&2) | head -n 200 >out") == "141\n")
  }

  // MARK: Limits

  @Test func theSoftLimitOfOpenFilesIsRaised() throws {
    let script = "size(loop(def(i) { return file(\"script.dos\") }, 1..200))"
    #expect(try sandbox.weir(script, after: "ulimit -S -n 64;") == "200\n")
  }

  /// The sanitizers reserve terabytes of address space.
  private static let allowsLimits = getenv("WEIR_SANITIZE") == nil

  @Test(
    .enabled(if: allowsLimits),
    arguments: ["d = dict(LONG, STRING)", "d = dict(LONG, ANY)"], ["-v", "-d"].sampled(every: 2))
  func aFullAddressSpaceIsAMemoryError(making: String, limit: String) throws {
    let script = making + "\ns = repeat(\"x\", 10000)\nfor (i in 0:2000000000) d[i] = s + string(i)"
    let output = try sandbox.weir(script, after: "ulimit \(limit) 500000;")
    #expect(output.contains("memory error") && output.contains("ulimit"), "\(output)")
  }

  @Test(.enabled(if: allowsLimits)) func jobsShareASmallAddressSpace() throws {
    let script = """
      def work(i) { sleep(300); return i }
      ids = each(def(i) { return submitJob("j" + string(i), "", work, i) }, 1..30)
      sum(each(getJobReturn{, true}, ids))
      """
    #expect(try sandbox.weir(script, after: "ulimit -v 1000000;") == "465\n")
  }

  // MARK: Time zones

  @Test(arguments: [
    ("TZ=CET-1CEST", "2024.07.01T02:00:00\n"),
    ("mkdir zones; cp /usr/share/zoneinfo/Asia/Tokyo zones/Own; TZDIR=zones TZ=Own", "2024.07.01T09:00:00\n"),
    (
      "TZ=Europe/Berln",
      "weir: TZ=Europe/Berln is not a time zone that this machine knows, so local time is UTC\n2024.07.01T00:00:00\n"
    ),
  ])
  func theEnvironmentChoosesTheZone(setting: String, output: String) throws {
    #expect(try sandbox.weir("localtime(2024.07.01T00:00:00)", after: setting) == output)
  }
}
