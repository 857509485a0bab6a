import WeirTables

/// The postings of one index.
///
/// The postings of a rare term are in no cache. So new occurrences are collected and sorted by term, and each list of
/// postings is touched once for many of them.
final class SearchInvertedIndex {
  /// An occurrence whose slot in `terms` is being prefetched.
  private struct Queued {
    let probe: SearchTermTable.Probe
    let entry: UInt64
    /// The offset after a long term in `queuedBytes`.
    let end: Int
  }

  private struct Occurrence {
    let term: Int
    let entry: UInt64
  }

  private var terms = SearchTermTable()
  private var postings: [SearchPostings] = []
  private var queue: [Queued] = []
  private var queuedBytes: [UInt8] = []
  /// The occurrences that are not in `postings` yet.
  private var pending: [Occurrence] = []
  /// A counter for each term, which is 0 outside of `movePending`.
  private var counters: [UInt32] = []
  /// The number of terms in each row, as INT.
  let lengths: FixedVector
  /// The sum of the lengths of the live rows.
  var totalLength = 0

  /// The prefetched slots of so many occurrences stay in the cache.
  private static let queueMax = 256
  /// A search waits while so many occurrences are moved.
  private static let pendingMax = 1 << 19

  init() throws { lengths = try FixedVector(.int, count: 0) }

  /// - Precondition: the caller holds the lock of the shard.
  func postings(of term: TextBytes) -> SearchPostings {
    flush()
    return terms.number(of: term).map { postings[$0] } ?? []
  }

  @inline(__always)
  func add(_ term: TextBytes, row: Int, position: Int) {
    let probe = SearchTermTable.Probe(term)
    terms.prefetch(probe)
    if probe.isLong { queuedBytes.append(contentsOf: term) }
    let entry = UInt64(truncatingIfNeeded: row << 32 | position)
    queue.append(Queued(probe: probe, entry: entry, end: queuedBytes.count))
    guard queue.count == Self.queueMax else { return }
    numberTerms()
    if pending.count >= Self.pendingMax { movePending() }
  }

  /// Moves all added occurrences to their postings.
  func flush() {
    guard !queue.isEmpty || pending.capacity > 0 else { return }
    numberTerms()
    movePending()
    pending = []
  }

  private func numberTerms() {
    queuedBytes.withUnsafeBufferPointer { bytes in
      var start = 0
      for queued in queue {
        let term = terms.number(adding: bytes.part(start, queued.end), queued.probe)
        pending.append(Occurrence(term: term, entry: queued.entry))
        start = queued.end
      }
    }
    queue.removeAll(keepingCapacity: true)
    queuedBytes.removeAll(keepingCapacity: true)
  }

  private func movePending() {
    postings.append(contentsOf: repeatElement([], count: terms.count - postings.count))
    counters.append(contentsOf: repeatElement(0, count: terms.count - counters.count))
    let entries = UnsafeMutableBufferPointer<UInt64>.allocate(capacity: pending.count)
    let present = counters.withUnsafeMutableBufferPointer { Self.sort(pending, into: entries, ends: $0) }
    var start = 0
    for term in present {
      let end = Int(counters[term])
      postings[term].append(contentsOf: UnsafeBufferPointer(rebasing: entries[start..<end]))
      counters[term] = 0
      start = end
    }
    entries.deallocate()
    pending.removeAll(keepingCapacity: true)
  }

  /// Groups the entries by term with a counting sort, which keeps their order.
  /// - Parameter ends: 0 for each term; afterwards the offset after its entries.
  /// - Returns: the terms, in the order of their groups.
  private static func sort(
    _ occurrences: [Occurrence], into entries: UnsafeMutableBufferPointer<UInt64>,
    ends: UnsafeMutableBufferPointer<UInt32>
  ) -> [Int] {
    var present: [Int] = []
    for occurrence in occurrences {
      if ends[occurrence.term] == 0 { present.append(occurrence.term) }
      ends[occurrence.term] += 1
    }
    var start: UInt32 = 0
    for term in present {
      let count = ends[term]
      ends[term] = start
      start += count
    }
    for occurrence in occurrences {
      entries[Int(ends[occurrence.term])] = occurrence.entry
      ends[occurrence.term] += 1
    }
    return present
  }
}
