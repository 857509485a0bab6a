import WeirHost
import WeirRuntime
import WeirTables

/// The built-in functions of wide tables and DataX jobs. Scripts may define functions with the same names.
package enum WideCatalog {
  package static let declarations: [Builtin] = tables + writes + changes

  /// An example with a table `t` of its own, which it drops at its end.
  private static func example(_ script: String, showing shown: String, gives result: String) -> Example {
    Example(
      """
      t = createWideTable("weirExample", "users", "id", LONG, logHours=24)
      \(script)
      shown = \(shown)
      dropWideTable("weirExample", "users")
      shown
      """, gives: result)
  }

  private static let tables: [Builtin] = [
    Builtin(
      "createWideTable(instance, tableName, keyNames, keyTypes, [maxVersions=1], [logHours=0], [splitPoints])",
      summary:
        "Makes a wide table in the home directory: its rows have a key of 1 to 4 columns, and any other columns with versions. `logHours` above 0 switches its change log on. `splitPoints` are the first key values of further partitions.",
      example: example(
        "putRow(t, 1, {name: \"Ann\"})", showing: "exec columnName from t", gives: "[\"name\"]")
    ) { call in
      let schema = try WideArguments.schema(call)
      let hours = WideArguments.isGiven(call, 5) ? try WideArguments.hours(call, 5) : 0
      let (table, isNew) = try WideSite.of(call.session).make(schema, logHours: hours)
      guard isNew else {
        throw KernelError(
          .name, "\(call.name): the wide table `\(table.publishedName)` exists already",
          hint: "`loadWideTable` gives it, `dropWideTable` removes it")
      }
      return Cell(object: table, kind: .resource)
    },
    Builtin(
      "loadWideTable(instance, tableName)",
      summary: "A wide table of the home directory. `select` reads it with one row for each stored version.",
      example: example(
        "same = loadWideTable(\"weirExample\", \"users\")", showing: "typestr(same)", gives: "WIDE TABLE")
    ) { call in
      Cell(object: try WideSite.of(call.session).table(try call.string(1), in: try call.string(0)), kind: .resource)
    },
    Builtin(
      "wideRows(table, columns)",
      summary:
        "A wide table with one row for each key, and the newest values of `columns`. `select` reads it; `append!` and `handler=` write each row as `updateRow` does.",
      example: example(
        "people = wideRows(t, `name`age)\npeople.append!(table(1 2 as id, `Ann`Bo as name, 30 41 as age))",
        showing: "exec sum(age) from people", gives: "71")
    ) { call in
      Cell(object: try WideRowView(try WideArguments.table(call), columns: try call.strings(1)), kind: .resource)
    },
    Builtin(
      "dropWideTable(instance, tableName)", summary: "Removes a wide table and its change log.",
      example: example("putRow(t, 1, {age: 30})", showing: "size(t)", gives: "1")
    ) { call in
      let site = WideSite.of(call.session)
      try onDisk { try site.store.drop(try site.table(try call.string(1), in: try call.string(0))) }
      return .missing
    },
  ]

  private static let writes: [Builtin] = [
    Builtin(
      "putRow(table, key, cells, [version])",
      summary:
        "Writes a row of a wide table, and replaces an old row with this key completely. `cells` is a dictionary, or a list of tuples (name, value) and (name, value, version).",
      example: example(
        "putRow(t, 1, {age: 30})\nputRow(t, 1, {name: \"Ann\"})", showing: "exec columnName from t",
        gives: "[\"name\"]")
    ) { try WideArguments.write(.put, $0) },
    Builtin(
      "updateRow(table, key, cells, [version])",
      summary:
        "Changes only the columns in `cells` of a wide table's row. NULL deletes: with a version that version, else all versions.",
      example: example(
        "putRow(t, 1, {age: 30, name: \"Ann\"})\nupdateRow(t, 1, {age: NULL, city: \"Oslo\"})",
        showing: "exec columnName from t", gives: "[\"city\",\"name\"]")
    ) { try WideArguments.write(.update, $0) },
    Builtin(
      "deleteRow(table, key)", summary: "Deletes a row of a wide table. A missing row is no error.",
      example: example("putRow(t, 1, {age: 30})\ndeleteRow(t, 1)", showing: "size(t)", gives: "0")
    ) { try WideArguments.write(.delete, $0) },
  ]

  private static let changes: [Builtin] = [
    Builtin(
      "setChangelogHours(table, hours)",
      summary: "Keeps the changes of a wide table for 1 to 168 hours; 0 switches its change log off and drops it.",
      example: example(
        "putRow(t, 1, {age: 30})\nsetChangelogHours(t, 0)", showing: "size(getWideTableChangelog(t))", gives: "0")
    ) { call in
      let (table, hours) = (try WideArguments.table(call), try WideArguments.hours(call, 1))
      try onDisk { try table.setChangelogHours(hours, in: call.session) }
      return .missing
    },
    Builtin(
      "getWideTableChangelog(table, [start], [end])",
      summary:
        "The changes of a wide table from `start` to before `end`, partition after partition: key columns, columnName, version, columnValue, opType (U, DO, DA or DR) and sequenceInfo.",
      example: example(
        "putRow(t, 1, {age: 30})\nupdateRow(t, 1, {age: NULL})", showing: "getWideTableChangelog(t).opType",
        gives: "[\"DR\",\"U\",\"DA\"]")
    ) { call in
      let table = try WideArguments.table(call)
      let start = try WideArguments.milliseconds(call[1], "`start`", call)?.clampedProduct(1000) ?? 0
      let end = try WideArguments.milliseconds(call[2], "`end`", call)?.clampedProduct(1000) ?? .max
      let now = call.session.host.clock.wallMicroseconds()
      return .table(Table(try onDisk { try table.changes(from: start, before: end, now: now) }))
    },
    Builtin(
      "runDataxJob(job, [parameters], [strict=false])",
      summary:
        "Runs a DataX job with the reader otsstreamreader on a wide table. `job` is the path of a job file, or a dictionary of the same form; `parameters` has the values for ${name}. Gives a dictionary with lines, sent, scanned, resumed and warnings.",
      example: example(
        """
        putRow(t, 1, {age: 30})
        reader = {endpoint: "none", accessId: "none", accessKey: "none", instanceName: "weirExample", dataTable: "users", statusTable: "status", startTimestampMillis: 0, endTimestampMillis: 9000000000000l}
        content = {reader: {name: "otsstreamreader", parameter: reader}, writer: {name: "streamwriter", parameter: {print: false}}}
        result = runDataxJob({job: {content: [content]}})
        dropWideTable("weirExample", "status")
        """, showing: "result.lines.opType", gives: "[\"DR\",\"U\"]")
    ) { try DataxCall.run($0) },
  ]
}
