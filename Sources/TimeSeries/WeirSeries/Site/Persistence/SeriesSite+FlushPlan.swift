import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

// The first step of a flush does everything that a statement could notice: streams evict their closed windows, and
// expired rows go. It then copies the stores and takes the snapshot for the image, at one instant.
extension SeriesSite {
  /// The extent of a flush. All kinds treat the databases that they do not name as `routine` does.
  enum FlushKind {
    /// Writes the large heads, and the small ones when these are too many.
    case routine
    /// Writes every head of a database.
    case whole(String)
    /// The first step of `compact database`: also lets the streams evict that read an empty head.
    case compacting(String)
    /// The further steps: rewrite segments whose numbers lie below one.
    case merging(String, below: Int)
  }

  private struct StorePlan {
    let store: RowStore
    let sealsHead: Bool
    /// The expired rows that streams need.
    let retained: RetainedTimes
    var merges: [[Segment]] = []
  }

  /// Prepares a flush, which the caller has to `complete`.
  /// - Throws: `.io`, `.memory`; no row is lost then.
  /// - Precondition: no flush is running.
  func beginFlush(_ kind: FlushKind) throws -> FlushJob {
    try requireReadableDatabases()
    flushes.begin()
    isFlushDue = true
    defer { isFlushDue = false }
    do {
      return try SeriesSite.whole {
        let budget = try headBytesMax()
        // A small head is cheaper in the image than in a segment, as long as all of them together are small.
        let largeBytesMin = max(1, budget / 64)
        let smallBytes = databases.flatMap(\.stores).reduce(0) {
          $0 + ($1.meteredBytes < largeBytesMin ? $1.meteredBytes : 0)
        }
        let sealedBytesMin = smallBytes > budget / 4 ? 1 : largeBytesMin
        var mergedBytesLeft = max(4 * min(budget, 1 << 30), 16 << 20)
        // The merges may be the reason why the last flush has failed.
        if case .routine = kind, hasReportedFlushFailure { mergedBytesLeft = 0 }
        var plans: [StorePlan] = []
        var expired: [Int] = []
        for name in listedDatabases.map({ $0.name }) {
          guard let database = database(name) else { continue }
          try claiming(database) {
            try settleStreams()
            plans += try prepare(database, kind, sealedBytesMin: sealedBytesMin, &mergedBytesLeft, &expired)
          }
        }
        let job = try freeze(plans, budget: budget)
        if case .merging = kind { job.skipsDamaged = false }
        job.expiredSegments = expired
        if case .routine = kind {
          job.freesSpace = !segments.inImage.isSubset(of: segmentNumbers)
        } else {
          job.freesSpace = true
        }
        return job
      }
    } catch {
      flushes.end()
      throw error
    }
  }

  /// Prepares the streams that read the stores of a database through virtual tables.
  /// - Returns: by store, the rows before a tick that these streams still need.
  private func prepareVirtualReaders(
    of database: SeriesDatabase, before tick: Int64, sealedBytesMin: Int, erases: Bool
  ) -> [ObjectIdentifier: RetainedTimes] {
    let precision = database.precision
    let (time, unit) = (precision.stored(tick), precision.stored(Int64(1)))
    var byStore: [ObjectIdentifier: RetainedTimes] = [:]
    for stream in network.virtualReaders.streams where stream.source.isAttached {
      let links = stream.source.tables.flatMap { table in
        table.originTables.filter { $0.database === database }.map { (reader: table.ordinal, origin: $0) }
      }
      var seen: Set<ObjectIdentifier> = []
      let stores = links.map(\.origin.store).filter { seen.insert(ObjectIdentifier($0)).inserted }
      if stores.contains(where: { $0.meteredBytes >= sealedBytesMin }) { stream.evictClosedWindows(erases: erases) }
      guard stores.contains(where: { $0.hasRows(before: time) }) else { continue }
      var needed = RetainedTimes()
      stream.expireRows(before: tick, retaining: &needed, now: now)
      for (reader, origin) in links {
        for times in needed.ranges(of: reader) {
          byStore[ObjectIdentifier(origin.store), default: RetainedTimes()]
            .add(times.lowerBound / unit...times.upperBound / unit, of: [origin.ordinal], precision)
        }
      }
    }
    return byStore
  }

