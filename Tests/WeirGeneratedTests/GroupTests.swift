import Glibc
import TestSamples
import Testing
import Weir
import WeirHost
import WeirRuntime

/// Functions over the columns of a query: `context by` and `group by` give what a query for each group alone gives.
@Suite struct GroupTests {
  /// Functions that draw random numbers give others the second time.
  private static let drawing = Set(
    """
    shuffle shuffle! norm rand randBeta randBinomial randChiSquare randDiscrete randExp randF randGamma randLogistic
    randMultivariateNormal randNormal randPoisson randStudent randUniform randWeibull setRandomSeed kmeans predict
    startNemesis stopNemesis
    """.split(whereSeparator: \.isWhitespace).map { String($0) })

  private static let examples = LanguageCatalog.declarations.filter { !drawing.contains($0.name) }.compactMap {
    ExampleCall($0)
  }

  /// Rows of the groups `a`, `b` and `c` among each other; `moment` and `place` ascend.
  private static let table = """
    t = table(`b`a`b`c`a`b`a`b`a`c`b`a as k, 3 1 NULL 5 2 7 4 1 9 2 6 8 as number, 1.5 2 0.5 NULL 4 3 2.5 1 8 0.25 6 5 as price,
      5 1 2 3 8 4 7 6 12 10 11 9 as weight, `x`y`x`x`z`y`x``y`z`x`z as word, take(true false false, 12) as flag,
      2024.01.01 + 0 1 3 4 7 8 9 12 20 31 32 33 as moment, 1..12 as place)

    """

  /// Prints how the answers for the groups differ.
  private static let comparing = """
    def isAlike(found, alone) {
      wanted = form(alone) == 0 ? take(alone, size(found)) : alone
      if (size(wanted) != size(found) || toStdJson(found) == toStdJson(wanted)) return true
      try {
        return all(isNull(found) == isNull(wanted)) && all(isNull(found) || abs(found - wanted) <= 1e-9 * (1 + abs(wanted)))
      } catch (ex) { return false }
    }
    def compareGroups(clause, found, alone) {
      for (i in 0..2) if (!isAlike(found[i], alone[i])) {
        print("differs: " + clause + " gives " + toStdJson(found[i]) + ", the group alone " + toStdJson(alone[i]))
      }
      print("compared")
    }

    """

  @Test func groupsGiveWhatTheyGiveAlone() throws {
    let seed = Scale.seed
    var random = SeededRandom(seed: seed)
    let directory = "/tmp/weir-groups-\(getpid())"
    defer { try? LocalDisk().removeTree(directory) }
    let runner = SnippetRunner(process: ScriptProcess(directory: directory))
    var comparedCount = 0
    for _ in 0..<Scale.factor {
      let snippets = (0..<Sample.count(3, small: 1)).flatMap { _ in
        Self.examples.compactMap { Self.snippet($0, &random) }
      }
      for (snippet, answer) in zip(snippets, try runner.run(snippets, fill: 0x55)) {
        guard case .lines(let lines) = answer else {
          Issue.record("seed \(seed): \(answer)\n\(snippet)")
          continue
        }
        for line in lines where line.hasPrefix("{\"print\":\"differs: ") {
          Issue.record("seed \(seed): \(line.prefix(400))\n\(snippet)")
        }
        comparedCount += lines.count { $0.hasPrefix("{\"print\":\"compared\"") }
      }
    }
    #expect(comparedCount > Sample.count(300, small: 90) * Scale.factor, "most calls were refused")
  }

  /// - Returns: nil where no argument became a column.
  private static func snippet(_ example: ExampleCall, _ random: inout SeededRandom) -> String? {
    let arguments = example.arguments.map { column(like: $0, &random) ?? $0 }
    guard arguments != example.arguments else { return nil }
    let call = "\(example.function.name)(\(arguments.joined(separator: ", ")))"
    let clauses = example.function.isAggregate ? ["context by", "group by"] : ["context by"]
    let comparisons = clauses.map { clause in
      "whole = select k, \(call) as r from t \(clause) k\ncompareGroups(\"\(clause)\", \(byGroup("r", from: "whole")), alone)\n"
    }
    return table + comparing + "alone = \(byGroup(call, from: "t"))\n" + comparisons.joined()
  }

  /// A tuple of what an expression gives for each group.
  private static func byGroup(_ expression: String, from table: String) -> String {
    "(\(["a", "b", "c"].map { "(exec \(expression) as r from \(table) where k = `\($0))" }.joined(separator: ", ")))"
  }

  /// A column that can stand for an argument of an example, told by how that is written; nil for one that stays.
  private static func column(like argument: String, _ random: inout SeededRandom) -> String? {
    guard let first = argument.first else { return nil }
    let isVector = first == "[" || argument.contains(" ") || argument.contains("..")
    guard random.below(8) < (isVector ? 7 : 2) else { return nil }
    let body = argument.drop { $0 == "[" || $0 == "-" }
    if body.first == "`" || body.first == "\"" { return random.element(of: ["word", "k"]) }
    if body.hasPrefix("true") || body.hasPrefix("false") { return "flag" }
    guard body.first?.isNumber == true else { return nil }
    let isMoment = body.dropFirst(4).hasPrefix(".") || body.dropFirst(2).hasPrefix(":")
    return isMoment ? "moment" : random.element(of: ["number", "price", "weight", "place"])
  }
}
