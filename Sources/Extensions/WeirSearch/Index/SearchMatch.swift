import WeirTables

/// Occurrences in ascending order: the row in the upper 32 bits, the position of the word in the lower ones.
typealias SearchPostings = [UInt64]

/// A condition that the indexes of a shard answer.
indirect enum SearchMatch: Sendable {
  /// Terms of an index, each at its distance from the first; one term is a phrase too.
  case phrase(index: Int, [(term: [UInt8], offset: Int)])
  case keys([[UInt8]])
  case range(column: Int, ClosedRange<Int64>)
  case nearest(SearchVectorQuery)
  case all([SearchMatch])
  case any([SearchMatch])
  /// The first without the others.
  case andNot([SearchMatch])
  /// The rows of the first. The terms of the others count for scores.
  case rank([SearchMatch])
  /// A phrase or keys in the snapshot of one shard.
  case found([(postings: SearchPostings, offset: Int)])

  static let nothing = SearchMatch.any([])

  static func term(_ term: [UInt8], in index: Int) -> SearchMatch { .phrase(index: index, [(term, 0)]) }

  /// The terms that count for scores.
  var scoredTerms: [(index: Int, term: [UInt8])] {
    switch self {
    case .phrase(let index, let words): words.map { (index, $0.term) }
    case .all(let parts), .any(let parts), .rank(let parts): parts.flatMap(\.scoredTerms)
    case .andNot(let parts): parts[0].scoredTerms
    case .keys, .range, .nearest, .found: []
    }
  }

  /// The searches that `vector_score` can refer to.
  var vectorQueries: [SearchVectorQuery] {
    switch self {
    case .nearest(let query): [query]
    case .all(let parts), .any(let parts), .rank(let parts), .andNot(let parts): parts.flatMap(\.vectorQueries)
    case .phrase, .keys, .range, .found: []
    }
  }

  /// Keys that include those of all matching rows; nil when the condition does not fix the key.
  var fixedKeys: [[UInt8]]? {
    switch self {
    case .keys(let keys): return keys
    case .all(let parts): return parts.compactMap(\.fixedKeys).min { $0.count < $1.count }
    case .any(let parts):
      let keys = parts.compactMap(\.fixedKeys)
      return keys.count == parts.count && !parts.isEmpty ? keys.flatMap { $0 } : nil
    case .andNot(let parts), .rank(let parts): return parts[0].fixedKeys
    case .phrase, .range, .nearest, .found: return nil
    }
  }

  /// An upper bound of the occurrences of a resolved condition.
  var size: Int {
    switch self {
    case .found(let words): words.map(\.postings.count).min() ?? 0
    case .all(let parts): parts.map(\.size).min() ?? 0
    case .any(let parts): parts.reduce(0) { $0 + $1.size }
    case .andNot(let parts), .rank(let parts): parts[0].size
    case .nearest(let query): query.count * query.probes.count
    case .phrase, .keys, .range: Int(Int32.max)
    }
  }

  func resolved(in contents: SearchShardContents) -> SearchMatch {
    switch self {
    case .phrase(let index, let words):
      let inverted = contents.inverted[index]
      return .found(words.map { ($0.term.withUnsafeBufferPointer { inverted?.postings(of: $0) } ?? [], $0.offset) })
    case .keys(let keys):
      let rows = keys.compactMap { $0.withUnsafeBufferPointer(contents.row) }
      return .found([(rows.map { UInt64($0) << 32 }.sorted(), 0)])
    case .all(let parts): return .all(parts.map { $0.resolved(in: contents) })
    case .any(let parts): return .any(parts.map { $0.resolved(in: contents) })
    case .andNot(let parts): return .andNot(parts.map { $0.resolved(in: contents) })
    case .rank(let parts): return parts[0].resolved(in: contents)
    case .nearest(let query): return .nearest(query.resolved(by: contents.inverted[query.index]))
    case .range, .found: return self
    }
  }
}
