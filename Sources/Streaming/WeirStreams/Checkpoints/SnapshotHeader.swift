import WeirSyntax
import WeirTables

/// The strings in the second column of a snapshot: the fingerprint, and then the marks of the format.
struct SnapshotHeader {
  let fingerprint: StateFingerprint
  /// See `MetricValues`; 0 where it is unknown.
  let valuesChecksum: UInt64
  /// False before format 7, in which different metrics might share a state.
  var hasDistinctStates: Bool = true
  let rules: LegacyRules
  /// The creator of the engine that has saved the states; nil for a snapshot of release 0.7.0 or earlier.
  var owner: StreamOwner?

  /// The last entry is this text and the format of the rules.
  private static let rulesMark: String = "rules of format "
  private static let distinctMark: String = "distinct states"
  private static let valuesMark: String = "values of checksum "
  private static let ownerMark: String = "weirusr1:"

  func column() throws -> Vector {
    let marks: [String] = [
      Self.valuesMark + String(valuesChecksum), Self.distinctMark, Self.rulesMark + String(rules.format),
    ]
    let owners: [String] = owner.map { [Self.ownerMark + $0.text] } ?? []
    return try StringVector(fingerprint.header + owners + marks)
  }
}

extension SnapshotHeader {
  /// - Throws: `.io` for a snapshot that is damaged or of a newer format.
  init(of columns: [Vector]) throws {
    guard columns.count >= 2, columns[0].type == .long, columns[0].count >= 2, var texts = try columns[1].literals()
    else { throw RunningFunction.damaged }
    if let mark = texts.last, mark.hasPrefix(Self.rulesMark) {
      guard let format = UInt8(mark.dropFirst(Self.rulesMark.count)), format <= LegacyRules.currentFormat else {
        throw KernelError(.io, "the snapshot was written by a newer Weir")
      }
      texts.removeLast()
      rules = LegacyRules(format: format)
    } else {
      rules = .unmarkedSnapshots
    }
    let values: String? = texts.lastIndex { $0.hasPrefix(Self.valuesMark) }.map { texts.remove(at: $0) }
    valuesChecksum = values.flatMap { UInt64($0.dropFirst(Self.valuesMark.count)) } ?? 0
    let owned: String? = texts.lastIndex { $0.hasPrefix(Self.ownerMark) }.map { texts.remove(at: $0) }
    fingerprint = try StateFingerprint(header: texts.filter { $0 != Self.distinctMark })
    owner = owned.map { StreamOwner(text: $0.dropFirst(Self.ownerMark.count)) }
    hasDistinctStates = texts.last == Self.distinctMark
  }
}
