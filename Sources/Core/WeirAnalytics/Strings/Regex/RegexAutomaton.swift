import CKernels
import WeirTables

/// A deterministic automaton for a regular `RegexProgram`. A state is built when the input first reaches it.
///
/// A character costs one lookup in the transition table, or at worst one pass over the program to fill that entry.
///
/// - Source: Russ Cox, "Regular Expression Matching in the Wild".
final class RegexAutomaton {
  enum Goal {
    /// The first position at which any match ends.
    case earliest
    /// The end of the leftmost longest match.
    case longest
    /// As `longest`, in a series of searches through one string; see `failures`.
    case longestOfMany
  }

  private struct State: Hashable {
    /// Instruction indices, grouped by the start of their match, leftmost first. `groupEnd` follows each group.
    var threads: [Int32] = []
    /// The kind of the character that was read last.
    var neighbor = RegexNeighbor.edge
    /// Whether a match may still start at the next character.
    var isSearching = false
  }

  private let program: RegexProgram
  private let alphabet: RegexAlphabet
  private let isBackward: Bool
  /// For each instruction, the instructions that lead to it without input. Empty in a forward automaton.
  private var predecessors: [[Int32]] = []
  private let asciiSymbols = UnsafeMutablePointer<Int32>.allocate(capacity: 128)
  /// The bytes that can begin a match after the first character of a string.
  private let isFirstByte = UnsafeMutablePointer<Bool>.allocate(capacity: 256)
  private var firstByteCount = 0
  private var someFirstByte: Int32 = 0

  /// One row of `width` entries per state. A state is named by the offset of its row, a multiple of 4. An entry is the
  /// next state plus flags, or -1 until it is computed. Row 0 is the dead state; the three initial states follow.
  private var table: UnsafeMutablePointer<Int32>
  private var rowCapacity = 8
  private let width: Int
  private var states: [State] = []
  private var rows: [State: Int32] = [:]
  private(set) var byteCount = 0
  /// Pairs of position and state from which no match ends. Without them, `a|a*b` would read a run of `a` to its end
  /// again for every match.
  /// - Source: Thomas Reps, "'Maximal-munch' tokenization in linear time".
  private var failures: Set<Int> = []
  private var visits: [Int]
  private var visit = 0

  /// Flag of an entry: a match ends before the character.
  private static let matches: Int32 = 1
  /// Flag of an entry: the next state is dead, or is an initial one from which input can be skipped.
  private static let pauses: Int32 = 2
  private static let groupEnd: Int32 = -1
  /// Beyond this size all states are dropped and built again.
  private static let bytesMax = 8 << 20
  /// With more first bytes than this, skipping stops too often to pay.
  private static let skippedBytesMax = 160

  init(_ program: RegexProgram, _ alphabet: RegexAlphabet, isBackward: Bool) {
    self.program = program
    self.alphabet = alphabet
    self.isBackward = isBackward
    width = (alphabet.edge + 4) & ~3
    table = .allocate(capacity: rowCapacity * width)
    visits = Array(repeating: 0, count: program.instructions.count)
    for symbol in 0..<alphabet.symbol(of: 0x80) {
      for byte in alphabet.starts[symbol]..<alphabet.starts[symbol + 1] { asciiSymbols[Int(byte)] = Int32(symbol) }
    }
    if isBackward { findPredecessors() } else { findFirstBytes() }
    dropStates()
  }

  deinit {
    table.deallocate()
    asciiSymbols.deallocate()
    isFirstByte.deallocate()
  }

  func forgetFailures() { if !failures.isEmpty { failures = [] } }

  // MARK: Searching

