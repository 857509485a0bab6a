import WeirTables

/// A compiled regular expression: the instructions of a nondeterministic automaton. The last one is `match`.
///
/// The syntax is POSIX ERE over characters of UTF-8, with `\< \> \b \B \d \w \s`, character escapes, lazy repetition,
/// lookahead and backreferences.
struct RegexProgram: Sendable {
  enum Instruction: Sendable {
    case character(UInt32)
    case characters(Int)
    /// Continues at the first target; on failure at the second.
    case split(Int, Int)
    case jump(Int)
    case save(Int)
    case assertion(RegexAssertion)
    case reference(Int)
    /// Lookahead: the instructions up to `end` have to match here, or must not; consumes nothing.
    case look(end: Int, isNegative: Bool)
    /// Stores the position at the start of an iteration; `progress` ends iterations that consume nothing.
    case mark(Int)
    case progress(Int)
    case match
  }

  let instructions: [Instruction]
  let classes: [CharacterClass]
  /// The number of groups, including the whole match.
  let groupCount: Int
  let markCount: Int
  /// False with backreferences, lookahead or lazy repetition, which need backtracking.
  let isRegular: Bool

  /// - Throws: `.value` for an invalid pattern.
  init(_ pattern: String) throws {
    var compiler = RegexCompiler(pattern)
    try compiler.compile()
    instructions = compiler.instructions
    classes = compiler.classes
    groupCount = compiler.groupCount
    markCount = compiler.markCount
    isRegular = compiler.isRegular
  }

  /// Whether every match starts with `^`.
  var isAnchored: Bool {
    for instruction in instructions {
      if case .save = instruction { continue }
      if case .assertion(.start) = instruction { return true }
      break
    }
    return false
  }

  /// Whether the instruction at `index` consumes this character.
  @inline(__always)
  func accepts(_ character: UInt32, at index: Int) -> Bool {
    switch instructions[index] {
    case .character(let wanted): character == wanted
    case .characters(let number): classes[number].contains(character)
    default: false
    }
  }

  /// Visits the instructions that follow `index` without input, in a regular program.
  @inline(__always)
  func forEachSuccessor(of index: Int, _ body: (Int) -> Void) {
    switch instructions[index] {
    case .split(let first, let second):
      body(first)
      body(second)
    case .jump(let target): body(target)
    case .save, .assertion, .mark, .progress: body(index + 1)
    default: break
    }
  }
}

/// The kind of character on one side of a position.
enum RegexNeighbor: Int, CaseIterable {
  case edge, word, other

  init(_ character: UInt32) {
    self = (character | 32) &- 97 < 26 || character &- 48 < 10 || character == 95 ? .word : .other
  }

  init(at position: Int, in text: TextBytes) {
    self = position < 0 || position >= text.count ? .edge : RegexNeighbor(UInt32(text[position]))
  }
}

/// A condition on a position: `^`, `$`, `\<`, `\>`, `\b`, `\B`.
enum RegexAssertion {
  case start, end, wordStart, wordEnd, wordBorder, noWordBorder

  func holds(between before: RegexNeighbor, _ after: RegexNeighbor) -> Bool {
    switch self {
    case .start: before == .edge
    case .end: after == .edge
    case .wordStart: before != .word && after == .word
    case .wordEnd: before == .word && after != .word
    case .wordBorder: (before == .word) != (after == .word)
    case .noWordBorder: (before == .word) == (after == .word)
    }
  }
}

/// A set of characters.
struct CharacterClass: Sendable {
  /// Ascending by their first character.
  let ranges: [ClosedRange<UInt32>]
  private var asciiBits: UInt128 = 0

  static let word: [ClosedRange<UInt32>] = [48...57, 65...90, 95...95, 97...122]
  /// The classes such as `[:alpha:]`, which are ASCII.
  static let posix: [String: [ClosedRange<UInt32>]] = [
    "alpha": [65...90, 97...122], "digit": [48...57], "alnum": [48...57, 65...90, 97...122], "upper": [65...90],
    "lower": [97...122], "space": [9...13, 32...32], "punct": [33...47, 58...64, 91...96, 123...126],
    "xdigit": [48...57, 65...70, 97...102], "blank": [9...9, 32...32], "print": [32...126], "graph": [33...126],
    "cntrl": [0...31, 127...127],
  ]

  init(_ given: [ClosedRange<UInt32>], isNegated: Bool = false) {
    let sorted = given.sorted { $0.lowerBound < $1.lowerBound }
    ranges = isNegated ? CharacterClass.complement(sorted) : sorted
    for range in ranges where range.lowerBound < 128 {
      asciiBits |= (UInt128.max << range.lowerBound) & (UInt128.max >> (127 - min(range.upperBound, 127)))
    }
  }

  @inline(__always)
  func contains(_ character: UInt32) -> Bool {
    character < 128 ? asciiBits &>> UInt128(character) & 1 == 1 : ranges.contains { $0.contains(character) }
  }

  /// The class of `\d`, `\w`, `\s` or their opposites.
  static func named(_ letter: UInt8) -> CharacterClass? {
    let ranges: [ClosedRange<UInt32>]
    switch letter | 32 {
    case UInt8(ascii: "d"): ranges = [48...57]
    case UInt8(ascii: "w"): ranges = word
    case UInt8(ascii: "s"): ranges = [9...13, 32...32]
    default: return nil
    }
    return CharacterClass(ranges, isNegated: letter & 32 == 0)
  }

  private static func complement(_ sorted: [ClosedRange<UInt32>]) -> [ClosedRange<UInt32>] {
    var result: [ClosedRange<UInt32>] = []
    var next: UInt32 = 0
    for range in sorted {
      if range.lowerBound > next { result.append(next...(range.lowerBound - 1)) }
      next = max(next, range.upperBound + 1)
    }
    // Four bytes encode less than 2^21.
    return next < 1 << 21 ? result + [next...(1 << 21 - 1)] : result
  }
}
