import Testing
import WeirAnalytics
import WeirHost

/// The answers are those of RE2 and of Java 17.
@Suite struct ForeignPatternTests {
  private func matches(_ pattern: String, _ dialect: ForeignPattern.Dialect, _ text: String) throws -> Bool {
    try RegexMatcher.with(ForeignPattern.translate(pattern, from: dialect)) { try $0.occurs(in: text) }
  }

  /// A pattern, a string that it matches, and one that it does not.
  @Test(arguments: [
    ("", "", "a"), ("a|b", "b", "ab"), ("(?i)oslo", "OSLO", "oslo2"), ("(a(?i)b|c)d", "Cd", "CD"),
    ("(?i:a)b", "Ab", "AB"), ("(?i)[^a]", "b", "A"), (#"\pL+"#, "Köln", "a7"), (#"\P{Lu}"#, "ö", "Ö"),
    (#"\Qa.b\E+"#, "a.bb", "axb"), (#"[\].]\<"#, "]<", "\\<"), ("[]a-]+", "]-a", "b"), ("(?<n>a+?)b", "aab", "b"),
    (#"\x41\x{1F600}\012"#, "A😀\n", "A😀"), (#"\Aa\b.{1,2}\z"#, "a b", "ab"),
  ])
  func bothDialects(pattern: String, matched: String, other: String) throws {
    for dialect in [ForeignPattern.Dialect.promQL, .java] {
      #expect(try matches(pattern, dialect, matched) && !matches(pattern, dialect, other))
    }
  }

  @Test(arguments: [
    ("(?i)köln", "KÖLN", "koln"), (#"\p{Han}+\p{^Greek}"#, "上海a", "上海α"), ("a.(?-s:.)", "a\n\r", "a\n\n"),
    ("(?P<n>a){,2}", "a{,2}", "aa"), ("[[:^alpha:]][[:word:]]", "1_", "a_"), (#"(?m)^a$\nb"#, "a\nb", "ab"),
    (#"\s"#, " ", "\u{B}"), ("[a&&b]", "&", "c"),
  ])
  func promQL(pattern: String, matched: String, other: String) throws {
    #expect(try matches(pattern, .promQL, matched) && !matches(pattern, .promQL, other))
  }

  @Test(arguments: [
    ("(?i)kö", "Kö", "KÖ"), ("(?iu)kö", "KÖ", "KO"), ("[a-z&&[^b]]", "a", "b"), ("[a[0-9]]", "7", "["),
    (#"\p{Alpha}\p{IsHan}"#, "a上", "ä上"), (".", "a", "\u{85}"), (#"(a|b)\1"#, "bb", "ab"), ("(?!ab)..", "ac", "ab"),
    (#"\u0041\uD83D\uDE00\h"#, "A😀\t", "A😀\n"), (#"a$\s*"#, "a\n", "a "), (".(?=a*)", "a", "aa"),
  ])
  func java(pattern: String, matched: String, other: String) throws {
    #expect(try matches(pattern, .java, matched) && !matches(pattern, .java, other))
  }

  @Test func plainCharactersBecomeNoClasses() throws {
    #expect(try ForeignPattern.translate(#"a\.b:9|上"#, from: .promQL) == #"^(?:a\.b:9|上)$"#)
    #expect(try matches(#"\Q\^$.|?*+()[]{}-\E上+"#, .promQL, #"\^$.|?*+()[]{}-上上"#))
    #expect(try matches(#"(a)\1\Q0\E"#, .java, "aa0"))
  }

  @Test(arguments: [
    #"\y"#, #"\p{Klingon}"#, "a)|(b", "(a", "[a", "a*+", "*", "(?<=a)b", "(?>a)", "(?x)a", "[b-a]", "a{2,1}", "\\",
    #"(a)?\1"#, #"\x{110000}"#, "((a{1000}){1000}){1000}", String(repeating: "(", count: 10_000),
  ])
  func refused(pattern: String) {
    for dialect in [ForeignPattern.Dialect.promQL, .java] {
      #expect(throws: KernelError.self) { try ForeignPattern.translate(pattern, from: dialect) }
    }
  }
}