  /// - Parameter mergedBytesLeft: bounds the merges of one flush, so that the next one is not held up for long.
  /// - Parameter expired: gets numbers for `FlushJob.expiredSegments`.
  private func prepare(
    _ database: SeriesDatabase, _ kind: FlushKind, sealedBytesMin: Int, _ mergedBytesLeft: inout Int,
    _ expired: inout [Int]
  ) throws -> [StorePlan] {
    var (sealedBytesMin, compactsBelow, isWhole): (Int, Int?, Bool) = (sealedBytesMin, nil, false)
    switch kind {
    case .whole(database.name): (sealedBytesMin, isWhole) = (1, true)
    case .compacting(database.name): (sealedBytesMin, compactsBelow, isWhole) = (0, 0, true)
    case .merging(database.name, let end): compactsBelow = end
    default: break
    }
    let firstTick = database.firstTick(now: Expiry.removalTime(at: now))
    let firstTime = database.precision.stored(firstTick)
    defer { if isWhole { database.hasReportedExpiredRows = false } }
    let (readers, now) = (Dictionary(grouping: network.streams) { ObjectIdentifier($0.source.store) }, now)
    let read = readers.isEmpty ? [] : database.stores.filter { readers[ObjectIdentifier($0)] != nil }
    try admitReaders(to: database) { read.reduce(0) { $0 + $1.count } }
    let loading = Set(network.loads.map { ObjectIdentifier($0.source.store) })
    var plans: [StorePlan] = []
    var ofVirtualTables = prepareVirtualReaders(
      of: database, before: firstTick, sealedBytesMin: sealedBytesMin, erases: compactsBelow == 0)
    let hasVirtualReaders: Bool = !network.virtualReaders.isEmpty
    try lock.released {
      let stores = database.stores
      for store in stores {
        let (seals, expires) = (store.meteredBytes >= sealedBytesMin, store.hasRows(before: firstTime))
        var retained = ofVirtualTables.removeValue(forKey: ObjectIdentifier(store)) ?? RetainedTimes()
        // A stream that is taking in its history may need any row.
        if loading.contains(ObjectIdentifier(store)) { retained.add(.min...firstTick, of: nil, database.precision) }
        for stream in readers[ObjectIdentifier(store)] ?? [] {
          if seals { stream.evictClosedWindows(erases: compactsBelow == 0) }
          if expires { stream.expireRows(before: firstTick, retaining: &retained, now: now) }
        }
        if expires, readers[ObjectIdentifier(store)] == nil, !hasVirtualReaders,
          !loading.contains(ObjectIdentifier(store))
        {
          for view in store.segments where view.times.upperBound < firstTime && view.segment.summary.share == nil {
            expired.append(view.segment.summary.number)
          }
        }
        if expires { try store.removeExpiredSegments(before: firstTime, keeping: retained) }
        if expires, seals { store.removeExpiredRows(before: firstTime, keeping: retained) }
        plans.append(StorePlan(store: store, sealsHead: seals && store.meteredBytes > 0, retained: retained))
      }
      let policy = MergePolicy(stores, span: database.segmentSpan, compactsBelow: compactsBelow)
      // The stores with the most segments come first, so that each gets its turn.
      let order = plans.indices.sorted { (stores[$1].segments.count, $0) < (stores[$0].segments.count, $1) }
      var bytesLeft = compactsBelow == nil ? mergedBytesLeft : max(mergedBytesLeft, 1)
      for index in order where bytesLeft > 0 && !stores[index].segments.isEmpty {
        for group in policy.groups(of: stores[index]) where bytesLeft > 0 {
          plans[index].merges.append(group.map(\.segment))
          bytesLeft -= group.reduce(0) { $0 + $1.liveCount } * MergePolicy.rowBytes(of: stores[index])
        }
        let chosen = Set(plans[index].merges.joined().map { ObjectIdentifier($0) })
        guard !chosen.isEmpty else { continue }
        try stores[index].markExpiredRows(before: firstTime, keeping: plans[index].retained) {
          chosen.contains(ObjectIdentifier($0.segment))
        }
      }
      mergedBytesLeft = bytesLeft
    }
    database.removedBefore = firstTime
    return plans.filter { $0.sealsHead || !$0.merges.isEmpty }
  }

  /// Copies the stores and the rest of the site. From now on the journal keeps its records for the new file, too.
  private func freeze(_ plans: [StorePlan], budget: Int) throws -> FlushJob {
    // Statements may have run while a database was claimed.
    try settleForImage()
    let byStore = Dictionary(plans.map { (ObjectIdentifier($0.store), $0) }) { first, _ in first }
    var stores: [StoreFlush] = []
    for database in databases {
      let span = database.segmentSpan
      for plan in database.stores.compactMap({ byStore[ObjectIdentifier($0)] }) {
        stores.append(StoreFlush(plan.store, span: span, sealsHead: plan.sealsHead, merges: plan.merges))
      }
    }
    let job = FlushJob(stores, segments)
    if let journal {
      let copies = Dictionary(uniqueKeysWithValues: stores.map { (ObjectIdentifier($0.store), $0.copy) })
      do { job.renewal = (journal, try SiteImage(self).snapshot(with: copies)) } catch {
        job.end()
        throw error
      }
      journal.beginRenewal()
    }
    let stayingBytes = flushes.heads.bytes - stores.reduce(0) { $0 + $1.headBytes }
    job.headBytesDue = max(budget, stayingBytes + budget / 2)
    job.droppedHeadBytes = droppedHeadBytes
    headBytesDue = job.headBytesDue + min(budget, .max - job.headBytesDue)
    flushes.backlogBytes.store(job.byteCount, ordering: .relaxed)
    findNextExpiry()
    return job
  }

  /// Whether `FlushKind.merging` has work.
  func hasMerges(in name: String, below end: Int) -> Bool {
    guard let database = database(name) else { return false }
    let stores = database.stores
    let policy = MergePolicy(stores, span: database.segmentSpan, compactsBelow: end)
    return stores.contains { !policy.groups(of: $0).isEmpty }
  }
}
