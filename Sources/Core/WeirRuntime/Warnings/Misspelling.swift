/// Finds names that are almost surely typing errors. It is stricter than `Suggestion`, because it decides whether there
/// is a warning: `bid1` and `bid2`, `minTemp` and `maxTemp`, or `accX` and `accY` are different names.
package enum Misspelling {
  /// Whether two names differ only in case and separators, or by one added, replaced or swapped letter.
  static func isLikely(_ name: String, of other: String) -> Bool {
    let (left, right) = (letters(name), letters(other))
    if left == right { return left.count > 1 && name != other }
    let start = zip(left, right).prefix { $0 == $1 }.count
    let end = zip(left[start...].reversed(), right[start...].reversed()).prefix { $0 == $1 }.count
    let (first, second) = (Array(left[start..<left.count - end]), Array(right[start..<right.count - end]))
    guard start > 0, max(left.count, right.count) >= 4, (first + second).allSatisfy({ $0 &- 97 < 26 }) else {
      return false
    }
    switch (first.count, second.count) {
    case (0, 1), (1, 0): return true
    case (1, 1): return end > 0 && left.count >= 5
    case (2, 2): return first.elementsEqual(second.reversed())
    default: return false
    }
  }

  private static func letters(_ name: String) -> [UInt8] { name.lowercased().utf8.filter { !"_- ".utf8.contains($0) } }

  /// The warning for a JSON object that lacks a column, and has a misspelling of it among its other keys.
  package static func warning(keys: [String], columns: [String]) -> (text: String, hint: String)? {
    let (given, wanted) = (Set(keys), Set(columns))
    let unknown = keys.lazy.filter { !wanted.contains($0) }.prefix(comparedMax)
    for column in columns.lazy.filter({ !given.contains($0) }).prefix(comparedMax) {
      guard let key = unknown.first(where: { isLikely($0, of: column) }) else { continue }
      return (
        "the key \"\(key)\" of a JSON object is skipped, and the column `\(column)` gets a null",
        "a key must be spelt like its column"
      )
    }
    return nil
  }

  /// Bounds the time for an object with thousands of keys.
  private static let comparedMax = 64
}
