import WeirHost
import WeirRuntime
import WeirTables

/// The handler of a mirror's subscription.
final class MirrorWriter: HeapObject, SourceFollower, @unchecked Sendable {
  // Unchecked: `lock` guards `lastKey` and the use of `changes`.
  private let writer: SeriesWriter
  private let layout: MirrorLayout
  private let shape: TableSnapshot
  /// Nil for a stream table.
  private let changes: (any NumberedChanges)?
  private let lock: RecursiveLock = RecursiveLock()
  /// For a stream table it starts at the time in nanoseconds, so that the keys of a later process differ.
  private var lastKey: Int

  init(
    _ writer: SeriesWriter, _ layout: MirrorLayout, shape: TableSnapshot, changes: (any NumberedChanges)?, lastKey: Int
  ) {
    self.writer = writer
    self.layout = layout
    self.shape = shape
    self.changes = changes
    self.lastKey = lastKey
  }

  var kind: TableKind { .regular }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func columnShape() -> TableSnapshot { shape }

  func append(_ given: [Vector]) throws -> Int {
    guard changes == nil else { return try catchUp() }
    var columns: [Vector] = Array(given.prefix(shape.columns.count))
    let times: Vector = columns.remove(at: layout.timeColumn)
    let before: Int = lock.withLock { exchange(&lastKey, with: lastKey + times.count) }
    let keys: Vector = try FixedVector.ofIntegers(.long, count: times.count) { Int64(before + 1 + $0) }
    return try store([times, keys] + columns)
  }

  /// Stores the lines of the wide table that the mirror lacks. After a failed write, the next call stores them again.
  @discardableResult
  func catchUp() throws -> Int {
    try lock.withLock {
      var outcomes: [Result<Int, any Error>] = []
      while let (numbers, lines) = try changes?.lines(after: lastKey) {
        let outcome: Result<Int, any Error> = Result { try store(try columns(of: lines, numbers)) }
        if case .failure(let error) = outcome, !Self.isOfValues(error) { throw error }
        outcomes.append(outcome)
        lastKey = numbers[numbers.count - 1]
      }
      return try outcomes.reduce(0) { $0 + (try $1.get()) }
    }
  }

  private func columns(of lines: [Vector], _ numbers: [Int]) throws -> [Vector] {
    var columns: [Vector] = lines
    let versions: Vector = columns.remove(at: layout.timeColumn)
    let values: Vector = columns[columns.count - 2]
    let (texts, doubles): (Vector, Vector) = (try Vector.empty(.string), try Vector.empty(.double))
    for row in numbers.indices {
      let value = values.cell(at: row)
      try texts.append(.string(value.isNull ? "" : value.textValue ?? value.text))
      let isNumber: Bool = value.elementType.isFloating || value.elementType.category == .integral
      try doubles.append(isNumber ? value.copy() : .void)
    }
    columns[columns.count - 2] = texts
    // A deletion of all versions has no version, and gets the time of its write.
    let times: Vector = try FixedVector.ofIntegers(.long, count: numbers.count) { row in
      versions.isNull(at: row) ? LineNumber.microsecond(of: numbers[row]) / 1000 : versions.cell(at: row).rawInteger
    }
    return [times, try FixedVector.ofIntegers(.long, count: numbers.count) { Int64(numbers[$0]) }] + columns + [doubles]
  }

  private static func isOfValues(_ error: any Error) -> Bool {
    (error as? KernelError).map { [.value, .range, .type].contains($0.kind) } ?? false
  }

  /// Stores all rows that fit, and then throws the error of the first that does not, such as one without a time.
  private func store(_ columns: [Vector]) throws -> Int {
    let count: Int = columns[0].count
    do { return try writer.append(columns) } catch  where count > 1 && Self.isOfValues(error) {
      // A row that is written twice replaces itself, so it does not matter how far the first attempt came.
      let halves: [Result<Int, any Error>] = [0..<count / 2, count / 2..<count].map { rows in
        Result { try store(columns.map { $0.slice(rows.lowerBound, rows.count) }) }
      }
      for case .failure(let error) in halves where !Self.isOfValues(error) { throw error }
      return try halves.reduce(0) { $0 + (try $1.get()) }
    }
  }
}
