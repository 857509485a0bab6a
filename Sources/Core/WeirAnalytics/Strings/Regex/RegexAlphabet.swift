import WeirTables

/// Decodes UTF-8 for matchers. A byte outside a valid sequence is a character of its own, as in `ForeignBytes`.
enum RegexCharacter {
  /// Added to a byte that is not UTF-8.
  static let foreignOffset: UInt32 = 0x10FE00

  @inline(__always)
  static func at(_ position: Int, in bytes: TextBytes) -> (value: UInt32, length: Int) {
    bytes[position] < 0x80 ? (UInt32(bytes[position]), 1) : sequence(at: position, in: bytes)
  }

  /// The character that ends at `position` and begins at or after `start`.
  static func before(_ position: Int, in bytes: TextBytes, notBefore start: Int) -> (value: UInt32, length: Int) {
    var first = position - 1
    while first > max(start, position - 4), bytes[first] & 0xC0 == 0x80 { first -= 1 }
    let character = at(first, in: bytes)
    return first + character.length == position ? character : (foreignOffset + UInt32(bytes[position - 1]), 1)
  }

  private static func sequence(at position: Int, in bytes: TextBytes) -> (value: UInt32, length: Int) {
    let first = bytes[position]
    let length = (~first).leadingZeroBitCount
    let foreign = (foreignOffset + UInt32(first), 1)
    guard first >= 0xC2, first <= 0xF4, position + length <= bytes.count else { return foreign }
    var value = UInt32(first) & (0x7F >> UInt32(length))
    for offset in 1..<length {
      guard bytes[position + offset] & 0xC0 == 0x80 else { return foreign }
      value = value << 6 | UInt32(bytes[position + offset] & 0x3F)
    }
    return value < 0x80 ? foreign : (value, length)
  }
}

/// Divides all characters into ranges that a program does not tell apart. Their indices are the input symbols of its
/// automata.
struct RegexAlphabet {
  /// The first character of each range, ascending.
  let starts: [UInt32]
  let hasWordAssertions: Bool

  init(_ program: RegexProgram) {
    var ranges = program.classes.flatMap(\.ranges)
    var hasWordAssertions = false
    for instruction in program.instructions {
      switch instruction {
      case .character(let character): ranges.append(character...character)
      case .assertion(let assertion): if assertion != .start, assertion != .end { hasWordAssertions = true }
      default: break
      }
    }
    if hasWordAssertions { ranges += CharacterClass.word }
    var starts: Set<UInt32> = [0, 0x80]
    for range in ranges {
      starts.insert(range.lowerBound)
      starts.insert(range.upperBound + 1)
    }
    self.starts = starts.sorted()
    self.hasWordAssertions = hasWordAssertions
  }

  /// The symbol for the end of the string.
  var edge: Int { starts.count }

  func symbol(of character: UInt32) -> Int {
    var (low, high) = (0, starts.count)
    while high - low > 1 {
      let middle = (low + high) / 2
      if starts[middle] <= character { low = middle } else { high = middle }
    }
    return low
  }

  func neighbor(_ symbol: Int) -> RegexNeighbor {
    if symbol == edge { return .edge }
    return hasWordAssertions ? RegexNeighbor(starts[symbol]) : .other
  }
}
