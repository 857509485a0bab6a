import WeirTables

/// The part of a flush for one store: its head, and groups of segments that are merged.
///
///     let flush = StoreFlush(store, span: span, sealsHead: true, merges: [])  // under the lock
///     try flush.write(with: writer, skipsDamaged: true)                       // without it
///     try writer.finish()
///     try flush.install(in: store)                                            // under the lock again
///
/// It writes a copy of the store, while statements go on changing the original. `install` marks the rows as dead in the
/// new segments that have been replaced or deleted meanwhile, so it changes no answer.
final class StoreFlush {
  let store: RowStore
  let copy: RowStore
  /// About the bytes of the head that it writes.
  let headBytes: Int
  /// About the bytes of all rows that it writes.
  let byteCount: Int
  private let span: Int64
  /// The rows of the head at the beginning; nil where the head stays.
  private let frozenCount: Int?
  private let groups: [[SegmentView]]

  private var sealed: [NewSegment] = []
  /// By table, the time of its last row in `sealed`.
  private var lastTimes: [Int64] = []
  private var merged: [(sources: [SegmentView], written: [NewSegment])] = []

  /// - Parameter merges: groups of segments. Those that the store no longer has are left out.
  /// - Precondition: streams know all rows of the head, and no other flush of the store is running.
  init(_ store: RowStore, span: Int64, sealsHead: Bool, merges: [[Segment]]) {
    precondition(store.frozenColumns == nil, "a store has one flush at a time")
    if sealsHead { store.shownExpiredRows = [:] }
    store.freeze()
    self.store = store
    self.span = span
    copy = RowStore(copying: store)
    frozenCount = sealsHead ? store.count : nil
    let views = merges.isEmpty ? [:] : Self.views(of: store)
    groups = merges.map { $0.compactMap { views[ObjectIdentifier($0)] } }
    headBytes = sealsHead ? store.meteredBytes : 0
    byteCount = headBytes + groups.joined().reduce(0) { $0 + $1.liveCount } * MergePolicy.rowBytes(of: store)
  }

  private static func views(of store: RowStore) -> [ObjectIdentifier: SegmentView] {
    Dictionary(uniqueKeysWithValues: store.segments.map { (ObjectIdentifier($0.segment), $0) })
  }

  /// Writes the new segments. It reads only the copy.
  /// - Parameter skipsDamaged: whether a segment that cannot be read stays as it is, without an error.
  func write(with writer: SegmentWriter, skipsDamaged: Bool) throws {
    if frozenCount != nil {
      let draft = copy.draft
      lastTimes = [Int64](repeating: .min, count: copy.lines.count)
      for run in draft.runs { lastTimes[run.table] = copy.key(of: draft.rows[run.rows.upperBound - 1]).time }
      sealed = try draft.write(span: span, with: writer)
    }
    for group in groups {
      let rows = try RowStore(emptyLike: copy)
      var sources: [SegmentView] = []
      for view in group {
        do { try rows.addRows(of: view) } catch let error as KernelError
          where error.isOfUnreadableFile && skipsDamaged
        {
          // A damaged segment must not keep new rows from being written. The query that needs it reports it.
          continue
        }
        sources.append(view)
      }
      merged.append((sources, try rows.draft.write(span: span, with: writer)))
    }
  }

  /// Puts the new segments into the place of the rows that they have. A store that was dropped stays as it is.
  /// - Parameter target: the store or its copy.
  /// - Throws: `.memory`; the target is unchanged then.
  /// - Precondition: the writer has finished.
  func install(in target: RowStore) throws {
    guard let fileColumns = target.frozenColumns else { return }
    var new: [SegmentView] = []
    if let frozenCount {
      let isDead = try target.removeFrozenRows(count: frozenCount, lastTimes: lastTimes)
      new += sealed.map { $0.view(fileColumns: fileColumns, isDead: isDead) }
    }
    if !merged.isEmpty {
      let present = Self.views(of: target)
      for (sources, written) in merged {
        let isDead = Self.rowsThatDied(in: sources, present)
        new += written.map { $0.view(fileColumns: fileColumns, isDead: isDead) }
      }
      let replaced = Set(merged.flatMap(\.sources).map { ObjectIdentifier($0.segment) })
      target.segments.removeAll { replaced.contains(ObjectIdentifier($0.segment)) }
    }
    target.add(views: new.filter { $0.liveCount > 0 })
    target.unfreeze()
  }

  /// For each row that a merge has read, whether it is dead in its segment now; empty if that holds for none.
  private static func rowsThatDied(in sources: [SegmentView], _ present: [ObjectIdentifier: SegmentView]) -> [Bool] {
    guard sources.contains(where: { present[ObjectIdentifier($0.segment)]?.liveCount != $0.liveCount }) else {
      return []
    }
    var died: [Bool] = []
    for source in sources {
      let all = 0..<source.segment.summary.rowCount
      var isDead = [Bool](repeating: true, count: all.count)
      for rows in present[ObjectIdentifier(source.segment)]?.liveRows(in: all) ?? [] {
        for row in rows { isDead[row] = false }
      }
      for rows in source.liveRows(in: all) { died += isDead[rows] }
    }
    return died
  }
}

extension NewSegment {
  /// - Parameter isDead: by the row numbers of the columns from which it was written; empty for no dead rows.
  fileprivate func view(fileColumns: [Int?], isDead: [Bool]) -> SegmentView {
    guard let segment else { preconditionFailure("the writer has not finished") }
    var dead: [Range<Int>] = []
    if !isDead.isEmpty {
      for index in rows.indices where isDead[rows[index]] {
        let first = dead.last?.upperBound == index ? dead.removeLast().lowerBound : index
        dead.append(first..<index + 1)
      }
    }
    return SegmentView(segment, fileColumns: fileColumns, deadRows: dead)
  }
}
