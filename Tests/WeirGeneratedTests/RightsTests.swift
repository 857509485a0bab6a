import Glibc
import Testing
import Weir
import WeirHost
import WeirRuntime

/// A user without a grant calls every built-in and statement with a table, and so does a guest. Nothing changes, and no
/// row is seen.
///
/// Arguments are chosen by the names of the parameters, so a new built-in is covered without an entry here.
@Suite struct RightsTests {
  /// One kind of table, as the arguments of calls name it.
  struct Target: Sendable, CustomTestStringConvertible {
    let testDescription: String
    /// An expression for the table as a value.
    let value: String
    /// The table in statements.
    let source: String
    let database: String
    let table: String
    /// The functions that must have reached the gate. Otherwise the generated arguments would prove nothing.
    let refused: [String]
  }

  static let targets = [
    Target(
      testDescription: "partitioned", value: "stored", source: "stored", database: "dfs://pay", table: "staff",
      refused: [
        "addColumn", "addValuePartitions", "append!", "backupDB", "createPartitionedTable", "dropColumns!",
        "dropDatabase", "dropPartition", "dropTable", "loadBackup", "loadTextEx", "rename!", "renameTable",
        "replaceColumn!", "restore", "restoreDB", "savePartition", "saveTable", "setColumnComment",
        "setRetentionPolicy", "size", "summary", "tableInsert", "truncate", "upsert!",
      ]),
    Target(
      testDescription: "time-series", value: "series", source: "plant.staff", database: "plant", table: "plant.staff",
      refused: ["append!", "seriesTable", "size", "tableInsert", "toStdJson"]),
    Target(
      testDescription: "wide", value: "wide", source: "wide", database: "shop", table: "staff",
      refused: ["deleteRow", "dropWideTable", "putRow", "setChangelogHours", "size", "updateRow"]),
    Target(
      testDescription: "shared", value: "published", source: "published", database: "", table: "published",
      refused: ["append!", "dropStreamTable", "share", "size", "subscribeTable", "sum"]),
    Target(
      testDescription: "search", value: "indexed", source: "indexed", database: "", table: "people",
      refused: ["append!", "loadSearchTable", "size", "tableInsert"]),
    // The session has put this shared table into a dictionary before the `deny`.
    Target(
      testDescription: "held", value: "holder.t", source: "held", database: "", table: "listed",
      refused: ["append!", "size", "sum", "toStdJson"]),
  ]

  /// Every table has this value, and no output for the user may have it.
  private static let secret = "7391001"

  private static let setUp = """
    rows = table(2024.01.01T00:00:00.000 + 0 1 as ts, 1 2 as id, \(secret) \(secret) as wage)
    handle = database("dfs://pay", VALUE, 1 2)
    stored = handle.createPartitionedTable(rows, `staff, `id).append!(rows)
    copied = backupDB("copies", "dfs://pay")
    create database plant;
    create table plant.staff (ts timestamp, id int, wage int);
    series = seriesTable("plant.staff").append!(rows)
    wide = createWideTable("shop", "staff", "id", LONG, logHours=1)
    putRow(wide, 1, {wage: \(secret)})
    share streamTable(rows) as published
    started = hape("start havenask")
    indexed = createSearchTable("people", (select id, wage from rows), `id).append!(select id, wage from rows)
    held = select * from rows
    share held as listed
    holder = {t: held}
    create database own;
    rows = table(2024.01.01T00:00:00.000 + 0 5 as ts, 1 2 as id, 0 0 as wage)
    saveText(rows, "rows.csv")
    createUser("ann", "secret1")
    grant all on own.* to ann;
    deny("ann", TABLE_READ, ["published", "listed"])
    go

    """

  /// One line with the rows and definitions of all tables.
  private static let state = """
    parts = [
      (select * from loadTable("dfs://pay", `staff)), schema(stored), schema(handle), getTables(handle),
      (select * from plant.staff), (select table_name from information_schema.ins_tables where db_name = "plant"),
      (select col_name from information_schema.ins_columns where db_name = "plant"),
      (select * from loadWideTable("shop", "staff")), (select * from published), getClusterDFSDatabases(),
      (select * from indexed order by id), (select * from listed), getAllCatalogs()]
    print("state " + concat(each(toStdJson, parts), " "))

    """

