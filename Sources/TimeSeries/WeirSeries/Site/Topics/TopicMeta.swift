import WeirAnalytics
import WeirRuntime
import WeirTables

/// Writes changes of tables as the JSON of TDengine's `tmq_get_json_meta`.
enum TopicMeta {
  private typealias Members = KeyValuePairs<String, String>

  /// The options that the effects of one statement set. A virtual table gets its sources after its columns.
  struct Context {
    private var options: [String: TableOptions] = [:]
    /// Whether the statement changes nothing but options.
    fileprivate let setsOnlyOptions: Bool

    init(_ effects: [SeriesEffect]) {
      setsOnlyOptions = effects.allSatisfy(\.setsOptions)
      for case .setOptions(let path, let own) in effects { options[path.description] = own }
    }

    fileprivate subscript(path: SeriesPath) -> TableOptions { options[path.description] ?? TableOptions() }
  }

  private static func quoted(_ text: String) -> String { JSONDisplay.string(text) }

  private static func object(_ members: Members...) -> String {
    "{" + members.joined().map { "\"\($0.key)\":\($0.value)" }.joined(separator: ",") + "}"
  }

  private static func list(_ elements: [String]) -> String { "[" + elements.joined(separator: ",") + "]" }

  private static func head(_ type: String, _ kind: String, _ table: String) -> Members {
    ["type": quoted(type), "tableType": quoted(kind), "tableName": quoted(table)]
  }

  /// - Parameter tableKey: `create` and `alter` have different names for the member with the table.
  private static func members(of source: ColumnPath, tableKey: String = "refTableName") -> Members {
    ["refDbName": quoted(source.database), tableKey: quoted(source.table), "refColName": quoted(source.column)]
  }

  private static func declarations(
    _ columns: [SeriesColumn], keyIndex: Int? = nil, sources: [String: ColumnPath] = [:]
  ) -> String {
    list(
      columns.enumerated().map { index, column in
        object(
          ["name": quoted(column.name), "type": "\(column.type.clientCode)", "isPrimarykey": "\(index == keyIndex)"],
          column.type.form == .text ? ["length": "\(column.type.size)"] : [:],
          sources[column.name].map { ["ref": object(members(of: $0))] } ?? [:])
      })
  }

  /// Strings have quotes of their own.
  private static func text(_ value: Scalar) -> String? {
    switch value {
    case .null: nil
    case .integer(let number): String(number)
    case .real(let number): NumberText.shortest(number)
    case .decimal(let number): number.text
    case .text(let text): "\"\(text)\""
    }
  }

  private static func creation(
    _ name: String, _ columns: [SeriesColumn], tags: [SeriesColumn]?, hasSecondKey: Bool, _ options: TableOptions
  ) -> TopicMessage {
    let columns = declarations(columns, keyIndex: hasSecondKey ? 1 : nil, sources: options.columnSources)
    let json = object(
      head("create", tags == nil ? "normal" : "super", name),
      options.isVirtual ? ["isVirtual": "true"] : [:], ["columns": columns, "tags": declarations(tags ?? [])])
    return .meta(table: name, json: json)
  }

  private static func creation(
    _ name: String, tags: [Scalar], of family: SuperTable, _ options: TableOptions
  ) -> TopicMessage {
    let values = zip(family.tags, tags).compactMap { tag, value in
      text(value).map { text in
        let json = tag.type.form != .text ? text : quoted(tag.type.kind == .json ? value.letters ?? "" : text)
        return object(["name": quoted(tag.name), "type": "\(tag.type.clientCode)", "value": json])
      }
    }
    let sources = family.columns.compactMap { column in
      options.columnSources[column.name].map { object(["colName": quoted(column.name)], members(of: $0)) }
    }
    let json = object(
      head("create", "child", name), options.isVirtual ? ["isVirtual": "true", "refs": list(sources)] : [:],
      ["using": quoted(family.name), "tagNum": "\(family.tags.count)", "tags": list(values), "createList": "[]"])
    return .meta(table: family.name, json: json)
  }

  /// The messages that make a table, or a super table and its children.
  static func creation(of found: SeriesSite.Found) -> [TopicMessage] {
    switch found {
    case .table(let table):
      [creation(table.name, table.columns, tags: nil, hasSecondKey: table.hasSecondKey, table.options)]
    case .family(let family):
      [creation(family.name, family.columns, tags: family.tags, hasSecondKey: family.hasSecondKey, family.options)]
        + family.children.map { creation($0.name, tags: $0.tags, of: family, $0.options) }
    }
  }

