import WeirAnalytics
import WeirEditor
import WeirHost
import WeirRuntime
import WeirServer
import WeirSyntax
import WeirTables

/// Reads a file that the page has sent, for a preview, into a variable or into a stored table.
///
/// The file lies in a temporary directory for one request. The client's session may not read there, so a local session
/// runs one fixed call. The client's strings reach that session only as values.
struct FileImport {
  private let fileName: String
  private let bytes: ArraySlice<UInt8>
  /// The names, types and date patterns that replace the guess; empty for none.
  private let schema: [(name: String, type: String, format: String)]
  /// The arguments of `loadText` that are strings, such as `delimiter`, where the request has them.
  private let texts: [(name: String, value: String)]
  /// The lines that are skipped at the start of a text file; nil for the detected titles.
  private let skippedRows: Int?
  /// The arguments of `loadText` that are true or false, where the request has them.
  private let flags: [String]
  /// Whether bad rows are skipped into a second table.
  private let skipsBadRows: Bool
  /// The variable to make; nil for none.
  private let variable: String?
  /// Whether the variable may exist, because an earlier import of this file has made it.
  private let replaces: Bool
  /// The stored table to write to, as `ImportTarget` reads it; nil for none.
  private let target: JSONValue?

  static let bytesMax = 64 << 20
  private static let emptyRejects: String = "table(1:0, `line`column`reason`text, [LONG, STRING, STRING, STRING])"

  /// - Throws: `.value` for an incomplete request, or a file that is too large.
  init(_ request: JSONValue, bytes: ArraySlice<UInt8>) throws {
    guard let fileName = request.member("file")?.text else { throw KernelError.value("`file` must be a string") }
    guard bytes.count <= Self.bytesMax else { throw KernelError.value("a file may have \(Self.bytesMax >> 20) MiB") }
    self.fileName = fileName
    self.bytes = bytes
    variable = request.member("variable")?.text
    replaces = variable != nil && request.member("replaces")?.text == variable
    target = request.member("target")
    texts = ["delimiter", "encoding", "sheet", "recordPath"].map { ($0, request.member($0)?.text ?? "") }
      .filter { !$0.1.isEmpty }
    skippedRows = try request.member("skipRows").map {
      guard let count = $0.wholeNumber else { throw KernelError.value("`skipRows` must be a whole number") }
      return count
    }
    func flag(_ name: String) throws -> Bool? {
      guard let value = request.member(name) else { return nil }
      guard case .bool(let flag) = value else { throw KernelError.value("`\(name)` must be true or false") }
      return flag
    }
    flags = try ["containHeader", "nullPadding", "keepEmptyRows"].compactMap { name in
      try flag(name).map { "\(name)=\($0)" }
    }
    skipsBadRows = try flag("rejects") ?? false
    schema = try (request.member("schema")?.elements ?? []).map { column in
      guard let name = column.member("name")?.text, let type = column.member("type")?.text else {
        throw KernelError.value("a column of `schema` needs `name` and `type`")
      }
      return (name, type, column.member("format")?.text ?? "")
    }
  }

  /// The function that reads the file.
  private var loader: String {
    if bytes.starts(with: "PAR1".utf8), bytes.suffix(4).starts(with: "PAR1".utf8) { return "parquet::loadParquet" }
    return bytes.starts(with: "ARROW1\0".utf8) || bytes.starts(with: [255, 255, 255, 255])
      ? "feather::load" : "loadText"
  }

  private var isText: Bool { loader == "loadText" }
  private var rejectsVariable: String? { isText && skipsBadRows ? variable.map { $0 + "Rejects" } : nil }

  /// The columns of the table that is passed as `schema`.
  private var schemaColumns: [(name: String, texts: [String])] {
    let formats = schema.map(\.format)
    return [("name", schema.map(\.name)), ("type", schema.map(\.type))]
      + (formats.allSatisfy(\.isEmpty) ? [] : [("format", formats)])
  }

  /// - Returns: the columns and first rows, the nulls of each column, the notices, and the script.
  func run(in remote: RemoteSession) throws -> JSONValue {
    let notices = NoticeChannel(hasClient: true)
    return try notices.actingByDefault {
      try remote.perform { session in
        if let variable { try requireFree(variable, in: session) }
        if let rejectsVariable { try requireFree(rejectsVariable, in: session) }
        let ((table, rejects), path) = try load(for: session)
        guard let rows = table.cell.table?.snapshot, let result = try ConsoleResult(table.cell) else {
          throw KernelError.value("'\(fileName)' has no table")
        }
        let sheets: [String] = try bytes.withUnsafeBytes { try SheetChoice.names(in: $0, path: fileName) }
        let nullCounts = rows.columns.map { column in
          column.storage == .array ? 0 : (0..<column.count).count { column.isNull(at: $0) }
        }
        let stored: ImportTarget? = try target.map { try ImportTarget($0, columns: rows.names, in: session) }
        let insertedCount: Int? = try stored?.store(table.cell)
        if let variable { session.globals.set(variable, table.cell.copy()) }
        if let rejectsVariable { session.globals.set(rejectsVariable, rejects.cell.copy()) }
        return [
          "rejects": try ConsoleResult(rejects.cell)?.description(id: 0),
          "insertedCount": insertedCount.map(JSONValue.whole), "sheets": .array(sheets.map(JSONValue.string)),
          "table": try result.description(id: 0), "nullCounts": .array(nullCounts.map(JSONValue.whole)),
          "notices": .array(notices.take().map { .string(namingFile(in: $0.text, insteadOf: path)) }),
          "isText": .bool(isText),
          "script": .string(script(making: variable ?? ImportTarget.variable) + (stored?.script ?? "")),
        ]
      }
    }
  }

