import Synchronization
import WeirHost

/// Computes a column block by block, on all threads (morsel-driven execution). A thread takes the next few blocks as
/// soon as it has finished its last ones.
///
///     let column = try RowBlocks(rowCount: names.count, threads).column(like: sample) {
///       { rows in try kernel(names.slice(rows.lowerBound, rows.count)) }
///     }
package struct RowBlocks {
  package typealias Kernel = (_ rows: Range<Int>) throws -> Vector?

  package static let defaultBlockRows = ElementChain.blockRows
  /// The blocks that a thread takes at a time.
  package static let blocksPerMorsel = 4

  private let rowCount: Int
  private let blockRows: Int
  private let threads: any Threads

  package init(rowCount: Int, blockRows: Int = defaultBlockRows, _ threads: any Threads) {
    self.rowCount = rowCount
    self.blockRows = blockRows
    self.threads = threads
  }

  /// Whether blocks of this type can be joined. Symbols can only if they share their dictionary.
  package static func canJoin(_ block: Vector) -> Bool { block.storage.isFixedWidth || block.storage == .string }

  /// The column of a kernel that all threads can share. Where blocks fail, it gets all rows at once, and so decides
  /// the result or the error.
  package func column(_ kernel: @escaping (_ rows: Range<Int>) throws -> Vector) throws -> Vector {
    guard threads.parallelism > 1, rowCount > 0, let sample = try? kernel(0..<1) else {
      return try kernel(0..<rowCount)
    }
    return try column(like: sample) { kernel } ?? kernel(0..<rowCount)
  }

  /// - Parameters:
  ///   - sample: has the type of the column.
  ///   - sharesTexts: whether all blocks have the arena or the dictionary of `sample`. Otherwise strings are copied.
  ///   - makeKernel: is called once on each thread.
  /// - Returns: nil when a block fails, or has another type or length. The caller then computes all rows at once, so
  ///   that neither the result nor the error depends on the blocks.
  /// - Throws: `.memory` when the column does not fit, `.interrupted`.
  package func column(like sample: Vector, sharesTexts: Bool = false, _ makeKernel: () -> Kernel) throws -> Vector? {
    guard sharesTexts || RowBlocks.canJoin(sample) else { return nil }
    let type: ElementType = sample.storage == .string ? .long : sample.storage == .symbol ? .int : sample.type
    let elements = try FixedVector(type, count: rowCount, scale: sample.scale)
    let arena = (sample as? StringVector).map { sharesTexts ? $0.arena : StringArena() }
    let morselRows = blockRows * RowBlocks.blocksPerMorsel
    let next = Atomic(0)
    let hasFailed = Atomic(false)
    func work(_ kernel: Kernel) throws -> Bool {
      while !hasFailed.load(ordering: .relaxed) {
        let first = next.wrappingAdd(morselRows, ordering: .relaxed).oldValue
        guard first < rowCount else { break }
        for start in stride(from: first, to: min(first + morselRows, rowCount), by: blockRows) {
          try Interruption.check()
          let rows = start..<min(start + blockRows, rowCount)
          guard let block = try kernel(rows), block.isLike(sample, count: rows.count) else { return false }
          try RowBlocks.store(block, at: elements.raw + start * elements.storage.width, arena)
        }
      }
      return true
    }
    threads.perform(count: min(threads.parallelism, (rowCount + morselRows - 1) / morselRows)) { _ in
      if (try? work(makeKernel())) != true { hasFailed.store(true, ordering: .relaxed) }
    }
    try Interruption.check()
    guard !hasFailed.load(ordering: .relaxed) else { return nil }
    if let arena { return StringVector(sample.type, references: elements, arena: arena) }
    return (sample as? SymbolVector).map { SymbolVector(codes: elements, dictionary: $0.dictionary) } ?? elements
  }

  /// Writes the elements of a block. Strings of another arena are copied into `arena`.
  static func store(_ block: Vector, at target: UnsafeMutableRawPointer, _ arena: StringArena?) throws {
    if let arena, let strings = block as? StringVector, strings.arena !== arena {
      return try strings.copy(0..<block.count, into: arena, references: target.assumingMemoryBound(to: UInt64.self))
    }
    withExtendedLifetime(block) { target.copyMemory(from: block.raw, byteCount: block.count * block.storage.width) }
  }
}

extension Vector {
  /// Whether it has `count` elements of the type of `other`.
  package final func isLike(_ other: Vector, count: Int) -> Bool {
    self.count == count && scalarTag == other.scalarTag && storage == other.storage
  }
}