  /// The messages of an effect that is about to be applied to a table.
  static func messages(of effect: SeriesEffect, _ found: SeriesSite.Found?, _ context: Context) -> [TopicMessage] {
    func children(_ children: [InsertPart.NewChild], of family: SuperTable) -> [TopicMessage] {
      children.filter { !family.database.hasTable($0.name) }.map {
        creation($0.name, tags: $0.tags, of: family, context[SeriesPath(family.database.name, $0.name)])
      }
    }
    switch (effect, found) {
    case (.createTable(let path, let columns, let tags, let hasSecondKey), _):
      return [creation(path.name, columns, tags: tags, hasSecondKey: hasSecondKey, context[path])]
    case (.createChildren(_, let new), .family(let family)): return children(new, of: family)
    case (.insert(let rows), .family(let family)): return children(rows.newChildren, of: family)
    case (_, let found?): return texts(of: effect, found, context).map { .meta(table: found.target.name, json: $0) }
    default: return []
    }
  }

  private static func texts(of effect: SeriesEffect, _ found: SeriesSite.Found, _ context: Context) -> [String] {
    switch (effect, found) {
    case (.dropTable, .family(let family)): [object(head("drop", "super", family.name))]
    case (.dropTable, .table(let table)):
      [object(["type": quoted("drop"), "tableNameList": list([quoted(table.name)])])]
    case (.alter(let path, let change), _):
      [alteration(change, of: found.target, source: context[path].columnSources[change.column.name])]
    case (.setOptions(_, let new), .table(let table)) where context.setsOnlyOptions:
      table.columns.map(\.name).filter { table.options.columnSources[$0] != new.columnSources[$0] }.map { name in
        let source = new.columnSources[name].map { members(of: $0, tableKey: "refTbName") }
        return object(
          head("alter", table.family == nil ? "normal" : "child", table.name),
          ["alterType": source == nil ? "17" : "16", "colName": quoted(name)], source ?? [:])
      }
    case (.setTags(_, let values), .table(let table)):
      zip(table.tagColumns, zip(table.tags, values)).filter { $1.0 != $1.1 }.map { tag, values in
        object(
          head("alter", "child", table.name), ["alterType": "4", "colName": quoted(tag.name)],
          text(values.1).map { ["colValue": quoted($0)] } ?? [:], ["colValueNull": "\(values.1.isNull)"])
      }
    case (.delete(_, let ranges), _):
      ranges.map { range in
        let unit = found.database.precision.stored(Int64(1))
        let (table, time) = (found.target.table(range.table)?.name ?? "", found.target.columns[0].name)
        let bounds = "`\(time)` >= \(range.first.time / unit) and `\(time)` <= \(range.last.time / unit)"
        return object(["type": quoted("delete"), "sql": quoted("delete from `\(table)` where \(bounds)")])
      }
    default: []
    }
  }

  private static func alteration(_ change: SchemaChange, of target: InsertPart.Target, source: ColumnPath?) -> String {
    let column = change.column
    let named: Members = ["colName": quoted(column.name)]
    let typed: Members = ["colType": "\(column.type.clientCode)"]
    let length: Members = column.type.form == .text ? ["colLength": "\(column.type.size)"] : [:]
    let start = head("alter", target.tags.isEmpty ? "normal" : "super", target.name)
    switch change.operation {
    case .add:
      guard let source else { return object(start, ["alterType": change.isTag ? "1" : "5"], named, typed, length) }
      return object(start, ["alterType": "18"], named, typed, length, members(of: source, tableKey: "refTbName"))
    case .drop: return object(start, ["alterType": change.isTag ? "2" : "6"], named)
    case .changeType: return object(start, ["alterType": change.isTag ? "8" : "7"], named, typed, length)
    case .rename:
      let old = (change.isTag ? target.tags : target.columns)[change.index].name
      let names: Members = ["colName": quoted(old), "colNewName": quoted(column.name)]
      return object(start, ["alterType": change.isTag ? "3" : "10"], names)
    }
  }
}

extension SeriesSite {
  /// The messages for topics `with meta`, computed before an effect is applied.
  func metaMessages(
    of effect: SeriesEffect, _ context: TopicMeta.Context
  ) -> [(log: TopicLog, messages: [TopicMessage])] {
    let path: SeriesPath
    switch effect {
    case .createTable(let own, _, _, _), .createChildren(let own, _), .dropTable(let own), .alter(let own, _),
      .setTags(let own, _), .setOptions(let own, _), .delete(let own, _):
      path = own
    case .insert(let rows): path = rows.path
    default: return []
    }
    let table = found(path)
    let owner = table?.target.name ?? path.name
    let logs = openLogs(of: path.database).filter { $0.scope.hasMeta && ["", owner].contains($0.scope.table) }
    let messages = logs.isEmpty ? [] : TopicMeta.messages(of: effect, table, context)
    return logs.map { ($0, messages) }
  }
}