  private func requireFree(_ name: String, in session: SessionContext) throws {
    guard SessionContext.isIdentifier(name), session.function(named: name) == nil,
      parseUnit(SourceText(name: "", text: "\(name) = 1; \(name)"), options: ParserOptions(.withoutSession))
        .diagnostics.isEmpty
    else { throw KernelError(.name, "`\(name.cut(toBytes: 100))` cannot be the name of a variable") }
    let isReplaceable = replaces && !session.globals.constants.contains(name)
    guard !session.globals.isDefined(name) || isReplaceable, session.shared.value(name) == nil else {
      throw KernelError(.name, "there is a variable `\(name)` already; choose another name")
    }
  }

  private typealias Tables = (loaded: EmbeddedValue, rejects: EmbeddedValue)

  /// - Returns: the tables, and the path that the file has had.
  private func load(for session: SessionContext) throws -> (Tables, path: String) {
    let directory = try SystemProcess.makeTemporaryDirectory(prefix: "weir-import-")
    // The ending tells JSON Lines from JSON.
    let ending = fileName.reversed().prefix { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == ".") }.prefix(20)
    let path = FilePath.join(directory, "file-" + String(ending.reversed()))
    let table = Result { try read(at: path, for: session) }
    try session.site.host.disk.removeTree(directory)
    do { return (try table.get(), path) } catch {
      let failure = ScriptError.list(error)[0]
      let text = namingFile(in: failure.text, insteadOf: path)
      throw ScriptError(failure.kind, text, at: .none, hint: failure.hint, cause: failure.cause)
    }
  }

  private func read(at path: String, for session: SessionContext) throws -> Tables {
    try session.site.host.disk.write(Array(bytes), to: path)
    let reader = SessionFactory(catalog: session.catalog)
      .makeSession(at: session.site, cancellation: session.cancellation)
    reader.zone = session.zone
    let columns: [Vector] = try schemaColumns.map { try StringVector($0.texts) }
    reader.globals.set("filePath", .string(path))
    reader.refusesInvalidBytes = true
    for (name, value) in texts { reader.globals.set(name + "Text", .string(value)) }
    reader.globals.set("columnTypes", .table(try Table(names: schemaColumns.map(\.name), columns: columns)))
    let load: String = call(path: "filePath", texts: texts.map { "\($0.name)=\($0.name)Text" }, rejects: "skipped")
    try reader.run("skipped = \(Self.emptyRejects)\nloaded = \(load)", name: "import")
    return (
      EmbeddedValue(reader.globals.value("loaded") ?? .void), EmbeddedValue(reader.globals.value("skipped") ?? .void)
    )
  }

  /// The parameters are the expressions that stand for these values in the script.
  private func call(path: String, texts: [String], rejects: String) -> String {
    var arguments = [path]
    if isText { arguments += texts }
    if !schema.isEmpty { arguments.append("schema=columnTypes") }
    if isText, let skippedRows { arguments.append("skipRows=\(skippedRows)") }
    if isText { arguments += flags + (skipsBadRows ? ["rejects=\(rejects)"] : []) }
    return "\(loader)(\(arguments.joined(separator: ", ")))"
  }

  private func script(making variable: String) -> String {
    let lists = schemaColumns.map { "[\($0.texts.map(ConsoleCatalog.literal).joined(separator: ", "))] as \($0.name)" }
    let types = schema.isEmpty ? "" : "columnTypes = table(\(lists.joined(separator: ",\n    ")))\n"
    let quoted: [String] = texts.map {
      $0.name + "=" + ($0.value == "\t" ? #""\t""# : ConsoleCatalog.literal($0.value))
    }
    let rejects: String = isText && skipsBadRows ? "\(variable)Rejects = \(Self.emptyRejects)\n" : ""
    let load: String = call(path: ConsoleCatalog.literal(fileName), texts: quoted, rejects: variable + "Rejects")
    return "\(types)\(rejects)\(variable) = \(load)\n"
  }

  /// A message with the user's name of the file.
  private func namingFile(in text: String, insteadOf path: String) -> String {
    text.split(separator: "'", omittingEmptySubsequences: false).map { $0 == path ? fileName : String($0) }
      .joined(separator: "'")
  }
}
