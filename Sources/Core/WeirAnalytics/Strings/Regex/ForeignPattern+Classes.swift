// Characters, and sets of them.
extension ForeignPattern {
  /// The characters, and with the flag `i` their other cases. Java needs the flag `u` too for those beyond ASCII.
  func cased(_ ranges: Ranges) -> Ranges {
    flags.contains("i") ? UnicodeClasses.withCases(ranges, isASCII: isJava && !flags.contains("u")) : ranges
  }

  /// The members of a class, after its `[`. In Java, classes may nest, and `&&` intersects them.
  mutating func bracket() throws -> Ranges {
    depth += 1
    defer { depth -= 1 }
    guard depth < Self.depthMax else { throw problem("too many classes in classes") }
    let isNegated = accept("^")
    var excluded = UnicodeClasses.complement(try members())
    while accept("&&") { excluded += UnicodeClasses.complement(try members()) }
    guard accept("]") else { throw problem("an unclosed `[`") }
    return isNegated ? excluded : UnicodeClasses.complement(excluded)
  }

  /// At least one member, so a first `]` is one.
  private mutating func members() throws -> Ranges {
    var ranges: Ranges = []
    repeat {
      ranges += try member()
    } while rest.first ?? "]" != "]" && !(isJava && rest.starts(with: "&&".unicodeScalars))
    return ranges
  }

  private mutating func member() throws -> Ranges {
    if isJava, accept("[") { return try bracket() }
    if isJava, accept(#"\Q"#) {
      var quoted: Ranges = []
      while !accept(#"\E"#), let character = rest.popFirst() { quoted.append(character.value...character.value) }
      return cased(quoted)
    }
    if let named = try posixClass() ?? namedClass() { return named }
    let low = try character()
    let after = rest.dropFirst().first ?? "]"
    guard after != "]", !isJava || after != "[", accept("-") else { return cased([low...low]) }
    let high = try character()
    guard low <= high else { throw problem("a range that goes down") }
    return cased([low...high])
  }

  /// `[:alpha:]` or `[:^alpha:]`; nil for other input.
  private mutating func posixClass() throws -> Ranges? {
    let before = rest
    guard accept("[:") else { return nil }
    let isNegated = accept("^")
    let name = take { $0.properties.isAlphabetic }
    guard accept(":]") else {
      rest = before
      return nil
    }
    guard let ranges = name == "word" ? CharacterClass.word : Self.asciiClass(name) else {
      throw problem("an unknown class")
    }
    return isNegated ? UnicodeClasses.complement(cased(ranges)) : cased(ranges)
  }

  private static func asciiClass(_ name: String) -> Ranges? { name == "ascii" ? [0...127] : CharacterClass.posix[name] }

  /// `\d`, `\pL` and their like, or with a capital their complement; nil for other input.
  mutating func namedClass() throws -> Ranges? {
    guard rest.first == "\\", let letter = rest.dropFirst().first, letter.isASCII else { return nil }
    var isNegated = letter.properties.isUppercase
    var ranges: Ranges
    switch letter.properties.lowercaseMapping {
    case "d": ranges = [48...57]
    case "w": ranges = CharacterClass.word
    case "s": ranges = isJava ? [9...13, 32...32] : [9...10, 12...13, 32...32]
    case "v" where isJava: ranges = [10...13, 0x85...0x85, 0x2028...0x2029]
    case "h" where isJava: ranges = [9...9, 0x180E...0x180E] + (UnicodeClasses.named("Zs") ?? [])
    case "p": ranges = []
    default: return nil
    }
    rest.removeFirst(2)
    if ranges.isEmpty {
      let isBraced = accept("{")
      if isBraced, !isJava, accept("^") { isNegated.toggle() }
      let name = take(atMost: isBraced ? .max : 1) { $0 != "}" }
      guard !isBraced || accept("}"), let found = isJava ? javaProperty(name) : Self.property(name) else {
        throw problem("a class of Unicode that is not supported")
      }
      ranges = found
    }
    if !isJava { ranges = cased(ranges) }
    return isNegated ? UnicodeClasses.complement(ranges) : ranges
  }

  private static func property(_ name: String) -> Ranges? {
    name == "Any" ? [0...UnicodeClasses.last] : UnicodeClasses.named(name)
  }

  private func javaProperty(_ name: String) -> Ranges? {
    let ignoresCase = flags.contains("i")
    if let ascii = Self.asciiClass(name.lowercased()) {
      return ignoresCase ? UnicodeClasses.withCases(ascii, isASCII: true) : ascii
    }
    let prefix = ["Is", "script=", "sc=", "general_category=", "gc="].first(where: name.hasPrefix) ?? ""
    let bare = String(name.dropFirst(prefix.count))
    let letters = ["Lu", "Ll", "Lt"]
    let names = ignoresCase && letters.contains(bare) ? letters : bare == "C" ? ["C", "Cn"] : [bare]
    let parts = names.compactMap(UnicodeClasses.named)
    return parts.isEmpty ? nil : Array(parts.joined())
  }

  /// One character, plain or escaped. An unknown escape of a letter or digit is an error.
  mutating func character() throws -> UInt32 {
    let isEscaped = accept("\\")
    guard let first = rest.popFirst() else { throw problem("an unexpected end") }
    guard isEscaped, first.isASCII, first != "_", RegexNeighbor(first.value) == .word else { return first.value }
    let controls: [Unicode.Scalar: UInt32] = ["a": 7, "t": 9, "n": 10, "f": 12, "r": 13]
    if let control = controls[first] { return control }
    switch first {
    case "v" where !isJava: return 11
    case "e" where isJava: return 27
    case "c" where isJava && !rest.isEmpty: return rest.removeFirst().value ^ 64
    case "x" where accept("{"):
      let value = try number(digits: 1...8, radix: 16)
      guard accept("}") else { throw problem("an escape without its `}`") }
      return value
    case "x": return try number(digits: 2...2, radix: 16)
    case "u" where isJava:
      let unit = try number(digits: 4...4, radix: 16)
      guard (0xD800..<0xDC00).contains(unit), accept(#"\u"#) else { return unit }
      return 0x10000 + (unit & 0x3FF) << 10 + (try number(digits: 4...4, radix: 16) & 0x3FF)
    case "0" where isJava: return try number(digits: 1...(rest.first ?? "0" < "4" ? 3 : 2), radix: 8)
    case "0"..."7" where !isJava:
      // A single digit but 0 would be a back-reference, which RE2 does not have.
      let digits = String(first) + take(atMost: 2) { ("0"..."7").contains($0) }
      if digits == "0" || digits.count > 1, let value = UInt32(digits, radix: 8) { return value }
    default: break
    }
    throw problem("the escape `\\\(first)`, which is not supported,")
  }

  private mutating func number(digits: ClosedRange<Int>, radix: Int) throws -> UInt32 {
    let text = take(atMost: digits.upperBound) { UInt32(String($0), radix: radix) != nil }
    guard digits.contains(text.count), let value = UInt32(text, radix: radix), value <= UnicodeClasses.last else {
      throw problem("an escape without its digits")
    }
    return value
  }
}
