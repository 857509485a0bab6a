import CKernels
import WeirTables

/// The postings of one index.
///
/// Each occurrence of a rare term would miss the cache four times. So occurrences wait in a short queue, and each step
/// goes over the whole queue and prefetches for the next step.
final class SearchInvertedIndex {
  private struct Occurrence {
    let probe: SearchTermTable.Probe
    let entry: UInt64
    /// The offset after a long term in `pendingBytes`.
    let end: Int
    var term = 0
  }

  @exclusivity(unchecked) private var terms = SearchTermTable()
  @exclusivity(unchecked) private var postings: [SearchPostings] = []
  @exclusivity(unchecked) private var pending: [Occurrence] = []
  @exclusivity(unchecked) private var pendingBytes: [UInt8] = []
  /// The number of terms in each row, as INT.
  let lengths: FixedVector
  /// The sum of the lengths of the live rows.
  @exclusivity(unchecked) var totalLength = 0

  /// The prefetched lines of so many occurrences stay in the cache.
  private static let pendingMax = 256

  init() throws { lengths = try FixedVector(.int, count: 0) }

  /// - Precondition: `flush` was called after the last `add`.
  func postings(of term: TextBytes) -> SearchPostings { terms.number(of: term).map { postings[$0] } ?? [] }

  @inline(__always)
  func add(_ term: TextBytes, row: Int, position: Int) {
    let probe = SearchTermTable.Probe(term)
    terms.prefetch(probe)
    if probe.isLong { pendingBytes.append(contentsOf: term) }
    let entry = UInt64(truncatingIfNeeded: row << 32 | position)
    pending.append(Occurrence(probe: probe, entry: entry, end: pendingBytes.count))
    if pending.count == Self.pendingMax { flush() }
  }

  /// Moves the added occurrences to their postings.
  func flush() {
    pending.withUnsafeMutableBufferPointer { occurrences in
      numberTerms(of: occurrences)
      postings.append(contentsOf: repeatElement([], count: terms.count - postings.count))
      postings.withUnsafeMutableBufferPointer { Self.append(occurrences, to: $0) }
    }
    pending.removeAll(keepingCapacity: true)
    pendingBytes.removeAll(keepingCapacity: true)
  }

  private func numberTerms(of occurrences: UnsafeMutableBufferPointer<Occurrence>) {
    pendingBytes.withUnsafeBufferPointer { bytes in
      var start = 0
      for index in occurrences.indices {
        let occurrence = occurrences[index]
        occurrences[index].term = terms.number(adding: bytes.part(start, occurrence.end), occurrence.probe)
        start = occurrence.end
      }
    }
  }

  private static func append(
    _ occurrences: UnsafeMutableBufferPointer<Occurrence>, to lists: UnsafeMutableBufferPointer<SearchPostings>
  ) {
    // An array is the address of its header. Reading it as an array would touch that header before it is prefetched.
    let headers = UnsafeRawBufferPointer(lists)
    for occurrence in occurrences {
      let offset = occurrence.term * MemoryLayout<SearchPostings>.stride
      weir_prefetch(UnsafeRawPointer(bitPattern: headers.load(fromByteOffset: offset, as: UInt.self) &+ countOffset))
    }
    for occurrence in occurrences {
      lists[occurrence.term].withUnsafeBufferPointer { weir_prefetch($0.baseAddress?.advanced(by: $0.count)) }
    }
    for occurrence in occurrences { lists[occurrence.term].append(occurrence.entry) }
  }

  /// The offset of the count in the header of an array, between its reference count and its capacity.
  private static var countOffset: UInt { 16 }
}
