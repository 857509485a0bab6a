import WeirAnalytics
import WeirHost

/// Reads a schema file, and collects all its faults.
struct SearchSchemaReader {
  private let analyzers: JSONValue
  private let disk: (any Disk)?
  private var warnings: [String] = []
  private var loadedAnalyzers: [String: SearchAnalyzer] = [:]
  private var columns: [SearchColumn] = []
  private var indexes: [SearchIndex] = []
  /// Columns that were refused; an index over one of them is no further fault.
  private var refusedNames: Set<String> = []
  private var rawNames: Set<String> = []
  private var faults: [String] = []

  private static let columnsMax = 4096
  private static let packColumnsMax = 32

  /// - Parameters:
  ///   - analyzers: the text of `analyzer.json`.
  ///   - disk: has the dictionaries of analyzers. Without it the schema describes documents, and cannot index them.
  static func schema(
    _ text: String, path: String, analyzers: String = "{}", on disk: (any Disk)?
  ) throws -> SearchSchema {
    var reader = SearchSchemaReader(analyzers: try .parsed(analyzers, path: "analyzer.json"), disk: disk)
    let root = try JSONValue.parsed(text, path: path)
    guard let columns = root.member("columns")?.elements, let indexes = root.member("indexes")?.elements else {
      throw SearchFailure("'\(path)': a schema needs the lists `columns` and `indexes`, with a PRIMARY_KEY64 index")
    }
    guard columns.count <= columnsMax, indexes.count <= 4 * columnsMax else {
      throw SearchFailure("'\(path)': a schema has at most \(columnsMax) columns and \(4 * columnsMax) indexes")
    }
    for (number, column) in columns.enumerated() { reader.add("column", column, number) { try $0.addColumn($1, $2) } }
    reader.findOriginals()
    for (number, index) in indexes.enumerated() { reader.add("index", index, number) { try $0.addIndex($1, $2) } }
    let key = reader.indexes.first { $0.kind == .key }
    if !indexes.contains(where: { $0.setting("index_type")?.text?.uppercased().hasPrefix("PRIMARY_KEY") == true }) {
      reader.faults.append("the schema needs an index of type PRIMARY_KEY64")
    }
    guard let key, reader.faults.isEmpty else { throw SearchFailure(lines: reader.faults.map { "'\(path)': \($0)" }) }
    let warnings = root.ignoredSettings(known: "columns indexes comment table_name") + reader.warnings
    return SearchSchema(
      columns: reader.columns, indexes: reader.indexes, keyColumn: key.columns[0],
      warnings: warnings.map { "warning: '\(path)': \($0)" })
  }

  private mutating func findOriginals() {
    for (number, column) in columns.enumerated()
    where column.name.hasPrefix(SearchColumn.copyPrefix) && rawNames.contains(column.name) {
      columns[number].original = columns.firstIndex { SearchColumn.copyPrefix + $0.name == column.name }
    }
  }

  private mutating func analyzer(named name: String) throws -> SearchAnalyzer {
    if let known = loadedAnalyzers[name] { return known }
    let analyzer =
      try disk.map { try SearchAnalyzer(named: name, in: analyzers, on: $0) } ?? SearchAnalyzer(unloaded: name)
    warnings += analyzer.warnings.map { "the analyzer \(name.cited): \($0)" }
    loadedAnalyzers[name] = analyzer
    return analyzer
  }

  private mutating func add(
    _ kind: String, _ entry: JSONValue, _ number: Int, _ read: (inout Self, String, JSONValue) throws -> Void
  ) {
    guard let name = entry.member("name")?.text, !name.isEmpty else {
      return faults.append("\(kind) number \(number + 1) has no `name`")
    }
    do { try read(&self, name, entry) } catch {
      faults.append("\(kind) \(name.cited): \(error)")
      if kind == "column" { refusedNames.insert(name) }
    }
  }

  private func flag(_ key: String, of entry: JSONValue) throws -> Bool? {
    guard let value = entry.setting(key) else { return nil }
    guard let flag = value.scalarText.flatMap({ Bool($0) }) else { throw SearchFailure("`\(key)` is true or false") }
    return flag
  }

  private mutating func addColumn(_ name: String, _ entry: JSONValue) throws {
    guard !columns.contains(where: { $0.name == name }) else { throw SearchFailure("the name occurs twice") }
    let written = entry.member("type")?.text ?? ""
    if written.uppercased() == "RAW" { rawNames.insert(name) }
    guard let type = rawNames.contains(name) ? .string : SearchType(rawValue: written.lowercased()), type != .bool
    else {
      throw SearchFailure("unknown type \(written.cited)")
    }
    var column = SearchColumn(name: name, type: type, isList: try flag("multi_value", of: entry) ?? false)
    column.separator = Array((entry.setting("separator")?.text ?? "").utf8)
    column.isUpdatable = try flag("updatable", of: entry) ?? column.valueType.isNumber
    column.defaultValue = Array((entry.setting("default_value")?.scalarText ?? "").utf8)
    if type == .text {
      guard !column.isList else { throw SearchFailure("a TEXT column cannot have `multi_value`") }
      let analyzer = entry.setting("analyzer")?.text ?? ""
      column.analyzer = try self.analyzer(named: analyzer.isEmpty ? "simple_analyzer" : analyzer)
    }
    if column.valueType.isNumber, column.defaultValue.isEmpty { column.defaultValue = [UInt8(ascii: "0")] }
    if let fault = column.defaultValue.withUnsafeBufferPointer({ column.fault(in: $0) }) {
      throw SearchFailure("`default_value`: \(fault)")
    }
    let known = "name type multi_value separator updatable default_value analyzer comment primary_key"
    warnings += entry.ignoredSettings(known: known).map { "column \(name.cited): \($0)" }
    columns.append(column)
  }

