import WeirHost
import WeirRuntime
import WeirTables

/// `elasticsearchwriter`: writes each line as a document of the search table that `index` names.
///
/// The search module is no import of this one, so the writer uses it as a script does, through its built-ins.
final class SearchTableWriter: JobWriter {
  private let session: SessionContext
  private let parameters: JobNode
  private let name: String
  /// The name and the Elasticsearch type of each value of a line.
  private let fields: [(name: String, type: String)]
  /// The positions of the values that make the key. Without any, each line gets a random key.
  private let keyFields: [Int]
  private let keyDelimiter: [UInt8]
  private let truncates: Bool
  private var table: (any SegmentedTable)?
  /// For each column of the table the position of its value in a line; nil for a column without one.
  private var sources: [Int?] = []
  private var keyColumn: Int?
  /// For each column of the table the number of lines without its value; nil unless the lines give it numbers.
  private var missingCounts: [Int?] = []
  private var batch: [StringVector] = []
  private var keyPrefix = ""
  private var lineCount = 0
  private let formatter = ValueFormatter()
  private(set) var warnings: [DataxError] = []

  static let keys = """
    index column cleanup truncate primaryKeyInfo actionType endpoint accessId accessKey username password datasource
    type indexType settings discovery discoveryFilter batchSize trySize tryInterval timeout masterTimeout compression
    compress multiThread esVersion dynamic dstDynamic urlParams splitter ignoreWriteError ignoreParseError
    """
  private static let keyName = "_id"
  private static let batchLinesMax = 1 << 15
  private static let integerTypes = ["long", "integer", "short", "byte"]
  private static let floatingTypes = ["double", "float"]

  /// - Throws: `Unsupported` when no search cluster runs, or for another action than `index`.
  init(_ all: JobNode, _ lines: ChangeLines, in session: SessionContext) throws {
    (self.session, parameters) = (session, all)
    // Names of indexes often have signs that those of search tables cannot have.
    name = String(try all["index"].requiredText().map { $0 == "-" || $0 == "." ? "_" : $0 })
    guard try all["actionType"].text()?.lowercased() ?? "index" == "index" else {
      throw all["actionType"].error(.unsupported, "the only actionType is `index`")
    }
    let columns = try all["column"].required().list()
    let fields = try columns.map {
      (name: try $0["name"].requiredText(), type: try $0["type"].requiredText().lowercased())
    }
    self.fields = fields
    let keyInfo = all["primaryKeyInfo"]
    if !keyInfo.isEmpty { _ = try keyInfo.object() }
    let named = try keyInfo["column"].list().map { node in
      guard let position = try fields.firstIndex(where: { try $0.name == node.text() }) else {
        throw node.error(.badParameter, "`column` has no such name")
      }
      return position
    }
    keyFields = named.isEmpty ? fields.indices.filter { fields[$0].type == "id" } : named
    keyDelimiter = Array((try keyInfo["fieldDelimiter"].verbatim() ?? "").utf8)
    truncates = try all["cleanup"].or(all["truncate"]).flag() ?? false
    warnings = columns.flatMap { $0.unknownKeys(of: "elasticsearchwriter", known: "name type") }
    warnings += keyInfo.unknownKeys(of: "elasticsearchwriter", known: "type column fieldDelimiter")
    let exists: Bool
    do { exists = try call("existsSearchTable").isTrue } catch let error as KernelError where error.kind == .runtime {
      throw all.error(.unsupported, "elasticsearchwriter needs a search cluster (\(error.text))")
    }
    guard fields.count == lines.types.count else {
      throw all["column"].error(.columnCount, "a line has \(lines.types.count) values, for \(fields.count) columns")
    }
    if exists { try use(try call("loadSearchTable")) }
  }

  private func call(_ function: String, _ others: [EmbeddedValue] = []) throws -> Cell {
    guard let builtin = session.catalog.function(function) else {
      throw KernelError(.runtime, "there is no \(function)")
    }
    let slab = ArgumentSlab(count: others.count + 1)
    slab[0] = .string(name)
    for (index, value) in others.enumerated() { slab[index + 1] = value.cell.copy() }
    return try session.callFromOutside(builtin, slab.cells, count: slab.count)
  }

  private func use(_ value: borrowing Cell) throws {
    table = value.segmentedTable
    let shape: TableSnapshot? = try table?.columnShape()
    let names = shape?.names ?? []
    sources = names.map { column in fields.firstIndex { $0.name == column } }
    missingCounts = zip(sources, shape?.columns ?? []).map { $0 != nil && $1.type.isNumeric ? 0 : nil }
    keyColumn = names.firstIndex(of: Self.keyName)
    if let missing = fields.first(where: { !names.contains($0.name) && (keyColumn == nil || $0.type != "id") }) {
      throw parameters["column"].error(.badParameter, "the search table `\(name)` has no column `\(missing.name)`")
    }
    batch = try names.map { _ in try StringVector([]) }
  }

  func begin() throws {
    var random = session.host.entropy.makeRandom(for: "document keys")
    keyPrefix = String(random.next() ^ UInt64(bitPattern: session.host.clock.wallNanoseconds()), radix: 36) + "-"
    guard let table else { return try makeTable() }
    if truncates { try table.update(.delete, choosing: { $0.all }) { _ in [] } }
  }

  private func makeTable() throws {
    let stored = [(name: Self.keyName, type: "keyword")] + fields.filter { $0.name != Self.keyName }
    let columns = try stored.map {
      try Vector.empty(
        Self.integerTypes.contains($0.type) ? .long : Self.floatingTypes.contains($0.type) ? .double : .string)
    }
    let texts = try StringVector(stored.filter { $0.type == "text" || $0.type == "string" }.map(\.name))
    try use(
      try call(
        "createSearchTable",
        [
          EmbeddedValue(.table(try Table(names: stored.map(\.name), columns: columns))),
          EmbeddedValue(.string(Self.keyName)), EmbeddedValue(.vector(texts)), EmbeddedValue(.long(1)),
          EmbeddedValue(.string("singlews_analyzer")),
        ]))
  }

  func add(_ line: ChangeLine) throws {
    for (column, source) in sources.enumerated() {
      let bytes = column == keyColumn ? key(of: line) : source.map { self.bytes(of: line[$0]) } ?? []
      if bytes.isEmpty { missingCounts[column]? += 1 }
      try bytes.withUnsafeBufferPointer { try ColumnValue.text($0).append(to: batch[column]) }
    }
    lineCount += 1
    if lineCount % Self.batchLinesMax == 0 { try finish() }
  }

  var lineWarnings: [DataxError] {
    zip(sources, missingCounts).compactMap { source, count -> DataxError? in
      guard let source, let count, count > 0 else { return nil }
      return parameters["column"].error(
        .missingNumbers,
        "\(count) of \(lineCount) lines lack `\(fields[source].name)`; a search table has no nulls, "
          + "so their documents get the column's `default_value`, or 0")
    }
  }

  private func bytes(of value: ColumnValue) -> [UInt8] { formatter.bytes(of: value).map { Array($0) } ?? [] }

  private func key(of line: ChangeLine) -> [UInt8] {
    guard !keyFields.isEmpty else { return Array((keyPrefix + String(lineCount)).utf8) }
    return Array(keyFields.map { bytes(of: line[$0]) }.joined(separator: keyDelimiter))
  }

  func finish() throws {
    guard let table, batch.first?.isEmpty == false else { return }
    // Elasticsearch indexes a document that lacks a field, and a job has no `nullFill`.
    _ = try Loss.tolerating { try table.append(batch) }
    batch = try batch.map { _ in try StringVector([]) }
  }
}
