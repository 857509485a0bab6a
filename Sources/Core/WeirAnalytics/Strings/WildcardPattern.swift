import CKernels
import WeirHost
import WeirTables

/// A pattern of the operator `like`: `%` matches any text, `?` one character, and others match themselves.
package struct WildcardPattern: Sendable {
  /// The bytes of the pattern, with `any` and `one` for its wildcards.
  private let tokens: [Int16]
  /// The index of the first token after the last wildcard.
  private let tailStart: Int
  private let ignoresCase: Bool
  private let probe: Probe?

  /// Three bytes of the longest part between two `%`. Most strings that lack the part lack these bytes too.
  private struct Probe {
    let first: UInt64
    let middle: UInt64
    let last: UInt64
    /// The offset of the last byte in the part.
    let reach: Int

    private static var ones: UInt64 { 0x0101_0101_0101_0101 }

    init?(_ tokens: [Int16]) {
      let parts = tokens.split(omittingEmptySubsequences: false) { $0 < 0 }.dropFirst().dropLast()
      guard let part = parts.max(by: { $0.count < $1.count }).map(Array.init), part.count >= 3 else { return nil }
      reach = part.count - 1
      first = Probe.ones &* UInt64(part[0])
      middle = Probe.ones &* UInt64(part[reach / 2])
      last = Probe.ones &* UInt64(part[reach])
    }

    /// False only where the string lacks the part. It tests eight offsets at a time.
    @inline(__always)
    func mayOccur(in text: TextBytes) -> Bool {
      let end = text.count &- reach &- 8
      guard end >= 0, let base = UnsafeRawPointer(text.baseAddress) else { return text.count > reach }
      var offset = 0
      while true {
        let word = base + min(offset, end)
        let differences =
          (word.loadUnaligned(as: UInt64.self) ^ first) | ((word + reach / 2).loadUnaligned(as: UInt64.self) ^ middle)
          | ((word + reach).loadUnaligned(as: UInt64.self) ^ last)
        if (differences &- Probe.ones) & ~differences & (Probe.ones &<< 7) != 0 { return true }
        if offset >= end { return false }
        offset &+= 8
      }
    }
  }

  private static var any: Int16 { Int16(WEIR_ANY_TEXT) }
  private static var one: Int16 { Int16(WEIR_ONE_CHARACTER) }

  /// - Parameters:
  ///   - ignoresCase: whether ASCII letters match in both cases.
  ///   - single: the wildcard for one character; `_` in standard SQL.
  ///   - escape: makes the byte after it match itself.
  package init(_ pattern: String, ignoresCase: Bool, single: UInt8 = UInt8(ascii: "?"), escape: UInt8? = nil) {
    var tokens: [Int16] = []
    var isEscaped = false
    for byte in pattern.utf8 {
      let literal = Int16(ignoresCase ? Self.lowered(byte) : byte)
      if isEscaped {
        tokens.append(literal)
        isEscaped = false
      } else if byte == escape {
        isEscaped = true
      } else {
        tokens.append(byte == UInt8(ascii: "%") ? Self.any : byte == single ? Self.one : literal)
      }
    }
    self.tokens = tokens
    self.ignoresCase = ignoresCase
    probe = ignoresCase ? nil : Probe(tokens)
    tailStart = tokens.lastIndex { $0 < 0 }.map { $0 + 1 } ?? 0
  }

  /// - Throws: `.interrupted`.
  package func matches(_ text: TextBytes) throws -> Bool {
    try tokens.withUnsafeBufferPointer { try matches($0, text) }
  }

  package func matches(_ text: String) throws -> Bool {
    var text = text
    return try text.withUTF8 { try matches($0) }
  }

  /// BOOL: whether each string matches; null for null.
  package func matches(each strings: StringVector) throws -> Vector {
    let result = try tokens.withUnsafeBufferPointer { tokens in
      try self.flags(of: strings) { try matches(tokens, $0) }
    }
    guard strings.hasNull else { return result }
    let (references, flags) = (strings.pointer(UInt64.self), result.pointer(Int8.self))
    for row in 0..<strings.count { flags[row] = references[row] == 0 ? .null : flags[row] }
    return result
  }

  /// BOOL: whether each string matches. A null is the empty string, and foreign bytes are matched as they were read.
  func matches(originals strings: StringVector) throws -> Vector {
    try tokens.withUnsafeBufferPointer { tokens in
      try flags(of: strings) { text in try TextRows.withOriginal(text) { try matches(tokens, $0) } }
    }
  }

  /// Matches short strings in vector registers, and leaves the others to `matches`.
  @inline(__always)
  private func flags(of strings: StringVector, _ matches: (TextBytes) throws -> Bool) throws -> Vector {
    let result = try FixedVector(.bool, count: strings.count)
    let (references, arena) = (strings.pointer(UInt64.self), strings.arena)
    let step = max(1, min(strings.count, 512))
    let spans = UnsafeMutablePointer<weir_span>.allocate(capacity: step)
    defer { spans.deallocate() }
    for first in stride(from: 0, to: strings.count, by: step) {
      try Interruption.check()
      let (count, flags) = (min(step, strings.count - first), result.pointer(Int8.self) + first)
      for row in 0..<count {
        let text = arena.bytes(StringReference(bits: references[first &+ row]))
        spans[row] = weir_span(bytes: text.baseAddress, length: text.count)
      }
      weir_match_wildcards(spans, count, tokens, tokens.count, ignoresCase, flags)
      guard UnsafeBufferPointer(start: flags, count: count).reduce(0, |) & Int8(WEIR_UNDECIDED) != 0 else { continue }
      for row in 0..<count where flags[row] == Int8(WEIR_UNDECIDED) {
        if spans[row].length > 256 { try Interruption.check() }
        flags[row] = try matches(TextBytes(start: spans[row].bytes, count: spans[row].length)) ? 1 : 0
      }
    }
    return withExtendedLifetime(strings) { result }
  }

  /// Goes back to the last `%` only, so the time is at most the product of both lengths.
  /// - Parameter tokens: borrowed once for all rows, because threads would fight for the array's reference count.
  @inline(__always)
  private func matches(_ tokens: UnsafeBufferPointer<Int16>, _ text: TextBytes) throws -> Bool {
    if let probe, !probe.mayOccur(in: text) { return false }
    var (index, position) = (0, 0)
    // The token after the last `%`, and the offset at which it was tried.
    var (retryIndex, retryPosition) = (-1, 0)
    while position < text.count {
      let wanted = index < tokens.count ? tokens[index] : .max
      if wanted == Int16(ignoresCase ? Self.lowered(text[position]) : text[position]) {
        index &+= 1
        position &+= 1
      } else if wanted == Self.one {
        index &+= 1
        position = Self.next(text, position)
      } else if wanted == Self.any, index &+ 1 == tailStart {
        (index, retryIndex) = (tailStart, -1)
        position = max(position, text.count &- (tokens.count &- tailStart))
      } else {
        if wanted == Self.any {
          retryIndex = index &+ 1
        } else if retryIndex >= 0 {
          // Only a long attempt makes the product large.
          if position &- retryPosition > 64 { try Interruption.check() }
          position = Self.next(text, retryPosition)
        } else {
          return false
        }
        index = retryIndex
        if tokens[index] >= 0 { position = skip(text, from: position, to: UInt8(truncatingIfNeeded: tokens[index])) }
        retryPosition = position
      }
    }
    while index < tokens.count, tokens[index] == Self.any { index &+= 1 }
    return index == tokens.count
  }

  /// The first offset from `start` on with a byte of the pattern, or the end. It tests eight bytes at a time.
  @inline(__always)
  private func skip(_ text: TextBytes, from start: Int, to byte: UInt8) -> Int {
    let caseBit: UInt8 = ignoresCase && byte &- 97 < 26 ? 32 : 0
    let ones: UInt64 = 0x0101_0101_0101_0101
    var position = start
    while text.count >= 8, position < text.count {
      // The last word overlaps the one before it.
      let offset = min(position, text.count &- 8)
      let start = UnsafeRawPointer(text.baseAddress.unsafelyUnwrapped + offset)
      let word = UInt64(littleEndian: start.loadUnaligned(as: UInt64.self))
      let seen = (1 &<< UInt64(truncatingIfNeeded: (position &- offset) &* 8)) &- 1 as UInt64
      let differences = ((word | ones &* UInt64(caseBit)) ^ (ones &* UInt64(byte))) | seen
      let zeros = (differences &- ones) & ~differences & (ones &<< 7)
      if zeros != 0 { return offset &+ zeros.trailingZeroBitCount / 8 }
      position = offset &+ 8
    }
    while position < text.count, text[position] | caseBit != byte { position &+= 1 }
    return position
  }

  /// The offset of the character after the one at `position`.
  private static func next(_ text: TextBytes, _ position: Int) -> Int {
    var next = position + 1
    while next < text.count, text[next] & 0xC0 == 0x80 { next += 1 }
    return next
  }

  private static func lowered(_ byte: UInt8) -> UInt8 { byte &- 65 < 26 ? byte | 32 : byte }
}