  private mutating func addIndex(_ name: String, _ entry: JSONValue) throws {
    let written = entry.setting("index_type")?.text ?? ""
    // Each table keeps its documents, which is all that a SOURCE index asks for.
    if written.uppercased() == "SOURCE" { return }
    // Keys are compared as they are, so the width of their hash does not matter.
    guard let kind = written.uppercased() == "PRIMARY_KEY128" ? .key : SearchIndex.Kind(rawValue: written.uppercased())
    else {
      throw SearchFailure("unknown index_type \(written.cited)")
    }
    let fields = entry.setting("index_config")?.setting("index_fields")?.elements ?? []
    let names = fields.map { $0.setting("field_name")?.text ?? "" }
    guard refusedNames.isDisjoint(with: names) else { return }
    let members = try names.map { field in
      guard let column = columns.firstIndex(where: { $0.name == field }) else {
        throw SearchFailure("the column \(field.cited) does not exist")
      }
      return column
    }
    warnings += Self.ignoredSettings(ofIndex: entry).map { "index \(name.cited): \($0)" }
    guard kind != .vector else { return try addVectorIndex(name, entry, members) }
    let index = SearchIndex(name: name, kind: kind, columns: members)
    try checkName(of: index)
    try checkColumns(of: index)
    for column in members {
      columns[column].hasIndex = true
      if kind == .attribute { columns[column].hasAttribute = true }
    }
    indexes.append(index)
  }

  private static func ignoredSettings(ofIndex entry: JSONValue) -> [String] {
    let configuration = entry.setting("index_config") ?? .null
    // Havenask's `bm25_score` and `tfidf_score` do not read `boost`. The other keys choose how data are stored.
    let storage = """
      indexer parameters compress compress_type format_version_id pk_storage_type pk_hash_type is_pk_sorted
      has_primary_key_attribute high_frequency_dictionary high_frequency_adaptive_dictionary file_compressor
      high_frequency_term_posting_type has_dict_inline_compress has_shortlist_vbyte_compress use_hash_typed_dictionary
      term_payload_flag doc_payload_flag position_payload_flag has_section_attribute
      """
    return entry.ignoredSettings(known: "name index_type index_config comment")
      + configuration.ignoredSettings(known: "index_fields index_params compress_type")
      + (configuration.setting("index_params")?.ignoredSettings(known: storage, includesFalse: true) ?? [])
      + (configuration.setting("index_fields")?.elements ?? []).flatMap {
        $0.ignoredSettings(known: "field_name boost")
      }
  }

  /// - Parameter members: the key, perhaps a category, and the vector.
  private mutating func addVectorIndex(_ name: String, _ entry: JSONValue, _ members: [Int]) throws {
    guard (2...3).contains(members.count), let column = members.last, columns[column].type != .text else {
      throw SearchFailure("the type ANN needs the key, perhaps a category, and the vector in `index_fields`")
    }
    let written = entry.setting("index_config")?.setting("index_params") ?? .null
    let nested = written.member("parameters")
    let parameters = try nested?.text.map { try JSONValue.parsed($0, path: "parameters") } ?? nested ?? written
    let index = SearchIndex(
      name: name, kind: .vector, columns: Array(members.dropFirst().dropLast()),
      vector: try SearchVectorIndex(column: column, parameters))
    try checkName(of: index)
    warnings += parameters.ignoredSettings(known: SearchVectorIndex.keys).map { "index \(name.cited): \($0)" }
    indexes.append(index)
  }

  private func checkName(of index: SearchIndex) throws {
    let (kind, others) = (index.kind, indexes.filter { $0.kind == index.kind })
    if let other = others.first, kind == .key || kind == .summary {
      throw SearchFailure("a table has only one \(kind.rawValue) index, and \(other.name.cited) is one")
    }
    if others.contains(where: { $0.name == index.name }) {
      throw SearchFailure("the name occurs twice for the type \(kind.rawValue)")
    }
    if index.name == "summary", kind != .summary { throw SearchFailure("the name is reserved for the type SUMMARY") }
  }

  private func checkColumns(of index: SearchIndex) throws {
    let (kind, members) = (index.kind, index.columns.map { columns[$0] })
    let countMax = kind == .summary ? Self.columnsMax : kind == .pack ? Self.packColumnsMax : 1
    guard (1...countMax).contains(members.count), Set(index.columns).count == members.count else {
      let wanted = countMax == 1 ? "one column" : "1 to \(countMax) different columns"
      throw SearchFailure("the type \(kind.rawValue) needs \(wanted) in `index_config.index_fields`")
    }
    for column in members {
      let (fits, wanted) =
        switch kind {
        case .summary, .vector: (true, "")
        case .key: (!column.isList && (column.type.isInteger || column.type == .string), "a single integer or STRING")
        case .attribute: (column.type != .text, "another type than TEXT")
        case .string: (column.type == .string || column.type.isInteger, "STRING or integers")
        case .number: (column.type.isInteger, "integers")
        case .range: (column.valueType.isInteger, "single integers")
        case .text, .pack: (column.type == .text, "TEXT")
        }
      guard fits else {
        let found = (column.isList ? "a list of " : "") + column.type.rawValue.uppercased()
        throw SearchFailure("\(kind.rawValue) needs \(wanted), and the column \(column.name.cited) is \(found)")
      }
      if kind == .pack, column.analyzer?.name != members[0].analyzer?.name {
        throw SearchFailure("PACK needs one analyzer, and \(members[0].name.cited) and \(column.name.cited) differ")
      }
    }
  }
}
