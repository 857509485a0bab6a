import Testing
import WeirSyntax

/// With `recoversInBlocks` each mistake gives one error, on its own line.
struct BlockRecoveryTests {
  private func parse(_ text: String, recovers: Bool = true) -> ParsedUnit {
    var options = ParserOptions(.withoutSession)
    options.recoversInBlocks = recovers
    return parseUnit(SourceText(name: "test", text: text), options: options)
  }

  @Test(arguments: [
    ("def f(x) {\n  a = 1 +* 2\n  b = )\n  return a\n}", [2, 3]),
    ("def f(x) {\n  a = (x +\n  b = x * / 2\n}", [2, 3]),
    ("def f(x) {\n  a = x +\n  b = 2\n}\nc = ]", [2, 5]),
    ("def f(a, b {\n  c = )\n}\nd = 1", [1, 2]),
    ("def f(x) {\n  if (x > ) {\n    y = )\n  } else {\n    y = ]\n  }\n}", [2, 3, 5]),
    ("def f(x) {\n  if (x) {\n    y = 1\n}\nz = )", [2, 5]),
    ("class C {\n  a :: \n  def m() { x = ) }\n}", [2, 3]),
  ])
  func errorsAreOnTheirLines(text: String, lines: [Int]) {
    let parsed = parse(text)
    #expect(parsed.diagnostics.map { parsed.unit.source.position(of: $0.span.start).line } == lines)
  }

  /// `--check` has the status that running has.
  @Test func recoveryAcceptsTheSameTexts() {
    let scripts = RepositoryFiles.texts(in: "examples", suffix: ".dos")
    #expect(!scripts.isEmpty)
    for (path, text) in scripts {
      let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
      for count in 1...lines.count {
        let part = lines.prefix(count).joined(separator: "\n")
        #expect(parse(part).diagnostics.isEmpty == parse(part, recovers: false).diagnostics.isEmpty, "\(path):\(count)")
      }
    }
  }

  @Test(arguments: ["{", "if(1){", "if(,){", "def f(){\n", "def f({", "class A {def f(){", "x = (\n", "}", "a=def(){"])
  func deepTextIsAnError(piece: String) {
    // Parsing stops at 100 errors, and each statement and expression that is open then may add its own.
    let most = 102 + ParserOptions(.withoutSession).nestingMax
    #expect((1...most).contains(parse(String(repeating: piece, count: 3_000)).diagnostics.count))
  }
}
