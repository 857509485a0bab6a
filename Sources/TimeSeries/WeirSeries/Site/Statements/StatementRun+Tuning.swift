import WeirRuntime
import WeirSyntax
import WeirTables

// Statements that tune TDengine's storage. Weir checks them, and chooses indices and encodings itself.
extension StatementRun {
  /// `create index i on s (g)`. Tags are found without an index.
  func checkIndex(on name: QualifiedName, _ tag: Identifier) throws {
    let found: SeriesSite.Found
    do { found = try site.tableOrFamily(name, in: session, for: .describe) } catch {
      throw ScriptError(error, at: name.span)
    }
    switch found {
    case .table(let table): _ = try place(tag, in: table.columns + table.tagColumns)
    case .family(let family): _ = try place(tag, in: family.columns + family.tags)
    }
  }

  /// `alter table t modify column c encode 'e' compress 'c' level 'l'`
  /// - Throws: `.value` for a setting that TDengine does not have for the type of the column.
  func checkCompression(_ options: [Argument], of name: Identifier, in found: SeriesSite.Found) throws {
    try site.require(.alter, to: found.secured)
    guard !found.isVirtual else { throw KernelError.virtualTable(found.name, "stores no rows") }
    if case .table(let table) = found, table.family != nil {
      throw KernelError(
        .unsupported, "a child table has the columns of its super table, so alter the super table", rule: .alteration)
    }
    let columns = found.altered.columns
    let type = columns[try place(name, in: columns)].type
    for option in options {
      guard let word = option.keyword, let value = option.value, case .constant(.string(let literal)) = value.kind
      else { throw ScriptError(.value, "a setting of the compression is one string", at: name.span) }
      let known = Self.settings(of: word.text.lowercased(), for: type)
      guard known.contains(literal.text.lowercased()) else {
        throw ScriptError(
          .value, "`\(word.text)` of a column of the type \(type.name) is one of \(known.joined(separator: ", "))",
          at: value.span)
      }
    }
    site.site.notifyOnce(["`encode`, `compress` and `level` change nothing: Weir chooses the compression of a column"])
  }

  /// The values of `encode`, `compress` or `level` that TDengine takes for a type.
  private static func settings(of option: String, for type: DataType) -> [String] {
    if option == "level" { return ["high", "medium", "low", "h", "m", "l"] }
    if option == "compress" {
      return ["lz4", "zlib", "zstd", "xz"] + (type.form == .real ? ["tsz"] : []) + ["disabled"]
    }
    let encodings: [String] =
      switch type.kind {
      case .integer(let bytes, _): bytes == 8 ? ["simple8b", "delta-i"] : ["simple8b"]
      case .timestamp: ["delta-i"]
      case .float, .double: ["delta-d", "bss"]
      case .bool: ["bit-packing"]
      default: []
      }
    return encodings + ["disabled"]
  }
}
