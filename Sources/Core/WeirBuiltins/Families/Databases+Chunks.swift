import WeirAnalytics
import WeirRuntime
import WeirStorage
import WeirTables

// What is known of the partitions that databases on disk have, and of their upkeep.
extension StandardCatalog {
  static let databaseChunks: [Builtin] =
    [
      partitionReport("getTabletsMeta([chunkPath], [tableName], [diskUsage=false], [top=1024])") { call in
        let name = call.has(1) && !call[1].isVoid ? try call.string(1) : nil
        let showsBytes = try call.bool(2, default: false)
        return try ChunkListing(call, top: 3, table: name, withBytes: showsBytes).tablets(withBytes: showsBytes)
      },
      partitionReport("getChunksMeta([chunkPath], [top=1024])") { call in
        try ChunkListing(call, top: 1).chunks(on: call.session.site.alias)
      },
      partitionReport("getAllChunks()") { call in
        try ChunkListing(call, top: nil).chunks(on: call.session.site.alias)
      },
      partitionReport("getClusterChunksStatus()") { call in
        try ChunkListing(call, top: nil).status(on: call.session.site)
      },
    ] + databaseUpkeep

  private static func partitionReport(
    _ signature: String, _ list: @escaping @Sendable (borrowing Call) throws -> Table
  ) -> Builtin {
    Builtin(signature) { call in try call.recordingPartitions { .table(try list(call)) } }
  }

  private static let databaseUpkeep: [Builtin] = [
    Builtin("flushTSDBCache()", aliases: ["flushOLAPCache", "purgeCacheEngine"]) { _ in .missing },
    Builtin("setRetentionPolicy(dbHandle, retentionHours, [retentionDimension], [hoursToColdVolume])") { call in
      try setRetentionPolicy(call)
      return .missing
    },
    Builtin("getTSDBCacheEngineSize()") { _ in .long(0) },
    Builtin("getOLAPCacheEngineSize()", aliases: ["getCacheEngineMemSize"]) { _ in
      let sizes = AnyVector(capacity: 4)
      for _ in 0..<4 { sizes.push(.long(0)) }
      return .vector(sizes)
    },
    emptyReport("getTSDBCompactionTaskStatus([count])", compactionColumns),
    emptyReport("getPKEYCompactionTaskStatus([count])", compactionColumns),
    emptyReport(
      "getTransactionStatus()",
      [
        ("tid", .long), ("startTime", .timestamp), ("type", .string), ("status", .string), ("partitionCount", .int),
        ("endTime", .timestamp), ("elapsedTime", .long),
      ]),
    emptyReport(
      "getRedoLogGCStat()",
      [
        ("physicalName", .string), ("txnCount", .int), ("numOfTxnPendingGC", .int), ("minTidPendingGC", .long),
        ("numOfTxnPendingFlush", .int), ("minTidPendingFlush", .long),
      ]),
  ]

  private static let compactionColumns: [(name: String, type: ElementType)] = [
    ("volume", .string), ("level", .int), ("chunkId", .uuid), ("tableName", .string), ("files", .string),
    ("force", .bool), ("receivedTime", .timestamp), ("startTime", .timestamp), ("endTime", .timestamp),
    ("errorMessage", .string),
  ]

  private static func setRetentionPolicy(_ call: borrowing Call) throws {
    let database = try DatabasePaths.database(call, 0)
    try database.requireManagement()
    let cold = call.has(3) && !call[3].isVoid ? try call.int(3) : nil
    let policy = RetentionPolicy(hours: try call.int(1), level: try call.int(2, default: 0), hoursToColdVolume: cold)
    let site = call.session.site
    try call.warnOfIgnored(["hoursToColdVolume"], "there are no cold volumes")
    try database.setRetention(policy)
    site.retention.startTimer(at: site)
    try call.session.databases.dropExpiredPartitions(of: database, by: site.host.clock)
  }

  package static func emptyReport(
    _ signature: String, aliases: [String] = [], _ columns: [(name: String, type: ElementType)]
  ) -> Builtin {
    Builtin(signature, aliases: aliases) { _ in
      .table(try Table(names: columns.map(\.name), columns: try columns.map { try Vector.empty($0.type) }))
    }
  }

  /// The same path always has the same id.
  package static func chunkIDs(_ paths: [String]) throws -> Vector {
    let column = try Vector.empty(.uuid, capacity: paths.count)
    for path in paths {
      var digest = MD5()
      digest.update(path.utf8)
      try column.append(.wide(digest.finish(), .uuid))
    }
    return column
  }

  package static func longs(_ values: [Int]) throws -> Vector {
    let column = try Vector.empty(.long, capacity: values.count)
    for value in values { try column.append(.long(value)) }
    return column
  }
}

/// The partitions whose path matches the pattern in the first argument.
private struct ChunkListing {
  /// The path of a partition without `dfs://`, and what is known of it.
  private let rows: [(path: String, listing: PartitionListing)]

