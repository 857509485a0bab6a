import WeirTables

extension DatabaseTable {
  /// Reads all rows of some partitions, concatenated; nil for all partitions.
  package func rows(in paths: [String]?) throws -> TableSnapshot {
    try require(.read)
    let wanted = paths.map { Set($0) }
    return try KernelError.rereading {
      let view = try view()
      let chosen = view.partitions.indices.filter { wanted?.contains(view.partitions[$0].path) ?? true }
      return try DatabaseTable.joined(try chosen.map { try view.snapshot(of: $0) }, view.shape)
    }
  }

  /// Appends rows to a table of a SEQ database, split into `count` partitions.
  package func append(_ columns: [Vector], inParts count: Int) throws {
    try check(.insert)
    try writing {
      let rows = try definition.converted(columns)
      let total = rows.first?.count ?? 0
      let parts = (0..<count).map { part in
        (labels: ["Part\(part)"], rows: total * part / count..<total * (part + 1) / count)
      }.filter { !$0.rows.isEmpty }
      try write(parts.map(\.labels)) { write in
        for part in parts {
          try write.append(rows.map { $0.slice(part.rows.lowerBound, part.rows.count) }, to: part.labels)
        }
      }
    }
  }

  /// Replaces all rows of a table without partitions.
  func replaceRows(with columns: [Vector]) throws {
    try check(.insert)
    try check(.delete)
    guard (columns.first?.count ?? 0) > 0 else { return try truncate() }
    try writing { try write([[]]) { try $0.replace([], try definition.converted(columns)) } }
  }
}

extension DatabaseCatalog {
  /// Saves rows as a table without partitions: appends to an existing table, or replaces it.
  package func save(_ rows: TableSnapshot, as name: String, in database: Database, appends: Bool) throws {
    try database.holding(names: [name], isExclusive: !appends || database.tableNumber(name) == nil) {
      try saveReserved(rows, as: name, in: database, appends: appends)
    }
  }

  private func saveReserved(_ rows: TableSnapshot, as name: String, in database: Database, appends: Bool) throws {
    func make(replacing old: DatabaseTable?) throws {
      try commit(in: database) { commit in
        let table = try commit.create(name, try TableDefinition(shape: rows, partitionColumns: []), replacing: old)
        guard old != nil else {
          try table.append(rows.columns)
          return
        }
        // The caller fills it as its owner, but is recorded as that only after the commit.
        var owned = table.secured
        owned.sharer = Principal.current?.identity.name
        try AccessGate.require(.insert, to: owned)
        commit.write(to: table) { try $0.appendRouted(rows.columns) }
      }
      if old != nil { WrittenRows.dfs.add(rows.rowCount) }
    }
    guard database.tableNames.contains(name) else { return try make(replacing: nil) }
    let table = try table(name, in: database)
    guard table.definition.partitionColumns.isEmpty else {
      throw KernelError.value("saveTable: the table \(name) of \(database.directory) is partitioned, use append!")
    }
    if appends {
      try table.append(rows.columns)
      return
    }
    let shape = try table.columnShape()
    let isSame =
      shape.names == rows.names
      && zip(shape.columns, rows.columns).allSatisfy {
        $0.type == $1.type && $0.storage == $1.storage && $0.scale == $1.scale
      }
    if isSame { return try table.replaceRows(with: rows.columns) }
    try make(replacing: table)
  }
}
