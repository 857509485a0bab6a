import WeirHost
import WeirRuntime
import WeirTables

/// The built-in functions of the module `feather`.
///
/// - Source: DolphinDB documentation, the plug-in Feather.
package enum FeatherCatalog {
  package static let declarations: [Builtin] = [
    Builtin("feather::load(filePath, [columns], [schema])") { call in
      let names = call.has(1) && !call[1].isVoid ? try call.strings(1) : nil
      let schema: [(name: String, type: String)] = try call.columnTypes(2) ?? []
      guard let table = try load(try call.string(0), columns: names, schema: schema, in: call.session) else {
        throw KernelError.invalidArrow("it has no table")
      }
      let order = names?.compactMap { table.names.firstIndex(of: $0) } ?? Array(table.names.indices)
      var columns = table.columns
      for row in schema {
        guard let index = table.columnIndex(row.name), let type = TypeDesignator.read(named: row.type) else {
          throw call.invalid(2, "has an unknown column or type: `\(row.name)`, '\(row.type)'")
        }
        guard TypeDesignator.name(of: columns[index]) != row.type.uppercased() else { continue }
        guard !type.isArray, columns[index].storage != .array else {
          throw call.invalid(2, "cannot convert the column `\(row.name)` from or to an array vector")
        }
        try Loss.check(.vector(columns[index]), as: type.type, scale: type.scale, in: "column `\(row.name)`")
        columns[index] = try KernelError.inColumn(row.name) {
          try columns[index].cast(to: type.type, scale: type.scale)
        }
      }
      return .table(try Table(names: order.map { table.names[$0] }, columns: order.map { columns[$0] }))
    },
    Builtin("feather::extractSchema(filePath)") { call in
      try naming(call.name) {
        let file: DataFile = try call.session.dataFile(try call.string(0))
        let rows: [[String]] = try storedTypes(of: file, on: call.session.site.host)
        let columns: [Vector] = try (0..<3).map { index in try StringVector(rows.map { $0[index] }).cast(to: .symbol) }
        return .table(try Table(names: ["name", "type", "DolphinDBType"], columns: columns))
      }
    },
    Builtin("feather::save(table, filePath, [compressMethod], [compressionLevel])") { call in
      let parts: RetainedRows? = try call.table(0).retainedRows()
      let table: TableSnapshot = try parts?.shape ?? call.table(0).snapshot
      guard !table.columns.isEmpty else { throw call.invalid(0, "must have a column") }
      let method: String = try call.string(2, default: "lz4")
      guard let number = ["lz4", "zstd", "uncompressed"].firstIndex(of: method.lowercased()) else {
        throw call.invalid(2, "must be \"lz4\", \"zstd\" or \"uncompressed\", got '\(method)'")
      }
      let compression = IPCCompression(rawValue: number)
      guard compression == .zstd || !call.has(3) || call[3].isVoid else {
        throw call.invalid(3, "needs the method \"zstd\"")
      }
      try naming(call.name) {
        let writer = try IPCWriter(
          table, followedBy: parts, compression: compression, level: try call.int(3, default: 1),
          threads: call.session.host.threads)
        let file: DataFile = try call.session.dataFile(try call.string(1))
        try UserFile(file.path, on: file.disk).replace(writer.write)
      }
      return .missing
    },
  ]

  /// Reads a file through the session's disk, so that its rules hold.
  /// - Parameter schema: its columns get wider types if a value does not fit otherwise.
  private static func load(
    _ path: String, columns: [String]?, schema: [(name: String, type: String)], in session: SessionContext
  ) throws -> TableSnapshot? {
    let source: DataFile = try session.dataFile(path)
    let mapped: MappedFile = try source.map()
    return try KernelError.inFile(source.path) {
      // The disk of a remote session refuses the files of time zones.
      let (file, host): (IPCFile, Host) = (try IPCFile(mapped), session.site.host)
      do { return try file.read(columns: columns, times: session.arrowTimes, on: host).table?.snapshot } catch let error
        as KernelError where error.kind == .range && !schema.isEmpty
      {
        return try file.read(columns: columns, times: session.arrowTimes, on: host) { field in
          let given: String? = schema.first { $0.name.lowercased() == field.name.lowercased() }?.type
          guard let wanted = given.flatMap(TypeDesignator.read(named:)), wanted.type != .nanotimestamp,
            (try? IPCColumn(field: field).emptyVector(on: host.disk))?.type != wanted.type
          else { return }
          field.values.widen(digits: .cut)
        }.table?.snapshot
      }
    }
  }

  /// The name of each column, its Arrow type, and the type that it is read as, which is empty if Weir has none.
  private static func storedTypes(of source: DataFile, on host: Host) throws -> [[String]] {
    let mapped: MappedFile = try source.map()
    let file: IPCFile = try KernelError.inFile(source.path) { try IPCFile(mapped) }
    _ = try KernelError.inFile(source.path) { try file.rowCount() }
    return try file.columnFields(on: host).map { field in
      do {
        let reader: ArrowColumnReader = try ArrowColumnReader(field, on: host.disk)
        let times: ArrowTimes = ArrowTimes(zone: nil) { _ in }
        let read = try reader.mayChangeType ? file.read(columns: [field.name], times: times, on: host).table : nil
        return [field.name, field.typeName, (read?.snapshot.columns[0] ?? reader.vector).schemaType]
      } catch let error as KernelError where error.kind != .interrupted {
        return [field.name, field.typeName, ""]
      }
    }
  }
}

extension Call {
  /// The rows of a table with the columns `name` and `type`; nil if the argument is left out.
  func columnTypes(_ index: Int) throws -> [(name: String, type: String)]? {
    guard has(index), !self[index].isVoid else { return nil }
    let schema = try table(index).snapshot
    guard let names = schema.columnIndex("name"), let types = schema.columnIndex("type") else {
      throw invalid(index, "must have the columns `name` and `type`")
    }
    return (0..<schema.rowCount).map { (schema.columns[names].text(at: $0), schema.columns[types].text(at: $0)) }
  }
}
