import WeirHost

/// Finds names that are almost surely typing errors. It is stricter than `Suggestion`, because it decides whether there
/// is an error: `bid1` and `bid2`, `minTemp` and `maxTemp`, or `accX` and `accY` are different names.
package enum Misspelling {
  /// Whether two names differ only in case and separators, or by one added, replaced or swapped letter.
  package static func isLikely(_ name: String, of other: String) -> Bool {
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

  /// Checks a JSON key that resembles a column for which its object has no other member. Only the case may differ.
  package static func requireSameLetters(key: String, column: String) throws {
    guard key.lowercased() != column.lowercased() else { return }
    throw KernelError(
      refusing: .jsonKey, "a JSON object has the key \(Loss.quoted(key)), and none for the column `\(column)`",
      spelling: "spell the key like its column, or give it a column of its own")
  }
}
