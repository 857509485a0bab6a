import WeirHost
import WeirLog
import WeirTables

/// Copies of a database's tables in a directory of its own: one file for each partition, and a list of them for each
/// table. A copy holds the rows as they were read; it does not depend on the files of the database.
package struct DatabaseBackup {
  /// A partition as it was copied.
  package struct Partition: Sendable {
    /// `20180801/Key0`; empty for a table that is not partitioned.
    package let path: String
    package let rowCount: Int
    /// Of the partition in its table.
    package let version: Int
    /// When it was copied: nanoseconds since 1970 UTC.
    package let time: Int64
    fileprivate let file: Int
  }

  private struct TableList {
    var definition: TableDefinition
    var partitions: [String: Partition] = [:]
    var nextFile = 0
  }

  private static let tableKind: FormatMark = "weirbkt1"
  private static let stampsKind: FormatMark = "weirbks1"
  private static let databaseName = "database.backup"
  /// The file that says how the copies of a directory are made.
  private static let methodName = "method.backup"

  /// How copies are made. It is the same for all copies in a directory.
  private enum Method: String {
    /// Of whole partitions, by the path of their database.
    case dbPath
    /// Of the rows of a query.
    case sqlObj
  }

  /// The path of the database that the copies are of.
  package let directory: String
  /// With the copies of all databases.
  private let root: String
  private let folder: String
  private let disk: any Disk

  package init(_ folder: String, of directory: String, on disk: any Disk) {
    self.directory = directory
    root = folder
    self.folder = FilePath.join(folder, PathWord.encoded(directory))
    self.disk = disk
  }

  /// The databases with copies in a directory, in alphabetical order.
  package static func directories(in folder: String, on disk: any Disk) throws -> [String] {
    try onDisk {
      guard try disk.exists(folder) else { return [] }
      return try disk.list(folder).filter { $0 != methodName }.compactMap { name in
        let path = FilePath.join(FilePath.join(folder, name), databaseName)
        return try disk.exists(path) ? try DatabaseState(reading: path, on: disk).directory : nil
      }.sorted()
    }
  }

  // MARK: Lists

  private func listPath(_ table: String) -> String { FilePath.join(folder, PathWord.encoded(table) + ".table") }

  private func rowsPath(_ table: String, _ file: Int) -> String {
    FilePath.join(folder, "\(PathWord.encoded(table)).\(file).rows")
  }

  /// The tables with copies, in alphabetical order.
  package func tableNames() throws -> [String] {
    try onDisk {
      guard try disk.exists(folder) else { return [] }
      return try disk.list(folder).filter { $0.hasSuffix(".table") }.map { name in
        try ManifestFile.read(FilePath.join(folder, name), kind: DatabaseBackup.tableKind, on: disk) { decoder in
          let table = try decoder.text()
          _ = try decoder.rest()
          return table
        }
      }.sorted()
    }
  }

  private func list(_ table: String) throws -> TableList? {
    let path = listPath(table)
    guard try onDisk({ try disk.exists(path) }) else { return nil }
    return try ManifestFile.read(path, kind: DatabaseBackup.tableKind, on: disk) { decoder in
      _ = try decoder.text()
      var list = TableList(definition: try TableDefinition(&decoder))
      list.nextFile = try decoder.count()
      for _ in 0..<(try decoder.number(UInt32.self)) {
        let path = try decoder.text()
        list.partitions[path] = Partition(
          path: path, rowCount: try decoder.count(), version: try decoder.count(),
          time: try decoder.number(Int64.self), file: try decoder.count())
      }
      return list
    }
  }

  private func required(_ table: String) throws -> TableList {
    guard let list = try list(table) else {
      throw KernelError(.name, "There is no backup of the table \(table) of \(directory).")
    }
    return list
  }

  private func write(_ list: TableList, of table: String) throws {
    var encoder = ByteEncoder()
    encoder.add(table)
    list.definition.encode(into: &encoder)
    encoder.add(UInt64(list.nextFile))
    encoder.add(UInt32(list.partitions.count))
    for partition in list.partitions.values.sorted(by: { $0.path < $1.path }) {
      encoder.add(partition.path)
      encoder.add(UInt64(partition.rowCount))
      encoder.add(UInt64(partition.version))
      encoder.add(partition.time)
      encoder.add(UInt64(partition.file))
    }
    try disk.commit(ManifestFile.framed(encoder.bytes, kind: DatabaseBackup.tableKind), to: listPath(table))
  }

  /// The copied partitions of a table, in the order of their paths.
  /// - Throws: `.name` when the table has no copy.
  package func partitions(of table: String) throws -> [Partition] {
    try required(table).partitions.values.sorted { $0.path < $1.path }
  }

  /// The columns of a table when it was copied.
  package func columns(of table: String) throws -> TableSnapshot { try required(table).definition.shape() }

  // MARK: Copying

  /// How the copies of the directory were made; nil where there are none.
  private func method() throws -> String? {
    let path = FilePath.join(root, DatabaseBackup.methodName)
    return try onDisk { try disk.exists(path) ? String(decoding: try disk.contents(of: path), as: UTF8.self) : nil }
  }

  /// Whether the copies hold rows of queries, and not whole partitions.
  package func isOfQueries() throws -> Bool { try method() == Method.sqlObj.rawValue }

  /// Notes how the copies of the directory are made.
  /// - Throws: `.value` when those that are there were made otherwise.
  private func require(_ method: Method) throws {
    guard let known = try self.method() else {
      let path = FilePath.join(root, DatabaseBackup.methodName)
      return try onDisk { try disk.replace(path, with: Array(method.rawValue.utf8)) }
    }
    guard known == method.rawValue else {
      throw KernelError.value(
        "the copies in this directory were made by `\(known)`, and `\(method.rawValue)` needs a directory of its own")
    }
  }

  /// Copies partitions of a table.
  /// - Parameters:
  ///   - query: rows to copy instead of all; nil for all.
  ///   - paths: of the partitions; nil for all.
  ///   - isForced: copies also partitions that have not changed since their last copy.
  ///   - removesOthers: removes the copies of partitions that the table has no longer.
  ///   - time: nanoseconds since 1970 UTC.
  /// - Returns: how many partitions were copied.
  package func save(
    _ table: DatabaseTable, rows query: TableSnapshot? = nil, in paths: Set<String>? = nil, isForced: Bool,
    removesOthers: Bool, time: Int64
  ) throws -> Int {
    try table.require(.read)
    let name = table.name ?? ""
    try onDisk { try disk.makeDurableDirectories(folder) }
    try require(query == nil ? .dbPath : .sqlObj)
    try table.database.save(to: FilePath.join(folder, DatabaseBackup.databaseName))
    var list = try list(name) ?? TableList(definition: table.definition)
    let source = table.current
    list.definition = source.definition
    var stamps = try self.stamps(of: name)
    let present = Dictionary(
      try table.listing(withBytes: false).map { ($0.path, $0.version) }, uniquingKeysWith: { first, _ in first })
    var replaced: [Int] = []
    var count = 0
    func store(_ rows: TableSnapshot, _ path: String, version: Int, time: Int64) throws {
      let copy = Partition(path: path, rowCount: rows.rowCount, version: version, time: time, file: list.nextFile)
      let bytes = try SavedValue.encode(.table(Table(rows)))
      try onDisk { try disk.replace(rowsPath(name, copy.file), with: bytes) }
      if let known = list.partitions.updateValue(copy, forKey: path) { replaced.append(known.file) }
      list.nextFile += 1
    }
    for (path, rows) in try pieces(table, query, present.keys.filter { paths?.contains($0) ?? true }.sorted()) {
      let version = present[path] ?? 0
      if !isForced, let known = list.partitions[path], known.version == version {
        let stamp = Self.stamp(of: known, from: source)
        if try isCurrent(rowsPath(name, known.file), hasStamp: stamps[path] == stamp, rows) {
          stamps[path] = stamp
          continue
        }
      }
      try store(try rows(), path, version: version, time: time)
      stamps[path] = list.partitions[path].map { Self.stamp(of: $0, from: source) }
      count += 1
    }
    if removesOthers {
      for (path, partition) in list.partitions where present[path] == nil {
        list.partitions[path] = nil
        replaced.append(partition.file)
      }
    }
    try write(stamps: stamps.filter { list.partitions[$0.key] != nil }, of: name)
    // The old files go once no list names them.
    try write(list, of: name)
    do { for file in replaced { try disk.remove(rowsPath(name, file)) } } catch {
      throw KernelError.unknownOutcome(of: error)
    }
    return count
  }

  /// Whether the file of a copy has the rows of its partition. Versions do not tell: an emptied partition and another
  /// table with the same name count them anew. So a copy without the partition's stamp is compared with it.
  private func isCurrent(_ copy: String, hasStamp: Bool, _ rows: () throws -> TableSnapshot) throws -> Bool {
    try onDisk {
      guard try disk.exists(copy) else { return false }
      return try hasStamp || disk.contents(of: copy) == SavedValue.encode(.table(Table(rows())))
    }
  }

  /// The bytes that tie a copy to the columns of a table, and to the checksums of its partition's files.
  private static func stamp(of copy: Partition, from source: DatabaseTableVersion) -> [UInt8] {
    var (columns, encoder) = (ByteEncoder(), ByteEncoder())
    for column in source.definition.columns { column.encode(into: &columns) }
    encoder.add(Checksum.of(columns.bytes))
    encoder.add(UInt64(copy.file))
    encoder.add(copy.time)
    let segments = source.partitions[copy.path]?.segments ?? []
    return encoder.bytes + DatabaseTableVersion.encode([], segments, version: copy.version)
  }

  private func stampsPath(_ table: String) -> String { FilePath.join(folder, PathWord.encoded(table) + ".stamps") }

  /// The stamps of copies, by path. They only spare reading, so a backup is whole without them.
  private func stamps(of table: String) throws -> [String: [UInt8]] {
    guard try onDisk({ try disk.exists(stampsPath(table)) }) else { return [:] }
    do {
      return try ManifestFile.read(stampsPath(table), kind: DatabaseBackup.stampsKind, on: disk) { decoder in
        var stamps: [String: [UInt8]] = [:]
        while !decoder.isAtEnd {
          let path = try decoder.text()
          stamps[path] = Array(try decoder.run(try decoder.count()))
        }
        return stamps
      }
    } catch let error as KernelError where error.kind == .io {
      // All copies are compared then, and the file is written anew.
      return [:]
    }
  }

  private func write(stamps: [String: [UInt8]], of table: String) throws {
    var encoder = ByteEncoder()
    for (path, stamp) in stamps.sorted(by: { $0.key < $1.key }) {
      encoder.add(path)
      encoder.add(UInt64(stamp.count))
      encoder.add(stamp)
    }
    try ManifestFile.replace(stampsPath(table), kind: DatabaseBackup.stampsKind, with: encoder.bytes, on: disk)
  }

  /// The rows of each partition, read when they are asked for.
  private func pieces(
    _ table: DatabaseTable, _ query: TableSnapshot?, _ paths: [String]
  ) throws -> [(path: String, rows: () throws -> TableSnapshot)] {
    guard let query else { return paths.map { path in (path, { try table.rows(in: [path]) }) } }
    return try table.route(query.columns).pieces.map { piece in
      (
        piece.labels.joined(separator: "/"),
        { try TableSnapshot(names: query.names, columns: try query.columns.map { try $0.gather(piece.rows) }) }
      )
    }
  }

  // MARK: Restoring

  /// The rows of a copied partition.
  /// - Throws: `.io` when its file is missing or damaged.
  package func rows(of table: String, in partition: Partition) throws -> TableSnapshot {
    try AccessGate.require(.read, to: SecuredObject(.partitioned, database: directory, table: table))
    let path = rowsPath(table, partition.file)
    let bytes = try onDisk { try disk.contents(of: path) }
    guard bytes.count >= SavedValue.headerBytes else { throw FilePlace(path, 0).damaged("it is cut off") }
    let (header, body) = (Array(bytes.prefix(SavedValue.headerBytes)), Array(bytes.dropFirst(SavedValue.headerBytes)))
    guard try SavedValue.bodyBytes(header: header, in: path, at: 0) == body.count else {
      throw FilePlace(path, 0).damaged("it is cut off")
    }
    guard let rows = try SavedValue.decode(header: header, body: body, in: path, at: 0).table else {
      throw FilePlace(path, 0).damaged("it holds no table")
    }
    return rows.snapshot
  }

  /// Appends the rows of copies to a table: all or none.
  /// - Returns: the paths of their partitions.
  package func append(_ partitions: [Partition], of table: String, to target: DatabaseTable) throws -> [String] {
    let definition = try required(table).definition
    let pieces = try partitions.map {
      try definition.padded(try rows(of: table, in: $0), toWidth: definition.columns.count)
    }
    try target.append(try DatabaseTable.joined(pieces, try definition.shape()).columns)
    return partitions.map(\.path)
  }

  /// The copies of one table that are to replace its partitions.
  package struct Restoration {
    let table: String
    let newName: String
    let partitions: [Partition]
    let isForced: Bool
    let removesOthers: Bool

    /// - Parameters:
    ///   - isForced: replaces also partitions that have the rows of their copies.
    ///   - removesOthers: removes the partitions that are not among the copies.
    package init(_ partitions: [Partition], of table: String, as newName: String, isForced: Bool, removesOthers: Bool) {
      self.table = table
      self.newName = newName
      self.partitions = partitions
      self.isForced = isForced
      self.removesOthers = removesOthers
    }
  }

  /// Restores tables in one commit. Tables that are missing are made, and so is their database.
  /// - Parameter target: the path of the database.
  /// - Returns: the paths of the partitions that were replaced.
  @discardableResult
  package func restore(_ tables: [Restoration], into target: String, _ databases: DatabaseCatalog) throws -> [String] {
    var paths: [String] = []
    func fill(_ database: Database) throws {
      let missing = tables.map(\.newName).filter { database.tableNumber($0) == nil }
      try databases.reserving(missing, in: database) { try commit(in: database) }
    }
    func commit(in database: Database) throws {
      try databases.commit(in: database) { commit in
        for part in tables {
          let table =
            try database.tableNames.contains(part.newName)
            ? databases.table(part.newName, in: database) : commit.create(part.newName, required(part.table).definition)
          try table.check(.insert)
          try table.check(.delete)
          commit.write(to: table) { paths += try restore(part, into: table, &$0) }
        }
      }
    }
    guard !tables.isEmpty else { return [] }
    if try databases.exists(target) {
      try fill(try databases.database(target))
    } else {
      let state = try DatabaseState(reading: FilePath.join(folder, DatabaseBackup.databaseName), on: disk)
      _ = try databases.make(
        target, levels: state.levels.map(\.scheme), sequenceCount: state.sequenceCount, engine: state.engine,
        atomicity: state.atomicity, granularity: state.granularity, fill: fill)
    }
    return paths
  }

  private func restore(
    _ part: Restoration, into table: DatabaseTable, _ write: inout PartitionWrite
  ) throws -> [String] {
    let replaced = try part.partitions.filter { partition in
      try part.isForced
        || SavedValue.encode(.table(Table(rows(of: part.table, in: partition))))
          != SavedValue.encode(.table(Table(table.rows(in: [partition.path]))))
    }
    let isSequence = table.database.sequenceCount != nil
    let isWhole = table.definition.partitionColumns.isEmpty && !isSequence && !replaced.isEmpty
    let copied = Set(part.partitions.map(\.path))
    write.removeRows(
      in: table.current.partitions.all.map(\.path).filter { isWhole || part.removesOthers && !copied.contains($0) })
    write.removeRows(in: replaced.map(\.path))
    let listed = try required(part.table).definition
    // One copy is in memory at a time.
    for partition in replaced {
      let copy = try rows(of: part.table, in: partition)
      let columns = try table.definition.columns(of: copy, listedAs: listed, mayLackNewColumns: !isSequence)
      // No column tells the partitions of a SEQ database.
      if isSequence, partition.rowCount > 0, !partition.path.isEmpty {
        try write.append(try table.definition.converted(columns), to: [partition.path])
      } else {
        try write.appendRouted(columns)
      }
    }
    return replaced.map(\.path)
  }
}
