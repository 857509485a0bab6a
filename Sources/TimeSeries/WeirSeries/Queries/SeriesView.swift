import WeirRuntime
import WeirSyntax
import WeirTables

/// `create view v as select …`: a query under a name. It runs whenever the view is read.
final class SeriesView: StoredView {
  let name: String
  /// The statement that made it.
  let definition: JournalStatement
  /// The database of the view, which names without one refer to.
  let owner: QueryOwner
  let variables: CapturedVariables
  let caller: ScriptCaller
  let query: SelectStatement

  /// The columns of its result when it was created, and the `SeriesSite.schemaVersion` then.
  var shape: (source: SeriesSource, version: Int)?

  var secured: SecuredObject { .series(owner.database ?? "", name) }

  init(
    name: String, definition: JournalStatement, owner: QueryOwner, variables: CapturedVariables, caller: ScriptCaller,
    query: SelectStatement
  ) {
    (self.name, self.definition, self.owner) = (name, definition, owner)
    (self.variables, self.caller, self.query) = (variables, caller, query)
  }
}

/// The views that a query is reading, one inside the other.
final class OpenViews {
  private var views: Set<ObjectIdentifier> = []

  /// - Throws: `.value` for a view that reads itself, `.depth` for too many views.
  func reading<Value>(_ view: SeriesView, _ body: () throws -> Value) throws -> Value {
    try NestingLimit.checkStack("the views are nested too deeply")
    guard views.insert(ObjectIdentifier(view)).inserted else {
      throw KernelError.value("the view `\(view.name)` reads itself")
    }
    defer { views.remove(ObjectIdentifier(view)) }
    return try body()
  }
}

extension SelectStatement {
  /// The query with an alias for each expression, because names follow from a text that is forgotten after a while.
  func withAliases(_ context: QueryContext) -> SelectStatement {
    var query = self
    for index in items.indices where items[index].needsAlias {
      query.items[index].aliases = [
        Identifier(context.name(of: items[index]), span: items[index].span, isQuoted: true)
      ]
    }
    query.source = source?.withAliases(context)
    for index in setOperations.indices {
      query.setOperations[index].query = setOperations[index].query.withAliases(context)
    }
    return query
  }
}

extension SelectItem {
  /// `last(*)` and the like stand for several columns, which have names.
  fileprivate var needsAlias: Bool {
    guard aliases.isEmpty, expression.seriesName == nil, !expression.isStar else { return false }
    if expression.withoutDistinct?.seriesName != nil { return false }
    switch expression.kind {
    case .starOf: return false
    case .call(_, let arguments):
      return arguments.first?.value?.isStar != true || expression.calledFunctions == ["count"]
    default: return true
    }
  }
}

extension TableSource {
  fileprivate func withAliases(_ context: QueryContext) -> TableSource {
    var source = self
    switch kind {
    case .table(let table):
      guard case .select(let query) = table.kind else { return self }
      source.kind = .table(Expression(.select(query.withAliases(context)), span: table.span))
    case .join(let kind, let left, let right, let on, let columns):
      source.kind = .join(kind, left.withAliases(context), right.withAliases(context), on: on, using: columns)
    case .product(let left, let right):
      source.kind = .product(left.withAliases(context), right.withAliases(context))
    }
    return source
  }
}

extension SeriesDatabase {
  /// In the order of their names.
  var views: [SeriesView] { viewsByName.keys.compactMap(view).sorted { $0.name < $1.name } }

  func view(_ name: String) -> SeriesView? { viewsByName[name].flatMap { $0 as? SeriesView } }

  /// The view that a query means: a table of the same name comes first.
  func readView(_ name: String) -> SeriesView? { hasTable(name) ? nil : view(name) }
}

extension QueryRun {
  func rows(of view: SeriesView, alias: String?) throws -> SeriesSource {
    if context.takesShapes, let shape = view.shape, shape.version == context.site.schemaVersion {
      var source = shape.source
      for index in source.columns.indices { source.columns[index].table = alias ?? view.name }
      return source
    }
    var own = context.inside(view)
    own.caller = ScriptCaller(viewOf: view.caller)
    let run = QueryRun(context: own)
    return try (own.openViews ?? OpenViews()).reading(view) {
      try own.caller?.whileLearning { try run.derived(view.query, alias ?? view.name) }
        ?? run.derived(view.query, alias ?? view.name)
    }
  }
}
