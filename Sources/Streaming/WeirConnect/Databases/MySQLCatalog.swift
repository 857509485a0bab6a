import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// The built-in functions of the module `mysql`.
///
/// - Source: DolphinDB documentation, the plug-in MySQL.
enum MySQLCatalog {
  static let declarations: [Builtin] = [
    .connecting("mysql::connect(host, port, user, password, db, [config])") { try connect($0) },
    .connecting("mysql::close(conn)") { call in
      let connection: ForeignConnection = try connection(call)
      try connection.exclusively { connection.close() }
      return .missing
    },
    .connecting("mysql::showTables(conn)") { try ForeignImport($0).run("show tables", on: try connection($0)) },
    .connecting("mysql::extractSchema(conn, tableName)") { try extractSchema($0) },
    .connecting("mysql::load(conn, table|query, [schema], [startRow], [rowNum], [allowEmptyTable=false])") { call in
      let connection: ForeignConnection = try connection(call)
      let allowsEmpty: Bool = try call.bool(5, default: false)
      let reading: ForeignImport = ForeignImport(call)
      reading.schema = try schema(call, 2)
      let table: Cell = try reading.run(try query(call, 1), on: connection)
      guard reading.storedCount > 0 || allowsEmpty else {
        throw KernelError(.value, "the result has no rows", hint: "pass `allowEmptyTable=true` to get an empty table")
      }
      return table
    },
    .connecting(
      "mysql::loadEx(conn, dbHandle, tableName, partitionColumns, table|query, [schema], [startRow], [rowNum], "
        + "[transform], [sortColumns], [keepDuplicates], [sortKeyMappingFunction])"
    ) { try loadIntoDatabase($0) },
  ]

  private static func connect(_ call: borrowing Call) throws -> Cell {
    // The library would read other characters as a list of hosts, as options, or as the name of a plug-in.
    guard let address = ServerAddress(host: try call.string(0), port: try call.int(1)),
      address.host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:".contains($0)) })
    else { throw KernelError.value("`host` must be one name or IP address, and `port` must be from 1 to 65535") }
    guard call[1].elementType.category == .integral else { throw call.expected(1, "an integer") }
    let account: ServerAccount = ServerAccount(
      user: try call.libraryString(2), password: try call.libraryString(3, mayBeEmpty: true))
    let config: ConnectionConfig = try ConnectionConfig(
      call, keys: ["SSL_ENFORCE", "SSL_VERIFY_SERVER_CERT", "caFile"])
    try call.session.requireConnection(to: address)
    let link: MySQLLink = try MySQLLink(address, account, database: try call.libraryString(4, mayBeEmpty: true), config)
    return try ForeignConnection(link, module: "mysql").copiedForAssignment()
  }

  private static func connection(_ call: borrowing Call) throws -> ForeignConnection {
    guard let connection = call.foreignConnection, let link = connection.link as? MySQLLink else {
      throw call.expected(0, "a connection of `mysql::connect`")
    }
    // A local session may have shared it.
    try call.session.requireConnection(to: link.address)
    return connection
  }

  /// The SQL for the argument `table|query`, with `startRow` and `rowNum`.
  private static func query(_ call: borrowing Call, _ index: Int) throws -> String {
    let text: String = try call.libraryString(index)
    let first: Int = try call.int(index + 2, default: 0)
    let count: Int = try call.int(index + 3, default: .max)
    guard min(first, count) >= 0 else {
      throw call.invalid(index + (first < 0 ? 2 : 3), "must not be negative, got \(min(first, count))")
    }
    let start: Substring = text.drop { $0.isWhitespace || $0 == "(" }
    let word: Substring = start.prefix { $0.isLetter || $0.isNumber || "_$.".contains($0) }
    let isStatement: Bool =
      ["select", "with", "show", "call", "describe", "explain"].contains(word.lowercased())
      && word.endIndex < text.endIndex
    guard isStatement || start.hasPrefix("/*") || start.hasPrefix("--") else {
      return "select * from \(ForeignDialect.mysql.quoted(table: text)) limit \(first), \(count)"
    }
    try call.warnOfIgnored(["startRow", "rowNum"], "a query has its own `limit`")
    return text
  }

  /// Reads a table whose first two columns have names and types.
  private static func schema(_ call: borrowing Call, _ index: Int) throws -> TableSnapshot? {
    guard call.isGiven(index) else { return nil }
    let given: [Vector] = try call.table(index).snapshot.columns
    guard given.count >= 2, let names = try given[0].literals(), let types = try given[1].literals() else {
      throw call.invalid(index, "must begin with two columns of strings: the names and the types")
    }
    let columns: [Vector] = try zip(names, types).map { name, text in
      guard let type = TypeDesignator.read(named: text.uppercased()), !type.isArray else {
        throw KernelError.value("`schema` has no scalar type for the column `\(name)`: '\(text)'")
      }
      return try Vector.empty(type.type, scale: type.scale)
    }
    return try TableSnapshot(names: names, columns: columns)
  }

  private static func extractSchema(_ call: borrowing Call) throws -> Cell {
    let connection: ForeignConnection = try connection(call)
    let name: String = ForeignDialect.mysql.quoted(table: try call.libraryString(1))
    guard let shape = try ForeignImport(call).run("select * from \(name) limit 0", on: connection).table?.snapshot,
      let described = try ForeignImport(call).run("show columns from \(name)", on: connection).table?.columns,
      described.count >= 2, let names = try described[0].literals()
    else { throw KernelError(.io, "the database does not describe the table \(name)") }
    // The description also has invisible columns.
    let declared: Vector = try described[1].gather(shape.names.map { names.firstIndex(of: $0) ?? -1 })
    let types: Vector = try StringVector(shape.columns.map(TypeDesignator.name))
    return .table(
      try Table(
        names: ["name", "type", "MySQL describe type"], columns: [try StringVector(shape.names), types, declared]))
  }

  private static func loadIntoDatabase(_ call: borrowing Call) throws -> Cell {
    let connection: ForeignConnection = try connection(call)
    guard let handle = call[1].databaseHandle else { throw call.expected(1, "a database") }
    let name: String = try call.string(2)
    let session: SessionContext = call.session
    let reading: ForeignImport = ForeignImport(call)
    reading.schema = try schema(call, 5)
    if call.isGiven(8) { reading.transform = try call.function(8) }
    guard let load = session.catalog.function("loadTable"),
      let create = session.catalog.function("createPartitionedTable")
    else { preconditionFailure("the core has the functions for databases") }
    if handle.database?.tableNames.contains(name) == true {
      reading.target = try FunctionCall.apply(load, session, call[1], call[2])
    } else {
      let arguments: ArgumentList = ArgumentList(capacity: 8)
      for index in [1, nil, 2, 3, nil, 9, 10, 11] {
        if let index, call.isGiven(index) { arguments.push(call[index].copy()) } else { arguments.push(.missing) }
      }
      reading.create = { rows in
        arguments.base[1] = .table(rows)
        return try session.call(create, arguments.base, count: arguments.count)
      }
    }
    return try reading.run(try query(call, 4), on: connection)
  }
}
