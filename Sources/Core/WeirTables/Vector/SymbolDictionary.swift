import Synchronization

/// The distinct strings of SYMBOL columns, each with a code; code 0 is null.
///
/// Append-only: a code keeps its meaning while a vector refers to the dictionary. The strings lie in chunks that never
/// move, each twice as large as the previous one, so decoding takes no lock while others add strings. Nor
/// does the search for a string that is there.
package final class SymbolDictionary: @unchecked Sendable {
  // Unchecked: strings are written once, under the lock, before anybody gets their code.
  private let chunks: UnsafeMutablePointer<UnsafeMutablePointer<String>?>
  private let index = SymbolIndex()
  /// Held while a string is added.
  private let adding = Mutex(())
  private let filled = Atomic(1)
  private let lastTranslation = Mutex(Translation())
  /// Names it as the source of a translation. A weak reference would slow down all others.
  private let number = SymbolDictionary.lastNumber.wrappingAdd(1, ordering: .relaxed).newValue
  private static let lastNumber = Atomic(0)

  /// Chunk `c` holds the codes from `smallest << c - smallest` on, `smallest << c` of them.
  private static let smallest = 16
  private static let smallestBits = 4
  private static let chunkCount = 31 - smallestBits

  package init() {
    chunks = .allocate(capacity: SymbolDictionary.chunkCount)
    chunks.initialize(repeating: nil, count: SymbolDictionary.chunkCount)
    place(0).initialize(to: "")
  }

  deinit {
    for code in 0..<count { place(code).deinitialize(count: 1) }
    for chunk in 0..<SymbolDictionary.chunkCount { chunks[chunk]?.deallocate() }
    chunks.deallocate()
  }

  package var count: Int { filled.load(ordering: .acquiring) }

  /// The string of a code.
  /// - Precondition: `code` belongs to this dictionary.
  @inline(__always)
  package func text(of code: Int32) -> String {
    let (chunk, offset) = SymbolDictionary.location(Int(code))
    return chunks[chunk].unsafelyUnwrapped[offset]
  }

  /// All strings; the index is the code.
  package var strings: [String] { (0..<count).map { text(of: Int32($0)) } }

  @inline(__always)
  private static func location(_ code: Int) -> (chunk: Int, offset: Int) {
    let shifted = code &+ smallest
    let chunk = Int.bitWidth - 1 - shifted.leadingZeroBitCount - smallestBits
    return (chunk, shifted &- smallest << chunk)
  }

  /// Where the string of a code lies; its chunk is made when it is the first in it.
  private func place(_ code: Int) -> UnsafeMutablePointer<String> {
    let (chunk, offset) = SymbolDictionary.location(code)
    if let strings = chunks[chunk] { return strings + offset }
    // Written once: others read their codes' chunks meanwhile.
    let strings = UnsafeMutablePointer<String>.allocate(capacity: SymbolDictionary.smallest << chunk)
    chunks[chunk] = strings
    return strings + offset
  }

  /// The code of `text`, which is added when it is missing.
  package func code(adding text: String) -> Int32 {
    guard !text.isEmpty else { return 0 }
    let hash = KeyHash.hash(text)
    return find(text, hash: hash) ?? add(text, hash: hash)
  }

  /// Returns the code for the bytes of a string. Only a string that is missing becomes an object.
  func code(adding bytes: TextBytes) -> Int32 {
    guard !bytes.isEmpty else { return 0 }
    let known: Int32? = index.find(hash: KeyHash.hash(bytes)) { code in
      var symbol: String = text(of: code)
      return symbol.withUTF8 { ByteOrder.equal($0, bytes) }
    }
    return known ?? code(adding: String(decoding: bytes, as: UTF8.self))
  }

  @inline(never)
  private func add(_ text: String, hash: UInt64) -> Int32 {
    adding.withLock { _ in
      // Another thread may have added it.
      if let code = find(text, hash: hash) { return code }
      let code = count
      place(code).initialize(to: text)
      filled.store(code + 1, ordering: .releasing)
      index.insert(Int32(code), hash: hash) { KeyHash.hash(self.text(of: $0)) }
      return Int32(code)
    }
  }

  @inline(__always)
  private func find(_ text: String, hash: UInt64) -> Int32? {
    index.find(hash: hash) { code in
      let (chunk, offset) = SymbolDictionary.location(Int(code))
      let known = chunks[chunk].unsafelyUnwrapped + offset
      return known.pointee.isCopy(of: text) || known.pointee.hasSameBytes(as: text)
    }
  }

  /// The codes of the strings of another dictionary, by their codes there. Adds strings that are new.
  ///
  /// Keeps the last answer and extends it by new strings: a table gets most of its rows from one source.
  /// - Returns: nil until that source has sent enough rows to pay for the new strings.
  func codes(of other: SymbolDictionary, forRows rowCount: Int) -> [Int32]? {
    let count = other.count
    let known: [Int32]? = lastTranslation.withLock { last in
      if last.source != other.number { last = Translation(source: other.number) }
      last.rowCount += rowCount
      return count - last.codes.count <= 4 * last.rowCount ? last.codes : nil
    }
    guard var codes = known, codes.count < count else { return known }
    lastTranslation.withLock { $0 = Translation() }
    for code in codes.count..<count { codes.append(self.code(adding: other.text(of: Int32(code)))) }
    let translation = Translation(source: other.number, codes: codes)
    lastTranslation.withLock { $0 = translation }
    return codes
  }

  private struct Translation {
    var source = 0
    var codes: [Int32] = []
    /// The rows of the source since the codes were extended.
    var rowCount = 0
  }

  /// The code of `text`; nil when it is missing.
  package func code(of text: String) -> Int32? { text.isEmpty ? 0 : find(text, hash: KeyHash.hash(text)) }

  /// The code of a string scalar; nil when it is missing, and for other values.
  package func code(of value: borrowing Cell) -> Int32? {
    value.heapKind == .string ? value.raw.withObject(as: StringObject.self) { code(of: $0.value) } : nil
  }
}
