import WeirTables

/// The children of a super table by the key of their partition, for keys that follow from tags and `tbname`.
final class PartitionTables {
  /// `byKey` covers the first `members` children, as long as no tag is set.
  private var version: (tags: Int, members: Int) = (-1, 0)
  private var byKey: [[Scalar]: [Int]] = [:]

  /// The ascending ordinals of the children whose present tags give a key.
  /// - Parameter keys: the same expressions at every call.
  func tables(of key: [Scalar], by keys: @autoclosure () -> [VectorExpression], in source: SeriesSource) throws -> [Int]
  {
    guard let family = source.superTable else { return [] }
    if version.tags != family.tagVersion || version.members > family.members.count {
      byKey = [:]
      version = (family.tagVersion, 0)
    }
    if version.members < family.members.count {
      let ordinals: [Int] = (version.members..<family.members.count).filter { family.members[$0] != nil }
      let children: RowBatch = try SeriesSnapshot(source, tables: []).childRows(ordinals, now: 0)
      let columns: [(values: Vector, form: ValueForm)] = try keys().map { (try $0.values(children), $0.type.form) }
      for (row, ordinal) in ordinals.enumerated() {
        byKey[columns.map { Scalar($0.values, at: row, $0.form) }, default: []].append(ordinal)
      }
      version.members = family.members.count
    }
    let known: [Int] = byKey[key] ?? []
    let tables: [Int] = known.filter { family.members[$0] != nil }
    if tables.count < known.count { byKey[key] = tables.isEmpty ? nil : tables }
    return tables
  }
}
