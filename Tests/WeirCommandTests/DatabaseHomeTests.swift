import Glibc
import Testing
import WeirCommand
import WeirHost

/// Two processes and one home directory.
@Suite struct DatabaseHomeTests {
  @Test func aSecondProcessIsToldWhoHasTheHome() throws {
    let home = "/tmp/weir-home-\(getpid())-\(SystemEntropy().nextSeed(for: "test"))"
    defer { try? LocalDisk().removeTree(home) }
    let first = try Executable.prompt(["--home", home])
    first.type("pt = database(\"dfs://days\", VALUE, 1..3).createPartitionedTable(table(1 as id), `pt, `id)\n")
    try first.expect("weir> ")
    first.type("tableInsert(pt, table(1 2 2 as id))\n")
    try first.expect("\n3\r\nweir> ")

    let second = try Executable.prompt(["--home", home], columns: 200)
    second.type("dropDatabase(\"dfs://days\")\n")
    try second.expect("another process \(first.child ?? 0) uses the home directory '\(home)'")
    try second.expect("weir> ")

    let reader = try Executable.prompt(["--read-only", "--home", home])
    let count = "exec count(*) from loadTable(\"dfs://days\", `pt)\n"
    reader.type(count)
    try reader.expect("\n3\r\nweir> ")
    // What is written meanwhile is seen, also partitions that were not there.
    first.type("tableInsert(pt, table(5 as id))\n")
    try first.expect("\n1\r\nweir> ")
    reader.type("exec id from loadTable(\"dfs://days\", `pt) where id = 5\n")
    try reader.expect("[5]\r\nweir> ")
    reader.type("dropDatabase(\"dfs://days\")\n")
    try reader.expect("cannot be changed")
    try reader.expect("weir> ")

    // However the first one ends.
    kill(first.child ?? 0, SIGKILL)
    _ = try first.waitForExit()
    second.type(count)
    try second.expect("\n4\r\nweir> ")
    for terminal in [second, reader] {
      terminal.type("\u{4}")
      #expect(try terminal.waitForExit() == 0)
    }
  }

  /// A script without databases leaves the disk alone.
  @Test func theHomeIsMadeWhenItIsNeeded() throws {
    let home = "/tmp/weir-home-\(getpid())-\(SystemEntropy().nextSeed(for: "test"))"
    defer { try? LocalDisk().removeTree(home) }
    let terminal = try Executable.prompt(["--home", home])
    terminal.type("existsDatabase(\"dfs://days\")\n")
    try terminal.expect("\nfalse\r\nweir> ")
    #expect(try !LocalDisk().exists(home))
  }

  /// Also when an image takes the place of the journal that it has read so far.
  @Test func aReaderFollowsTimeSeriesDatabases() throws {
    let home = "/tmp/weir-home-\(getpid())-\(SystemEntropy().nextSeed(for: "test"))"
    let disk = LocalDisk()
    try disk.makeDirectories(home)
    defer { try? disk.removeTree(home) }
    let configuration = home + "/weir.cfg"
    try disk.write(Array("timeSeriesJournalSize=2000\n".utf8), to: configuration)
    let arguments = ["--home", home, "--config", configuration]
    let writer = try Executable.prompt(arguments)
    func write(_ line: String) throws {
      writer.type(line + "\n")
      try writer.expect("weir> ")
    }
    try write("create database d; use d; create table t (ts timestamp, a int)")
    try write("create stream s into o as select _wstart, sum(a) s from t interval(10a);")
    try write("insert into t values (1, 1)")
    let reader = try Executable.prompt(["--read-only"] + arguments, columns: 200)
    reader.type("exec sum(s) from d.o\n")
    try reader.expect("\n1\r\nweir> ")
    try write("for (i in 1..300) { insert into d.t values (1000 + i, i) }")
    #expect(try !disk.exists(home + "/series/journal0.log"))
    reader.type("exec sum(s) from d.o\n")
    try reader.expect("\n45151\r\nweir> ")
    reader.type("insert into d.t values (1, 2)\n")
    try reader.expect("the home directory is only read")
  }

  /// Queries of one process see whole changes while another one replaces every file again and again.
  @Test func aReaderGoesOnWhileFilesAreReplaced() throws {
    let home = "/tmp/weir-home-\(getpid())-\(SystemEntropy().nextSeed(for: "test"))"
    let disk = LocalDisk()
    try disk.makeDirectories(home)
    defer { try? disk.removeTree(home) }
    let writer = try Executable.prompt(["--home", home])
    writer.type(
      "pt = database(\"dfs://days\", VALUE, 1..9).createPartitionedTable(table(1:0, `id`v, [INT, LONG]), `pt, `id)\n")
    try writer.expect("weir> ")
    writer.type("tableInsert(pt, table(take(1..9, 900) as id, take(0l, 900) as v))\n")
    try writer.expect("\n900\r\nweir> ")
    writer.type("do { update pt set v = v + 1 } while(true)\n")
    let reader = try Executable.prompt(["--read-only", "--home", home])
    reader.type("pt = loadTable(\"dfs://days\", `pt)\n")
    try reader.expect("weir> ")
    reader.type(
      "sum(each(def(i) { return exec max(v) == min(v) and count(v) == 900 from loadTable(\"dfs://days\", `pt) }, 1..300))\n"
    )
    // On a slow machine the progress line comes before the result.
    try reader.expect("300\r\nweir> ")
  }

  @Test func aRestoreThatTheDiskRefusesKeepsTheRows() throws {
    let sandbox = try Sandbox()
    let filling = """
      t = table(take(1 2 3, 300000) as day, rand(1.0, 300000) as price)
      ticks = database("dfs://market", VALUE, 1..3).createPartitionedTable(t, `ticks, `day).append!(t)
      n = backupTable("copy", "dfs://market", `ticks) + ticks.tableInsert(table(1 2 3 as day, 0.5 0.5 0.5 as price))
      """
    #expect(try sandbox.weir(filling) == "")
    let error = try sandbox.weir(#"restore("copy", "dfs://market", `ticks, "%")"#, after: "ulimit -f 100;")
    #expect(error.contains("File too large"), "\(error)")
    #expect(try sandbox.weir(#"exec count(*) from loadTable("dfs://market", `ticks)"#) == "300003\n")
  }
}
