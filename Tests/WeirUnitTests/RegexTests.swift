import Glibc
import Testing
import WeirAnalytics
import WeirHost

/// Regular expressions against `regexec` of the C library, on seeded random patterns.
@Suite struct RegexTests {
  private struct Generator {
    var random: SeededRandom

    mutating func pick(_ choices: [String]) -> String { choices[Int(random.next(below: UInt64(choices.count)))] }

    mutating func text() -> String {
      (0..<random.next(below: 14)).map { _ in pick(["a", "a", "b", "b", "c", " ", "]", "\\"]) }.joined()
    }

    /// Assertions stand outside of groups only: glibc loses them when it copies a repeated group.
    mutating func pattern(depth: Int = 0) -> String {
      let branches = (0...random.next(below: 3)).map { _ in
        (0...random.next(below: 3)).map { _ in piece(depth) }.joined()
      }
      return branches.joined(separator: "|")
    }

    private mutating func piece(_ depth: Int) -> String {
      if depth == 0, random.next(below: 6) == 0 { return pick(["^", "$", "\\<", "\\>", "\\b"]) }
      let atoms = ["a", "a", "b", "b", "c", " ", ".", "[ab]", "[^a]", "[]a]", "[^]b]", "[\\c]", "[[:alpha:]]", "\\w"]
      let atom = depth < 2 && random.next(below: 4) == 0 ? "(\(pattern(depth: depth + 1)))" : pick(atoms)
      return atom + pick(["", "", "", "", "*", "+", "?", "{2}", "{,2}", "{1,2}"])
    }
  }

  @Test(arguments: [1, 2, 3] as [UInt64]) func findsTheMatchesOfTheCLibrary(seed: UInt64) throws {
    var generator = Generator(random: SeededRandom(seed: seed))
    for _ in 0..<300 {
      let pattern = generator.pattern()
      var compiled = regex_t()
      try #require(regcomp(&compiled, pattern, REG_EXTENDED) == 0, "\(pattern)")
      defer { regfree(&compiled) }
      // The group around the pattern has to be the whole match.
      let matcher = try RegexMatcher.take("(\(pattern))")
      for _ in 0..<12 {
        var text = generator.text()
        var place = regmatch_t()
        let wanted = regexec(&compiled, text, 1, &place, 0) == 0 ? Int(place.rm_so)..<Int(place.rm_eo) : nil
        let (match, group) = try text.withUTF8 { bytes in
          let match = try matcher.firstMatch(in: bytes, from: 0)
          return (match, try match.flatMap { try matcher.group(1, of: $0, in: bytes) })
        }
        try #require(match == wanted && group == wanted, "'\(pattern)' in '\(text)'")
        try #require(try matcher.occurs(in: text) == (wanted != nil), "'\(pattern)' in '\(text)'")
      }
    }
  }

  /// This pattern has a million states, so the automaton drops them on the way.
  @Test func goesOnWhenItsStatesAreDropped() throws {
    var generator = Generator(random: SeededRandom(seed: 4))
    let bytes = (0..<60_000).flatMap { _ in generator.pick(["a", "b"]).utf8 }
    let last = try #require(bytes.dropLast(19).lastIndex(of: UInt8(ascii: "a")))
    let matcher = try RegexMatcher.take("[ab]*a[ab]{19}")
    #expect(try bytes.withUnsafeBufferPointer { try matcher.firstMatch(in: $0, from: 0) } == 0..<(last + 20))
  }
}
