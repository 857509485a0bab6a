import WeirTables

/// Translates a pattern of RE2 or Java into one for `RegexMatcher` that matches the same whole strings.
///
///     let pattern = try ForeignPattern.translate("(?i)oslo", from: .promQL)
///     try RegexMatcher.with(pattern) { try $0.occurs(in: "Oslo") }
///
/// Syntax without a counterpart is an error. A lazy repetition becomes a greedy one, which matches the same strings.
/// - Source: the syntax page of RE2; the documentation of `java.util.regex.Pattern`.
package struct ForeignPattern {
  package enum Dialect: Sendable {
    /// RE2, where `.` also matches a newline, as in Prometheus 3.
    case promQL
    case java
  }

  typealias Ranges = UnicodeClasses.Ranges

  let isJava: Bool
  private let pattern: String
  var rest: ArraySlice<Unicode.Scalar>
  /// The letters of `(?i)` and its like that are in effect.
  private(set) var flags: Set<Unicode.Scalar>
  private var output = ""
  private var groupCount = 0
  /// The groups that have matched whenever a match gets to this point. Only those can be referred to: a reference to
  /// any other group fails in Java, and is empty in `RegexMatcher`.
  private var matchedGroups: Set<Int> = []
  var depth = 0

  static let depthMax = 150
  private static let bytesMax = 8 << 20
  private static let javaLineEnds = #"[\n\r\u0085\u2028\u2029]"#

  /// - Throws: `.value` for a pattern that is invalid, or has no counterpart.
  package static func translate(_ pattern: String, from dialect: Dialect) throws -> String {
    var translator = ForeignPattern(pattern, dialect)
    try translator.alternatives()
    guard translator.rest.isEmpty else { throw translator.problem("a `)` without its group") }
    let result = "^(?:\(translator.output))$"
    do { try RegexMatcher.validate(result) } catch let error as KernelError where error.kind == .value {
      throw translator.problem("too many repetitions")
    }
    return result
  }

  private init(_ pattern: String, _ dialect: Dialect) {
    self.pattern = pattern
    isJava = dialect == .java
    rest = Array(pattern.unicodeScalars)[...]
    flags = dialect == .java ? [] : ["s"]
  }

  func problem(_ what: String) -> KernelError {
    let quoted = String(pattern.unicodeScalars.prefix(80)) + (pattern.unicodeScalars.count > 80 ? "..." : "")
    return .value("the regular expression '\(quoted)' has \(what) at \(rest.startIndex)")
  }

  mutating func accept(_ text: String) -> Bool {
    guard rest.starts(with: text.unicodeScalars) else { return false }
    rest.removeFirst(text.unicodeScalars.count)
    return true
  }

  mutating func take(atMost count: Int = .max, while belongs: (Unicode.Scalar) -> Bool) -> String {
    let taken = rest.prefix(count).prefix(while: belongs)
    rest.removeFirst(taken.count)
    return String(String.UnicodeScalarView(taken))
  }

  /// Translates up to the end of a group or of the pattern.
  private mutating func alternatives() throws {
    var start = output.utf8.count
    var canRepeat = false
    while let next = rest.first, next != ")" {
      guard output.utf8.count < Self.bytesMax else { throw problem("too many characters") }
      if RegexNeighbor(next.value) == .word {
        rest.removeFirst()
        add(cased([next.value...next.value]))
        canRepeat = true
      } else if let quantifier = try quantifier() {
        guard canRepeat else { throw problem("a repetition of nothing or of a repetition") }
        output += quantifier
        _ = accept("?")
        canRepeat = false
      } else if accept("|") {
        output += "|"
        start = output.utf8.count
        canRepeat = false
        if depth == 0 { matchedGroups = [] }
      } else if accept(#"\Q"#) {
        while !accept(#"\E"#), let character = rest.popFirst() {
          add(cased([character.value...character.value]))
          canRepeat = true
        }
      } else if accept("(") {
        canRepeat = try group()
      } else {
        try atom(isFirst: depth == 0 && output.utf8.count == start)
        canRepeat = true
      }
    }
  }

  private mutating func quantifier() throws -> String? {
    if let sign = ["*", "+", "?"].first(where: { accept($0) }) { return sign }
    let before = rest
    guard accept("{") else { return nil }
    let text = take { $0 == "," || ("0"..."9").contains($0) }
    let counts = text.split(separator: ",", omittingEmptySubsequences: false)
    guard !counts[0].isEmpty, counts.count <= 2, accept("}") else {
      guard !isJava else { throw problem("a `{` that begins no repetition") }
      rest = before
      return nil
    }
    let numbers = counts.filter { !$0.isEmpty }.map { Int($0) ?? .max }
    guard numbers == numbers.sorted(), numbers.allSatisfy({ $0 <= (isJava ? 32_767 : 1000) }) else {
      throw problem("a repetition out of range")
    }
    return "{\(text)}"
  }

  /// - Returns: false for `(?i)` and its like, which set flags for the rest of the group around them.
  private mutating func group() throws -> Bool {
    let outer = flags
    var number: Int?
    if isJava, let look = ["?=", "?!"].first(where: { accept($0) }) {
      output += "(" + look
    } else if try skipGroupName() || !accept("?") {
      groupCount += 1
      number = groupCount
      output += "("
    } else {
      readFlags()
      if accept(")") { return false }
      guard accept(":") else { throw problem("a flag or a kind of group that is not supported") }
      output += "(?:"
    }
    depth += 1
    guard depth < Self.depthMax else { throw problem("too many groups in groups") }
    try alternatives()
    depth -= 1
    guard accept(")") else { throw problem("an unclosed `(`") }
    output += ")"
    flags = outer
    if let number, depth == 0, !["?", "*", "{"].contains(rest.first) { matchedGroups.insert(number) }
    return true
  }

  private mutating func skipGroupName() throws -> Bool {
    guard accept("?<") || !isJava && accept("?P<") else { return false }
    let name = take { $0.isASCII && RegexNeighbor($0.value) == .word }
    guard !name.isEmpty, accept(">") else { throw problem("a lookbehind, or a group with an invalid name") }
    return true
  }

  private mutating func readFlags() {
    let known = (isJava ? "isu" : "imsU").unicodeScalars
    flags.formUnion(take(while: known.contains).unicodeScalars)
    if accept("-") { flags.subtract(take(while: known.contains).unicodeScalars) }
  }

  /// - Parameter isFirst: whether a match has consumed nothing at this point.
  private mutating func atom(isFirst: Bool) throws {
    if accept("[") { return add(try bracket()) }
    if accept(".") {
      let lineEnds: Ranges = isJava ? [10...10, 13...13, 0x85...0x85, 0x2028...0x2029] : [10...10]
      return add(UnicodeClasses.complement(flags.contains("s") ? [] : lineEnds))
    }
    if let anchor = try anchor(isFirst: isFirst) { return output += anchor }
    if isJava, rest.first == "\\", let digit = rest.dropFirst().first.flatMap({ Int(String($0)) }), digit > 0 {
      rest.removeFirst(2)
      guard matchedGroups.contains(digit), groupCount < 10, !flags.contains("i") else {
        throw problem("a reference to an optional or inner group, or one that ignores case")
      }
      return output += "(?:\\\(digit))"
    }
    add(try namedClass() ?? cased([try character()].map { $0...$0 }))
  }

  private mutating func anchor(isFirst: Bool) throws -> String? {
    if let border = [#"\b"#, #"\B"#].first(where: { accept($0) }) { return border }
    if accept(#"\A"#) { return "^" }
    if accept(#"\z"#) { return "$" }
    if accept("^") {
      guard isFirst || !flags.contains("m") else { throw problem("a `^` for lines that is not at its start") }
      return "^"
    }
    guard accept("$") || isJava && accept(#"\Z"#) else { return nil }
    if rest.isEmpty || depth == 0 && rest.first == "|" { return "$" }
    return isJava ? #"(?=(?:\r\n|"# + Self.javaLineEnds + ")?$)" : flags.contains("m") ? #"(?=\n|$)"# : "$"
  }

  /// Writes one printable character as it is, and other sets in brackets. All that could be syntax is escaped.
  private mutating func add(_ ranges: Ranges) {
    if ranges.count == 1, case let value = ranges[0].lowerBound, value == ranges[0].upperBound,
      value >= 32 && value < 127 || value > 0xA0, let scalar = Unicode.Scalar(value)
    {
      if RegexNeighbor(value) != .word, #"\^$.|?*+()[]{}"#.unicodeScalars.contains(scalar) { output += "\\" }
      return output.unicodeScalars.append(scalar)
    }
    func text(_ value: UInt32) -> String {
      if value > 0xFFFF, let scalar = Unicode.Scalar(value) { return String(scalar) }
      return #"\u"# + String(0x10000 + value, radix: 16).dropFirst()
    }
    // The complement of the complement has no ranges that overlap or touch.
    let merged = UnicodeClasses.complement(UnicodeClasses.complement(ranges))
    let members = (merged.isEmpty ? [0...UnicodeClasses.last] : merged).map {
      text($0.lowerBound) + "-" + text($0.upperBound)
    }
    output += (merged.isEmpty ? "[^" : "[") + members.joined() + "]"
  }
}
