import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

// Tables that several write to, or whose rows do not change.
extension StandardCatalog {
  static let tablesOfOtherKinds: [Builtin] = [
    Builtin("streamTable([X], [colNames], [colTypes], args...)", wantsArgumentNames: true) { call in
      let rows: TableSnapshot = try makeTable(call, from: 0).snapshot
      for column in rows.columns { column.expect(rowCount: 1) }
      return .table(Table(rows, kind: .stream))
    },
    Builtin("setStreamTableTimestamp(streamTable, columnName)") { call in
      if let replicator = try call.table(0).replicator {
        try replicator.setTimestampColumn(try call.string(1))
        return .missing
      }
      let clock = call.session.host.clock
      try call.table(0).stamp(try call.string(1)) { clock.localNanoseconds() }
      return .missing
    },
    Builtin("getStreamTableTimestamp(streamTable)") { call in
      let table = try call.table(0)
      guard table.kind.isStream else { throw call.expected(0, "a stream table") }
      return .string(table.memorySnapshot.stampedColumn ?? "")
    },
    Builtin(
      "mvccTable([X], [colNames], [colTypes], [path], [tableName], [defaultValues|defaultValue], [allowNull], args...)",
      wantsArgumentNames: true, body: multiVersionTable),
    Builtin("loadMvccTable(path, tableName)") { call in
      let place = (path: try diskPath(call, 0), name: try call.string(1))
      return try naming(call.name) {
        .table(
          try TableStore.load(
            place.name, in: place.path, on: call.session.host.disk, among: call.session.site.storedTables))
      }
    },
    Builtin("getMvccStat(table)") { call in
      let table = try call.table(0)
      guard let version = table.version else { throw call.invalid(0, "must be an MVCC table") }
      let values = AnyVector(capacity: 3)
      values.push(.long(version.number))
      values.push(.long(version.liveCount))
      values.push(.long(table.snapshot.rowCount))
      return .dictionary(
        try DictionaryObject(
          keys: try StringVector(["version", "liveVersions", "rows"]), values: values, isOrdered: true))
    },
    Builtin("cachedTable(updateFunc, retentionSeconds)") { call in
      let seconds = try call.int(1)
      guard seconds > 0 else { throw call.invalid(1, "must be positive") }
      return .table(try CachedRows.makeTable(try call.function(0), retentionSeconds: seconds, in: call.session))
    }.callable(by: .unrestricted),
  ]

  /// The arguments of `mvccTable` behind those that tell the columns.
  private enum MultiVersionArgument: Int {
    case path, name, defaults, allowsNull

    /// Behind capacity, names and types, or behind a table.
    func place(in call: borrowing Call) -> Int { rawValue + (call[0].pair != nil ? 3 : 1) }

    func isGiven(in call: borrowing Call) -> Bool {
      let place = place(in: call)
      return call.has(place) && !call[place].isVoid
    }
  }

  private static func multiVersionTable(_ call: borrowing Call) throws -> Cell {
    let isTyped = call.has(0) && call[0].pair != nil
    // A text behind a table is no column but a path.
    let rows = call.has(1) && call[1].isScalar && call[1].elementType == .string ? call[0].table?.snapshot : nil
    if !isTyped, rows == nil {
      for index in 0..<call.count where call[index].matrix != nil || call[index].tuple != nil {
        throw call.expected(index, "a vector or a table")
      }
    }
    let snapshot =
      try rows.map { try TableSnapshot(names: $0.names, columns: $0.columns.map { $0.sharingHeader() }) }
      ?? makeTable(call, from: 0).snapshot
    guard isTyped || rows != nil else { return .table(Table(snapshot, kind: .multiVersion)) }
    let most = MultiVersionArgument.allowsNull.place(in: call) + 1
    guard call.count <= most else {
      throw KernelError.arguments("mvccTable: expects at most \(most) arguments, got \(call.count)")
    }
    let filled = rows == nil ? try withDefaults(snapshot, call) : snapshot
    let rules = TableStore.Rules(
      withoutNulls: try columnsWithoutNull(snapshot, call), defaultValues: try defaultValues(snapshot, call) ?? [])
    for (name, column) in zip(filled.names, filled.columns) where rules.withoutNulls.contains(name) && column.hasNull {
      throw KernelError.value("The column \(name) does not allow NULL values.")
    }
    let (path, name) = (MultiVersionArgument.path, MultiVersionArgument.name)
    guard path.isGiven(in: call), try !call.string(path.place(in: call)).isEmpty else {
      return .table(Table(filled, kind: .multiVersion, withoutNulls: rules.withoutNulls))
    }
    let directory = try diskPath(call, path.place(in: call))
    let tableName = name.isGiven(in: call) ? try call.string(name.place(in: call)) : ""
    return try naming(call.name) {
      .table(
        try TableStore.makeTable(
          filled, rules, in: directory, name: tableName.isEmpty ? nil : tableName, on: call.session.host.disk,
          identity: call.session.host.entropy.nextSeed(for: "table"),
          among: call.session.site.storedTables))
    }
  }

  /// - Throws: `.value` for what is no path of a directory.
  private static func diskPath(_ call: borrowing Call, _ index: Int) throws -> String {
    let path = try call.string(index)
    guard !path.hasPrefix("dfs://"), !path.isEmpty else {
      throw KernelError.value("\(call.name): `path` must be a directory on disk, got '\(path)'")
    }
    return path
  }

  /// `defaultValues` as columns of one row each; nil where none are given.
  private static func defaultValues(_ snapshot: TableSnapshot, _ call: borrowing Call) throws -> [Vector]? {
    let argument = MultiVersionArgument.defaults
    guard argument.isGiven(in: call) else { return nil }
    let values = try call.vectorOrScalar(argument.place(in: call))
    guard values.count == snapshot.columns.count else {
      throw KernelError.shape("mvccTable: \(values.count) default values for \(snapshot.columns.count) columns")
    }
    return try zip(snapshot.columns.indices, snapshot.columns).map { place, column in
      let value = try column.emptyLike(capacity: 1)
      try value.append(values.cell(at: place))
      return value
    }
  }

  /// The rows that are there from the first on, with `defaultValues` in them.
  private static func withDefaults(_ snapshot: TableSnapshot, _ call: borrowing Call) throws -> TableSnapshot {
    guard let values = try defaultValues(snapshot, call) else { return snapshot }
    var filled = snapshot
    filled.columns = try values.map { try $0.gather([Int](repeating: 0, count: snapshot.rowCount)) }
    return filled
  }

  private static func columnsWithoutNull(_ snapshot: TableSnapshot, _ call: borrowing Call) throws -> Set<String> {
    let argument = MultiVersionArgument.allowsNull
    guard argument.isGiven(in: call) else { return [] }
    let flags = try call.vectorOrScalar(argument.place(in: call))
    guard flags.count == snapshot.names.count else {
      throw KernelError.shape("mvccTable: \(flags.count) values of `allowNull` for \(snapshot.names.count) columns")
    }
    return Set(try snapshot.names.indices.filter { try flags.cell(at: $0).asInt64() == 0 }.map { snapshot.names[$0] })
  }
}
