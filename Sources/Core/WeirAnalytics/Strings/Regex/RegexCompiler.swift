import WeirTables

/// Turns the text of a regular expression into instructions, by recursive descent.
struct RegexCompiler {
  private let pattern: [UInt8]
  private var position = 0
  private(set) var instructions: [RegexProgram.Instruction] = []
  private(set) var classes: [CharacterClass] = []
  private(set) var groupCount = 1
  private(set) var markCount = 0
  private(set) var isRegular = true
  private var depth = 0

  /// The maximum length of a program. Counted repetitions are unrolled, so `(a{1000}){1000}` would exceed it.
  private static let instructionsMax = 500_000
  /// The maximum count of a repetition, as in glibc.
  private static let countMax = 32_767
  private static let depthMax = 200

  init(_ pattern: String) { self.pattern = Array(pattern.utf8) }

  mutating func compile() throws {
    try alternatives()
    instructions.append(.match)
  }

  private func problem(_ what: String) -> KernelError {
    // A long pattern is quoted around the error only.
    var (low, high) =
      pattern.count <= 80 ? (0, pattern.count) : (max(position - 40, 0), min(position + 20, pattern.count))
    while low > 0, pattern[low] & 0xC0 == 0x80 { low -= 1 }
    while high < pattern.count, pattern[high] & 0xC0 == 0x80 { high += 1 }
    let excerpt = String(decoding: pattern[low..<high], as: UTF8.self)
    let quoted = (low > 0 ? "..." : "") + excerpt + (high < pattern.count ? "..." : "")
    return .value("the regular expression '\(quoted)' has \(what) at \(position)")
  }

  private func requireRoom(for count: Int) throws {
    guard instructions.count + count < RegexCompiler.instructionsMax else {
      throw problem("too many repetitions or characters")
    }
  }

  private var current: UInt8? { position < pattern.count ? pattern[position] : nil }

  private mutating func accept(_ byte: Character) -> Bool {
    guard current == byte.asciiValue else { return false }
    position += 1
    return true
  }

  private mutating func alternatives() throws {
    depth += 1
    guard depth < RegexCompiler.depthMax else { throw problem("too many groups in groups") }
    defer { depth -= 1 }
    var jumps: [Int] = []
    while true {
      let start = instructions.count
      try sequence()
      guard accept("|") else { break }
      insert(.split(start + 1, instructions.count + 2), at: start)
      jumps.append(instructions.count)
      instructions.append(.jump(0))
    }
    for jump in jumps { instructions[jump] = .jump(instructions.count) }
  }

  /// Outside of all groups `)` is an ordinary character.
  private mutating func sequence() throws {
    try requireRoom(for: 0)
    while let byte = current, byte != UInt8(ascii: "|"), byte != UInt8(ascii: ")") || depth == 1 {
      let start = instructions.count
      try atom()
      try repetition(of: start)
      try requireRoom(for: 0)
    }
  }

  /// Puts an instruction before others, whose targets move on.
  private mutating func insert(_ instruction: RegexProgram.Instruction, at place: Int) {
    instructions.insert(instruction, at: place)
    for index in (place + 1)..<instructions.count {
      instructions[index] = instructions[index].moved(by: 1, from: place)
    }
  }
}

// MARK: Atoms

extension RegexCompiler {
  private mutating func atom() throws {
    guard let byte = current else { return }
    position += 1
    switch byte {
    case UInt8(ascii: "("): try group()
    case UInt8(ascii: "["): try characterClass()
    case UInt8(ascii: "."): add(CharacterClass([10...10, 13...13], isNegated: true))
    case UInt8(ascii: "^"): instructions.append(.assertion(.start))
    case UInt8(ascii: "$"): instructions.append(.assertion(.end))
    case UInt8(ascii: "\\"): try escape()
    case UInt8(ascii: "*"), UInt8(ascii: "+"), UInt8(ascii: "?"):
      position -= 1
      throw problem("nothing to repeat")
    default: literal()
    }
  }

  /// Adds the character whose first byte was just read.
  private mutating func literal() {
    position -= 1
    instructions.append(.character(character()))
  }

  private mutating func character() -> UInt32 {
    let (value, length) = pattern.withUnsafeBufferPointer { [position] in RegexCharacter.at(position, in: $0) }
    position += length
    return value
  }

  private mutating func group() throws {
    if accept("?") {
      if accept(":") {
        try alternatives()
      } else {
        guard let kind = current, kind == UInt8(ascii: "=") || kind == UInt8(ascii: "!") else {
          throw problem("an unknown kind of group")
        }
        position += 1
        isRegular = false
        let start = instructions.count
        instructions.append(.match)
        try alternatives()
        instructions.append(.match)
        instructions[start] = .look(end: instructions.count, isNegative: kind == UInt8(ascii: "!"))
      }
    } else {
      let number = groupCount
      groupCount += 1
      instructions.append(.save(number * 2))
      try alternatives()
      instructions.append(.save(number * 2 + 1))
    }
    guard accept(")") else { throw problem("an unclosed `(`") }
  }

