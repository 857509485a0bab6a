import Synchronization
import WeirHost
import WeirTables

/// All rows of one partition, for as long as they leave memory for other work.
///
///     guard let cells = try cache.rows(of: files, schema, options) else { return scanTheFiles() }
final class RowCache: ReclaimableMemory, @unchecked Sendable {
  // Unchecked: the table's lock guards all but `kept`.
  private struct Rows {
    var cells = SortedCells()
    /// The last record that `cells` contains.
    var applied: ChangePosition
  }

  /// Nil also while a reader brings the rows up to date, so an error frees them.
  private let kept = Mutex<Rows?>(nil)
  private var isRegistered: Bool = false
  /// The size at which loading was given up, and the snapshot that it began with.
  private var refusal: (bytes: Int, snapshotTime: Int64)?
  /// The size of the rows when they were last added to `unmeasuredBytes`.
  private var notedBytes: Int = 0

  /// The growth of all caches since the memory was measured, which reads files of the system.
  private static let unmeasuredBytes = Atomic<Int>(0)
  private static let unmeasuredBytesMax = 2 << 20
  /// Smaller rows are always kept.
  private static let stepBytes = 32 << 10

  @discardableResult
  func giveWay() -> Bool { kept.withLock { $0.take() } != nil }

  func releaseExpired() {}

  /// The rows after the last write; nil when they do not fit.
  /// - Throws: `.io`, `.interrupted`
  func rows(of files: ShardFiles, _ schema: WideSchema, _ options: WideOptions) throws -> SortedCells? {
    if let refusal, refusal.snapshotTime == files.snapshotTime, MemoryPressure.headroomBytes < 2 * refusal.bytes {
      return nil
    }
    if let cells = try update(files, schema, options) {
      refusal = nil
      return cells
    }
    refusal = (notedBytes, files.snapshotTime)
    BufferPool.giveBackIdle()
    return nil
  }

  /// Replaces the rows by those of a new snapshot.
  func adopt(_ cells: SortedCells, at time: Int64) {
    kept.withLock { $0 = Rows(cells: cells, applied: ChangePosition(time: time)) }
  }

  private func update(_ files: ShardFiles, _ schema: WideSchema, _ options: WideOptions) throws -> SortedCells? {
    var former: Rows? = kept.withLock { $0.take() }
    if former?.applied.time ?? -1 < files.logTimes.first ?? 0 { former = nil }
    guard var rows = try former.take() ?? loadSnapshot(files, schema, options) else { return nil }
    let cursor = ChangeCursor(files, after: rows.applied)
    var count: Int = 0
    while let record = try cursor.next() {
      try rows.cells.apply(record, schema, options)
      rows.applied = cursor.position
      guard admits(rows.cells.byteCount) else { return nil }
      count += 1
      do { try Interruption.check(atRow: count) } catch {
        // Under a time limit, the next request continues here.
        kept.withLock { [rows] in $0 = rows }
        throw error
      }
    }
    kept.withLock { [rows] in $0 = rows }
    return rows.cells
  }

  private func loadSnapshot(_ files: ShardFiles, _ schema: WideSchema, _ options: WideOptions) throws -> Rows? {
    var rows = Rows(applied: ChangePosition(time: files.snapshotTime))
    notedBytes = 0
    guard files.snapshotTime > 0 else { return rows }
    let cursor = try SnapshotCursor(files)
    while let entry = try cursor.next() {
      rows.cells.append(entry)
      guard admits(rows.cells.byteCount) else { return nil }
    }
    if options.hasLoweredVersions { try rows.cells.prune(schema, versionsMax: options.versionsMax) }
    return rows
  }

  /// Whether the rows may stay, now that they have this size.
  private func admits(_ bytes: Int) -> Bool {
    notedBytes = min(notedBytes, bytes)
    let growth: Int = bytes - notedBytes
    guard growth >= Self.stepBytes else { return true }
    notedBytes = bytes
    if !exchange(&isRegistered, with: true) { MemoryPressure.register(self) }
    guard Self.unmeasuredBytes.add(growth, ordering: .relaxed).newValue >= Self.unmeasuredBytesMax else { return true }
    if MemoryPressure.headroomBytes < 0 {
      BufferPool.giveBackIdle()
      if MemoryPressure.headroomBytes < 0 { return false }
    }
    Self.unmeasuredBytes.store(0, ordering: .relaxed)
    return true
  }
}
