import Glibc
import Testing
import WeirCommand
import WeirHost

/// The built executable at a pseudo-terminal, as a person uses it.
@Suite struct BinaryTests {
  @Test func ctrlCAtThePromptAndCtrlDLeave() throws {
    let terminal = try Executable.prompt()
    for _ in 0..<20 {
      terminal.type("abc")
      try terminal.expect("abc")
      terminal.type("\u{3}")
      try terminal.expect("^C\r\n")
      try terminal.expect("weir> ")
    }
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  /// Ctrl-C discards the keys that the editor is just about to read.
  @Test func ctrlCAmidTypedKeysIsNotLost() throws {
    let terminal = try Executable.prompt()
    for _ in 0..<20 {
      terminal.type(String(repeating: "x", count: 1000))
      try terminal.expect("xxx")
      terminal.type("\u{3}")
      try terminal.expect("^C\r\nweir> ")
    }
  }

  @Test func ctrlCStopsAStatementAndTheSessionGoesOn() throws {
    let terminal = try Executable.prompt()
    terminal.type("kept = 41\n")
    try terminal.expect("weir> ")
    for _ in 0..<20 {
      terminal.type("print(\"begun\"); do { 1 } while(true)\n")
      try terminal.expect("\nbegun\r\n")
      terminal.type("\u{3}")
      try terminal.expect("weir> ", withinSeconds: 60)
    }
    terminal.type("kept + 1\n")
    try terminal.expect("\n42\r\nweir> ")
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  /// What stands behind `/dev/stdout` is neither emptied nor replaced, and a link stays one.
  @Test func tablesAreWrittenBehindLinksAndToTheOutput() throws {
    let directory = "/tmp/weir-links-\(getpid())"
    let disk = LocalDisk()
    try disk.makeDirectories(directory)
    defer { try? disk.removeTree(directory) }
    #expect(symlink("target.csv", directory + "/link.csv") == 0)
    let script = """
      print("first")
      t = table(1..2 as a)
      saveText(t, "/dev/stdout")
      print("last")
      for (i in 0..2) saveText(t, "\(directory)/link.csv")
      """
    #expect(try Executable.output(of: script, into: directory + "/output") == "first\na\n1\n2\nlast\n")
    #expect(try disk.contents(of: directory + "/target.csv") == Array("a\n1\n2\n".utf8))
    #expect(try disk.linkTarget(of: directory + "/link.csv") == "target.csv")
  }

  @Test func aScriptMayAskForSimulatedTimeInItsFirstLine() throws {
    let output = "/tmp/weir-time-\(getpid())"
    defer { try? LocalDisk().remove(output) }
    let script = "// simulate: 3\nstart = now()\nsleep(3600000)\nprint(start)\nprint((now() - start) / 3600000)"
    #expect(try Executable.output(of: script, into: output) == "2024.01.01T00:00:00.000\n1\n")
  }

  @Test func anEntryIsReadUntilItIsWholeAndRecalledTheNextTime() throws {
    let home = "/tmp/weir-home-\(getpid())"
    try LocalDisk().makeDirectories(home)
    defer { try? LocalDisk().removeTree(home) }
    var terminal = try Executable.prompt(home: home)
    terminal.type("answer = def(x){\n")
    try terminal.expect("  ... ")
    terminal.type("return x + 1 }\n")
    try terminal.expect("weir> ")
    terminal.type("ans\t(41)\n")
    try terminal.expect("\n42\r\nweir> ")
    terminal.type("nothing + 1\n")
    try terminal.expect("^~")
    try terminal.expect("weir> ")
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)

    terminal = try Executable.prompt(home: home)
    // Three entries back: the definition, both of its lines at once.
    terminal.type("\u{1B}[A\u{1B}[A\u{1B}[A\n")
    try terminal.expect("weir> ")
    terminal.type("answer(1)\n")
    try terminal.expect("\n2\r\nweir> ")
    // The arrow keys keep to what begins as the line does; the older entries that do not are passed over.
    terminal.type("answer =\u{1B}[A\u{1B}[F\n")
    try terminal.expect("weir> ")
    terminal.type("noth\u{1B}[A\n")
    try terminal.expect("^~")
    try terminal.expect("weir> ")
    terminal.type("answer(\u{1B}[A\u{1B}[B0)\n")
    try terminal.expect("\n1\r\nweir> ")
    terminal.type("\u{12}(1\n")
    try terminal.expect("\n2\r\nweir> ")
    // An arrow key ends the search and moves.
    terminal.type("\u{12}(1\u{1B}[D\u{1B}[C\n")
    try terminal.expect("\n2\r\nweir> ")
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  /// A clause of the next line must not come too late for rows that a change would take without it.
  @Test func aStatementWaitsForItsClauses() throws {
    let terminal = try Executable.prompt()
    terminal.type("t = table(1 2 3 as id)\n")
    try terminal.expect("weir> ")
    for (first, second) in [
      ("delete from t", "// one of them\nwhere id = 1;"), ("update t set id = 7", "where id = 2;"),
      ("x = select id", "from t;"), ("select * from t,", "t;"),
    ] {
      terminal.type(first + "\n")
      try terminal.expect("  ... ")
      terminal.type(second + "\n")
      try terminal.expect("weir> ")
    }
    terminal.type("exec id from x\n")
    try terminal.expect("\n[7,3]\r\n")
    // Neither Ctrl-D nor Ctrl-C runs what was begun; an empty line or a semicolon does.
    for key in ["\u{4}", "\u{3}"] {
      terminal.type("delete from t\n")
      try terminal.expect("  ... ")
      terminal.type(key)
      try terminal.expect("weir> ")
    }
    terminal.type("delete from t\nid = 1\n")
    try terminal.expect("weir: nothing has run")
    try terminal.expect("weir> ")
    terminal.type("size(t)\n")
    try terminal.expect("\n2\r\n")
    terminal.type("delete from t\n\n")
    try terminal.expect("weir> ")
    terminal.type("size(t)\n")
    try terminal.expect("\n0\r\n")
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  @Test func aStreamWaitsForItsSemicolon() throws {
    let terminal = try Executable.prompt()
    terminal.type("create database d; use d; create table t (ts timestamp, v int);\n")
    try terminal.expect("weir> ")
    terminal.type("CREATE STREAM s INTO o AS\n SELECT ts, v FROM t\n WHERE v > 230;\n")
    terminal.type("insert into t values (1, 220) (2, 240) (3, 250)\nexec v from o\n")
    try terminal.expect("\n[240,250]\r\n")
    // A command ends the statement, too.
    terminal.type("delete from t where ts < 3\n.help csum\n")
    try terminal.expect("csum(x)\r\n  On time-series tables: ")
    terminal.type("exec v from o\nPARTITION BY tbname\n")
    try terminal.expect("\n[250]\r\n")
    try terminal.expect("`partition by` belongs to a query")
  }

  /// Also where the stack's limit cannot be raised, so that the session has to run on a thread of its own.
  @Test(arguments: ["unlimited", "1024"]) func ctrlCWhileAScriptIsReadEndsTheProcess(stackKiB: String) throws {
    let terminal = try PseudoTerminal()
    let command = "ulimit -s \(stackKiB); exec \(Executable.path) -"
    try terminal.start("/bin/sh", ["-c", command], environment: ["TERM": "xterm"])
    try terminal.typeAndAwaitReading("// the first line")
    terminal.type("\u{3}")
    #expect(try terminal.waitForExit() == 130)
  }

  @Test func resultsAreLaidOutAsTheModeSays() throws {
    let terminal = try Executable.prompt()
    terminal.type("t = table([\"价格\", \"b|\"] as name, [1.5, NULL] as n)\n")
    try terminal.expect("weir> ")
    let shown = [
      ("console", ["name   n     ", "STRING DOUBLE", "------ ------", "价格   1.5   ", "b|     NULL  "]),
      (
        "box",
        [
          "┌────────┬────────┐", "│ name   │      n │", "│ STRING │ DOUBLE │", "├────────┼────────┤",
          "│ 价格   │    1.5 │", "│ b|     │   NULL │", "└────────┴────────┘",
        ]
      ),
      ("csv", ["name,n", "价格,1.5", "b|,"]),
      ("tsv", ["name\tn"]),
      ("json", ["[", "{\"name\":\"价格\",\"n\":1.5},", "{\"name\":\"b|\",\"n\":null}", "]"]),
      ("jsonl", ["{\"name\":\"价格\",\"n\":1.5}", "{\"name\":\"b|\",\"n\":null}"]),
      ("markdown", ["| name | n |", "|---|---:|", "| 价格 | 1.5 |", "| b\\| |  |"]),
      ("vertical", ["*** row 1 ***", "name: 价格", "   n: 1.5", "*** row 2 ***"]),
    ]
    for (mode, lines) in shown {
      terminal.type(".mode \(mode)\n")
      try terminal.expect("weir> ")
      terminal.type("t\n")
      // A terminal may show a tab as blanks.
      for line in lines where !line.contains("\t") { try terminal.expect("\n\(line)\r") }
      try terminal.expect("weir> ")
    }
    terminal.type(".mode csv\nselect * from t where n > 100;\n")
    try terminal.expect("\nname,n\r\nweir> ")
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  @Test(arguments: [
    ("json", "{a: {b: 1}, c: (1, \"x\"), d: set(2), e: 1:2}", "{\"a\":{\"b\":1},\"c\":[1,\"x\"],\"d\":[2],\"e\":[1,2]}"),
    ("jsonl", "table(0:0, `a, INT); table((1 2, (3, `x)) as a)", "{\"a\":[1,2]}\r\n{\"a\":[3,\"x\"]}"),
    ("csv", "x->x+1; sum", "x->x+1\r\nsum"), ("tsv", "(1 2, sum)", "[1,2]\r\nsum"),
    ("spreadsheet", "table(\"=1\" as a); -2", "\u{FEFF}a\r\n'=1\r\n-2"),
    ("markdown", "table(1 as a); 2", "| a |\r\n|---:|\r\n| 1 |\r\n\r\n2"),
  ]) func aModeHasATextForEveryForm(mode: String, script: String, text: String) throws {
    let terminal = try Executable.start(["--mode", mode, "-c", script])
    try terminal.expect(text + "\r\n")
    #expect(try terminal.waitForExit() == 0)
  }

  @Test func aLongTextLeavesRoomForTheColumnsBehindIt() throws {
    let terminal = try Executable.prompt()
    terminal.type("table(1 2 as id, take(repeat(\"remark \", 13), 2) as note, 1.5 2.5 as price)\n")
    try terminal.expect("... 2.5")
    try terminal.expect("\n2 rows × 3 columns\r\nweir> ")
    terminal.type("{a: table(1 as x), b: {c: 2}}\n")
    try terminal.expect("\na->\r\n    x\r\n    -\r\n    1\r\nb->\r\n    c->2\r\nweir> ")
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  @Test func aTimeSeriesDatabaseHasItsOwnWords() throws {
    let terminal = try Executable.prompt()
    terminal.type("create database power; use power; create table d1(ts timestamp, current float)\n")
    try terminal.expect("weir> ")
    for (line, shown) in [
      ("show tables", "\ntable_name"), ("describe d1", "\nfield "), (".schema d1", "\nts       TIMESTAMP\r"),
      (".schema power.d1", "\nts       TIMESTAMP\r"), (".tables", "\nd1    table  0     ts, current\r"),
      (".databases", "\npower     d1     0     ts, current\r"), ("select count(*) as n from d\t;", "\nn   \r"),
    ] {
      terminal.type(line + "\n")
      try terminal.expect(shown)
      try terminal.expect("weir> ")
    }
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  /// What a handler prints takes nothing away from the line that is being typed.
  @Test func othersWriteAboveTheLine() throws {
    let terminal = try Executable.prompt()
    terminal.type("share streamTable(1:0, [`a], [INT]) as s; subscribeTable(tableName=`s, handler=def (m) { print(m) })\n")
    try terminal.expect("weir> ")
    let sandbox = try Sandbox()
    let waiting = "do { sleep(5) } while (!exists(\"\(sandbox.path)/typed\"))"
    terminal.type("def later() { \(waiting); insert into s values(7) }; submitJob(`j, `j, later)\n")
    try terminal.expect("weir> ")
    terminal.type("1 + 1")
    try terminal.expect("1 + 1")
    try sandbox.disk.write([], to: sandbox.path + "/typed")
    try terminal.expect("\r\u{1B}[J")
    try terminal.expect("7")
    try terminal.expect("weir> 1 + 1")
    terminal.type("\n")
    try terminal.expect("\n2\r\nweir> ")
    terminal.type("\u{4}")
    #expect(try withExtendedLifetime(sandbox) { try terminal.waitForExit() } == 0)
  }

  @Test func aLongTableShowsItsEndsAndItsSize() throws {
    let terminal = try Executable.prompt()
    terminal.type("t = table(1..5000 as n, take(1.23456789, 5000) as price)\n")
    try terminal.expect("weir> ")
    terminal.type("t\n")
    try terminal.expect("\n1    1.234568\r")
    try terminal.expect("\n...\r")
    try terminal.expect("\n5000 1.234568\r\n5000 rows × 2 columns (17 shown); .last shows all\r\nweir> ")
    // A wide one loses columns, whatever the mode.
    terminal.type("w = table(1 2 as first); for (i in 1..40) { w[`column + string(i)] = 1 2 }\n")
    try terminal.expect("weir> ")
    for mode in ["console", "box", "markdown"] {
      terminal.type(".mode \(mode)\nw\n")
      try terminal.expect("\n2 rows × 41 columns (")
      try terminal.expect(" columns shown)")
      try terminal.expect("weir> ")
    }
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  @Test func aQueryWaitsForItsTable() throws {
    let terminal = try Executable.prompt()
    terminal.type("t = table(1 2 as n)\n")
    try terminal.expect("weir> ")
    terminal.type("select n * 10 as m\n")
    try terminal.expect("  ... ")
    terminal.type("from t;\n")
    try terminal.expect("\n20 \r")
    try terminal.expect("weir> ")
    // Without columns there is nothing to wait for, and an empty line ends the waiting.
    terminal.type("select 1 + 1 as two\n")
    try terminal.expect("\n2  \r")
    terminal.type("select n\n\n")
    try terminal.expect("the query has no `from`")
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  @Test func aTerminalWithoutKeysHasAPromptToo() throws {
    let terminal = try PseudoTerminal()
    try terminal.start(Executable.path, ["--no-init"], environment: ["TERM": "dumb", "HOME": "/nonexistent"])
    try terminal.expect("weir> ")
    terminal.type("40 + 2\n")
    try terminal.expect("\n42\r\nweir> ")
    terminal.type("1 +\n")
    try terminal.expect("  ... ")
    terminal.type("\u{3}")
    try terminal.expect("weir> ")
    terminal.type("exit\n")
    #expect(try terminal.waitForExit() == 0)
  }

  /// What `.help` shows of the words of the language.
  @Test func examplesOfTheLanguageAreTrue() throws {
    let file = "/tmp/weir-topics-\(getpid())"
    defer { unlink(file) }
    for topic in LanguageTopic.all {
      guard let example = topic.example else { continue }
      let lines = try Executable.output(of: example.script, into: file).split(separator: "\n").map { line in
        String(line.reversed().drop { $0 == " " }.reversed())
      }
      #expect(lines.joined(separator: "\n") == example.result, "\(topic.name)")
    }
  }

  @Test func tabCompletesColumnsAndShowsSignatures() throws {
    let terminal = try Executable.prompt()
    terminal.type("trades = table(1 2 as priceOfAll, `a`b as sym)\n")
    try terminal.expect("weir> ")
    // The table stands behind the cursor.
    terminal.type("select  from trades;\u{1}\u{1B}f \tpriceO\t\n")
    try terminal.expect("priceOfAll  sym")
    try terminal.expect("\r\npriceOfAll\r\nINT       \r\n----------\r\n")
    try terminal.expect("weir> ")
    terminal.type("mavg(\t")
    try terminal.expect("mavg(X, window, [minPeriods])\r\n")
    terminal.type("\u{15}.schema trades\n")
    try terminal.expect("column      type\r\npriceOfAll  INT\r\nsym         STRING\r\n")
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  @Test func ctrlDPressedAheadEndsThePrompt() throws {
    let terminal = try Executable.prompt()
    terminal.type("sleep(300)\n")
    try terminal.expect("sleep(300)\u{1B}[?2004l\r\n")
    terminal.type("\u{4}")
    #expect(try terminal.waitForExit() == 0)
  }

  @Test(arguments: [("", "\u{1B}[1;31mname error:\u{1B}[0m"), ("1", "name error:")])
  func errorsAreColouredUnlessNobodyWantsThat(noColor: String, shown: String) throws {
    let terminal = try Executable.start(["-c", "nothing"], noColor: noColor)
    try terminal.expect("-c:1:1: " + shown)
    #expect(try terminal.waitForExit() == 1)
  }

  @Test func theInitFileIsFoundAndCanBeLeftOut() throws {
    let home = "/tmp/weir-init-\(getpid())"
    try LocalDisk().makeDirectories(home + "/.config/weir")
    defer { try? LocalDisk().removeTree(home) }
    try LocalDisk().write(Array(".timer on\nfromInit = 7\n".utf8), to: home + "/.config/weir/init.dos")
    for (arguments, answer) in [([], "\n7\r\nTime: "), (["--no-init"], "name error:")] as [([String], String)] {
      let terminal = try Executable.prompt(arguments, home: home)
      terminal.type("fromInit\n")
      try terminal.expect(answer)
      try terminal.expect("weir> ")
      terminal.type("\u{4}")
      #expect(try terminal.waitForExit() == 0)
    }
  }
}