  private mutating func escape() throws {
    guard let letter = current else { throw problem("a `\\` at its end") }
    position += 1
    switch letter {
    case UInt8(ascii: "b"): instructions.append(.assertion(.wordBorder))
    case UInt8(ascii: "B"): instructions.append(.assertion(.noWordBorder))
    case UInt8(ascii: "<"): instructions.append(.assertion(.wordStart))
    case UInt8(ascii: ">"): instructions.append(.assertion(.wordEnd))
    case UInt8(ascii: "1")...UInt8(ascii: "9"):
      let number = Int(letter - 48)
      guard number < groupCount else { throw problem("a reference to a group that it does not have") }
      isRegular = false
      instructions.append(.reference(number))
    default:
      if let named = CharacterClass.named(letter) {
        add(named)
      } else if let character = try escaped(letter) {
        add(CharacterClass(withForeignBytes([character...character])))
      } else {
        literal()
      }
    }
  }

  /// The character that a letter behind `\` stands for; nil when it stands for itself.
  private mutating func escaped(_ letter: UInt8) throws -> UInt32? {
    switch letter {
    case UInt8(ascii: "n"): return 10
    case UInt8(ascii: "r"): return 13
    case UInt8(ascii: "t"): return 9
    case UInt8(ascii: "f"): return 12
    case UInt8(ascii: "v"): return 11
    case UInt8(ascii: "0"): return 0
    case UInt8(ascii: "x"): return try hexadecimal(2)
    case UInt8(ascii: "u"): return try hexadecimal(4)
    default: return nil
    }
  }

  private mutating func hexadecimal(_ digits: Int) throws -> UInt32 {
    guard position + digits <= pattern.count,
      let value = UInt32(String(decoding: pattern[position..<(position + digits)], as: UTF8.self), radix: 16)
    else { throw problem("an escape without its digits") }
    position += digits
    return value
  }

  private mutating func add(_ characters: CharacterClass) {
    instructions.append(.characters(classes.count))
    classes.append(characters)
  }

  /// Adds the bytes that are not UTF-8 and have these values, so that `[\x80-\xff]` finds them.
  private func withForeignBytes(_ ranges: [ClosedRange<UInt32>]) -> [ClosedRange<UInt32>] {
    let offset = RegexCharacter.foreignOffset
    return ranges
      + ranges.filter { $0.overlaps(0x80...0xFF) }.map {
        (max($0.lowerBound, 0x80) + offset)...(min($0.upperBound, 0xFF) + offset)
      }
  }

  private mutating func characterClass() throws {
    let isNegated = accept("^")
    var ranges: [ClosedRange<UInt32>] = []
    // A `]` in the first place is a member. `[^]` without a later `]` is any character, as in ECMAScript.
    if current == UInt8(ascii: "]"), !isNegated || pattern[(position + 1)...].contains(UInt8(ascii: "]")) {
      ranges = try classItem()
    }
    while let byte = current, byte != UInt8(ascii: "]") { ranges += try classItem() }
    guard accept("]") else { throw problem("an unclosed `[`") }
    add(CharacterClass(withForeignBytes(ranges), isNegated: isNegated))
  }

  private mutating func classItem() throws -> [ClosedRange<UInt32>] {
    if pattern[position...].starts(with: "[:".utf8) { return try posixClass() }
    if current == UInt8(ascii: "\\"), position + 1 < pattern.count,
      let named = CharacterClass.named(pattern[position + 1])
    {
      position += 2
      return named.ranges
    }
    let low = try classCharacter()
    guard current == UInt8(ascii: "-"), position + 1 < pattern.count, pattern[position + 1] != UInt8(ascii: "]") else {
      return [low...low]
    }
    position += 1
    let high = try classCharacter()
    guard low <= high else { throw problem("a range that goes down") }
    return [low...high]
  }

  private mutating func posixClass() throws -> [ClosedRange<UInt32>] {
    for (name, ranges) in CharacterClass.posix where pattern[position...].starts(with: "[:\(name):]".utf8) {
      position += name.utf8.count + 4
      return ranges
    }
    throw problem("an unknown class")
  }

