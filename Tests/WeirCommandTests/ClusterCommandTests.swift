import Glibc
import Testing
import WeirHost

/// `weir --cluster` and `.node`, with the built executable.
@Suite struct ClusterCommandTests {
  private static let examples = "/" + #filePath.split(separator: "/").dropLast(3).joined(separator: "/") + "/examples"
  private static let cluster = ["--cluster", examples + "/cluster/cluster.cfg"]

  @Test(arguments: [[], ["--simulate"]])
  func theExampleKeepsItsRowsWhenTheLeaderCrashes(options: [String]) throws {
    let terminal = try Executable.start(options + Self.cluster + [Self.examples + "/cluster/ha_stream_table.txt"])
    try terminal.expect("2018.08.01T09:30:00.000 A      100 10.5", withinSeconds: 60)
    try terminal.expect("2018.08.01T09:30:01.000 B      200 20.5")
    #expect(try terminal.waitForExit() == 0)
  }

  @Test func eachNodeHasASessionAtThePrompt() throws {
    let terminal = try Executable.prompt(Self.cluster)
    func enter(_ line: String, expecting answer: String) throws {
      terminal.type(line + "\n")
      try terminal.expect(answer)
    }
    try enter(".node NODE1", expecting: "NODE1> ")
    try enter("x = 40", expecting: "NODE1> ")
    try enter(".node node2", expecting: "did you mean `NODE2`?")
    try enter(".node EXTRA", expecting: "started the node EXTRA")
    try enter("x", expecting: "the name `x` is not defined")
    try enter(".node NODE1", expecting: "NODE1> ")
    try enter("print(x * 2); sleep(100000)", expecting: "80\r\n")
    terminal.type("\u{3}")
    try terminal.expect("NODE1> ")
    try enter("x + 2", expecting: "42\r\n")
    try enter("crashDataNode(`NODE1)", expecting: "The node NODE1 has stopped.")
    try enter("1", expecting: "startDataNode")
    try enter(".node", expecting: "weir> ")
    try enter("startDataNode(`NODE1)", expecting: "weir> ")
    try enter(".node NODE1", expecting: "NODE1> ")
    try enter("x", expecting: "the name `x` is not defined")
    terminal.type("exit(3)\n")
    #expect(try terminal.waitForExit() == 3)
  }

  @Test func timeFollowsTheWallClockUnlessItIsSimulated() throws {
    let file = "/tmp/weir-cluster-time-\(getpid())"
    defer { unlink(file) }
    let script = "t = now()\n.node NODE2\nyear(now()) > 2024\nsleep(50)\n.node\ngetSimTime() - t >= 50"
    #expect(try Executable.output(of: script, into: file, options: Self.cluster) == "true\ntrue\n")
    let seeded = ".node NODE4\nsleep(60000)\nyear(now())\ngetSimHash()"
    let runs = try (0..<2).map { _ in
      try Executable.output(of: seeded, into: file, options: Self.cluster + ["--simulate"])
    }
    #expect(runs[0] == runs[1] && runs[0].hasPrefix("2024\n"))
  }

  @Test func errorsSayWhatToDo() throws {
    let empty = try Executable.start(["--cluster", "/dev/null", "-c", "1"])
    try empty.expect("/dev/null: no Raft group is configured; add a line")
    #expect(try empty.waitForExit() == 2)
    let plain = try Executable.prompt()
    plain.type(".node NODE1\n")
    try plain.expect("there is no cluster; start `weir --cluster cluster.cfg`")
    plain.type("\u{4}")
    #expect(try plain.waitForExit() == 0)
  }
}
