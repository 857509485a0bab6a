import WeirLog

extension TableOptions: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(ttlDays)
    encoder.add(isTrue: comment != nil)
    if let comment { encoder.add(comment) }
    encoder.add(isTrue: isVirtual)
    for sources in [columnSources, tagSources] {
      encoder.add(UInt64(sources.count))
      for (name, path) in sources.sorted(by: { $0.key < $1.key }) {
        for word in [name, path.database, path.table, path.column] { encoder.add(word) }
      }
    }
    encoder.add(ownTags)
  }

  init(saved decoder: inout ByteDecoder) throws {
    func sources() throws -> [String: ColumnPath] {
      var found: [String: ColumnPath] = [:]
      for _ in 0..<(try decoder.count()) {
        let name = try decoder.text()
        found[name] = ColumnPath(database: try decoder.text(), table: try decoder.text(), column: try decoder.text())
      }
      return found
    }
    self.init()
    ttlDays = try decoder.number()
    if try decoder.truth() { comment = try decoder.text() }
    isVirtual = try decoder.truth()
    columnSources = try sources()
    tagSources = try sources()
    ownTags = try decoder.states()
  }
}