  /// A backslash is a member, as POSIX says, unless it begins one of the escapes that other dialects have in a class.
  private mutating func classCharacter() throws -> UInt32 {
    if let named = collatingElement() { return named }
    let first = character()
    guard first == UInt8(ascii: "\\"), let letter = current else { return first }
    position += 1
    switch letter {
    case UInt8(ascii: "b"): return 8
    case UInt8(ascii: "-"), UInt8(ascii: "\\"): return UInt32(letter)
    case UInt8(ascii: "]") where isClassClosedLater: return UInt32(letter)
    default:
      if let character = try escaped(letter) { return character }
      position -= 1
      return first
    }
  }

  /// Whether a `]` follows before another class begins: true after the `\]` of `[\[\]]`, false after that of `[/\]`.
  private var isClassClosedLater: Bool {
    var index = position
    while index < pattern.count, pattern[index] != UInt8(ascii: "]") {
      let next = index + 1 < pattern.count ? pattern[index + 1] : 0
      if pattern[index] == UInt8(ascii: "["), next != UInt8(ascii: "]"), next != UInt8(ascii: ":") { return false }
      index += pattern[index] == UInt8(ascii: "\\") ? 2 : 1
    }
    return index < pattern.count
  }

  /// The character of `[.x.]` or `[=x=]`; nil for other input.
  private mutating func collatingElement() -> UInt32? {
    guard position + 4 < pattern.count, current == UInt8(ascii: "["), ".=".utf8.contains(pattern[position + 1]) else {
      return nil
    }
    let start = position
    position += 2
    let value = character()
    let isClosed = pattern[position...].starts(with: [pattern[start + 1], UInt8(ascii: "]")])
    position = isClosed ? position + 2 : start
    return isClosed ? value : nil
  }
}

// MARK: Repetition

extension RegexCompiler {
  private mutating func repetition(of start: Int) throws {
    while let (least, most) = try counts() {
      let isLazy = accept("?")
      if isLazy { isRegular = false }
      let body = Array(instructions[start...])
      instructions.removeSubrange(start...)
      try requireRoom(for: (most ?? least + 1) * (body.count + 1))
      for _ in 0..<least { append(body, from: start) }
      guard let most else {
        loop(body, from: start, isLazy: isLazy)
        continue
      }
      optional(body, from: start, times: most - least, isLazy: isLazy)
    }
  }

  /// Parses the quantifier `*`, `+`, `?`, `{m,n}` or `{,n}`; nil without one.
  private mutating func counts() throws -> (least: Int, most: Int?)? {
    if accept("*") { return (0, nil) }
    if accept("+") { return (1, nil) }
    if accept("?") { return (0, 1) }
    guard current == UInt8(ascii: "{") else { return nil }
    let start = position
    position += 1
    let given = number()
    let (least, hasComma) = (given ?? 0, accept(","))
    let most = hasComma ? number() : least
    guard given != nil || hasComma, accept("}") else {
      position = start
      return nil
    }
    guard least <= RegexCompiler.countMax, most.map({ $0 >= least && $0 <= RegexCompiler.countMax }) ?? true else {
      throw problem("a repetition out of range")
    }
    return (least, most)
  }

  private mutating func number() -> Int? {
    let start = position
    while let byte = current, byte &- 48 <= 9, position - start < 18 { position += 1 }
    return Int(String(decoding: pattern[start..<position], as: UTF8.self))
  }

  /// Adds a copy of instructions that stood at `origin`.
  private mutating func append(_ body: [RegexProgram.Instruction], from origin: Int) {
    let offset = instructions.count - origin
    instructions += body.map { $0.moved(by: offset, from: origin) }
  }

  private mutating func loop(_ body: [RegexProgram.Instruction], from origin: Int, isLazy: Bool) {
    let mark = markCount
    markCount += 1
    let start = instructions.count
    instructions.append(.match)
    instructions.append(.mark(mark))
    append(body, from: origin)
    instructions.append(.progress(mark))
    instructions.append(.jump(start))
    instructions[start] = isLazy ? .split(instructions.count, start + 1) : .split(start + 1, instructions.count)
  }

  private mutating func optional(_ body: [RegexProgram.Instruction], from origin: Int, times: Int, isLazy: Bool) {
    var splits: [Int] = []
    for _ in 0..<times {
      splits.append(instructions.count)
      instructions.append(.match)
      append(body, from: origin)
    }
    for split in splits {
      instructions[split] = isLazy ? .split(instructions.count, split + 1) : .split(split + 1, instructions.count)
    }
  }
}

extension RegexProgram.Instruction {
  /// The instruction with its targets at or behind `origin` moved on.
  fileprivate func moved(by offset: Int, from origin: Int) -> RegexProgram.Instruction {
    let move = { (target: Int) in target >= origin ? target + offset : target }
    switch self {
    case .split(let first, let second): return .split(move(first), move(second))
    case .jump(let target): return .jump(move(target))
    case .look(let end, let isNegative): return .look(end: move(end), isNegative: isNegative)
    default: return self
    }
  }
}
