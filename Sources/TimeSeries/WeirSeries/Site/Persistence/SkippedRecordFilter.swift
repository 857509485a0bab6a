import WeirStorage
import WeirTables

/// Adapts the effects after a skipped record of the journal, which may have created, altered or dropped anything.
///
/// Records name children by their ordinals. If the skipped record created children, all later ones get other ordinals
/// than they had. Rows for such ordinals are left out, because they could reach the wrong table.
final class SkippedRecordFilter {
  private let site: SeriesSite
  /// For each super table that existed at a gap, the number of its members at the first one.
  private var certainCounts: [String: Int] = [:]

  /// The tables whose columns differ from those of later records, although their types may fit.
  private var outdated: Set<String> = []

  private static let misfit = KernelError.shape("a change depends on a skipped record")

  init(_ site: SeriesSite) { self.site = site }

  func noteGap() {
    for family in site.databases.flatMap(\.superTables) where certainCounts["\(SeriesPath(family))"] == nil {
      certainCounts["\(SeriesPath(family))"] = family.members.count
    }
  }

  /// The effects to apply in the place of one.
  /// - Throws: if it does not fit the present tables.
  func effects(for effect: SeriesEffect, _ losses: SeriesLosses) throws -> [SeriesEffect] {
    if case .createTable(let path, _, _, _) = effect { outdated.remove("\(path)") }
    if let path = effect.table, outdated.contains("\(path)"), !effect.isDrop { throw Self.misfit }
    let found = effect.table.flatMap(site.found)
    let certain = effect.table.flatMap { certainCounts["\($0)"] } ?? .max
    switch effect {
    // A second creation shows that the drop was skipped.
    case .createDatabase(let name, _, _): return [.dropDatabase(name), effect]
    case .addStream(let definition): return [.stream(definition.number, .drop), effect]
    case .addTopic(let topic): return [.dropTopic(topic.name), effect]
    case .createTable(let path, _, _, _):
      certainCounts["\(path)"] = nil
      return found == nil ? [effect] : [.dropTable(path), effect]
    case .createChildren(_, let children): try requireFit(children, found)
    case .insert(let rows):
      try requireFit(rows.newChildren, found)
      guard rows.tables.contains(where: { $0 >= certain }) else { break }
      guard rows.tables.count > 1 else { throw Self.misfit }
      let kept = rows.tables.indices.filter { rows.tables[$0] < certain }
      guard !kept.isEmpty, case .family(let family)? = found else { throw Self.misfit }
      let lost = rows.tables.indices.filter { rows.tables[$0] >= certain }
      losses.note(times: try rows.rows.columns[0].gather(lost), of: rows.path)
      let values = NewRows(columns: try rows.rows.columns.map { try $0.gather(kept) }, omitted: rows.rows.omitted)
      let part = InsertPart(values, of: family, newChildren: rows.newChildren, tables: kept.map { rows.tables[$0] })
      return [.insert(JournalRows(part))]
    case .delete(let path, let ranges) where ranges.contains { $0.table >= certain }:
      losses.note(effect, at: site)
      return [.delete(path, ranges.filter { $0.table < certain })]
    case .alter(let path, let change) where !fits(change, found):
      outdated.insert("\(path)")
      throw Self.misfit
    case .addSegments(let path, let summaries, let lastTimes):
      guard let store = found?.ownStore, store.lines.count == lastTimes.count else { throw Self.misfit }
      return [.delete(path, try keys(after: summaries, in: store)), effect]
    default: break
    }
    return [effect]
  }

  private func requireFit(_ children: [InsertPart.NewChild], _ found: SeriesSite.Found?) throws {
    for child in children {
      guard case .family(let family)? = found, child.tags.count == family.tags.count,
        !family.database.hasTable(child.name) || family.database.table(child.name)?.family === family
      else { throw Self.misfit }
    }
  }

  private func fits(_ change: SchemaChange, _ found: SeriesSite.Found?) -> Bool {
    let names = (change.isTag ? found?.altered.tags : found?.altered.columns)?.map(\.name) ?? []
    let position = names.firstIndex(of: change.column.name)
    return switch change.operation {
    case .add: position == nil && change.index == names.count
    case .rename: position == nil && change.index < names.count
    case .drop, .changeType: position == change.index
    }
  }

  /// New segments come after all rows of their tables, so the skipped record has deleted any rows with these keys.
  private func keys(after summaries: [Segment.Summary], in store: RowStore) throws -> [KeyRange] {
    var firstTimes: [Int: Int64] = [:]
    for summary in summaries {
      let index = try site.segments.segment(summary, columnCount: store.columns.count).index()
      let fits = index.file.columnTypes.elementsEqual(store.columns) {
        $0 == $1.type || $0.isIntegerLike && $1.isIntegerColumn
      }
      guard fits else { throw Self.misfit }
      for run in index.runs { firstTimes[run.table] = min(firstTimes[run.table] ?? .max, run.times.lowerBound) }
    }
    return firstTimes.keys.sorted().map {
      KeyRange(table: $0, first: RowKey(time: firstTimes[$0] ?? .max), last: RowKey(time: .max - 1))
    }
  }
}
