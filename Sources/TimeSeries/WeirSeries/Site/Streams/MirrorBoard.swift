import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// A mirror table, and the stream table or wide table whose rows it has.
struct MirrorLink: Sendable {
  let path: SeriesPath
  /// The name for `subscribeTable`.
  let source: String
  let isWide: Bool

  /// Whether the rows of a stream table keep their offsets in the next process.
  static func isDurable(_ table: Table) -> Bool { table.sink?.isDurable == true || table.isReplicated }

  /// Calls `subscribeTable` or `unsubscribeTable` for the mirror's topic.
  func call(_ name: String, _ further: [String: EmbeddedValue], in session: SessionContext) throws {
    guard let function = session.catalog.function(name) else { return }
    var values: [String: EmbeddedValue] = further
    values["tableName"] = EmbeddedValue(.string(source))
    values["actionName"] = EmbeddedValue(.string("streams_of_" + path.database))
    let arguments: ArgumentSlab = ArgumentSlab(count: function.parameters.list.count)
    for (index, parameter) in function.parameters.list.enumerated() {
      arguments[index] = values[parameter.name]?.cell.copy() ?? .missing
    }
    _ = try session.callFromOutside(function, arguments.cells, count: arguments.count)
  }
}

extension MirrorLink {
  /// Nil for a table that is no mirror.
  fileprivate init?(of table: SeriesTable) {
    guard table.columns.dropFirst().first?.name == StreamMirror.keyName else { return nil }
    let isWide: Bool = table.columns.last?.name == MirrorLayout.numberName
    let small: String = isWide ? "\(table.database.name).\(table.name)" : table.name
    // The comment has the name of the source as it is written.
    let written: String? = table.options.comment.flatMap { $0.lowercased() == small.lowercased() ? $0 : nil }
    self.init(path: SeriesPath(table), source: written ?? small, isWide: isWide)
  }
}

/// The subscriptions of a site's mirror tables. Before each statement of a script, it resumes those whose sources have
/// been opened since.
final class MirrorBoard: SiteService, @unchecked Sendable {
  // Unchecked: only `init` writes `series`.
  private struct Entry {
    let link: MirrorLink
    /// Whether a subscription to the present source has been tried. A user may have ended it since.
    var isTried: Bool = false
    /// A handler ends with its subscription.
    weak var writer: MirrorWriter?
    /// A source that was not persisted when the subscription began.
    weak var volatileSource: Table?
  }

  private weak var series: SeriesSite?
  private let entries: Mutex<[Entry]> = Mutex([])

  private init(_ series: SeriesSite) { self.series = series }

  static func of(_ series: SeriesSite) -> MirrorBoard { series.site.services.service { MirrorBoard(series) } }

  /// Called when the streams of earlier processes have been read.
  static func expectSources(of streams: [SeriesStream], at series: SeriesSite) {
    for link in streams.compactMap({ $0.source.table.flatMap(MirrorLink.init) }) { of(series).change(link) { _ in } }
  }

  func isFed(_ link: MirrorLink) -> Bool {
    entries.withLock { $0.contains { $0.link.path == link.path && $0.writer != nil } }
  }

  func note(_ writer: MirrorWriter, of link: MirrorLink, reading table: Table) {
    let source: Table? = link.isWide || MirrorLink.isDurable(table) ? nil : table
    change(link) { $0 = Entry(link: link, isTried: true, writer: writer, volatileSource: source) }
  }

  private func change(_ link: MirrorLink, _ body: (inout Entry) -> Void) {
    entries.withLock { entries in
      let index: Int = entries.firstIndex { $0.link.path == link.path } ?? entries.count
      if index == entries.count { entries.append(Entry(link: link)) }
      body(&entries[index])
    }
  }

  func settle() throws {
    guard let series, !series.lock.isHeldByThisTask, !TableTransaction.isRunning else { return }
    var hasResumed: Bool = false
    for entry in entries.withLock({ $0 }) {
      let wasPersisted: Bool = entry.volatileSource.map(MirrorLink.isDurable) == true
      // A wide table gets new rows only from a process that has the lock.
      func hasSource() -> Bool {
        entry.link.isWide ? series.site.hasHomeLock : series.site.shared.isTable(entry.link.source)
      }
      guard wasPersisted || !entry.isTried && hasSource() else { continue }
      var isClaimed: Bool = false
      change(entry.link) { present in
        isClaimed = !present.isTried || wasPersisted && present.volatileSource.take() != nil
        present.isTried = true
      }
      guard isClaimed else { continue }
      do { hasResumed = try resume(entry.link, replaces: wasPersisted, at: series) || hasResumed } catch {
        series.tell("the streams on `\(entry.link.source)` get no rows: \(ScriptError(error, at: .none).text)")
      }
    }
    if hasResumed { try series.site.services.settle() }
  }

  /// Subscribes with the rights of the mirror's owner, if a stream still reads it.
  /// - Parameter replaces: whether a subscription that runs has to end first.
  private func resume(_ link: MirrorLink, replaces: Bool, at series: SeriesSite) throws -> Bool {
    let session: SessionContext = SessionFactory(catalog: series.catalog).makeSession(at: series.site)
    if let owner = series.site.users.owner(of: .series(link.path.database, link.path.name)) {
      session.principal.identity.user = owner
    }
    return try session.enterFromOutside {
      // The mirror is about to be written.
      try series.open()
      let isRead: Bool = series.lock.withLock(on: .all) {
        series.streams.contains { $0.source.isAttached && $0.source.table.map(SeriesPath.init) == link.path }
      }
      guard isRead, replaces == isFed(link) else { return false }
      if replaces { try link.call("unsubscribeTable", ["removeOffset": EmbeddedValue(.bool(false))], in: session) }
      guard let mirror = try StreamMirror(link, series, session), !mirror.isNew else {
        // A wide table may be created again.
        if link.isWide { change(link) { $0.isTried = false } }
        return false
      }
      try mirror.subscribe(resumes: true)
      return true
    }
  }

  func willReplace(_ name: String) { didRemove(name) }
  func didRemove(_ name: String) { retry { !$0.isWide && $0.source == name } }
  func didEndFeed(_ feed: Table, because reason: String) { retry { $0.isWide } }

  private func retry(where isDue: (MirrorLink) -> Bool) {
    entries.withLock { entries in
      for index in entries.indices where isDue(entries[index].link) { entries[index].isTried = false }
    }
  }

  func checkRemoval(of name: String) {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }
}
