/// Records which partition of a stream has which child table, so that no partition overwrites the rows of another.
///
/// The first partition that writes to a name keeps it. Any other gets the name with a suffix.
struct SubtableOwners {
  /// The group number of the owner, by the name of the child.
  private(set) var numbers: [String: Int64] = [:]
  /// The claims that the journal lacks.
  private var unrecorded: [String: Int64] = [:]

  /// The name of a partition's child.
  /// - Parameter wanted: the value of `subtable(…)`.
  func name(_ wanted: String, for number: Int64, in family: SuperTable) -> String {
    func exists(_ name: String) -> Bool { family.database.table(name)?.family === family }
    let suffix = "_\(family.name.prefix(SeriesDatabase.nameLengthMax / 2))_\(number)"
    let suffixed = String(wanted.prefix(SeriesDatabase.nameLengthMax - suffix.count)) + suffix
    let isTaken = exists(wanted) && (numbers[wanted] ?? number) != number
    return isTaken || exists(suffixed) ? suffixed : wanted
  }

  func isOwner(_ number: Int64, of name: String) -> Bool { numbers[name] == number }

  mutating func claim(_ name: String, for number: Int64) {
    if numbers.updateValue(number, forKey: name) != number { unrecorded[name] = number }
  }

  /// Returns the claims since the last call.
  mutating func takeUnrecorded() -> [String: Int64] {
    defer { unrecorded = [:] }
    return unrecorded
  }

  /// Takes in claims from the journal.
  mutating func restore(_ claims: [String: Int64]) { numbers.merge(claims) { _, new in new } }
}
