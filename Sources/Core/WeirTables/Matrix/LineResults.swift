import Synchronization
import WeirHost

/// The results of a kernel for each column or row of a matrix.
package enum LineResults {
  /// Results of one fixed-width type and one length, one after the other.
  case joined(Vector, length: Int)
  case separate([Vector])

  /// Threads take so many cells at a time.
  private static let pieceCells = 1 << 15

  /// Computes the results, on several threads for many lines of numbers. Each is copied to its place while it is in the
  /// cache.
  /// - Parameters:
  ///   - source: the cells of all lines.
  ///   - line: runs no script code, and is called once for each index.
  /// - Throws: the error of the first line that fails.
  package init(count: Int, of source: Vector, _ threads: any Threads, _ line: (Int) throws -> Vector) throws {
    guard count > 1 else {
      self = .separate(try (0..<count).map(line))
      return
    }
    let first = try line(0)
    guard source.storage.isFixedWidth, first.storage.isFixedWidth, first.count == source.count / count else {
      self = .separate(try [first] + (1..<count).mapRows(line))
      return
    }
    let (length, bytes) = (first.count, first.count * first.storage.width)
    let all = try FixedVector(first.type, count: count * length, scale: first.scale)
    let misfits = Mutex([Int: Vector]())
    // A kernel has the threads to itself when the lines are few and long.
    let isParallel = source.count >= RowPieces.parallelRowsMin && count >= 4 * threads.parallelism
    let step = max(1, Self.pieceCells / max(1, length))
    try (isParallel ? threads : SerialThreads()).forEachParallel((count + step - 1) / step) { piece in
      try Interruption.check()
      for index in piece * step..<min(count, (piece + 1) * step) {
        let result = index == 0 ? first : try line(index)
        guard result.storage == all.storage, result.type == all.type, result.scale == all.scale, result.count == length
        else {
          misfits.withLock { $0[index] = result }
          continue
        }
        withExtendedLifetime(result) { (all.raw + index * bytes).copyMemory(from: result.raw, byteCount: bytes) }
      }
    }
    let others = misfits.withLock { $0 }
    self =
      others.isEmpty
      ? .joined(all, length: length) : .separate((0..<count).map { others[$0] ?? all.slice($0 * length, length) })
  }
}
