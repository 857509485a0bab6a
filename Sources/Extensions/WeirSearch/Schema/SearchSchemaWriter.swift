import WeirAnalytics
import WeirTables

/// Writes the schema file for `createSearchTable`.
enum SearchSchemaWriter {
  static func text(_ model: TableSnapshot, key: String, texts: [String], analyzer: String) throws -> String {
    if let missing = ([key] + texts).first(where: { !model.names.contains($0) }) {
      throw SearchFailure("the table has no column \(missing.cited)")
    }
    func index(_ name: String, _ kind: SearchIndex.Kind, _ members: [String]) -> JSONValue {
      let fields = JSONValue.array(members.map { .fields(["field_name": .string($0)]) })
      return .fields([
        "name": .string(name), "index_type": .string(kind.rawValue), "index_config": .fields(["index_fields": fields]),
      ])
    }
    var (columns, indexes) = ([JSONValue](), [index(key, .key, [key]), index("summary", .summary, model.names)])
    for (name, column) in zip(model.names, model.columns) {
      let type = try type(of: column, named: name, isText: texts.contains(name))
      let own: JSONValue =
        type == .text
        ? .fields(["analyzer": .string(analyzer)]) : .fields(["multi_value": .bool(column.storage == .array)])
      columns.append(
        JSONValue.fields(["name": .string(name), "type": .string(type.rawValue.uppercased())]).merging(own))
      // The name `summary` is reserved.
      let indexName = name == "summary" ? "summary_" : name
      indexes.append(index(indexName, type == .text ? .text : .attribute, [name]))
      if type == .string, name != key { indexes.append(index(indexName, .string, [name])) }
    }
    if !texts.isEmpty { indexes.append(index("default", .pack, texts)) }
    return JSONValue.fields(["columns": .array(columns), "indexes": .array(indexes)]).indentedText()
  }

  private static func type(of column: Vector, named name: String, isText: Bool) throws -> SearchType {
    if column.type.isLiteral { return isText ? .text : .string }
    guard !isText else { throw SearchFailure("the text column \(name.cited) is \(column.type.name)") }
    switch column.type.category {
    case .integral, .logical, .temporal: return .int64
    case .floating: return column.type == .float ? .float : .double
    default: throw SearchFailure("the column \(name.cited) is \(column.type.name), which a search table cannot hold")
    }
  }
}
