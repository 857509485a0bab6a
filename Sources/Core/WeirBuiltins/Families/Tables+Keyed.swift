import WeirQueries
import WeirRuntime
import WeirTables

// Tables with a key.
extension StandardCatalog {
  static let tablesWithKeys: [Builtin] = [
    keyedConstructor("keyedTable(keyColumns, [X], [colNames], [colTypes], args...)", .keyed),
    keyedConstructor("indexedTable(keyColumns, [X], [colNames], [colTypes], args...)", .indexed),
    keyedConstructor("latestKeyedTable(keyColumns, timeColumn, [X], [colNames], [colTypes], args...)", .latestKeyed),
    keyedConstructor("keyedStreamTable(keyColumn, [X], [colNames], [colTypes], args...)", .keyedStream),
    keyedConstructor(
      "latestKeyedStreamTable(keyColumns, timeColumn, [X], [colNames], [colTypes], args...)", .latestKeyedStream),
    keyedConstructor(
      "latestIndexedTable(keyColumns, timeColumn, [X], [colNames], [colTypes], args...)", .latestIndexed),
    Builtin("upsert!(mutable obj, newData, [ignoreNull=false], [keyColNames], [sortColumns])") { call in
      _ = try upsert(call)
      return call[0].copy()
    },
    Builtin("tableUpsert(mutable obj, newData, [ignoreNull=false], [keyColNames], [sortColumns])") { call in
      let (inserted, updated) = try upsert(call)
      let counts = try FixedVector(.long, count: 2)
      counts.pointer(Int64.self)[0] = Int64(inserted)
      counts.pointer(Int64.self)[1] = Int64(updated)
      return .pair(PairObject(counts))
    },
    Builtin("sliceByKey(table, rowKeys, [colNames], [preserveOrder=false])", body: sliceByKey),
  ]

  @inline(never)
  private static func keyedConstructor(_ signature: String, _ kind: TableKind) -> Builtin {
    let isLatest = kind == .latestKeyed || kind == .latestIndexed || kind == .latestKeyedStream
    let name = kind.rawValue
    return Builtin(signature, wantsArgumentNames: true) { call in
      // A column of the type CHAR is no list of names.
      let isKeyGiven =
        call.has(0) && call[0].pair == nil && (call[0].textValue != nil || call[0].elementType.isLiteral)
      let skipped = isKeyGiven ? (isLatest ? 2 : 1) : 0
      guard call.count > skipped else { throw KernelError.arguments("\(name): columns are expected") }
      if kind.isIndexed, call[skipped].table?.kind.isStream == true {
        throw KernelError.unsupported("\(name): an indexed table cannot be made of a stream table")
      }
      let snapshot = try makeTable(call, from: skipped).snapshot
      let key = isKeyGiven ? try call.strings(0) : Array(snapshot.names.prefix(1))
      return .table(
        try Table.keyed(snapshot, kind: kind, by: key, timeColumns: isLatest && isKeyGiven ? try call.strings(1) : []))
    }
  }

  private static func upsert(_ call: borrowing Call) throws -> (inserted: Int, updated: Int) {
    try call.checkColumnOrder(of: 1, into: call[0])
    if let stored = call[0].databaseTable {
      let keys = call.has(3) && !call[3].isVoid ? try call.strings(3) : []
      let sortColumns = call.has(4) && !call[4].isVoid ? try call.strings(4) : []
      let rows = try newColumns(call, for: stored)
      return try stored.upsert(
        rows, keyColumns: keys, ignoresNull: try call.bool(2, default: false), sortColumns: sortColumns, by: call.name)
    }
    try call[0].segmentedTable?.check(.upsert(call.name))
    let table = try call.table(0)
    try TableRules.check(.upsert(call.name), table)
    guard table.kind.overwrites else { throw call.invalid(0, "must be a keyed or indexed table") }
    return try table.upsert(
      try newColumns(call, for: table), ignoresNull: try call.bool(2, default: false), operation: .upsert(call.name))
  }

  /// The columns of `newData`, which has one of the forms that `append!` takes.
  private static func newColumns(_ call: borrowing Call, for target: any RowTarget) throws -> [Vector] {
    guard let values = try call[1].tuple ?? call[1].dictionary.map(target.values(ofEntries:)) else {
      return try call.table(1).snapshot.columns
    }
    let columns: [Vector] = try target.columns(of: values)
    guard columns.allSatisfy({ $0.count == columns[0].count }) else {
      throw KernelError.shape("All elements of the input tuple must have the same length. RefId:S05007")
    }
    return columns
  }

  private static func sliceByKey(_ call: borrowing Call) throws -> Cell {
    if let element = try call.pointElement() { return .vector(element) }
    let table = try call.table(0)
    let keys: [Vector]
    if let tuple = call[1].tuple {
      keys = try (0..<tuple.count).map { index in
        let key = tuple.cell(at: index)
        return try key.vector ?? Vector.repeating(key, count: 1)
      }
    } else {
      keys = [try call.vectorOrScalar(1)]
    }
    let snapshot = table.snapshot
    let rows = try table.rows(withKeys: keys, in: snapshot, keepsOrder: try call.bool(3, default: false))
    let names = call.has(2) && !call[2].isVoid ? try call.strings(2) : snapshot.names
    let columns = try names.map { try snapshot.columns[Table.require($0, in: snapshot)].gather(rows) }
    if call.has(2), call[2].isScalar, !call[2].isVoid { return .vector(columns[0]) }
    return .table(try Table(names: names, columns: columns))
  }
}

extension Call {
  /// `sliceByKey(table, key, column)` for a key of one column; nil for any other call. Takes no reference to the table,
  /// which many threads may be reading.
  fileprivate borrowing func pointElement() throws -> Vector? {
    guard count == 3, let table = self[0].unretainedTable, let name = self[2].stringValue else { return nil }
    let readers = session.pointReaders
    return try table._withUnsafeGuaranteedRef { table in
      try readers.reader(of: table, name).element(of: table, withKey: UnsafePointer(arguments + 1), 1)
    }
  }
}
