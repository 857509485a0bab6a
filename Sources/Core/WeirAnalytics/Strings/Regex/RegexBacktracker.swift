import WeirTables

/// Runs a `RegexProgram` by backtracking: it searches for patterns that are not regular, and finds the groups of a
/// match that an automaton has found.
struct RegexBacktracker {
  private let program: RegexProgram
  /// Start and end of every group, -1 where it has not matched.
  private var slots: [Int]
  private var marks: [Int]
  private var choices: [Choice] = []
  /// The match whose groups are sought; nil during a search.
  private var known: Range<Int>?
  /// One bit for each `split` and each position of `known`. No pair is tried twice, so the time is linear.
  private var tried: [UInt64] = []
  /// For each instruction, the number of `split` instructions before it.
  private var splitNumbers: [Int] = []

  /// A backtracking point, or a value to restore on the way to one.
  private enum Choice {
    case resume(instruction: Int, position: Int)
    /// One backtracking point at each character, the last one first.
    case resumeEach(positions: Range<Int>, instruction: Int32)
    case restoreSlot(Int, Int)
    case restoreMark(Int, Int)
  }

  /// Some patterns take time exponential in the length of the text; they get this many steps, and some more for every
  /// byte of the text.
  private static let stepsMin = 1_000_000
  private static let stepsPerByte = 1000
  private var stepsLeft = 0
  /// Over all matches: a long text with many of them is as slow as one that is hard to match.
  private var stepsTaken = 0

  /// The maximum number of backtracking points. Each takes 24 bytes, and a greedy repetition of a long text makes many.
  private static let choicesMax = 20_000_000

  private static let triedBitsMax = 1 << 32
  private static let tooManyWays = KernelError.value("the regular expression has too many ways to match this text")

  init(_ program: RegexProgram) {
    self.program = program
    slots = Array(repeating: -1, count: program.groupCount * 2)
    marks = Array(repeating: -1, count: program.markCount)
  }

  /// The first match from `start` on.
  /// - Throws: `.value` when it takes too many steps.
  mutating func firstMatch(in text: TextBytes, from start: Int) throws -> Range<Int>? {
    stepsLeft = RegexBacktracker.stepsMin + text.count * RegexBacktracker.stepsPerByte
    reset()
    var position = start
    while position <= text.count {
      if let end = try run(from: 0, at: position, text) { return position..<end }
      position += position < text.count ? RegexCharacter.at(position, in: text).length : 1
    }
    return nil
  }

  /// Finds the groups of a match of a regular program.
  /// - Throws: `.value` when that needs too much memory.
  mutating func findGroups(of match: Range<Int>, in text: TextBytes) throws {
    if splitNumbers.isEmpty {
      var count = 0
      for instruction in program.instructions {
        splitNumbers.append(count)
        if case .split = instruction { count += 1 }
      }
    }
    let bits = splitNumbers[splitNumbers.count - 1] * (match.count + 1)
    guard bits <= RegexBacktracker.triedBitsMax else { throw RegexBacktracker.tooManyWays }
    tried.removeAll(keepingCapacity: true)
    tried.append(contentsOf: repeatElement(0, count: bits / 64 + 1))
    (known, stepsLeft) = (match, .max)
    reset()
    _ = try run(from: 0, at: match.lowerBound, text)
  }

  /// The range of a group after `firstMatch` or `findGroups`.
  func group(_ number: Int) -> Range<Int>? {
    let (low, high) = (slots[number * 2], slots[number * 2 + 1])
    return low >= 0 && high >= low ? low..<high : nil
  }

  /// Frees the buffers that a long string has enlarged.
  mutating func releaseMemory() {
    if choices.capacity + tried.capacity > 4096 { (choices, tried) = ([], []) }
  }

  private mutating func reset() {
    for index in slots.indices { slots[index] = -1 }
    choices.removeAll(keepingCapacity: true)
  }

  /// - Returns: where the match ends, or nil.
  private mutating func run(from first: Int, at start: Int, _ text: TextBytes) throws -> Int? {
    var instruction = first
    var position = start
    let bottom = choices.count
    while true {
      stepsLeft -= 1
      stepsTaken &+= 1
      if stepsTaken & 0xFFF == 0 { try Interruption.check() }
      guard stepsLeft > 0 else { throw KernelError.value("the regular expression takes too long on this text") }
      if case .match = program.instructions[instruction], position == known?.upperBound ?? position {
        if first > 0 { forgetChoices(above: bottom) }
        return position
      }
      if let (next, place) = try step(instruction, position, text) {
        (instruction, position) = (next, place)
      } else if let (next, place) = backtrack(above: bottom, text) {
        (instruction, position) = (next, place)
      } else {
        return nil
      }
    }
  }