  /// - Parameters:
  ///   - top: the argument that says how many there may be; nil for all.
  ///   - table: nil for all tables.
  init(_ call: borrowing Call, top: Int?, table: String? = nil, withBytes: Bool = false) throws {
    let pattern = Array(try call.string(0, default: "*").utf8)
    let databases = call.session.databases
    var rows: [(path: String, listing: PartitionListing)] = []
    try databases.listing {
      for database in try databases.all() {
        for name in database.tableNames where table == nil || table == name {
          for listing in try databases.table(name, in: database).listing(withBytes: withBytes) {
            let path = database.chunkPath + (listing.path.isEmpty ? "" : "/" + listing.path)
            if ChunkListing.matches(Array(path.utf8)[...], pattern[...]) { rows.append((path, listing)) }
          }
        }
      }
    }
    var count: Int = -1
    if let top { count = try call.int(top, default: 1024) }
    self.rows = count > 0 ? Array(rows.prefix(count)) : rows
  }

  private func identities() throws -> Vector {
    try StandardCatalog.chunkIDs(rows.map { $0.path + "/" + $0.listing.folder })
  }

  private func numbers(_ number: (PartitionListing) -> Int) throws -> Vector {
    try StandardCatalog.longs(rows.map { number($0.listing) })
  }

  private func texts(_ text: (PartitionListing) -> String) throws -> Vector {
    try StringVector(rows.map { text($0.listing) })
  }

  func tablets(withBytes: Bool) throws -> Table {
    let versions = try numbers(\.version)
    var columns: [(name: String, values: Vector)] = [
      ("chunkId", try identities()), ("path", try texts(\.directory)), ("dfsPath", try StringVector(rows.map(\.path))),
      ("tableName", try texts(\.table)), ("version", versions), ("rowNum", try numbers(\.rowCount)),
      ("createCids", ArrayVector(offsets: Array(0...rows.count), values: versions)),
      ("latestPhysicalDir", try texts(\.folder)),
    ]
    if withBytes { columns.append(("diskUsage", try numbers { $0.byteCount ?? 0 })) }
    return try Table(names: columns.map(\.name), columns: columns.map(\.values))
  }

  /// - Parameter site: the alias of this process.
  func chunks(on site: String) throws -> Table {
    let same = { (value: consuming Cell) throws in try Vector.repeating(value, count: rows.count) }
    let columns: [(name: String, values: Vector)] = [
      ("site", try same(.string(site))), ("chunkId", try identities()), ("path", try texts(\.directory)),
      ("dfsPath", try StringVector(rows.map(\.path))), ("type", try same(.int(1))), ("flag", try same(.int(0))),
      ("size", try same(.long(0))), ("version", try numbers(\.version)), ("state", try same(.int(0))),
      ("versionList", try texts { "cid : \($0.version),\($0.folder):\($0.rowCount); " }),
      ("resolved", try same(.bool(false))),
    ]
    return try Table(names: columns.map(\.name), columns: columns.map(\.values))
  }

  /// The controller's view, in which this process has the only replica. Only committed versions are listed.
  func status(on site: Site) throws -> Table {
    let same = { (value: consuming Cell) throws in try Vector.repeating(value, count: rows.count) }
    let columns: [(name: String, values: Vector)] = [
      ("chunkId", try identities()), ("file", try StringVector(rows.map(\.path))), ("size", try same(.long(0))),
      ("version", try numbers(\.version)), ("vcLength", try same(.null(.int))), ("versionChain", try same(.string(""))),
      ("state", try same(.string("COMPLETE"))), ("replicas", try texts { "\(site.alias):\($0.version):0" }),
      ("replicaCount", try same(.int(1))), ("lastUpdated", try same(.null(.timestamp))),
      ("permission", try same(.string(site.settings.isReadOnly ? "READ_ONLY" : "READ_WRITE"))),
    ]
    return try Table(names: columns.map(\.name), columns: columns.map(\.values))
  }

  /// `*` and `%` stand for any characters, `?` for one.
  private static func matches(_ text: ArraySlice<UInt8>, _ pattern: ArraySlice<UInt8>) -> Bool {
    var (row, sign) = (text.startIndex, pattern.startIndex)
    var retry: (row: Int, sign: Int)?
    while row < text.endIndex {
      if sign < pattern.endIndex, pattern[sign] == 42 || pattern[sign] == 37 {
        retry = (row, sign)
        sign += 1
      } else if sign < pattern.endIndex, pattern[sign] == text[row] || pattern[sign] == 63 {
        row += 1
        sign += 1
      } else if let last = retry {
        retry = (last.row + 1, last.sign)
        (row, sign) = (last.row + 1, last.sign + 1)
      } else {
        return false
      }
    }
    return pattern[sign...].allSatisfy { $0 == 42 || $0 == 37 }
  }
}
