import WeirRuntime
import WeirTables

// The stored offsets that Weir keeps without being asked, so that no row counts twice or is left out.
extension StreamHub {
  /// Removes the offset of a subscription that has just ended. If saved engines have counted its rows, `offset=-2`
  /// goes on after these rows for as long as the engines keep their states.
  func releaseOffset(of topic: String) throws {
    let saved: Subscription? = monitor.withLock {
      endedSubscriptions.first { $0.topic == topic && $0.progress.hasFile && $0.pipelineNode.owner == nil }
    }
    if let saved, saved.hasDurableSource {
      // Rows that a later subscription reads again are no replay.
      try journals.removeFiles(in: offsetFolder.journalPath(of: topic))
      try saved.progress.leaveToSnapshots()
    } else {
      _ = try removeOffset(of: topic)
    }
  }

  /// The offset at which a `SourceFollower` resumes; nil for any other request. Without a stored offset, it gets the
  /// rows of this process.
  func resumingOffset(ofFollower request: SubscriptionRequest, _ store: (any OffsetStore)?) -> Int? {
    guard request.isOfFollower, request.offset == MessageBlock.stored else { return nil }
    let files: StreamFiles? = (request.table.sink as? TablePersistence)?.files
    guard let next = store?.offset.map({ $0 + 1 }) else { return files?.firstNewOffset ?? MessageBlock.latest }
    guard let first = files?.offsets.lowerBound, next < first else { return next }
    notify("weir: \(first - next) rows of \(request.tableName) have expired before the streams on it have got them")
    return first
  }

  /// Stores the start of a `SourceFollower`, so that a crash before its first batch loses no row.
  func storeStart(_ offset: Int, ofFollower request: SubscriptionRequest, _ progress: SubscriptionProgress) throws {
    guard request.isOfFollower, progress.hasFile else { return }
    try request.table.makeRowsDurable()
    try progress.storeStart(offset)
  }
}

extension SubscriptionRequest {
  fileprivate var isOfFollower: Bool {
    if case .target(let value) = handler { value.cell.rowTarget is any SourceFollower } else { false }
  }
}
