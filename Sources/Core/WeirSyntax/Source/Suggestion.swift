/// Suggestions for misspelled names: "did you mean …".
package enum Suggestion {
  /// The most similar name; nil when more than a third of the letters differ.
  package static func nearest(to name: String, among names: some Sequence<String>) -> String? {
    // A comparison takes the product of both lengths, and nobody types a longer name.
    guard name.utf8.count <= 128 else { return nil }
    let letters = lowered(name)
    // Among one or two letters there is no slip to be seen but a wrong case.
    let limit = letters.count < 3 ? 0 : max(1, letters.count / 3)
    let letterSet = letterSet(name)
    var best: (name: String, distance: Int)?
    for candidate in names where abs(candidate.utf8.count - letters.count) <= limit {
      // Each edit adds and removes one letter at most: most names are out without a comparison letter by letter.
      guard (letterSet ^ self.letterSet(candidate)).nonzeroBitCount <= 2 * limit, candidate != name else { continue }
      let distance = editDistance(letters, lowered(candidate))
      guard distance <= limit else { continue }
      // Ties end with the first in the alphabet, so that the text does not depend on the order of a dictionary.
      if let present = best,
        (present.distance, strangeness(present.name, letters), present.name)
          <= (distance, strangeness(candidate, letters), candidate)
      {
        continue
      }
      best = (candidate, distance)
    }
    return best?.name
  }

  /// The hint for an unknown column: the most similar name, or else the first columns.
  package static func hint(forColumn name: String, among columns: [String]) -> String? {
    // The name of an internal column begins with a control character.
    let columns: [String] = columns.filter { $0.utf8.first ?? 32 >= 32 }
    if let similar = nearest(to: name, among: columns) { return "did you mean `\(similar)`?" }
    var names: [String] = []
    for column in columns where names.count <= 12 && !names.contains(column) { names.append(column) }
    guard !names.isEmpty else { return nil }
    return "the columns are " + names.prefix(12).joined(separator: ", ") + (names.count > 12 ? ", …" : "")
  }

  /// How little a name has to do with the misspelled one, among names that differ by as many letters: least where it
  /// ends with it (`isNothing` for `nothing`), less where both begin with one letter.
  private static func strangeness(_ name: String, _ letters: [UInt8]) -> Int {
    let own = lowered(name)
    return own.suffix(letters.count) == letters[...] ? 0 : own.first == letters.first ? 1 : 2
  }

  private static func lowered(_ name: String) -> [UInt8] { name.utf8.map { lowered($0) } }

  private static func lowered(_ byte: UInt8) -> UInt8 {
    byte >= UInt8(ascii: "A") && byte <= UInt8(ascii: "Z") ? byte | 0x20 : byte
  }

  /// The letters that occur, as bits; some share a bit.
  private static func letterSet(_ name: String) -> UInt64 {
    var set: UInt64 = 0
    for byte in name.utf8 { set |= 1 << UInt64(lowered(byte) & 63) }
    return set
  }

  /// Insertions, deletions, replacements and swaps of neighbours (optimal string alignment).
  private static func editDistance(_ left: [UInt8], _ right: [UInt8]) -> Int {
    var beforePrevious: [Int] = []
    var previous = Array(0...right.count)
    for (row, leftByte) in left.enumerated() {
      var current = [row + 1]
      for (column, rightByte) in right.enumerated() {
        var distance = min(
          previous[column + 1] + 1, current[column] + 1, previous[column] + (leftByte == rightByte ? 0 : 1))
        if row > 0, column > 0, leftByte == right[column - 1], left[row - 1] == rightByte {
          distance = min(distance, beforePrevious[column - 1] + 1)
        }
        current.append(distance)
      }
      beforePrevious = previous
      previous = current
    }
    return previous[right.count]
  }
}
