import Testing
import WeirHost

/// `weir test`, run as the executable.
@Suite struct TestCommandTests {
  private func sandbox(_ files: [String: String]) throws -> Sandbox {
    let sandbox = try Sandbox()
    for (name, text) in files {
      let path = "\(sandbox.path)/\(name)"
      try sandbox.disk.makeDirectories(FilePath.parent(of: path))
      try sandbox.disk.write(Array(text.utf8), to: path)
    }
    return sandbox
  }

  private static let passing = "@testing: case='holds'\nassert 1, true\n"

  @Test func runsSubfoldersAndNoFileWithoutCases() throws {
    let sandbox = try sandbox([
      "t/a.dos": Self.passing, "t/sub/b.txt": Self.passing, "t/.hidden/c.dos": Self.passing, "t/data.txt": "1,2",
      "t/setup.dos": "saveTextFile('x', 'ran')",
    ])
    #expect(
      try sandbox.run("ln -s .. t/sub/loop; weir test t t/a.dos; echo $?; ls") == """
        ok    t/a.dos: 1 case
        ok    t/sub/b.txt: 1 case
        without cases, not run: t/setup.dos
        2 passed, 0 failed, in 2 files
        0
        t

        """)
  }

  @Test(arguments: [
    ("empty", "1"), ("--filter other a.dos", "1"), ("--filter=old a.dos", "0"), ("missing a.dos", "3"), ("", "2"),
    ("--junit a.dos empty", "2"), ("a.dos --junit a.dos/report.xml", "3"), ("--fliter x a.dos", "2"),
    ("a.dos --filter", "2"), ("a.dos exits.dos", "1"), ("job.dos", "1"), ("before.dos", "1"), ("-- a.dos", "0"),
  ])
  func hasAnExitStatus(arguments: String, status: String) throws {
    let sandbox = try sandbox([
      "a.dos": Self.passing, "exits.dos": "@testing: case='x'\nexit(0)\n", "before.dos": "throw 'no'\n" + Self.passing,
      "job.dos": Self.passing + "submitJob('j', '', def() { throw 'no' })\n",
    ])
    #expect(try sandbox.run("mkdir empty; weir test \(arguments) >/dev/null 2>&1; echo $?") == status + "\n")
  }

  @Test func filesShareOnlyTheirHome() throws {
    let start = "@testing: case='x'\nassert 1, !defined(`s, SHARED)\nshare streamTable(1:0, [`a], [INT]) as s\n"
    let clock = "assert 2, now() == 2024.01.01T00:00:00.000\nsleep(3600000)\n"
    let sandbox = try sandbox([
      "t/a.dos": start + clock + "create database d; create table d.t (ts timestamp, v int);\n",
      "t/b.dos": start + clock + "assert 3, (exec count(*) from d.t) == 0\n",
    ])
    #expect(try sandbox.run("weir test t --simulate | tail -1") == "2 passed, 0 failed, in 2 files\n")
  }

  @Test(arguments: [
    ("0.1 + 0.2 == 0.3", #""left":"0.30000000000000004","right":"0.3","file""#),
    ("(1..20) < 15", #""right":"15","difference":"15 and 15 at index 14""#),
    ("all(`a`b == `a`c)", #""difference":"\"b\" and \"c\" at index 1""#),
    ("1 == 1 and 2 == 3", #""left":"2","right":"3""#),
    ("typestr(1) == DOUBLE", #""left":"\"INT\"","right":"\"DOUBLE\"""#),
    ("eqObj(1 2, 1.0 2)", #""difference":"the types INT and DOUBLE""#),
    ("eqObj(1 2, 1 2 3)", #""difference":"the lengths 2 and 3""#),
    ("eqObj(1.001 2.5, 1.0 2, 2)", #""difference":"2.5 and 2 at index 1""#),
    ("eqObj(table(1 2 as a, 3 4 as b), table(1 5 as a, 6 4 as b))", "3 and 6 at column `b`, row 0"),
    ("eqObj({a: 1}, {a: 1, b: 2})", #"only the right has the key \"b\""#),
    ("each(eqObj, (1 2, 3 4), (1 2, 3 5))", "4 and 5 at index 1, index 1"),
    ("isValid(1 NULL)", "the element at index 1 is false"),
    ("int([]) == 7", #""status":"passed""#), ("all(int([]) == 7)", "checks nothing"),
  ])
  func showsBothSides(condition: String, expected: String) throws {
    let sandbox = try sandbox(["a.dos": "@testing: case='x'\nassert \(condition)\n"])
    let output = try sandbox.run("weir --json test a.dos")
    #expect(output.contains(expected), "\(output)")
  }

  @Test func evaluatesEachSideOnce() throws {
    let script = "def f(x) { print(x); return x }\nassert f(1) == f(2)\n"
    let sandbox = try sandbox(["a.dos": "@testing: case='x'\n" + script])
    #expect(try sandbox.run("weir test a.dos").contains("note: left:  1\nnote: right: 2\noutput:\n    1\n    2\n\n"))
  }

  @Test func namesAndMessagesStayTextInJUnit() throws {
    let sandbox = try sandbox(["a&b.dos": "@testing: case='<x \"y\">'\nthrow ']]></error>\u{1B}'\n" + Self.passing])
    let report = try sandbox.run("weir test --junit out/r.xml . >/dev/null; cat out/r.xml")
    #expect(report.contains(#"<testsuite name="./a&amp;b.dos" tests="2" failures="0" errors="1""#))
    #expect(report.contains(#"<testcase name="&lt;x &quot;y&quot;&gt;""#))
    #expect(report.contains(#"<error message="]]&gt;&lt;/error&gt;\x1b" type="USER">"#))
  }

  @Test func theFunctionWarnsAndKeepsItsStatus() throws {
    let sandbox = try sandbox(["t/sub/a.dos": Self.passing])
    #expect(
      try sandbox.run("weir -c 'test(\"t\")'; echo $?") == """
        weir: `test` leaves out subfolders, which `weir test` runs: t/sub
        weir: there is no test case in t
        #Fail/#Total Testing Cases: 0/0
        0

        """)
  }
}
