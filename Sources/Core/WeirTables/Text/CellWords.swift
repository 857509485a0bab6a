/// Recognises the words that files have in place of values.
package enum CellWords {
  /// Whether the bytes are a word, in any case.
  /// - Parameter word: in lower case.
  @inline(never)
  package static func spell(_ bytes: TextBytes, _ word: StaticString) -> Bool {
    guard bytes.count == word.utf8CodeUnitCount else { return false }
    return bytes.indices.allSatisfy { (bytes[$0] &- 65 < 26 ? bytes[$0] | 32 : bytes[$0]) == word.utf8Start[$0] }
  }

  /// Whether a cell is a mark for a missing value, as R, pandas, spreadsheets and databases write it, in any case.
  package static func isNullMark(_ bytes: TextBytes) -> Bool {
    guard 2...4 ~= bytes.count, case let first = bytes[0],
      first | 32 == UInt8(ascii: "n") || first == UInt8(ascii: "#") || first == UInt8(ascii: "<") || first == 92
    else { return false }
    return switch bytes.count {
    case 2: spell(bytes, "na") || spell(bytes, "\\n")
    case 3: spell(bytes, "n/a") || spell(bytes, "#na") || spell(bytes, "nat")
    case 4: spell(bytes, "#n/a") || spell(bytes, "<na>") || spell(bytes, "null") || spell(bytes, "none")
    default: false
    }
  }
}
