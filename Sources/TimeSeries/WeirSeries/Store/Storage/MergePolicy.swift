import WeirTables

/// Chooses the segments that a flush rewrites.
///
/// Merging is size-tiered: four small segments of one span and of about one size become one, so that a row is written
/// only a few times. A segment is also rewritten when most of its rows, or most of its shared file, are dead.
struct MergePolicy {
  private let span: Int64
  /// For `compact database`: the number of the first file that it has written itself. It merges any two small segments
  /// of a span, and rewrites everything with dead rows, with a dropped column, or without summaries.
  private let compactedBelow: Int?
  /// The shared files whose segments are rewritten.
  private let sparseFiles: Set<Int>

  private static let tierCountMax = 4

  /// - Parameter stores: all stores of a database.
  init(_ stores: [RowStore], span: Int64, compactsBelow: Int?) {
    (self.span, compactedBelow) = (span, compactsBelow)
    var sizes: [Int: (live: Int, total: Int)] = [:]
    for store in stores {
      for view in store.segments {
        guard let share = view.segment.summary.share else { continue }
        sizes[view.segment.summary.number, default: (0, share.totalBytes)].live += share.bytes.count
      }
    }
    sparseFiles = Set(sizes.filter { $1.live * (compactsBelow == nil ? 2 : 1) < $1.total }.keys)
  }

  /// About the memory of a row while it is merged.
  static func rowBytes(of store: RowStore) -> Int {
    store.columns.reduce(28) { $0 + $1.storage.width + ($1.storage == .string ? 32 : 0) }
  }

  /// Groups of a store's segments. The rows of a group are in memory together, and become one segment for each span.
  func groups(of store: RowStore) -> [[SegmentView]] {
    let views = store.segments.filter { $0.segment.summary.number < compactedBelow ?? .max }
    let rowsMax = max(1 << 12, min(1 << 20, MemoryLimit.bytes / 16 / Self.rowBytes(of: store)))
    let countMin = compactedBelow == nil ? Self.tierCountMax : 2
    var (groups, chosen): ([[SegmentView]], Set<Int>) = ([], [])
    if views.count >= countMin {
      var tiers: [Int64: [Int]] = [:]
      for index in views.indices where views[index].liveCount < rowsMax / Self.tierCountMax {
        tiers[views[index].times.lowerBound / span &* 8 &+ tier(of: views[index]), default: []].append(index)
      }
      for key in tiers.keys.sorted() {
        var rest = (tiers[key] ?? [])[...]
        while rest.count >= countMin {
          var (group, rowCount): ([Int], Int) = ([], 0)
          while let index = rest.first, rowCount + views[index].liveCount <= rowsMax {
            group.append(rest.removeFirst())
            rowCount += views[index].liveCount
          }
          groups.append(group.map { views[$0] })
          chosen.formUnion(group)
        }
      }
    }
    for index in views.indices where isSparse(views[index]) && !chosen.contains(index) { groups.append([views[index]]) }
    return groups
  }

  /// 0 below 1,024 rows, and one more for each factor of four.
  private func tier(of view: SegmentView) -> Int64 {
    compactedBelow == nil ? Int64(max(0, Int.bitWidth - view.liveCount.leadingZeroBitCount - 9) / 2) : 0
  }

  private func isSparse(_ view: SegmentView) -> Bool {
    let summary = view.segment.summary
    return view.liveCount * (compactedBelow == nil ? 2 : 1) < summary.rowCount || sparseFiles.contains(summary.number)
      || compactedBelow != nil && isOutdated(view)
  }

  private func isOutdated(_ view: SegmentView) -> Bool {
    // A damaged segment cannot be rewritten. The queries that need it report that.
    guard let file = try? view.segment.index().file else { return false }
    return view.fileColumns.count { $0 != nil } < file.columnTypes.count
      || file.summaries == nil && file.rowCount >= SegmentDraft.summarizedSegmentRowsMin
  }
}
