import WeirTables

/// Texts as numbers, so that the rows of windows are words of one size. Equal texts have equal numbers.
final class TextPool {
  private var slots = HashSlots()
  /// The first one stands for null, the second for the text without letters.
  private var texts: [String] = ["", ""]
  /// The numbers from 2 on that have no text, descending.
  private var unused: [Int] = []
  /// The number of texts from which `removeUnused` looks for unused ones.
  private var collectedCountMin = 1 << 12

  func number(of text: String) -> Int64 {
    if text.isEmpty { return 1 }
    var text = text
    let hash = text.withUTF8(KeyHash.hash)
    if let known = slots.number(hash, where: { texts[$0].hasSameBytes(as: text) }) { return Int64(known) }
    let number = unused.popLast() ?? texts.count
    slots.insert(number, hash)
    if number < texts.count { texts[number] = text } else { texts.append(text) }
    return Int64(number)
  }

  /// Whether another pool gives the same number to each text, also to new ones.
  func hasSameNumbers(as other: TextPool) -> Bool {
    unused == other.unused && texts.elementsEqual(other.texts) { $0.hasSameBytes(as: $1) }
  }

  /// Replaces all texts with those of another pool. The two share their memory until one of them changes.
  func setTexts(of other: TextPool) {
    slots = other.slots
    texts = other.texts
    unused = other.unused
  }

  /// Replaces all texts.
  /// - Parameter new: by number. The first two are empty, as are those of unused numbers.
  func setTexts(_ new: [String]) {
    texts = Array(new[..<max(2, (new.lastIndex { !$0.isEmpty } ?? 0) + 1)])
    slots = HashSlots()
    unused = []
    for number in (2..<texts.count).reversed() {
      var text = texts[number]
      if text.isEmpty { unused.append(number) } else { slots.insert(number, text.withUTF8(KeyHash.hash)) }
    }
  }

  /// Frees the numbers that no word refers to, if the pool has doubled since it last did. Other numbers stay valid.
  /// - Parameter forEachWord: visits all words that are in use.
  /// - Returns: whether it has looked for such numbers.
  @discardableResult
  func removeUnused(besides forEachWord: (_ keep: (Word, ValueForm) -> Void) -> Void) -> Bool {
    guard texts.count - unused.count >= collectedCountMin else { return false }
    var kept = [String](repeating: "", count: texts.count)
    func keep(_ number: Word) { if number >= 0, number < kept.count { kept[Int(number)] = texts[Int(number)] } }
    forEachWord { word, form in
      if form == .text { keep(word) }
      if form == .unsigned { keep(word &- ValueForm.pooledWords.lowerBound) }
      if form.isDecimal, word & 1 == 1 { keep(word >> 1) }
    }
    setTexts(kept)
    collectedCountMin = max(1 << 12, 2 * (texts.count - unused.count))
    return true
  }

  /// Makes the next `removeUnused` look, however few texts there are.
  func requireCollection() { collectedCountMin = 0 }

  func text(_ number: Int64) -> String { texts[Int(number)] }

  var count: Int { texts.count }

  /// The form of the second column of the rows' key. Only for `.integer` does `RowStamp.second` have its order.
  var secondKeyForm = ValueForm.integer

  /// The order of two rows by their keys. A stamp without a second key is before those with one.
  @inline(__always)
  func precedes(_ left: RowStamp, _ right: RowStamp) -> Bool {
    guard left.time == right.time, left.table == right.table, left.second != right.second, secondKeyForm != .integer,
      left.second != .min, right.second != .min
    else { return left < right }
    return secondKeyForm.precedes(left.second, right.second, self)
  }
}

extension StringVector {
  /// `text(at:)` without the allocation of a cell.
  func string(at row: Int) -> String { String(decoding: bytes(at: row), as: UTF8.self) }
}

extension ValueForm {
  var nullWord: Word {
    switch self {
    case .boolean, .integer, .time, .decimal, .unsigned: .null
    case .real: Word(bitPattern: Double.null.bitPattern)
    case .text: 0
    }
  }

  func scalar(_ word: Word, _ pool: TextPool) -> Scalar {
    if word == nullWord { return .null }
    return switch self {
    case .boolean, .integer, .time: .integer(word)
    case .real: .real(Double(bitPattern: UInt64(bitPattern: word)))
    case .text: .text(pool.text(word))
    case .decimal(let scale): .decimal(DecimalValue(units: ValueForm.units(word, pool), scale: scale))
    case .unsigned: Scalar(whole: ValueForm.unsigned(word, pool))
    }
  }