  /// The end of a match that begins at or after `start`.
  func matchEnd(in text: TextBytes, from start: Int, _ goal: Goal) throws -> Int? {
    var (position, end) = (start, -1)
    var state = initialState(RegexNeighbor(at: start - 1, in: text))
    var (table, asciiSymbols) = (table, asciiSymbols)
    while position < text.count {
      var limit = min(text.count, (position | (end < 0 ? 4095 : 31)) + 1)
      if canSkip(in: state) {
        position = nextFirstByte(in: text, position..<limit)
        state = initialState(RegexNeighbor(at: position - 1, in: text))
      }
      while position < limit {
        let byte = text[position]
        let (symbol, length) =
          byte < 0x80 ? (Int(asciiSymbols[Int(byte)]), 1) : input(RegexCharacter.at(position, in: text))
        var entry = table[state &+ symbol]
        position &+= length
        if entry & 3 == 0 {
          state = Int(entry)
          continue
        }
        if entry < 0 {
          entry = try transition(from: state, symbol)
          table = self.table
        }
        state = Int(entry & ~3)
        if entry & Self.matches != 0 {
          end = position &- length
          if goal == .earliest { return end }
          limit = min(limit, (end | 31) &+ 1)
        }
        if entry & Self.pauses != 0 { break }
      }
      if state == 0 { return end < 0 ? nil : end }
      guard position >= limit, position < text.count else { continue }
      try Interruption.check()
      if goal == .longestOfMany, end >= 0, position - end > 32, !failures.insert(position << 26 | state).inserted {
        return end
      }
    }
    if try entry(state, alphabet.edge) & Self.matches != 0 { return text.count }
    return end < 0 ? nil : end
  }

  /// The smallest start, not below `lowest`, of a match that ends at `end`.
  /// - Precondition: there is such a match.
  func matchStart(in text: TextBytes, from end: Int, downTo lowest: Int) throws -> Int {
    var (position, start) = (end, end)
    var state = initialState(RegexNeighbor(at: end, in: text))
    while position > lowest {
      let byte = text[position &- 1]
      let (symbol, length) =
        byte < 0x80
        ? (Int(asciiSymbols[Int(byte)]), 1) : input(RegexCharacter.before(position, in: text, notBefore: lowest))
      let entry = try entry(state, symbol)
      if entry & Self.matches != 0 { start = position }
      state = Int(entry & ~3)
      if state == 0 { return start }
      position &-= length
      if position & 0xFFFC == 0xFFFC { try Interruption.check() }
    }
    let symbol = lowest == 0 ? alphabet.edge : alphabet.symbol(of: UInt32(text[lowest - 1]))
    return try entry(state, symbol) & Self.matches != 0 ? lowest : start
  }

  private func input(_ character: (value: UInt32, length: Int)) -> (symbol: Int, length: Int) {
    (alphabet.symbol(of: character.value), character.length)
  }

  @inline(__always)
  private func entry(_ state: Int, _ symbol: Int) throws -> Int32 {
    let entry = table[state &+ symbol]
    return entry < 0 ? try transition(from: state, symbol) : entry
  }

  private func initialState(_ neighbor: RegexNeighbor) -> Int { (neighbor.rawValue &+ 1) &* width }

  private func canSkip(in state: Int) -> Bool {
    state > width && state <= 3 &* width && !isBackward && firstByteCount <= Self.skippedBytesMax
  }

  private func nextFirstByte(in text: TextBytes, _ range: Range<Int>) -> Int {
    guard let base = text.baseAddress else { return range.upperBound }
    if firstByteCount == 1, range.count > 16 {
      let found = memchr(base + range.lowerBound, someFirstByte, range.count)
      return found.map { UnsafeRawPointer($0) - UnsafeRawPointer(base) } ?? range.upperBound
    }
    var position = range.lowerBound
    while position < range.upperBound, !isFirstByte[Int(base[position])] { position &+= 1 }
    return position
  }

  // MARK: Building states

  private func findPredecessors() {
    predecessors = Array(repeating: [], count: program.instructions.count)
    for index in program.instructions.indices {
      program.forEachSuccessor(of: index) { predecessors[$0].append(Int32(index)) }
    }
  }

