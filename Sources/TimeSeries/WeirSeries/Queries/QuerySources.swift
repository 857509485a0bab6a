import WeirHost
import WeirSyntax
import WeirTables

/// Snapshots of all tables that a query names, also through views, taken at one moment. With them the query runs
/// without the lock of the site.
final class QuerySources {
  enum Entry {
    case rows(SeriesSource)
    case view(SeriesView)
  }

  /// By database, name and user: a view reads with the rights of its author. A name that is not found fails when the
  /// query reaches it.
  private var entries: [[String?]: Result<Entry, any Error>] = [:]
  /// The segments whose files have to stay while the query runs.
  private var pinned: [Int] = []
  private let directory: SegmentDirectory

  /// - Parameter earlier: the snapshots that other parts of the statement have taken, which stay the same.
  /// - Precondition: the task holds the lock of the site.
  init(_ query: SelectStatement, _ context: QueryContext, after earlier: QuerySources?) {
    directory = context.site.segments
    if let earlier { (entries, pinned) = (earlier.entries, earlier.pinned) }
    add(query, context)
    directory.pin(pinned)
  }

  deinit { directory.unpin(pinned) }

  private func add(_ query: SelectStatement, _ context: QueryContext) {
    for name in query.sourceNames where context.ordinaryTable(name) == nil && entries[Self.key(name, context)] == nil {
      let entry = Result { try Self.find(name, context) }
      entries[Self.key(name, context)] = entry
      switch entry {
      case .success(.view(let view)):
        do {
          try NestingLimit.checkStack("the views are nested too deeply")
          add(view.query, context.inside(view))
        } catch { entries[Self.key(name, context)] = .failure(error) }
      case .success(.rows(let source)):
        pinned += source.snapshot?.store.segments.map(\.segment.summary.number) ?? []
        pinned += source.snapshot?.virtual?.segmentNumbers ?? []
      case .failure: break
      }
    }
  }

  private static func key(_ name: QualifiedName, _ context: QueryContext) -> [String?] {
    let database = name.parts.count == 2 ? name.parts[0].seriesText : context.owner.database
    return [database, name.last.seriesText, context.owner.user]
  }

  /// The table or view that a name means. A statement without snapshots holds the lock, and reads the present state.
  static func entry(_ name: QualifiedName, _ context: QueryContext) throws -> Entry {
    try context.sources?.entries[key(name, context)]?.get() ?? context.site.lock.withLock { try find(name, context) }
  }

  private static func find(_ name: QualifiedName, _ context: QueryContext) throws -> Entry {
    let (site, used, wanted) = (context.site, context.owner.database, name.last.seriesText)
    if let database = key(name, context)[0], let rows = try site.systemTable(wanted, in: database, context) {
      return .rows(rows)
    }
    if let view = try site.database(of: name, in: used).readView(wanted) {
      try site.require(.read, to: view.secured, for: context.owner.principal)
      return .view(view)
    }
    let found = try site.tableOrFamily(name, in: used)
    try site.require(.read, toAllOf: found, for: context.owner.principal)
    let source =
      switch found {
      case .table(let table): SeriesSource(table, name: nil)
      case .family(let family): SeriesSource(family, name: nil)
      }
    return .rows(try source.frozen(now: site.now))
  }
}
