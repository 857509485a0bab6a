/// A flush that has been prepared: everything that can be written without the lock of the site.
final class FlushJob: @unchecked Sendable {
  // Unchecked: one thread at a time runs it, and it touches the original stores only under the lock.
  /// Database by database.
  private(set) var stores: [StoreFlush]
  let directory: SegmentDirectory
  /// The journal, and the state of the site when the stores were copied; nil without a home.
  var renewal: (journal: SeriesJournal, image: ImageSnapshot)?
  /// Whether a segment that a merge cannot read stays as it is, without an error.
  var skipsDamaged = true
  /// The value of `SeriesSite.headBytesDue` after the flush.
  var headBytesDue = 0
  /// The part of `SeriesSite.droppedHeadBytes` that the image frees.
  var droppedHeadBytes = 0
  /// Whether it may use the reserve of a full disk, because it compacts or removes segments.
  var freesSpace: Bool = false
  /// The expired segments that no replay needs. On a full disk, they go without a new image.
  var expiredSegments: [Int] = []

  init(_ stores: [StoreFlush], _ directory: SegmentDirectory) {
    self.stores = stores
    self.directory = directory
  }

  /// About the bytes that it writes, before compression.
  var byteCount: Int { stores.reduce(renewal?.image.byteCount ?? 0) { $0 + $1.byteCount } }

  /// Writes and syncs the segments, and puts them into the copies of the stores, from which the image is written.
  func writeSegments(inMemory: Bool = false) throws {
    let writer = SegmentWriter(directory, for: inMemory ? .memory : .flush)
    for (index, flush) in stores.enumerated() {
      if index > 0, flush.copy.database != stores[index - 1].copy.database { try writer.writePending() }
      try flush.write(with: writer, skipsDamaged: skipsDamaged)
    }
    try writer.finish()
    guard renewal != nil else { return }
    for flush in stores { try flush.install(in: flush.copy) }
  }

  /// Puts the segments into the stores.
  /// - Precondition: the task holds the lock, and no statement is running.
  func install() throws { for flush in stores { try flush.install(in: flush.store) } }

  /// Lets the stores go, with or without the new segments.
  /// - Precondition: as for `install`.
  func end() {
    for flush in stores { flush.store.unfreeze() }
    stores = []
  }
}
