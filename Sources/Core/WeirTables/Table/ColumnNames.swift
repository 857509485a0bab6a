/// Makes valid and unique column names.
package enum ColumnNames {
  /// Replaces all characters but letters (of any script), digits and underscores by underscores, and puts a `c` before
  /// a name that does not begin with a letter.
  ///
  /// A name in another character set keeps its bytes, so that `toUTF8` can convert it.
  package static func legal(_ raw: String) -> String {
    if raw.unicodeScalars.contains(where: ForeignBytes.isForeign) { return raw }
    var name = ""
    for scalar in raw.unicodeScalars {
      let stays = scalar.properties.isAlphabetic || scalar == "_" || scalar.value &- 48 <= 9
      name.unicodeScalars.append(stays ? scalar : "_")
    }
    guard let first = name.unicodeScalars.first, first.properties.isAlphabetic else { return "c" + name }
    return name
  }

  /// Makes the names unique: a repeated name gets `separator` and a number.
  package static func unique(_ names: [String], separator: String = "") -> [String] {
    var seen: Set<String> = []
    // Where the numbers of a name go on, so that thousands of equal names take no square of time.
    var nextNumbers: [String: Int] = [:]
    return names.map { name in
      var candidate = name
      while !seen.insert(candidate).inserted {
        let number = nextNumbers[name, default: 1]
        candidate = name + separator + String(number)
        nextNumbers[name] = number + 1
      }
      return candidate
    }
  }
}
