import WeirStorage
import WeirSyntax
import WeirTables

// Databases on disk by the names that they have in a catalog: `catalog.schema.table`.
extension Lowerer {
  /// `catalog.schema.table`, or `schema.table` in the catalog in use; nil for any other expression.
  package func lowerSchemaTable(_ expression: Expression, _ scope: Scope) -> Node? {
    guard let words = expression.dottedWords, words.count == 2 || words.count == 3,
      variable(words[0], scope, at: expression.span) == nil, scope.columns?.index(of: words[0]) == nil,
      !sharedNames.contains(words[0]), session.shared.value(words[0]) == nil
    else { return nil }
    let isKnown = words.count == 3 ? isCatalog(words[0]) : isSchemaOfTables(words[0])
    return isKnown ? SchemaTableNode(StoredName.schema(words.dropLast()), words[words.count - 1], expression.span) : nil
  }

  private func isCatalog(_ name: String) -> Bool { unitCatalogs.contains(name) || session.answer(.isCatalog, name) }

  func isSchema(_ name: String) -> Bool { unitSchemas.contains(name) || session.answer(.isSchema, name) }

  /// Whether a name is that of a schema, or of the one that stream graphs have in every catalog.
  func isSchemaOfTables(_ name: String) -> Bool { name == GraphHooks.tableSchema || isSchema(name) }

  /// Remembers the names that a call makes, for later statements of the unit.
  func noteSchemas(_ function: BuiltinFunction, _ arguments: [Node?]) {
    for parameter in function.declaration.namesSchemas {
      guard let index = function.parameters.index(of: parameter), index < arguments.count,
        let name = (arguments[index] as? ConstantNode)?.value.stringValue
      else { continue }
      if parameter.lowercased().hasSuffix("schema") { unitSchemas.insert(name) } else { unitCatalogs.insert(name) }
    }
  }

  /// The name of a database, of which `words` are the parts; nil when it is no name of this kind.
  /// - Parameter isNew: the statement makes it.
  func storedName(_ words: some Collection<Identifier>, isNew: Bool = false) -> StoredName? {
    let texts = words.map(\.text)
    guard let first = texts.first else { return nil }
    if texts.count == 1, first.contains("/") { return .directory(first) }
    if isNew, let last = texts.last { unitSchemas.insert(last) }
    let isKnown = isNew || (texts.count == 2 ? isCatalog(first) : isSchema(first))
    return isKnown && texts.count <= 2 ? .schema(texts) : nil
  }
}

extension Expression {
  /// The words of `a.b.c`; nil for any other expression.
  fileprivate var dottedWords: [String]? {
    switch kind {
    case .name(let name): name.isQualified || name.isFunction ? nil : [name.text]
    case .member(let target, .name(let name)): target.dottedWords.map { $0 + [name.text] }
    default: nil
    }
  }
}

/// The name of a database in a statement.
enum StoredName {
  /// `"dfs://x"`
  case directory(String)
  /// `catalog.schema`, or `schema` in the catalog that the session uses.
  case schema([String])

  /// - Throws: `.name` when there is no such schema.
  func directory(_ session: SessionContext) throws -> String {
    switch self {
    case .directory(let directory): return directory
    case .schema:
      let (catalog, schema) = words(session)
      return try session.databases.schemas.directory(of: schema, in: catalog)
    }
  }

  /// - Precondition: this is no path.
  func words(_ session: SessionContext) -> (catalog: String, schema: String) {
    guard case .schema(let words) = self else { preconditionFailure("a path has no schema") }
    return (words.count == 2 ? words[0] : session.schemaCatalog, words[words.count - 1])
  }
}

/// `catalog.schema.table`
final class SchemaTableNode: Node {
  private let database: StoredName
  private let table: String

  init(_ database: StoredName, _ table: String, _ span: SourceSpan) {
    (self.database, self.table) = (database, table)
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    do {
      let databases = frame.session.databases
      let directory = try database.directory(frame.session)
      return Cell(object: try databases.table(table, in: try databases.database(directory)), kind: .resource)
    } catch {
      do { return try graphTable(in: frame.session, after: error) } catch { throw placed(error) }
    }
  }

  /// The table of a stream graph. A user's own schema of that name comes first.
  private func graphTable(in session: SessionContext, after error: any Error) throws -> Cell {
    let (catalog, schema): (String, String) = database.words(session)
    guard schema == GraphHooks.tableSchema else { throw error }
    if let found = try session.catalog.graphs?.table(catalog, table, session) { return found }
    let schemas: SchemaCatalogs = session.databases.schemas
    if try schemas.exists(catalog), try schemas.schemas(of: catalog).contains(where: { $0.name == schema }) {
      throw error
    }
    let name: String = [catalog, schema, table].filter { !$0.isEmpty }.joined(separator: ".")
    throw KernelError(.name, "there is no stream table \(name)", hint: "`getOrcaStreamTableMeta()` lists them")
  }
}

/// `use catalog c`
final class UseCatalogAction: CatalogAction {
  private let name: String

  init(_ name: Identifier, span: SourceSpan) {
    self.name = name.text
    super.init(span: span)
  }

  override func carryOut(_ frame: Frame, _ databases: DatabaseCatalog) throws { try frame.session.use(catalog: name) }
}

extension SessionContext {
  /// Makes `schema.table` a table of this catalog; an empty name of none.
  /// - Throws: `.name` when there is no such catalog.
  package func use(catalog name: String) throws {
    if !name.isEmpty { _ = try databases.schemas.schemas(of: name) }
    schemaCatalog = name
  }
}
