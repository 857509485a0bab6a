import WeirTables

/// Numbers as people and spreadsheets write them: `1,234.50`, `1.234,50`, `$99`, `(1,000)`, `980 EUR`, `1 234`.
struct WrittenNumber {
  /// What the signs between digits say.
  enum Marks {
    /// `1,234`, `1.234`: thousands or a fraction.
    case either
    /// A comma before thousands, or a point before a fraction.
    case decimalPoint
    /// A point before thousands, or a comma before a fraction.
    case decimalComma
    case none
  }

  /// The number as programs write it, `-1234.5e3`.
  private(set) var text: [UInt8] = []
  private(set) var marks = Marks.none
  /// Whether there is something else than the number: a currency, a unit, a sign of another kind than `-`.
  private(set) var hasCompany = false
  /// Whether blanks or apostrophes stand before thousands.
  private(set) var hasSpaces = false

  /// - Parameter text: a number as programs write it.
  static func hasFraction(_ text: [UInt8]) -> Bool {
    text.contains { $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "e") }
  }

  /// - Parameters:
  ///   - bytes: without blanks around.
  ///   - decimalComma: what a sign between digits means where it can mean two things.
  /// - Returns: nil when the text holds no number, or more than one.
  init?(_ bytes: UnsafeBufferPointer<UInt8>, decimalComma: Bool) {
    if let joined = WrittenNumber.withoutSpaces(bytes) {
      guard let number = joined.withUnsafeBufferPointer({ WrittenNumber($0, decimalComma: decimalComma) }) else {
        return nil
      }
      self = number
      hasSpaces = true
      // A telephone number such as `030 123 456` or `1234 567` has other groups than thousands.
      let lead = bytes.drop { $0 &- 48 > 9 }.prefix { $0 &- 48 <= 9 }
      if lead.count > 3 || lead.first == UInt8(ascii: "0") { hasCompany = true }
      return
    }
    // `#DIV/0!`, which spreadsheets write for an error, is no zero.
    if bytes.first == UInt8(ascii: "#"), bytes.last == UInt8(ascii: "!") { return nil }
    guard var first = bytes.firstIndex(where: { $0 &- 48 <= 9 }) else { return nil }
    // A fraction without a whole part.
    if first > 0, WrittenNumber.isMark(bytes[first - 1]), first == 1 || !WrittenNumber.isLetter(bytes[first - 2]) {
      first -= 1
    }
    var end = WrittenNumber.endOfDigits(bytes, from: first)
    guard readDigits(bytes[first..<end], decimalComma: decimalComma) else { return nil }
    if let exponent = WrittenNumber.exponent(bytes, at: end) {
      text.append(UInt8(ascii: "e"))
      text += bytes[(end + 1)..<exponent]
      end = exponent
    }
    guard !bytes[end...].contains(where: { $0 &- 48 <= 9 }) else { return nil }
    let (before, after) = (bytes[..<first], bytes[end...])
    let hasMinus =
      before.contains(UInt8(ascii: "-")) || after.last == UInt8(ascii: "-")
      || before.suffix(3).elementsEqual("\u{2212}".utf8)
    if hasMinus || before.first == UInt8(ascii: "(") && after.last == UInt8(ascii: ")") {
      text.insert(UInt8(ascii: "-"), at: 0)
    }
    let sign = before.count == 1 && (before.first == UInt8(ascii: "-") || before.first == UInt8(ascii: "+"))
    hasCompany = !after.isEmpty || !before.isEmpty && !sign
  }

  /// Blanks and apostrophes that stand before thousands.
  private static let spaces = [" ", "'", "\u{A0}", "\u{202F}", "\u{2019}"].map { Array($0.utf8) }

  /// The text without the blanks and apostrophes between thousands; nil when there are none.
  private static func withoutSpaces(_ bytes: UnsafeBufferPointer<UInt8>) -> [UInt8]? {
    var result: [UInt8] = []
    var taken = 0
    for index in bytes.indices where index > 0 && bytes[index] &- 48 > 9 && bytes[index - 1] &- 48 <= 9 {
      guard let space = spaces.first(where: { bytes[index...].starts(with: $0) }) else { continue }
      let next = index + space.count
      let digits = bytes[next...].prefix(4).prefix { $0 &- 48 <= 9 }
      guard digits.count == 3 else { continue }
      result += bytes[taken..<index]
      taken = next
    }
    return taken == 0 ? nil : result + bytes[taken...]
  }

  private static func isMark(_ byte: UInt8) -> Bool { byte == UInt8(ascii: ".") || byte == UInt8(ascii: ",") }
  private static func isLetter(_ byte: UInt8) -> Bool { (byte | 0x20) &- 97 < 26 }

  /// Behind the digits, and the signs that stand between two of them.
  private static func endOfDigits(_ bytes: UnsafeBufferPointer<UInt8>, from start: Int) -> Int {
    var end = start
    while end < bytes.count {
      guard bytes[end] &- 48 <= 9 || isMark(bytes[end]) && end + 1 < bytes.count && bytes[end + 1] &- 48 <= 9 else {
        break
      }
      end += 1
    }
    // `12.` is a number, too.
    return end + 1 == bytes.count && bytes[end] == UInt8(ascii: ".") ? end + 1 : end
  }

  /// Behind `e+10`; nil when there is no such thing at `start`.
  private static func exponent(_ bytes: UnsafeBufferPointer<UInt8>, at start: Int) -> Int? {
    guard start < bytes.count, bytes[start] | 0x20 == UInt8(ascii: "e") else { return nil }
    var end = start + 1
    if end < bytes.count, bytes[end] == UInt8(ascii: "-") || bytes[end] == UInt8(ascii: "+") { end += 1 }
    let firstDigit = end
    while end < bytes.count, bytes[end] &- 48 <= 9 { end += 1 }
    return end > firstDigit ? end : nil
  }

  /// Takes the signs out that stand before thousands, and makes the one before the fraction a point.
  private mutating func readDigits(_ digits: Slice<UnsafeBufferPointer<UInt8>>, decimalComma: Bool) -> Bool {
    let places = digits.indices.filter { WrittenNumber.isMark(digits[$0]) }
    guard let last = places.last else {
      text = Array(digits)
      return true
    }
    let isMixed = places.contains { digits[$0] != digits[last] }
    let groupsEnd = isMixed ? last : digits.endIndex
    let groups = isMixed ? places.dropLast() : places[...]
    let areGroups =
      groups.allSatisfy { digits[$0] == digits[groups[0]] } && WrittenNumber.areThousands(digits[..<groupsEnd], groups)
    let isComma = digits[last] == UInt8(ascii: ",")
    let fraction: Int?
    if isMixed {
      guard areGroups else { return false }
      (fraction, marks) = (last, isComma ? .decimalComma : .decimalPoint)
    } else if places.count > 1 {
      guard areGroups else { return false }
      (fraction, marks) = (nil, isComma ? .decimalPoint : .decimalComma)
    } else if areGroups {
      (fraction, marks) = (isComma == decimalComma ? last : nil, .either)
    } else {
      (fraction, marks) = (last, isComma ? .decimalComma : .decimalPoint)
    }
    for place in digits.indices {
      if place == fraction {
        text.append(UInt8(ascii: "."))
      } else if digits[place] &- 48 <= 9 {
        text.append(digits[place])
      }
    }
    return true
  }

  /// Whether one to three digits stand before the first sign, not beginning with a zero, and three behind each.
  private static func areThousands(_ digits: Slice<UnsafeBufferPointer<UInt8>>, _ places: ArraySlice<Int>) -> Bool {
    guard let first = places.first, 1...3 ~= first - digits.startIndex, digits[digits.startIndex] != UInt8(ascii: "0")
    else { return false }
    return zip(places, places.dropFirst() + [digits.endIndex]).allSatisfy { $1 - $0 == 4 }
  }
}
