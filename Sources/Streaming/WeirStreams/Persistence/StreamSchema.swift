import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// The columns of a persisted stream table, in a file of their own.
struct StreamSchema: Equatable {
  private struct Column: Equatable {
    let name: String
    let type: ElementType
    let isList: Bool
    let scale: Int

    var typeName: String { type.name + (isList ? "[]" : "") }
  }

  private let columns: [Column]

  static let fileName = "schema"
  private static let kind: FormatMark = "weirstrm"

  /// - Throws: `.unsupported` for a column that cannot be kept on disk.
  init(_ table: TableSnapshot) throws {
    columns = try zip(table.names, table.columns).map { name, column in
      try EncodedColumn.requireStorable(column, named: name)
      return Column(name: name, type: column.type, isList: column.storage == .array, scale: column.scale)
    }
  }

  /// - Throws: `.io`; `.value`, `.shape` and `.type` when `table` has other columns than the one on disk.
  static func requireSame(_ table: TableSnapshot, as name: String, in directory: String, on disk: any Disk) throws {
    let path = FilePath.join(directory, fileName)
    guard try onDisk({ try disk.exists(path) }) else {
      throw KernelError(
        .io,
        "The persisted table \(name) has rows on disk, but the file '\(path)' is missing. "
          + "Restore it, or begin anew with dropStreamTable(\"\(name)\", true).")
    }
    let (known, given) = (try read(directory, on: disk), try StreamSchema(table))
    guard known.columns.count == given.columns.count else {
      throw Table.wrongColumnCount(.stream, given.columns.count, expected: known.columns.map(\.name))
    }
    for (old, new) in zip(known.columns, given.columns) where old != new {
      guard old.name == new.name else {
        throw KernelError.value(
          "The persisted table \(name) has a column `\(old.name)` where the new one has `\(new.name)`. "
            + "Call it by the same name, or begin anew with dropStreamTable(\"\(name)\", true).")
      }
      throw Table.wrongType(old.name, expected: old.typeName, actual: new.typeName)
    }
  }

  static func read(_ directory: String, on disk: any Disk) throws -> StreamSchema {
    try ManifestFile.read(FilePath.join(directory, fileName), kind: kind, on: disk) { decoder in
      var columns: [Column] = []
      for _ in 0..<(try decoder.number(UInt32.self)) {
        let (place, name) = (decoder.next, try decoder.text())
        guard let type = ElementType(rawValue: try decoder.number()) else {
          throw place.newer("an unknown type")
        }
        let isList = try decoder.number(UInt8.self) == 1
        columns.append(Column(name: name, type: type, isList: isList, scale: Int(try decoder.number(Int16.self))))
      }
      return StreamSchema(columns: columns)
    }
  }

  private init(columns: [Column]) { self.columns = columns }

  /// The columns, without rows.
  func shape() throws -> TableSnapshot {
    let vectors: [Vector] = try columns.map {
      try $0.isList ? ArrayVector($0.type, scale: $0.scale) : Vector.empty($0.type, scale: $0.scale)
    }
    return try TableSnapshot(names: columns.map(\.name), columns: vectors)
  }

  /// - Throws: `.io`
  func write(to directory: String, on disk: any Disk) throws {
    var encoder = ByteEncoder()
    encoder.add(UInt32(columns.count))
    for column in columns {
      encoder.add(column.name)
      encoder.add(column.type.rawValue)
      encoder.add(UInt8(column.isList ? 1 : 0))
      encoder.add(Int16(column.scale))
    }
    let path = FilePath.join(directory, StreamSchema.fileName)
    try ManifestFile.replace(path, kind: StreamSchema.kind, with: encoder.bytes, on: disk)
  }
}