  /// Functions that end the script or its login, wait, or connect to a server.
  private static let skipped: Set = [
    "exit", "login", "logout", "sleep", "xdb", "hape", "mqtt::connect", "mqtt::subscribe", "httpClient::httpGet",
    "httpClient::httpPost", "httpClient::httpPut", "httpClient::httpDelete", "httpClient::sendEmail",
    "mysql::connect", "odbc::connect", "odbc::query", "odbc::execute", "odbc::append", "kafka::producer",
    "kafka::consumer", "kafka::getMetadata",
  ]

  @Test(arguments: targets)
  func aUserWithoutAGrantChangesAndSeesNothing(_ target: Target) throws {
    let builtins = LanguageCatalog.declarations.filter { !Self.skipped.contains($0.name) }
    let calls = builtins.flatMap { builtin in Self.calls(of: builtin, target).map { (builtin.name, $0) } }
    let statements = Self.statements(target)
    let ofUser: [(String, String)] = calls + statements.map { ($0, $0) }
    let expected = Set(target.refused + statements)
    // A guest passes the same gate, so it repeats only the calls that reach it.
    let ofGuest = ofUser.filter { expected.contains($0.0) }
    var attempts = (ofUser + ofGuest).map {
      "print(\"next\")\ntry { runScript('\($0.1)') } catch (ex) { print(ex[1]) }\n"
    }
    attempts[ofUser.count] = "logout()\n" + attempts[ofUser.count]
    let script =
      Self.setUp + Self.state + "login(\"ann\", \"secret1\")\n" + attempts.joined()
      + "print(\"next\")\nlogin(\"admin\", \"123456\")\n" + Self.state
    let directory = "/tmp/weir-rights-\(getpid())-\(target.testDescription)"
    defer { try? LocalDisk().removeTree(directory) }
    let (lines, ending) = try ScriptProcess(directory: directory).run(script, fill: 0x55)
    let parts = lines.split(omittingEmptySubsequences: false) { $0.hasPrefix("{\"print\":\"next\"") }
    try #require(ending == .exited(0) && parts.count == attempts.count + 2, "\(lines.suffix(5))")

    let before = try #require(parts[0].last)
    #expect(before.contains(Self.secret))
    #expect(parts[parts.count - 1].last == before)
    for (tried, outputs) in [(ofUser, parts.dropFirst()), (ofGuest, parts.dropFirst(1 + ofUser.count))] {
      var refused: Set<String> = []
      for ((name, text), output) in zip(tried, outputs) {
        #expect(!output.contains { $0.contains(Self.secret) }, "\(text)")
        if output.contains(where: { $0.contains("<NoPrivilege>") }) { refused.insert(name) }
      }
      #expect(expected.subtracting(refused).sorted() == [])
    }
  }

  /// The call with its required arguments, with all that have a meaning here, and with the table at each position.
  private static func calls(of builtin: Builtin, _ target: Target) -> Set<String> {
    let parameters = BuiltinFunction(builtin).parameters.list
    let example = ExampleCall(builtin).flatMap { $0.isWholeScript ? $0.arguments : nil } ?? []
    // Beside a database, `table` is the source of rows or the model of a new table.
    let hasDatabase = parameters.first?.name == "dbHandle"
    let named = parameters.map { hasDatabase && $0.name == "table" ? "rows" : argument(named: $0.name, target) }
    let required = parameters.indices.filter { !parameters[$0].isOptional }.map { index in
      named[index] ?? (index < example.count && !example[index].contains("'") ? example[index] : "rows")
    }
    var lists = [required, required + named.dropFirst(required.count).map { $0 ?? "" }, named.map { $0 ?? "" }]
    for index in 0..<min(max(required.count, 1), parameters.count, 3) {
      lists.append(required.prefix(index) + [target.value] + required.dropFirst(index + 1))
    }
    let texts = lists.map { $0.reversed().drop(while: \.isEmpty).reversed().joined(separator: ", ") }
    let words = [target.value, target.table, "handle", "dfs://"]
    return Set(texts.filter { text in words.contains { text.contains($0) } }.map { "\(builtin.name)(\($0))" })
  }

