import WeirTables

/// A record whose keys are in camel case, for a table whose columns are in snake case.
///
/// ```swift
/// struct Reading: Codable, SnakeCaseRecord { var deviceId: Int? }
/// let readings = try session.query("table(1 2 as device_id)", as: Reading.self)
/// ```
///
/// A key finds the column of its own name, or else the one that has underscores in addition. Case does not count. A new
/// column gets the key in snake case: `deviceId` and `deviceID` become `device_id`.
public protocol SnakeCaseRecord {}

extension Optional: SnakeCaseRecord where Wrapped: SnakeCaseRecord {}

extension TableSnapshot {
  /// The column of a key of a record.
  func columnIndex(key: String, inSnakeCase: Bool) -> Int? {
    columnIndex(key) ?? (inSnakeCase ? names.firstIndex(ofSnakeCaseKey: key) : nil)
  }
}

extension [String] {
  /// The position of the name that a key of a `SnakeCaseRecord` means.
  func firstIndex(ofSnakeCaseKey key: String) -> Int? {
    let small: [String] = map { $0.lowercased() }
    let letters: String = key.lowercased().filter { $0 != "_" }
    return small.firstIndex(of: key.lowercased()) ?? small.firstIndex(of: key.inSnakeCase)
      ?? small.firstIndex { $0.filter { $0 != "_" } == letters }
  }
}

extension String {
  /// A word begins at a capital after a small letter or digit, and at the last capital of `URLPath`.
  var inSnakeCase: String {
    let letters: [Character] = Array(self)
    var result: String = ""
    for (index, letter) in letters.enumerated() {
      if index > 0, letter.isUppercase, letters[index - 1] != "_",
        !letters[index - 1].isUppercase || index + 1 < letters.count && letters[index + 1].isLowercase
      {
        result += "_"
      }
      result += letter.lowercased()
    }
    return result
  }
}
