import Testing
import WeirTables

/// Text of users stays text in terminals and Markdown documents.
@Suite struct EscapingTests {
  private static let text = "s = \"a\" + char(27) + \"[2J\" + char(7)\n"

  @Test(arguments: ["console", "box", "vertical", "markdown"])
  func noControlCharacterIsShown(mode: String) throws {
    let values = [
      "table([s] as c)", "table(1 as c).rename!(`c, s)", "s", "[s]", "(s, 1)", "dict([s], [s])", "set([s])",
      "matrix(1 2).rename!([s])", "plot(1 2, [s, s], s, BAR)", "print(table([s] as c))", "print([s])", "throw s",
    ]
    let sandbox = try Sandbox()
    for value in values {
      let output = try sandbox.weir(Self.text + value, options: "--mode \(mode)")
      #expect(output.contains("\\x1b") && !output.utf8.contains { $0 < 32 && $0 != 10 }, "\(value): \(output)")
    }
  }

  @Test func escapedCellsKeepTheirColumns() throws {
    let output = try Sandbox().weir(Self.text + "table([s, \"🚀✅\"] as s, 1 2 as n)")
    #expect(output == "s            n\n------------ -\na\\x1b[2J\\x07 1\n🚀✅         2\n")
  }

  @Test func textForProgramsIsUnchanged() throws {
    let output = try Sandbox().weir(Self.text + "print(s)\ntable([s] as s)", options: "--mode csv")
    #expect(output == "a\u{1B}[2J\u{7}\ns\na\u{1B}[2J\u{7}\n")
  }

  @Test func lineEndsAndTabsStay() {
    #expect(ControlCharacters.escaped("a\tb\r\nc\rd\u{9B}\u{7F}£\n") == "a\tb\r\nc\\x0dd\\x9b\\x7f£\n")
  }

  @Test func markdownHasNoMarkupOfCells() throws {
    let script = #"s = "<i>*b* _c_ [l](u) &lt; `d` ~e~ back\\|x""# + "\ntable([s] as a_b)\ns\n1 2"
    let escaped = #"\<i>\*b\* \_c\_ \[l](u) \&lt; \`d\` \~e\~ back\\\|x"#
    let output = try Sandbox().weir(script, options: "--mode markdown")
    #expect(output == "| a\\_b |\n|---|\n| \(escaped) |\n\n\(escaped)\n\n[1,2]\n")
  }

  @Test func aLongValueInAnErrorIsShortened() throws {
    let output = try Sandbox().weir("throw \"first\" + repeat(\"x\", 200000) + \"last\"")
    #expect(output.count < 1500 && output.contains("firstx") && output.contains("xlast"))
  }
}
