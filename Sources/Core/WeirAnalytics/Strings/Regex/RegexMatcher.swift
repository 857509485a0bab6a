import Synchronization
import WeirTables

/// Finds the matches of one regular expression in strings.
///
/// A regular pattern gives the leftmost longest match in linear time: one automaton finds the end of the match, a
/// second one reads back to its start. Other patterns give the first match of `RegexBacktracker`.
package final class RegexMatcher: @unchecked Sendable {
  // Unchecked: a matcher is in the pool or with one caller.
  private let pattern: String
  private let program: RegexProgram
  private let automata: (forward: RegexAutomaton, backward: RegexAutomaton)?
  private var backtracker: RegexBacktracker
  private var hasGroups = false

  /// Idle matchers, the most recently used last. They keep their states for the next call of a script's loop.
  private static let pool = Mutex<[(matcher: RegexMatcher, byteCount: Int)]>([])
  private static let pooledMax = 64
  private static let pooledBytesMax = 32 << 20

  private init(_ pattern: String) throws {
    let program = try RegexProgram(pattern)
    let alphabet = program.isRegular ? RegexAlphabet(program) : nil
    self.pattern = pattern
    self.program = program
    automata = alphabet.map {
      (RegexAutomaton(program, $0, isBackward: false), RegexAutomaton(program, $0, isBackward: true))
    }
    backtracker = RegexBacktracker(program)
  }

  /// A matcher for the caller alone, from the pool if it has one.
  /// - Throws: `.value` for an invalid pattern.
  package static func take(_ pattern: String) throws -> RegexMatcher {
    let pooled = pool.withLock { pool in
      pool.lastIndex { $0.matcher.pattern.hasSameBytes(as: pattern) }.map { pool.remove(at: $0).matcher }
    }
    return try pooled ?? RegexMatcher(pattern)
  }

  /// Calls `body` with a matcher that must not outlive the call.
  package static func with<Result>(_ pattern: String, _ body: (RegexMatcher) throws -> Result) throws -> Result {
    let matcher = try take(pattern)
    defer { matcher.giveBack() }
    return try body(matcher)
  }

  /// - Throws: `.value` for an invalid pattern.
  package static func validate(_ pattern: String) throws { try take(pattern).giveBack() }

  /// Puts the matcher into the pool. The caller must not use it again.
  package func giveBack() {
    backtracker.releaseMemory()
    automata?.forward.forgetFailures()
    let stateBytes = automata.map { $0.forward.byteCount + $0.backward.byteCount } ?? 0
    let byteCount = stateBytes + program.instructions.count * 100
    Self.pool.withLock { pool in
      var total = pool.reduce(byteCount) { $0 + $1.byteCount }
      while pool.count >= Self.pooledMax || (total > Self.pooledBytesMax && !pool.isEmpty) {
        total -= pool.removeFirst().byteCount
      }
      pool.append((self, byteCount))
    }
  }

  /// Whether the pattern matches anywhere in `text`.
  package func occurs(in text: String) throws -> Bool {
    var text = text
    return try text.withUTF8 { try occurs(inBytes: $0) }
  }

  package func occurs(inBytes bytes: TextBytes) throws -> Bool {
    guard let automata else { return try backtracker.firstMatch(in: bytes, from: 0) != nil }
    return try automata.forward.matchEnd(in: bytes, from: 0, .earliest) != nil
  }

  /// The first match that begins at or after the byte offset `start`.
  /// - Throws: `.value` when a pattern that is not regular takes too many steps.
  package func firstMatch(in text: TextBytes, from start: Int) throws -> Range<Int>? {
    try match(in: text, from: start, .longest)
  }

  /// Calls `body` with each match from `start` on, until it returns false. Matches do not overlap.
  package func forEachMatch(in text: TextBytes, from start: Int, _ body: (Range<Int>) throws -> Bool) throws {
    automata?.forward.forgetFailures()
    var (position, count) = (start, 0)
    while let match = try match(in: text, from: position, .longestOfMany), try body(match) {
      position = match.upperBound
      if match.isEmpty { position += position < text.count ? RegexCharacter.at(position, in: text).length : 1 }
      count += 1
      try Interruption.check(atRow: count)
    }
  }

  /// The number of matches from `start` on that are not empty.
  package func matchCount(in text: TextBytes, from start: Int) throws -> Int {
    var count = 0
    try forEachMatch(in: text, from: start) { match in
      if !match.isEmpty { count += 1 }
      return true
    }
    return count
  }

  private func match(in text: TextBytes, from start: Int, _ goal: RegexAutomaton.Goal) throws -> Range<Int>? {
    guard start <= text.count else { return nil }
    hasGroups = automata == nil
    guard let automata else { return try backtracker.firstMatch(in: text, from: start) }
    guard let end = try automata.forward.matchEnd(in: text, from: start, goal) else { return nil }
    if program.isAnchored { return start..<end }
    return try automata.backward.matchStart(in: text, from: end, downTo: start)..<end
  }

  /// The range of a group in the latest match; group 0 is the match. Nil when the group took no part or does not exist.
  ///
  /// Where the match can be divided in several ways, earlier alternatives and longer repetitions win, as in glibc.
  package func group(_ number: Int, of match: Range<Int>, in text: TextBytes) throws -> Range<Int>? {
    guard number > 0 else { return match }
    guard number < program.groupCount else { return nil }
    if !hasGroups { try backtracker.findGroups(of: match, in: text) }
    hasGroups = true
    return backtracker.group(number)
  }
}