  private func findFirstBytes() {
    isFirstByte.initialize(repeating: false, count: 256)
    let add = { [isFirstByte] (range: ClosedRange<UInt32>) in
      let last = range.upperBound < 0x80 ? Int(range.upperBound) : 255
      for byte in Int(min(range.lowerBound, 0x80))...last { isFirstByte[byte] = true }
    }
    var pending = [0]
    visit += 1
    while let index = pending.popLast() {
      guard visits[index] != visit else { continue }
      visits[index] = visit
      switch program.instructions[index] {
      case .character(let character): add(character...character)
      case .characters(let number): for range in program.classes[number].ranges { add(range) }
      case .match: add(0...0x80)
      case .assertion(.start): break
      default: program.forEachSuccessor(of: index) { pending.append($0) }
      }
    }
    for byte in 0..<256 where isFirstByte[byte] { (firstByteCount, someFirstByte) = (firstByteCount + 1, Int32(byte)) }
  }

  private func dropStates() {
    (states, rows, byteCount, failures) = ([], [:], 0, [])
    _ = row(of: State())
    let threads = isBackward ? [Int32(program.instructions.count - 1), Self.groupEnd] : []
    for neighbor in RegexNeighbor.allCases {
      _ = row(of: State(threads: threads, neighbor: neighbor, isSearching: !isBackward))
    }
  }

  private func row(of state: State) -> Int32 {
    if let known = rows[state] { return known }
    let offset = states.count * width
    if states.count == rowCapacity {
      rowCapacity *= 2
      let larger = UnsafeMutablePointer<Int32>.allocate(capacity: rowCapacity * width)
      larger.initialize(from: table, count: offset)
      table.deallocate()
      table = larger
    }
    (table + offset).initialize(repeating: -1, count: width)
    states.append(state)
    rows[state] = Int32(offset)
    byteCount += 4 * (width + state.threads.count) + 100
    return Int32(offset)
  }

  /// Computes an entry of the table. May move the table, and invalidate all states but the one returned.
  @inline(never)
  private func transition(from offset: Int, _ symbol: Int) throws -> Int32 {
    try Interruption.check()
    let (next, hasMatch) = step(states[offset / width], symbol)
    let isFull = byteCount > Self.bytesMax
    if isFull { dropStates() }
    var entry = next.threads.isEmpty && !next.isSearching ? 0 : row(of: next)
    if entry == 0 || canSkip(in: Int(entry)) { entry |= Self.pauses }
    if hasMatch { entry |= Self.matches }
    if !isFull { table[offset + symbol] = entry }
    return entry
  }

  private func step(_ state: State, _ symbol: Int) -> (next: State, hasMatch: Bool) {
    var next = State(neighbor: alphabet.neighbor(symbol))
    let (before, after) = isBackward ? (next.neighbor, state.neighbor) : (state.neighbor, next.neighbor)
    let character = symbol == alphabet.edge ? nil : alphabet.starts[symbol]
    let (program, goal) = (program, isBackward ? 0 : program.instructions.count - 1)
    func isPassable(_ index: Int) -> Bool {
      guard case .assertion(let assertion) = program.instructions[index] else { return true }
      return assertion.holds(between: before, after)
    }
    var pending: [Int] = []
    visit += 1
    for thread in state.isSearching ? state.threads + [0, Self.groupEnd] : state.threads {
      guard thread == Self.groupEnd else {
        pending.append(Int(thread))
        continue
      }
      let groupStart = next.threads.count
      while let index = pending.popLast() {
        guard visits[index] != visit else { continue }
        visits[index] = visit
        let reader = isBackward ? index - 1 : index
        if let character, reader >= 0, program.accepts(character, at: reader) {
          next.threads.append(Int32(isBackward ? reader : reader + 1))
        }
        if isBackward {
          for earlier in predecessors[index] where isPassable(Int(earlier)) { pending.append(Int(earlier)) }
        } else if isPassable(index) {
          program.forEachSuccessor(of: index) { pending.append($0) }
        }
      }
      if next.threads.count > groupStart {
        next.threads[groupStart...].sort()
        next.threads.append(Self.groupEnd)
      }
      // Matches that start further right can no longer win.
      if visits[goal] == visit { return (next, true) }
    }
    next.isSearching = state.isSearching && firstByteCount > 0
    return (next, false)
  }
}
