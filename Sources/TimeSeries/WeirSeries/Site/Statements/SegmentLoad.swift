import WeirTables

/// Writes the parts of one insert as segments. Nothing changes until its effects are committed.
///
///     for part in parts { guard try load.add(part) else { return } }
///     try site.commit(load.effects)
final class SegmentLoad {
  private let directory: SegmentDirectory
  /// Earlier rows have expired.
  private let firstTime: Int64
  private var path: SeriesPath?
  private var children: [InsertPart.NewChild] = []
  /// The numbers of `children`, as `InsertPart.tables` has them.
  private var childNumbers: [String: Int32] = [:]
  private var summaries: [Segment.Summary] = []
  /// By table, the time of its last new row.
  private var lastTimes: [Int64] = []
  private(set) var rowCount = 0

  init(into directory: SegmentDirectory, firstTime: Int64) {
    self.directory = directory
    self.firstTime = firstTime
  }

  /// - Returns: false where a row is late, has expired or replaces another. The load is of no use then.
  func add(_ given: InsertPart) throws -> Bool {
    let part: InsertPart = withAllChildren(given)
    guard let rows = try SegmentDraft(appending: part, after: lastTimes) else { return false }
    defer { withExtendedLifetime(rows) {} }
    let column: Vector = rows.columns[0]
    let times = column.pointer(Int64.self)
    guard rows.runs.allSatisfy({ times[rows.rows[$0.rows.lowerBound]] >= firstTime }) else { return false }
    summaries += try rows.write(span: part.database.segmentSpan, into: directory).map { $0.summary }
    lastTimes += repeatElement(.min, count: part.store.lines.count + children.count - lastTimes.count)
    for run in rows.runs { lastTimes[run.table] = times[rows.rows[run.rows.upperBound - 1]] }
    path = JournalRows(part).path
    rowCount += part.rows.count
    return true
  }

  /// The part with the new children of all parts so far, so that a child has one number in all of them.
  private func withAllChildren(_ part: InsertPart) -> InsertPart {
    let isFirst: Bool = children.isEmpty
    let numbers: [Int32] = part.newChildren.map { child in
      if !isFirst, let known = childNumbers[child.name] { return known }
      children.append(child)
      childNumbers[child.name] = -Int32(children.count)
      return -Int32(children.count)
    }
    var part = part
    part.newChildren = children
    if !isFirst { part.tables = part.tables.map { $0 < 0 ? numbers[Int(-1 - $0)] : $0 } }
    return part
  }

  var effects: [SeriesEffect] {
    guard let path else { return [] }
    return (children.isEmpty ? [] : [.createChildren(path, children)]) + [
      .addSegments(path, summaries, lastTimes: lastTimes)
    ]
  }
}
