import CKernels
import WeirHost
import WeirTables

enum SearchScore: String, Sendable {
  case bm25 = "bm25_score"
  case tfidf = "tfidf_score"
}

/// The rows of a shard at one moment. It shares memory with the shard, and needs no lock.
struct SearchSnapshot: Sendable {
  let schema: SearchSchema
  let documents: Vector
  let columns: [Vector?]
  /// For each inverted index the number of terms in each row, and their sum over the live rows.
  let lengths: [(ofRows: Vector, total: Int)?]
  /// For each vector index the numbers of all rows.
  let vectors: [Vector?]
  let isLive: [Bool]
  let liveCount: Int
  let threads: any Threads

  var liveRows: [Int] { isLive.indices.filter { isLive[$0] } }

  /// The first `limit` live rows of a resolved condition, ascending.
  func rows(matching match: SearchMatch, limit: Int = .max) throws -> [Int] {
    let found = try occurrences(of: match)
    let (capacity, hasRemoved) = (min(found.count, limit), liveCount < isLive.count)
    return [Int](unsafeUninitializedCapacity: capacity + 1) { rows, written in
      var (count, last) = (0, -1)
      for entry in found {
        guard count < capacity else { break }
        let row = Int(truncatingIfNeeded: entry >> 32)
        rows[count] = row
        count &+= row != last && (!hasRemoved || isLive[row]) ? 1 : 0
        last = row
      }
      written = count
    }
  }

  /// One or more entries for each matching row, also for removed rows.
  private func occurrences(of match: SearchMatch) throws -> SearchPostings {
    try Interruption.check()
    switch match {
    case .found(let words): return try phrase(words)
    case .all(let parts):
      let sorted = parts.map { (size: $0.size, match: $0) }.sorted { $0.size < $1.size }
      return try narrowed(sorted.map(\.match), keepingCommon: true)
    case .andNot(let parts): return try narrowed(parts, keepingCommon: false)
    case .any(let parts): return try union(parts)
    case .range(let column, let range):
      guard let vector = columns[column] else { return [] }
      let values = vector.pointer(Int64.self)
      var found: SearchPostings = []
      for row in isLive.indices where range.contains(values[row]) { found.append(UInt64(row) << 32) }
      return withExtendedLifetime(vector) { found }
    case .nearest(let query):
      return try vectors[query.index].map { try query.nearest(among: $0, isLive: isLive, threads: threads) } ?? []
    case .phrase, .keys, .rank: preconditionFailure("the condition is not resolved")
    }
  }

  /// The rows of the first condition that all others have, or that none of them has.
  private func narrowed(_ parts: [SearchMatch], keepingCommon: Bool) throws -> SearchPostings {
    var kept = try parts.first.map(occurrences) ?? []
    for part in parts.dropFirst() where !kept.isEmpty {
      kept = Self.filter(kept, by: try occurrences(of: part)) { cursor, entry in
        (cursor.seek(entry & ~0xFFFF_FFFF) >> 32 == entry >> 32) == keepingCommon
      }
    }
    return kept
  }

  private func phrase(_ words: [(postings: SearchPostings, offset: Int)]) throws -> SearchPostings {
    let sorted = words.sorted { $0.postings.count < $1.postings.count }
    guard let rarest = sorted.first else { return [] }
    var kept = rarest.postings
    for word in sorted.dropFirst() where !kept.isEmpty {
      try Interruption.check()
      let distance = word.offset - rarest.offset
      kept = Self.filter(kept, by: word.postings) { cursor, entry in
        let wanted = entry &+ UInt64(truncatingIfNeeded: distance)
        return wanted >> 32 == entry >> 32 && cursor.seek(wanted) == wanted
      }
    }
    return kept
  }

  @inline(__always)
  private static func filter(
    _ entries: SearchPostings, by others: SearchPostings, _ keeps: (inout SearchCursor, UInt64) -> Bool
  ) -> SearchPostings {
    others.withUnsafeBufferPointer { others in
      SearchPostings(unsafeUninitializedCapacity: entries.count) { kept, written in
        var (cursor, count) = (SearchCursor(entries: others), 0)
        for entry in entries {
          kept[count] = entry
          count &+= keeps(&cursor, entry) ? 1 : 0
        }
        written = count
      }
    }
  }

  private func union(_ parts: [SearchMatch]) throws -> SearchPostings {
    var bits = [UInt64](repeating: 0, count: isLive.count / 64 + 1)
    for part in parts {
      for entry in try occurrences(of: part) { bits[Int(entry >> 38)] |= 1 &<< (entry >> 32) }
    }
    var found: SearchPostings = []
    for index in bits.indices {
      var word = bits[index]
      while word != 0 {
        found.append(UInt64(index * 64 + word.trailingZeroBitCount) << 32)
        word &= word - 1
      }
    }
    return found
  }

  // MARK: Scores

  /// The score of each of `rows`, which ascend. The numbers of documents are those of this shard.
  func scores(_ score: SearchScore, of rows: [Int], terms: [(index: Int, postings: SearchPostings)]) throws -> Vector {
    let (k1, b) = (1.2, 0.75)
    let result = try Vector.zeros(.double, count: rows.count)
    let (sums, total) = (result.pointer(Double.self), Double(liveCount))
    for (index, postings) in terms {
      try Interruption.check()
      let frequency = Double(documentFrequency(postings))
      guard let (vector, totalLength) = lengths[index], frequency > 0 else { continue }
      let (rowLengths, average) = (vector.pointer(Int32.self), Double(totalLength) / total)
      let weight = score == .tfidf ? log(total / frequency) : log(1 + (total - frequency + 0.5) / (frequency + 0.5))
      postings.withUnsafeBufferPointer { entries in
        var cursor = SearchCursor(entries: entries)
        for (number, row) in rows.enumerated() {
          let count = Double(cursor.count(inRow: row))
          guard count > 0 else { continue }
          let norm = k1 * (1 - b + b * Double(rowLengths[row]) / average)
          sums[number] += weight * (score == .tfidf ? count : count * (k1 + 1) / (count + norm))
        }
      }
      withExtendedLifetime(vector) {}
    }
    return result
  }

  private func documentFrequency(_ postings: SearchPostings) -> Int {
    var (count, last, hasRemoved) = (0, -1, liveCount < isLive.count)
    for entry in postings {
      let row = Int(truncatingIfNeeded: entry >> 32)
      count &+= row != last && (!hasRemoved || isLive[row]) ? 1 : 0
      last = row
    }
    return count
  }
}

/// Moves forward through postings, by galloping search.
private struct SearchCursor {
  let entries: UnsafeBufferPointer<UInt64>
  var index = 0

  /// Moves to the first entry that is not below `target`, and gives it; `UInt64.max` at the end.
  @inline(__always)
  mutating func seek(_ target: UInt64) -> UInt64 {
    var step = 4
    while index &+ step < entries.count, entries[index &+ step] < target {
      index &+= step
      step &*= 2
    }
    while step > 4 {
      step &>>= 1
      index &+= index &+ step < entries.count && entries[index &+ step] < target ? step : 0
    }
    while index < entries.count, entries[index] < target { index &+= 1 }
    return index < entries.count ? entries[index] : .max
  }

  @inline(__always)
  mutating func count(inRow row: Int) -> Int {
    _ = seek(UInt64(truncatingIfNeeded: row << 32))
    let start = index
    while index < entries.count, entries[index] >> 32 == row { index &+= 1 }
    return index &- start
  }
}
