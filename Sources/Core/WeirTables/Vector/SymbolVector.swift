import WeirHost

/// A vector of strings with few distinct values: `Int32` codes into a `SymbolDictionary`, which slices, copies and
/// gathered rows share.
///
/// A dictionary never loses a string. So a vector that is written moves to a new dictionary when most strings of its
/// present one cannot be in use. Its codes change then.
package final class SymbolVector: Vector, @unchecked Sendable {
  /// The codes, as a vector of INT; `raw` points to its memory.
  package private(set) var codes: FixedVector
  package private(set) var dictionary: SymbolDictionary
  /// Whether this vector stays with a dictionary of any size, because other vectors keep that in memory anyway.
  package var keepsDictionary = false

  /// The strings that a dictionary may have beyond two for each row.
  private static var spareStringCount: Int { 1 << 15 }

  /// `count` null symbols.
  package convenience init(count: Int) throws {
    let codes = try FixedVector(.int, count: count)
    codes.pointer(Int32.self).update(repeating: 0, count: count)
    self.init(codes: codes, dictionary: SymbolDictionary())
  }

  /// - Precondition: every code is below `dictionary.count`, and no other vector holds `codes`.
  package init(codes: FixedVector, dictionary: SymbolDictionary) {
    self.codes = codes
    self.dictionary = dictionary
    super.init(type: .symbol, storage: .symbol, scale: 0, count: codes.count, raw: codes.raw)
  }

  /// - Precondition: `codes` is what `codes` became by an edit, with no other holder.
  private func adopt() {
    count = codes.count
    raw = codes.raw
  }

  package override func become(_ other: Vector) {
    guard let other = other as? SymbolVector else { preconditionFailure("elements of another kind") }
    codes.become(other.codes)
    dictionary = other.dictionary
    adopt()
  }

  override func takeElements() throws -> Bool {
    try codes.makeUnique()
    adopt()
    return true
  }

  override func close(_ gaps: RowGaps) {
    codes.closeElements(gaps)
    adopt()
    freeUnusedStrings()
  }

  package func symbol(at index: Int) -> String { dictionary.text(of: pointer(Int32.self)[index]) }

  package override func sharingHeader() -> Vector { SymbolVector(codes: codes.sharingHeader(), dictionary: dictionary) }
  package override func cell(at index: Int) -> Cell { .string(symbol(at: index)) }
  package override func isNull(at index: Int) -> Bool { pointer(Int32.self)[index] == 0 }

  package override func gather(_ indices: UnsafeBufferPointer<Int>, _ threads: any Threads) throws -> Vector {
    let gathered = try FixedVector(.int, count: indices.count)
    try gatherElements(indices, into: gathered, null: Int32(0), threads)
    return SymbolVector(codes: gathered, dictionary: dictionary)
  }

  package override func slice(_ start: Int, _ count: Int) -> Vector {
    SymbolVector(codes: codes.slice(start, count), dictionary: dictionary)
  }

  package override func emptyLike(capacity: Int) throws -> Vector {
    SymbolVector(codes: try FixedVector(.int, count: 0, capacity: capacity), dictionary: SymbolDictionary())
  }

  package override func reserve(_ extra: Int) throws {
    try codes.reserve(extra)
    adopt()
  }

  package override func removeAll() throws {
    try codes.removeAll()
    adopt()
  }

  package override func append(_ value: borrowing Cell) throws {
    try append(code: code(adding: try value.literalForStorage(.symbol)))
  }

  @inline(__always)
  private func append(code: Int32) throws {
    try Unmanaged.passUnretained(codes)._withUnsafeGuaranteedRef { codes in
      try withUnsafePointer(to: code) { try codes.append(elementAt: $0) }
      count = codes.count
      raw = codes.raw
    }
  }

  /// Appends the only symbol of another vector.
  @inline(__always)
  func append(onlySymbolOf other: SymbolVector) throws {
    // The first rows decide on the dictionary.
    guard count > 0 else { return try append(contentsOf: other) }
    let own = other.pointer(Int32.self)[0]
    try Unmanaged.passUnretained(other.dictionary)._withUnsafeGuaranteedRef { source in
      try append(code: source === dictionary ? own : code(adding: source.text(of: own)))
    }
  }

  package override func append(contentsOf other: Vector) throws {
    let added = other.count
    let symbols = other.storage == .symbol ? unsafeDowncast(other, to: SymbolVector.self) : nil
    // A few symbols of many: to translate the whole dictionary would take longer than all else.
    if let symbols, dictionary.count == 1, symbols.dictionary.count / 4 > added { dictionary = symbols.dictionary }
    if symbols?.dictionary !== dictionary, isOversized(dictionary.count, forRows: count + added) { compact() }
    let isShared = symbols?.dictionary === dictionary
    if added == 1, !isShared, let symbols { return try append(code: code(adding: symbols.symbol(at: 0))) }
    let translated = isShared ? nil : symbols.flatMap(translation)
    if let symbols, isShared || translated != nil {
      let target = try codes.extend(added).assumingMemoryBound(to: Int32.self)
      let source = symbols === self ? codes.pointer(Int32.self) : symbols.pointer(Int32.self)
      if let translated {
        for row in 0..<added { target[row] = translated[Int(source[row])] }
      } else {
        target.update(from: source, count: added)
      }
    } else {
      let texts: Vector = try symbols ?? other.converted(to: .string, scale: 0)
      let strings: StringVector? = texts.storage == .string ? unsafeDowncast(texts, to: StringVector.self) : nil
      let longer = codes.sharingHeader()
      let target = try longer.extend(added).assumingMemoryBound(to: Int32.self)
      for row in 0..<added {
        try Interruption.check(atRow: row)
        target[row] =
          strings.map { dictionary.code(adding: $0.bytes(at: row)) }
          ?? dictionary.code(adding: symbols?.symbol(at: row) ?? texts.text(at: row))
      }
      codes.become(longer)
    }
    adopt()
  }

  /// The code here of every code of appended symbols; nil to translate row by row. Adding all their strings must not
  /// make a compacted dictionary oversized.
  private func translation(of other: SymbolVector) -> [Int32]? {
    guard keepsDictionary || other.dictionary.count <= count + other.count + SymbolVector.spareStringCount / 2 else {
      return nil
    }
    return dictionary.codes(of: other.dictionary, forRows: other.count)
  }

  /// Takes some elements of `other` in the place of its own.
  /// - Returns: false, with nothing done, unless they fit into memory that only this vector has.
  func fill(from other: SymbolVector, _ elements: Range<Int>) -> Bool {
    guard codes.fill(from: other, elements) else { return false }
    if dictionary !== other.dictionary { dictionary = other.dictionary }
    adopt()
    return true
  }

  /// Calls `test` once for each string of the dictionary, or for each row if those are fewer.
  func flags(into result: UnsafeMutablePointer<Int8>, _ test: (String) -> Bool) {
    let (codes, dictionary) = (pointer(Int32.self), dictionary)
    guard dictionary.count <= count else {
      for row in 0..<count { result[row] = test(dictionary.text(of: codes[row])) ? 1 : 0 }
      return
    }
    let answers: [Int8] = (0..<dictionary.count).map { test(dictionary.text(of: Int32($0))) ? 1 : 0 }
    answers.withUnsafeBufferPointer { [count] answers in
      var row = 0
      while row < count {
        result[row] = answers[Int(codes[row])]
        row &+= 1
      }
    }
  }

  @inline(__always)
  private func isOversized(_ stringCount: Int, forRows rowCount: Int) -> Bool {
    stringCount > 2 &* rowCount &+ SymbolVector.spareStringCount && !keepsDictionary
  }

  package override func freeUnusedStrings() { if isOversized(dictionary.count, forRows: count) { compact() } }

  package override var keepsStringsOfSource: Bool {
    isOversized(dictionary.count, forRows: count) && count <= dictionary.count / 64
  }

  /// The code of a string that is about to be written.
  @inline(__always)
  private func code(adding text: String) -> Int32 {
    let code = Unmanaged.passUnretained(dictionary)._withUnsafeGuaranteedRef { $0.code(adding: text) }
    guard isOversized(Int(code), forRows: count) else { return code }
    compact()
    return dictionary.code(adding: text)
  }

  /// Moves to a dictionary with only the strings in use. Without the memory for that, the vector stays as it is: a
  /// table relies on writes to its own columns not failing.
  @inline(never)
  private func compact() {
    guard let compacted = try? FixedVector(.int, count: count) else { return }
    let used = SymbolDictionary()
    let (source, target) = (pointer(Int32.self), compacted.pointer(Int32.self))
    for row in 0..<count { target[row] = used.code(adding: dictionary.text(of: source[row])) }
    codes = compacted
    dictionary = used
    adopt()
  }

  package override func set(_ index: Int, _ value: borrowing Cell) throws {
    try checkIndex(index)
    let code = code(adding: try value.literalForStorage(.symbol))
    try codes.makeUnique()
    codes.pointer(Int32.self)[index] = code
    adopt()
  }
}