  /// The words that are numbers of the pool in the form `.unsigned`. All other words are the 64 bits of the value. Null
  /// has taken the bits of 2^63, so that value goes to the pool, as do those with these bits and those beyond the type.
  fileprivate static let pooledWords = Word.min + 1...Word.min + 1 << 32

  @inline(__always)
  static func unsigned(_ word: Word, _ pool: TextPool) -> Int128 {
    guard word <= pooledWords.upperBound, word &- pooledWords.lowerBound < pool.count else {
      return Int128(UInt64(bitPattern: word))
    }
    return Int128(pool.text(word - pooledWords.lowerBound)) ?? 0
  }

  @inline(__always)
  private static func word(unsigned value: Int128, _ pool: TextPool) -> Word {
    let bits = Word(truncatingIfNeeded: value)
    return value >> 64 == 0 && bits > pooledWords.upperBound
      ? bits : pooledWords.lowerBound + pool.number(of: String(value))
  }

  /// The units of a decimal. Those of up to 62 bits are in the word itself, of others the pool has the digits.
  static func units(_ word: Word, _ pool: TextPool) -> Int128 {
    word & 1 == 0 ? Int128(word >> 1) : Int128(pool.text(word >> 1)) ?? 0
  }

  private static func word(_ units: Int128, _ pool: TextPool) -> Word {
    if units.magnitude < 1 << 62 { return Word(units) << 1 }
    return pool.number(of: String(units)) << 1 | 1
  }

  func word(_ scalar: Scalar, _ pool: TextPool) -> Word {
    if self == .unsigned { return scalar.whole.map { ValueForm.word(unsigned: $0, pool) } ?? nullWord }
    return switch scalar {
    case .null: nullWord
    case .integer(let value): self == .real ? Word(bitPattern: Double(value).bitPattern) : value
    case .real(let value): Word(bitPattern: value.bitPattern)
    case .text(let text): pool.number(of: text)
    case .decimal(let value): ValueForm.word(value.units, pool)
    }
  }

  /// Writes the elements of a vector `stride` words apart.
  func write(_ values: Vector, to target: UnsafeMutablePointer<Word>, stride: Int, _ pool: TextPool) {
    let count = values.count
    switch self {
    case .boolean, .integer, .time:
      let source = values.pointer(Int64.self)
      for row in 0..<count { target[row &* stride] = source[row] }
    case .real:
      let source = values.pointer(Double.self)
      for row in 0..<count {
        // Equal numbers are equal words.
        let value = source[row].isNaN ? .null : source[row] + 0
        target[row &* stride] = Word(bitPattern: value.bitPattern)
      }
    case .text:
      let texts = values as? StringVector
      for row in 0..<count {
        // Neighbours are often equal.
        target[row &* stride] =
          texts?.repeatsText(at: row) == true
          ? target[(row - 1) &* stride]
          : values.isNull(at: row) ? 0 : pool.number(of: texts?.string(at: row) ?? values.text(at: row))
      }
    case .unsigned:
      let source = values.pointer(Int128.self)
      for row in 0..<count {
        target[row &* stride] = source[row].isNull ? nullWord : ValueForm.word(unsigned: source[row], pool)
      }
    case .decimal:
      for row in 0..<count {
        target[row &* stride] = DecimalElements.unscaled(values, row).map { ValueForm.word($0, pool) } ?? nullWord
      }
    }
  }

  func words(of values: Vector, _ pool: TextPool) -> [Word] {
    .build(values.count) { words in
      if let start = words.baseAddress { write(values, to: start, stride: 1, pool) }
    }
  }

  /// A vector of the values that words stand for.
  func vector(_ words: [Word], _ pool: TextPool) throws -> Vector {
    if self == .text || isDecimal { return try Vector.of(words.map { scalar($0, pool) }, self) }
    let result = try FixedVector(stored.element, count: words.count)
    if self == .unsigned {
      let target = result.pointer(Int128.self)
      for (row, word) in words.enumerated() { target[row] = word.isNull ? .null : ValueForm.unsigned(word, pool) }
      return result
    }
    let target = result.pointer(Word.self)
    for (row, word) in words.enumerated() { target[row] = word }
    return result
  }
}
