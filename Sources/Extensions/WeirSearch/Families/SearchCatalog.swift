import WeirHost
import WeirRuntime
import WeirTables

/// The built-in functions of the search cluster. Scripts may define functions with the same names.
package enum SearchCatalog {
  package static var `extension`: LanguageExtension {
    Extension(topics: [FunctionTopic("Search", declarations).forEveryone])
  }

  package static let declarations: [Builtin] = [hape, searchSql] + tables

  private static let hape = Builtin("hape(command, [config])") { call in
    let session = call.session
    try session.requireLocal("run `hape`")
    return try translatingFailures(call.name) {
      let folder = call.has(1) ? ["--config", try call.string(1)] : []
      let command = try HapeCommand(program: "hape", try HapeCommand.words(of: try call.string(0)) + folder)
      if let help = command.help { return .string(help) }
      if command.name == "create table" || command.name.hasPrefix("delete") {
        // Without a name the command removes all tables.
        if command.options["table"] == nil { try session.requireAdministrator(call.name) }
        try AccessGate.require(.drop, to: SecuredObject(.search, table: command.options["table"] ?? ""))
      }
      var report = HapeReport()
      try SearchSite.of(session.site).perform(command, &report)
      for warning in report.errors { session.site.settings.notify("hape: " + warning) }
      return try report.state?.stateCell() ?? .string(report.output.joined(separator: "\n"))
    }
  }

  private static let searchSql = Builtin("searchSql(query, [kvpair], [values])") { call in
    try translatingFailures(call.name) {
      let hasPairs = call.has(1) && call[1].vector == nil
      let place = call.has(2) || hasPairs ? 2 : 1
      let query = SearchQueryCall(
        text: try call.string(0), pairs: hasPairs || place == 2 ? try call.string(1, default: "") : "",
        values: call.has(place) ? try literals(call, place) : nil)
      return .table(
        try SearchSite.of(call.session.site).backend().rows(of: query, caller: call.session.cancellation).table())
    }
  }

  /// A vector is its values with commas, as a vector search takes them.
  private static func literals(_ call: borrowing Call, _ place: Int) throws -> [SearchLiteral] {
    let values = try call.vectorOrScalar(place)
    return try (0..<values.count).mapRows { index in
      let value = values.cell(at: index)
      guard value.isScalar || value.vector != nil else { throw call.expected(place, "a tuple of numbers and strings") }
      if let list = value.vector {
        return SearchLiteral(text: SearchColumnTexts.joined(list, by: ","), isNumber: false)
      }
      if let text = value.textValue { return SearchLiteral(text: text, isNumber: false) }
      guard !value.isNull else { throw call.invalid(place, "has a null at index \(index), and this SQL has no nulls") }
      return SearchLiteral(text: SearchColumnTexts.text(of: value), isNumber: true)
    }
  }

  // MARK: Tables

  private static let tables: [Builtin] = [
    Builtin(
      #"createSearchTable(tableName, model, keyColumn, [textColumns], [shards=1], [analyzer="simple_analyzer"])"#
    ) { call in
      try translatingFailures(call.name) {
        let (name, site, shards) = (
          try call.string(0), SearchSite.of(call.session.site), call.has(4) ? try call.int(4) : 1
        )
        guard let model = try call[1].rowTarget?.columnShape() else { throw call.expected(1, "a table") }
        guard (1...4096).contains(shards) else { throw call.invalid(4, "must be 1 to 4096, got \(shards)") }
        let schema = try SearchSchemaWriter.text(
          model, key: try call.string(2), texts: call.has(3) && !call[3].isVoid ? try call.strings(3) : [],
          analyzer: try call.string(5, default: "simple_analyzer"))
        let (secured, definition) = (
          SecuredObject(.search, table: name), SearchTableDefinition(schemaText: schema, shardCount: shards)
        )
        // A search table belongs to no database, so the right to create databases covers it.
        let asDatabase = SecuredObject(.search, database: name)
        let mayCreateDatabases = try AccessGate.permits(.create, to: asDatabase)
        try AccessGate.require(.create, to: mayCreateDatabases ? asDatabase : secured)
        for warning in try site.backend().create(name, definition) {
          call.session.site.settings.notify("hape: " + warning)
        }
        try AccessGate.noteCreation(of: secured)
        return Cell(object: try SearchTableHandle(name, definition, site), kind: .resource)
      }
    },
    Builtin("loadSearchTable(tableName)") { call in
      try translatingFailures(call.name) {
        let (name, site) = (try call.string(0), SearchSite.of(call.session.site))
        try AccessGate.require(.describe, to: SecuredObject(.search, table: name))
        guard let definition = try site.backend().definition(of: name) else {
          throw SearchFailure("unknown table \(name.cited)")
        }
        return Cell(object: try SearchTableHandle(name, definition, site), kind: .resource)
      }
    },
    Builtin("existsSearchTable(tableName)") { call in
      try translatingFailures(call.name) {
        .bool(try SearchSite.of(call.session.site).backend().definition(of: try call.string(0)) != nil)
      }
    },
  ]

  /// Gives the errors of the cluster the form of a script's errors.
  static func translatingFailures<Value: ~Copyable>(_ function: String, _ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let error as HostError { throw KernelError(error) } catch let failure
      as SearchFailure
    {
      try Interruption.check()
      throw KernelError(.runtime, "\(function): \(failure)")
    }
  }
}
