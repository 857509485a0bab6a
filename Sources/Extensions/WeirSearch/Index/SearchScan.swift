import Synchronization
import WeirHost
import WeirTables

/// A column that a query reads from a table.
enum SearchScanColumn: Sendable {
  /// True in each row. A scan has it first, so that its rows can be counted.
  case present
  case attribute(Int)
  case summary(Int)
  /// A search function that the scan cannot take over, such as one beside `or hits > 3`.
  case matches(SearchMatch)
  case score(SearchScore, terms: [(index: Int, term: [UInt8])])
  case vectorScore(SearchVectorQuery)

  func type(in schema: SearchSchema) -> SearchValueType {
    switch self {
    case .present, .matches: SearchValueType(.bool)
    case .attribute(let column), .summary(let column): schema.columns[column].valueType
    case .score, .vectorScore: SearchValueType(.double)
    }
  }

  /// The conditions whose postings the column needs.
  fileprivate var lookups: [SearchMatch] {
    switch self {
    case .matches(let match): [match]
    case .score(_, let terms): terms.map { .term($0.term, in: $0.index) }
    default: []
    }
  }
}

/// The rows of a table that match a condition, as a source of the engine. Each shard is a part.
final class SearchScan: SegmentedTable, PartitionView {
  let shape: TableSnapshot
  private let parts: [SearchShardRows]

  /// With fewer occurrences, a second thread is not worth being woken.
  private static var parallelSizeMin: Int { Shortcut.largeKernels.threshold(1 << 16) }

  /// - Parameters:
  ///   - match: nil for all rows.
  ///   - limit: the query needs no more rows of a shard.
  init(
    _ shards: [SearchShard], _ schema: SearchSchema, columns: [(name: String, source: SearchScanColumn)],
    match: SearchMatch?, limit: Int, threads: any Threads
  ) throws {
    let sources = columns.map(\.source)
    shape = try TableSnapshot(
      names: columns.map(\.name), columns: try sources.map { try Vector.empty($0.type(in: schema).storage) })
    let lookups = sources.flatMap(\.lookups) + (match.map { [$0] } ?? [])
    let snapshots = shards.map { $0.snapshot(resolving: lookups, threads: threads) }
    func open(_ shard: Int) throws -> SearchShardRows {
      let (snapshot, resolved) = snapshots[shard]
      let rows = try match.map { _ in try snapshot.rows(matching: resolved[resolved.count - 1], limit: limit) }
      return try SearchShardRows(snapshot, rows: rows, limit: limit, sources, resolved)
    }
    guard snapshots.count > 1, snapshots[0].1.contains(where: { $0.size >= Self.parallelSizeMin }) else {
      parts = try shards.indices.map(open)
      return
    }
    let opened = Mutex<[SearchShardRows?]>(Array(repeating: nil, count: shards.count))
    try threads.forEachParallel(shards.count) { shard in
      let rows = try open(shard)
      opened.withLock { $0[shard] = rows }
    }
    parts = opened.withLock { $0.compactMap { $0 } }
  }

  var levels: [PartitionLevel] { [] }
  var count: Int { parts.count }
  var isExact: Bool { true }
  func place(of partition: Int, at level: Int) -> Int { partition }
  func path(of partition: Int) -> String { "shard \(partition)" }
  func rowCount(of partition: Int) -> Int { parts[partition].rowCount }
  func open(_ partition: Int) -> any PartitionRows { parts[partition] }

  var typeName: String { "SEARCH TABLE" }
  var kind: TableKind { .regular }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func columnShape() -> TableSnapshot { shape }
  func partitions() -> any PartitionView { self }

  private static let unchangeable = KernelError.unsupported("the rows of a search are changed through their topic")
  func check(_ operation: TableOperation) throws { throw Self.unchangeable }
  func append(_ columns: [Vector]) throws -> Int { throw Self.unchangeable }

  func update(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws { throw Self.unchangeable }
}

/// The selected rows of one shard. Attributes and summaries are read at their first use.
private final class SearchShardRows: PartitionRows {
  let rowCount: Int
  private let snapshot: SearchSnapshot
  /// Nil for the first `rowCount` rows.
  private let rows: [Int]?
  private let sources: [SearchScanColumn]
  private let made: Mutex<[Vector?]>

  /// - Parameter resolved: begins with the `lookups` of the sources.
  init(
    _ snapshot: SearchSnapshot, rows matching: [Int]?, limit: Int, _ sources: [SearchScanColumn],
    _ resolved: [SearchMatch]
  ) throws {
    var selected = matching
    if matching == nil, snapshot.liveCount < snapshot.isLive.count {
      selected = Array(snapshot.isLive.indices.lazy.filter { snapshot.isLive[$0] }.prefix(limit))
    }
    let count = selected?.count ?? min(snapshot.liveCount, limit)
    (self.snapshot, self.sources, rows, rowCount) = (snapshot, sources, selected, count)
    var rest = resolved[...]
    let computed = try sources.map { source -> Vector? in
      switch source {
      case .matches:
        let found = try snapshot.rows(matching: rest.removeFirst())
        return try Self.flags(selected ?? Array(0..<count), in: found)
      case .score(let score, let terms):
        let postings = terms.map { term -> (Int, SearchPostings) in
          guard case .found(let words) = rest.removeFirst() else { return (term.index, []) }
          return (term.index, words[0].postings)
        }
        return try snapshot.scores(score, of: selected ?? Array(0..<count), terms: postings)
      case .vectorScore(let query):
        return try snapshot.vectors[query.index].map { try query.scores(of: selected ?? Array(0..<count), among: $0) }
      default: return nil
      }
    }
    made = Mutex(computed)
  }

  var keyed: KeyedRows? { nil }

  func column(_ index: Int) throws -> Vector {
    if let known = made.withLock({ $0[index] }) { return known }
    let column =
      switch sources[index] {
      case .attribute(let column), .summary(let column): try snapshot.columns[column].map(selected) ?? summary(column)
      default: try Vector.repeating(.bool(true), count: rowCount)
      }
    made.withLock { $0[index] = column }
    return column
  }

  private func selected(_ vector: Vector) throws -> Vector {
    try rows.map { try vector.gather($0) } ?? vector.slice(0, rowCount)
  }

  /// Decodes a column from the documents.
  private func summary(_ number: Int) throws -> Vector {
    let documents = SearchDocuments(
      unsafeDowncast(snapshot.documents, to: StringVector.self), rows: rows ?? Array(0..<rowCount))
    return try documents.column(number, of: snapshot.schema, isTokenized: true)
  }

  /// Whether each of `rows` is among `found`. Both ascend.
  private static func flags(_ rows: [Int], in found: [Int]) throws -> Vector {
    let result = try FixedVector(.bool, count: rows.count)
    let flags = result.pointer(Int8.self)
    var next = 0
    for (index, row) in rows.enumerated() {
      while next < found.count, found[next] < row { next += 1 }
      flags[index] = next < found.count && found[next] == row ? 1 : 0
    }
    return result
  }
}