  /// A lookahead that has matched tries no other ways; what it changed stays restorable.
  private mutating func forgetChoices(above bottom: Int) {
    let kept = choices[bottom...].filter { choice in
      if case .resume = choice { return false }
      return true
    }
    choices.replaceSubrange(bottom..., with: kept)
  }

  private mutating func backtrack(above bottom: Int, _ text: TextBytes) -> (Int, Int)? {
    while choices.count > bottom, let choice = choices.popLast() {
      switch choice {
      case .resume(let instruction, let position): return (instruction, position)
      case .resumeEach(let positions, let instruction):
        let (_, length) = RegexCharacter.before(positions.upperBound, in: text, notBefore: positions.lowerBound)
        if positions.count > length {
          choices.append(.resumeEach(positions: positions.dropLast(length), instruction: instruction))
        }
        return (Int(instruction), positions.upperBound - length)
      case .restoreSlot(let slot, let value): slots[slot] = value
      case .restoreMark(let mark, let value): marks[mark] = value
      }
    }
    return nil
  }

  /// - Returns: the next instruction and position, or nil when this way has failed.
  @inline(__always)
  private mutating func step(_ index: Int, _ position: Int, _ text: TextBytes) throws -> (Int, Int)? {
    switch program.instructions[index] {
    case .character, .characters:
      guard position < known?.upperBound ?? text.count else { return nil }
      let (character, length) = RegexCharacter.at(position, in: text)
      return program.accepts(character, at: index) ? (index + 1, position + length) : nil
    case .split(let preferred, let other):
      var position = position
      if let known {
        let firstBit = splitNumbers[index] * (known.count + 1) - known.lowerBound
        guard Self.claim(firstBit + position, in: &tried) else { return nil }
        if other == index + 5, case .mark = program.instructions[preferred] {
          position = repeatCharacter(at: index + 2, position..<known.upperBound, text, firstBit: firstBit)
        }
      }
      guard choices.count < RegexBacktracker.choicesMax else { throw RegexBacktracker.tooManyWays }
      choices.append(.resume(instruction: other, position: position))
      return (preferred, position)
    case .jump(let target): return (target, position)
    case .save(let slot):
      choices.append(.restoreSlot(slot, slots[slot]))
      slots[slot] = position
      return (index + 1, position)
    case .assertion(let assertion):
      let (before, after) = (RegexNeighbor(at: position - 1, in: text), RegexNeighbor(at: position, in: text))
      return assertion.holds(between: before, after) ? (index + 1, position) : nil
    case .reference(let group): return reference(group, position, text).map { (index + 1, $0) }
    case .look(let end, let isNegative):
      let found = try run(from: index + 1, at: position, text) != nil
      return found != isNegative ? (end, position) : nil
    case .mark(let mark):
      // `tried` ends empty iterations as well.
      guard known == nil else { return (index + 1, position) }
      choices.append(.restoreMark(mark, marks[mark]))
      marks[mark] = position
      return (index + 1, position)
    case .progress(let mark): return known != nil || position > marks[mark] ? (index + 1, position) : nil
    case .match: return nil
    }
  }

  /// Sets a bit; false when it was set already.
  @inline(__always)
  private static func claim(_ bit: Int, in bits: inout [UInt64]) -> Bool {
    let (word, mask) = (bits[bit >> 6], UInt64(1) &<< UInt64(truncatingIfNeeded: bit))
    bits[bit >> 6] = word | mask
    return word & mask == 0
  }

  /// Runs a loop such as `.*` in one step.
  /// - Parameter body: the index of the loop's only instruction that consumes input.
  /// - Returns: the position that it has reached.
  private mutating func repeatCharacter(at body: Int, _ range: Range<Int>, _ text: TextBytes, firstBit: Int) -> Int {
    guard case .characters(let number) = program.instructions[body] else { return range.lowerBound }
    let (characters, end) = (program.classes[number], min(range.upperBound, range.lowerBound + 4096))
    var position = range.lowerBound
    while position < end {
      let (character, length) = RegexCharacter.at(position, in: text)
      guard characters.contains(character), Self.claim(firstBit &+ position &+ length, in: &tried) else { break }
      position &+= length
    }
    if position > range.lowerBound {
      choices.append(.resumeEach(positions: range.lowerBound..<position, instruction: Int32(body + 3)))
    }
    return position
  }

  private func reference(_ group: Int, _ position: Int, _ text: TextBytes) -> Int? {
    let (low, high) = (slots[group * 2], slots[group * 2 + 1])
    guard low >= 0, high >= low else { return position }
    let length = high - low
    guard position + length <= text.count else { return nil }
    for offset in 0..<length where text[low + offset] != text[position + offset] { return nil }
    return position + length
  }
}
