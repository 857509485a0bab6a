import WeirAnalytics
import WeirRuntime
import WeirTables

/// Writes changes of tables as the JSON of TDengine's `tmq_get_json_meta`.
enum TopicMeta {
  private typealias Members = KeyValuePairs<String, String>

  private static func quoted(_ text: String) -> String {
    var writer = JSONWriter()
    writer.string(text)
    return writer.text
  }

  private static func object(_ members: Members...) -> String {
    "{" + members.joined().map { "\"\($0.key)\":\($0.value)" }.joined(separator: ",") + "}"
  }

  private static func list(_ elements: [String]) -> String { "[" + elements.joined(separator: ",") + "]" }

  private static func head(_ type: String, _ kind: String, _ table: String) -> Members {
    ["type": quoted(type), "tableType": quoted(kind), "tableName": quoted(table)]
  }

  private static func declarations(_ columns: [SeriesColumn], keyIndex: Int? = nil) -> String {
    list(
      columns.enumerated().map { index, column in
        object(
          ["name": quoted(column.name), "type": "\(column.type.clientCode)", "isPrimarykey": "\(index == keyIndex)"],
          column.type.form == .text ? ["length": "\(column.type.size)"] : [:])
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
    _ name: String, _ columns: [SeriesColumn], tags: [SeriesColumn]?, hasSecondKey: Bool
  ) -> TopicMessage {
    let json = object(
      head("create", tags == nil ? "normal" : "super", name),
      ["columns": declarations(columns, keyIndex: hasSecondKey ? 1 : nil), "tags": declarations(tags ?? [])])
    return .meta(table: name, json: json)
  }

  private static func creation(_ name: String, tags: [Scalar], of family: SuperTable) -> TopicMessage {
    let values = zip(family.tags, tags).compactMap { tag, value in
      text(value).map { text in
        let json = tag.type.form != .text ? text : quoted(tag.type.kind == .json ? value.letters ?? "" : text)
        return object(["name": quoted(tag.name), "type": "\(tag.type.clientCode)", "value": json])
      }
    }
    let json = object(
      head("create", "child", name),
      ["using": quoted(family.name), "tagNum": "\(family.tags.count)", "tags": list(values), "createList": "[]"])
    return .meta(table: family.name, json: json)
  }

  /// The messages that make a table, or a super table and its children.
  static func creation(of found: SeriesSite.Found) -> [TopicMessage] {
    switch found {
    case .table(let table): [creation(table.name, table.columns, tags: nil, hasSecondKey: table.hasSecondKey)]
    case .family(let family):
      [creation(family.name, family.columns, tags: family.tags, hasSecondKey: family.hasSecondKey)]
        + family.children.map { creation($0.name, tags: $0.tags, of: family) }
    }
  }

  /// The messages of an effect that is about to be applied to a table.
  static func messages(of effect: SeriesEffect, _ found: SeriesSite.Found?) -> [TopicMessage] {
    func children(_ children: [InsertPart.NewChild], of family: SuperTable) -> [TopicMessage] {
      children.filter { !family.database.hasTable($0.name) }.map { creation($0.name, tags: $0.tags, of: family) }
    }
    switch (effect, found) {
    case (.createTable(let path, let columns, let tags, let hasSecondKey), _):
      return [creation(path.name, columns, tags: tags, hasSecondKey: hasSecondKey)]
    case (.createChildren(_, let new), .family(let family)): return children(new, of: family)
    case (.insert(let rows), .family(let family)): return children(rows.newChildren, of: family)
    case (_, let found?): return texts(of: effect, found).map { .meta(table: found.target.name, json: $0) }
    default: return []
    }
  }

  private static func texts(of effect: SeriesEffect, _ found: SeriesSite.Found) -> [String] {
    switch (effect, found) {
    case (.dropTable, .family(let family)): [object(head("drop", "super", family.name))]
    case (.dropTable, .table(let table)):
      [object(["type": quoted("drop"), "tableNameList": list([quoted(table.name)])])]
    case (.alter(_, let change), _): [alteration(change, of: found.target)]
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

  private static func alteration(_ change: SchemaChange, of target: InsertPart.Target) -> String {
    let column = change.column
    let named: Members = ["colName": quoted(column.name)]
    let typed: Members = ["colType": "\(column.type.clientCode)"]
    let length: Members = column.type.form == .text ? ["colLength": "\(column.type.size)"] : [:]
    let start = head("alter", target.tags.isEmpty ? "normal" : "super", target.name)
    switch change.operation {
    case .add: return object(start, ["alterType": change.isTag ? "1" : "5"], named, typed, length)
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
  func metaMessages(of effect: SeriesEffect) -> [(log: TopicLog, messages: [TopicMessage])] {
    guard topicLogs.logs.contains(where: \.scope.hasMeta) else { return [] }
    let path: SeriesPath
    switch effect {
    case .createTable(let own, _, _, _), .createChildren(let own, _), .dropTable(let own), .alter(let own, _),
      .setTags(let own, _), .delete(let own, _):
      path = own
    case .insert(let rows): path = rows.path
    default: return []
    }
    let table = found(path)
    let owner = table?.target.name ?? path.name
    let logs = openLogs(of: path.database).filter { $0.scope.hasMeta && ["", owner].contains($0.scope.table) }
    let messages = logs.isEmpty ? [] : TopicMeta.messages(of: effect, table)
    return logs.map { ($0, messages) }
  }
}