  /// Nil for a parameter whose name tells nothing.
  private static func argument(named name: String, _ target: Target) -> String? {
    switch name {
    case "table", "obj", "streamTable", "leftTable", "rightTable", "outputTable", "inputTables": target.value
    case "dbHandle": target.database.hasPrefix("dfs://") ? "handle" : nil
    case "dbUrl", "dbPath", "dbDir", "database", "instance", "backupDBPath": "\"\(target.database)\""
    case "tableName", "name", "sharedName", "backupTableName": "\"\(target.table)\""
    case "ds": "sqlDS(<select * from \(target.source)>)"
    case "sqlObj", "sql": "<select * from \(target.source)>"
    case "script", "query": "\"select * from \(target.source)\""
    case "backupDir": "\"copies\""
    case "filename": "\"rows.csv\""
    case "partition", "partitionPaths": "\"/1\""
    case "partitionColumns", "keyColNames": "\"id\""
    case "colNames", "colName": "\"wage\""
    case "newTableName", "actionName", "Y": "\"other\""
    case "newCol": "1.5 2.5"
    case "colTypes": "INT"
    case "columnComments", "cells": "{wage: \"0\"}"
    case "newValues", "key", "hours", "retentionHours": "3"
    case "args": "rows"
    case "handler": "print"
    case "objType": "SHARED"
    default: nil
    }
  }

  /// The statements and forms with a table. Each must be refused.
  private static func statements(_ target: Target) -> [String] {
    let name = target.source
    let reading = [
      "select * from \(name)", "exec count(*) from \(name)", "select * from (select * from \(name))",
      "select * from rows where id in (select id from \(name))", "select * from rows a join \(name) b on a.id = b.id",
      "select * from \(name) union all select * from \(name)", "eval(<select * from \(name)>)",
      "insert into rows select * from \(name)",
    ]
    let changing = [
      "insert into \(name) values (2024.01.02T00:00:00.000, 1, 0)", "delete from \(name)",
      "alter table \(name) add column bonus int", "alter table \(name) drop column wage",
    ]
    switch target.testDescription {
    case "partitioned":
      return reading + changing + [
        "update stored set wage = 0", "stored[`wage] = 0", "upsert!(stored, rows, keyColNames=`id)",
        "drop table \"dfs://pay\".\"staff\"", "drop database \"dfs://pay\"",
        "create table \"dfs://pay\".\"other\" (id INT)", "create database \"dfs://new\" partitioned by VALUE(1 2)",
        "mr(sqlDS(<select * from stored>), part -> part, , unionAll)",
        "peach(t -> (select * from t), [stored, stored])",
        "getJobReturn(submitJob(\"j\", \"\", t -> (select * from t), stored), true)", "createCatalog(\"c\")",
      ]
    case "time-series":
      return reading + changing + [
        "drop table plant.staff", "drop database plant", "alter database plant keep 10d", "describe plant.staff",
        "show create table plant.staff", "create table plant.other (ts timestamp, v int)", "flush database plant",
        "create view plant.v as select * from plant.staff",
        "create view own.v as select * from plant.staff", "create database other",
        "create stream s into own.o as select _wstart, max(wage) w from plant.staff interval(1s)",
        "create topic wages as select wage from plant.staff",
      ]
    case "shared":
      return reading + changing + [
        "update published set wage = 0", "published.wage", "published[0]", "drop table published",
        "undef(`published, SHARED)", "share rows as published", "select * from objByName(`published)",
      ]
    case "search": return reading + ["delete from indexed", "searchSql(\"select wage from people\")"]
    case "held":
      return reading + [
        "held.wage", "held[0]", "held[0:2]", "held[0, 2]", "for (row in held) print(row)",
        "holder.t.wage", "holder.t[0]", "holder.t[0:2]", "holder.t[0, 2]", "holder.t", "holder.t + 0", "-holder.t",
        "for (row in holder.t) print(row)",
      ]
    default: return reading
    }
  }
}
