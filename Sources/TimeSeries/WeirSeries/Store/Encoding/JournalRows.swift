import WeirLog

/// Rows for a normal table, or for children of a super table, as `InsertPart` has them.
struct JournalRows {
  let path: SeriesPath
  let newChildren: [InsertPart.NewChild]
  let tables: [Int32]
  let rows: NewRows

  init(_ part: InsertPart) {
    switch part.target {
    case .table(let table): path = SeriesPath(table)
    case .family(let family): path = SeriesPath(family)
    }
    (newChildren, tables, rows) = (part.newChildren, part.tables, part.rows)
  }

  init(_ path: SeriesPath, _ rows: NewRows, tables: [Int32]) {
    (self.path, newChildren, self.tables, self.rows) = (path, [], tables, rows)
  }

  func encode(into encoder: inout ByteEncoder) {
    // A buffer that grew with each column would copy the earlier ones.
    let expected: Int = rows.count * (rows.columns.count - rows.omitted.count + 1) * MemoryLayout<Word>.size
    if expected > encoder.bytes.count { encoder.reserveCapacity(encoder.bytes.count + expected) }
    encoder.add(path.database)
    encoder.add(path.name)
    encoder.add(UInt32(newChildren.count))
    for child in newChildren { child.save(&encoder) }
    encoder.add(UInt32(tables.count))
    tables.withUnsafeBytes { encoder.add($0) }
    encoder.add(UInt32(rows.count))
    encoder.add(UInt32(rows.columns.count))
    for (index, column) in rows.columns.enumerated() {
      // A topic delivers the stored value for the mark 0. For the mark 2, which format 10 adds, it delivers null.
      encoder.add(UInt8(rows.omitted.contains(index) ? (rows.isUpdate ? 0 : 2) : 1))
      encoder.add(StoredType(of: column))
      if !rows.omitted.contains(index) { encoder.add(elements: column) }
    }
  }

  init(_ decoder: inout ByteDecoder) throws {
    path = SeriesPath(try decoder.text(), try decoder.text())
    newChildren = try (0..<decoder.number(UInt32.self)).map { _ in try InsertPart.NewChild(saved: &decoder) }
    let tableCount = Int(try decoder.number(UInt32.self))
    let ordinals = try decoder.run(tableCount * 4)
    tables = (0..<tableCount).map { ordinals.loadUnaligned(fromByteOffset: $0 * 4, as: Int32.self) }
    let count = Int(try decoder.number(UInt32.self))
    var rows = NewRows(columns: [])
    for index in 0..<Int(try decoder.number(UInt32.self)) {
      let mark: UInt8 = try decoder.number()
      let isGiven: Bool = mark == 1
      if mark == 0 { rows.isUpdate = true }
      let type = try decoder.storedType()
      rows.columns.append(try isGiven ? decoder.elements(type, count: count) : type.nulls(count: count))
      if !isGiven { rows.omitted.insert(index) }
    }
    self.rows = rows
  }
}

extension InsertPart.NewChild: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(name)
    encoder.add(scalars: tags)
  }

  init(saved decoder: inout ByteDecoder) throws { self.init(name: try decoder.text(), tags: try decoder.scalars()) }
}
