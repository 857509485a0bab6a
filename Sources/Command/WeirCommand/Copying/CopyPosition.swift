import WeirAnalytics
import WeirEditor
import WeirHost

/// A row of a copy. Tables go in the order of their names, and supertables first.
struct CopyPosition {
  var isNormalTable: Bool = false
  /// The supertable or normal table; empty before the first row.
  var table: String = ""
  /// The table that has the row.
  var child: String = ""
  var key: [JSONValue] = []
  /// The number of rows up to this one.
  var rowCount: Int = 0

  func isPast(_ other: CopiedTable) -> Bool {
    isNormalTable == other.tags.isEmpty ? other.name.utf8.lexicographicallyPrecedes(table.utf8) : isNormalTable
  }

  fileprivate var fields: JSONValue {
    .fields([
      "isNormalTable": .bool(isNormalTable), "table": .string(table), "child": .string(child), "key": .array(key),
      "rowCount": .whole(rowCount),
    ])
  }

  fileprivate static func read(_ fields: JSONValue?) -> CopyPosition? {
    guard let fields, case .bool(let isNormalTable)? = fields.member("isNormalTable"),
      let table = fields.member("table")?.text, let child = fields.member("child")?.text,
      let key = fields.member("key")?.elements, let rowCount = fields.member("rowCount")?.number.flatMap({ Int($0) }),
      rowCount < 1 << 62
    else { return nil }
    return CopyPosition(isNormalTable: isNormalTable, table: table, child: child, key: key, rowCount: rowCount)
  }
}

/// The saved positions of a copy. A resumed copy sends the rows between them again, which then replace themselves.
struct CopyProgress {
  /// The last row that the target has confirmed.
  var confirmed = CopyPosition()
  /// The last row that may have reached the target. Any later row there is from another writer.
  var sent = CopyPosition()

  /// - Parameter created: see `CopiedDatabase.Options`.
  func save(to path: String, on disk: any Disk, created: String) throws {
    let fields: JSONValue = .fields([
      "version": .whole(1), "created": .string(created), "confirmed": confirmed.fields, "sent": sent.fields,
    ])
    try disk.replace(path, with: Array(fields.serialized.utf8))
  }

  /// - Returns: nil without a file, or if the target has been created again since.
  static func load(from path: String, on disk: any Disk, created: String) throws -> CopyProgress? {
    guard try disk.exists(path) else { return nil }
    let damaged = KernelError(.io, "'\(path)' is no position of a copy", hint: "remove it, and copy with --overwrite")
    let text = String(decoding: try disk.contents(of: path), as: UTF8.self)
    let fields: JSONValue
    do { fields = try JSONParser.document(text) } catch { throw damaged }
    guard fields.member("version")?.number == "1", let confirmed = CopyPosition.read(fields.member("confirmed")),
      let sent = CopyPosition.read(fields.member("sent"))
    else { throw damaged }
    return fields.member("created")?.text == created ? CopyProgress(confirmed: confirmed, sent: sent) : nil
  }
}
