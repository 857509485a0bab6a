import WeirBuiltins
import WeirRuntime
import WeirTables

// Catalogs: names of databases on disk, so that `catalog.schema.table` is a table.
extension AdminCatalog {
  static let catalogs: [Builtin] = [
    Builtin("createCatalog(catalog)") { call in
      try call.session.databases.schemas.make(try call.string(0))
      return .missing
    }.namingSchemas("catalog"),
    Builtin("dropCatalog(catalog)") { call in
      let name = try call.string(0)
      // The graphs go first, so that the catalog stays if one of them cannot be dropped.
      try AccessGate.require(.drop, to: SecuredObject(.catalog, database: name))
      if try call.session.databases.schemas.exists(name) {
        try call.session.catalog.graphs?.dropCatalog(name, call.session)
      }
      let databases = call.session.databases
      try databases.home.reserve.freeingSpace { try databases.schemas.drop(name) }
      if call.session.schemaCatalog == name { call.session.schemaCatalog = "" }
      return .missing
    },
    Builtin("existsCatalog(catalog)") { call in .bool(try call.session.databases.schemas.exists(try call.string(0))) },
    Builtin("getAllCatalogs()") { call in .vector(try StringVector(try call.session.databases.schemas.names())) },
    Builtin("renameCatalog(oldCatalog, newCatalog)", aliases: ["renameCatalogName"]) { call in
      let (old, new) = (try call.string(0), try call.string(1))
      try call.session.databases.schemas.rename(old, to: new)
      if call.session.schemaCatalog == old { call.session.schemaCatalog = new }
      return .missing
    }.namingSchemas("newCatalog"),
    Builtin("createSchema(catalog, dbUrl, schema)") { call in
      let directory = try call.string(1)
      guard try call.session.databases.exists(directory) else {
        throw KernelError(.name, "The database \(directory) does not exist.")
      }
      try call.session.databases.schemas.add(try call.string(2), of: directory, to: try call.string(0))
      return .missing
    }.namingSchemas("catalog", "schema"),
    Builtin("dropSchema(catalog, schema)") { call in
      let (databases, catalog, schema) = (call.session.databases, try call.string(0), try call.string(1))
      try databases.home.reserve.freeingSpace { try databases.schemas.remove(schema, from: catalog) }
      return .missing
    },
    Builtin("renameSchema(catalog, oldSchema, newSchema)") { call in
      try call.session.databases.schemas.rename(try call.string(1), in: try call.string(0), to: try call.string(2))
      return .missing
    }.namingSchemas("newSchema"),
    Builtin("getSchemaByCatalog(catalog)") { call in
      let schemas = try call.session.databases.schemas.schemas(of: try call.string(0))
      return .table(
        try Table(
          names: ["schema", "dbUrl"],
          columns: [try StringVector(schemas.map(\.name)), try StringVector(schemas.map(\.directory))]))
    },
    Builtin("setDefaultCatalog(catalog)") { call in
      try call.session.use(catalog: try call.string(0))
      return .missing
    },
    Builtin("getCurrentCatalog()") { call in .string(call.session.schemaCatalog) },
  ]
}
