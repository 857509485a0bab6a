import Foundation
import Testing
import WeirBuiltins
import WeirRuntime
import WeirSyntax
import WeirTables

/// The statements that loops compile. `Tests/Python/language/test_scalar_forms.py` compares their results.
@Suite struct ScalarFormTests {
  private static let setup: String = """
    f = float(1 2 3 4); x = 0.1 0.2 0.3 0.4; sym = symbol(`A`B`A`B); names = `A`B`A`B; v = array(DOUBLE, 0)
    t = 2024.01.05T09:30:00.000 + 0..3; m = decimal64(x, 2); rows_ = table(sym); held = dict(`A`B, 0 0); s = 0.0

    """

  @Test(arguments: [
    "s += f[i] * f[i] - 1", "f[i] = -f[i] / x[i]", "s = f[i] > 2", "v.append!(x[i])", "v.push!(i)",
    "names.append!(sym[i])", "s = iif(sym[i] == \"B\", 1, 0)", "s = sym[i] != names[0]", "s = sym[i]",
    "s = rows_.sym[i] == `A", "held[sym[i]] += 1", "s = sym[i] in `A`C", "s = minute(t[i]) > 09:30m",
    "s = time(t[i] + 5m) > 09:30:00", "s = t[i] - t[0]", "s = round(x[i], 2)", "s = m[i] < m[0]", "s = log(x[i], 3)",
    "s = sym[i] in [\"A\", \"C\"]", "s = t[i].second() between 09:30:00:10:00:00", "s = between(x[i], 0:i)",
    "s += rand(1.0) + rand(5, 1)[0] + norm(0, 1, 1)[0] + randExp(2, 1)[0]",
  ])
  func aStatementIsCompiled(statement: String) {
    let run: LoopRun = LoopRun(Self.setup + "for (i in 0:4) { \(statement) }", threshold: 0)
    #expect(run.ending == nil)
    #expect(run.typedStatementCount > 0)
  }

  @Test(arguments: [UInt8(5), LegacyRules.currentFormat])
  func formerRulesHoldForScalars(format: UInt8) {
    let script: String = """
      def compare(f, xs) {
        byNodes = loop(f, xs); whole = f(xs)
        for (i in 0:size(xs)) if (!eqObj(byNodes[i], whole[i])) print((f, i))
      }
      days = 2024.03.28 + 0..9; ends = array(DATE, 10); begins = array(DATE, 10)
      numbers = decimal64(["9007199254740993.2", "-2.5", "0.5", "7.0"], 1); wholes = array(LONG, 4)
      for (f in (businessMonthEnd, businessMonthBegin, businessQuarterEnd, businessDay)) compare(f, days)
      for (f in (floor, ceil, round, long, double)) compare(f, numbers)
      compare(bar{, 7, "right"}, 23:55m + 0..4)
      for (i in 0:10) { ends[i] = businessMonthEnd(days[i]); begins[i] = businessMonthBegin(days[i]) }
      for (i in 0:4) wholes[i] = round(numbers[i], 0)
      print(eqObj(ends, businessMonthEnd(days)) && eqObj(begins, businessMonthBegin(days)))
      print(eqObj(wholes, round(numbers, 0)), ends[2] == 2024.03.29)
      undef all
      """
    let legacy: LegacyRules = LegacyRules(format: format)
    let run: LoopRun = LoopRun(script, threshold: 0, legacy: legacy)
    #expect(run.lines == ["BOOL 1", "BOOL 1", legacy.keepsWeekendsInPeriod ? "BOOL 1" : "BOOL 0"])
    #expect(run.typedStatementCount > 0)
  }

  /// Calls each row-wise built-in with variables, in the first way that returns a number or a time.
  @Test func theArticleListsTheFunctionsThatLeaveCompiledLoops() throws {
    var (leaving, compiledCount): (Set<String>, Int) = ([], 0)
    for declaration in StandardCatalog.declarations where declaration.goesRowByRow || declaration.scalarForm != nil {
      guard !declaration.signature.contains("mutable "), let isCompiled = Self.isCompiled(declaration) else { continue }
      if isCompiled { compiledCount += 1 } else { leaving.insert(declaration.name) }
    }
    #expect(compiledCount > 100)
    let root: URL = URL(fileURLWithPath: #filePath).appendingPathComponent("../../..").standardized
    let article: String = try String(
      contentsOf: root.appendingPathComponent("docs/reference/language.md"),
      encoding: .utf8)
    let list: String = try #require(
      article.components(separatedBy: "\n\n").first { $0.hasPrefix("These row-wise built-ins") })
    let listed: [String] = list.components(separatedBy: "`").enumerated().filter { $0.offset % 2 == 1 }.map(\.element)
    #expect(leaving.sorted() == listed)
  }

  private static let variables: String = """
    x = 0.5; n = 2; t = 2024.01.05T09:30:00.000; d = 2024.01.05; c = 09:30:00; b = true; u = 5m; w = "12"; v = 1 2 3
    p = 1:5

    """
  private static let argumentLists: [[String]] = [
    ["x"], ["n"], ["t"], ["w"], ["x", "x"], ["n", "n"], ["n", "x"], ["t", "t"], ["t", "u"], ["d", "c"], ["w", "w"],
    ["w", "n"], ["n", "v"], ["v", "n"], ["n", "p"], ["b", "x", "x"], ["x", "n", "x"], ["n", "x", "x"], ["n", "n", "n"],
  ]
  /// The argument lists that are tried first, because others mean another function or are unusual.
  private static let preferred: [String: [String]] = [
    "min": ["x", "x"], "max": ["x", "x"], "not": ["b"], "and": ["b", "b"], "or": ["b", "b"], "xor": ["b", "b"],
    "in": ["n", "v"], "notIn": ["n", "v"], "clip": ["x", "n", "x"], "bar": ["t", "u"], "temporalAdd": ["t", "u"],
    "strlen": ["w"], "bitNot": ["n"],
  ]

  /// Nil for a function that returns no number or time for these arguments.
  private static func isCompiled(_ declaration: Builtin) -> Bool? {
    let required: Int = max(1, BuiltinFunction(declaration).parameters.required)
    let lists: [[String]] = preferred[declaration.name].map { [$0] } ?? argumentLists.filter { $0.count == required }
    var isCalled: Bool = false
    for list in lists {
      let call: String = "\(declaration.name)(\(list.joined(separator: ", ")))"
      let check: String = "assert form(r) == SCALAR && type(r) in (1..16).join(28 37 38)"
      let run: LoopRun = LoopRun(variables + "for (i in 0:4) { r = \(call) }\n" + check, threshold: 0)
      guard run.ending == nil else { continue }
      if run.typedStatementCount > 0 { return true }
      isCalled = true
    }
    return isCalled ? false : nil
  }
}
