import WeirHost
import WeirRuntime
import WeirTables

/// The built-in functions of wide tables and DataX jobs. Scripts may define functions with the same names.
package enum WideCatalog {
  package static var `extension`: LanguageExtension {
    Extension(
      topics: [FunctionTopic("Wide tables", declarations).forEveryone],
      hooks: [
        .wideFeed { try WideSite.of($1).feed(named: $0) },
        .wideChanges { name, session in
          try WideSite.of(session).table(named: name).map { ChangeFollower($0, notify: session.site.settings.notify) }
        },
      ])
  }

  package static let declarations: [Builtin] = tables + writes + changes

  private static let tables: [Builtin] = [
    Builtin(
      "createWideTable(instance, tableName, keyNames, keyTypes, [maxVersions=1], [logHours=0], [splitPoints])"
    ) { call in
      let (schema, options) = try WideArguments.definition(call)
      let hours = WideArguments.isGiven(call, 5) ? try WideArguments.hours(call, 5) : 0
      let (table, isNew) = try WideSite.of(call.session).make(schema, options, logHours: hours)
      guard isNew else {
        throw KernelError(
          .name, "\(call.name): the wide table `\(table.publishedName)` exists already",
          hint: "`loadWideTable` gives it, `dropWideTable` removes it")
      }
      return Cell(object: table, kind: .resource)
    },
    Builtin("loadWideTable(instance, tableName)") { call in
      Cell(object: try WideSite.of(call.session).table(try call.string(1), in: try call.string(0)), kind: .resource)
    },
    Builtin("wideRows(table, columns)") { call in
      Cell(object: try WideRowView(try WideArguments.table(call), columns: try call.strings(1)), kind: .resource)
    },
    Builtin("dropWideTable(instance, tableName)") { call in
      let site = WideSite.of(call.session)
      let (instance, name) = (try call.string(0), try call.string(1))
      try onDisk {
        guard try !site.store.dropIfDamaged(name, in: instance, fileBytes: site.logFileBytes) else { return }
        try site.store.drop(try site.table(name, in: instance))
      }
      return .missing
    },
  ]

  private static let writes: [Builtin] = [
    Builtin("putRow(table, key, cells, [version])") { try WideArguments.write(.put, $0) },
    Builtin("updateRow(table, key, cells, [version])") { try WideArguments.write(.update, $0) },
    Builtin("deleteRow(table, key)") { try WideArguments.write(.delete, $0) },
  ]

  private static let changes: [Builtin] = [
    Builtin("setChangelogHours(table, hours)") { call in
      let (table, hours) = (try WideArguments.table(call), try WideArguments.hours(call, 1))
      try onDisk { try table.setChangelogHours(hours, in: call.session) }
      return .missing
    },
    Builtin("getWideTableChangelog(table, [start], [end])") { call in
      let table = try WideArguments.table(call)
      let start = try WideArguments.milliseconds(call[1], "`start`", call)?.clampedProduct(1000) ?? 0
      let end = try WideArguments.milliseconds(call[2], "`end`", call)?.clampedProduct(1000) ?? .max
      let now = call.session.host.clock.wallMicroseconds()
      return .table(Table(try onDisk { try table.changes(from: start, before: end, now: now) }))
    },
    Builtin("runDataxJob(job, [parameters], [strict=false])") { try DataxCall.run($0) }.callable(by: .unrestricted),
  ]
}
