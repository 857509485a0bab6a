import WeirHost
import WeirRuntime
import WeirTables

/// Rows that a step collects: held in memory first, and written to a spill file in chunks.
///
///     try rows.add(columns)
///     if !rows.fits { try rows.write(try rows.takeHeld(), cuts: cuts, way: "sorted runs") }
///     let columns = try rows.read([(chunk: 0, blocks: 0..<2)])
///
/// A later part may widen the type of a column, as a later group does. All rows are read with the widest type.
package final class SpilledRows {
  struct Chunk {
    fileprivate let columns: [SpilledColumn]
    /// The first row of each block, and the number of rows.
    let cuts: [Int]

    var blockCount: Int { cuts.count - 1 }
    func rowCount(_ blocks: Range<Int>) -> Int { cuts[blocks.upperBound] - cuts[blocks.lowerBound] }
    func byteCount(_ blocks: Range<Int>) -> Int { columns.reduce(0) { $0 + $1.byteCount(blocks, cuts: cuts) } }
  }

  let budget: PartBudget
  private var builders: [ColumnBuilder] = []
  /// The columns without rows, as they were last taken.
  private var shape: [Vector] = []
  private var file: SpillFile?
  private(set) var chunks: [Chunk] = []
  private(set) var heldCount = 0
  private(set) var heldBytes = 0
  private var writtenCount = 0

  package init(_ budget: PartBudget) { self.budget = budget }

  package var rowCount: Int { heldCount + writtenCount }
  package var isSpilled: Bool { !chunks.isEmpty }
  /// Whether an operator can run on the rows that are held.
  var fits: Bool { budget.holds(rows: heldCount, bytes: heldBytes) }

  /// Copies rows, so that they keep no memory of their source alive.
  /// - Precondition: there is a column, and each part has as many.
  func add(_ columns: [Vector]) throws {
    precondition(!columns.isEmpty && (shape.isEmpty || shape.count == columns.count), "a part has other columns")
    if shape.isEmpty { shape = try columns.map { try $0.isEmpty ? $0 : $0.emptyLike(capacity: 0) } }
    guard !columns[0].isEmpty else { return }
    if builders.isEmpty { builders = columns.map { _ in ColumnBuilder(capacity: 0) } }
    let isLarge = columns[0].count * columns.count >= RowPieces.parallelRowsMin
    let added = try (isLarge ? budget.threads : SerialThreads()).mapParallel(columns.count) { index in
      var builder = builders[index]
      try builder.add(.vector(columns[index]), count: columns[index].count)
      return (builder: builder, bytes: columns[index].byteCount)
    }
    builders = added.map(\.builder)
    heldBytes += added.reduce(0) { $0 + $1.bytes }
    heldCount += columns[0].count
  }

  /// Removes the rows that are held, and gives them.
  func takeHeld() throws -> [Vector] {
    guard heldCount > 0 else { return shape.map { $0.sharingHeader() } }
    let columns = try builders.map { try $0.finish() }
    shape = try columns.map { try $0.emptySharingSymbols() }
    builders = try shape.map { try ColumnBuilder(like: $0, capacity: 0) }
    heldCount = 0
    heldBytes = 0
    return columns
  }

  /// Writes rows that were held as the next chunk.
  /// - Parameters:
  ///   - way: says in a profile how the rows are arranged.
  ///   - arranged: puts a column into the order of the chunk. Several threads call it.
  func write(_ columns: [Vector], cuts: [Int], way: String, arranged: (Vector) throws -> Vector = { $0 }) throws {
    let file = try file ?? SpillFile(budget)
    self.file = file
    try budget.session.step("spill \(way)") {
      let written = try budget.threads.mapParallel(columns.count) {
        try SpilledColumn(arranged(columns[$0]), cuts: cuts, file)
      }
      chunks.append(Chunk(columns: written, cuts: cuts))
      writtenCount += cuts[cuts.count - 1]
      budget.session.profile?.add(rows: cuts[cuts.count - 1])
      budget.session.profile?.note("\(QueryProfile.memory(file.size)) on disk")
    }
  }

  /// Writes rows that were held as the next chunk, with a block for each of their groups.
  func write(_ columns: [Vector], by grouping: RowGrouping, way: String) throws {
    let cuts = grouping.counts().reduce(into: [0]) { $0.append($0[$0.count - 1] + $1) }
    try write(columns, cuts: cuts, way: way) { try grouping.arranged($0, from: cuts.dropLast()) }
  }

  /// Reads and concatenates blocks.
  /// - Parameter first: rows that come before them.
  /// - Precondition: no rows are held.
  func read(_ pieces: [(chunk: Int, blocks: Range<Int>)], after first: [Vector]? = nil) throws -> [Vector] {
    precondition(heldCount == 0, "the types of the columns are not final")
    guard let file else { return try takeHeld() }
    let filled = pieces.filter { chunks[$0.chunk].rowCount($0.blocks) > 0 }
    let count = filled.reduce(first?[0].count ?? 0) { $0 + chunks[$1.chunk].rowCount($1.blocks) }
    return try budget.threads.mapParallel(shape.count) { index in
      var all = try ColumnBuilder(like: shape[index], capacity: count)
      if let first { try all.add(.vector(first[index]), count: first[index].count) }
      for (chunk, blocks) in filled {
        let values = try chunks[chunk].columns[index].read(blocks, cuts: chunks[chunk].cuts, file)
        try all.add(.vector(values), count: values.count)
      }
      return try all.finish()
    }
  }

  // MARK: Rows that keep their order

  /// Adds rows, and writes them when they are too many.
  package func append(_ columns: [Vector]) throws {
    try add(columns)
    if !fits { try flush() }
  }

  /// Writes the rows that are held.
  package func flush() throws {
    let cuts = stride(from: 0, to: heldCount, by: ColumnSlices.partRows) + [heldCount]
    if heldCount > 0 { try write(try takeHeld(), cuts: cuts, way: "in order") }
  }

  /// Hands on the appended rows in at least one part. Rows that were never written can be taken once only.
  package func forEachPart(_ take: ([Vector]) throws -> Void) throws {
    guard isSpilled else { return try take(try takeHeld()) }
    try flush()
    for chunk in chunks.indices { try take(try read([blocks(of: chunk)])) }
  }

  /// The columns with their final types, without rows.
  package func noRows() throws -> [Vector] {
    try heldCount == 0 ? shape : builders.map { try $0.finish().emptyLike(capacity: 0) }
  }

  /// All appended rows at once.
  package func all() throws -> [Vector] {
    if isSpilled { try flush() }
    do { return try isSpilled ? read(chunks.indices.map(blocks)) : takeHeld() } catch  where error.isOutOfMemory {
      throw tooMany
    }
  }

  func blocks(of chunk: Int) -> (chunk: Int, blocks: Range<Int>) { (chunk, 0..<chunks[chunk].blockCount) }

  /// Adds rows of a result.
  /// - Parameter maySpill: false for a result that has to fit.
  package func collect(_ columns: [Vector], maySpill: Bool) throws {
    guard !maySpill else { return try append(columns) }
    do { try add(columns) } catch  where error.isOutOfMemory { throw tooMany }
  }

  /// Blames a lack of memory on the collected rows, if these exceed the budget.
  package func explaining(_ error: any Error) -> any Error { error.isOutOfMemory && !fits ? tooMany : error }

  private var tooMany: KernelError {
    KernelError(
      .memory, "out of memory: the result of the query has more than \(rowCount) rows, which do not fit",
      hint: "aggregate or limit them, or give the query directly to `saveText` or `append!`")
  }

  /// The appended rows, to be read block by block and column by column.
  /// - Parameter position: gives the position of a column of the source among the appended ones.
  /// - Returns: blocks with the types that the columns had when each was written.
  package func source(position: @escaping @Sendable (Int) -> Int = { $0 }) throws -> any RowSource {
    try flush()
    let blocks = chunks.indices.flatMap { chunk in (0..<chunks[chunk].blockCount).map { (chunk, $0..<$0 + 1) } }
    return Blocks(chunks: chunks, file: try file ?? SpillFile(budget), blocks: blocks, position: position)
  }

  // Unchecked: nothing that it reads changes.
  private struct Blocks: RowSource, @unchecked Sendable {
    let chunks: [Chunk]
    let file: SpillFile
    let blocks: [(chunk: Int, range: Range<Int>)]
    let position: (Int) -> Int

    var count: Int { blocks.count }
    func rowCount(of part: Int) -> Int { chunks[blocks[part].chunk].rowCount(blocks[part].range) }

    func open(_ part: Int) -> any PartitionRows {
      ComputedRows(rowCount: rowCount(of: part)) { index in
        let chunk = chunks[blocks[part].chunk]
        return try chunk.columns[position(index)].read(blocks[part].range, cuts: chunk.cuts, file)
      }
    }
  }
}

extension Error {
  package var isOutOfMemory: Bool { ScriptError(self, at: .none).kind == .memory }
}
