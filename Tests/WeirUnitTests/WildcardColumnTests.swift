import Testing
import WeirAnalytics
import WeirHost
import WeirTables

/// A column of strings, which vector registers match, gives what its strings give one by one.
@Suite struct WildcardColumnTests {
  @Test(arguments: [false, true]) func columnsMatchAsSingleStringsDo(ignoresCase: Bool) throws {
    var random = SeededRandom(seed: 7)
    func text(_ parts: [String], lengthMax: Int) -> String {
      (0...Int(random.next() % UInt64(lengthMax))).map { _ in parts[Int(random.next() % UInt64(parts.count))] }.joined()
    }
    let texts = (0..<200).map { text($0 % 4 == 0 ? ["a", "b", "é"] : ["a", "b", "A", "\0"], lengthMax: 1 + $0 % 60) }
    let column = try StringVector(texts)
    var matchCount = 0
    for _ in 0..<300 {
      let written = text(["a", "b", "A", "é", "\0", "%", "%", "?"], lengthMax: 7)
      let pattern = WildcardPattern(written, ignoresCase: ignoresCase)
      let flags = try pattern.matches(each: column)
      let expected = try texts.indices.filter { try pattern.matches(column.bytes(at: $0)) }
      #expect(texts.indices.filter { flags.cell(at: $0).isTrue } == expected, "\(written)")
      matchCount += expected.count
    }
    #expect(matchCount > 1000)
  }
}
