import Synchronization
import WeirHost
import WeirTables

/// Files whose reader can test rows, and stores each column by itself. All methods are thread-safe.
protocol FilteringFileParts: FileParts {
  /// For each part the reader's conditions, which hold at least for the rows within all bounds. A part has none if they
  /// would leave no row out.
  func conditions(for bounds: [ColumnBound], in parts: [Int]) throws -> [[String]]
  func canReadTogether(_ first: Int, _ second: Int) -> Bool
  /// The rows for which the conditions hold, part after part.
  /// - Returns: nil for more than `rowsMax` rows.
  func read(
    _ columns: [Int], of parts: [Int], where conditions: [String], rowsMax: Int
  ) throws -> (rowCounts: [Int], columns: [Vector])?
}

/// The rows that the bounds of a query leave of its parts, read before the query runs.
///
/// The rows stay in memory, so filtering ends at a limit, and when it leaves many rows. The other parts are read whole,
/// as is a part whose filtered read fails: that read reports the error, if the query needs the column.
struct FilteredParts: Sendable {
  /// Parts that are read together, because each read has a fixed cost.
  private final class Batch: Sendable {
    let parts: [Int]
    let conditions: [String]
    let rowCounts: [Int]
    let columns: Mutex<[Int: Vector]>

    init(_ request: Request, rowCounts: [Int], columns: [Int: Vector]) {
      parts = request.parts
      conditions = request.conditions
      self.rowCounts = rowCounts
      self.columns = Mutex(columns)
    }
  }

  private struct Request {
    var parts: [Int]
    let conditions: [String]
    var rowCount: Int
  }

  private let files: any FilteringFileParts
  /// By part: its batch, and its rows there.
  private var places: [Int: (batch: Batch, rows: Range<Int>)] = [:]

  /// 64 MB of doubles.
  private static let cellsMax = 1 << 23
  /// A filter pays if it leaves at most one of so many rows.
  private static let fewShare = 4
  /// Ctrl-C waits for the end of a batch.
  private static let batchRowsMax = 1 << 21
  /// The files that all threads together have open.
  private static let openFilesMax = 64

  /// - Parameters:
  ///   - parts: the parts that the query opens.
  ///   - columns: the columns to read at once. Others are read when they are asked for.
  init(
    _ files: any FilteringFileParts, _ parts: [Int], bounds: [ColumnBound], columns: [Int], _ threads: any Threads
  )
    throws
  {
    self.files = files
    var waiting = try zip(parts, files.conditions(for: bounds, in: parts)).filter { !$1.isEmpty }
      .map { Request(parts: [$0], conditions: $1, rowCount: try files.rowCount(of: $0)) }[...]
    var roomRows = Self.cellsMax / max(columns.count, 4)
    // The first parts show how many rows the conditions leave, at a low cost.
    var partsMax = 1
    while !waiting.isEmpty {
      try Interruption.check()
      let requests = (0..<threads.parallelism).compactMap { _ in takeBatch(&waiting, partsMax: partsMax) }
      let batches = try read(requests, columns, rowsMax: roomRows / requests.count, threads)
      for batch in batches { roomRows -= add(batch) }
      guard batches.count == requests.count else { return }
      let share = (waiting.count + threads.parallelism - 1) / threads.parallelism
      partsMax = min(share, Self.openFilesMax / threads.parallelism)
    }
  }

  private func takeBatch(_ waiting: inout ArraySlice<Request>, partsMax: Int) -> Request? {
    guard var batch = waiting.popFirst() else { return nil }
    while batch.parts.count < partsMax, let next = waiting.first, batch.rowCount + next.rowCount <= Self.batchRowsMax,
      next.conditions == batch.conditions, files.canReadTogether(batch.parts[0], next.parts[0])
    {
      batch.parts += next.parts
      batch.rowCount += next.rowCount
      waiting.removeFirst()
    }
    return batch
  }

  /// - Returns: the batches that were read, and have few rows.
  private func read(_ requests: [Request], _ columns: [Int], rowsMax: Int, _ threads: any Threads) throws -> [Batch] {
    let batches = Mutex<[Batch]>([])
    threads.perform(count: requests.count) { index in
      let request = requests[index]
      // A few thousand rows cost less than a second read.
      let limit = min(rowsMax, max(request.rowCount / Self.fewShare, 4096))
      guard let found = try? files.read(columns, of: request.parts, where: request.conditions, rowsMax: limit)
      else { return }
      let vectors = Dictionary(uniqueKeysWithValues: zip(columns, found.columns))
      let batch = Batch(request, rowCounts: found.rowCounts, columns: vectors)
      batches.withLock { $0.append(batch) }
    }
    try Interruption.check()
    return batches.withLock { $0 }
  }

  /// - Returns: the number of its rows.
  private mutating func add(_ batch: Batch) -> Int {
    var start = 0
    for (part, count) in zip(batch.parts, batch.rowCounts) {
      places[part] = (batch, start..<start + count)
      start += count
    }
    return start
  }

  /// Nil for a part that is not filtered.
  func rowCount(of part: Int) -> Int? { places[part]?.rows.count }

  /// Nil for a part that is not filtered.
  func column(_ index: Int, of part: Int) throws -> Vector? {
    guard let (batch, rows) = places[part] else { return nil }
    if let known = batch.columns.withLock({ $0[index] }) { return known.slice(rows.lowerBound, rows.count) }
    let values: Vector
    do { values = try column(index, of: batch.parts, in: batch, rowCounts: batch.rowCounts) } catch {
      // The error may be in another part.
      guard batch.parts.count > 1 else { throw error }
      return try column(index, of: [part], in: batch, rowCounts: [rows.count])
    }
    batch.columns.withLock { $0[index] = values }
    return values.slice(rows.lowerBound, rows.count)
  }

  private func column(_ index: Int, of parts: [Int], in batch: Batch, rowCounts: [Int]) throws -> Vector {
    try Interruption.check()
    let found = try files.read([index], of: parts, where: batch.conditions, rowsMax: rowCounts.reduce(0, +))
    guard let found, found.rowCounts == rowCounts else {
      throw KernelError(.io, "'\(files.paths[parts[0]])' has changed")
    }
    return found.columns[0]
  }
}
