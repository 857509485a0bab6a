import Glibc
import Testing
import Weir
import WeirHost
import WeirRuntime

/// A query calls a row-wise function once for all groups, as far as its `ScalarUse` allows, and runs the incremental
/// form of a function for many small groups. Both must give the values and types of a call for each group.
@Suite struct ScalarUseTests {
  private static let examples = LanguageCatalog.declarations
    .filter { $0.stability == .immutable && ($0.goesRowByRow || $0.takesRows || $0.running != nil) }
    .compactMap { ExampleCall($0) }.filter(\.isWholeScript)

  /// The interpreter evaluates an item with `same` for each group. There are ten groups of two rows.
  private static let comparing = """
    def same(value) { for (i in 0:0) {}; return value } // The loop keeps it from being inlined.
    def gapped(value, gaps) {
      values = take(form(value) == 0 ? [value] : value, 20)
      return values[iif(til(20) / 2 % gaps == 1, -1, til(20))]
    }
    def answer(t, item, clause) {
      try {
        found = eval(parseExpr("select " + item + " as r from t " + clause + " g", dict(["t"], [t, 0][:1]))).r
        return typestr(found) + toStdJson(found)
      } catch (error) { return "error" }
    }
    def compare(t, item, clause) {
      found = answer(t, item, clause); expected = answer(t, "same(" + item + ")", clause)
      if (found != expected) print("differs: " + item + " under " + clause + " gives " + found + ", not " + expected)
      if (found != "error") print("compared")
    }

    """

  @Test func oneCallGivesTheValuesOfAllGroups() throws {
    var random = SeededRandom(seed: Scale.seed)
    let directory = "/tmp/weir-scalar-use-\(getpid())"
    defer { try? LocalDisk().removeTree(directory) }
    let runner = SnippetRunner(process: ScriptProcess(directory: directory))
    let snippets = (0..<Scale.rounds(8)).flatMap { _ in Self.examples.map { Self.snippet($0, &random) } }
    var comparedCount = 0
    for (snippet, answer) in zip(snippets, try runner.run(snippets, fill: 0x55)) {
      guard case .lines(let lines) = answer else {
        Issue.record("seed \(Scale.seed): \(answer)\n\(snippet)")
        continue
      }
      for line in lines where line.hasPrefix("{\"print\":\"differs: ") {
        Issue.record("seed \(Scale.seed): \(line.prefix(600))\n\(snippet.dropFirst(Self.comparing.count))")
      }
      comparedCount += lines.count { $0.hasPrefix("{\"print\":\"compared\"") }
    }
    #expect(comparedCount > snippets.count, "most calls were refused")
  }

  private static func snippet(_ example: ExampleCall, _ random: inout SeededRandom) -> String {
    var columns = ["til(20) / 2 as g"]
    let arguments = example.arguments.enumerated().map { index, argument -> String in
      let isColumn = example.function.running.map { $0.columns.contains(index) } ?? (index == 0 || random.below(3) > 0)
      guard isColumn else { return argument }
      let isNumber = argument.allSatisfy { $0.isNumber || "[]., -NUL".contains($0) } && !argument.contains(".0")
      let others = ["0 3 -2 1", "0.0 2.5 -1.5", "7l 0l 1l", "1.5f 0f", "true false"]
      let value = isNumber && random.below(2) == 0 ? random.element(of: others) : argument
      columns.append("gapped(\(value), \(random.element(of: [1, 3, 4]))) as c\(index)")
      return example.function.running != nil || random.below(5) == 0 ? "c\(index)" : "first(c\(index))"
    }
    let call = "\(example.function.name)(\(arguments.joined(separator: ", ")))"
    let item = "\"" + call.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"") + "\""
    return comparing + """
      t = table(\(columns.joined(separator: ", ")))
      compare(t, \(item), "context by"); compare(t, \(item), "group by")
      compare(t, "typestr(" + \(item) + ")", "group by")
      """
  }
}
