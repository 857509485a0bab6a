import Testing
import Weir
import WeirTables
import WeirWire

/// The comparison of `--verify`.
@Suite struct ResultComparisonTests {
  private func lines(
    _ expected: String, _ actual: String, after setup: String = "", isOrdered: Bool = false
  ) throws -> [String] {
    let session = Session()
    _ = try session.evaluate(setup)
    let (own, other) = (try #require(try session.evaluate(expected)), try #require(try session.evaluate(actual)))
    return try ResultComparison(expected: own.cell, actual: other.cell, isOrdered: isOrdered).lines(name: "t")
  }

  @Test func orderCountsOnlyWhenAsked() throws {
    let (own, other) = ("table(symbol(`a`b`b) as k, 1 2 2 as v)", "table(`b`b`a as k, 2 2 1 as v)")
    #expect(try lines(own, other) == ["t: 3 rows, equal"])
    #expect(try lines(own, other, isOrdered: true)[0] == "t: 3 rows, 0 missing, 0 extra, 2 different")
  }

  @Test func duplicatesAreCounted() throws {
    let found = try lines("table(1 1 2 as v)", "table(2 1 2 as v)")
    #expect(found == ["t: 3 rows, 1 missing, 1 extra, 0 different", "  missing: (1)", "  extra: (2)"])
  }

  @Test func rowsWithOneKeyAreDifferent() throws {
    #expect(
      try lines("table(`a`b`c as k, 1 2 3 as n)", "table(`d`b`a as k, 4 NULL 1 as n)") == [
        "t: 3 rows, 1 missing, 1 extra, 1 different", #"  extra: ("d", 4)"#,
        #"  different: ("b", 2) here, ("b", NULL) there"#, #"  missing: ("c", 3)"#,
      ])
  }

  @Test func roundingDoesNotDecideWhichRowsArePaired() throws {
    let (own, other) = ("table([1.0, 1.0 + 1e-12] as x, 5.0 3 as y)", "table([1.0, 1.0 + 1e-12] as x, 3.0 5 as y)")
    #expect(try lines(own, other) == ["t: 2 rows, equal"])
  }

  @Test(arguments: [
    ("1e20", "1e20 + 1e10", true), ("1.0", "1.0 + 1e-8", false), ("0.0", "1e-300", false),
    ("double(NULL)", "-1.797693134862e308", false), ("1", "1l", false), ("10000000000l", "10000000001l", false),
    ("{a: 1.0, b: 2.0}", "{b: 2.0 + 1e-12, a: 1.0}", true), ("set(1 2)", "set(2 1)", true),
    ("(1, 1.0 2.0)", "(1, [1.0, 2.0 + 1e-12])", true), ("1..4$2:2", "1..4$1:4", false),
    ("table(1 2 as a)", "table(1 2 as b)", false), ("table(1 2 as a)", "table(1.0 2 as a)", false),
    ("table(1:0, [`a], [INT])", "table(1 2 as a)", false), ("table(1 2 as a)", "1 2", false),
    ("table(arrayVector(1 3, 1.0 2 3) as a)", "table(arrayVector(2 3, [2.0 + 1e-12, 3, 1]) as a)", true),
    ("table(arrayVector(1 3, 1.0 2 3) as a)", "table(arrayVector(2 3, 3.0 2 1) as a)", false),
  ])
  func values(expected: String, actual: String, isEqual: Bool) throws {
    #expect(try lines(expected, actual)[0].hasSuffix("equal") == isEqual)
  }

  @Test func manyShuffledRowsWithNoise() throws {
    let setup = """
      n = 20000
      t = table(1..n as id, rand(`a`b`c, n) as k, rand(1.0 2.0 NULL, n) as x, 1.7e9 + (1..n) as y)
      u = select id, k, x * (1 + rand(1e-12, n)) as x, y + (id <= 7) * 100 as y from t[shuffle(0..(n - 1))]
      """
    let found = try lines("t", "u", after: setup)
    #expect(found[0] == "t: 20000 rows, 0 missing, 0 extra, 7 different")
    #expect(found.count == 1 + ResultComparison.examplesMax)
    #expect(try lines("select k, x from t", "select k, x from u", after: setup) == ["t: 20000 rows, equal"])
  }
}
