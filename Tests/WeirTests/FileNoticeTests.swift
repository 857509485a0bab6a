import Synchronization
import Testing
import Weir
import WeirHost

/// The notices that `loadText` gives for a file that is read twice, each without the path.
private func notices(_ bytes: [UInt8]) throws -> [String] {
  let path = "/tmp/weir-notices-\(SystemEntropy().nextSeed(for: "test")).csv"
  try LocalDisk().write(bytes, to: path)
  defer { try? LocalDisk().remove(path) }
  let shown = Mutex<[String]>([])
  let workspace = try Workspace(messages: { text in shown.withLock { $0.append(text) } })
  _ = try Session(in: workspace).evaluate("a = loadText('\(path)'); b = loadText('\(path)')")
  return shown.withLock { $0.map { String($0.dropFirst("weir: '\(path)'".count)) } }
}

@Test(arguments: [
  ("a,x\n1,2\n3,(0.5)\n", ", line 3: `x` is read as strings, because of the cell '(0.5)'"),
  ("a,x\nn,kg\nn,2\nn,3\n", ", line 2: `x` is read as strings, because of the cell 'kg'"),
  ("x\n$5\n$6\n", ", line 2: `x` is read as strings, because of the cell '$5'"),
  ("x\n1\n\u{1B}[31m\n2\n", ", line 3: `x` is read as strings, because of the cell ' [31m'"),
  ("d\n3/5/2024\n", ", line 2: `d` is read as strings, because dates such as '3/5/2024' can be read in two ways"),
  ("a;x\n1;800\n2;24.000\n", ", line 3: `x` is read as strings, because the mark in '24.000'"),
  ("a;x\n1;1,234\n", ", line 2: `x` is read as strings, because the mark in '1,234'"),
  ("code\n600104\n", ", line 2: `code` is read as numbers, although all cells fit yyMMdd, such as '600104'"),
  ("t\n2024-03-08 09:30:00+00\n2024-03-08 09:30:00+01\n", ", line 3: `t` is converted to UTC"),
  ("{\"x\":1}\n{\"x\":\"tbd\"}\n", ", object 2: \"x\" is read as strings, because of the value \"tbd\""),
  ("a,b\n1, Lee\n", ", line 2: `b` keeps the spaces around cells such as 'Lee'"),
  ("a,b\r\n1,Kim\r\n2,Lee \r\n", ", line 3: `b` keeps the spaces around cells such as 'Lee'"),
  ("Title\na,b\n1,2\n", ": 1 line above the table is skipped"),
])
func aGuessHasOneNotice(text: String, start: String) throws {
  let shown = try notices(Array(text.utf8))
  #expect(shown.map { String($0.prefix(start.count)) } == [start])
}

@Test func aNoticeNamesACellBeyondTheSample() throws {
  let rows = String(repeating: "10,a text of some length\n", count: 30_001)
  let shown = try notices(Array("x,y\n\(rows)open,z\n\(rows)".utf8))
  #expect(shown.count == 1 && shown[0].hasPrefix(", line 30003: `x` is read as strings, because of the cell 'open'"))
}

@Test func ordinaryColumnsHaveNoNotice() throws {
  let text = "code,name,day,x,none\n600000,A1,20240308,NA,\n000001,\" B2\",20240309, 1.250,\n"
  #expect(try notices(Array(text.utf8)).isEmpty)
}
