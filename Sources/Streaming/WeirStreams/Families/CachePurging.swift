import WeirRuntime
import WeirTables

// Stream tables that keep a part of their rows in memory.
extension StreamCatalog {
  static let cachePurging: [Builtin] = [
    Builtin(
      "enableTableShareAndCachePurge(table, tableName, [cacheSize], [cachePurgeTimeColumn], [cachePurgeInterval], [cacheRetentionTime])",
      sharesUnder: "tableName"
    ) { call in
      let (table, rule) = (try streamTable(call), try requiredPurge(call))
      let name = try call.string(1)
      try table.purgeCache(by: rule)
      try call.session.share(call[0], as: name)
      return .missing
    },
    Builtin(
      "enableTableCachePurge(table, [cacheSize], [cachePurgeTimeColumn], [cachePurgeInterval], [cacheRetentionTime])"
    ) { call in
      try streamTable(call).purgeCache(by: try requiredPurge(call))
      return .missing
    },
    Builtin("getStreamTableCacheOffset(streamTable)") { call in
      .long(try streamTable(call).memorySnapshot.firstOffset)
    },
  ]

  /// The first argument.
  static func streamTable(_ call: borrowing Call) throws -> Table {
    let table = try call.table(0)
    guard table.kind.isStream else { throw call.expected(0, "a stream table") }
    return table
  }

  /// The smallest `cacheSize` there is.
  private static let cacheRowsMin = 1000

  private static func requiredPurge(_ call: borrowing Call) throws -> CachePurge {
    guard let purge = try purge(call, usualRows: nil) else {
      throw KernelError.arguments("\(call.name): `cacheSize` or `cachePurgeTimeColumn` has to say which rows go")
    }
    return purge
  }

  /// Reads `cacheSize`, `cachePurgeTimeColumn`, `cachePurgeInterval` and `cacheRetentionTime`.
  /// - Parameter usualRows: `cacheSize` where none of them is given.
  /// - Returns: nil when no rows go.
  static func purge(_ call: borrowing Call, usualRows: Int?) throws -> CachePurge? {
    let rowsMax = try call.number("cacheSize").map { max(cacheRowsMin, $0) }
    let names = ["cachePurgeTimeColumn", "cachePurgeInterval", "cacheRetentionTime"]
    let given = names.filter { call.isGiven($0) && !call[call.index(of: $0)].isNull }
    guard given.count == 0 || given.count == 3 else {
      throw KernelError.arguments(
        "\(call.name): `cachePurgeTimeColumn`, `cachePurgeInterval` and `cacheRetentionTime` go together")
    }
    guard given.isEmpty else { return CachePurge(rowsMax: rowsMax, ageRule: try ageRule(call)) }
    return (rowsMax ?? usualRows).map { CachePurge(rowsMax: $0, ageRule: nil) }
  }

  private static func ageRule(_ call: borrowing Call) throws -> CachePurge.AgeRule {
    let column = call.index(of: "cachePurgeTimeColumn")
    let shape = try streamTable(call).columnShape()
    let place = try Table.require(try call.string(column), in: shape)
    let type = shape.columns[place].type
    guard type.isTemporal, shape.columns[place].storage != .array else {
      throw call.invalid(column, "must be a column of times")
    }
    let ages = try ["cachePurgeInterval", "cacheRetentionTime"].map { name in
      let argument = call.index(of: name)
      guard let age = call[argument].durationValue else { throw call.expected(argument, "a DURATION such as 30m") }
      return try Binning.units(age, of: type)
    }
    guard ages[1] >= 0, ages[1] < ages[0] else {
      throw call.invalid(call.index(of: "cacheRetentionTime"), "must be less than `cachePurgeInterval`")
    }
    return CachePurge.AgeRule(column: shape.names[place], interval: ages[0], retention: ages[1])
  }
}
